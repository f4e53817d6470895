/* See resources.h. Thread: that of the HTTP request. */
#include "resources.h"

#include <stdio.h>

#include "http/named.h"
#include "http/params.h"
#include "tools/json.h"
#include "watch/watch.h"
#include "wire/reader.h"

const struct wire_param resources_watch_params[] = {
    {.name = "watch",
     .type = WIRE_TYPE_NAMES,
     .about = "Up to 256 names, comma-separated or repeated. The response is then a stream of "
              "server-sent events `level`, each with `name` and `available`."},
    {.name = "watch_name",
     .type = WIRE_TYPE_IDS,
     .about = "Like `watch`, but a comma is part of the name."},
    {.name = NULL},
};

enum MHD_Result
resource_answer(struct exchange *exchange)
{
    return named_answer_item(exchange, "resources");
}

/* Appends the names of one parameter. Watches share their calls to the cluster, so one invalid name
 * must not reach a node: its error would end the other streams too. */
static bool
add_watched_names(json_t *names, const struct exchange *exchange, const char *param,
                  struct param_error *error)
{
    const json_t *given = json_object_get(exchange->given, param);
    for (size_t i = 0; i < json_array_size(given); i++) {
        json_t *item = json_array_get(given, i);
        struct bytes name = bytes_text(json_string_value(item));
        if (name.size == 0 || name.size > QO_RESOURCE_NAME_MAX || !wire_is_text(name)) {
            return param_fail(error, param,
                              "A name in `%s` must have 1 to %u bytes and no control character.",
                              param, QO_RESOURCE_NAME_MAX);
        }
        json_add(names, json_incref(item));
    }
    return json_array_size(names) <= GATE_FILTER_NAMES_MAX ||
           param_fail(error, param, "A stream can watch at most %u names.", GATE_FILTER_NAMES_MAX);
}

static bool
check_watch(const struct exchange *exchange, struct param_error *error)
{
    static const char *const paging[] = {"limit", "cursor"};
    for (size_t i = 0; i < sizeof paging / sizeof paging[0]; i++) {
        if (json_object_get(exchange->given, paging[i]) != NULL) {
            return param_fail(error, paging[i], "`%s` does not apply to `watch`.", paging[i]);
        }
    }
    return strlen(param_text(exchange, "kind")) <= QO_NAME_MAX ||
           param_fail(error, "kind", "`kind` is too long (limit %u bytes).", QO_NAME_MAX);
}

bool
resources_are_watched(const struct exchange *exchange)
{
    return json_object_get(exchange->given, "watch") != NULL ||
           json_object_get(exchange->given, "watch_name") != NULL;
}

enum MHD_Result
resources_list(struct exchange *exchange)
{
    if (!resources_are_watched(exchange)) {
        return named_call(exchange);
    }
    struct param_error error = {"", ""};
    json_t *names = json_array();
    bool is_valid = check_watch(exchange, &error) &&
                    add_watched_names(names, exchange, "watch", &error) &&
                    add_watched_names(names, exchange, "watch_name", &error);
    enum MHD_Result result = is_valid ? watch_begin(exchange, names)
                                      : exchange_reject(exchange, error.field, error.message);
    json_decref(names);
    return result;
}
