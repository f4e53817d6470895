/* See flow.h. Thread: that of the HTTP request; receive_tokens(): the fetcher's.
 *
 * During a login, `exchange->kept` has the contents of its cookie: `verifier`, `view` and
 * `redirect_uri`. The callback, like a renewal, adds `answer` or `error`, from the provider. */
#include "flow.h"

#include <stdio.h>
#include <stdlib.h>

#include "base64url.h"
#include "common/entropy.h"
#include "common/hash.h"
#include "http/origins.h"
#include "http/params.h"
#include "http/route.h"
#include "http/url.h"
#include "login.h"
#include "oidc.h"
#include "session.h"
#include "tools/json.h"

#define CALLBACK "/login/callback"
/* A cookie with SameSite=Strict would not come back from the provider's site. */
#define COOKIE_SCOPE "Path=" CALLBACK "; SameSite=Lax"

enum { HOST_MAX = 261, VERIFIER_BYTES = 32 };

struct state {
    char text[2 * sizeof(struct sha256) + 1];
};

struct cookie_name {
    char text[32];
};

static const char *
kept_text(const struct exchange *exchange, const char *key)
{
    const char *text = json_string_value(json_object_get(exchange->kept, key));
    return text != NULL ? text : "";
}

static struct state
state_of(const struct exchange *exchange)
{
    const struct bytes parts[] = {bytes_text("state "),
                                  bytes_text(kept_text(exchange, "verifier"))};
    struct sha256 hash = hash_sha256_parts(parts, 2);
    struct state state;
    hash_hex(bytes_make(hash.bytes, sizeof hash.bytes), state.text);
    return state;
}

/* Each login has its own cookie, so that logins in several tabs do not disturb each other. */
static struct cookie_name
cookie_name_of(const char *state)
{
    struct cookie_name name;
    (void)snprintf(name.text, sizeof name.text, "quorder_login_%.12s", state);
    return name;
}

/* Appends `name=value`. `name` begins with its separator. */
static void
put_field(struct buf *out, const char *name, const char *value)
{
    buf_append(out, name, strlen(name));
    buf_put_u8(out, '=');
    url_encode(out, value);
}

/* Appends the values of --oidc-param that begin with `prefix`. */
static void
put_params(struct buf *out, const struct oidc_settings *settings, const char *prefix)
{
    for (uint32_t i = 0; i < settings->params_count; i++) {
        const char *param = settings->params[i], *value = strchr(param, '=') + 1;
        if (strncmp(param, prefix, strlen(prefix)) == 0) {
            buf_put_u8(out, '&');
            buf_append(out, param, (size_t)(value - param));
            url_encode(out, value);
        }
    }
}

/* Takes ownership of `location`. */
static enum MHD_Result
redirect(struct exchange *exchange, struct MHD_Response *response, struct buf *location)
{
    buf_put_u8(location, 0);
    (void)MHD_add_response_header(response, "Location", (const char *)location->data);
    (void)MHD_add_response_header(response, "Referrer-Policy", "no-referrer");
    buf_free(location);
    return exchange_respond(exchange, MHD_HTTP_FOUND, response);
}

static enum MHD_Result
reject_unavailable(struct exchange *exchange, const char *why)
{
    return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "unavailable", why,
                            GATE_OIDC_PAUSE_S);
}

static enum MHD_Result
reject_unknown_provider(struct exchange *exchange)
{
    return reject_unavailable(exchange, "The identity provider does not respond, or has no https "
                                        "address for logins. The gateway's log has the reason.");
}

/* Continues with `then` once the gateway has tried to learn the provider's addresses. */
static enum MHD_Result
with_provider(struct exchange *exchange, exchange_fn then)
{
    const struct oidc *oidc = exchange->gate->oidc;
    if (!oidc_has_login(oidc)) {
        return exchange_problem(exchange, MHD_HTTP_NOT_FOUND, "unknown_method",
                                "This gateway has no --oidc-client-id.", 0);
    }
    struct provider *provider = oidc_provider(oidc);
    return provider_generation(provider) > 0 ? then(exchange)
                                             : provider_refresh(provider, exchange, then);
}

/* -- To the provider ------------------------------------------------------------------------- */

/* Returns the address of the callback as the browser sees it, or NULL. The client controls these
 * headers, but the provider accepts only the addresses that are registered there. */
static json_t *
make_redirect_uri(const struct exchange *exchange)
{
    char origin[HOST_MAX + 16];
    struct MHD_Connection *connection = exchange->connection;
    const char *host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "X-Forwarded-Host");
    host = host != NULL ? host : MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Host");
    size_t size = host != NULL ? strcspn(host, ", ") : 0;
    if (size == 0 || size > HOST_MAX) {
        return NULL;
    }
    (void)snprintf(origin, sizeof origin, "%s://%.*s",
                   origin_uses_https(exchange->gate, connection) ? "https" : "http", (int)size,
                   host);
    return origin_is_valid(origin) ? json_sprintf("%s" CALLBACK, origin) : NULL;
}

/* Appends a view as the fragment of a URL. A view is already percent-encoded. */
static void
put_fragment(struct buf *out, const char *view)
{
    for (const char *at = view; *at != '\0'; at++) {
        const char one[] = {*at, '\0'};
        if (strchr("%/?&=+:@,;!$'()*", *at) != NULL) {
            buf_put_u8(out, (uint8_t)*at);
        } else {
            url_encode(out, one);
        }
    }
}

/* A view that does not fit into the cookie leads to the first view of the page. */
static json_t *
make_view(const char *given)
{
    struct buf view = {0};
    put_fragment(&view, given == NULL ? "" : given + (given[0] == '#'));
    buf_put_u8(&view, 0);
    json_t *text = json_text(view.size <= GATE_LOGIN_VIEW_MAX ? (const char *)view.data : "");
    buf_free(&view);
    return text;
}

static json_t *
make_verifier(void)
{
    uint8_t random[VERIFIER_BYTES];
    entropy_fill(random, sizeof random);
    char *text = base64url_write(bytes_make(random, sizeof random));
    json_t *verifier = json_text(text);
    free(text);
    return verifier;
}

static void
put_authorization_url(struct buf *out, const struct exchange *exchange, const char *endpoint)
{
    const struct oidc_settings *settings = oidc_settings(exchange->gate->oidc);
    struct sha256 hash = hash_sha256(bytes_text(kept_text(exchange, "verifier")));
    char *challenge = base64url_write(bytes_make(hash.bytes, sizeof hash.bytes));
    buf_append(out, endpoint, strlen(endpoint));
    put_field(out, strchr(endpoint, '?') != NULL ? "&response_type" : "?response_type", "code");
    put_field(out, "&client_id", settings->client_id);
    put_field(out, "&redirect_uri", kept_text(exchange, "redirect_uri"));
    put_field(out, "&scope", settings->scope);
    put_field(out, "&state", state_of(exchange).text);
    put_field(out, "&code_challenge", challenge);
    put_field(out, "&code_challenge_method", "S256");
    put_params(out, settings, "");
    free(challenge);
}

static void
add_login_cookie(const struct exchange *exchange, struct MHD_Response *response)
{
    char scope[96];
    char *json = json_dumps(exchange->kept, JSON_COMPACT);
    char *value = base64url_write(bytes_text(json));
    (void)snprintf(scope, sizeof scope, COOKIE_SCOPE "; Max-Age=%u", GATE_LOGIN_S);
    session_add_cookie(exchange, response, cookie_name_of(state_of(exchange).text).text,
                       bytes_text(value), scope);
    free(value);
    free(json);
}

static enum MHD_Result
send_to_provider(struct exchange *exchange)
{
    json_t *redirect_uri = make_redirect_uri(exchange);
    if (redirect_uri == NULL) {
        return exchange_reject(exchange, "Host", "The header Host must have the gateway's name.");
    }
    exchange->kept = json_object();
    json_set(exchange->kept, "redirect_uri", redirect_uri);
    json_set(exchange->kept, "verifier", make_verifier());
    json_set(exchange->kept, "view", make_view(param_text(exchange, "view")));
    json_t *endpoint = provider_url(oidc_provider(exchange->gate->oidc), "authorization_endpoint");
    if (endpoint == NULL) {
        return reject_unknown_provider(exchange);
    }
    struct buf location = {0};
    struct MHD_Response *response = session_make_response();
    put_authorization_url(&location, exchange, json_string_value(endpoint));
    add_login_cookie(exchange, response);
    json_decref(endpoint);
    return redirect(exchange, response, &location);
}

enum MHD_Result
flow_start(struct exchange *exchange)
{
    return with_provider(exchange, send_to_provider);
}

/* -- Fetching tokens ------------------------------------------------------------------------- */

/* Returns a key of the provider's answer, or NULL. */
static const char *
answer_text(const struct exchange *exchange, const char *key)
{
    return json_string_value(json_object_get(json_object_get(exchange->kept, "answer"), key));
}

/* `answer` has the keys of an error of OAuth 2.0. */
static enum MHD_Result
reject_login(struct exchange *exchange, const json_t *answer)
{
    char why[512];
    bool is_renewal = exchange->route->begin == flow_renew;
    const char *error = json_string_value(json_object_get(answer, "error"));
    const char *description = json_string_value(json_object_get(answer, "error_description"));
    (void)snprintf(why, sizeof why, "The identity provider has rejected the %s: %.64s%s%.360s",
                   is_renewal ? "renewal" : "login",
                   error != NULL ? error : "it gave no code or no access token",
                   description != NULL ? ": " : "", description != NULL ? description : "");
    return is_renewal ? exchange_problem(exchange, MHD_HTTP_UNAUTHORIZED, "unauthorized", why, 0)
                      : exchange_problem(exchange, MHD_HTTP_FORBIDDEN, "forbidden", why, 0);
}

/* Continues with `then` if the provider has answered with a valid JWT, and otherwise responds. */
static enum MHD_Result
check_tokens(struct exchange *exchange, exchange_fn then)
{
    const json_t *answer = json_object_get(exchange->kept, "answer");
    if (!json_is_object(answer)) {
        char why[384];
        (void)snprintf(why, sizeof why, "The identity provider does not respond: %.256s.",
                       kept_text(exchange, "error"));
        return reject_unavailable(exchange, why);
    }
    exchange->token = answer_text(exchange, "access_token");
    if (exchange->token == NULL) {
        return reject_login(exchange, answer);
    }
    if (!oidc_is_jwt(exchange->token)) {
        exchange->invalid_jwt = "The identity provider's access token is not a JWT. Let it issue "
                                "JWTs for the audience of this gateway; --oidc-param can name it.";
        return login_refuse(exchange);
    }
    return login_verify(exchange, then);
}

static void
receive_tokens(const struct fetched *fetched, void *context)
{
    struct exchange *exchange = context;
    bool is_final = fetched->status < 500 && fetched->status != MHD_HTTP_TOO_MANY_REQUESTS;
    /* A copy, because the request continues on another thread. */
    json_t *answer = is_final ? json_deep_copy(fetched->json) : NULL;
    json_set(exchange->kept, "answer", answer != NULL ? answer : json_null());
    json_set(exchange->kept, "error", json_text(fetched->error));
    exchange_resume(exchange);
}

/* Sends a grant to the provider, and continues with `then`. Takes ownership of `form`. */
static enum MHD_Result
fetch_tokens(struct exchange *exchange, struct buf *form, exchange_fn then)
{
    const struct oidc *oidc = exchange->gate->oidc;
    json_t *endpoint = provider_url(oidc_provider(oidc), "token_endpoint");
    if (endpoint == NULL) {
        buf_free(form);
        return reject_unknown_provider(exchange);
    }
    put_field(form, "&client_id", oidc_settings(oidc)->client_id);
    put_params(form, oidc_settings(oidc), "resource="); /* RFC 8707, 2.2 */
    buf_put_u8(form, 0);
    exchange_suspend(exchange, then);
    if (!fetcher_start(provider_fetcher(oidc_provider(oidc)), json_string_value(endpoint),
                       (const char *)form->data, receive_tokens, exchange)) {
        receive_tokens(&(struct fetched){.error = "too many logins are waiting for it"}, exchange);
    }
    buf_free(form);
    json_decref(endpoint);
    return MHD_YES;
}

/* -- Back from the provider ------------------------------------------------------------------ */

/* Providers add parameters of their own, so the route accepts any query. Returns an object with the
 * parameters that matter. */
static json_t *
read_query(const struct exchange *exchange)
{
    static const char *const names[] = {"code", "state", "iss", "error", "error_description"};
    json_t *query = json_object();
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const char *encoded =
            MHD_lookup_connection_value(exchange->connection, MHD_GET_ARGUMENT_KIND, names[i]);
        char *text = encoded != NULL ? url_decode(bytes_text(encoded)) : NULL;
        if (text != NULL) {
            json_set(query, names[i], json_text(text));
        }
        mem_free(text);
    }
    return query;
}

/* Sets `exchange->kept` from the cookie. Returns false unless this browser began the login. */
static bool
read_login(struct exchange *exchange)
{
    const char *state = param_text(exchange, "state");
    const char *cookie = state == NULL
                             ? NULL
                             : MHD_lookup_connection_value(exchange->connection, MHD_COOKIE_KIND,
                                                           cookie_name_of(state).text);
    exchange->kept = cookie != NULL ? base64url_read_object(bytes_text(cookie)) : NULL;
    return exchange->kept != NULL && strcmp(state_of(exchange).text, state) == 0;
}

static enum MHD_Result
begin_session(struct exchange *exchange)
{
    struct buf location = {0};
    const char *refresh_token = answer_text(exchange, "refresh_token");
    struct MHD_Response *response = session_make_response();
    session_write(exchange, response, exchange->token);
    session_write_refresh_token(exchange, response, refresh_token != NULL ? refresh_token : "");
    session_add_cookie(exchange, response, cookie_name_of(state_of(exchange).text).text,
                       bytes_text(""), COOKIE_SCOPE);
    buf_append(&location, "/#", 2);
    put_fragment(&location, kept_text(exchange, "view"));
    return redirect(exchange, response, &location);
}

static enum MHD_Result
finish_login(struct exchange *exchange)
{
    return check_tokens(exchange, begin_session);
}

static enum MHD_Result
redeem_code(struct exchange *exchange)
{
    const struct oidc *oidc = exchange->gate->oidc;
    json_decref(exchange->given);
    exchange->given = read_query(exchange);
    const char *issuer = param_text(exchange, "iss"); /* RFC 9207 */
    if (!read_login(exchange)) {
        return exchange_reject(exchange, "state",
                               "This browser did not begin this login, or the login took too long. "
                               "Open the web UI, and log in again.");
    }
    if (issuer != NULL && strcmp(issuer, oidc_settings(oidc)->issuer) != 0) {
        return exchange_reject(exchange, "iss", "The response is from another identity provider.");
    }
    if (param_text(exchange, "code") == NULL || param_text(exchange, "error") != NULL) {
        return reject_login(exchange, exchange->given);
    }
    struct buf form = {0};
    put_field(&form, "grant_type", "authorization_code");
    put_field(&form, "&code", param_text(exchange, "code"));
    put_field(&form, "&redirect_uri", kept_text(exchange, "redirect_uri"));
    put_field(&form, "&code_verifier", kept_text(exchange, "verifier"));
    return fetch_tokens(exchange, &form, finish_login);
}

enum MHD_Result
flow_callback(struct exchange *exchange)
{
    return with_provider(exchange, redeem_code);
}

/* -- Renewing a session ---------------------------------------------------------------------- */

static enum MHD_Result
continue_session(struct exchange *exchange)
{
    const char *refresh_token = answer_text(exchange, "refresh_token");
    struct MHD_Response *response = session_make_response();
    session_write(exchange, response, exchange->token);
    /* Some providers replace a refresh token after each use. */
    if (refresh_token != NULL) {
        session_write_refresh_token(exchange, response, refresh_token);
    }
    return exchange_respond(exchange, MHD_HTTP_NO_CONTENT, response);
}

static enum MHD_Result
finish_renewal(struct exchange *exchange)
{
    return check_tokens(exchange, continue_session);
}

static enum MHD_Result
redeem_refresh_token(struct exchange *exchange)
{
    char *refresh_token = session_read_refresh_token(exchange);
    if (refresh_token == NULL) {
        return exchange_problem(exchange, MHD_HTTP_UNAUTHORIZED, "unauthorized",
                                "This session has no refresh token. Log in again.", 0);
    }
    struct buf form = {0};
    put_field(&form, "grant_type", "refresh_token");
    put_field(&form, "&refresh_token", refresh_token);
    mem_free(refresh_token);
    exchange->kept = json_object();
    return fetch_tokens(exchange, &form, finish_renewal);
}

enum MHD_Result
flow_renew(struct exchange *exchange)
{
    return with_provider(exchange, redeem_refresh_token);
}
