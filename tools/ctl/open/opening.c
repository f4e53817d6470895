/* The requests and steps of an opening. See opening.h. Thread: main. */
#include "open/opening.h"

#include <stdlib.h>

#include "calls.h"
#include "children.h"
#include "cli/failures.h"
#include "common/assert.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/text.h"

const char *
opening_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

bool
opening_has_option(const struct opening *opening, enum ctl_key key)
{
    QO_PRE(key >= KEY_OWN);
    return opening->ctl->given[key];
}

bool
opening_leaves_erased(const struct opening *opening)
{
    return opening->live_again > 0 || opening->unapplied > 0 ||
           (opening->may_miss_erasures && !opening_has_option(opening, KEY_ACCEPT_LOSS));
}

bool
opening_applies(const struct opening *opening, enum restriction restriction)
{
    return opening->reapplies && !opening->excepts[restriction];
}

json_t *
opening_items(const struct opening *opening, enum restriction restriction, const char *key)
{
    return opening_applies(opening, restriction) ? json_object_get(opening->report, key) : NULL;
}

static json_t *
send_request(struct opening *opening, struct qo_request *request, json_t *params, bool may_miss)
{
    struct buf encoded = {0};
    json_t *answer = NULL;
    for (void *at = json_object_iter(params); at != NULL; at = json_object_iter_next(params, at)) {
        buf_clear(&encoded);
        (void)json_to_messagepack(json_object_iter_value(at), &encoded);
        (void)qo_request_set_raw(request, json_object_iter_key(at), encoded.data, encoded.size);
    }
    if (opening->status == EXIT_OK) {
        struct qo_result *result = ctl_call(opening->ctl, request);
        if (result == NULL || !may_miss || qo_result_code(result) != QO_CODE_NOT_FOUND) {
            opening->status = ctl_check_result(opening->ctl, result);
            answer = opening->status == EXIT_OK ? json_of_result(result) : NULL;
        }
        qo_result_free(result);
    }
    qo_request_free(request);
    buf_free(&encoded);
    json_decref(params);
    return answer;
}

json_t *
opening_call(struct opening *opening, const char *method, enum qo_effect effect, json_t *params)
{
    return send_request(opening, qo_request_new(method, effect), params, false);
}

json_t *
opening_find(struct opening *opening, const char *method, json_t *params)
{
    return send_request(opening, qo_request_new(method, QO_EFFECT_NONE), params, true);
}

json_t *
opening_list(struct opening *opening, const char *method, json_t *params, const char *key)
{
    json_t *all = json_object();
    for (bool has_more = true; has_more;) {
        json_t *page = opening_call(opening, method, QO_EFFECT_NONE, json_incref(params));
        json_t *items = json_object_get(page, key), *cursor = json_object_get(page, "cursor");
        for (size_t i = 0; i < json_array_size(items); i++) {
            json_t *item = json_array_get(items, i);
            json_set(all, opening_text(item, "name"), json_incref(item));
        }
        has_more = json_is_string(cursor);
        if (has_more) {
            json_set(params, "cursor", json_incref(cursor));
        }
        json_decref(page);
    }
    json_decref(params);
    return all;
}

void
opening_add_step(struct opening *opening, json_t *text, const char *method, json_t *params)
{
    json_add(opening->steps,
             json_pack("{s:o, s:s, s:o}", "text", text, "method", method, "params", params));
}

static void
put_option(struct buf *line, const char *option, const char *value)
{
    if (value != NULL && value[0] != '\0') {
        buf_format(line, " %s ", option);
        text_quote(line, value);
    }
}

json_t *
opening_command(const struct opening *opening, json_t *words)
{
    /* These options set their variables (tools/options.h). */
    static const char *const variables[][2] = {
        {"--cluster", "QUORDER_CLUSTER"},         {"--ca-file", "QUORDER_CA_FILE"},
        {"--cert-file", "QUORDER_CERT_FILE"},     {"--key-file", "QUORDER_KEY_FILE"},
        {"--server-name", "QUORDER_SERVER_NAME"},
    };
    const struct ctl *ctl = opening->ctl;
    char endpoints[ENDPOINTS_MAX * ENDPOINT_SIZE];
    struct buf line = {0};
    /* Without the endpoints, a command from a rehearsal would reach the real cluster. */
    children_list_endpoints(ctl, endpoints, sizeof endpoints);
    buf_format(&line, "quorderctl");
    put_option(&line, "-e", ctl->node != NULL ? ctl->node : endpoints);
    for (size_t i = 0; i < sizeof variables / sizeof variables[0]; i++) {
        put_option(&line, variables[i][0], getenv(variables[i][1]));
    }
    put_option(&line, "--secret-file", ctl->secret_file);
    for (size_t i = 0; i < json_array_size(words); i++) {
        buf_put_u8(&line, ' ');
        text_quote(&line, json_string_value(json_array_get(words, i)));
    }
    json_t *command = json_bytes(buf_bytes(&line));
    buf_free(&line);
    json_decref(words);
    return command;
}
