/*
 * holder: finds the attribute in which one version of a machine holds the values of another
 * version's attribute, with the same meaning. machine/lineage.h explains `latest`.
 *
 * The results of log entries depend on holder_is_replaced() (machine/translate.h), so only a new
 * cluster level may change its result.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_HOLDER_H
#define MACHINE_HOLDER_H

#include "machine/machine.h"

/* Returns the index in `holder` of the attribute that `version` calls `name`. Either of the two may
 * be the older one. Returns -1 if one of them does not have the attribute, if a version on the way
 * replaces its values, or if the older values cannot have the newer type. The values of an enum may
 * have been renamed on the way. */
int32_t holder_find(const struct machine *latest, const struct machine *holder,
                    const struct machine *version, struct bytes name);

/* Reports whether `migrate` of this version has `set` or `drop` for the attribute, under any of its
 * names. The unit of its values may then differ from that in the version before. */
bool holder_is_replaced(const struct machine *latest, const struct machine *version,
                        struct bytes name);

/* Lists `states` under `migrate` of one version, which need not be linked. Returns the old name at
 * `index` and sets `new_out`, or returns no data after the last one. */
struct bytes holder_old_state(const struct machine *version, uint32_t index, struct bytes *new_out);

#endif
