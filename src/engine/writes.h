/*
 * writes: packs commands into entries, and returns the results to their requests.
 *
 * Admission   A write is refused at once if the disk has less free space than its reserve, or if
 *             the commands that are waiting or in flight have reached option `queue_bytes`. Writes
 *             that create orders are already refused at QO_PENDING_CREATE_PERCENT of this limit. A
 *             request with several operations is also refused if more than QO_PENDING_BATCHED_MAX
 *             operations would then wait. A light write (pending.h) is exempt from this, and has
 *             QO_PENDING_LIGHT_BYTES more room, so that bulk work does not get it refused.
 * Entries     At the end of each turn of the event loop, all waiting commands are packed into one
 *             entry, or into several if they do not fit. While the window (window.h) has no
 *             room, the commands continue to wait. They also wait if they are few compared with
 *             those in flight (QO_GROUP_COMMIT_OPERATIONS_MIN). So higher load makes larger
 *             entries, and no request waits for a timer.
 * Fairness    An entry takes light writes first, then bulk work. If that leaves no room for bulk
 *             work, the next entry takes it first, so neither class starves. While there are light
 *             writes, the window also limits the bulk operations in flight.
 * Results     Entries are recognised by the name that this node gave them (node, incarnation,
 *             counter), and never by their log index, because another leader's entry may end up at
 *             that index. When this node stops leading, the outcome of its entries is open: the
 *             next leader may or may not commit them. If an entry is executed after all, its
 *             requests receive the results. Otherwise they receive `unknown_outcome` after
 *             QO_UNKNOWN_GRACE_MS.
 * Cuts        After a cut (apply/apply.h), all proposed commands that were not executed return to
 *             their queues, and the queue that caused the cut gets the last turn. Until an entry
 *             ends without a cut, only one is in flight. If a request fails after some of its
 *             commands were executed, it receives `unknown_outcome`.
 *
 * Thread: loop.
 */
#ifndef ENGINE_WRITES_H
#define ENGINE_WRITES_H

#include <stdbool.h>
#include <stdint.h>

#include "apply/entry.h"
#include "engine/engine.h"
#include "executor.h"
#include "pending.h"

struct writes *writes_open(struct engine *engine);

/* Queues commands that the engine itself issues, such as timeouts. `done` is called when they have
 * been executed or have failed. */
void writes_add_own(struct engine *engine, const struct command *commands, uint32_t count,
                    own_done_fn done);

/* Returns the time that this leader would put into an entry now. While it doubts the majority's
 * time (doubt.h), the result continues from the last trusted one, but no entry gets it. */
int64_t writes_time(struct engine *engine);
/* Returns a lower bound for the times of all entries that are executed after this call, while this
 * node leads. */
int64_t writes_time_floor(struct engine *engine);

/* Reports whether no command waits or is in flight. */
bool writes_are_executed(const struct engine *engine);

/* Proposes the waiting commands. Called at the end of each turn. */
void writes_flush(struct engine *engine);
/* Moves the requests of a committed entry to STAGE_EXECUTION. */
void writes_committed(struct engine *engine, struct bytes entry);
/* Answers the requests of an executed entry. */
void writes_executed(struct engine *engine, const struct executed *executed);
/* Called when this node has become ready to lead, or has stopped leading. */
void writes_leadership(struct engine *engine, bool ready);
/* Reports `unknown_outcome` for entries whose outcome has been open for QO_UNKNOWN_GRACE_MS. Called
 * on every tick. */
void writes_expire(struct engine *engine);

#endif
