/* Decodes the rules of a compiled definition. A rule has the conditions and actions of a transition
 * or creation (definition.h). This file also decodes the sets and names that other parts of a
 * definition use too (decode.h). Thread: any; pure. */
#include "code.h"
#include "decode.h"

/* -- Shared parts ---------------------------------------------------------------------------- */

bool
decode_set(struct cursor *cursor, uint16_t attributes_count, struct attribute_set *set_out)
{
    int32_t last = -1;
    *set_out = (struct attribute_set){{0, 0}};
    for (uint8_t left = cursor_u8(cursor); left > 0; left--) {
        uint8_t attribute = cursor_u8(cursor);
        if (cursor->failed || attribute >= attributes_count || (int32_t)attribute <= last) {
            return false;
        }
        set_add(set_out, attribute);
        last = attribute;
    }
    return !cursor->failed;
}

bool
decode_name(struct cursor *cursor, struct bytes last, struct bytes *name_out)
{
    *name_out = cursor_bytes8(cursor);
    return !cursor->failed && definition_name_valid(*name_out) &&
           (last.data == NULL || bytes_compare(last, *name_out) < 0);
}

bool
decode_texts(struct cursor *cursor, struct definition *definition, uint32_t *first_out,
             uint32_t *count_out)
{
    struct bytes last = BYTES_NONE;
    *first_out = definition->texts_count;
    *count_out = cursor_le32(cursor);
    for (uint32_t i = 0; i < *count_out; i++) {
        if (!decode_name(cursor, last, &last)) {
            return false;
        }
        definition_add_text(definition, last);
    }
    return !cursor->failed;
}

bool
decode_attribute_of(struct cursor *cursor, const struct definition *definition, uint32_t types,
                    uint16_t *attribute_out)
{
    *attribute_out = cursor_u8(cursor);
    return !cursor->failed && *attribute_out < definition->attributes_count &&
           (types >> code_type_of(definition->attributes[*attribute_out].type) & 1) != 0;
}

bool
decode_held_kinds(struct cursor *cursor, const struct definition *definition, uint32_t *kinds_out)
{
    *kinds_out = cursor_le32(cursor);
    for (uint32_t i = 0; i < QO_KINDS_MAX; i++) {
        bool known = i < definition->kinds_count && definition->kinds[i].used;
        if ((*kinds_out >> i & 1) != 0 && !known) {
            return false;
        }
    }
    return !cursor->failed;
}

/* -- Rules ----------------------------------------------------------------------------------- */

static bool
get_supplies(struct cursor *cursor, struct definition *definition, struct definition_rule *rule)
{
    int32_t last = -1;
    rule->supplies = definition->supplies_count;
    rule->supplies_count = cursor_u8(cursor);
    for (uint32_t i = 0; i < rule->supplies_count; i++) {
        uint8_t head = cursor_u8(cursor);
        struct definition_supply supply = {
            .kind = head & ((1 << COMPILED_SUPPLY_SHIFT) - 1),
            .how = (enum machine_supply)(head >> COMPILED_SUPPLY_SHIFT)};
        uint32_t types = 1u << CODE_COUNTS | (supply.how == MACHINE_SETS ? 1u << CODE_AMOUNTS : 0);
        if (cursor->failed || supply.how > MACHINE_SETS || supply.kind >= definition->kinds_count ||
            supply.kind <= last || !definition->kinds[supply.kind].counts ||
            !decode_attribute_of(cursor, definition, types, &supply.attribute)) {
            return false;
        }
        last = supply.kind;
        definition_add_supply(definition, supply);
    }
    return !cursor->failed;
}

static bool
get_rule_sets(struct cursor *cursor, struct definition *definition, struct definition_rule *rule)
{
    int32_t last = -1;
    rule->sets = definition->sets_count;
    rule->sets_count = cursor_u8(cursor);
    for (uint32_t i = 0; i < rule->sets_count; i++) {
        struct definition_set set = {.attribute = cursor_u8(cursor)};
        set.value = cursor_bytes16(cursor);
        if (cursor->failed || set.attribute >= definition->attributes_count ||
            set.attribute <= last || !code_fits(definition, set.value, set.attribute)) {
            return false;
        }
        last = set.attribute;
        definition_add_set(definition, set);
    }
    return !cursor->failed;
}

static bool
get_effect(struct cursor *cursor, struct definition *definition, struct definition_effect *effect)
{
    uint8_t flags = cursor_u8(cursor);
    effect->optional = (flags & 1) != 0;
    effect->creates = (flags & 2) != 0;
    uint32_t types = 1u << CODE_TEXT | (effect->creates ? 0 : 1u << CODE_LIST);
    if (flags > 3 || !decode_attribute_of(cursor, definition, types, &effect->attribute) ||
        !decode_name(cursor, BYTES_NONE, &effect->name)) {
        return false;
    }
    struct bytes last = BYTES_NONE;
    effect->withs = definition->withs_count;
    effect->withs_count = cursor_u8(cursor);
    for (uint32_t i = 0; i < effect->withs_count; i++) {
        struct definition_with with;
        if (!decode_name(cursor, last, &with.name)) {
            return false;
        }
        last = with.name;
        with.value = cursor_bytes16(cursor);
        if (code_type(definition, with.value) == CODE_WRONG) {
            return false;
        }
        definition_add_with(definition, with);
    }
    return !cursor->failed;
}

/* Reads the fields of a rule that compiled definitions of format 1 do not have (definition.h). */
static bool
get_rule_format_2(struct cursor *cursor, struct definition *definition,
                  struct definition_rule *rule)
{
    rule->when_text = cursor_bytes16(cursor);
    rule->when = cursor_bytes16(cursor);
    if (cursor->failed || rule->when_text.size > EXPRESSION_TEXT_MAX ||
        (rule->when_text.size > 0) != (rule->when.size > 0) ||
        (rule->when.size > 0 && code_type(definition, rule->when) != CODE_BOOLEAN) ||
        !decode_held_kinds(cursor, definition, &rule->spends) ||
        !get_supplies(cursor, definition, rule) || !get_rule_sets(cursor, definition, rule)) {
        return false;
    }
    rule->effects = definition->effects_count;
    rule->effects_count = cursor_u8(cursor);
    for (uint32_t i = 0; i < rule->effects_count; i++) {
        struct definition_effect effect = {.optional = false};
        if (rule->effects_count > QO_EFFECTS_MAX || !get_effect(cursor, definition, &effect)) {
            return false;
        }
        definition_add_effect(definition, effect);
    }
    return !cursor->failed;
}

bool
decode_rule(struct cursor *cursor, struct definition *definition, struct definition_rule *rule)
{
    uint8_t flags = cursor_u8(cursor);
    if (flags > (definition->rules_used ? 7 : 3) ||
        !decode_set(cursor, definition->attributes_count, &rule->requires) ||
        !decode_set(cursor, definition->attributes_count, &rule->accepts) ||
        ((rule->requires.bits[0] & rule->accepts.bits[0]) |
         (rule->requires.bits[1] & rule->accepts.bits[1])) != 0) {
        return false;
    }
    rule->restart = (flags & 1) != 0;
    rule->roles_given = (flags & 2) != 0;
    rule->accepts_given = (flags & 4) != 0;
    return (!rule->roles_given ||
            decode_texts(cursor, definition, &rule->roles, &rule->roles_count)) &&
           (!definition->rules_used || get_rule_format_2(cursor, definition, rule));
}
