/* See lease.h. Thread: main. */
#include "queue/lease.h"

#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "client/guide.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "queue/outage.h"
#include "queue/signals.h"

#define NEVER INT64_MAX

enum {
    FIRST_EPOCH = 1,
    HEARTBEAT_US_MIN = 100000,
    GRACE_US = 3000000,   /* How long a running job outlasts its deadline during an outage. */
    CALL_US_MIN = 500000, /* The time limit of a call that starts just before the deadline. */
    /* The intervals between reads while the timeout is overdue, for example if it is paused. */
    POLL_US_MIN = 100000,
    POLL_US_MAX = 1000000,
};

static int64_t
later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t
earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void
lose_lease(struct lease *lease, const char *reason)
{
    if (!lease->is_lost) {
        fprintf(stderr, "quorderctl: order '%s': the lease is lost: %s.\n", lease->order->id,
                reason);
    }
    lease->is_lost = true;
}

/* Returns the time from the take to a deadline. The cluster's clock differs from this host's, so
 * only such differences are used. */
static int64_t
time_to_deadline(const struct lease *lease, const struct qo_order *order)
{
    return order->deadline_at_us - lease->order->updated_at_us;
}

/* Notes the deadline of `order`, counted from `since_us`. */
static void
note_deadline(struct lease *lease, const struct qo_order *order, int64_t since_us)
{
    int64_t now_us = clock_monotonic_us();
    int64_t at_us =
        order->deadline_event == NULL ? NEVER : since_us + time_to_deadline(lease, order);
    lease->expires_us =
        at_us > now_us ? at_us : now_us + later(POLL_US_MIN, earlier(POLL_US_MAX, now_us - at_us));
}

static void
note_order(struct lease *lease, const struct qo_order *order)
{
    lease->seen_version = order->version;
    (void)snprintf(lease->seen_state, sizeof lease->seen_state, "%s", order->state);
    note_deadline(lease, order, lease->taken_us);
}

/* Returns the epoch of the take. If the client's last hello came before the cluster's first entry,
 * it had at most FIRST_EPOCH, so this function asks again. */
static uint64_t
find_epoch(struct ctl *ctl)
{
    uint64_t epoch = guide_epoch();
    struct qo_request request = {.method = QO_METHOD_HELLO};
    struct qo_result *result = epoch <= FIRST_EPOCH ? ctl_look_up(ctl, &request) : NULL;
    if (result != NULL && qo_result_hello(result)->epoch > epoch) {
        epoch = qo_result_hello(result)->epoch;
    }
    qo_result_free(result);
    return epoch;
}

void
lease_begin(struct lease *lease, struct ctl *ctl, const struct qo_order *order, struct job *job)
{
    int64_t taken_us = clock_monotonic_us();
    *lease = (struct lease){.ctl = ctl,
                            .order = order,
                            .job = job,
                            .epoch = find_epoch(ctl),
                            .version = order->version,
                            .taken_us = taken_us};
    note_order(lease, order);
}

/* -- Calls ----------------------------------------------------------------------------------- */

/* Makes one call that ends at about `end_us`. Ends the lease if the cluster was restored. */
static struct qo_result *
call_until(struct lease *lease, struct qo_request *request, int64_t end_us)
{
    struct ctl *ctl = lease->ctl;
    uint32_t timeout_ms = ctl->timeout_ms;
    int64_t start_us = clock_monotonic_us();
    ctl->timeout_ms = (uint32_t)earlier(timeout_ms, later(CALL_US_MIN, end_us - start_us) / 1000);
    guide_require_epoch(lease->epoch);
    struct qo_result *result = ctl_call(ctl, request);
    guide_require_epoch(0);
    ctl->timeout_ms = timeout_ms;
    if (lease->epoch == 0) {
        lease->epoch = guide_epoch();
    }
    if (lease->epoch < guide_epoch()) {
        lose_lease(lease, "the cluster was restored");
    } else if (outage_is_cause(ctl, result) && !lease->is_in_outage) {
        lease->is_in_outage = true;
        outage_report_start(result);
    }
    return result;
}

/* Returns false if a call has a final result. Otherwise pauses, and returns whether to repeat the
 * call. Signals end the repeats only after the program has ended, and --wait never does. */
static bool
awaits_cluster(struct lease *lease, const struct qo_result *result, int64_t end_us)
{
    if (lease->is_lost) {
        return false;
    }
    if (!outage_is_cause(lease->ctl, result)) {
        if (lease->is_in_outage) {
            outage_report_end();
        }
        lease->is_in_outage = false;
        return false;
    }
    if (job_wait(lease->job, 0) && signals_are_urgent()) {
        lose_lease(lease, "the worker has stopped waiting for the cluster");
        return false;
    }
    int64_t pause_us = earlier(OUTAGE_PAUSE_MS * INT64_C(1000), end_us - clock_monotonic_us());
    (void)nanosleep(&(struct timespec){.tv_nsec = later(0, pause_us) * 1000}, NULL);
    return true;
}

/* -- Reading --------------------------------------------------------------------------------- */

/* Reports whether to wait for the cluster beyond the deadline. A finished result is safe to send at
 * any time, because the cluster decides by version. */
static bool
keeps_result(const struct lease *lease)
{
    const struct ctl *ctl = lease->ctl;
    return job_wait(lease->job, 0) && !signals_arrived() &&
           (!ctl->given[KEY_WAIT] ||
            (uint64_t)(clock_monotonic_us() - lease->job->ended_us) / 1000 < ctl->wait_ms);
}

/* Repeats a read until `end_us`, or longer for a finished job. Returns NULL if the lease is lost,
 * or if it has become blind. */
static struct qo_result *
read_until(struct lease *lease, struct qo_request *request, int64_t end_us)
{
    struct qo_result *result = call_until(lease, request, end_us);
    while (awaits_cluster(lease, result, end_us)) {
        if (clock_monotonic_us() >= end_us) {
            if (!keeps_result(lease)) {
                break;
            }
            end_us = clock_monotonic_us() + GRACE_US;
        }
        qo_result_free(result);
        result = call_until(lease, request, end_us);
    }
    enum qo_code code = qo_result_code(result);
    lease->is_blind = code == QO_CODE_FORBIDDEN;
    if (code != QO_CODE_OK && !lease->is_blind) {
        lose_lease(lease, code == QO_CODE_NOT_FOUND ? "the order no longer exists"
                                                    : "the order cannot be read in time");
    }
    if (code != QO_CODE_OK || lease->is_lost) {
        qo_result_free(result);
        return NULL;
    }
    return result;
}

/* Judges the next event of the history. Returns whether to continue with the following one. */
static bool
follow_event(struct lease *lease, const struct qo_event *event)
{
    struct qo_value keeps_values = {0};
    (void)qo_event_value(event, "keeps_values", &keeps_values);
    if (event->version != lease->version + 1) {
        lose_lease(lease, "the history of the order is incomplete");
    } else if (event->request_id != NULL && strcmp(event->request_id, lease->request_id) == 0) {
        return false; /* Its answer was lost. The next repeat gets the receipt. */
    } else if (event->from == NULL || strcmp(event->from, event->to) != 0) {
        lose_lease(lease, "the order has left the state");
    } else if (event->attributes_count > 0 && !keeps_values.boolean) {
        lose_lease(lease, "the order was edited");
    } else {
        lease->version++;
    }
    return !lease->is_lost;
}

static void
follow_history(struct lease *lease, uint64_t last_version, int64_t end_us)
{
    bool continues = true;
    while (continues && lease->version != last_version) {
        struct qo_request request = {.method = QO_METHOD_HISTORY,
                                     .id = lease->order->id,
                                     .from_version = lease->version + 1};
        struct qo_result *result = read_until(lease, &request, end_us);
        size_t count = 0;
        const struct qo_event *events = result != NULL ? qo_result_events(result, &count) : NULL;
        if (count == 0) {
            lose_lease(lease, "the history of the order is incomplete");
            continues = false;
        }
        for (size_t i = 0; i < count && continues && lease->version != last_version; i++) {
            continues = follow_event(lease, &events[i]);
        }
        qo_result_free(result);
    }
}

/* Reads the order and its new events, to learn whether the lease holds, and until when. A blind
 * worker only learns that the cluster answers. It asks again after the length of the first lease.
 */
static void
refresh_lease(struct lease *lease)
{
    int64_t from_us = later(clock_monotonic_us(), lease->expires_us);
    int64_t end_us = from_us == NEVER ? NEVER : from_us + GRACE_US;
    struct qo_request request = {.method = QO_METHOD_GET, .id = lease->order->id};
    struct qo_result *result = read_until(lease, &request, end_us);
    if (result == NULL) {
        note_deadline(lease, lease->order, clock_monotonic_us());
        return;
    }
    size_t count = 0;
    const struct qo_order *order = qo_result_orders(result, &count);
    note_order(lease, order);
    follow_history(lease, order->version, end_us);
    qo_result_free(result);
}

/* -- Writing --------------------------------------------------------------------------------- */

/* Repeats one request until its outcome is known or the lease is lost. */
static struct qo_result *
write_event(struct lease *lease, struct qo_request *request)
{
    struct qo_result *kept = NULL;
    bool repeats = true;
    entropy_hex(lease->request_id, sizeof lease->request_id);
    request->request_id = lease->request_id;
    request->expect_version = lease->version;
    while (repeats && !lease->is_lost) {
        struct qo_result *result = call_until(lease, request, lease->expires_us);
        repeats = awaits_cluster(lease, result, lease->expires_us);
        /* An attempt without an answer says nothing about an earlier one. */
        bool is_in_doubt = kept != NULL && qo_result_outcome(kept) == QO_OUTCOME_UNKNOWN;
        bool is_dropped = is_in_doubt && outage_is_cause(lease->ctl, result);
        qo_result_free(is_dropped ? result : kept);
        kept = is_dropped ? kept : result;
        if (repeats && clock_monotonic_us() >= lease->expires_us) {
            refresh_lease(lease);
        }
    }
    if (kept != NULL && lease->epoch < guide_epoch() &&
        qo_result_outcome(kept) == QO_OUTCOME_FAILED) {
        qo_result_free(kept); /* The cause is the restore, not the outage. */
        return NULL;
    }
    return kept;
}

struct qo_result *
lease_send(struct lease *lease, const char *event, const char *reason,
           const struct qo_attributes *attributes)
{
    struct qo_request request = {.method = QO_METHOD_TRANSITION,
                                 .id = lease->order->id,
                                 .event = event,
                                 .attributes = attributes,
                                 .actor = lease->ctl->actor,
                                 .reason = reason};
    for (;;) {
        struct qo_result *result = write_event(lease, &request);
        enum qo_code code = result != NULL ? qo_result_code(result) : QO_CODE_UNREACHABLE;
        if (code == QO_CODE_OK) {
            lease->version = qo_result_receipt(result)->version;
        }
        if (lease->is_lost || (code != QO_CODE_VERSION_CONFLICT && code != QO_CODE_NOT_FOUND)) {
            return result;
        }
        if (!lease->is_blind) {
            refresh_lease(lease);
        }
        if (lease->is_blind && code == QO_CODE_VERSION_CONFLICT) {
            lose_lease(
                lease,
                "the order has changed, and the worker has no permission to read its history");
        }
        /* Without a new version, the refusal has another cause, such as a missing order in `then`.
         */
        if (lease->is_lost || lease->version == request.expect_version) {
            return result;
        }
        qo_result_free(result);
    }
}

static void
send_heartbeat(struct lease *lease)
{
    const char *event = lease->ctl->heartbeat;
    struct qo_result *result = lease_send(lease, event, NULL, NULL);
    const struct qo_receipt *receipt = lease->is_lost ? NULL : qo_result_receipt(result);
    if (receipt != NULL && strcmp(receipt->from, receipt->to) != 0) {
        lose_lease(lease, "the heartbeat has moved the order to another state");
    } else if (receipt != NULL && lease->is_blind) {
        note_deadline(lease, lease->order, clock_monotonic_us());
    } else if (receipt != NULL) {
        refresh_lease(lease); /* The receipt does not have the new deadline. */
    } else if (!lease->is_lost) {
        fprintf(stderr, "quorderctl: order '%s': the heartbeat %s was refused: %s\n",
                lease->order->id, event, qo_result_failure(result)->message);
    }
    qo_result_free(result);
}

void
lease_keep(struct lease *lease)
{
    bool beats = lease->ctl->heartbeat != NULL && lease->expires_us != NEVER;
    int64_t period_us = later(HEARTBEAT_US_MIN, time_to_deadline(lease, lease->order) / 3);
    int64_t beat_us = beats ? lease->taken_us + period_us : NEVER;
    while (!lease->is_lost && lease->expires_us != NEVER &&
           !job_wait(lease->job, earlier(beat_us, lease->expires_us))) {
        int64_t now_us = clock_monotonic_us();
        if (now_us >= lease->expires_us) {
            refresh_lease(lease);
        } else if (now_us >= beat_us) {
            beat_us = now_us + period_us;
            send_heartbeat(lease);
        }
    }
}
