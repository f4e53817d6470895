/* See aliases.h, and the lookups in machine/lineage.h. Thread: any; pure. */
#include "versions/aliases.h"

#include "common/attributes.h"
#include "common/level.h"

#include <stdlib.h>

static int32_t
position_of(const struct aliases *aliases, struct bytes name)
{
    return definition_find(aliases->items, aliases->count, sizeof aliases->items[0], name);
}

bool
aliases_add(struct aliases *aliases, struct bytes from, struct bytes to)
{
    int32_t old = position_of(aliases, from);
    bool is_new = position_of(aliases, to) < 0;
    if (aliases->count + (old < 0) + is_new > QO_ALIASES_MAX) {
        return false;
    }
    if (old < 0) {
        old = (int32_t)aliases->count++;
        aliases->items[old] = (struct alias){from, from, from};
    }
    if (is_new) {
        aliases->items[aliases->count++] = (struct alias){to, aliases->items[old].next, from};
        aliases->items[old].next = to;
    }
    for (uint32_t i = 0; i < aliases->count; i++) {
        if (bytes_equal(aliases->items[i].last, from)) {
            aliases->items[i].last = to;
        }
    }
    qsort(aliases->items, aliases->count, sizeof aliases->items[0], bytes_compare_items);
    return true;
}

static const struct alias *
find_alias(const struct machine *latest, enum lineage_part part, struct bytes name)
{
    int32_t found = latest->aliases == NULL ? -1 : position_of(&latest->aliases[part], name);
    return found < 0 ? NULL : &latest->aliases[part].items[found];
}

const struct machine *
lineage_before(const struct machine *machine)
{
    return machine->before;
}

struct bytes
lineage_next_name(const struct machine *latest, enum lineage_part part, struct bytes name)
{
    const struct alias *alias = find_alias(latest, part, name);
    return alias == NULL ? name : alias->next;
}

struct bytes
lineage_last_name(const struct machine *latest, enum lineage_part part, struct bytes name)
{
    const struct alias *alias = find_alias(latest, part, name);
    return alias == NULL ? name : alias->last;
}

bool
lineage_is_same(const struct machine *latest, enum lineage_part part, struct bytes a,
                struct bytes b)
{
    return bytes_equal(lineage_last_name(latest, part, a), lineage_last_name(latest, part, b));
}

int32_t
lineage_find(const struct machine *latest, enum lineage_part part, const struct machine *version,
             struct bytes name)
{
    struct bytes alias = name;
    do {
        int32_t found = part_find(version, part, alias);
        if (found >= 0) {
            return found;
        }
        alias = lineage_next_name(latest, part, alias);
    } while (!bytes_equal(alias, name));
    return -1;
}

struct bytes
lineage_name_in(const struct machine *latest, struct bytes attributes, struct bytes name)
{
    const struct alias *wanted = find_alias(latest, LINEAGE_ATTRIBUTE, name);
    if (wanted == NULL) {
        return name;
    }
    struct attributes_iterator iterator = attributes_begin(attributes);
    struct attribute one;
    while (attributes_next(&iterator, &one)) {
        const struct alias *alias = find_alias(latest, LINEAGE_ATTRIBUTE, one.name);
        if (alias != NULL && one.type != VALUE_NIL && bytes_equal(alias->last, wanted->last)) {
            return alias->name;
        }
    }
    return name;
}

bool
lineage_is_personal(const struct machine *latest, struct bytes name)
{
    for (const struct machine *version = latest; version != NULL; version = version->before) {
        int32_t found = lineage_find(latest, LINEAGE_ATTRIBUTE, version, name);
        if (found >= 0 && machine_attribute_personal(version, (uint16_t)found)) {
            return true;
        }
    }
    return false;
}

struct bytes
lineage_renamed_from(const struct machine *machine, uint16_t attribute)
{
    const struct definition_migration *migration = machine->definition.migration;
    for (uint32_t i = 0; migration != NULL && i < migration->attributes.count; i++) {
        if (migration->attributes.items[i].to == attribute) {
            return migration->attributes.items[i].old;
        }
    }
    return BYTES_NONE;
}

bool
lineage_has_migration(const struct machine *machine)
{
    return machine->definition.migration != NULL;
}

bool
lineage_sets(const struct machine *machine, uint16_t attribute)
{
    return machine->definition.migration != NULL &&
           machine->definition.migration->sets[attribute].size > 0;
}

bool
lineage_defaults(const struct machine *machine, uint16_t attribute)
{
    return machine->definition.migration != NULL &&
           machine->definition.migration->defaults[attribute].size > 0;
}

struct bytes
lineage_late_source(const struct machine *machine, uint16_t attribute)
{
    struct bytes old =
        machine->has_earlier_names ? lineage_renamed_from(machine, attribute) : BYTES_NONE;
    return old.data != NULL && is_late_name(machine, LINEAGE_ATTRIBUTE, old) ? old : BYTES_NONE;
}

uint32_t
lineage_level(const struct machine *machine)
{
    return machine->has_earlier_names ? FEATURE_LATE_RENAMES : LEVEL_1;
}

bool
lineage_renames_values(const struct machine *machine, uint16_t attribute)
{
    return machine->definition.migration != NULL &&
           machine->definition.migration->values[attribute].count > 0;
}

struct bytes
lineage_new_value(const struct machine *machine, uint16_t attribute, struct bytes value)
{
    if (!lineage_renames_values(machine, attribute)) {
        return value;
    }
    const struct definition_renames *renames = &machine->definition.migration->values[attribute];
    int32_t found =
        definition_find(renames->items, renames->count, sizeof renames->items[0], value);
    return found < 0 ? value : renames->items[found].to;
}

struct bytes
lineage_renamed_value(const struct machine *machine, uint16_t attribute, uint32_t index,
                      struct bytes *new_out)
{
    const struct definition_migration *migration = machine->definition.migration;
    if (migration == NULL || index >= migration->values[attribute].count) {
        return BYTES_NONE;
    }
    *new_out = migration->values[attribute].items[index].to;
    return migration->values[attribute].items[index].old;
}

bool
aliases_coexist(const struct machine *latest, enum lineage_part part, struct bytes a,
                struct bytes b)
{
    const struct machine *version = latest;
    while (version != NULL && (lineage_find(latest, part, version, a) < 0 ||
                               lineage_find(latest, part, version, b) < 0)) {
        version = version->before;
    }
    return version != NULL;
}
