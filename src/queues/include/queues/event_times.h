/*
 * event_times: the real times of recent events, on a test node with a manual clock. Backoff also
 * ends by real time there, or a test that never advances the clock would wait forever.
 *
 * Thread: any.
 */
#ifndef QUEUES_EVENT_TIMES_H
#define QUEUES_EVENT_TIMES_H

#include <stdint.h>

struct event_times;

/* The caller frees the result with mem_free(). */
struct event_times *event_times_new(int64_t now_us);
/* Records that `seq` is the last event at this time. Call it every QO_TICK_MS. */
void event_times_note(struct event_times *times, uint64_t seq, int64_t now_us);
int64_t event_times_find(struct event_times *times, uint64_t seq);

#endif
