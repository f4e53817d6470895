/*
 * left: remembers which rows of state lists are stale, so that readers and the sweeper need not
 * read the records of their orders.
 *
 * The list of a state has a row for each order in this state. When the order leaves the state, its
 * row becomes stale, but stays until a background thread deletes it (sweep.h). There can be
 * millions of stale rows. A row is identified by the seq of the event with which the order entered
 * the state.
 *
 * A table in memory has one bit for each of the last LEFT_SEQS seqs, which is set when the row
 * becomes stale. A slot of the table holds the bits of LEFT_GROUP consecutive seqs, called a group.
 * It also holds the last seq of the latest commit (store_commit()) that set one of them. A reader
 * trusts the bits only if its view (its snapshot of the store) includes that seq. A commit without
 * events has the seq of the previous one, so a view may skip an order that retention has just
 * removed.
 *
 * After LEFT_SEQS events, a later group uses the slot. Then readers must read the record to find
 * out whether a row of the earlier group is stale. After a restart, all slots are empty.
 *
 * Thread: the state thread writes, all threads read.
 */
#ifndef STORE_LISTS_LEFT_H
#define STORE_LISTS_LEFT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "bounds.h"

enum { LEFT_GROUP = 16 };

struct left {
    /* The low LEFT_GROUP bits of a slot belong to the rows. The other bits are the commit's seq. */
    _Atomic uint64_t *slots;
    uint64_t opened_seq; /* Rows up to this seq may have become stale before the table existed. */
};

/* `seq` is the last seq in the store. */
void left_open(struct left *left, uint64_t seq);
void left_close(struct left *left);

/* Records that an order has left its state. It entered the state with event `entered_seq`, and left
 * it in the commit whose last event is `committed_seq`. Thread: state. */
void left_put(struct left *left, uint64_t entered_seq, uint64_t committed_seq);

/* Prefetches the memory that left_put() will change into the CPU's caches. */
void left_expect(const struct left *left, uint64_t entered_seq);

/* Reports whether the row with this seq is known to be stale in a view that ends with event
 * `view_seq`. */
bool left_known_stale(const struct left *left, uint64_t entered_seq, uint64_t view_seq);

/* Reports whether the table covers the row in that view, and has no record that it is stale.
 * left_put() runs after the commit, so a row that has just become stale may still be reported as
 * valid. Use the result only to keep a row. */
bool left_known_valid(const struct left *left, uint64_t entered_seq, uint64_t view_seq);

#endif
