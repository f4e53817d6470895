/* See search.h. Thread: main. */
#include "files/search.h"

#include "common/assert.h"
#include "common/clock.h"
#include "machine/outline.h"
#include "tables/bounds.h"
#include "tools/json.h"

static enum value_type
type_of(json_t *value)
{
    switch (json_typeof(value)) {
    case JSON_STRING:
        return VALUE_TEXT;
    case JSON_INTEGER:
        return VALUE_INTEGER;
    case JSON_REAL:
        return VALUE_NUMBER;
    case JSON_TRUE:
    case JSON_FALSE:
        return VALUE_BOOLEAN;
    case JSON_ARRAY:
        return VALUE_LIST;
    case JSON_OBJECT:
        return VALUE_MAP;
    case JSON_NULL:
        break;
    }
    return VALUE_NIL;
}

static void
put_planned_value(struct search *search, uint16_t attribute, json_t *value)
{
    size_t start = search->values.size;
    /* Fails only if the value is nested too deeply, which the cluster rejects later. */
    (void)json_to_messagepack(value, &search->values);
    search->spans[attribute].start = start;
    search->spans[attribute].size = search->values.size - start;
    search->spans[attribute].type = type_of(value);
}

void
search_put_known(struct search *search)
{
    for (uint16_t i = 0; i < machine_attribute_count(search->machine); i++) {
        struct bytes name = machine_attribute_name(search->machine, i);
        json_t *value = json_object_getn(search->attributes, (const char *)name.data, name.size);
        if (value != NULL && !json_is_null(value)) {
            put_planned_value(search, i, value);
            attribute_set_add(&search->known, i);
        }
    }
}

/* Invents a value that the machine accepts for the attribute. */
static json_t *
make_value(const struct search *search, uint16_t attribute)
{
    const struct machine *machine = search->machine;
    switch (machine_attribute_type(machine, attribute)) {
    case MACHINE_ENUM:
        return json_bytes(machine_enum_value(machine, attribute, 0));
    case MACHINE_INTEGER:
    case MACHINE_TIMESTAMP:
        return bounds_clamp(machine, attribute, json_integer(1), search->attributes);
    case MACHINE_NUMBER:
        return bounds_clamp(machine, attribute, json_real(1), search->attributes);
    case MACHINE_BOOLEAN:
        return json_true();
    case MACHINE_LIST:
        return json_array();
    case MACHINE_MAP:
    case MACHINE_COUNTS:
    case MACHINE_AMOUNTS:
        return json_object();
    case MACHINE_STRING:
        break;
    }
    return json_string("x");
}

void
search_put_missing(struct search *search)
{
    search->may_miss = true;
    for (uint16_t i = 0; i < machine_attribute_count(search->machine); i++) {
        if (!attribute_set_has(&search->known, i)) {
            json_t *value = make_value(search, i);
            put_planned_value(search, i, value);
            json_decref(value);
        }
    }
}

struct bytes
search_make_list(const struct search *search, const struct attribute_set *set, struct buf *out)
{
    buf_clear(out);
    struct attributes_builder builder = attributes_build(out);
    for (uint16_t i = 0; i < machine_attribute_count(search->machine); i++) {
        if (attribute_set_has(set, i)) {
            attributes_append(
                &builder, machine_attribute_name(search->machine, i), search->spans[i].type,
                bytes_make(search->values.data + search->spans[i].start, search->spans[i].size));
        }
    }
    return attributes_built(&builder);
}

/* Asks the machine whether it accepts a request with the attributes `brings`. If `event` is
 * PLAN_CREATION, the request creates an order. Otherwise it sends `event` to an order that is in
 * `state` and has the attributes `held`. */
static enum qo_error
decide_with(struct search *search, uint16_t state, int32_t event, struct bytes held,
            const struct attribute_set *brings, struct machine_step *step,
            struct machine_refusal *refusal)
{
    struct bytes brought = search_make_list(search, brings, &search->brought);
    buf_clear(&search->scratch);
    arena_reset(&search->arena);
    struct machine_command command = {
        .brought = brought, .now = clock_wall_us(), .arena = &search->arena};
    if (event == PLAN_CREATION) {
        return machine_create(search->machine, &command, &search->scratch, step, refusal);
    }
    command.state = state;
    command.event = (uint16_t)event;
    command.held = held;
    return machine_transition(search->machine, &command, &search->scratch, step, refusal);
}

enum qo_error
search_decide(struct search *search, uint16_t state, int32_t event,
              const struct attribute_set *held, const struct attribute_set *brings,
              struct machine_step *step, struct machine_refusal *refusal)
{
    struct bytes list = search_make_list(search, held, &search->held);
    return decide_with(search, state, event, list, brings, step, refusal);
}

enum qo_error
search_walk(struct search *search, const struct plan_step *next, struct attribute_set *brought,
            struct machine_step *step, struct machine_refusal *refusal)
{
    struct buf after = {0};
    enum qo_error error = decide_with(search, step->to, next->event, buf_bytes(&search->walked),
                                      &next->brings, step, refusal);
    if (error == QO_OK) {
        *brought = attributes_union(brought, &next->brings);
        attributes_merge(&after, step->held, search_make_list(search, brought, &search->held));
        buf_free(&search->walked);
        search->walked = after;
    }
    return error;
}

void
search_put_set(struct search *search, const struct machine_step *created,
               const struct attribute_set *brought)
{
    struct attributes_iterator iterator = attributes_begin(created->held);
    struct attribute held;
    search->set = (struct attribute_set){{0}};
    while (attributes_next(&iterator, &held)) {
        int32_t attribute = machine_attribute_find(search->machine, held.name);
        QO_ASSERT(attribute >= 0); /* The machine accepts only declared attributes. */
        if (!attribute_set_has(brought, (uint32_t)attribute) &&
            !attribute_set_has(&search->known, (uint32_t)attribute)) {
            search->spans[attribute].start = search->values.size;
            search->spans[attribute].size = held.value.size;
            search->spans[attribute].type = held.type;
            buf_append(&search->values, held.value.data, held.value.size);
            attribute_set_add(&search->set, (uint32_t)attribute);
        }
    }
}

void
search_add_equal(const struct search *search, struct bytes attributes, struct attribute_set *equal)
{
    struct attributes_iterator iterator = attributes_begin(attributes);
    struct attribute set;
    while (attributes_next(&iterator, &set)) {
        int32_t attribute = machine_attribute_find(search->machine, set.name);
        QO_ASSERT(attribute >= 0);
        struct bytes value = bytes_make(search->values.data + search->spans[attribute].start,
                                        search->spans[attribute].size);
        if (attribute_set_has(&search->known, (uint32_t)attribute) &&
            search->spans[attribute].type == set.type && bytes_equal(value, set.value)) {
            attribute_set_add(equal, (uint32_t)attribute);
        }
    }
}

enum qo_error
search_create(struct search *search, struct attribute_set *brings, struct machine_step *step,
              struct machine_refusal *refusal)
{
    const struct attribute_set none = {{0}};
    enum qo_error error = search_decide(search, 0, PLAN_CREATION, &none, brings, step, refusal);
    while (error != QO_OK && refusal->why == MACHINE_NOT_ACCEPTED) {
        uint32_t attribute = (uint32_t)machine_attribute_find(search->machine, refusal->attribute);
        attribute_set_add(&search->unaccepted, attribute);
        *brings = attributes_without(brings, &search->unaccepted);
        error = search_decide(search, 0, PLAN_CREATION, &none, brings, step, refusal);
    }
    return error;
}
