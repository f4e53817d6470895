/* See admit.h. Thread: that of the HTTP request. */
#include "owners/admit.h"

#include "common/clock.h"
#include "gate.h"
#include "http/params.h"
#include "http/route.h"
#include "http/url.h"
#include "oidc/oidc.h"
#include "owners/errors.h"
#include "resources.h"
#include "tools/results.h"

const char *
owner_read_token(struct exchange *exchange)
{
    const char *encoded =
        MHD_lookup_connection_value(exchange->connection, MHD_GET_ARGUMENT_KIND, OWNER_TOKEN_PARAM);
    bool is_taken = encoded != NULL && exchange->route != NULL &&
                    route_param_named(exchange->route, OWNER_TOKEN_PARAM) != NULL;
    char *token = is_taken ? url_decode(bytes_text(encoded)) : NULL;
    if (token == NULL) {
        return NULL;
    }
    buf_append(&exchange->session, token, strlen(token) + 1);
    mem_free(token);
    return (const char *)exchange->session.data;
}

/* -- Requests without a JWT ------------------------------------------------------------------ */

static enum MHD_Result
continue_with_access_control(struct exchange *exchange)
{
    struct qo_value rights;
    return qo_result_value(exchange->result, "may", &rights) ? exchange->admitted(exchange)
                                                             : owner_refuse_unsecured(exchange);
}

/* Gives the request the token of the first --oidc-map. Continues with `then` if access control is
 * on. */
static enum MHD_Result
require_access_control(struct exchange *exchange, exchange_fn then)
{
    static const struct user of_first_map = {.map = 0};
    struct qo_request hello = {.method = QO_METHOD_HELLO};
    exchange->caller = caller_retain(oidc_caller(exchange->gate->oidc, &of_first_map));
    exchange->admitted = then;
    return exchange_call(exchange, &hello, continue_with_access_control);
}

static enum MHD_Result
demand_jwt(struct exchange *exchange)
{
    return exchange_problem(exchange, MHD_HTTP_UNAUTHORIZED, "unauthorized", NULL, 0);
}

enum MHD_Result
owner_refuse_anonymous(struct exchange *exchange)
{
    return require_access_control(exchange, demand_jwt);
}

enum MHD_Result
owner_admit_watch(struct exchange *exchange)
{
    if (json_object_get(exchange->gate->public_kinds, param_text(exchange, "kind")) == NULL) {
        return exchange_problem(exchange, MHD_HTTP_NOT_FOUND, "unknown_method", NULL, 0);
    }
    return resources_are_watched(exchange) ? require_access_control(exchange, resources_list)
                                           : exchange_reject(exchange, "watch", NULL);
}

/* -- Other gateways -------------------------------------------------------------------------- */

static struct roles_check *
check_of(const struct exchange *exchange)
{
    return &exchange->gate->roles_checks[exchange->user->map];
}

static enum MHD_Result
apply_check(struct exchange *exchange)
{
    if (atomic_load(&check_of(exchange)->has_owners_role)) {
        return exchange_problem(exchange, MHD_HTTP_FORBIDDEN, "forbidden",
                                "The principal of this JWT has an owner's role, and this gateway "
                                "would show it all orders. Use a gateway with --owners.",
                                0);
    }
    return exchange->admitted(exchange);
}

/* A node still names the principal of a revoked token, but without its rights and roles. */
static bool
may_be_revoked(const struct qo_result *hello)
{
    struct qo_value value;
    json_t *rights = json_of_key(hello, "may");
    bool has_no_rights = json_is_array(rights) && json_array_size(rights) == 0;
    json_decref(rights);
    return has_no_rights && !qo_result_value(hello, "has_owners_role", &value);
}

/* If no node answers, the last result stays in force, so that a stream can still reconnect. It
 * also stays if the node does not know the principal, because that node may only be far behind,
 * or the request may be repeated with a new token. */
static enum MHD_Result
renew_check(struct exchange *exchange)
{
    struct roles_check *check = check_of(exchange);
    struct qo_value value;
    if (exchange_succeeded(exchange) && !may_be_revoked(exchange->result)) {
        if (qo_result_value(exchange->result, "principal", &value) && value.type == QO_TYPE_TEXT) {
            atomic_store(&check->has_owners_role,
                         qo_result_value(exchange->result, "has_owners_role", &value));
        }
        atomic_store(&check->at_us, clock_monotonic_us());
    }
    if (!exchange_succeeded(exchange) && atomic_load(&check->at_us) == 0) {
        return exchange_failed(exchange);
    }
    qo_result_free(exchange->result);
    exchange->result = NULL;
    return apply_check(exchange);
}

enum MHD_Result
owner_exclude(struct exchange *exchange)
{
    int64_t at_us = atomic_load(&check_of(exchange)->at_us);
    if (at_us != 0 && clock_monotonic_us() - at_us < GATE_ROLES_FRESH_MS * INT64_C(1000)) {
        return apply_check(exchange);
    }
    struct qo_request hello = {.method = QO_METHOD_HELLO,
                               .timeout_ms = at_us != 0 ? GATE_GREET_MS : 0};
    return exchange_try(exchange, &hello, renew_check);
}
