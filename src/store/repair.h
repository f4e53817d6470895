/*
 * repair: removes the personal data that an earlier release may have left in the store.
 *
 * Releases up to 2556c6c0 lose deletions of index rows in a restart, write erased values again
 * after a cleaning, and record cleanings that have failed. A store does not show whether any of
 * this has happened. So a repair is due whenever such a release has executed a log entry:
 *   1. repair_indexes() deletes all index rows whose order no longer has the value.
 *   2. If data was ever erased or removed, the store counts as unclean until the next cleaning
 *      (store/clean.h). This cleaning ignores the records of earlier ones, and rewrites all files.
 *
 * Below LEVEL_6, a member may return to an earlier release, and be updated again. So each commit
 * below this level stores its log index in a row that earlier releases ignore. If the applied index
 * differs from this row at the start, an earlier release has written to the store.
 *
 * A repair is also due if the node has stopped between a commit and the deletions of index rows
 * that did not fit into it (lists/late.h).
 *
 * If the filling of an index was interrupted, it may not have corrected its last rows. Then step 1
 * is due for that index only.
 *
 * Thread: see each function.
 */
#ifndef STORE_REPAIR_H
#define STORE_REPAIR_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "common/bytes.h"

struct store;
struct applied_point;

struct repair {
    bool checks_indexes; /* Step 1 is due. */
    struct buf checked;  /* Its rows: those with one of these prefixes (struct key). */
    _Atomic bool cleans; /* Step 2 is due. */
    /* Held while a commit is written, and while a stale row is checked and deleted. Otherwise the
     * order could get its old value again in between, and would lose its valid row. */
    pthread_mutex_t writing;
};

/* Finds out whether a repair is due. Called by store_open(), after removal_open(). */
void repair_open(struct store *store);
void repair_close(struct store *store);

/* Adds the row with the log index to the batch that is about to be written. Thread: state. */
void repair_commit(struct store *store, const struct applied_point *applied);

/* Records in the open batch whether deletions of index rows will follow in later writes. Thread:
 * state. */
void repair_put_overflow(struct store *store, bool follows);

/* Does step 1 if it is due. Thread: background. */
void repair_indexes(struct store *store);
/* Ends step 2. Called at the end of each cleaning. Thread: background. */
void repair_cleaned(struct store *store);

#endif
