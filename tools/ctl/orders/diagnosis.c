/* See diagnosis.h. Thread: main. */
#include "orders/diagnosis.h"

#include <stdio.h>

#include "calls.h"
#include "cli/failures.h"

enum {
    FIRST_BATCH_EVENTS = 8, /* Enough for most healthy orders. */
    BATCH_EVENTS = 250,
};

bool
diagnosis_is_undone(const struct qo_event *event, uint64_t *undone_seq)
{
    struct qo_value undoes;
    if (qo_event_value(event, "undoes", &undoes) &&
        (*undone_seq == 0 || (uint64_t)undoes.integer < *undone_seq)) {
        *undone_seq = (uint64_t)undoes.integer;
    }
    return *undone_seq != 0 && event->seq >= *undone_seq;
}

/* Returns whether older events are needed. */
static bool
add_event(struct diagnosis *diagnosis, const struct qo_event *event)
{
    struct qo_value migration;
    if (diagnosis_is_undone(event, &diagnosis->undone_seq)) {
        return true; /* Otherwise, all orders would have the reason of the undo. */
    }
    if (diagnosis->event[0] == '\0' && !qo_event_value(event, "migration", &migration)) {
        (void)snprintf(diagnosis->event, sizeof diagnosis->event, "%s", event->event);
        (void)snprintf(diagnosis->reason, sizeof diagnosis->reason, "%s",
                       event->reason != NULL ? event->reason : "");
    }
    return attempts_add(&diagnosis->attempts, event) || diagnosis->event[0] == '\0';
}

/* Reads backwards from the listed version, so that the result matches the listed state. */
static int
read_history(struct ctl *ctl, const struct qo_order *order, struct diagnosis *diagnosis)
{
    struct qo_request request = {.method = QO_METHOD_HISTORY,
                                 .id = order->id,
                                 .from_version = order->version,
                                 .descending = true,
                                 .limit = FIRST_BATCH_EVENTS,
                                 .consistency = ctl->consistency,
                                 .min_seq = order->seq};
    int status = EXIT_OK;
    for (bool more = true; more; request.limit = BATCH_EVENTS) {
        struct qo_result *result = ctl_ask(ctl, &request);
        if (qo_result_code(result) != QO_CODE_NOT_FOUND) { /* Retention may have removed it. */
            status = ctl_check_result(ctl, result);
        }
        size_t count = 0;
        const struct qo_event *events = qo_result_events(result, &count);
        more = count > 0;
        for (size_t i = 0; i < count && more; i++) {
            more = add_event(diagnosis, &events[i]);
            request.from_version = events[i].version - 1;
        }
        more = more && qo_result_page(result)->more;
        qo_result_free(result);
    }
    return status;
}

int
diagnosis_read(struct ctl *ctl, const struct machine *latest, const struct qo_order *order,
               struct diagnosis *out)
{
    *out = (struct diagnosis){
        .attempts = {.latest = latest, .failed = ctl->failed, .has_ended = order->is_final}};
    int status = read_history(ctl, order, out);
    if (out->reason[0] == '\0' && out->attempts.is_failing) {
        (void)snprintf(out->reason, sizeof out->reason, "%s", attempts_last_reason(&out->attempts));
    }
    return status;
}
