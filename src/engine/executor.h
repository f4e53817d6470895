/*
 * executor: executes committed entries in log order, on a thread of its own.
 *
 * The event loop pushes entries into a ring buffer for this thread, the state thread. It receives
 * the executed entries in the same order from a second ring buffer. Removing them from the second
 * ring is called taking them back.
 *
 * Waking the thread, and then the loop, is a large part of the cost of a single entry (decision
 * 0014). So if the thread is idle and a request waits, the loop executes the entry itself, provided
 * that it is light (apply_light(): it never blocks). The loop executes up to QO_LIGHT_ENTRIES_MAX
 * entries in a row, and answers their requests before it writes the results of the last entry to
 * the store. That is safe: the log has the entry, and a restarted node executes it again. If no
 * request waits, the thread is woken once for a group of entries.
 *
 * Limits: QO_APPLY_QUEUE_ENTRIES_MAX entries and QO_APPLY_QUEUE_BYTES_MAX bytes. The log calls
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

struct executor;

struct executed {
    uint64_t index;
    uint64_t seq;
    int64_t time;
    uint32_t epoch;
    uint8_t level;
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
    /* Called in log order for each entry that was executed, or skipped because the store had it
     * already. Not called for Raft's own entries. */
    void (*executed)(void *context, const struct executed *executed);
    void *context;
};

struct executor *executor_open(const struct executor_options *options);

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
/* Returns false if the results of the entry that the loop executed last have not been written to
 * the store yet. executor_commit() writes them. After executor_take_back(), call executor_commit()
 * in the same phase of the loop, and before any read of the store begins. The reason is that
 * readers, such as the scan for due timers, assume that the results of all entries that were taken
 * back are in the store. executor_push() also writes these results. */
bool executor_committed(const struct executor *executor);
void executor_commit(struct executor *executor);
/* Wakes the thread if entries were pushed without waking it, because a larger group was expected.
 * Called on every tick. */
void executor_hurry(struct executor *executor);
/* Wakes the loop if the results of an entry that it executed itself have not been taken back.
 * Called before the loop waits, after the last call that may push an entry. */
void executor_stay_awake(struct executor *executor);

/* Returns the last index up to which everything is executed, written to the store and taken back,
 * including Raft's own entries. */
uint64_t executor_applied_index(const struct executor *executor);

/* Returns the memory of the items that are kept for reuse. */
uint64_t executor_pool_bytes(const struct executor *executor);

/* -- The thread -------------------------------------------------------------------------------- */

/* Executes the next entry and writes its results to the store. Call it `count` times after each
 * `wake` of struct engine_worker. Thread: state. */
void executor_execute(struct executor *executor);

#endif
