/*
 * message: the encoding of libraft's messages. Little-endian; every field is aligned to its size;
 * `0*7` stands for seven zero bytes.
 *
 *   type:u8 0*7, then depending on the type
 *   AppendEntries          term prev_index prev_term commit: le64; count:le32 0*4;
 *                          count times: term:le64 size:le32 type:u8 0*3;
 *                          the entries one after the other, each padded to a multiple of 8
 *   AppendEntriesResult    term rejected last_index: le64
 *   RequestVote            term candidate last_index last_term: le64; disrupt pre_vote: u8 0*6
 *   RequestVoteResult      term: le64; granted pre_vote: u8 0*6
 *   TimeoutNow             term last_index last_term: le64
 * InstallSnapshot has no encoding, because members never send it (shim.h).
 *
 * Thread: any. No side effects.
 */
#ifndef CONSENSUS_LINKS_MESSAGE_H
#define CONSENSUS_LINKS_MESSAGE_H

#include <raft.h>
#include <stdbool.h>
#include <stddef.h>

#include "common/bytes.h"

/* Returns the size of the encoded message, 0 if it has no encoding, or SIZE_MAX if it is too large.
 */
size_t message_bytes(const struct raft_message *message);

/* Appends the encoded message, but without the data of its entries, which comes last. The caller
 * sends that data afterwards, unchanged. */
void message_put_head(const struct raft_message *message, struct buf *out);

/* Returns how many zeros follow an entry of this size. */
static inline size_t
message_padding(size_t entry_bytes)
{
    return (8 - entry_bytes % 8) % 8;
}

/* The results of message_decode(). */
enum message_reading {
    MESSAGE_BAD,  /* The input is not exactly one valid message. Nothing was allocated. */
    MESSAGE_GOOD, /* The message does not use the memory of the input. */
    MESSAGE_TOOK, /* The message now owns the memory of the input, which was passed as `batch`. */
};

/*
 * Decodes the message `whole`. The input is not trusted.
 *
 *   batch        NULL, or the block of memory from raft_malloc() that begins with `whole`. If it is
 *                NULL, the data of the entries is copied to a new block. Otherwise the entries
 *                point into `batch`, and a message with entries owns `batch` (MESSAGE_TOOK).
 *   message_out  set unless the result is MESSAGE_BAD, except for server_id and server_address. A
 *                message with entries owns two blocks: the array `entries`, and the data of all
 *                entries, to which the field `batch` of each entry points. The caller frees both
 *                with raft_free(), or with message_drop().
 */
enum message_reading message_decode(struct bytes whole, void *batch,
                                    struct raft_message *message_out);

/* Frees the memory of a decoded message that was not delivered. */
void message_drop(struct raft_message *message);

#endif
