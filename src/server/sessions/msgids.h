/*
 * msgids: a hash set of the message ids of a session's pending requests. The set grows as needed.
 * Thread: loop.
 */
#ifndef SERVER_SESSIONS_MSGIDS_H
#define SERVER_SESSIONS_MSGIDS_H

#include <stdbool.h>
#include <stdint.h>

struct msgids {
    uint64_t *slots;   /* Each holds msgid + 1, or 0 if it is free (common/probing.h). */
    uint32_t capacity; /* A power of two, at least twice `count`. */
    uint32_t count;
};

/* Returns false if the id is in the set already. A zeroed struct is an empty set. */
bool msgids_add(struct msgids *msgids, uint32_t msgid);
bool msgids_have(const struct msgids *msgids, uint32_t msgid);
/* Removes an id, which must be in the set (asserted). */
void msgids_remove(struct msgids *msgids, uint32_t msgid);
void msgids_free(struct msgids *msgids);

#endif
