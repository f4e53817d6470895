/*
 * attempts: finds the consecutive failed attempts at the end of an order's history.
 *
 * An *attempt* is a stay in a *working state*, which a client's event has entered from a queue. It
 * has failed if it ended with the workers' failure event or with a timeout. Other timeouts, such as
 * the end of a backoff state, are skipped. Any other transition ends the series.
 *
 * Unless the user names the failure event, it is the working state's timeout event, or any event
 * with a reason that leads back to the queue as that timeout does, directly or through backoff
 * states. The web UI has the same rule (failing.js).
 *
 * Definitions do not mark queues, so two rules exclude the timeouts of ordinary flows. A failure
 * must be able to lead back to the queue, unless the user has named its event. And a series of
 * timeout events without a client's reason counts only if `order.take` has started an attempt.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_ATTEMPTS_H
#define CTL_ORDERS_ATTEMPTS_H

#include "common/limits.h"
#include "machine/machine.h"
#include "quorder.h"

/* The lowest version of a failing order: its creation, a take and the failure. */
enum { ATTEMPTS_VERSION_MIN = 3 };

/* A copy of an event that has changed the state. It outlives its page of the history. */
struct state_change {
    char event[QO_NAME_MAX + 1], to[QO_NAME_MAX + 1], reason[QO_REASON_MAX + 1];
    uint64_t machine_version;
    int64_t at_us;
    bool is_timeout;
};

/* To start, set the first three fields and zero the rest. */
struct attempts {
    const struct machine *latest; /* Linked to its earlier versions. */
    const char *failed;           /* The failure event, or NULL. */
    bool has_ended;               /* The order is in a final state. */

    bool is_failing;   /* The next four fields are valid only if this is set. */
    bool is_truncated; /* A limit was reached, so there may be earlier failures. */
    uint32_t count;    /* Includes an attempt in progress. */
    int64_t first_failure_us;
    struct state_change last_failure;

    uint32_t events, changes, failures;
    char working_state[QO_NAME_MAX + 1];
    struct state_change exit; /* Ends a stay whose start has not been read yet. */
    bool has_exit, is_done;
};

/* Adds the next event, from the newest to the oldest. Returns whether older events are needed. */
bool attempts_add(struct attempts *attempts, const struct qo_event *event);

/* Returns the reason of the last failure: "timeout" for an expired lease, or "" if it has none. */
const char *attempts_last_reason(const struct attempts *attempts);

/* Reports whether a state can have failing orders. A final state must be one for dead letters. */
bool attempts_may_fail_in(const struct machine *machine, uint16_t state, const char *failed);
/* Reports whether a state is in a retry loop, or is one in which such a loop gives up. */
bool attempts_is_retry_state(const struct machine *machine, uint16_t state);

#endif
