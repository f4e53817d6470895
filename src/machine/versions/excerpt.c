/* See excerpt.h. Thread: any; pure. */
#include "versions/excerpt.h"

#include "language/decode.h"
#include "language/expression.h"
#include "machine/lineage.h"

#include <stdlib.h>

void
excerpts_open(struct excerpts *excerpts, const struct machine *version, const struct machine *old)
{
    *excerpts = (struct excerpts){.version = version, .old = old, .heading = version->definition};
    for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
        excerpts->attributes[i] =
            lineage_find(version, LINEAGE_ATTRIBUTE, old, machine_attribute_name(version, i));
    }
    struct definition *heading = &excerpts->heading;
    heading->version = 0;
    heading->rules_used = true;
    heading->kinds_count = heading->states_count = heading->events_count = 0;
    heading->rules_count = heading->creations_count = 0;
    heading->edges_count = heading->owners_count = 0;
    heading->calendars_count = 0;
    heading->migration = NULL;
    /* Sets of attributes need a table, which stays blank. */
    heading->attributes_count = machine_attribute_count(old);
    heading->attributes = arena_zalloc(&excerpts->arena, (heading->attributes_count + 1U) *
                                                             sizeof *heading->attributes);
}

void
excerpts_close(struct excerpts *excerpts)
{
    arena_free(&excerpts->arena);
    buf_free(&excerpts->encoded);
}

struct attribute_set
excerpt_shared(const struct excerpts *excerpts, struct attribute_set set,
               const struct machine *other)
{
    const struct machine *version = excerpts->version;
    for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
        if (set_contains(&set, i) && lineage_find(lineage_newer(version, other), LINEAGE_ATTRIBUTE,
                                                  other, machine_attribute_name(version, i)) < 0) {
            set_remove(&set, i);
        }
    }
    return set;
}

/* -- Indexes of the old version ---------------------------------------------------------------- */

static uint16_t
old_index(struct excerpts *excerpts, int32_t found)
{
    excerpts->has_new_name = excerpts->has_new_name || found < 0;
    return found < 0 ? 0 : (uint16_t)found;
}

static uint16_t
old_attribute(struct excerpts *excerpts, uint16_t attribute)
{
    return old_index(excerpts, excerpts->attributes[attribute]);
}

static struct attribute_set
old_attributes(struct excerpts *excerpts, struct attribute_set set)
{
    struct attribute_set old = {{0, 0}};
    for (uint16_t i = 0; i < machine_attribute_count(excerpts->version); i++) {
        if (set_contains(&set, i)) {
            set_add(&old, old_attribute(excerpts, i));
        }
    }
    return old;
}

static uint16_t
old_kind(struct excerpts *excerpts, uint16_t kind)
{
    const struct definition *old = &excerpts->old->definition;
    return old_index(excerpts, definition_find(old->kinds, old->kinds_count, sizeof *old->kinds,
                                               excerpts->version->definition.kinds[kind].name));
}

static uint32_t
old_kinds(struct excerpts *excerpts, uint32_t kinds)
{
    uint32_t old = 0;
    for (uint16_t i = 0; i < excerpts->version->definition.kinds_count; i++) {
        old |= (kinds >> i & 1U) != 0 ? 1U << old_kind(excerpts, i) : 0;
    }
    return old;
}

static struct bytes
old_code(struct excerpts *excerpts, struct bytes code)
{
    if (code.size == 0) {
        return code;
    }
    uint8_t *old = memcpy(arena_alloc(&excerpts->arena, code.size), code.data, code.size);
    for (size_t at = 0; at < code.size; at = expression_skip(code, at)) {
        if (expression_names_attribute(old[at])) {
            old[at + 1] = (uint8_t)old_attribute(excerpts, old[at + 1]);
        }
    }
    return bytes_make(old, code.size);
}

/* -- Parts ------------------------------------------------------------------------------------- */

static uint64_t
hash_excerpt(struct excerpts *excerpts, const struct definition *excerpt)
{
    buf_clear(&excerpts->encoded);
    buf_put_u8(&excerpts->encoded, excerpts->has_new_name);
    encode_content(&excerpts->encoded, excerpt, true);
    excerpts->has_new_name = false;
    excerpts->cost += excerpts->encoded.size;
    return hash_xxh64(buf_bytes(&excerpts->encoded));
}

uint64_t
excerpt_heading(struct excerpts *excerpts)
{
    return hash_excerpt(excerpts, &excerpts->heading);
}

uint64_t
excerpt_attribute(struct excerpts *excerpts, struct definition_attribute attribute)
{
    struct definition excerpt = excerpts->heading;
    excerpt.attributes = &attribute;
    excerpt.attributes_count = 1;
    attribute.name = BYTES_NONE;
    if (attribute.min.kind == BOUND_ATTRIBUTE) {
        attribute.min.attribute = old_attribute(excerpts, attribute.min.attribute);
    }
    if (attribute.max.kind == BOUND_ATTRIBUTE) {
        attribute.max.attribute = old_attribute(excerpts, attribute.max.attribute);
    }
    int32_t currency = attribute.money.data == NULL
                           ? -1
                           : machine_attribute_find(excerpts->version, attribute.money);
    if (currency >= 0) {
        attribute.money =
            machine_attribute_name(excerpts->old, old_attribute(excerpts, (uint16_t)currency));
    }
    return hash_excerpt(excerpts, &excerpt);
}

uint64_t
excerpt_kind(struct excerpts *excerpts, struct definition_kind kind)
{
    struct definition excerpt = excerpts->heading;
    excerpt.kinds = &kind;
    excerpt.kinds_count = 1;
    kind.name = BYTES_NONE;
    kind.attribute = kind.used ? old_attribute(excerpts, kind.attribute) : 0;
    return hash_excerpt(excerpts, &excerpt);
}

uint64_t
excerpt_state(struct excerpts *excerpts, struct definition_state state)
{
    struct definition excerpt = excerpts->heading;
    excerpt.states = &state;
    excerpt.states_count = 1;
    state.name = BYTES_NONE;
    state.has = old_attributes(excerpts, state.has);
    state.holds = old_kinds(excerpts, state.holds);
    for (uint8_t i = 0; i < state.timeouts_count; i++) {
        struct definition_timeout *timeout = &state.timeouts[i];
        struct bytes event = machine_event_name(excerpts->version, timeout->event);
        timeout->event = old_index(excerpts, machine_event_find(excerpts->old, event));
        timeout->attribute = timeout->at ? old_attribute(excerpts, timeout->attribute) : 0;
    }
    return hash_excerpt(excerpts, &excerpt);
}

uint64_t
excerpt_owner(struct excerpts *excerpts, struct definition_owner owner)
{
    struct definition excerpt = excerpts->heading;
    owner.role = BYTES_NONE;
    owner.sees = old_attributes(excerpts, owner.sees);
    if (owner.attribute != OWNER_IS_ID) {
        owner.attribute = (uint8_t)old_attribute(excerpts, owner.attribute);
    }
    excerpt.owners[excerpt.owners_count++] = owner;
    return hash_excerpt(excerpts, &excerpt);
}

/* -- Rules ------------------------------------------------------------------------------------- */

struct rule_tables {
    struct definition_supply supplies[QO_KINDS_MAX];
    struct definition_set sets[QO_DECLARED_ATTRIBUTES_MAX];
    struct definition_effect effects[QO_EFFECTS_MAX];
    struct definition_with withs[QO_EFFECTS_MAX * QO_DECLARED_ATTRIBUTES_MAX];
};

static int
compare_set_targets(const void *a, const void *b)
{
    return ((const struct definition_set *)a)->attribute -
           ((const struct definition_set *)b)->attribute;
}

/* If an effect creates an order of the same machine, the names under `with` are renamed too. */
static void
use_old_targets(const struct excerpts *excerpts, struct definition_with *withs, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        int32_t old =
            lineage_find(excerpts->version, LINEAGE_ATTRIBUTE, excerpts->old, withs[i].name);
        if (old >= 0) {
            withs[i].name = machine_attribute_name(excerpts->old, (uint16_t)old);
        }
    }
    qsort(withs, count, sizeof withs[0], bytes_compare_items);
}

static void
copy_rule_tables(struct excerpts *excerpts, const struct definition_rule *rule,
                 struct rule_tables *tables)
{
    const struct definition *all = &excerpts->version->definition;
    for (uint32_t i = 0; i < rule->supplies_count; i++) {
        struct definition_supply *supply = &tables->supplies[i];
        *supply = all->supplies[rule->supplies + i];
        supply->kind = old_kind(excerpts, supply->kind);
        supply->attribute = old_attribute(excerpts, supply->attribute);
    }
    for (uint32_t i = 0; i < rule->sets_count; i++) {
        struct definition_set *set = &tables->sets[i];
        *set = all->sets[rule->sets + i];
        set->attribute = old_attribute(excerpts, set->attribute);
        set->value = old_code(excerpts, set->value);
    }
    qsort(tables->sets, rule->sets_count, sizeof tables->sets[0], compare_set_targets);
    for (uint32_t i = 0, withs = 0; i < rule->effects_count; i++) {
        struct definition_effect *effect = &tables->effects[i];
        *effect = all->effects[rule->effects + i];
        effect->attribute = old_attribute(excerpts, effect->attribute);
        for (uint32_t k = 0; k < effect->withs_count; k++) {
            struct definition_with *with = &tables->withs[withs + k];
            *with = all->withs[effect->withs + k];
            with->value = old_code(excerpts, with->value);
        }
        if (effect->creates && bytes_equal(effect->name, all->name)) {
            use_old_targets(excerpts, &tables->withs[withs], effect->withs_count);
        }
        effect->withs = withs;
        withs += effect->withs_count;
    }
}

uint64_t
excerpt_rule(struct excerpts *excerpts, struct definition_rule rule)
{
    struct definition excerpt = excerpts->heading;
    struct rule_tables tables;
    copy_rule_tables(excerpts, &rule, &tables);
    excerpt.supplies = tables.supplies;
    excerpt.sets = tables.sets;
    excerpt.effects = tables.effects;
    excerpt.withs = tables.withs;
    excerpt.rules = &rule;
    excerpt.rules_count = 1;
    rule.supplies = rule.sets = rule.effects = 0;
    rule.when_text = BYTES_NONE; /* It spells out the names. */
    rule.when = old_code(excerpts, rule.when);
    rule.requires = old_attributes(excerpts, rule.requires);
    rule.accepts = old_attributes(excerpts, rule.accepts);
    rule.spends = old_kinds(excerpts, rule.spends);
    return hash_excerpt(excerpts, &excerpt);
}
