/* See login.h. Thread: that of the HTTP request. */
#include "login.h"

#include <stdio.h>
#include <strings.h>

#include "callers.h"
#include "common/hash.h"
#include "common/limits.h"
#include "gate.h"
#include "http/params.h"
#include "http/route.h"
#include "oidc/oidc.h"
#include "owners/admit.h"
#include "session.h"
#include "tools/json.h"
#include "tools/results.h"

/* -- Every request --------------------------------------------------------------------------- */

static const char *
read_token(struct exchange *exchange)
{
    static const char scheme[] = "Bearer ";
    const char *header =
        MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, "Authorization");
    const char *token = header != NULL && strncasecmp(header, scheme, sizeof scheme - 1) == 0
                            ? header + sizeof scheme - 1 + strspn(header + sizeof scheme - 1, " ")
                        : exchange->gate->for_owners ? owner_read_token(exchange)
                                                     : session_read(exchange);
    return token != NULL && token[0] != '\0' ? token : NULL;
}

static bool
has_jwt(const struct exchange *exchange)
{
    return exchange->user != NULL || exchange->invalid_jwt != NULL;
}

static bool
uses_token(const struct exchange *exchange)
{
    return exchange->token != NULL && route_takes_token(exchange->route);
}

static bool
lacks_owner(const struct exchange *exchange)
{
    return exchange->gate->for_owners && route_takes_token(exchange->route) && !has_jwt(exchange);
}

static void
verify_jwt(struct exchange *exchange)
{
    struct user user;
    const char *why = NULL;
    enum jwt_verdict verdict = oidc_verify(exchange->gate->oidc, exchange->token, &user, &why);
    mem_free(exchange->user);
    exchange->user =
        verdict == JWT_VALID ? memcpy(mem_alloc(sizeof user), &user, sizeof user) : NULL;
    exchange->invalid_jwt = verdict == JWT_VALID ? NULL : why;
    exchange->needs_key = verdict == JWT_UNKNOWN_KEY;
}

void
login_identify(struct exchange *exchange)
{
    exchange->token = read_token(exchange);
    if (exchange->token != NULL && exchange->gate->oidc != NULL && oidc_is_jwt(exchange->token)) {
        verify_jwt(exchange);
    }
}

uint64_t
login_hash(const struct exchange *exchange)
{
    if (exchange->gate->for_owners) { /* A customer and a seller may have the same id. */
        const struct user *user = exchange->user;
        return user != NULL ? ~hash_xxh64(bytes_text(user->actor)) + user->map : 0;
    }
    if (has_jwt(exchange) || exchange->token == NULL) {
        return exchange->user != NULL ? exchange->user->subject : 0;
    }
    bool confirmed = callers_is_confirmed(exchange->gate->callers, exchange->token);
    return confirmed ? hash_xxh64(bytes_text(exchange->token)) : 0;
}

bool
login_is_refused(const struct exchange *exchange)
{
    if (lacks_owner(exchange)) {
        return atomic_load(&exchange->gate->access_on);
    }
    if (!uses_token(exchange) || exchange->needs_key) {
        return false;
    }
    return has_jwt(exchange) ? exchange->user == NULL || exchange->user->map == USER_NO_MAP
                             : strlen(exchange->token) > QO_TOKEN_MAX;
}

static enum MHD_Result
reject_token(struct exchange *exchange)
{
    return exchange_problem(exchange, MHD_HTTP_UNAUTHORIZED, "unauthorized",
                            "The token is invalid or revoked.", 0);
}

enum MHD_Result
login_refuse(struct exchange *exchange)
{
    if (exchange->invalid_jwt != NULL) {
        return exchange_problem(exchange, MHD_HTTP_UNAUTHORIZED, "unauthorized",
                                exchange->invalid_jwt, 0);
    }
    if (exchange->user == NULL) {
        return reject_token(exchange);
    }
    char why[QO_ACTOR_MAX + 96];
    (void)snprintf(why, sizeof why, "%s has no access: no --oidc-map applies to the JWT.",
                   exchange->user->name);
    return exchange_problem(exchange, MHD_HTTP_FORBIDDEN, "forbidden", why, 0);
}

static enum MHD_Result
verify_with_new_keys(struct exchange *exchange)
{
    verify_jwt(exchange);
    if (exchange->needs_key && !provider_has_keys(oidc_provider(exchange->gate->oidc))) {
        return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "unavailable",
                                "The gateway cannot fetch the keys of the identity provider.",
                                GATE_OIDC_PAUSE_S);
    }
    return exchange->user != NULL ? exchange->verified(exchange) : login_refuse(exchange);
}

enum MHD_Result
login_verify(struct exchange *exchange, exchange_fn then)
{
    verify_jwt(exchange);
    if (exchange->needs_key) {
        exchange->verified = then;
        return provider_refresh(oidc_provider(exchange->gate->oidc), exchange,
                                verify_with_new_keys);
    }
    return exchange->user != NULL ? then(exchange) : login_refuse(exchange);
}

static enum MHD_Result
admit_user(struct exchange *exchange)
{
    exchange->caller = caller_retain(oidc_caller(exchange->gate->oidc, exchange->user));
    if (exchange->caller == NULL) {
        return login_refuse(exchange);
    }
    return exchange->gate->for_owners ? exchange->admitted(exchange) : owner_exclude(exchange);
}

enum MHD_Result
login_admit(struct exchange *exchange, exchange_fn then)
{
    if (lacks_owner(exchange)) {
        return owner_refuse_anonymous(exchange);
    }
    if (!uses_token(exchange)) {
        return then(exchange);
    }
    if (!has_jwt(exchange)) {
        return callers_admit(exchange, exchange->token, then);
    }
    exchange->admitted = then;
    return exchange->user != NULL ? admit_user(exchange) : login_verify(exchange, admit_user);
}

/* -- Routes ---------------------------------------------------------------------------------- */

enum MHD_Result
login_get(struct exchange *exchange)
{
    json_t *answer = json_object();
    json_set(answer, "provider", json_boolean(oidc_has_login(exchange->gate->oidc)));
    json_set(answer, "session", json_boolean(exchange->token != NULL));
    return exchange_json(exchange, MHD_HTTP_OK, answer);
}

/* Returns whether the token has only characters that a cookie may contain. The tokens that
 * quorderctl generates are hexadecimal, so they pass. */
static bool
fits_cookie(const char *token)
{
    size_t size = strspn(token, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "!#$%&'*+-.^_`|~/:=");
    return size > 0 && size <= QO_TOKEN_MAX && token[size] == '\0';
}

static enum MHD_Result
respond_session(struct exchange *exchange, const char *token)
{
    struct MHD_Response *response = session_make_response();
    session_write(exchange, response, token);
    if (oidc_has_login(exchange->gate->oidc)) {
        session_write_refresh_token(exchange, response, "");
    }
    return exchange_respond(exchange, MHD_HTTP_NO_CONTENT, response);
}

static enum MHD_Result
answer_login(struct exchange *exchange)
{
    json_t *principal = json_of_key(exchange->result, "principal");
    bool known = json_is_string(principal);
    json_t *rights = json_of_key(exchange->result, "may"); /* Null without access control. */
    if (json_is_array(rights)) {
        atomic_store(&exchange->gate->access_on, true);
    }
    json_decref(rights);
    json_decref(principal);
    return known ? respond_session(exchange, param_text(exchange, "token"))
                 : reject_token(exchange);
}

/* Asks a node for the token's principal, the service or person that owns the token. */
static enum MHD_Result
ask_principal(struct exchange *exchange)
{
    struct qo_request request = {.method = QO_METHOD_HELLO};
    return exchange_call(exchange, &request, answer_login);
}

enum MHD_Result
login_begin(struct exchange *exchange)
{
    const char *token = param_text(exchange, "token");
    exchange->invalid_jwt = NULL; /* That of an earlier session. */
    return token != NULL && fits_cookie(token) ? callers_admit(exchange, token, ask_principal)
                                               : reject_token(exchange);
}

enum MHD_Result
logout_begin(struct exchange *exchange)
{
    return respond_session(exchange, "");
}

/* Responds with the caller's name and rights. `may`, `roles` and `machines` are null if access
 * control is off. */
static enum MHD_Result
answer_principal(struct exchange *exchange)
{
    static const char *const keys[] = {"principal", "may", "roles", "machines"};
    json_t *answer = json_object();
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        json_set(answer, keys[i], json_of_key(exchange->result, keys[i]));
    }
    if (exchange->user != NULL) {
        json_set(answer, "actor", json_text(exchange->user->actor));
        json_set(answer, "name", json_text(exchange->user->name));
    }
    return exchange_json(exchange, MHD_HTTP_OK, answer);
}

enum MHD_Result
principal_get(struct exchange *exchange)
{
    struct qo_request request = {.method = QO_METHOD_HELLO};
    return exchange_call(exchange, &request, answer_principal);
}
