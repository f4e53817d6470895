/*
 * rewrite: the part of a cleaning (store/clean.h) that rewrites RocksDB's files.
 *
 * It proceeds in steps of a few files, and measures the free disk space before each. A step deletes
 * the files that it replaces, so the whole rewrite needs little space, whatever the store's size.
 * But a copy for a backup or another member keeps these files (checkpoint.h). While there is such a
 * copy, the rewrite continues only if the disk has room for all its remaining steps.
 *
 * Thread: background, one at a time.
 */
#ifndef STORE_ROCKS_REWRITE_H
#define STORE_ROCKS_REWRITE_H

#include "keys.h"
#include "store/clean.h"
#include "store/files.h"

/* The parts, in their sequence. Dropping removed events is first, because it frees disk space for
 * the others. Orders are last, because a manifest still has the first and last keys of the files
 * that its last change has deleted, and keys of orders contain no values. */
enum rewrite_part {
    REWRITE_REMOVED,
    REWRITE_FORGOTTEN,
    REWRITE_INDEX,
    REWRITE_ORDERS,
    REWRITE_END
};

/* Zero it, and set the first two fields. */
struct rewrite {
    uint64_t clean_seq; /* Erasures up to this seq are no longer in the files of events. */
    bool all_events;    /* Rewrites all events, and not only those that order.forget has changed. */
    enum rewrite_part part;
    struct key from; /* The part's first key that is not rewritten yet. */
};

/* Does the remaining steps. Returns false if one has failed or does not fit, see store_clean(). The
 * next call then continues with this step. */
bool rewrite_continue(struct store *store, struct rewrite *rewrite, struct store_clean_room *room);

/* Reports whether the receiver has a copy, complete or not, which keeps replaced files. */
bool rewrite_has_copy(const struct store *store, enum store_receiver receiver);
bool rewrite_has_any_copy(const struct store *store);

#endif
