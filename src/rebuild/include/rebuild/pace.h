/* pace: limits the rate at which a checkpoint is transferred. Its files are read and requested in
 * pieces of QO_REBUILD_PIECE_BYTES. Thread: any; pure. */
#ifndef REBUILD_PACE_H
#define REBUILD_PACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/limits.h"

enum { PACE_TICK_US = QO_TICK_MS * 1000 };

/* Returns the interval between two pieces at this rate. A rate of 0 selects one piece per tick. */
static inline uint64_t
pace_piece_us(uint64_t bytes_per_s)
{
    return bytes_per_s == 0 ? PACE_TICK_US : 1000000ull * QO_REBUILD_PIECE_BYTES / bytes_per_s;
}

/* Reports whether another piece is due. `piece_us` is the interval between two pieces. `*last_us`
 * is the time at which the last piece was due. If the function returns true, it advances this time.
 * Several pieces may become due within one tick (QO_TICK_MS); each call allows one of them. After a
 * pause, only the pieces of one tick are allowed, not all that were due during the pause. */
static inline bool
pace_allows(uint64_t *last_us, uint64_t piece_us, uint64_t now_ms)
{
    uint64_t left_us = piece_us < PACE_TICK_US ? PACE_TICK_US - piece_us : 0;
    uint64_t now_us = now_ms * 1000, past_us = now_us - *last_us;
    if (past_us < piece_us) {
        return false;
    }
    bool paused = past_us > 2ull * PACE_TICK_US && past_us > piece_us + PACE_TICK_US;
    *last_us = paused ? now_us - left_us : *last_us + piece_us;
    return true;
}

#endif
