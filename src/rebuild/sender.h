/*
 * sender: sends this member's state to another member. It answers the receiver's messages
 * (messages.h) with data from a checkpoint (rebuild/outgoing.h). It serves one receiver at a time.
 * Thread: the loop.
 */
#ifndef REBUILD_SENDER_H
#define REBUILD_SENDER_H

#include "messages.h"
#include "rebuild/outgoing.h"

struct sender {
    struct consensus *consensus;
    struct outgoing outgoing;
    /* The receiver's member id, and the number that the receiver has chosen for this transfer.
     * Valid while outgoing_is_used(). */
    uint32_t to;
    uint64_t session;
    /* The state must include the log up to at least this index. */
    uint64_t least;
    bool fetching; /* The receiver has begun to fetch this checkpoint. */
    struct buf listing;
};

void sender_open(struct sender *sender, struct consensus *consensus, struct store *store);

/* These three functions handle REBUILD_ASK, REBUILD_READ and REBUILD_DONE from a member. */
void sender_asked(struct sender *sender, uint32_t from, uint64_t session, struct cursor *rest);
void sender_read(struct sender *sender, uint32_t from, uint64_t session, struct cursor *rest);
void sender_done(struct sender *sender, uint32_t from, uint64_t session);

void sender_tick(struct sender *sender);

#endif
