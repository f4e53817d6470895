/*
 * changes: finds the differences between two versions that are not known to be safe for the orders
 * that migrate. docs/build/versions.md has the safe list, and decision 0029 the reasons.
 *
 * The result decides whether an order migrates, so only a new level may change it.
 *
 * Thread: any; pure. Memory: names belong to the versions.
 */
#ifndef MACHINE_CHANGES_H
#define MACHINE_CHANGES_H

#include "machine/machine.h"

/* One more than fit into a hazard's message, so that it can end with "and more". */
enum { UNSAFE_CHANGES_MAX = 5 };

struct unsafe_changes {
    const struct machine *from, *to;
    struct unsafe_change {
        const char *part; /* Such as "event". */
        struct bytes name;
        const char *how; /* Such as "is removed". */
    } of[UNSAFE_CHANGES_MAX];
    uint32_t count;
    uint64_t cost; /* The work of the comparison, in bytes. */
};

/* Compares `from` with a linked version that is not older. `changes` is zeroed, or has an earlier
 * result, which is reused if the versions are the same. */
void changes_find(struct unsafe_changes *changes, const struct machine *from,
                  const struct machine *to);

/* These two report the unsafe changes that apply to the orders of all versions from the upload on:
 * of `owners`; and of `keep`, `forget` and `personal`. changes_find() omits them. */
bool changes_affect_owners(const struct machine *from, const struct machine *to);
bool changes_affect_retention(const struct machine *from, const struct machine *to);

#endif
