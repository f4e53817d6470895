/* decoding: decodes requests in the same way as a node, for a given feature level of the cluster
 * (common/level.h). The requests are written in the notation of notation.h. */
#ifndef WIRE_DECODING_H
#define WIRE_DECODING_H

#include "common/arena.h"
#include "common/level.h"
#include "notation.h"
#include "wire/request.h"

static struct wire_decoder decoder;
static struct arena arena;
static struct buf message;

/* Decodes a request. The strings of the previous one become invalid. */
static inline bool
decode(const char *text, struct wire_request *request, struct wire_refusal *refusal)
{
    buf_clear(&message);
    notation_put(&message, text);
    arena_reset(&arena);
    return wire_decode_request(&decoder, buf_bytes(&message), &arena, request, refusal);
}

static inline struct wire_request
decode_valid(const char *text)
{
    struct wire_request request;
    struct wire_refusal refusal;
    if (!decode(text, &request, &refusal)) {
        fail_msg("%s: rejected: %.*s", text, BYTES_FORMAT(refusal.failure.message));
    }
    return request;
}

static inline int
at_newest_level(void **state)
{
    (void)state;
    decoder.level = LEVEL_NEWEST;
    return 0;
}

static inline int
free_all(void **state)
{
    (void)state;
    wire_decoder_free(&decoder);
    arena_free(&arena);
    buf_free(&message);
    return 0;
}

#endif
