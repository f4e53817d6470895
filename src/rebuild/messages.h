/*
 * messages: the messages with which one member, the receiver, fetches a state (a checkpoint of the
 * store) from another, the sender. Members of different releases exchange them, so they never
 * change. Each begins with kind:u8 session:le64. A session is the transfer of one state; the
 * receiver chooses its number. The listing is the list of the state's files.
 *
 *   ASK      least:le64                          the state must include this entry of the log
 *   OFFER    index:le64 digest:16 listing:le32 start:bytes16
 *            the last entry in the state; the state's digest; the size of the listing; how the log
 *            continues after the state (consensus_describe_start())
 *   REFUSE   reason:u8                           also the answer to a READ of an unknown session
 *   READ     file:le32 offset:le64               file 0 is the listing; n is the n-th file in it
 *   PIECE    file:le32 offset:le64 and the bytes
 *   DONE                                         the receiver has all files
 *   AGAIN                                        an operator tells the receiver to fetch a state
 *
 *   listing  for each file name:bytes8 size:le64 mark:le32 (store/files.h)
 */
#ifndef REBUILD_MESSAGES_H
#define REBUILD_MESSAGES_H

#include "bounds.h"
#include "common/assert.h"
#include "common/bytes.h"
#include "common/limits.h"
#include "consensus/consensus.h"
#include "store/files.h"

enum rebuild_message {
    REBUILD_ASK = 1,
    REBUILD_OFFER = 2,
    REBUILD_REFUSE = 3,
    REBUILD_READ = 4,
    REBUILD_PIECE = 5,
    REBUILD_DONE = 6,
    REBUILD_AGAIN = 7,
};

/* X(name, number, text in the receiver's log) */
#define REBUILD_REFUSAL_MAP(X)                                                                     \
    X(REFUSED_BUSY, 1, "busy")         /* The sender serves another receiver. */                   \
    X(REFUSED_BEHIND, 2, "behind")     /* The sender's own state is too old. */                    \
    X(REFUSED_NOW, 3, "not now")       /* The members of the cluster are changing. */              \
    X(REFUSED_LOST, 4, "lost")         /* The sender has no such session (any more). */            \
    X(REFUSED_DISPUTED, 5, "disputed") /* No majority confirms the sender's digest. */             \
    X(REFUSED_DAMAGED, 6, "damaged")   /* Its store is damaged, and another member's is not. */

enum rebuild_refusal {
#define X(name, number, text) name = (number),
    REBUILD_REFUSAL_MAP(X)
#undef X
};

/* Appends the head of a message. */
static inline void
message_put_head(struct buf *message, enum rebuild_message kind, uint64_t session)
{
    buf_put_u8(message, (uint8_t)kind);
    buf_put_le64(message, session);
}

static inline struct buf
message_begin(enum rebuild_message kind, uint64_t session)
{
    struct buf message = {0};
    message_put_head(&message, kind, session);
    return message;
}

/* Sends the message and frees it. Returns false if it was not sent. Thread: the loop. */
bool message_send(struct consensus *consensus, uint32_t to, struct buf *message);

void listing_put(struct buf *listing, const struct store_file *file);
/* Returns false if the rest of the listing is invalid. */
bool listing_next(struct cursor *listing, struct store_file *file_out);

/* Returns the size of the piece that begins at `offset`. */
static inline uint64_t
piece_size(uint64_t file_size, uint64_t offset)
{
    QO_PRE(offset <= file_size);
    uint64_t left = file_size - offset;
    return left < PIECE_BYTES ? left : PIECE_BYTES;
}

#endif
