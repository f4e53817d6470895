/*
 * The command `order take`. It *takes* the oldest orders in a state by sending them an event, so
 * that no other client gets them. With --exec it is a *worker*, which takes one order after another
 * and runs a program for each.
 *
 * Thread: main.
 */
#include <stdio.h>
#include <stdlib.h>

#include "calls.h"
#include "cli/attributes.h"
#include "cli/failures.h"
#include "cli/hints.h"
#include "cli/output.h"
#include "client/guide.h"
#include "commands.h"
#include "common/assert.h"
#include "common/entropy.h"
#include "orders/orders.h"
#include "program.h"
#include "queue/job.h"
#include "queue/outage.h"
#include "queue/signals.h"
#include "queue/skipped.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/text.h"

enum {
    WAIT_MS = 30000, /* The longest time that one request waits for an order. */
    /* Replaces WAIT_MS for a worker (--exec). A signal does not interrupt a waiting request,
     * because the request may already have taken an order, which the worker must then process. So
     * an idle worker may need this long to exit after a signal. */
    WORKER_WAIT_MS = 2000,
    /* The pause after two consecutive failures. Each further failure doubles it. */
    PAUSE_MS_MIN = 1000,
    PAUSE_MS_MAX = 60000,
    PAUSE_MS_REPORTED = 2000, /* Shorter pauses are not reported. */
};

/* -- Taking ---------------------------------------------------------------------------------- */

/* Returns NULL after printing which option is invalid. */
static struct qo_request *
make_take_request(struct ctl *ctl)
{
    struct qo_attributes *match = NULL, *attributes = NULL;
    ctl->subject_machine = ctl->arguments[0];
    if (!ctl_read_match(ctl, &match) || !ctl_read_attributes(ctl, &attributes)) {
        qo_attributes_free(match);
        return NULL;
    }
    struct qo_request *request = qo_request_new("order.take", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "machine", ctl->arguments[0]);
    (void)qo_request_set_text(request, "state", ctl->arguments[1]);
    (void)qo_request_set_text(request, "event", ctl->arguments[2]);
    if (match != NULL) {
        (void)qo_request_set_attributes(request, "match", match);
    }
    if (attributes != NULL) {
        (void)qo_request_set_attributes(request, "attributes", attributes);
    }
    if (ctl->actor != NULL) {
        (void)qo_request_set_text(request, "actor", ctl->actor);
    }
    if (ctl->limit > 0 && ctl->exec == NULL) {
        (void)qo_request_set_integer(request, "limit", (int64_t)ctl->limit);
    }
    qo_attributes_free(match);
    qo_attributes_free(attributes);
    return request;
}

/* Takes orders. If there are none, waits up to `wait_ms` or until a signal arrives. This can take
 * several requests; returns the result of the last one. The first request of the command does not
 * wait. If it takes nothing although the state has orders, prints why they refuse the event. */
static struct qo_result *
take_orders(struct ctl *ctl, struct qo_request *request, uint64_t wait_ms)
{
    uint32_t timeout_ms = ctl->timeout_ms;
    uint32_t step_ms = ctl->exec != NULL ? WORKER_WAIT_MS : WAIT_MS;
    for (;;) {
        uint32_t now_ms = !ctl->waits ? 0 : wait_ms < step_ms ? (uint32_t)wait_ms : step_ms;
        size_t count = 0;
        (void)qo_request_set_integer(request, "wait_ms", now_ms);
        ctl->timeout_ms = timeout_ms + now_ms;
        ctl->subject_id = NULL; /* It may still name the previous order. */
        ctl->subject_machine = ctl->arguments[0];
        struct qo_result *result = ctl->outlasts_outages
                                       ? outage_call(ctl, request, OUTAGE_ANY_EPOCH)
                                       : ctl_call(ctl, request);
        ctl->timeout_ms = timeout_ms;
        wait_ms -= now_ms;
        bool is_ok = result != NULL && qo_result_outcome(result) == QO_OUTCOME_OK;
        bool is_empty = is_ok && qo_result_orders(result, &count) != NULL && count == 0;
        ctl->outlasts_outages = ctl->outlasts_outages || (is_ok && ctl->exec != NULL);
        if (is_empty && !ctl->waits) {
            ctl->waits = true;
            skipped_explain(ctl);
        }
        if (!is_empty || wait_ms == 0 || signals_arrived()) {
            return result;
        }
        qo_result_free(result);
    }
}

static int
take_once(struct ctl *ctl, struct qo_request *request)
{
    struct qo_result *result = take_orders(ctl, request, ctl->wait_ms);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *rows = orders_rows(ctl, result);
        ctl_print_rows(ctl, rows, orders_columns, ORDERS_COLUMNS);
        json_decref(rows);
    }
    qo_result_free(result);
    return status;
}

/* -- Working --------------------------------------------------------------------------------- */

struct worker {
    struct ctl *ctl;
    /* The number of orders taken, and how many of them did not receive the event of --done or
     * --failed because sending it did not succeed. */
    uint64_t taken, unsettled;
    /* The epoch in which the current order was taken. A restored cluster reuses versions, so there
     * `expect_version` could match the take of another worker. */
    uint64_t epoch;
    uint32_t failures; /* The number of consecutive failures. */
    int status;        /* The exit status: EXIT_OK unless something has failed. */
};

/* Returns whether the cluster has refused an event and would refuse it again. Returns false for a
 * version conflict: another client has changed the order, so the worker must leave it alone. */
static bool
is_permanently_refused(const struct qo_result *result)
{
    enum qo_code code = qo_result_code(result);
    return code == QO_CODE_BAD_REQUEST ||
           (qo_result_outcome(result) == QO_OUTCOME_REFUSED && code != QO_CODE_VERSION_CONFLICT);
}

/* Prints one line for an event that the worker has sent: as text, or else the receipt as JSON. */
static void
print_sent_event(const struct ctl *ctl, const char *event, const struct qo_receipt *receipt)
{
    if (ctl->format == FORMAT_TABLE) {
        struct buf id = {0};
        text_show(&id, bytes_text(receipt->id));
        printf("%.*s %s %s\n", BYTES_FORMAT(id), event, receipt->to);
        buf_free(&id);
    } else {
        json_t *object = json_of_receipt(receipt);
        char *line = json_print(object, JSON_COMPACT);
        puts(line);
        free(line);
        json_decref(object);
    }
    (void)fflush(stdout);
}

/* Sends an event to an order, unless another client has changed the order. The caller frees the
 * result. */
static struct qo_result *
send_event(struct worker *worker, const struct qo_order *order, const char *event,
           const char *reason, const struct qo_attributes *attributes)
{
    char request_id[sizeof worker->ctl->request_id_made];
    entropy_hex(request_id, sizeof request_id);
    struct qo_request request = {.method = QO_METHOD_TRANSITION,
                                 .request_id = request_id,
                                 .id = order->id,
                                 .event = event,
                                 .expect_version = order->version,
                                 .attributes = attributes,
                                 .actor = worker->ctl->actor,
                                 .reason = reason};
    struct qo_result *result = outage_call(worker->ctl, &request, worker->epoch);
    int status = ctl_check_result(worker->ctl, result);
    if (status == EXIT_OK) {
        print_sent_event(worker->ctl, event, qo_result_receipt(result));
    } else {
        worker->status = status;
    }
    return result;
}

/* Sends the event of --done. Sends the event of --failed instead if the program has failed, or if
 * the cluster refuses the event of --done. Returns whether the order is done. */
static bool
settle_order(struct worker *worker, const struct qo_order *order, const struct job *job)
{
    const struct ctl *ctl = worker->ctl;
    bool has_failed = job->failure[0] != '\0';
    const char *event = has_failed ? ctl->failed : ctl->done;
    if (event == NULL) {
        return !has_failed;
    }
    struct qo_result *result =
        send_event(worker, order, event, has_failed ? job->failure : NULL, job->attributes);
    bool is_done = !has_failed && qo_result_outcome(result) == QO_OUTCOME_OK;
    if (!has_failed && ctl->failed != NULL && is_permanently_refused(result)) {
        char reason[QO_REASON_MAX + 1];
        (void)snprintf(reason, sizeof reason, "%s was refused: %s", event,
                       qo_code_name(qo_result_code(result)));
        fprintf(stderr, "quorderctl: order '%s': %s was refused; sending %s.\n", order->id, event,
                ctl->failed);
        qo_result_free(result);
        result = send_event(worker, order, ctl->failed, reason, NULL);
    }
    if (qo_result_outcome(result) != QO_OUTCOME_OK) {
        fprintf(stderr,
                "quorderctl: order '%s' did not receive its event; %llu of %llu so far have had "
                "this problem.\n",
                order->id, (unsigned long long)++worker->unsettled,
                (unsigned long long)worker->taken);
    }
    qo_result_free(result);
    return is_done;
}

/* Runs the program of --exec for an order, and then sends the event of --done or --failed. Returns
 * false if the program cannot be started. */
static bool
process_order(struct worker *worker, const struct qo_order *order)
{
    struct job job;
    job_run(worker->ctl, order, &job);
    QO_ASSERT(job.has_run || job.failure[0] != '\0');
    if (job.failure[0] != '\0' && worker->status == EXIT_OK) {
        worker->status = EXIT_ERROR;
    }
    worker->failures = settle_order(worker, order, &job) ? 0 : worker->failures + 1;
    job_free(&job);
    return job.has_run;
}

/* Checks that the program of --exec and the events of --done and --failed exist, before the first
 * order is taken. Otherwise a worker with a wrong option would take orders that it cannot complete.
 * Returns the exit status. */
static int
check_options(struct ctl *ctl)
{
    const char *const events[] = {ctl->done, ctl->failed};
    for (size_t i = 0; i < sizeof events / sizeof events[0]; i++) {
        if (events[i] != NULL && !hint_event_exists(ctl, ctl->arguments[0], events[i])) {
            const struct qo_failure failure = {.code = QO_CODE_NOT_FOUND,
                                               .what = "event",
                                               .message = "The machine has no such event."};
            ctl->subject_machine = ctl->arguments[0];
            ctl->subject_event = events[i];
            return ctl_report_failure(ctl, QO_OUTCOME_FAILED, &failure, NULL);
        }
    }
    int error = program_check(ctl->exec);
    if (error != 0) {
        job_report_start_error(ctl, error);
    }
    return error == 0 ? EXIT_OK : EXIT_ERROR;
}

/* Pauses longer after each consecutive failure. The next order would probably fail too, and every
 * failure adds events to an order's history. */
static void
pause_after_failures(const struct worker *worker)
{
    uint32_t ms = worker->failures < 2 ? 0 : PAUSE_MS_MIN;
    for (uint32_t i = 2; i < worker->failures && ms < PAUSE_MS_MAX; i++) {
        ms *= 2;
    }
    ms = ms < PAUSE_MS_MAX ? ms : PAUSE_MS_MAX;
    if (ms >= PAUSE_MS_REPORTED) {
        fprintf(stderr, "quorderctl: %u failures in sequence; taking the next order in %u s.\n",
                worker->failures, ms / 1000);
    }
    signals_sleep(ms);
}

/* Returns whether the worker takes another order. */
static bool
worker_continues(const struct worker *worker)
{
    if (signals_arrived() || (worker->ctl->limit > 0 && worker->taken >= worker->ctl->limit)) {
        return false;
    }
    pause_after_failures(worker);
    return !signals_arrived();
}

/* Works until a signal arrives, --limit is reached, or no order has arrived for the time of --wait.
 * If the program fails or an event is refused, the worker continues, but its exit status reports
 * the failure. */
static int
run_worker(struct ctl *ctl, struct qo_request *request)
{
    uint64_t wait_ms = (ctl->given & OWN(KEY_WAIT)) != 0 ? ctl->wait_ms : UINT64_MAX;
    bool has_order = true;
    struct worker worker = {.ctl = ctl};
    int status = check_options(ctl);
    signals_block();
    while (status == EXIT_OK && has_order && worker_continues(&worker)) {
        size_t count = 0;
        struct qo_result *result = take_orders(ctl, request, wait_ms);
        bool is_stopped = ctl->outlasts_outages && outage_was_interrupted(result);
        status = is_stopped ? EXIT_OK : ctl_check_result(ctl, result);
        worker.epoch = guide_epoch();
        const struct qo_order *order = result != NULL ? qo_result_orders(result, &count) : NULL;
        has_order = count > 0;
        worker.taken += count;
        if (has_order && !process_order(&worker, order)) {
            status = EXIT_ERROR;
        }
        qo_result_free(result);
    }
    return status == EXIT_OK ? worker.status : status;
}

int
run_order_take(struct ctl *ctl)
{
    if (ctl->exec == NULL && (ctl->done != NULL || ctl->failed != NULL)) {
        fprintf(stderr, "quorderctl: --done and --failed require --exec.\n");
        return EXIT_USAGE;
    }
    struct qo_request *request = make_take_request(ctl);
    if (request == NULL) {
        return EXIT_USAGE;
    }
    ctl->subject_state = ctl->arguments[1];
    ctl->subject_event = ctl->arguments[2];
    int status = ctl->exec != NULL ? run_worker(ctl, request) : take_once(ctl, request);
    qo_request_free(request);
    return status;
}
