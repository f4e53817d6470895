/* See queues/event_times.h. Thread: any. */
#include "queues/event_times.h"

#include <pthread.h>

#include "common/bytes.h"
#include "common/limits.h"

/* Ticks with new events: enough for the default schedule. Older events get the oldest time. */
enum { SAMPLES_MAX = 1 << 16 };

struct event_times {
    pthread_mutex_t lock;
    uint64_t newest;
    struct sample {
        uint64_t seq;
        int64_t until_us; /* No later event existed at this time. */
    } ring[SAMPLES_MAX];
};

struct event_times *
event_times_new(int64_t now_us)
{
    struct event_times *times = mem_zalloc(sizeof *times);
    pthread_mutex_init(&times->lock, NULL);
    times->ring[0].until_us = now_us;
    return times;
}

void
event_times_note(struct event_times *times, uint64_t seq, int64_t now_us)
{
    pthread_mutex_lock(&times->lock);
    times->newest += times->ring[times->newest % SAMPLES_MAX].seq != seq;
    times->ring[times->newest % SAMPLES_MAX] = (struct sample){seq, now_us};
    pthread_mutex_unlock(&times->lock);
}

int64_t
event_times_find(struct event_times *times, uint64_t seq)
{
    pthread_mutex_lock(&times->lock);
    uint64_t high = times->newest;
    uint64_t low = high < SAMPLES_MAX ? 0 : high - SAMPLES_MAX + 1;
    while (low < high) {
        uint64_t middle = high - (high - low) / 2;
        if (times->ring[middle % SAMPLES_MAX].seq < seq) {
            low = middle;
        } else {
            high = middle - 1;
        }
    }
    int64_t before_us = times->ring[low % SAMPLES_MAX].until_us;
    pthread_mutex_unlock(&times->lock);
    return before_us + QO_TICK_MS * INT64_C(1000);
}
