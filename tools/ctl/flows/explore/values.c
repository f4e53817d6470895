/* See values.h. Thread: main. */
#include "flows/explore/values.h"

#include "common/level.h"
#include "machine/outline.h"
#include "machine/rules.h"
#include "tables/typed.h"
#include "tools/json.h"
#include "tools/times.h"
#include "wire/reader.h"
#include "wire/request.h"
#include "wire/writer.h"

#define SECOND_US INT64_C(1000000)
#define HOUR_US (3600 * SECOND_US)

/* Adds values to a list, if the type of the attribute allows them. */
struct adder {
    const struct machine *machine;
    uint16_t attribute;
    enum machine_type type;
    struct values *values;
    struct arena *arena;
};

static struct adder
make_adder(const struct value_sources *sources, struct values *values, struct arena *arena)
{
    return (struct adder){sources->machine, sources->attribute,
                          machine_attribute_type(sources->machine, sources->attribute), values,
                          arena};
}

static bool
has_value(const struct values *values, struct bytes encoded)
{
    for (uint32_t i = 0; i < values->count; i++) {
        if (bytes_equal(values->list[i].value, encoded)) {
            return true;
        }
    }
    return false;
}

static void
add_encoded(const struct adder *adder, enum value_type type, struct bytes encoded)
{
    struct values *values = adder->values;
    const struct attribute value = {.type = type, .value = encoded};
    if (!probe_fits(adder->machine, adder->attribute, &value) || has_value(values, encoded)) {
        return;
    }
    if (values->count == values->capacity) {
        values->capacity = 2 * values->capacity + 8;
        struct attribute *list = arena_alloc(adder->arena, values->capacity * sizeof *list);
        for (uint32_t i = 0; i < values->count; i++) {
            list[i] = values->list[i];
        }
        values->list = list;
    }
    values->list[values->count++] =
        (struct attribute){.type = type, .value = arena_copy(adder->arena, encoded)};
}

/* Adds the content of the buffer, and frees it. */
static void
add_buffer(const struct adder *adder, enum value_type type, struct buf *encoded)
{
    add_encoded(adder, type, buf_bytes(encoded));
    buf_free(encoded);
}

static void
add_string(const struct adder *adder, struct bytes text)
{
    struct buf encoded = {0};
    wire_put_text(&encoded, text);
    add_buffer(adder, VALUE_TEXT, &encoded);
}

static bool
is_map_type(enum machine_type type)
{
    return type == MACHINE_COUNTS || type == MACHINE_AMOUNTS;
}

/* Adds a map with one item. */
static void
add_item(const struct adder *adder, struct bytes name, int64_t number)
{
    struct buf encoded = {0};
    wire_put_map(&encoded, 1);
    wire_put_text(&encoded, name);
    wire_put_integer(&encoded, number);
    add_buffer(adder, VALUE_MAP, &encoded);
}

/* Returns false if the map is empty. */
static bool
read_first_item(struct bytes map, struct wire_token *name_out, struct wire_token *number_out)
{
    struct wire_reader reader = wire_reader_of(map);
    struct wire_token head;
    return wire_next(&reader, &head) && head.count > 0 && wire_next(&reader, name_out) &&
           wire_next(&reader, number_out);
}

/* Adds a map with this number. Its item has a name from the values so far, if there is one. */
static void
add_quantity(const struct adder *adder, int64_t quantity)
{
    struct wire_token name, number;
    for (uint32_t i = 0; i < adder->values->count; i++) {
        if (read_first_item(adder->values->list[i].value, &name, &number)) {
            add_item(adder, name.bytes, quantity);
            return;
        }
    }
    add_item(adder, machine_attribute_name(adder->machine, adder->attribute), quantity);
}

/* Adds a string, or a list or map with this one item. */
static void
add_name(const struct adder *adder, struct bytes name)
{
    struct buf encoded = {0};
    if (adder->type == MACHINE_STRING || adder->type == MACHINE_ENUM) {
        add_string(adder, name);
    } else if (adder->type == MACHINE_LIST) {
        wire_put_array(&encoded, 1);
        wire_put_text(&encoded, name);
        add_buffer(adder, VALUE_LIST, &encoded);
    } else {
        add_item(adder, name, 1);
    }
}

static void
add_number(const struct adder *adder, double number)
{
    uint8_t encoded[9];
    value_put_number(encoded, number);
    add_encoded(adder, VALUE_NUMBER, bytes_make(encoded, sizeof encoded));
}

/* Adds `base` plus `step`, unless the sum overflows. */
static void
add_sum(const struct adder *adder, int64_t base, int64_t step)
{
    struct buf encoded = {0};
    int64_t sum;
    if (__builtin_add_overflow(base, step, &sum)) {
        return;
    }
    if (adder->type == MACHINE_NUMBER) {
        add_number(adder, (double)sum);
    } else if (is_map_type(adder->type)) {
        add_quantity(adder, sum);
    } else {
        wire_put_integer(&encoded, sum);
        add_buffer(adder, VALUE_INTEGER, &encoded);
    }
}

static void
add_with_neighbours(const struct adder *adder, int64_t value)
{
    int64_t step = adder->type == MACHINE_TIMESTAMP ? SECOND_US : 1;
    add_sum(adder, value, 0);
    add_sum(adder, value, -step);
    add_sum(adder, value, step);
}

/* Adds one unit of each name in counts or amounts. */
static void
add_units(const struct adder *adder, struct bytes map)
{
    struct wire_reader reader = wire_reader_of(map);
    struct wire_token token;
    while (is_map_type(adder->type) && !wire_reader_done(&reader) && wire_next(&reader, &token)) {
        if (token.kind == WIRE_STR) {
            add_item(adder, token.bytes, 1);
        }
    }
}

/* Adds the map, one that exceeds it, and its units. */
static void
add_map(const struct adder *adder, struct bytes map)
{
    struct wire_token name, number;
    add_encoded(adder, VALUE_MAP, map);
    if (read_first_item(map, &name, &number) && number.kind == WIRE_INTEGER &&
        number.integer < INT64_MAX) {
        add_item(adder, name.bytes, number.integer + 1);
    }
    add_units(adder, map);
}

/* Adds a value with which the attribute may be compared, or the strings of such a list. */
static void
add_operand(const struct adder *adder, struct bytes encoded)
{
    struct wire_reader reader = wire_reader_of(encoded);
    struct wire_token token;
    (void)wire_next(&reader, &token);
    if (token.kind == WIRE_INTEGER) {
        add_with_neighbours(adder, token.integer);
    } else if (token.kind == WIRE_FLOAT && adder->type == MACHINE_NUMBER) {
        add_number(adder, token.number);
        add_number(adder, token.number - 1);
        add_number(adder, token.number + 1);
    } else if (token.kind == WIRE_FLOAT && token.number > -1e18 && token.number < 1e18) {
        add_with_neighbours(adder, (int64_t)token.number);
    } else if (token.kind == WIRE_STR) {
        add_name(adder, token.bytes);
    } else if (token.kind == WIRE_MAP) {
        add_map(adder, encoded);
    } else if (token.kind == WIRE_ARRAY) {
        while (!wire_reader_done(&reader) && wire_next(&reader, &token)) {
            if (token.kind == WIRE_STR) {
                add_string(adder, token.bytes);
            }
        }
    }
}

/* -- Sources --------------------------------------------------------------------------------- */

/* Converts a value from a flow as flow_run_step() does at the time `now`. Returns false if it is
 * invalid for the attribute. */
static bool
convert_sample(const struct adder *adder, const char *name, json_t *sample, int64_t now,
               struct attribute *value_out)
{
    char why[VALUE_WHY_SIZE];
    struct buf encoded = {0};
    struct wire_decoder decoder = {.level = LEVEL_NEWEST};
    struct wire_failure failure;
    json_t *converted = json_deep_copy(sample);
    time_set_now(now);
    bool is_valid = typed_convert(adder->machine, name, &converted, why) &&
                    json_to_messagepack(converted, &encoded) &&
                    wire_canonical_value(&decoder, buf_bytes(&encoded), adder->arena,
                                         &value_out->type, &value_out->value, &failure);
    value_out->value = is_valid ? arena_copy(adder->arena, value_out->value) : BYTES_NONE;
    json_decref(converted);
    wire_decoder_free(&decoder);
    buf_free(&encoded);
    return is_valid && value_out->type != VALUE_NIL;
}

static void
add_samples(struct value_sources *sources, const struct samples *samples, struct arena *arena)
{
    const struct adder constants = make_adder(sources, &sources->constants, arena);
    const struct adder delays = make_adder(sources, &sources->delays, arena);
    struct buf name = {0};
    buf_format(&name, "%.*s",
               BYTES_FORMAT(machine_attribute_name(sources->machine, sources->attribute)));
    buf_put_u8(&name, '\0');
    const char *key = (const char *)name.data;
    json_t *list = json_object_get(samples->values, key);
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *sample = json_array_get(list, i);
        struct attribute value, later;
        if (!convert_sample(&constants, key, sample, REHEARSAL_BEGIN_US, &value) ||
            !convert_sample(&constants, key, sample, REHEARSAL_BEGIN_US + HOUR_US, &later)) {
            continue;
        }
        if (!bytes_equal(value.value, later.value)) { /* A relative time, such as `in 7d`. */
            add_sum(&delays, value_integer(value.value), -REHEARSAL_BEGIN_US);
        } else if (value.type == VALUE_INTEGER) {
            add_sum(&constants, value_integer(value.value), 0);
        } else {
            add_encoded(&constants, value.type, value.value);
        }
    }
    sources->has_samples = sources->constants.count + sources->delays.count > 0;
    buf_free(&name);
}

static struct value_sources *
add_indirect_source(struct value_sources *sources, struct arena *arena)
{
    struct value_sources *added = arena_alloc(arena, sizeof *added);
    *added = (struct value_sources){
        .machine = sources->machine, .attribute = sources->attribute, .next = sources->next};
    sources->next = added;
    return added;
}

/* Adds one unit of each resource of the kind that a flow has put. */
static void
add_resources(struct value_sources *sources, struct bytes kind, const struct samples *samples,
              struct arena *arena)
{
    const struct adder adder = make_adder(sources, &sources->constants, arena);
    json_t *names = json_object_getn(samples->resources, (const char *)kind.data, kind.size);
    for (size_t i = 0; i < json_array_size(names); i++) {
        add_name(&adder, bytes_text(json_string_value(json_array_get(names, i))));
    }
}

static const struct machine *
machine_of_related(const struct value_sources *sources)
{
    return sources->related_machine != NULL ? sources->related_machine : sources->machine;
}

static void
add_bound(struct value_sources *sources, const struct adder *adder, uint16_t subject,
          uint16_t bounded, struct machine_bound bound)
{
    if (bound.given && bound.attribute == subject) {
        sources->is_related[bounded] = true;
    } else if (!bound.given || bounded != subject) {
        return;
    } else if (bound.attribute >= 0) {
        sources->is_related[bound.attribute] = true;
    } else if (machine_attribute_type(machine_of_related(sources), subject) == MACHINE_NUMBER) {
        uint8_t encoded[9];
        value_put_number(encoded, bound.number);
        add_operand(adder, bytes_make(encoded, sizeof encoded));
    } else {
        add_with_neighbours(adder, bound.integer);
    }
}

/* Adds the values of the enum `subject`, its bounds, and the attributes that it bounds. */
static void
add_limits(struct value_sources *sources, uint16_t subject, struct arena *arena)
{
    const struct adder adder = make_adder(sources, &sources->constants, arena);
    const struct machine *machine = machine_of_related(sources);
    for (uint32_t i = 0; i < machine_enum_count(machine, subject); i++) {
        add_string(&adder, machine_enum_value(machine, subject, i));
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        add_bound(sources, &adder, subject, i, machine_attribute_min(machine, i));
        add_bound(sources, &adder, subject, i, machine_attribute_max(machine, i));
    }
}

struct value_sources
values_find_sources(const struct machine *machine, uint16_t attribute,
                    const struct samples *samples, struct arena *arena)
{
    static const uint8_t booleans[] = {0xc2, 0xc3};
    struct value_sources sources = {.machine = machine, .attribute = attribute};
    const struct adder adder = make_adder(&sources, &sources.constants, arena);
    add_samples(&sources, samples, arena);
    add_encoded(&adder, VALUE_BOOLEAN, bytes_make(&booleans[0], 1));
    add_encoded(&adder, VALUE_BOOLEAN, bytes_make(&booleans[1], 1));
    add_limits(&sources, attribute, arena);
    for (int32_t kind = -1;
         !sources.has_samples && machine_names_resource(machine, attribute, &kind);) {
        add_resources(add_indirect_source(&sources, arena),
                      machine_kind_name(machine, (uint16_t)kind), samples, arena);
    }
    return sources;
}

/* In a condition on a timestamp, constants are durations, as in `due_at > now + 2h`. */
static void
add_durations(struct adder delays, struct bytes constants)
{
    struct wire_reader reader = wire_reader_of(constants);
    struct wire_token token;
    add_with_neighbours(&delays, 0);
    while (!wire_reader_done(&reader) && wire_next(&reader, &token)) {
        if (token.kind == WIRE_INTEGER && token.integer >= SECOND_US) {
            add_with_neighbours(&delays, token.integer);
            add_with_neighbours(&delays, -token.integer);
        }
    }
}

/* Adds the operands of an expression, except for the attribute `subject`. */
static void
add_operands(struct value_sources *sources, struct bytes code, uint16_t subject,
             const struct samples *samples, struct arena *arena)
{
    const struct adder adder = make_adder(sources, &sources->constants, arena);
    const struct machine *machine = machine_of_related(sources);
    struct buf constants = {0};
    const struct probe_terms terms = probe_terms(code, &constants);
    struct wire_reader reader = wire_reader_of(buf_bytes(&constants));
    struct bytes constant;
    while (adder.type != MACHINE_TIMESTAMP && !wire_reader_done(&reader) &&
           wire_skip(&reader, &constant)) {
        add_operand(&adder, constant);
    }
    if (adder.type == MACHINE_TIMESTAMP && terms.nows_count > 0) {
        add_durations(make_adder(sources, &sources->delays, arena), buf_bytes(&constants));
    }
    if (adder.type == MACHINE_TIMESTAMP && terms.reads_count > 1) {
        add_durations(make_adder(sources, &sources->offsets, arena), buf_bytes(&constants));
    }
    sources->is_compared = sources->is_compared || terms.reads[subject];
    for (size_t i = 0; terms.has_actor && i < json_array_size(samples->actors); i++) {
        add_string(&adder, bytes_text(json_string_value(json_array_get(samples->actors, i))));
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        bool is_time = machine_attribute_type(machine, i) == MACHINE_TIMESTAMP;
        sources->is_related[i] =
            sources->is_related[i] ||
            (terms.reads[i] && i != subject && is_time == (adder.type == MACHINE_TIMESTAMP));
    }
    sources->has_id = sources->has_id || terms.has_id;
    buf_free(&constants);
}

void
values_add_condition(struct value_sources *sources, struct bytes code,
                     const struct samples *samples, struct arena *arena)
{
    const struct probe_terms terms = probe_terms(code, NULL);
    if (terms.reads[sources->attribute] || terms.tests[sources->attribute]) {
        add_operands(sources, code, sources->attribute, samples, arena);
    }
}

void
values_add_formula(struct value_sources *sources, struct bytes code, const struct samples *samples,
                   struct arena *arena)
{
    add_operands(add_indirect_source(sources, arena), code, sources->attribute, samples, arena);
}

void
values_add_target(struct value_sources *sources, const struct value_target *target,
                  const struct samples *samples, struct arena *arena)
{
    struct value_sources *added = add_indirect_source(sources, arena);
    added->related_machine = target->is_remote ? target->machine : NULL;
    if ((machine_attribute_type(target->machine, target->attribute) == MACHINE_TIMESTAMP) ==
        (machine_attribute_type(sources->machine, sources->attribute) == MACHINE_TIMESTAMP)) {
        add_limits(added, target->attribute, arena);
    }
    for (const struct value_condition *one = target->conditions; one != NULL; one = one->next) {
        add_operands(added, one->code, target->attribute, samples, arena);
    }
    if (!target->is_remote) { /* The neighbours of its own last value would never end. */
        added->is_related[sources->attribute] = false;
    }
}

/* -- The values for one order ---------------------------------------------------------------- */

/* Adds the made-up value with this number, such as `driver-1`. */
static void
add_invented(const struct adder *adder, int64_t now, uint32_t number)
{
    struct buf text = {0};
    buf_format(&text, "%.*s-%u",
               BYTES_FORMAT(machine_attribute_name(adder->machine, adder->attribute)), number);
    if (adder->type == MACHINE_TIMESTAMP) {
        add_sum(adder, now, number * HOUR_US);
    } else if (adder->type == MACHINE_INTEGER || adder->type == MACHINE_NUMBER) {
        struct machine_bound min = machine_attribute_min(adder->machine, adder->attribute);
        bool has_min = adder->type == MACHINE_INTEGER && min.given && min.attribute < 0;
        add_sum(adder, has_min ? min.integer : 0, number);
    } else {
        add_name(adder, buf_bytes(&text));
    }
    buf_free(&text);
}

static bool
is_in_use(const struct situation *situation, struct bytes name, struct bytes value)
{
    for (uint32_t i = 0; i < situation->orders_count; i++) {
        struct attribute held;
        if (attributes_find(situation->orders[i]->attributes, name, &held) &&
            bytes_equal(held.value, value)) {
            return true;
        }
    }
    return false;
}

/* Adds a value that is not in the list yet. For a unique attribute, no order has it either. */
static void
add_unused(const struct adder *adder, const struct situation *situation)
{
    struct values *values = adder->values;
    struct bytes name = machine_attribute_name(adder->machine, adder->attribute);
    uint32_t count = values->count, last = count + situation->orders_count + 1;
    for (uint32_t number = 1; values->count == count && number <= last; number++) {
        add_invented(adder, situation->now, number);
        if (values->count > count && machine_attribute_unique(adder->machine, adder->attribute) &&
            is_in_use(situation, name, values->list[count].value)) {
            values->count--;
        }
    }
}

/* Adds the values of one source that depend on the situation. */
static void
add_present(const struct adder *adder, const struct value_sources *sources,
            const struct situation *situation, const struct situation_order *order)
{
    const struct machine *machine = machine_of_related(sources);
    for (uint32_t i = 0; i < sources->delays.count; i++) {
        add_sum(adder, situation->now, value_integer(sources->delays.list[i].value));
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct attribute held;
        if (sources->is_related[i] &&
            attributes_find(order->attributes, machine_attribute_name(machine, i), &held)) {
            add_operand(adder, held.value);
            for (uint32_t n = 0; n < sources->offsets.count; n++) {
                add_sum(adder, value_integer(held.value),
                        value_integer(sources->offsets.list[n].value));
            }
        }
    }
    if (sources->has_id) {
        add_string(adder, order->id);
    }
}

static void
add_indirect(const struct adder *adder, const struct value_sources *sources,
             const struct situation *situation, const struct situation_order *order)
{
    for (uint32_t i = 0; i < sources->constants.count; i++) {
        const struct attribute *constant = &sources->constants.list[i];
        struct wire_token name, number;
        if (is_map_type(adder->type) && read_first_item(constant->value, &name, &number) &&
            bytes_equal(name.bytes, machine_attribute_name(adder->machine, adder->attribute))) {
            add_quantity(adder, number.integer); /* A real name may be known by now. */
        } else {
            add_encoded(adder, constant->type, constant->value);
        }
    }
    for (uint32_t i = 0; i < situation->orders_count; i++) {
        const struct situation_order *one = situation->orders[i];
        if (sources->related_machine != NULL ? one->definition->machine == sources->related_machine
                                             : one == order) {
            add_present(adder, sources, situation, one);
        }
    }
}

/* Adds the results of the formulas with which an integer is compared. */
static void
add_computed(const struct adder *adder, const struct value_sources *sources,
             const struct situation_order *order)
{
    const struct machine_command command = {
        .id = order->id, .held = order->attributes, .arena = adder->arena};
    struct buf results = {0};
    for (const struct value_condition *one = sources->conditions; one != NULL; one = one->next) {
        probe_compared_integers(adder->machine, one->code, adder->attribute, &command, &results);
    }
    struct wire_reader reader = wire_reader_of(buf_bytes(&results));
    struct wire_token token;
    while (!wire_reader_done(&reader) && wire_next(&reader, &token)) {
        add_with_neighbours(adder, token.integer);
    }
    buf_free(&results);
}

/* Adds the values that authors tend to forget: small, negative and past ones. */
static void
add_smallest(const struct adder *adder, const struct situation_order *order, int64_t now)
{
    if (adder->type == MACHINE_TIMESTAMP) {
        add_sum(adder, now, -SECOND_US);
    } else if (adder->type == MACHINE_INTEGER || adder->type == MACHINE_NUMBER) {
        add_with_neighbours(adder, 0);
    } else if (is_map_type(adder->type)) {
        for (uint32_t i = 0, count = adder->values->count; i < count; i++) {
            add_units(adder, adder->values->list[i].value);
        }
        for (uint16_t i = 0; i < machine_attribute_count(adder->machine); i++) {
            struct attribute held;
            if (i != adder->attribute && is_map_type(machine_attribute_type(adder->machine, i)) &&
                attributes_find(order->attributes, machine_attribute_name(adder->machine, i),
                                &held)) {
                add_units(adder, held.value);
            }
        }
        add_quantity(adder, 0);
    }
}

/* Reports whether a made-up value is needed besides the `count` values so far. */
static bool
needs_other(const struct value_sources *sources, enum machine_type type, uint32_t count)
{
    /* Names have no neighbours, so `code != "x"` needs another source of a different value. */
    bool has_names = type == MACHINE_STRING || type == MACHINE_LIST || is_map_type(type);
    return count == 0 || (has_names && !sources->has_samples) ||
           machine_attribute_unique(sources->machine, sources->attribute);
}

struct values
values_for_order(const struct value_sources *sources, const struct situation *situation,
                 const struct situation_order *order, struct arena *arena)
{
    struct values values = sources->constants;
    values.capacity = values.count; /* The first addition copies the list. */
    const struct adder adder = make_adder(sources, &values, arena);
    add_present(&adder, sources, situation, order);
    if (needs_other(sources, adder.type, values.count)) {
        add_unused(&adder, situation);
    }
    if (values.count == 1 && sources->is_compared) { /* One value gives a condition one result. */
        add_unused(&adder, situation);
    }
    for (const struct value_sources *more = sources->next; more != NULL; more = more->next) {
        add_indirect(&adder, more, situation, order);
    }
    if (adder.type == MACHINE_INTEGER) {
        add_computed(&adder, sources, order);
    }
    add_smallest(&adder, order, situation->now);
    return values;
}
