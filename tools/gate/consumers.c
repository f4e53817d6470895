/* See consumers.h. Thread: that of the HTTP request. */
#include "consumers.h"

#include "gate.h"
#include "http/named.h"
#include "tools/json.h"
#include "tools/results.h"
#include "webhooks/webhooks.h"

enum MHD_Result
consumer_put(struct exchange *exchange)
{
    const char *url = json_string_value(json_object_get(exchange->given, "url"));
    const struct webhooks *webhooks = exchange->gate->webhooks;
    if (url != NULL && !webhooks_allow(webhooks, url)) {
        return exchange_reject(exchange, "url",
                               webhooks == NULL ? "This gateway delivers no webhooks."
                                                : "This gateway does not deliver to that address.");
    }
    return named_call(exchange);
}

enum MHD_Result
consumer_answer_put(struct exchange *exchange)
{
    json_t *answer = json_of_result(exchange->result);
    bool is_new = json_is_true(json_object_get(answer, "created"));
    if (is_new && json_is_string(json_object_get(exchange->given, "url"))) {
        char secret[SIGNING_SECRET_SIZE];
        const char *name = json_string_value(json_object_get(exchange->given, "name"));
        json_int_t version = json_integer_value(json_object_get(exchange->given, "secret_version"));
        if (version == 0) { /* The cluster chooses a version above 1 if the name was used before. */
            version = integer_of_key(exchange->result, "secret_version");
        }
        if (version > 1) {
            json_set(answer, "secret_version", json_integer(version));
        }
        webhooks_secret(exchange->gate->webhooks, name, version == 0 ? 1 : (uint32_t)version,
                        secret);
        json_set(answer, "secret", json_text(secret));
    }
    webhooks_update(exchange->gate->webhooks);
    return exchange_json(exchange, is_new ? MHD_HTTP_CREATED : MHD_HTTP_OK, answer);
}

enum MHD_Result
consumer_answer(struct exchange *exchange)
{
    return named_answer_item(exchange, "consumers");
}
