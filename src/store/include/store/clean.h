/*
 * clean: deletes erased and removed data from the files of this node.
 *
 * order.forget erases personal data from rows (store/forget.h), and old data is removed if the
 * definition of its machine sets a retention period with `keep` (store/keep.h). In both cases, the
 * bytes stay in the files of RocksDB, and in the commands of the Raft log. A cleaning
 * deletes them in three steps:
 *   1. store_clean() rewrites the files of RocksDB.
 *   2. The caller makes the Raft log take a snapshot and delete its old files.
 *   3. store_cleaned() records that the data is gone.
 * If the process ends before step 3, the cleaning must begin with step 1 again after the restart.
 *
 * Thread: see each function.
 */
#ifndef STORE_CLEAN_H
#define STORE_CLEAN_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct store;
struct store_view;

/* Returns the time of the oldest erasure whose bytes may still be in files, or 0 if there is none.
 * The time is that of the erasure's log entry. Thread: any. */
int64_t store_unclean_since(const struct store *store);

/* Returns whether data was erased since the last cleaning began. Thread: any. */
bool store_erased_since_clean(const struct store *store);

/* Reports whether an earlier release has erased data in this store, and may have left some of it in
 * the files (src/store/repair.h). A cleaning should then start at once. Thread: any. */
bool store_needs_repair(const struct store *store);

/* Finds the erasures by order.forget that were not cleaned before the last restart, so that
 * store_unclean_since() includes them. Also deletes stale index rows if there may be any, which
 * reads all indexed orders. Called once at startup, before store_clean(). Thread: background. */
void store_find_unclean(struct store *store);
/* Reports whether a refusal, the encoded record of a refused operation (apply/refusals.h), belongs
 * to a removed order. */
typedef bool store_judge_refusal(struct store_view *view, struct bytes refusal);

/* The disk space of a cleaning. The caller sets the first three fields, store_clean() the rest. */
struct store_clean_room {
    uint64_t reserve_bytes; /* With less free space, the node rejects writes. */
    uint64_t kept_bytes;    /* Each step must leave this much free. */
    bool rejects_writes;
    uint64_t free_bytes;
    uint64_t needed_bytes; /* The free space that the next step needs if it does not fit, else 0. */
    bool waits_for_copy;   /* The step would fit if no backup or member were reading old files. */
};
/* Rewrites all files that may contain data that was erased before the call. Takes as long as it
 * takes to read and write these files. Returns false if the disk has too little room, if a
 * compaction has failed, or if an older view (a snapshot, see store/store.h), which shows the old
 * data, is still open. Call the function again later, and it continues at the same place. Thread:
 * background, one at a time. */
bool store_clean(struct store *store, store_judge_refusal *is_of_removed,
                 struct store_clean_room *room);
/* Records that the data is gone. Called when the log is clean, too. Returns
 * false if a member or a backup still reads a checkpoint from before the end of store_clean(), or
 * if a reader still keeps a replaced file on the disk: call the function again later. Thread:
 * background. */
bool store_cleaned(struct store *store);

#endif
