/*
 * rehearsal: executes commands of the log without a node, to test the definitions of machines. A
 * rehearsal has its own store and a clock that the caller controls. It executes commands with the
 * same code as a cluster (src/apply).
 *
 * Each command is one log entry, which is executed and written to the store before the call
 * returns. The results are the same as in a cluster. A rehearsal starts with no machines, orders or
 * resources, and its clock starts at REHEARSAL_BEGIN_US, so each run gives the same results.
 *
 * The store is in a temporary directory: in TMPDIR if that is set, otherwise in /dev/shm (memory)
 * or, failing that, in /tmp. It is removed by rehearsal_close(), or when the process ends, even if
 * it crashes.
 *
 * Thread: one at a time. Memory: results are valid until the next call.
 */
#ifndef REHEARSAL_REHEARSAL_H
#define REHEARSAL_REHEARSAL_H

#include <stdbool.h>
#include <stdint.h>

#include "apply/apply.h"
#include "common/bytes.h"
#include "machine/machine.h"
#include "store/record.h"
#include "store/resource.h"

struct rehearsal;

#define REHEARSAL_BEGIN_US INT64_C(1767225600000000) /* 2026-01-01T00:00:00Z */
/* The maximum number of timeouts that one call of rehearsal_wait() fires. A limit is needed because
 * the timeouts of a machine may trigger each other forever. */
#define REHEARSAL_TIMEOUTS_MAX 50000u

/* Returns NULL and sets errno if the temporary directory cannot be created. */
struct rehearsal *rehearsal_open(void);
/* The same with this cluster level (common/level.h), instead of the newest one. */
struct rehearsal *rehearsal_open_at(uint32_t level);
void rehearsal_close(struct rehearsal *rehearsal); /* NULL is allowed. */

/* The time of the next entry, in microseconds since the Unix epoch. */
int64_t rehearsal_now(const struct rehearsal *rehearsal);
/* Returns the store, for reading what the commands have written. Owned by the rehearsal. */
struct store *rehearsal_store(struct rehearsal *rehearsal);

/* Compiles a definition and puts it into the log. Returns false if the definition is invalid; see
 * `error_out`. */
bool rehearsal_put_machine(struct rehearsal *rehearsal, struct bytes source,
                           struct machine_error *error_out);
/* The same for a definition that is compiled already. */
bool rehearsal_put_compiled(struct rehearsal *rehearsal, struct bytes compiled, struct bytes source,
                            struct machine_error *error_out);

/* Returns the latest version of a machine, or NULL if the machine does not exist. */
const struct definition *rehearsal_machine(const struct rehearsal *rehearsal, struct bytes name);

/* Executes one creation or transition. */
const struct command_result *rehearsal_do(struct rehearsal *rehearsal,
                                          const struct operation *operation);
/* The same with access control, for a client that has only this role, which must be a valid name.
 * The client's principal is named `flow`. */
const struct command_result *rehearsal_do_as(struct rehearsal *rehearsal,
                                             const struct operation *operation, struct bytes role);
/* Executes any command of the log, such as a group of operations. */
const struct command_result *rehearsal_command(struct rehearsal *rehearsal,
                                               const struct command *command);

/* Executes several commands in one log entry, and returns the result of each. */
const struct command_result *rehearsal_entry(struct rehearsal *rehearsal,
                                             const struct command *commands, uint32_t count);

/* Advances the clock by `us` microseconds. Fires each timeout at its time, the earliest first,
 * including timeouts that are set during this call. Returns false if more than
 * REHEARSAL_TIMEOUTS_MAX were due. The clock is then at the last timeout that fired. */
bool rehearsal_wait(struct rehearsal *rehearsal, int64_t us);

/* From now on, rehearsal_wait() calls `watch` after each timeout. If that returns false, the wait
 * ends at the time of this timeout, and returns true. */
typedef bool rehearsal_watch_fn(void *context);
void rehearsal_watch(struct rehearsal *rehearsal, rehearsal_watch_fn *watch, void *context);

/* From now on, `watch` is called for each effect that a command or a timeout loses. It must not use
 * the rehearsal, and `lost` is valid only during the call. */
typedef void rehearsal_loss_fn(void *context, const struct lost_effect *lost);
void rehearsal_watch_losses(struct rehearsal *rehearsal, rehearsal_loss_fn *watch, void *context);

/* From now on, rehearsal_wait() also applies the periods `keep` and `forget` of all machines. */
void rehearsal_apply_periods(struct rehearsal *rehearsal);

/* Returns false if the order does not exist. Sets `definition_out` to the order's definition. */
bool rehearsal_order(struct rehearsal *rehearsal, struct bytes id, struct order_record *record_out,
                     const struct definition **definition_out);
/* Reads a resource. Returns false if no machine uses this kind of resources. If the capacity of the
 * resource was never set, the record has the default values. */
bool rehearsal_resource(struct rehearsal *rehearsal, struct bytes kind, struct bytes name,
                        struct resource_record *record_out);

#endif
