/*
 * grace: computes the grace period after an outage, in which the leader fires no timeout. The
 * events that the outage has delayed, such as payments, can then arrive before their timeouts.
 *
 * An *outage* is a gap of at least QO_OUTAGE_MS_MIN from the start of one successful probe
 * (outages.h) to the end of the next. Each outage is followed by a grace period of the same length,
 * up to `max_us`. The next leader continues it.
 *
 * Recurring outages could renew the grace period forever. So it is divided into *phases* with
 * GRACE_PHASE_FACTOR times `max_us` of working time each. The end of a phase releases the timeouts
 * that were due when it began. Later deadlines keep their grace.
 *
 * Times are on the cluster's clock, like deadlines. Thread: any; pure.
 */
#ifndef ENGINE_GRACE_H
#define ENGINE_GRACE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    GRACE_PHASE_FACTOR = 3, /* A phase outlasts two full grace periods. */
    /* A phase also ends after this many outages. If every commit is slow enough to be an outage,
     * there is no working time between them. */
    GRACE_PHASE_OUTAGES = 60,
};

/* The state after the last successful probe. */
struct grace {
    uint64_t term;
    int64_t probed_at; /* The start of that probe. */
    /* The same moment on this member's monotonic clock. Too late if the report was delayed. */
    int64_t probed_us;
    int64_t took_us;
    int64_t left_us; /* The rest of the grace period at its end. If 0, so are the next three. */
    int64_t phase_began_at, phase_us;
    int64_t released_until;
    bool is_estimate; /* `probed_at` is unknown, as in the file of release 0.5.0. */
};

struct grace_probe {
    uint64_t term;
    int64_t began_at, took_us;
    int64_t began_us; /* On the monotonic clock. */
};

/* Records a successful probe. Returns whether it ends an outage. */
bool grace_advance(struct grace *grace, struct grace_probe probe, int64_t max_us);

/* Returns the latest deadline whose timeout may fire. */
int64_t grace_horizon(const struct grace *grace);

/* Adopts `other` if it is more recent. The term decides first: a leader that was suspended and
 * replaced mistakes its own absence for an outage. Within a term, estimates rank last. */
void grace_merge(struct grace *grace, const struct grace *other);

#endif
