/*
 * late: delays writing the rows of attribute indexes by up to a few thousand events.
 *
 * Index rows are sorted by the value of the attribute, and the values come in random order. So
 * inserting a single index row takes a search through the whole memtable. That is as much work as
 * inserting all other rows of a new order. Therefore index rows are collected, and written in
 * sorted order with the next census. The census is the number of orders in each state, and is
 * written once every CENSUS_EVERY events (census.h). Until then, readers derive the missing index
 * rows from the events since the last census. After a restart, the rows are collected again from
 * these events.
 *
 * Deletions are not delayed, because the key of an index row may contain personal data. A delayed
 * deletion would be lost in a restart, and its row would stay forever. Or it would write an erased
 * value into a file again, after the files were cleaned (store/clean.h).
 */
#ifndef STORE_LISTS_LATE_H
#define STORE_LISTS_LATE_H

#include "common/arena.h"
#include "store/index.h"

/* Collects the rows that were not written before the restart. Call it before census_open(), which
 * may produce a new census that must be written together with these rows. */
void late_open(struct store *store);
/* Reports whether rows have been collected and a census is due with the next event. The commit of
 * that event may then be slow, because it writes all these rows. Thread: state. */
bool late_due(const struct store *store);
/* Called before a batch is written. `counted` is true if the batch contains a census. Only then
 * does this function add the collected rows to the batch. Thread: state. */
void late_commit(struct store *store, bool counted);

/* Returns an index by its number, which must exist. */
const struct machine_index *index_of(const struct store *store, uint16_t machine, uint16_t number);
/* Reports whether the order has the row with this key. Ignores the value and the time in `row`. */
bool index_has_key(const struct store *store, struct store_indexed row,
                   const struct order_record *record, struct bytes key);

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
