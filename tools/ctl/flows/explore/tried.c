/* See tried.h. Thread: main. */
#include "flows/explore/tried.h"

#include "machine/outline.h"
#include "tools/json.h"

static void
add_once(struct tried *tried, struct bytes value, struct arena *arena)
{
    for (uint32_t i = 0; i < tried->count; i++) {
        if (bytes_equal(tried->values[i], value)) {
            return;
        }
    }
    if (tried->count == TRIED_MAX) {
        tried->has_more = true;
    } else {
        tried->values[tried->count++] = arena_copy(arena, value);
    }
}

void
tried_add(struct tried *tried, const struct values *values, enum machine_type type, int64_t now,
          struct arena *arena)
{
    for (uint32_t i = 0; i < values->count && !tried->has_more; i++) {
        int64_t distance;
        if (type != MACHINE_TIMESTAMP) {
            add_once(tried, values->list[i].value, arena);
        } else if (!__builtin_sub_overflow(value_integer(values->list[i].value), now, &distance)) {
            add_once(tried, bytes_make(&distance, sizeof distance), arena);
        }
    }
}

static json_t *
json_of_distance(struct bytes value)
{
    int64_t us;
    memcpy(&us, value.data, sizeof us);
    us -= us % 1000;
    return us == 0 ? json_text("now")
                   : json_sprintf("now %c %s", us < 0 ? '-' : '+',
                                  machine_duration_text(us < 0 ? -us : us).text);
}

json_t *
tried_json(const struct tried *tried, const struct machine *machine, uint16_t attribute)
{
    json_t *object = json_object(), *values = json_array();
    for (uint32_t i = 0; i < tried->count; i++) {
        json_add(values, machine_attribute_type(machine, attribute) == MACHINE_TIMESTAMP
                             ? json_of_distance(tried->values[i])
                             : json_of_messagepack(tried->values[i]));
    }
    json_set(object, "machine", json_bytes(machine_name(machine)));
    json_set(object, "attribute", json_bytes(machine_attribute_name(machine, attribute)));
    json_set(object, "values", values);
    json_set(object, "more", json_boolean(tried->has_more));
    return object;
}
