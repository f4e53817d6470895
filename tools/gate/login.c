/* See login.h. Thread: that of the HTTP request. */
#include "login.h"

#include <stdio.h>
#include <strings.h>

#include "callers.h"
#include "common/assert.h"
#include "common/limits.h"
#include "gate.h"
#include "http/origins.h"
#include "http/params.h"
#include "tools/json.h"
#include "tools/results.h"

#define COOKIE "quorder_token"

const char *
login_token(const struct exchange *exchange)
{
    static const char scheme[] = "Bearer ";
    const char *header =
        MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, "Authorization");
    return header != NULL && strncasecmp(header, scheme, sizeof scheme - 1) == 0
               ? header + sizeof scheme - 1 + strspn(header + sizeof scheme - 1, " ")
               : MHD_lookup_connection_value(exchange->connection, MHD_COOKIE_KIND, COOKIE);
}

bool
login_read(struct exchange *exchange)
{
    const char *token = login_token(exchange);
    if (token == NULL || token[0] == '\0') {
        return true;
    }
    exchange->caller = callers_acquire(exchange->gate->callers, token);
    return exchange->caller != NULL;
}

static enum MHD_Result
reject_token(struct exchange *exchange)
{
    return exchange_problem(exchange, MHD_HTTP_UNAUTHORIZED, "unauthorized",
                            "The token is invalid or revoked.", 0);
}

static enum MHD_Result
login_unavailable(struct exchange *exchange)
{
    if (atomic_load(&exchange->gate->stopping)) {
        exchange->refused = QO_CODE_CLOSED;
        return exchange_failed(exchange);
    }
    return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "overloaded",
                            "Too many callers. Try again.", 1);
}

enum MHD_Result
login_reject(struct exchange *exchange)
{
    const char *token = login_token(exchange);
    return token != NULL && strlen(token) > QO_TOKEN_MAX ? reject_token(exchange)
                                                         : login_unavailable(exchange);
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
respond_cookie(struct exchange *exchange, const char *token, const char *more)
{
    char cookie[QO_TOKEN_MAX + 128];
    struct MHD_Response *response =
        MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
    QO_ASSERT(response != NULL);
    (void)snprintf(cookie, sizeof cookie, COOKIE "=%s; Path=/; HttpOnly; SameSite=Strict%s%s",
                   token, origin_uses_https(exchange->gate, exchange->connection) ? "; Secure" : "",
                   more);
    (void)MHD_add_response_header(response, "Set-Cookie", cookie);
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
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
    return known ? respond_cookie(exchange, param_text(exchange, "token"), "")
                 : reject_token(exchange);
}

/* Checks the token by asking a node for its principal, the service or person that owns the
 * token. */
enum MHD_Result
login_begin(struct exchange *exchange)
{
    const char *token = param_text(exchange, "token");
    if (token == NULL || !fits_cookie(token)) {
        return reject_token(exchange);
    }
    if (exchange->caller != NULL) {
        callers_release(exchange->gate->callers, exchange->caller);
    }
    exchange->caller = callers_acquire(exchange->gate->callers, token);
    if (exchange->caller == NULL) {
        return login_unavailable(exchange);
    }
    struct qo_request request = {.method = QO_METHOD_HELLO};
    return exchange_call(exchange, &request, answer_login);
}

enum MHD_Result
logout_begin(struct exchange *exchange)
{
    return respond_cookie(exchange, "", "; Max-Age=0");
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
    return exchange_json(exchange, MHD_HTTP_OK, answer);
}

enum MHD_Result
principal_get(struct exchange *exchange)
{
    struct qo_request request = {.method = QO_METHOD_HELLO};
    return exchange_call(exchange, &request, answer_principal);
}
