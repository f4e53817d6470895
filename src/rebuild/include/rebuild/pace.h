/* pace: limits the rate at which a checkpoint is transferred. Its files are read and requested in
 * pieces of QO_REBUILD_PIECE_BYTES. Thread: any; pure. */
#ifndef REBUILD_PACE_H
#define REBUILD_PACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/limits.h"

/* Returns the interval between two pieces at this rate. If the rate is 0, returns 0, and the caller
 * uses its default rate. */
static inline uint64_t
pace_piece_ms(uint64_t bytes_per_s)
{
    return bytes_per_s == 0 ? 0 : 1000ull * QO_REBUILD_PIECE_BYTES / bytes_per_s;
}

/* Reports whether another piece is due. `piece_ms` is the interval between two pieces. `*last_ms`
 * is the time at which the last piece was due. If the function returns true, it advances this time.
 * Several pieces may become due within one tick (QO_TICK_MS); each call allows one of them. After a
 * pause, only the pieces of one tick are allowed, not all that were due during the pause. */
static inline bool
pace_allows(uint64_t *last_ms, uint64_t piece_ms, uint64_t now_ms)
{
    uint64_t left_ms = piece_ms < QO_TICK_MS ? QO_TICK_MS - piece_ms : 0;
    uint64_t past_ms = now_ms - *last_ms;
    if (past_ms < piece_ms) {
        return false;
    }
    bool paused = past_ms > 2ull * QO_TICK_MS && past_ms > piece_ms + QO_TICK_MS;
    *last_ms = paused ? now_ms - left_ms : *last_ms + piece_ms;
    return true;
}

#endif
