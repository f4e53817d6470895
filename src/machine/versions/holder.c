/* See machine/holder.h. Thread: any; pure. */
#include "machine/holder.h"

#include "machine/replaces.h"
#include "versions/aliases.h"

bool
holder_is_replaced(const struct machine *latest, const struct machine *version, struct bytes name)
{
    const struct definition_migration *migration = version->definition.migration;
    if (migration == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < migration->drops.count; i++) {
        if (lineage_is_same(latest, LINEAGE_ATTRIBUTE, migration->drops.items[i].old, name)) {
            return true;
        }
    }
    int32_t attribute = lineage_find(latest, LINEAGE_ATTRIBUTE, version, name);
    return attribute >= 0 && lineage_sets(version, (uint16_t)attribute);
}

/* Returns the most general type whose values are stored in the same way. */
static enum machine_type
general_type(const struct machine *machine, int32_t attribute)
{
    enum machine_type type = machine_attribute_type(machine, (uint16_t)attribute);
    return type == MACHINE_ENUM                                ? MACHINE_STRING
           : type == MACHINE_TIMESTAMP                         ? MACHINE_INTEGER
           : type == MACHINE_COUNTS || type == MACHINE_AMOUNTS ? MACHINE_MAP
                                                               : type;
}

static bool
can_become(enum machine_type older, enum machine_type newer)
{
    return older == newer || (older == MACHINE_INTEGER && newer == MACHINE_NUMBER);
}

static bool
is_replaced_between(const struct machine *latest, const struct machine *older,
                    const struct machine *newer, struct bytes name)
{
    const struct machine *step = newer;
    while (machine_version(step) > machine_version(older) &&
           (!holder_is_replaced(latest, step, name) ||
            replaces_skips(machine_version(older), newer, step))) {
        step = lineage_before(step);
    }
    return machine_version(step) > machine_version(older);
}

/* Follows the first late mapping of `*name` after the version `after`. Returns the version that has
 * this mapping, or NULL. */
static const struct machine *
follow_late_mapping(const struct machine *latest, const struct machine *after, struct bytes *name)
{
    const struct machine *first = NULL;
    const struct bytes old = *name;
    for (const struct machine *step = latest; machine_version(step) > machine_version(after);
         step = lineage_before(step)) {
        for (uint16_t i = 0; step->has_earlier_names && i < machine_attribute_count(step); i++) {
            struct bytes source = lineage_late_source(step, i);
            if (source.data != NULL && lineage_is_same(latest, LINEAGE_ATTRIBUTE, source, old)) {
                first = step;
                *name = machine_attribute_name(step, i);
            }
        }
    }
    return first;
}

/* Returns the attribute of `newer` that gets the unchanged values of one of `older`, or -1. */
static int32_t
find_successor(const struct machine *latest, const struct machine *older, int32_t attribute,
               const struct machine *newer)
{
    struct bytes name = machine_attribute_name(older, (uint16_t)attribute);
    for (const struct machine *after = older;
         after != NULL && !is_replaced_between(latest, older, newer, name);
         after = follow_late_mapping(latest, after, &name)) {
        int32_t found = lineage_find(latest, LINEAGE_ATTRIBUTE, newer, name);
        if (found >= 0) {
            return can_become(general_type(older, attribute), general_type(newer, found)) ? found
                                                                                          : -1;
        }
    }
    return -1;
}

static bool
may_have_late_mappings(const struct machine *version)
{
    while (version != NULL && !version->has_earlier_names) {
        version = lineage_before(version);
    }
    return version != NULL;
}

int32_t
holder_find(const struct machine *latest, const struct machine *holder,
            const struct machine *version, struct bytes name)
{
    int32_t wanted = machine_attribute_find(version, name);
    if (wanted < 0) {
        return -1;
    }
    if (machine_version(holder) >= machine_version(version)) {
        return find_successor(latest, version, wanted, holder);
    }
    int32_t held = lineage_find(latest, LINEAGE_ATTRIBUTE, holder, name);
    if (held >= 0) {
        return find_successor(latest, holder, held, version) == wanted ? held : -1;
    }
    held = may_have_late_mappings(latest) ? machine_attribute_count(holder) - 1 : -1;
    while (held >= 0 && find_successor(latest, holder, held, version) != wanted) {
        held--;
    }
    return held;
}

struct bytes
holder_old_state(const struct machine *version, uint32_t index, struct bytes *new_out)
{
    const struct definition_migration *migration = version->definition.migration;
    if (migration == NULL || index >= migration->states.count) {
        return BYTES_NONE;
    }
    *new_out = machine_state_name(version, migration->states.items[index].to);
    return migration->states.items[index].old;
}
