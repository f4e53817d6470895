/*
 * overflow: a compact queue of the puts and deletions of index rows that do not fit into one write.
 *
 * A string of two bytes in an indexed list causes a row of up to 180 bytes, because each key
 * repeats the creation time and the id of the order. Successive rows belong to the same order, so
 * the queue omits the end of a key if it equals the end of the previous key.
 *
 * Thread: state.
 */
#ifndef STORE_LISTS_OVERFLOW_H
#define STORE_LISTS_OVERFLOW_H

#include "batch.h"

struct overflow {
    struct buf rows;        /* (kind:u8 shared:u8 rest_of_key:bytes8)* */
    size_t taken;           /* Bytes of `rows` that overflow_take() has read. */
    struct key last_added;  /* The key of the last row. */
    struct key last_taken;  /* The key of the row before `taken`. */
    size_t puts, deletions; /* Rows in the queue. */
};

void overflow_add(struct overflow *overflow, enum batch_kind kind, const struct key *key);
/* Removes the oldest row, which must exist. Frees the queue's memory with the last row. */
enum batch_kind overflow_take(struct overflow *overflow, struct key *key_out);

static inline bool
overflow_empty(const struct overflow *overflow)
{
    return overflow->rows.size == 0;
}

#endif
