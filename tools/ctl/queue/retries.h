/*
 * retries: the backoff schedule of `order take --exec`, and the retries that it still expects.
 *
 * The leader applies the schedule, so a queue looks empty while its orders are in backoff. Scripts
 * rely on --wait to drain a queue, so the worker tracks the orders that it has returned itself.
 *
 * Thread: main. Times are those of clock_monotonic_us().
 */
#ifndef CTL_QUEUE_RETRIES_H
#define CTL_QUEUE_RETRIES_H

#include "ctl.h"

enum { RETRIES_PENDING_MAX = 10000 }; /* Further orders share one entry. */

struct retries {
    json_t *schedule; /* The value of `retry_ms`. */
    json_t *pending;  /* Maps order ids to the end of their backoff. */
};

/* Returns false after printing that --retry is invalid. Close `retries` in both cases. */
bool retries_open(struct retries *retries, const struct ctl *ctl);
void retries_close(struct retries *retries);

bool retries_have_backoff(const struct retries *retries);

/* Records that --failed has returned an order directly to the queue. */
void retries_expect(struct retries *retries, const char *id, uint32_t attempt, int64_t now_us);
void retries_forget(struct retries *retries, const char *id);
/* Drops the retries that an empty take, sent at `sent_us`, would have received. Returns the time at
 * which the last remaining one is due, or 0 if none remains. */
int64_t retries_expire(struct retries *retries, int64_t sent_us);

#endif
