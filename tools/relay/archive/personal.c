/* See personal.h. Thread: the worker. */
#include "archive/personal.h"

#include <stdio.h>
#include <string.h>

#include "machines.h"
#include "tools/json.h"
#include "tools/options.h"
#include "tools/print.h"
#include "tools/renames.h"
#include "wire/reader.h"
#include "wire/writer.h"

static void
add_names(struct personal_names *names, const char *name, const struct machine *machine)
{
    json_t *marked = json_object_get(names->by_machine, name);
    if (marked == NULL) {
        marked = json_object();
        json_set(names->by_machine, name, marked);
    }
    renames_mark_personal(marked, names->renames, machine);
}

static bool
read_version(struct personal_names *names, struct relay *relay, const struct qo_machine *listed)
{
    char key[2 * QO_NAME_MAX];
    (void)snprintf(key, sizeof key, "%s@%llu", listed->machine,
                   (unsigned long long)listed->version);
    if (json_object_get(names->versions, key) != NULL) {
        return true;
    }
    struct machines machines = {.count = 0};
    const struct machine *machine =
        machines_get(&machines, relay, listed->machine, listed->version);
    bool is_read = machine != NULL;
    if (is_read) {
        add_names(names, listed->machine, machine);
        json_set(names->versions, key, json_true());
    } else if (!relay_is_stopping(relay)) {
        relay_log("cannot read the personal attributes of the machine %s; the relay may be older "
                  "than the cluster",
                  key);
    }
    machines_clear(&machines);
    return is_read;
}

bool
personal_update(struct personal_names *names, struct relay *relay, int *status)
{
    if (names->versions == NULL) {
        *names = (struct personal_names){
            .by_machine = json_object(), .renames = json_object(), .versions = json_object()};
    }
    const struct qo_request list = {.method = QO_METHOD_MACHINE_LIST};
    struct qo_result *result = relay_try(relay, &list);
    if (result == NULL) {
        return false;
    }
    bool is_read = qo_result_code(result) == QO_CODE_OK;
    if (!is_read) {
        *status = relay_fail(relay, "read the machines for", result);
    }
    size_t count = 0;
    const struct qo_machine *listed = qo_result_machines(result, &count);
    for (size_t i = 0; is_read && i < count; i++) {
        is_read = read_version(names, relay, &listed[i]);
    }
    if (!is_read && !relay_is_stopping(relay)) {
        *status = EXIT_ERROR;
    }
    qo_result_free(result);
    return is_read;
}

static void
put_unmarked(struct buf *out, const struct qo_event *event, const json_t *marked)
{
    uint32_t count = 0;
    for (size_t i = 0; i < event->attributes_count; i++) {
        count += json_object_get(marked, event->attributes[i].name) == NULL ? 1 : 0;
    }
    wire_put_map(out, count);
    for (size_t i = 0; i < event->attributes_count; i++) {
        const struct qo_attribute *attribute = &event->attributes[i];
        if (json_object_get(marked, attribute->name) == NULL) {
            wire_put_text(out, bytes_text(attribute->name));
            buf_append(out, attribute->value.raw, attribute->value.raw_size);
        }
    }
}

char *
personal_print(const struct personal_names *names, const struct qo_event *event)
{
    /* `@forget` has no personal values, and its nulls make readers erase theirs. */
    const bool omits = strcmp(event->event, "@forget") != 0;
    const bool is_timer = event->actor != NULL && strcmp(event->actor, "timer") == 0;
    struct qo_value map = {0};
    struct buf kept = {0};
    (void)qo_event_value(event, NULL, &map);
    struct wire_reader reader = wire_reader_of(bytes_make(map.raw, map.raw_size));
    uint32_t left = wire_read_map(&reader);
    for (wire_put_map(&kept, left); left > 0; left--) {
        struct bytes key = wire_read_text(&reader), value = BYTES_NONE;
        (void)wire_skip(&reader, &value);
        wire_put_text(&kept, key);
        if (omits && bytes_equal(key, bytes_text("attributes"))) {
            put_unmarked(&kept, event, json_object_get(names->by_machine, event->machine));
        } else if (omits && (bytes_equal(key, bytes_text("reason")) ||
                             bytes_equal(key, bytes_text("trace")) ||
                             (bytes_equal(key, bytes_text("actor")) && !is_timer))) {
            wire_put_nil(&kept);
        } else {
            buf_append(&kept, value.data, value.size);
        }
    }
    char *line =
        print_to_string(buf_bytes(&kept), (struct print_options){.matches_json_print = true});
    buf_free(&kept);
    return line;
}

void
personal_free(struct personal_names *names)
{
    json_decref(names->by_machine);
    json_decref(names->versions);
    json_decref(names->renames);
}
