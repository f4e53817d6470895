/*
 * index: finds the orders of a machine by the value of an indexed attribute, in order of creation.
 *
 * An order has an index row for each value of its indexed attributes (machine/match.h), regardless
 * of its state and of the machine version that it uses. A row may be stale: the order no longer has
 * the value (src/store/lists/index.c). So readers also check the order's record.
 *
 * Thread: see each function.
 */
#ifndef STORE_INDEX_H
#define STORE_INDEX_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "store/sieve.h"
#include "store/store.h"

/* An index row. `machine` and `attribute` are numbers from store/registry.h, and `value` is
 * MessagePack in the canonical encoding, in which equal values have equal bytes. */
struct store_indexed {
    uint16_t machine, attribute;
    struct bytes value;
    int64_t created_at; /* When the order was created. */
    struct bytes id;
};

/* Put or delete a row. Readers see the change after the next commit, even if a new row is
 * written later (src/store/lists/late.h). Thread: state. */
void store_put_indexed(struct store *store, const struct store_indexed *row);
void store_delete_indexed(struct store *store, const struct store_indexed *row);
/* Deletes all index rows of the order. */
void store_delete_indexes(struct store *store, const struct definition *definition, struct bytes id,
                          const struct order_record *record);

/* Finds the orders whose attribute has the value `from->value`. The search starts after the order
 * that `from->created_at` and `from->id` identify. If the id is BYTES_NONE, the search begins with
 * the first order. Each result of store_matches_next() is valid until its next call. Thread: the
 * one that began the view. */
struct store_matches;
struct store_matches *store_matches_begin(struct store_view *view, const struct store_indexed *from,
                                          bool descending);
/* Finds the next order. `*looks` is the number of rows that may still be read, and each row reduces
 * it by one. Returns false if there are no more orders, or if `*looks` is 0. */
bool store_matches_next(struct store_matches *matches, uint32_t *looks, struct bytes *id_out,
                        struct bytes *record_out);
/* From now on, skips the orders that do not pass the sieve, which is borrowed. They cost no look,
 * but store_matches_next() returns false once STORE_SIEVE_ROWS_MAX were skipped. */
void store_matches_narrow(struct store_matches *matches, const struct store_sieve *sieve);
/* Sets `place_out` to the last row that was read, so that another search can continue after it.
 * Returns false if there are no more rows. */
bool store_matches_place(const struct store_matches *matches, struct store_indexed *place_out);
void store_matches_end(struct store_matches *matches);

/* Reports whether the index contains all orders. If a machine with orders gets a new index, the
 * index is filled in the background. */
bool store_index_complete(struct store_view *view, uint16_t machine, uint16_t attribute);
/* The indexes that are still being filled, and the number of seqs that they have yet to scan. */
struct store_index_builds {
    uint64_t count, backlog;
};
struct store_index_builds store_index_builds(struct store_view *view);
/* Continues to fill new indexes. To find the existing orders, it scans the machine's state lists.
 * Below FEATURE_INDEX_FROM_LISTS, it scans the events of all machines instead, unless old ones were
 * removed. One call reads at most `events_max` events or orders, and writes about that many rows at
 * most. Returns false if all indexes were complete already.
 * Thread: any, one at a time; the state thread may write meanwhile. */
bool store_fill_indexes(struct store *store, uint32_t events_max);

#endif
