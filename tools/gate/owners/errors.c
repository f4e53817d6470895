/* See errors.h. Thread: that of the HTTP request. */
#include "owners/errors.h"

#include <string.h>

#include "http/origins.h"
#include "oidc/user.h"
#include "tools/json.h"

enum { UNSECURED_RETRY_S = 10 };

static const struct {
    const char *code, *sentence;
} sentences[] = {
    {"bad_request", "The request is invalid. /openapi.json lists its parameters."},
    {"unknown_method", "Unknown path or method. /openapi.json lists all of them."},
    {"unauthorized", "This needs a valid JWT in the header `Authorization: Bearer JWT`."},
    {"forbidden", "You may not do this."},
    {"not_found", "Not found."},
    {"invalid_transition", "The order does not accept this event now."},
    {"invalid_attribute", "An attribute is missing, invalid, or not accepted by this event."},
    {"version_conflict", "The order does not have the expected state or version."},
    {"request_id_reused",
     "This Idempotency-Key was used for another request, or for an undone one."},
    {"already_exists", "The event would create an order that exists already."},
    {"not_unique", "A value is already in use."},
    {"resource_taken", "A resource is not available."},
    {"insufficient", "A resource is not available in this quantity."},
    {"overloaded", "There are too many requests or streams. Try again later."},
    {"unknown_outcome",
     "The outcome is unknown. If you sent an Idempotency-Key or `request_id`, retry with the same "
     "one to find out. Otherwise, check the result before you retry."},
};

static const char *
find_sentence(const struct exchange *exchange, unsigned status, const char *code)
{
    const char *origin =
        MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, "Origin");
    if (status == MHD_HTTP_FORBIDDEN &&
        !origin_allowed(exchange->gate, exchange->connection, origin)) {
        return "This origin is not allowed (CORS). Add it with --allow-origin.";
    }
    if (status == MHD_HTTP_CONTENT_TOO_LARGE) {
        return "The body is too large.";
    }
    if (exchange->invalid_jwt != NULL && strcmp(code, "unauthorized") == 0) {
        return exchange->invalid_jwt;
    }
    if (exchange->user != NULL && exchange->user->map == USER_NO_MAP &&
        strcmp(code, "forbidden") == 0) {
        return "No --oidc-map applies to the JWT.";
    }
    for (size_t i = 0; i < sizeof sentences / sizeof sentences[0]; i++) {
        if (strcmp(sentences[i].code, code) == 0) {
            return sentences[i].sentence;
        }
    }
    return "The service is not available. Try again later.";
}

static const char *
text_at(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* Nodes reject these two parameters while access control is off. The gateway itself rejects them if
 * the client sends them, and then has no result. */
static bool
is_unsecured(const struct exchange *exchange, const json_t *full)
{
    const char *field = text_at(full, "field");
    return exchange->result != NULL &&
           (strcmp(field, "owner") == 0 || strcmp(field, "as_owner") == 0);
}

static json_t *
limit_error(const struct exchange *exchange, unsigned status, const json_t *full)
{
    const char *code = text_at(full, "code");
    const char *attribute = text_at(full, "attribute");
    json_t *error = problem_make(status, code, find_sentence(exchange, status, code));
    json_set(error, "applied", json_incref(json_object_get(full, "applied")));
    if (strcmp(code, "request_id_reused") == 0 && json_object_get(full, "reason") != NULL) {
        json_set(error, "reason", json_incref(json_object_get(full, "reason")));
    }
    /* With `order`, the attribute belongs to another order, which has refused an effect. */
    if (json_object_get(json_object_get(exchange->given, "attributes"), attribute) != NULL &&
        json_object_get(full, "order") == NULL) {
        json_set(error, "attribute", json_text(attribute));
    }
    return error;
}

void
owner_limit_problem(const struct exchange *exchange, struct problem *problem)
{
    json_t *full = problem->json;
    if (is_unsecured(exchange, full)) {
        problem->status = MHD_HTTP_SERVICE_UNAVAILABLE;
        problem->retry_after_s = UNSECURED_RETRY_S;
        problem->json =
            problem_make(problem->status, "unavailable",
                         "The cluster is not ready for owners: it needs access control.");
    } else {
        problem->json = limit_error(exchange, problem->status, full);
    }
    json_decref(full);
}

enum MHD_Result
owner_refuse_unsecured(struct exchange *exchange)
{
    return exchange_reject(exchange, "owner", NULL); /* See is_unsecured(). */
}
