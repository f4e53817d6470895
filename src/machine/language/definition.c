/* Builds, searches and frees the tables (arrays) of a struct definition. See definition.h.
 * Thread: any. */
#include "definition.h"

#include "code.h"
#include "common/assert.h"
#include "decide/zone.h"

bool
definition_name_valid(struct bytes name)
{
    if (name.size < 1 || name.size > QO_NAME_MAX) {
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (!letter && !(c >= '0' && c <= '9') && c != '_' && c != '.' && c != ':' && c != '-') {
            return false;
        }
    }
    return true;
}

/* Appends an element and returns the table, which may have moved. Its capacity is always a power of
 * two. */
static void *
append_element(void *table, uint32_t *count, const void *element, size_t size)
{
    /* The limit is a size in bytes. It also bounds the count, because each element comes from at
     * least one byte of the definition's source or compiled form. */
    QO_ASSERT(*count < QO_COMPILED_MAX);
    if ((*count & (*count - 1)) == 0) { /* The table is full, or does not exist yet. */
        table = mem_realloc(table, (*count == 0 ? 1 : 2 * (size_t)*count) * size);
    }
    memcpy((uint8_t *)table + *count * size, element, size);
    ++*count;
    return table;
}

void
definition_add_text(struct definition *definition, struct bytes text)
{
    definition->texts =
        append_element(definition->texts, &definition->texts_count, &text, sizeof text);
}

void
definition_add_supply(struct definition *definition, struct definition_supply supply)
{
    definition->supplies =
        append_element(definition->supplies, &definition->supplies_count, &supply, sizeof supply);
}

void
definition_add_set(struct definition *definition, struct definition_set set)
{
    definition->sets = append_element(definition->sets, &definition->sets_count, &set, sizeof set);
}

void
definition_add_effect(struct definition *definition, struct definition_effect effect)
{
    definition->effects =
        append_element(definition->effects, &definition->effects_count, &effect, sizeof effect);
}

void
definition_add_with(struct definition *definition, struct definition_with with)
{
    definition->withs =
        append_element(definition->withs, &definition->withs_count, &with, sizeof with);
}

void
definition_add_mapping(struct definition_mappings *mappings, struct definition_mapping mapping)
{
    mappings->items = append_element(mappings->items, &mappings->count, &mapping, sizeof mapping);
}

void
definition_add_rename(struct definition_renames *renames, struct definition_rename rename)
{
    renames->items = append_element(renames->items, &renames->count, &rename, sizeof rename);
}

int32_t
definition_map(const struct definition_mappings *mappings, struct bytes old)
{
    int32_t found =
        definition_find(mappings->items, mappings->count, sizeof mappings->items[0], old);
    return found < 0 ? -1 : mappings->items[found].to;
}

uint32_t
definition_count_sources(const struct definition_mappings *mappings, uint16_t to)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < mappings->count; i++) {
        count += mappings->items[i].to == to;
    }
    return count;
}

bool
definition_migration_is_empty(const struct definition_migration *migration)
{
    size_t size = migration->states.count + migration->attributes.count + migration->drops.count;
    for (uint32_t i = 0; i < QO_DECLARED_ATTRIBUTES_MAX; i++) {
        size += migration->defaults[i].size + migration->sets[i].size + migration->values[i].count;
    }
    return size == 0 && migration->replaces == 0;
}

uint32_t
definition_replaces(const struct definition *definition)
{
    return definition->migration != NULL ? definition->migration->replaces : 0;
}

bool
definition_uses_format_8(const struct definition *definition)
{
    for (uint16_t i = 0; definition->migration != NULL && i < definition->attributes_count; i++) {
        if (definition->migration->values[i].count > 0) {
            return true;
        }
    }
    return false;
}

static bool
attribute_uses_rules(const struct definition_attribute *attribute)
{
    return attribute->type == MACHINE_COUNTS || attribute->type == MACHINE_AMOUNTS ||
           attribute->indexed || attribute->min.kind != BOUND_NONE ||
           attribute->max.kind != BOUND_NONE ||
           (attribute->unique && !(attribute->required && attribute->immutable));
}

bool
definition_uses_rules(const struct definition *definition, const struct definition_rule *rules,
                      uint32_t rules_count)
{
    bool uses = definition->kinds_count > 0 || definition->creations_count > 0;
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        uses = uses || attribute_uses_rules(&definition->attributes[i]);
    }
    for (uint16_t i = 0; i < definition->states_count; i++) {
        uses = uses || definition->states[i].lists_timeouts || definition->states[i].timeouts[0].at;
    }
    for (uint32_t i = 0; i < rules_count; i++) {
        uses =
            uses || rules[i].when.size > 0 || rules[i].sets_count > 0 || rules[i].effects_count > 0;
    }
    return uses;
}

bool
definition_uses_format_3(const struct definition *definition)
{
    bool has = false;
    for (uint16_t i = 0; i < definition->states_count; i++) {
        has = has || definition->states[i].timeouts[0].us < 0;
    }
    for (uint16_t i = 0; i < definition->creations_count; i++) {
        has = has || definition->rules[definition->creations[i].rule].roles_given;
    }
    for (uint16_t i = 0; i < definition->kinds_count; i++) {
        const struct definition_kind *kind = &definition->kinds[i];
        has = has || (kind->used && definition->attributes[kind->attribute].type == MACHINE_LIST);
    }
    return has;
}

static bool
rules_have_trait(const struct definition *definition, enum code_trait trait)
{
    bool uses = false;
    for (uint16_t i = 0; i < definition->rules_count; i++) {
        uses = uses || code_has_trait(definition, definition->rules[i].when, trait);
    }
    for (uint32_t i = 0; i < definition->sets_count; i++) {
        uses = uses || code_has_trait(definition, definition->sets[i].value, trait);
    }
    for (uint32_t i = 0; i < definition->withs_count; i++) {
        uses = uses || code_has_trait(definition, definition->withs[i].value, trait);
    }
    return uses;
}

bool
definition_uses_format_5(const struct definition *definition)
{
    bool uses = definition->forget_us != 0;
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        const struct definition_attribute *attribute = &definition->attributes[i];
        uses = uses || attribute->type == MACHINE_AMOUNTS || attribute->loose ||
               (attribute->type == MACHINE_LIST && attribute->indexed);
    }
    for (uint16_t i = 0; i < definition->states_count; i++) {
        uses = uses || definition->states[i].lists_timeouts;
    }
    return uses || rules_have_trait(definition, CODE_NEEDS_FORMAT_5);
}

bool
definition_uses_format_6(const struct definition *definition)
{
    bool uses = definition->owners_count > 0;
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        uses = uses || definition->attributes[i].money.data != NULL;
    }
    for (uint32_t i = 0; i < definition->supplies_count; i++) {
        uses = uses || definition->supplies[i].how != MACHINE_SUPPLIES;
    }
    return uses;
}

/* Includes the expressions under `migrate`. */
static bool
has_trait_anywhere(const struct definition *definition, enum code_trait trait)
{
    const struct definition_migration *migration = definition->migration;
    bool uses = rules_have_trait(definition, trait);
    for (uint16_t i = 0; migration != NULL && i < definition->attributes_count; i++) {
        uses = uses || code_has_trait(definition, migration->defaults[i], trait) ||
               code_has_trait(definition, migration->sets[i], trait);
    }
    return uses;
}

bool
definition_uses_format_9(const struct definition *definition)
{
    return has_trait_anywhere(definition, CODE_NEEDS_FORMAT_9);
}

bool
definition_uses_format_10(const struct definition *definition)
{
    bool uses = definition_replaces(definition) != 0 || definition->calendars_count > 0 ||
                has_trait_anywhere(definition, CODE_COMPUTES_LINES);
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        const struct definition_attribute *attribute = &definition->attributes[i];
        uses = uses || (attribute->indexed &&
                        (attribute->type == MACHINE_COUNTS || attribute->type == MACHINE_AMOUNTS));
    }
    return uses;
}

uint32_t
definition_supplied_kinds(const struct definition *definition, const struct definition_rule *rule,
                          enum machine_supply how)
{
    uint32_t kinds = 0;
    for (uint32_t i = rule->supplies; i < rule->supplies + rule->supplies_count; i++) {
        if (definition->supplies[i].how == how) {
            kinds |= UINT32_C(1) << definition->supplies[i].kind;
        }
    }
    return kinds;
}

struct attribute_set
definition_sets(const struct definition *definition, const struct definition_rule *rule)
{
    struct attribute_set sets = {{0, 0}};
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        set_add(&sets, definition->sets[i].attribute);
    }
    return sets;
}

struct attribute_set
definition_targets(const struct definition *definition, const struct definition_rule *rule)
{
    struct attribute_set named = {{0, 0}};
    for (uint32_t i = rule->effects; i < rule->effects + rule->effects_count; i++) {
        set_add(&named, definition->effects[i].attribute);
    }
    struct attribute_set targets = set_without(named, definition_sets(definition, rule));
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        if (set_contains(&named, definition->sets[i].attribute)) {
            targets = set_union(targets, code_copies(definition, definition->sets[i].value));
        }
    }
    return targets;
}

int32_t
definition_find_owner(const struct definition *definition, struct bytes role)
{
    return definition_find(definition->owners, definition->owners_count,
                           sizeof definition->owners[0], role);
}

bool
definition_is_currency(const struct definition *definition, struct bytes text)
{
    int32_t attribute = definition_find(definition->attributes, definition->attributes_count,
                                        sizeof definition->attributes[0], text);
    if (attribute >= 0) {
        enum machine_type type = definition->attributes[attribute].type;
        return type == MACHINE_STRING || type == MACHINE_ENUM;
    }
    bool is_code = text.size == 3;
    for (size_t i = 0; is_code && i < text.size; i++) {
        is_code = text.data[i] >= 'A' && text.data[i] <= 'Z';
    }
    return is_code;
}

int32_t
definition_find(const void *elements, size_t count, size_t size, struct bytes name)
{
    size_t low = 0, high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        struct bytes found;
        memcpy(&found, (const uint8_t *)elements + middle * size, sizeof found);
        int order = bytes_compare(found, name);
        if (order == 0) {
            return (int32_t)middle;
        }
        if (order < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return -1;
}

bool
definition_has_value(const struct definition *definition,
                     const struct definition_attribute *attribute, struct bytes value)
{
    return attribute->type == MACHINE_ENUM && attribute->values_count > 0 &&
           definition_find(definition->texts + attribute->values, attribute->values_count,
                           sizeof definition->texts[0], value) >= 0;
}

/* Whether the enum `whole` has all values of the enum `part`. */
static bool
enum_includes(const struct bytes *texts, const struct definition_attribute *whole,
              const struct definition_attribute *part)
{
    uint32_t at = whole->values, end = whole->values + whole->values_count;
    for (uint32_t i = part->values; i < part->values + part->values_count; i++) {
        while (at < end && !bytes_equal(texts[at], texts[i])) {
            at++;
        }
    }
    return at < end || part->values_count == 0;
}

void
definition_compare_enums(struct definition *definition)
{
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        struct definition_attribute *whole = &definition->attributes[i];
        for (uint16_t k = 0; whole->type == MACHINE_ENUM && k < definition->attributes_count; k++) {
            const struct definition_attribute *part = &definition->attributes[k];
            if (part->type == MACHINE_ENUM && enum_includes(definition->texts, whole, part)) {
                set_add(&whole->includes, k);
            }
        }
    }
}

bool
definition_zone_valid(struct bytes name)
{
    bool valid = name.size <= QO_NAME_MAX, is_start = true, has_region = false;
    for (size_t i = 0; valid && i < name.size; i++) {
        const uint8_t c = name.data[i];
        valid = is_start ? c >= 'A' && c <= 'Z'
                         : c == '/' || c == '+' ||
                               (c != '.' && c != ':' && definition_name_valid(bytes_make(&c, 1)));
        is_start = c == '/';
        has_region = has_region || is_start;
    }
    return valid && !is_start && (has_region || bytes_equal(name, bytes_text("UTC")));
}

const struct definition_calendar *
definition_find_calendar(const struct definition *definition, struct bytes name)
{
    const int32_t found = definition_find(definition->calendars, definition->calendars_count,
                                          sizeof *definition->calendars, name);
    return found < 0 ? NULL : &definition->calendars[found];
}

void
definition_free(struct definition *definition)
{
    mem_free(definition->attributes);
    mem_free(definition->states);
    mem_free(definition->events);
    mem_free(definition->rules);
    mem_free(definition->edges);
    mem_free(definition->texts);
    mem_free(definition->kinds);
    mem_free(definition->creations);
    mem_free(definition->supplies);
    mem_free(definition->sets);
    mem_free(definition->effects);
    mem_free(definition->withs);
    mem_free(definition->calendars);
    for (uint16_t i = 0; i < definition->zones_count; i++) {
        mem_free(definition->zones[i].transitions);
    }
    mem_free(definition->zones);
    if (definition->migration != NULL) {
        mem_free(definition->migration->states.items);
        mem_free(definition->migration->attributes.items);
        mem_free(definition->migration->drops.items);
        for (uint32_t i = 0; i < QO_DECLARED_ATTRIBUTES_MAX; i++) {
            mem_free(definition->migration->values[i].items);
        }
        mem_free(definition->migration);
    }
    *definition = (struct definition){0};
}
