/* See diagnosis.h. Thread: main. */
#include "orders/diagnosis.h"

#include <stdio.h>

#include "bulk/window.h"
#include "calls.h"
#include "cli/failures.h"

enum {
    FIRST_BATCH_EVENTS = 8, /* Enough for most healthy orders. */
    BATCH_EVENTS = 250,
};

struct diagnoses {
    struct ctl *ctl;
    const struct machine *latest;
    diagnosis_visitor *visit;
    void *context;
    int status;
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
static struct qo_request
make_first_request(const struct ctl *ctl, const struct qo_order *order)
{
    return (struct qo_request){.method = QO_METHOD_HISTORY,
                               .id = order->id,
                               .from_version = order->version,
                               .descending = true,
                               .limit = FIRST_BATCH_EVENTS,
                               .consistency = ctl->consistency,
                               .min_seq = order->seq};
}

/* Returns the version at which to continue, or 0 if no older events are needed. */
static uint64_t
add_page(struct diagnoses *diagnoses, struct diagnosis *diagnosis, const struct qo_result *page)
{
    if (qo_result_code(page) != QO_CODE_NOT_FOUND) { /* Retention may have removed the order. */
        diagnoses->status = ctl_check_result(diagnoses->ctl, page);
    }
    size_t count = 0;
    const struct qo_event *events = qo_result_events(page, &count);
    bool more = count > 0;
    for (size_t i = 0; i < count && more; i++) {
        more = add_event(diagnosis, &events[i]);
    }
    return more && qo_result_page(page)->more ? events[count - 1].version - 1 : 0;
}

static void
finish_diagnosis(void *context, void *item, const struct qo_result *first_page)
{
    struct diagnoses *diagnoses = context;
    struct ctl *ctl = diagnoses->ctl;
    const struct qo_order *order = *(const struct qo_order **)item;
    if (diagnoses->status != EXIT_OK) {
        return;
    }
    struct diagnosis found = {.attempts = {.latest = diagnoses->latest,
                                           .failed = ctl->failed,
                                           .has_ended = order->is_final}};
    struct qo_request request = make_first_request(ctl, order);
    request.limit = BATCH_EVENTS;
    request.from_version = add_page(diagnoses, &found, first_page);
    while (request.from_version > 0) {
        struct qo_result *page = ctl_ask(ctl, &request);
        request.from_version = add_page(diagnoses, &found, page);
        qo_result_free(page);
    }
    if (found.reason[0] == '\0' && found.attempts.is_failing) {
        (void)snprintf(found.reason, sizeof found.reason, "%s",
                       attempts_last_reason(&found.attempts));
    }
    if (diagnoses->status == EXIT_OK) {
        diagnoses->visit(diagnoses->context, order, &found);
    }
}

int
diagnosis_read_all(struct ctl *ctl, const struct machine *latest, const struct qo_order **orders,
                   size_t count, diagnosis_visitor *visit, void *context)
{
    struct diagnoses diagnoses = {ctl, latest, visit, context, EXIT_OK};
    struct bulk_window window = {
        .ctl = ctl, .finish = finish_diagnosis, .context = &diagnoses, .has_shared_options = true};
    for (size_t i = 0; i < count && diagnoses.status == EXIT_OK; i++) {
        struct qo_request request = make_first_request(ctl, orders[i]);
        bulk_send(&window, &request, (void *)&orders[i]);
    }
    bulk_drain(&window);
    return diagnoses.status;
}
