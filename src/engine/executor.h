/*
 * executor: executes committed entries in log order, on a thread of its own.
 *
 * That thread is the state thread. The event loop passes entries to it through a ring buffer. The
 * executed entries return to the loop in the same order, through a second ring buffer. The loop
 * *takes back* an entry when it removes the entry from the second ring.
 *
 * For a single entry, much of the time goes into waking the state thread and then waking the loop
 * again (decision 0014). So if the state thread is idle and a request is waiting, the loop executes
 * the entry itself, provided that the entry is small (apply_light()). If a command turns out to
 * need the disk or much work, the state thread continues from there. The loop executes up to
 * QO_LIGHT_ENTRIES_MAX entries in a row, and answers their requests before it writes the results of
 * the last entry to the store. That is safe: the log has the entry, and a restarted node executes
 * it again. If no request waits, the loop lets several entries accumulate, and wakes the state
 * thread once for all of them.
 *
 * Limits: the queue has `entries_max` and `bytes_max` (executor_options). The log calls
 * executor_room() before it delivers an entry, and waits if the queue is full. Up to
 * QO_APPLY_POOL_ITEMS queue items are kept for reuse, with buffers of at most
 * QO_APPLY_POOL_BUFFER_BYTES.
 *
 * Thread: loop, except executor_execute().
 */
#ifndef ENGINE_EXECUTOR_H
#define ENGINE_EXECUTOR_H

#include <stdbool.h>
#include <stdint.h>

#include "apply/apply.h"
#include "engine/engine.h"
#include "store/closure.h"

struct executor;

struct executed {
    uint64_t index;
    uint64_t seq;
    int64_t time;
    uint32_t epoch;
    uint8_t level;
    bool is_paused; /* See apply_is_paused(). */
    struct closure closure;
    uint32_t lineage; /* See store_lineage(). */
    uint16_t cut_tag; /* See apply_cut_tag(). */
    const struct apply_results *results;
    /* Running hashes with which members compare their states. `digest` covers the outcomes of all
     * commands. `whole` also covers all events (apply_digest()). */
    struct digest digest, whole;
    struct apply_counters counters;
    int64_t committed_us; /* From executor_push(). */
};

struct executor_options {
    struct engine_worker worker;
    struct store *store;
    uint64_t cache_bytes;
    uint32_t entries_max; /* 0: QO_APPLY_QUEUE_ENTRIES_MAX. */
    uint64_t bytes_max;   /* 0: QO_APPLY_QUEUE_BYTES_MAX. */
    /* Called in log order for each entry that was executed, or skipped because the store had it
     * already. Not called for Raft's own entries. */
    void (*executed)(void *context, const struct executed *executed);
    void *context;
};

struct executor *executor_open(const struct executor_options *options);
/* Returns apply_cut_tag() of the stored state. Call it before the first entry is pushed. */
uint16_t executor_first_cut_tag(const struct executor *executor);

/* -- Entries ----------------------------------------------------------------------------------- */

/* Returns whether an entry of this size fits. */
bool executor_room(const struct executor *executor, size_t size);
/* Returns whether the queue is less than half full. */
bool executor_roomy(const struct executor *executor);
/* Copies the entry. BYTES_NONE stands for one of Raft's own entries (a barrier, a configuration),
 * which only advances the applied index. The queue must have room for the entry. `committed_us` is
 * the time at which the log delivered it. */
void executor_push(struct executor *executor, uint64_t index, uint64_t term, struct bytes entry,
                   int64_t committed_us);

/* -- Results ----------------------------------------------------------------------------------- */

/* Sets whether the thread wakes the loop after each entry. If `wake` is false, the loop collects
 * the results when it runs anyway, at the latest at the next tick. On a follower on which no
 * request waits, this saves half of the wake-ups. */
void executor_wake_for_entries(struct executor *executor, bool wake);
/* Takes back all executed entries, and calls `executed` of struct executor_options for each. */
void executor_take_back(struct executor *executor);
/* When the loop executes entries itself, it postpones writing the results of the last one to the
 * store. executor_committed() returns false while this write is outstanding; the name does not
 * refer to Raft's commit. executor_commit() makes the write, and so does executor_push(). After
 * executor_take_back(), call executor_commit() in the same phase of the loop, and before any read
 * of the store begins. The reason is that readers, such as the scan for due timers, expect the
 * store to have the results of all entries that were taken back. */
bool executor_committed(const struct executor *executor);
void executor_commit(struct executor *executor);
/* Wakes the state thread if executor_push() has let entries accumulate without waking it. Called on
 * every tick. */
void executor_hurry(struct executor *executor);
/* Makes the loop run another iteration if it has executed an entry itself and has not taken that
 * entry back yet. Called before the loop goes to sleep, after the last call that may push an
 * entry. */
void executor_stay_awake(struct executor *executor);

/* Returns the last index up to which everything is executed, written to the store and taken back,
 * including Raft's own entries. */
uint64_t executor_applied_index(const struct executor *executor);
/* Reports whether that index covers all pushed entries. */
bool executor_is_idle(const struct executor *executor);

/* Returns the size in bytes of the queue items that are kept for reuse. */
uint64_t executor_pool_bytes(const struct executor *executor);

/* -- The thread -------------------------------------------------------------------------------- */

/* Executes the next entry and writes its results to the store. Each call of `wake` (struct
 * engine_worker) passes a `count`; the state thread must then call this function `count` times.
 * Thread: state. */
void executor_execute(struct executor *executor);

#endif
