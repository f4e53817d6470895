/*
 * cut: finds the end of each message in a stream of bytes.
 *
 * MessagePack-RPC has no length prefix: a message ends where its outermost object ends. The cutter
 * only counts the objects that are still missing. Each token (a scalar, or the head of an array or
 * map) reduces the count by 1. An array of n elements then adds n, and a map of n pairs adds 2n. So
 * the cutter needs no stack, and it scans a message once, even if the bytes arrive one by one.
 *
 * A message must be an array. Anything else, such as a TLS hello, is rejected at its first byte.
 *
 * Thread: any, one at a time per cutter. Memory: none.
 */
#ifndef WIRE_CUT_H
#define WIRE_CUT_H

#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"

struct wire_cutter {
    size_t next;   /* Offset of the first incomplete token; 0 at the beginning of a message. */
    uint64_t owed; /* Objects that are still missing. */
    /* The maximum size of a message, set by the caller. 0 selects QO_MESSAGE_MAX. */
    size_t size_max;
};

enum wire_cut {
    WIRE_CUT_NEED_MORE,
    WIRE_CUT_MESSAGE,
    /* The message would exceed `size_max`, even if each missing object had only one byte. */
    WIRE_CUT_TOO_LARGE,
    WIRE_CUT_MALFORMED, /* Not an array, or a byte that MessagePack does not use (0xc1). */
};

/*
 * Looks for the end of the message that begins at available.data[0].
 *
 * Before the first message, all fields of `cutter` except `size_max` must be zero. The function
 * resets them after each message. Between calls the caller may move the bytes, but must not change
 * or remove those of an incomplete message. `available` may contain more than one message.
 * `message_size_out` is written on WIRE_CUT_MESSAGE only.
 *
 * After WIRE_CUT_TOO_LARGE or WIRE_CUT_MALFORMED the next message cannot be found. The caller
 * answers (wire_refuse_cut() in wire/request.h) and closes the connection.
 */
enum wire_cut wire_cut(struct wire_cutter *cutter, struct bytes available,
                       size_t *message_size_out);

#endif
