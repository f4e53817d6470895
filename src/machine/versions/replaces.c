/* See machine/replaces.h. Thread: any; pure. */
#include "machine/replaces.h"

#include "versions/aliases.h"

uint32_t
replaces_version(const struct machine *machine)
{
    return definition_replaces(&machine->definition);
}

const struct machine *
replaces_newest(const struct machine *to)
{
    return to->replacing;
}

/* Reports whether `replaces` of a version applies to an order from the version `from`. */
static bool
concerns(const struct machine *replacing, uint32_t from)
{
    return replacing->replaces_floor <= from && from < replaces_version(replacing);
}

bool
replaces_skips(uint32_t from, const struct machine *to, const struct machine *step)
{
    const uint32_t version = machine_version(step);
    bool skips = replaces_version(step) != 0 && !concerns(step, from);
    for (const struct machine *later = to->replacing;
         !skips && later != NULL && machine_version(later) > version;
         later = later->before->replacing) {
        skips = concerns(later, from) && replaces_version(later) <= version;
    }
    return skips;
}

static bool
only_renames(const struct machine *step)
{
    struct definition_migration rest = *step->definition.migration;
    for (uint32_t i = 0; i < rest.states.count; i++) {
        const struct definition_mapping *mapping = &rest.states.items[i];
        if (!lineage_is_same(step, LINEAGE_STATE, mapping->old,
                             machine_state_name(step, mapping->to))) {
            return false;
        }
    }
    rest.states.count = rest.attributes.count = rest.replaces = 0;
    return definition_migration_is_empty(&rest);
}

static bool
is_named(const struct machine *to, const struct machine *step)
{
    const struct machine *later = to->replacing;
    while (later != NULL && replaces_version(later) != machine_version(step)) {
        later = later->before->replacing;
    }
    return later != NULL;
}

uint32_t
replaces_find_unnamed(const struct machine *from, const struct machine *to)
{
    uint32_t found = 0;
    for (const struct machine *step = to->replacing;
         step != NULL && machine_version(step) > machine_version(from); step = step->before) {
        if (lineage_has_migration(step) &&
            (replaces_version(step) == 0 || concerns(step, machine_version(from))) &&
            replaces_skips(machine_version(from), to, step) && !is_named(to, step) &&
            !only_renames(step)) {
            found = machine_version(step);
        }
    }
    return found;
}

uint32_t
replaces_find_passed(uint32_t created, uint32_t present, const struct machine *to)
{
    uint32_t lowest = 0;
    for (const struct machine *later = to->replacing;
         later != NULL && machine_version(later) > present; later = later->before->replacing) {
        const uint32_t wrong = replaces_version(later);
        if ((created == 0 || concerns(later, created)) && wrong <= present &&
            (lowest == 0 || wrong < lowest)) {
            lowest = wrong;
        }
    }
    return lowest;
}
