/* Encodes a compiled definition. definition.h describes the formats, which are numbered from 1.
 * Thread: any; pure. */
#include "common/assert.h"
#include "decode.h"

void
encode_set(struct buf *out, const struct attribute_set *set, uint16_t attributes_count)
{
    uint8_t count = 0;
    size_t at = out->size;
    buf_put_u8(out, 0);
    for (uint16_t i = 0; i < attributes_count; i++) {
        if (set_contains(set, i)) {
            buf_put_u8(out, (uint8_t)i);
            count++;
        }
    }
    out->data[at] = count;
}

static void
put_texts(struct buf *out, const struct definition *definition, uint32_t first, uint32_t count)
{
    buf_put_le32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        buf_put_bytes8(out, definition->texts[first + i]);
    }
}

static void
put_number(struct buf *out, double number)
{
    uint64_t bits;
    memcpy(&bits, &number, sizeof bits);
    buf_put_le64(out, bits);
}

/* -- Rules ----------------------------------------------------------------------------------- */

static void
put_effect(struct buf *out, const struct definition *definition,
           const struct definition_effect *effect)
{
    QO_PRE(effect->withs_count <= QO_DECLARED_ATTRIBUTES_MAX);
    buf_put_u8(out, (uint8_t)((effect->optional ? 1 : 0) | (effect->creates ? 2 : 0)));
    buf_put_u8(out, (uint8_t)effect->attribute);
    buf_put_bytes8(out, effect->name);
    buf_put_u8(out, (uint8_t)effect->withs_count);
    for (uint32_t i = 0; i < effect->withs_count; i++) {
        const struct definition_with *with = &definition->withs[effect->withs + i];
        buf_put_bytes8(out, with->name);
        buf_put_bytes16(out, with->value);
    }
}

/* Appends the part of a rule that format 1 does not have. */
static void
put_rule_format_2(struct buf *out, const struct definition *definition,
                  const struct definition_rule *rule)
{
    QO_PRE(rule->supplies_count <= QO_KINDS_MAX && rule->effects_count <= QO_EFFECTS_MAX);
    QO_PRE(rule->sets_count <= QO_DECLARED_ATTRIBUTES_MAX);
    buf_put_bytes16(out, rule->when_text);
    buf_put_bytes16(out, rule->when);
    buf_put_le32(out, rule->spends);
    buf_put_u8(out, (uint8_t)rule->supplies_count);
    for (uint32_t i = 0; i < rule->supplies_count; i++) {
        const struct definition_supply *supply = &definition->supplies[rule->supplies + i];
        buf_put_u8(out, (uint8_t)(supply->kind | supply->how << COMPILED_SUPPLY_SHIFT));
        buf_put_u8(out, (uint8_t)supply->attribute);
    }
    buf_put_u8(out, (uint8_t)rule->sets_count);
    for (uint32_t i = 0; i < rule->sets_count; i++) {
        const struct definition_set *set = &definition->sets[rule->sets + i];
        buf_put_u8(out, (uint8_t)set->attribute);
        buf_put_bytes16(out, set->value);
    }
    buf_put_u8(out, (uint8_t)rule->effects_count);
    for (uint32_t i = 0; i < rule->effects_count; i++) {
        put_effect(out, definition, &definition->effects[rule->effects + i]);
    }
}

void
definition_encode_rule(struct buf *out, const struct definition *definition,
                       const struct definition_rule *rule)
{
    buf_put_u8(out, (uint8_t)((rule->restart ? 1 : 0) | (rule->roles_given ? 2 : 0) |
                              (rule->accepts_given ? 4 : 0)));
    encode_set(out, &rule->requires, definition->attributes_count);
    encode_set(out, &rule->accepts, definition->attributes_count);
    if (rule->roles_given) {
        put_texts(out, definition, rule->roles, rule->roles_count);
    }
    if (definition->rules_used) {
        put_rule_format_2(out, definition, rule);
    }
}

/* -- The other tables ------------------------------------------------------------------------ */

static void
put_bound(struct buf *out, const struct definition_bound *bound)
{
    switch (bound->kind) {
    case BOUND_NONE:
        return;
    case BOUND_INTEGER:
        buf_put_u8(out, BOUND_INTEGER);
        buf_put_le64(out, (uint64_t)bound->integer);
        return;
    case BOUND_NUMBER:
        buf_put_u8(out, BOUND_NUMBER);
        put_number(out, bound->number);
        return;
    case BOUND_ATTRIBUTE:
        buf_put_u8(out, BOUND_ATTRIBUTE);
        buf_put_u8(out, (uint8_t)bound->attribute);
        return;
    }
}

static void
put_attribute(struct buf *out, const struct definition *definition,
              const struct definition_attribute *attribute)
{
    buf_put_bytes8(out, attribute->name);
    buf_put_u8(out, (uint8_t)attribute->type);
    buf_put_u8(out, (uint8_t)((attribute->required ? 1 : 0) | (attribute->immutable ? 2 : 0) |
                              (attribute->unique ? 4 : 0) | (attribute->indexed ? 8 : 0) |
                              (attribute->min.kind != BOUND_NONE ? 16 : 0) |
                              (attribute->max.kind != BOUND_NONE ? 32 : 0)));
    put_bound(out, &attribute->min);
    put_bound(out, &attribute->max);
    if (attribute->type == MACHINE_ENUM) {
        put_texts(out, definition, attribute->values, attribute->values_count);
    }
}

static void
put_kinds(struct buf *out, const struct definition *definition)
{
    buf_put_u8(out, (uint8_t)definition->kinds_count);
    for (uint16_t i = 0; i < definition->kinds_count; i++) {
        const struct definition_kind *kind = &definition->kinds[i];
        buf_put_bytes8(out, kind->name);
        buf_put_u8(out, (uint8_t)((kind->counts ? 1 : 0) | (kind->used ? 2 : 0)));
        if (kind->used) {
            buf_put_u8(out, (uint8_t)kind->attribute);
        }
    }
}

static void
put_timeout(struct buf *out, const struct definition_timeout *timeout)
{
    buf_put_le64(out, (uint64_t)timeout->us);
    buf_put_le16(out, timeout->event);
    if (timeout->at) {
        buf_put_u8(out, (uint8_t)timeout->attribute);
    }
}

static void
put_state(struct buf *out, const struct definition *definition,
          const struct definition_state *state)
{
    bool single = state->timeouts_count > 0 && !state->lists_timeouts;
    buf_put_bytes8(out, state->name);
    buf_put_u8(out, (uint8_t)((state->final ? 1 : 0) | (single ? 2 : 0) |
                              (single && state->timeouts[0].at ? 4 : 0) |
                              (state->lists_timeouts ? 8 : 0)));
    encode_set(out, &state->has, definition->attributes_count);
    if (state->lists_timeouts) {
        buf_put_u8(out, state->timeouts_count);
    }
    for (uint8_t i = 0; i < state->timeouts_count; i++) {
        if (state->lists_timeouts) {
            buf_put_u8(out, state->timeouts[i].at ? 1 : 0);
        }
        put_timeout(out, &state->timeouts[i]);
    }
    if (definition->rules_used) {
        buf_put_le32(out, state->holds);
    }
}

static void
put_creations(struct buf *out, const struct definition *definition)
{
    buf_put_u8(out, (uint8_t)definition->creations_count);
    for (uint16_t i = 0; i < definition->creations_count; i++) {
        buf_put_u8(out, (uint8_t)definition->creations[i].to);
        buf_put_le16(out, definition->creations[i].rule);
    }
}

static void
put_edges(struct buf *out, const struct definition *definition)
{
    uint32_t next = 0;
    for (uint16_t state = 0; state < definition->states_count; state++) {
        uint32_t first = next;
        while (next < definition->edges_count && definition->edges[next].from == state) {
            next++;
        }
        buf_put_le16(out, (uint16_t)(next - first));
        for (uint32_t i = first; i < next; i++) {
            const struct definition_edge *edge = &definition->edges[i];
            buf_put_le16(out, edge->event);
            buf_put_u8(out, (uint8_t)edge->to);
            buf_put_le16(out, edge->rule);
        }
    }
    QO_POST(next == definition->edges_count); /* The edges are sorted. */
}

/* Returns the format of the tables, which formats 4 to 10 wrap. */
static uint8_t
inner_format(const struct definition *definition)
{
    return definition_uses_format_3(definition) ? COMPILED_FORMAT_EARLIER
           : definition->rules_used             ? COMPILED_FORMAT_RULES
                                                : COMPILED_FORMAT;
}

uint8_t
encode_format(const struct definition *definition)
{
    return definition_uses_format_10(definition)  ? COMPILED_FORMAT_10
           : definition_uses_format_9(definition) ? COMPILED_FORMAT_9
           : definition_uses_format_8(definition) ? COMPILED_FORMAT_8
           : definition->migration != NULL        ? COMPILED_FORMAT_7
           : definition_uses_format_6(definition) ? COMPILED_FORMAT_6
           : definition_uses_format_5(definition) ? COMPILED_FORMAT_5
           : definition_has_additions(definition) ? COMPILED_FORMAT_MORE
                                                  : inner_format(definition);
}

void
definition_encode(struct buf *out, const struct definition *definition)
{
    uint8_t format = encode_format(definition);
    bool more = format >= COMPILED_FORMAT_MORE;
    buf_put_u8(out, format);
    buf_put_le32(out, definition->line);
    buf_put_le32(out, definition->column);
    if (more) {
        buf_put_u8(out, inner_format(definition));
    }
    encode_content(out, definition, more);
    buf_append(out, definition->zones_text.data, definition->zones_text.size);
}

void
encode_content(struct buf *out, const struct definition *definition, bool has_additions)
{
    buf_put_bytes8(out, definition->name);
    buf_put_le32(out, definition->version);
    buf_put_u8(out, definition->acyclic ? 1 : 0);
    buf_put_bytes32(out, definition->description);
    buf_put_le16(out, definition->attributes_count);
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        put_attribute(out, definition, &definition->attributes[i]);
    }
    if (definition->rules_used) {
        put_kinds(out, definition);
    }
    buf_put_le16(out, definition->states_count);
    for (uint16_t i = 0; i < definition->states_count; i++) {
        put_state(out, definition, &definition->states[i]);
    }
    buf_put_le16(out, definition->initial);
    buf_put_le16(out, definition->events_count);
    for (uint16_t i = 0; i < definition->events_count; i++) {
        buf_put_bytes8(out, definition->events[i]);
    }
    buf_put_le16(out, definition->rules_count);
    for (uint16_t i = 0; i < definition->rules_count; i++) {
        definition_encode_rule(out, definition, &definition->rules[i]);
    }
    if (definition->rules_used) {
        put_creations(out, definition);
    }
    put_edges(out, definition);
    if (has_additions) {
        definition_put_additions(out, definition);
    }
}
