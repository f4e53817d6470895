/*
 * imports: locates the imported orders of a period in the lists of states.
 *
 * Lists are sorted by `entered_seq`, and time never goes back in the log. So they are also sorted
 * by the time at which the orders entered their state, except for *imports*: rows whose order
 * entered its state before the time of the event. A client can give that time with `since`, and a
 * migration keeps it when it moves an order to another list.
 *
 * The store records at which seqs the imports of each machine and day are. These records only speed
 * up reads. They are not part of the digest, and may differ between members. A day has a few ranges
 * of seqs, so if its imports are scattered, a read also examines the orders between them.
 *
 * Thread: see each function.
 */
#ifndef STORE_IMPORTS_H
#define STORE_IMPORTS_H

#include "store/store.h"

/* The most spans of one period. The last one covers all further imports. */
enum { STORE_PERIOD_SPANS_MAX = 4096 };

/* Records in the open batch that the row of event `seq` is an import. Thread: state. */
void store_put_imported(struct store *store, uint64_t seq, uint16_t machine, int64_t entered_at);

/* Returns the seq of the last import of any machine, or 0. Thread: the view's. */
uint64_t store_view_last_imported(struct store_view *view);

struct store_period {
    uint16_t machine;
    int64_t from, to; /* Both are included. */
    /* Includes all events of the period. All events before `first` are older than the period.
     * `last` may be below `first`. */
    struct store_span events;
};

/* Returns spans that include the row of every order that entered its state in the period. They may
 * include other rows too. The items are in `arena`. Thread: the view's. */
struct store_spans store_find_period(struct store_view *view, const struct store_period *period,
                                     struct arena *arena);

#endif
