/*
 * budget: divides the setting `memory_bytes` among the parts of a node that need much memory.
 *
 * A part whose size the operator has set keeps that size. The other parts share the rest of the
 * budget, each up to a size beyond which it gains nothing. The cache of orders gets the remainder.
 *
 * Thread: main, before the node starts.
 */
#ifndef SERVER_PROCESS_BUDGET_H
#define SERVER_PROCESS_BUDGET_H

#include <stdint.h>

#include "node.h"

/* Replaces each 0 among `memory_bytes` and its parts by the default. `limit` is the memory that the
 * process may use (memory_limit()). Returns the memory that the node then needs at most, which
 * exceeds `memory_bytes` if the operator's settings do not fit. */
uint64_t budget_divide(struct node_options *options, uint64_t limit);

/* Logs the result of budget_divide(), with a warning if the node may need more than it has. */
void budget_log(const struct node_options *options, uint64_t needed, uint64_t limit);
/* Logs only the warning of budget_log(). */
void budget_warn(const struct node_options *options, uint64_t needed, uint64_t limit);

#endif
