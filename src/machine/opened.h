/* opened: the fields of `struct machine`, for the files of this module. Thread: any. */
#ifndef MACHINE_OPENED_H
#define MACHINE_OPENED_H

#include "common/hash.h"
#include "language/definition.h"

struct machine {
    uint8_t *compiled; /* The strings of `definition` point into it. */
    size_t compiled_size;
    struct definition definition;
    /* The edges out of state s (language/definition.h) begin at first_edge[s] and end before
     * first_edge[s + 1]. */
    uint32_t *first_edge;
    struct attribute_set required;
    struct attribute_set *assured; /* By state. See versions/assured.h. */
    uint16_t uniques[QO_DECLARED_ATTRIBUTES_MAX];
    uint16_t uniques_count;
    char checksum[2 * sizeof(struct sha256) + 1];
    /* Set by lineage_link(). A version without a rename shares the aliases of the one before. */
    const struct machine *before;
    const struct machine
        *replacing;                /* The newest version up to this one with `replaces`, or NULL. */
    uint32_t replaces_floor;       /* Its own `replaces` concerns no order of an earlier version. */
    const struct aliases *aliases; /* By enum lineage_part. NULL if nothing was ever renamed. */
    struct aliases *own_aliases;
    /* `migrate` has a name that the version before does not have. */
    bool has_earlier_names;
};

/* Returns the first edge of an event out of a state, or NULL if the state does not accept the
 * event. If the event has more edges out of this state, they follow in the table. */
const struct definition_edge *machine_edge(const struct machine *machine, uint16_t state,
                                           uint16_t event);

#endif
