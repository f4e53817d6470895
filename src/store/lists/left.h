/*
 * left: remembers which rows of state lists have become stale recently, so that readers can skip
 * them without reading the records of their orders.
 *
 * The list of a state has a row for each order in this state. When the order leaves the state, its
 * row becomes stale, but stays until a background thread deletes it (sweep.h). There can be a
 * hundred thousand stale rows. A row is identified by the seq of the event with which the order
 * entered the state. A table in memory has a slot for each of the last LEFT_SLOTS seqs. When an
 * order leaves a state, the slot of its row is set to the seq of the last event in that commit
 * (store_commit()). A reader skips the row if its view (its snapshot of the store) includes this
 * commit.
 *
 * After LEFT_SLOTS events, another seq uses the slot. Then readers must read the record to find out
 * whether the earlier row is stale. After a restart, all slots are empty.
 *
 * Thread: the state thread writes, all threads read.
 */
#ifndef STORE_LISTS_LEFT_H
#define STORE_LISTS_LEFT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "bounds.h"

struct left {
    /* LEFT_SLOTS slots. Each has the last seq of a commit, or 0 if it was never used. */
    _Atomic uint64_t *commits;
};

void left_open(struct left *left);
void left_close(struct left *left);

/* Records that an order has left its state. It entered the state with event `entered_seq`, and left
 * it in the commit whose last event is `committed_seq`. Thread: state. */
static inline void
left_put(struct left *left, uint64_t entered_seq, uint64_t committed_seq)
{
    if (committed_seq - entered_seq < LEFT_SLOTS) {
        atomic_store_explicit(&left->commits[entered_seq % LEFT_SLOTS], committed_seq,
                              memory_order_relaxed);
    }
}

/* Reports whether the row with this seq is known to be stale in a view that ends with event
 * `view_seq`. */
static inline bool
left_before(const struct left *left, uint64_t entered_seq, uint64_t view_seq)
{
    uint64_t committed_seq =
        atomic_load_explicit(&left->commits[entered_seq % LEFT_SLOTS], memory_order_relaxed);
    return committed_seq > entered_seq && committed_seq - entered_seq < LEFT_SLOTS &&
           committed_seq <= view_seq;
}

#endif
