/* steps: writes and reads consecutive little-endian numbers in a buffer. step_put*() returns the
 * position after the written bytes, and step_get*() advances `*at`. The caller ensures that the
 * buffer is large enough. Thread: any; pure.
 */
#ifndef STORE_STEPS_H
#define STORE_STEPS_H

#include "common/bytes.h"

#define STEP_LE(bits)                                                                              \
    static inline uint8_t *step_put##bits(uint8_t *at, uint##bits##_t value)                       \
    {                                                                                              \
        put_le##bits(at, value);                                                                   \
        return at + sizeof value;                                                                  \
    }                                                                                              \
    static inline uint##bits##_t step_get##bits(const uint8_t **at)                                \
    {                                                                                              \
        uint##bits##_t value = get_le##bits(*at);                                                  \
        *at += sizeof value;                                                                       \
        return value;                                                                              \
    }
STEP_LE(16)
STEP_LE(32)
STEP_LE(64)
#undef STEP_LE

static inline uint8_t *
step_put(uint8_t *at, const void *data, size_t size)
{
    if (size > 0) {
        memcpy(at, data, size);
    }
    return at + size;
}

#endif
