/* resource_history: continues the history of a countable resource (store/movement.h), from LEVEL_7
 * on. The functions are in resource.c. Thread: state.
 */
#ifndef APPLY_RESOURCE_HISTORY_H
#define APPLY_RESOURCE_HISTORY_H

#include "state.h"

/* Completes `record->history`. `record` is the unchanged result of resource_load() for `key`. */
void resource_load_history(struct apply *apply, struct bytes key, struct resource_record *record);
/* Returns the write that keeps the history of a resource whose own row is deleted. */
struct resource_write resource_idle_write(struct apply *apply, struct bytes key,
                                          const struct resource_history *history);

#endif
