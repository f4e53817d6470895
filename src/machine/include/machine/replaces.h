/*
 * replaces: takes a wrong section `migrate` out of the way of older orders.
 *
 * A version R with `replaces: N` defines a *range*, from N to R - 1. An order from before N passes
 * the section of R instead of those of the range. An order from N on needs no substitute, so it
 * skips the section of R. The renames of a skipped section still apply, because they lose nothing.
 *
 * If N is inside an earlier range, the orders from before that range have never had N on their way.
 * They skip the section of R too, and ignore its range.
 *
 * Thread: any; pure. The versions must be linked (machine/lineage.h).
 */
#ifndef MACHINE_REPLACES_H
#define MACHINE_REPLACES_H

#include "machine/machine.h"

/* Returns N, or 0 if the version has no `replaces`. */
uint32_t replaces_version(const struct machine *machine);
/* Returns the newest version up to `to` that has `replaces`, or NULL. */
const struct machine *replaces_newest(const struct machine *to);

/* Reports whether an order that migrates from version `from` to `to` skips the section of `step`.
 */
bool replaces_skips(uint32_t from, const struct machine *to, const struct machine *step);
/* Returns a version whose steps that order skips although no `replaces` names it, or 0. */
uint32_t replaces_find_unnamed(const struct machine *from, const struct machine *to);

/* Returns the lowest N whose wrong section may have changed an order that was created with version
 * `created` (0 if unknown), has version `present`, and migrates to `to`. Returns 0 if there is
 * none. */
uint32_t replaces_find_passed(uint32_t created, uint32_t present, const struct machine *to);

#endif
