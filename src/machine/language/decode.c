/* See definition.h: decoding, which accepts only what encode.c writes. Thread: any; pure. */
#include "decode.h"
#include "code.h"
#include "common/assert.h"

/* -- Attributes and kinds -------------------------------------------------------------------- */

/* Reads `min` or `max`. If the bound is another attribute, is_bound_valid() checks it later, when
 * all attributes have been read. */
static bool
get_bound(struct cursor *cursor, const struct definition_attribute *attribute,
          struct definition_bound *bound)
{
    enum code_type type = code_type_of(attribute->type);
    uint8_t kind = cursor_u8(cursor);
    if (kind == BOUND_INTEGER) {
        bound->integer = (int64_t)cursor_le64(cursor);
        if (type != CODE_INTEGER && type != CODE_COUNTS && type != CODE_AMOUNTS) {
            return false;
        }
    } else if (kind == BOUND_NUMBER) {
        uint64_t bits = cursor_le64(cursor);
        memcpy(&bound->number, &bits, sizeof bits);
        if (type != CODE_NUMBER || bound->number - bound->number != 0 ||
            bits == UINT64_C(1) << 63) {
            return false; /* Infinity, NaN or -0. */
        }
    } else if (kind == BOUND_ATTRIBUTE) {
        bound->attribute = cursor_u8(cursor);
    } else {
        return false;
    }
    bound->kind = (enum bound_kind)kind;
    return !cursor->failed;
}

static bool
get_attribute(struct cursor *cursor, struct definition *definition,
              struct definition_attribute *attribute)
{
    uint8_t type = cursor_u8(cursor), flags = cursor_u8(cursor);
    bool rules = definition->rules_used;
    if (cursor->failed || type < MACHINE_STRING || type > (rules ? MACHINE_AMOUNTS : MACHINE_MAP) ||
        flags > (rules ? 63 : 7) || !QO_IMPLIES(!rules && (flags & 4) != 0, (flags & 3) == 3)) {
        return false;
    }
    attribute->type = (enum machine_type)type;
    attribute->required = (flags & 1) != 0;
    attribute->immutable = (flags & 2) != 0;
    attribute->unique = (flags & 4) != 0;
    attribute->indexed = (flags & 8) != 0;
    if (((flags & 16) != 0 && !get_bound(cursor, attribute, &attribute->min)) ||
        ((flags & 32) != 0 && !get_bound(cursor, attribute, &attribute->max))) {
        return false;
    }
    return attribute->type != MACHINE_ENUM ||
           (decode_texts(cursor, definition, &attribute->values, &attribute->values_count) &&
            attribute->values_count > 0);
}

static bool
is_bound_valid(const struct definition *definition, uint16_t attribute,
               const struct definition_bound *bound)
{
    const struct definition_attribute *attributes = definition->attributes;
    return bound->kind != BOUND_ATTRIBUTE ||
           (bound->attribute < definition->attributes_count && bound->attribute != attribute &&
            attributes[bound->attribute].required &&
            attributes[bound->attribute].type == attributes[attribute].type);
}

static bool
get_attributes(struct cursor *cursor, struct definition *definition)
{
    uint16_t count = cursor_le16(cursor);
    if (cursor->failed || count > QO_DECLARED_ATTRIBUTES_MAX) {
        return false;
    }
    definition->attributes = mem_zalloc(count * sizeof definition->attributes[0]);
    definition->attributes_count = count;
    struct bytes last = BYTES_NONE;
    for (uint16_t i = 0; i < count; i++) {
        struct definition_attribute *attribute = &definition->attributes[i];
        if (!decode_name(cursor, last, &attribute->name) ||
            !get_attribute(cursor, definition, attribute)) {
            return false;
        }
        last = attribute->name;
    }
    for (uint16_t i = 0; i < count; i++) {
        if (!is_bound_valid(definition, i, &definition->attributes[i].min) ||
            !is_bound_valid(definition, i, &definition->attributes[i].max)) {
            return false;
        }
    }
    definition_compare_enums(definition);
    return true;
}

static bool
get_kinds(struct cursor *cursor, struct definition *definition)
{
    uint8_t count = cursor_u8(cursor);
    if (cursor->failed || count > QO_KINDS_MAX) {
        return false;
    }
    definition->kinds = mem_zalloc(count * sizeof definition->kinds[0]);
    definition->kinds_count = count;
    struct bytes last = BYTES_NONE;
    for (uint16_t i = 0; i < count; i++) {
        struct definition_kind *kind = &definition->kinds[i];
        if (!decode_name(cursor, last, &kind->name)) {
            return false;
        }
        last = kind->name;
        uint8_t flags = cursor_u8(cursor);
        kind->counts = (flags & 1) != 0;
        kind->used = (flags & 2) != 0;
        if (cursor->failed || flags == 0 || flags > 3 ||
            (kind->used && !decode_attribute_of(cursor, definition,
                                                kind->counts ? 1u << CODE_COUNTS
                                                             : 1u << CODE_TEXT | 1u << CODE_LIST,
                                                &kind->attribute))) {
            return false;
        }
    }
    return true;
}

/* -- States and events ----------------------------------------------------------------------- */

static bool
get_timeout(struct cursor *cursor, const struct definition *definition,
            struct definition_timeout *timeout)
{
    timeout->us = (int64_t)cursor_le64(cursor);
    timeout->event = cursor_le16(cursor);
    int64_t least = timeout->at ? -DURATION_US_MAX : DURATION_US_MIN;
    if (timeout->us < least || timeout->us > DURATION_US_MAX ||
        timeout->us % DURATION_US_MIN != 0) {
        return false;
    }
    return !timeout->at ||
           (decode_attribute_of(cursor, definition, 1u << CODE_INTEGER, &timeout->attribute) &&
            definition->attributes[timeout->attribute].type == MACHINE_TIMESTAMP);
}

static bool
get_timeouts(struct cursor *cursor, const struct definition *definition,
             struct definition_state *state)
{
    uint8_t count = cursor_u8(cursor);
    bool valid = count >= 1 && count <= MACHINE_TIMEOUTS_MAX;
    for (; valid && state->timeouts_count < count; state->timeouts_count++) {
        struct definition_timeout *timeout = &state->timeouts[state->timeouts_count];
        uint8_t at = cursor_u8(cursor);
        timeout->at = at == 1;
        valid = at <= 1 && get_timeout(cursor, definition, timeout);
    }
    return valid;
}

static bool
get_state(struct cursor *cursor, const struct definition *definition,
          struct definition_state *state)
{
    uint8_t flags = cursor_u8(cursor);
    bool single = (flags & 2) != 0;
    state->final = flags == 1;
    state->lists_timeouts = flags == 8;
    state->timeouts_count = single ? 1 : 0;
    state->timeouts[0].at = flags == 6;
    if ((flags > 2 && !(definition->rules_used && (flags == 6 || flags == 8))) ||
        !decode_set(cursor, definition->attributes_count, &state->has) ||
        (single && !get_timeout(cursor, definition, &state->timeouts[0])) ||
        (state->lists_timeouts && !get_timeouts(cursor, definition, state))) {
        return false;
    }
    return !definition->rules_used || (decode_held_kinds(cursor, definition, &state->holds) &&
                                       (state->holds == 0 || !state->final));
}

static bool
get_states(struct cursor *cursor, struct definition *definition)
{
    uint16_t count = cursor_le16(cursor);
    if (cursor->failed || count == 0 || count > QO_STATES_MAX) {
        return false;
    }
    definition->states = mem_zalloc(count * sizeof definition->states[0]);
    definition->states_count = count;
    struct bytes last = BYTES_NONE;
    for (uint16_t i = 0; i < count; i++) {
        struct definition_state *state = &definition->states[i];
        if (!decode_name(cursor, last, &state->name) || !get_state(cursor, definition, state)) {
            return false;
        }
        last = state->name;
    }
    definition->initial = cursor_le16(cursor);
    return !cursor->failed && definition->initial < count;
}

static bool
get_events(struct cursor *cursor, struct definition *definition)
{
    uint16_t count = cursor_le16(cursor);
    if (cursor->failed || count > QO_EVENTS_MAX) {
        return false;
    }
    definition->events = mem_zalloc(count * sizeof definition->events[0]);
    definition->events_count = count;
    struct bytes last = BYTES_NONE;
    for (uint16_t i = 0; i < count; i++) {
        if (!decode_name(cursor, last, &definition->events[i]) ||
            bytes_equal(definition->events[i], bytes_text(EVENT_RESERVED))) {
            return false;
        }
        last = definition->events[i];
    }
    return true;
}

/* -- Rules, creations and edges -------------------------------------------------------------- */

static bool
get_rules(struct cursor *cursor, struct definition *definition)
{
    uint16_t count = cursor_le16(cursor);
    if (cursor->failed || count > cursor->end - cursor->at) {
        return false;
    }
    definition->rules = mem_zalloc(count * sizeof definition->rules[0]);
    definition->rules_count = count;
    struct bytes last = BYTES_NONE;
    for (uint16_t i = 0; i < count; i++) {
        const uint8_t *start = cursor->at;
        if (!decode_rule(cursor, definition, &definition->rules[i])) {
            return false;
        }
        struct bytes encoded = bytes_make(start, (size_t)(cursor->at - start));
        if (cursor->failed || (last.data != NULL && bytes_compare(last, encoded) >= 0)) {
            return false;
        }
        last = encoded;
    }
    return true;
}

/* An event may have a list of entries (alternatives that are tried in turn), of which only the last
 * may have no condition. Returns whether another entry may follow the one with the rule `before`.
 * `position` is the number of earlier entries of the same event. */
static bool
may_follow(const struct definition_rule *before, uint32_t position)
{
    return position == 0 || (position < QO_ENTRIES_OF_EVENT_MAX && before->when.size > 0);
}

static bool
get_creations(struct cursor *cursor, struct definition *definition)
{
    uint8_t count = cursor_u8(cursor);
    if (cursor->failed || count > QO_ENTRIES_OF_EVENT_MAX) {
        return false;
    }
    definition->creations = mem_zalloc(count * sizeof definition->creations[0]);
    definition->creations_count = count;
    const struct definition_rule *before = NULL;
    for (uint16_t i = 0; i < count; i++) {
        struct definition_creation *creation = &definition->creations[i];
        creation->to = cursor_u8(cursor);
        creation->rule = cursor_le16(cursor);
        if (cursor->failed || creation->to >= definition->states_count ||
            creation->rule >= definition->rules_count) {
            return false;
        }
        const struct definition_rule *rule = &definition->rules[creation->rule];
        bool right = !rule->restart && rule->spends == 0 &&
                     (rule->accepts_given || set_empty(&rule->accepts));
        if (!right || !may_follow(before, i)) {
            return false;
        }
        before = rule;
    }
    return true;
}

/* Whether a timeout may send the event of this edge. It must require no attributes, and it must
 * leave the state. Under `timeouts`, it may also stay there without `restart`. */
static bool
suits_timeout(const struct definition *definition, const struct definition_edge *edge)
{
    const struct definition_rule *rule = &definition->rules[edge->rule];
    bool may_stay = definition->states[edge->from].lists_timeouts && !rule->restart;
    return (edge->to != edge->from || may_stay) && set_empty(&rule->requires);
}

/* Whether each timeout of the state has an edge, and all its edges suit it. `first` is the first
 * edge of the state, whose edges are the last ones in the table. */
static bool
timeouts_have_edges(const struct definition *definition, const struct definition_state *state,
                    uint32_t first)
{
    for (uint8_t t = 0; t < state->timeouts_count; t++) {
        bool found = false;
        for (uint32_t i = first; i < definition->edges_count; i++) {
            const struct definition_edge *edge = &definition->edges[i];
            if (edge->event == state->timeouts[t].event && !suits_timeout(definition, edge)) {
                return false;
            }
            found = found || edge->event == state->timeouts[t].event;
        }
        if (!found) {
            return false;
        }
    }
    return true;
}

static bool
get_edge(struct cursor *cursor, const struct definition *definition, struct definition_edge *edge)
{
    edge->event = cursor_le16(cursor);
    edge->to = cursor_u8(cursor);
    edge->rule = cursor_le16(cursor);
    if (cursor->failed || edge->event >= definition->events_count ||
        edge->to >= definition->states_count || edge->rule >= definition->rules_count) {
        return false;
    }
    const struct definition_rule *rule = &definition->rules[edge->rule];
    return !rule->accepts_given && (!rule->restart || edge->to == edge->from);
}

static bool
get_edges_of_state(struct cursor *cursor, struct definition *definition, uint16_t from)
{
    uint16_t count = cursor_le16(cursor);
    const struct definition_state *state = &definition->states[from];
    if (cursor->failed || (state->final && count > 0)) {
        return false;
    }
    const struct definition_edge *before = NULL;
    uint32_t position = 0; /* The position among the entries of the same event. */
    for (uint16_t i = 0; i < count; i++) {
        struct definition_edge edge = {.from = from};
        if (!get_edge(cursor, definition, &edge) ||
            (before != NULL && edge.event < before->event)) {
            return false;
        }
        position = before != NULL && edge.event == before->event ? position + 1 : 0;
        if (position > 0 && !may_follow(&definition->rules[before->rule], position)) {
            return false;
        }
        definition->edges[definition->edges_count] = edge;
        before = &definition->edges[definition->edges_count++];
    }
    return timeouts_have_edges(definition, state, definition->edges_count - count);
}

static bool
get_edges(struct cursor *cursor, struct definition *definition)
{
    enum { EDGE_SIZE = 5 };
    size_t edges_max = (size_t)(cursor->end - cursor->at) / EDGE_SIZE;
    definition->edges = mem_zalloc(edges_max * sizeof definition->edges[0]);
    for (uint16_t from = 0; from < definition->states_count; from++) {
        if (!get_edges_of_state(cursor, definition, from)) {
            return false;
        }
    }
    QO_POST(definition->edges_count <= edges_max);
    return true;
}

/* -- The whole ------------------------------------------------------------------------------- */

/* Returns whether every event, rule and kind of resources is used somewhere in the definition. The
 * compiler never writes an unused one. */
static bool
is_all_used(const struct definition *definition)
{
    uint32_t events = definition->events_count, rules = definition->rules_count;
    uint32_t count = events + rules + definition->kinds_count;
    bool *used = mem_zalloc(count);
    for (uint32_t i = 0; i < definition->edges_count; i++) {
        used[definition->edges[i].event] = true;
        used[events + definition->edges[i].rule] = true;
    }
    for (uint32_t i = 0; i < definition->creations_count; i++) {
        used[events + definition->creations[i].rule] = true;
    }
    for (uint32_t i = 0; i < definition->kinds_count; i++) {
        used[events + rules + i] = definition->kinds[i].used;
    }
    for (uint32_t i = 0; i < definition->supplies_count; i++) {
        used[events + rules + definition->supplies[i].kind] = true;
    }
    bool all = true;
    for (uint32_t i = 0; i < count; i++) {
        all = all && used[i];
    }
    mem_free(used);
    return all;
}

static bool
get_heading(struct cursor *cursor, struct definition *definition, bool *earlier_out, bool *more_out)
{
    uint8_t format = cursor_u8(cursor);
    definition->line = cursor_le32(cursor);
    definition->column = cursor_le32(cursor);
    *more_out = format >= COMPILED_FORMAT_MORE && format <= COMPILED_FORMAT_10;
    format = *more_out ? cursor_u8(cursor) : format;
    *earlier_out = format == COMPILED_FORMAT_EARLIER;
    definition->rules_used = format == COMPILED_FORMAT_RULES || format == COMPILED_FORMAT_EARLIER;
    if ((format != COMPILED_FORMAT && !definition->rules_used) || definition->line == 0 ||
        definition->column == 0 || !decode_name(cursor, BYTES_NONE, &definition->name)) {
        return false;
    }
    definition->version = cursor_le32(cursor);
    uint8_t flags = cursor_u8(cursor);
    definition->description = cursor_bytes32(cursor);
    definition->acyclic = flags == 1;
    return !cursor->failed && definition->version > 0 &&
           definition->version <= DEFINITION_VERSION_MAX && flags <= 1;
}

bool
definition_decode(struct bytes compiled, struct definition *definition)
{
    struct cursor cursor = cursor_of(compiled);
    bool earlier = false, more = false;
    if (compiled.size > QO_COMPILED_MAX || !get_heading(&cursor, definition, &earlier, &more) ||
        !get_attributes(&cursor, definition)) {
        return false;
    }
    bool rules = definition->rules_used;
    return (!rules || get_kinds(&cursor, definition)) && get_states(&cursor, definition) &&
           get_events(&cursor, definition) && get_rules(&cursor, definition) &&
           (!rules || get_creations(&cursor, definition)) && get_edges(&cursor, definition) &&
           (!more || definition_get_additions(&cursor, definition)) &&
           decode_zones(&cursor, definition) && cursor_done(&cursor) && is_all_used(definition) &&
           definition_uses_format_3(definition) == earlier &&
           encode_format(definition) == compiled.data[0] &&
           rules == definition_uses_rules(definition, definition->rules, definition->rules_count);
}
