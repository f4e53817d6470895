/*
 * log_pace: spreads the writes that prepare and clean segments over time.
 *
 * A disk serves writes in turn, so an append waits for the piece of zeros before it: about 5 ms for
 * 1 MiB of new blocks. While the log is in use, the zeros are therefore written in small pieces,
 * with pauses. This must not starve the log, so the pieces grow with the load: for each byte that
 * is appended, LOG_PACE_FACTOR bytes of zeros are written. A segment is thus ready before the log
 * has filled another one. If appends wait for a segment nevertheless, or if there are none, nothing
 * is gained by going slowly, and the zeros are written at full speed.
 *
 * Thread: the loop calls log_pace_appended() and log_pace_hurry(), the thread that writes the zeros
 * calls the functions below them. They share only atomic values and a semaphore.
 */
#ifndef CONSENSUS_LOG_LOG_PACE_H
#define CONSENSUS_LOG_LOG_PACE_H

#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Decision 0014 has the measurements. Without the load's share, the pace is about 12 MB/s. */
enum {
    LOG_PACE_PIECE_MIN = 32 * 1024,
    LOG_PACE_PIECE_MAX = 1024 * 1024,
    LOG_PACE_PAUSE_US = 2000,
    LOG_PACE_FACTOR = 2,
    LOG_PACE_IDLE_US = 100 * 1000, /* Without an append for this time, the log is not in use. */
};

struct log_pace {
    _Atomic(uint64_t) owed_bytes; /* The load's share of the next piece. */
    _Atomic(int64_t) appended_us; /* The time of the last append, or 0. */
    atomic_bool is_urgent;
    sem_t hurry; /* Ends a pause. */
};

void log_pace_init(struct log_pace *pace);
void log_pace_free(struct log_pace *pace);

/* Notes an append. `now_us` is from clock_monotonic_us(). */
void log_pace_appended(struct log_pace *pace, uint64_t bytes, int64_t now_us);

/* Makes all pieces large and ends the pauses, until the next append. */
void log_pace_hurry(struct log_pace *pace);

/* Called before the first piece of a new segment. The appends before it do not count. */
void log_pace_begin(struct log_pace *pace);

struct log_piece {
    uint64_t bytes;
    bool pauses; /* Call log_pace_pause() after writing it. */
};

struct log_piece log_pace_next(struct log_pace *pace, int64_t now_us);
void log_pace_pause(struct log_pace *pace);

#endif
