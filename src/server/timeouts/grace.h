/*
 * grace: computes the grace period after an outage, in which the leader fires no timeout. The
 * events that the outage has delayed, such as payments, can then arrive before their timeouts.
 *
 * An *outage* is a time of at least QO_OUTAGE_MS_MIN in which no leader could write. The grace
 * period is as long as the outage. It passes only while a leader can write, and the next leader
 * continues it. Further outages extend it, but only to `max_us` in total, so that timeouts fire
 * even if outages keep recurring.
 *
 * Thread: any; pure.
 */
#ifndef SERVER_TIMEOUTS_GRACE_H
#define SERVER_TIMEOUTS_GRACE_H

#include <stdbool.h>
#include <stdint.h>

/* The state of the last leader that was able to write. */
struct grace {
    uint64_t term;
    int64_t writable_us; /* The last moment at which it could write. */
    int64_t left_us;     /* The rest of the grace period at that moment. */
    int64_t spent_us;    /* The part of this period that had passed. */
};

/* Records that the leader of `term` can write at `now_us`. Returns the length of the outage that
 * has just ended, or 0. */
int64_t grace_advance(struct grace *grace, uint64_t term, int64_t now_us, int64_t max_us);

/* Adopts `other` if it is more recent. The term decides first: a leader that was suspended and
 * replaced mistakes its own absence for an outage. */
void grace_merge(struct grace *grace, const struct grace *other);

#endif
