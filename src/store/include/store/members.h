/*
 * members: data about the cluster's members that Raft's configuration does not contain. This is the
 * new address of each member that has moved, and the highest id that was ever assigned, which is
 * needed because ids are never reused.
 *
 * Thread: the state thread, or any thread before the state thread starts.
 */
#ifndef STORE_MEMBERS_H
#define STORE_MEMBERS_H

#include <stdint.h>

#include "common/limits.h"
#include "store/store.h"

struct store_place {
    uint32_t id;
    char address[QO_ADDRESS_MAX + 1];
};

struct store_members {
    uint32_t last_id; /* The highest id that was given to a joining member, or 0. */
    uint32_t count;
    struct store_place moved[QO_MEMBERS_MAX]; /* Members with a new address, sorted by id. */
};

/* Adds `members`, as a single row, to the batch that the next store_commit() writes. */
void store_put_members(struct store *store, const struct store_members *members);
/* Reads the row as of the last store_commit(). */
void store_get_members(struct store *store, struct store_members *members_out);

#endif
