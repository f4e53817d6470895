/* See machine/holder.h. Thread: any; pure. */
#include "machine/holder.h"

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

int32_t
holder_find(const struct machine *latest, const struct machine *holder,
            const struct machine *version, struct bytes name)
{
    int32_t wanted = machine_attribute_find(version, name);
    int32_t held = lineage_find(latest, LINEAGE_ATTRIBUTE, holder, name);
    if (wanted < 0 || held < 0) {
        return -1;
    }
    bool is_older = machine_version(holder) < machine_version(version);
    uint32_t first = machine_version(is_older ? holder : version);
    for (const struct machine *step = is_older ? version : holder; machine_version(step) > first;
         step = lineage_before(step)) {
        if (holder_is_replaced(latest, step, name)) {
            return -1;
        }
    }
    enum machine_type held_type = general_type(holder, held), type = general_type(version, wanted);
    return (is_older ? can_become(held_type, type) : can_become(type, held_type)) ? held : -1;
}
