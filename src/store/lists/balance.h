/*
 * balance: finds the orders whose rows in an index on names may be stale, in linear time.
 *
 * An index is sorted by value, so checking each row against its order would read an order once for
 * each of its names. Instead, one pass over the orders adds the hashes of the keys that they should
 * have, and one over the index subtracts those that it has. Orders share a fixed number of sums. A
 * sum of 0 clears its orders. Late rows and concurrent changes only cause further suspects.
 *
 * Thread: any; blocks on disk.
 */
#ifndef STORE_LISTS_BALANCE_H
#define STORE_LISTS_BALANCE_H

#include "keys.h"
#include "store/store.h"

/* Zeroed at first. */
struct balance {
    struct key index; /* The prefix of the last row's index. */
    uint64_t *sums;   /* NULL unless that is an index on names. */
};

/* Returns false if the index row with this key is current. Call it for rows in their sequence,
 * because the first row of each index causes both passes. */
bool balance_suspects(struct balance *balance, struct store *store, struct bytes key);
void balance_free(struct balance *balance);

#endif
