/* See log_pace.h. Thread: as described there. */
#include "log_pace.h"

#include "common/clock.h"

void
log_pace_init(struct log_pace *pace)
{
    atomic_init(&pace->owed_bytes, 0);
    atomic_init(&pace->appended_us, 0);
    atomic_init(&pace->is_urgent, false);
    (void)sem_init(&pace->hurry, 0, 0);
}

void
log_pace_free(struct log_pace *pace)
{
    (void)sem_destroy(&pace->hurry);
}

void
log_pace_appended(struct log_pace *pace, uint64_t bytes, int64_t now_us)
{
    atomic_fetch_add(&pace->owed_bytes, bytes * LOG_PACE_FACTOR);
    atomic_store(&pace->appended_us, now_us);
    atomic_store(&pace->is_urgent, false);
}

void
log_pace_hurry(struct log_pace *pace)
{
    if (!atomic_exchange(&pace->is_urgent, true)) {
        (void)sem_post(&pace->hurry);
    }
}

void
log_pace_begin(struct log_pace *pace)
{
    atomic_store(&pace->owed_bytes, 0);
}

struct log_piece
log_pace_next(struct log_pace *pace, int64_t now_us)
{
    while (sem_trywait(&pace->hurry) == 0) { /* `is_urgent` says whether these still matter. */
    }
    uint64_t owed = atomic_exchange(&pace->owed_bytes, 0);
    int64_t appended_us = atomic_load(&pace->appended_us);
    bool is_idle = appended_us == 0 || now_us - appended_us > LOG_PACE_IDLE_US;
    if (is_idle || owed >= LOG_PACE_PIECE_MAX || atomic_load(&pace->is_urgent)) {
        return (struct log_piece){.bytes = LOG_PACE_PIECE_MAX, .pauses = false};
    }
    return (struct log_piece){.bytes = owed > LOG_PACE_PIECE_MIN ? owed : LOG_PACE_PIECE_MIN,
                              .pauses = true};
}

void
log_pace_pause(struct log_pace *pace)
{
    struct timespec until = clock_condition_until(clock_monotonic_us() + LOG_PACE_PAUSE_US);
    (void)sem_clockwait(&pace->hurry, CLOCK_MONOTONIC, &until);
}
