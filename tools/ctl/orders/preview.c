/* See preview.h. Thread: main. */
#include "orders/preview.h"

#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "cli/attributes.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "machines/cache.h"
#include "orders/notes.h"
#include "tools/json.h"
#include "tools/results.h"

static const struct table_column columns[] = {
    {"ID", "id", TABLE_PLAIN},       {"MACHINE", "machine", TABLE_PLAIN},
    {"EVENT", "event", TABLE_PLAIN}, {"FROM", "from", TABLE_PLAIN},
    {"TO", "to", TABLE_PLAIN},       {"ATTRIBUTES", "attributes", TABLE_PLAIN},
    {"NOTES", "notes", TABLE_PLAIN},
};

/* Takes ownership of `value`. */
static void
set_json(struct qo_request *request, const char *key, json_t *value)
{
    struct buf raw = {0};
    (void)json_to_messagepack(value, &raw);
    (void)qo_request_set_raw(request, key, raw.data, raw.size);
    buf_free(&raw);
    json_decref(value);
}

/* `ctl->brought` has the values of both -a and --first-of, which the protocol separates. */
static void
set_attributes(struct qo_request *request, const struct ctl *ctl)
{
    json_t *attributes = json_copy(ctl->brought);
    if (ctl->first_of != NULL) {
        json_t *first_of = json_object();
        size_t size = strcspn(ctl->first_of, "=");
        size -= size > 0 && ctl->first_of[size - 1] == ':' ? 1 : 0;
        (void)json_object_setn(first_of, ctl->first_of, size,
                               json_object_getn(attributes, ctl->first_of, size));
        (void)json_object_deln(attributes, ctl->first_of, size);
        set_json(request, "first_of", first_of);
    }
    set_json(request, "attributes", attributes);
}

struct qo_request *
preview_make_request(const struct ctl *ctl, const char *id, const char *event,
                     uint64_t expect_version)
{
    struct qo_request *request = qo_request_new("order.transition", QO_EFFECT_NONE);
    const char *const texts[][2] = {{"id", id},
                                    {"event", event},
                                    {"actor", ctl->actor},
                                    {"reason", ctl->reason},
                                    {"expect_state", ctl->expect_state}};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (texts[i][1] != NULL) {
            (void)qo_request_set_text(request, texts[i][0], texts[i][1]);
        }
    }
    if (expect_version != 0) {
        set_json(request, "expect_version", json_natural(expect_version));
    }
    if (ctl->brought != NULL) {
        set_attributes(request, ctl);
    }
    (void)qo_request_set_boolean(request, "dry_run", true);
    return request;
}

static void
print_preview(struct ctl *ctl, const json_t *preview)
{
    struct machine_cache cache = {.ctl = ctl};
    json_t *events = json_object_get(preview, "events");
    for (size_t i = 0; i < json_array_size(events); i++) {
        machine_cache_format_times(&cache, json_array_get(events, i));
        (void)notes_set(json_array_get(events, i));
    }
    machine_cache_free(&cache);
    ctl_print_rows(ctl, events, columns, sizeof columns / sizeof columns[0]);
    preview_print_end(json_integer_at(preview, "omitted"));
}

void
preview_print_end(long long omitted)
{
    (void)fflush(stdout);
    if (omitted > 0) {
        (void)fprintf(stderr, "Effects that are too large, or that you may not see: %lld.\n",
                      omitted);
    }
    (void)fprintf(stderr, "This was a dry run: nothing has changed.\n");
}

int
preview_transition(struct ctl *ctl)
{
    struct qo_attributes *checked = NULL;
    ctl->subject_id = ctl->arguments[0];
    if (!ctl_read_attributes(ctl, &checked)) {
        return EXIT_USAGE;
    }
    qo_attributes_free(checked);
    struct qo_request *request =
        preview_make_request(ctl, ctl->arguments[0], ctl->arguments[1], ctl->expect_version);
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *receipt = json_of_result(result);
        if (ctl->format == FORMAT_TABLE) {
            print_preview(ctl, json_object_get(receipt, "preview"));
        } else {
            ctl_print_json(ctl, receipt);
        }
        json_decref(receipt);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}
