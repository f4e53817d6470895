/* See writes.h. Thread: main. */
#include "files/writes.h"

#include "tools/json.h"

static json_t *
make_operation(const struct machine *machine, const struct record *record,
               const struct plan_step *step, int64_t since_us)
{
    json_t *operation = json_pack("{s:s,s:{}}", "id", record->id, "attributes");
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i);
        const char *key = (const char *)name.data;
        json_t *value = json_object_getn(record->attributes, key, name.size);
        if (value != NULL && attribute_set_has(&step->brings, i)) {
            (void)json_object_setn(json_object_get(operation, "attributes"), key, name.size, value);
        }
    }
    json_set(operation, "op", json_text(step->event == PLAN_CREATION ? "create" : "transition"));
    if (step->event == PLAN_CREATION) {
        json_set(operation, "machine", json_bytes(machine_name(machine)));
        json_set(operation, "machine_version", json_integer(machine_version(machine)));
    } else {
        json_set(operation, "event",
                 json_bytes(machine_event_name(machine, (uint16_t)step->event)));
    }
    if (since_us != 0) {
        json_set(operation, "since", json_integer(since_us));
    }
    return operation;
}

void
writes_add_step(json_t **write, const struct machine *machine, const struct record *record,
                const struct plan_step *step, int64_t since_us)
{
    *write = *write != NULL ? *write : json_array();
    /* A time before 1970 is ignored, as in qo_attributes_set_since(). */
    json_add(*write, make_operation(machine, record, step, since_us > 0 ? since_us : 0));
}

json_t *
writes_placement(const struct machine *machine, const struct record *record,
                 const struct plan_step *step, int64_t since_us)
{
    json_t *operation = make_operation(machine, record, step, since_us);
    json_set(operation, "state", json_bytes(machine_state_name(machine, (uint16_t)record->state)));
    if (record->created_us != 0) {
        json_set(operation, "created_at", json_integer(record->created_us));
    }
    return json_pack("[o]", operation);
}
