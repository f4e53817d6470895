/*
 * lease: the stay of an order in the state that `order take --exec` has moved it to. The lease
 * survives the heartbeat, and events of other clients that neither change the state nor edit
 * an attribute. Each event of the worker expects the last version that is known to belong to the
 * stay. After a conflict, the history shows whether the stay lasts.
 *
 * Thread: main.
 */
#ifndef CTL_QUEUE_LEASE_H
#define CTL_QUEUE_LEASE_H

#include "ctl.h"
#include "queue/job.h"

/* Times are those of clock_monotonic_us(), or INT64_MAX for never. */
struct lease {
    struct ctl *ctl;
    const struct qo_order *order; /* The result of the take. */
    struct job *job;
    /* A restored cluster reuses versions, so there `expect_version` could match the take of another
     * worker. 0 until a restored cluster has named its epoch. */
    uint64_t epoch;
    uint64_t version;
    /* The order as it was last read, for the report of a loss. */
    uint64_t seen_version;
    char seen_state[QO_NAME_MAX + 1];
    int64_t taken_us;
    int64_t expires_us; /* The present deadline of the order. */
    bool is_in_outage;
    bool is_lost;
    bool is_blind;       /* The principal does not have the right `read`. */
    char request_id[33]; /* Of the event in progress. */
};

/* Call this right after the take. `order` and `job` must outlive the lease. */
void lease_begin(struct lease *lease, struct ctl *ctl, const struct qo_order *order,
                 struct job *job);

/* Sends the heartbeats and watches the deadline, until the program ends or the lease is lost. */
void lease_keep(struct lease *lease);

/* Sends an event, and repeats it during an outage, even past the deadline. If the lease is lost
 * first, returns the last failure, or NULL if the event was never sent. The caller frees the
 * result. */
struct qo_result *lease_send(struct lease *lease, const char *event, const char *reason,
                             const struct qo_attributes *attributes);

#endif
