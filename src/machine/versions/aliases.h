/* aliases: the names of all renamed states, or of all renamed attributes, of a machine. Thread:
 * any. */
#ifndef MACHINE_VERSIONS_ALIASES_H
#define MACHINE_VERSIONS_ALIASES_H

#include "machine/lineage.h"
#include "opened.h"

struct aliases {
    struct alias {
        struct bytes name;       /* The first field, as definition_find() requires. */
        struct bytes next, last; /* See lineage_next_name() and lineage_last_name(). */
    } items[QO_ALIASES_MAX];     /* Sorted. */
    uint32_t count;
};

/* Records a rename. `to` is a new name, or an alias of `from`. Returns false if the table is full.
 */
bool aliases_add(struct aliases *aliases, struct bytes from, struct bytes to);

static inline uint16_t
part_count(const struct machine *machine, enum lineage_part part)
{
    return part == LINEAGE_STATE ? machine_state_count(machine) : machine_attribute_count(machine);
}

static inline struct bytes
part_name(const struct machine *machine, enum lineage_part part, uint16_t index)
{
    return part == LINEAGE_STATE ? machine_state_name(machine, index)
                                 : machine_attribute_name(machine, index);
}

static inline int32_t
part_find(const struct machine *machine, enum lineage_part part, struct bytes name)
{
    return part == LINEAGE_STATE ? machine_state_find(machine, name)
                                 : machine_attribute_find(machine, name);
}

/* Reports whether an old name under `migrate` of the version belongs to a late mapping. */
static inline bool
is_late_name(const struct machine *machine, enum lineage_part part, struct bytes old)
{
    return lineage_find(machine->before, part, machine->before, old) < 0;
}

/* Reports whether any version up to `latest` has both things, under any of their names. */
bool aliases_coexist(const struct machine *latest, enum lineage_part part, struct bytes a,
                     struct bytes b);

#endif
