/*
 * bounds: sizes and timeouts of a rebuild, in which one member copies the state of another.
 * common/limits.h explains the values.
 *
 * The simulator (tests/simulation) compiles this module with small values (QO_SMALL_BOUNDS). The
 * state of a simulated member has only a few tens of kilobytes, and copying it should still take
 * many steps.
 */
#ifndef REBUILD_BOUNDS_H
#define REBUILD_BOUNDS_H

#include "common/limits.h"

#ifndef QO_SMALL_BOUNDS
enum {
    PIECE_BYTES = QO_REBUILD_PIECE_BYTES,
    PIECE_MS = QO_REBUILD_PIECE_MS,
    ANSWER_MS = QO_REBUILD_ANSWER_MS,
    PAUSE_MS = QO_REBUILD_PUT_OFF_MS,
    IDLE_MS = QO_REBUILD_SILENCE_MS,
    ROUND_MS = QO_REBUILD_ROUND_MS,
};
#else
enum {
    PIECE_BYTES = 4096,
    PIECE_MS = 300,
    ANSWER_MS = 1000,
    PAUSE_MS = 2000,
    IDLE_MS = 3000,
    ROUND_MS = 1000,
};
#endif

/* Fetched files are removed if the leader has not asked for a rebuild for this time. */
enum { UNUSED_MS = 2 * PAUSE_MS };

/* The longest wait for a sender whose files the receiver has: ten minutes, enough for a reboot. */
enum { SENDER_WAIT_MS_MAX = 10 * IDLE_MS };
/* The receiver stops waiting for a sender after this many of its transfers have failed. */
enum { SENDER_FAILURES_MAX = 3 };

#endif
