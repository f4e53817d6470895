/*
 * late: delays writing the rows of attribute indexes by up to a few thousand events.
 *
 * Index rows are sorted by the value of the attribute, and the values come in random order. So
 * inserting a single index row takes a search through the whole memtable. That is as much work as
 * inserting all other rows of a new order. Therefore index rows are collected, and written in
 * sorted order with the next census. The census is the number of orders in each state, and is
 * written after CENSUS_EVERY events (census.h), LATE_EVENT_BYTES of events or LATE_COMMITS_MAX
 * commits, or once the collected rows take LATE_BYTES. Until then, readers derive the missing index
 * rows from the events since the last census. After a restart, the rows are collected again from
 * these events.
 *
 * Deletions are not delayed, because the key of an index row may contain personal data. A delayed
 * deletion would be lost in a restart, and its row would stay forever. Or it would write an erased
 * value into a file again, after the files were cleaned (store/clean.h).
 *
 * One commit may change millions of rows, for example if retention removes 1,000 orders with many
 * indexed lists. Above LATE_BYTES_MAX, further changes go into a compact queue (overflow.h), which
 * is written in pieces right after the commit. In between, readers derive the missing rows as
 * usual, because the census comes with the last piece, and they ignore stale rows. If the node
 * stops in between, the next start finds and deletes the stale rows (repair.h).
 */
#ifndef STORE_LISTS_LATE_H
#define STORE_LISTS_LATE_H

#include "common/arena.h"
#include "store/index.h"

/* Collects the rows that were not written before the restart. If there are many, it writes some of
 * them and returns true. The caller must then call late_write_all(). */
bool late_open(struct store *store);
/* Reports whether the next commit may be slow, because it writes all collected rows. Thread:
 * state. */
bool late_due(const struct store *store);
/* Called before the open batch, which ends with event `seq`, is written. If a census is due, adds
 * it and the collected rows to the batch. If store->overflow is not empty afterwards, the caller
 * must call late_write_all() after the write. Thread: state. */
void late_commit(struct store *store, uint64_t seq);
/* Writes the collected rows, the overflow and a census. `seq` is the last event in the store. The
 * open batch must be empty. Thread: state. */
void late_write_all(struct store *store, uint64_t seq);

/* Returns an index by its number, which must exist. */
const struct machine_index *index_of(const struct store *store, uint16_t machine, uint16_t number);
/* Reports whether the order has the row with this key. Ignores the value and the time in `row`. */
bool index_has_key(const struct store *store, struct store_indexed row,
                   const struct order_record *record, struct bytes key);
/* Appends the keys (struct key) of an order's rows in the index that `row` names. */
void index_list_keys(const struct store *store, struct store_indexed row, struct bytes id,
                     const struct order_record *record, struct buf *keys_out);

/* The position of an order in an index, among all orders that have the same value of the
 * attribute. */
struct late_place {
    int64_t created_at;
    struct bytes id;
};
int late_compare(const struct late_place *a, const struct late_place *b);

struct late_places {
    struct late_place *list; /* Sorted. In the arena. */
    uint32_t count;
};
/* Finds the orders that have got the value `of->value` in this index since the last census. Some of
 * them may have lost the value again, or may already have an index row. Thread: the one that began
 * the view. */
struct late_places late_find(struct store_view *view, const struct store_indexed *of,
                             const struct machine_index *index, struct arena *arena);

#endif
