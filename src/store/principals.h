/*
 * principals: the in-memory table of principals, the clients that access control knows by name. It
 * is used by the functions of include/store/principals.h. Thread: the state thread writes; others
 * read `items` and `count` under the lock.
 */
#ifndef STORE_PRINCIPALS_TABLE_H
#define STORE_PRINCIPALS_TABLE_H

#include <pthread.h>
#include <stdatomic.h>

#include "store/principals.h"

struct held;

struct principals {
    pthread_mutex_t lock;
    _Atomic bool on;          /* Whether access control is on. */
    _Atomic uint64_t changes; /* The number of changes since the store was opened. */
    uint32_t count;
    struct held **items; /* Room for QO_PRINCIPALS_MAX, sorted by name. */
};

/* Loads the table from the store's rows. Thread: the one that calls store_open(). */
void principals_open(struct store *store);
void principals_close(struct store *store);

#endif
