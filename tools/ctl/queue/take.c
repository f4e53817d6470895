/*
 * The command `order take`. It *takes* the oldest orders in a state by sending them an event, so
 * that no other client gets them. With --exec it is a *worker*, which takes one order after another
 * and runs a program for each.
 *
 * Thread: main.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "commands.h"
#include "common/assert.h"
#include "common/clock.h"
#include "machines/cache.h"
#include "orders/orders.h"
#include "program.h"
#include "queue/breaker.h"
#include "queue/job.h"
#include "queue/lease.h"
#include "queue/outage.h"
#include "queue/signals.h"
#include "queue/taker.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/text.h"

static int
take_once(struct ctl *ctl, struct taker *taker)
{
    struct qo_result *result = taker_take(taker, ctl->wait_ms);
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
    struct retries *retries;
    struct breaker breaker;
    const struct qo_result *take; /* The take of the current job. */
    /* The number of orders taken, and how many of them did not receive the event of --done or
     * --failed because sending it did not succeed. */
    uint64_t taken, unsettled;
    int status; /* The exit status: EXIT_OK unless something has failed. */
};

/* Returns whether the cluster has refused an event and would refuse it again. */
static bool
is_permanently_refused(const struct qo_result *result)
{
    return qo_result_code(result) == QO_CODE_BAD_REQUEST ||
           qo_result_outcome(result) == QO_OUTCOME_REFUSED;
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

/* Expects a retry if --failed has returned the order to the queue, under any name of its state. */
static void
expect_retry(struct worker *worker, const struct qo_order *order, const struct qo_receipt *receipt)
{
    json_t *states = json_of_key(worker->take, "states");
    for (size_t i = 0; i < json_array_size(states); i++) {
        const char *state = json_string_value(json_array_get(states, i));
        if (state != NULL && strcmp(state, receipt->to) == 0) {
            retries_expect(worker->retries, order->id, job_attempt(order), clock_monotonic_us());
        }
    }
    json_decref(states);
}

/* Sends --done, or --failed with its `reason`, and reports the result. Returns the error, or
 * QO_CODE_OK. `is_refused_out` receives whether the event was refused although the lease holds. */
static enum qo_code
send_event(struct worker *worker, struct lease *lease, const char *event, const char *reason,
           bool *is_refused_out)
{
    struct ctl *ctl = worker->ctl;
    struct qo_result *result =
        lease_send(lease, event, reason, reason == NULL ? lease->job->attributes : NULL);
    enum qo_code code = result != NULL ? qo_result_code(result) : QO_CODE_VERSION_CONFLICT;
    ctl->subject_id = lease->order->id;
    if (result == NULL) {
        const struct qo_failure failure = {.code = code,
                                           .message = "The worker no longer has the order.",
                                           .version = lease->seen_version,
                                           .state = lease->seen_state};
        worker->status = ctl_report_failure(ctl, QO_OUTCOME_REFUSED, &failure, NULL);
    } else if (code == QO_CODE_OK) {
        print_sent_event(ctl, event, qo_result_receipt(result));
        if (reason != NULL && ctl->given[KEY_WAIT]) {
            expect_retry(worker, lease->order, qo_result_receipt(result));
        }
    } else {
        worker->status = ctl_check_result(ctl, result);
    }
    *is_refused_out = !lease->is_lost && is_permanently_refused(result);
    qo_result_free(result);
    return code;
}

/* Sends the event of --done. Sends the event of --failed instead if the program has failed, or if
 * the cluster refuses the event of --done. Returns whether the order is done. */
static bool
settle_order(struct worker *worker, struct lease *lease)
{
    const struct ctl *ctl = worker->ctl;
    const char *id = lease->order->id, *failure = lease->job->failure;
    bool has_failed = failure[0] != '\0', is_refused = false;
    const char *event = has_failed ? ctl->failed : ctl->done;
    if (event == NULL) {
        return !has_failed && !lease->is_lost;
    }
    enum qo_code code = send_event(worker, lease, event, has_failed ? failure : NULL, &is_refused);
    bool is_done = !has_failed && code == QO_CODE_OK;
    if (!has_failed && ctl->failed != NULL && is_refused) {
        char reason[QO_REASON_MAX + 1];
        (void)snprintf(reason, sizeof reason, "%s was refused: %s", event, qo_code_name(code));
        fprintf(stderr, "quorderctl: order '%s': %s was refused; sending %s.\n", id, event,
                ctl->failed);
        code = send_event(worker, lease, ctl->failed, reason, &is_refused);
    }
    if (code != QO_CODE_OK) {
        fprintf(stderr,
                "quorderctl: order '%s' did not receive its event; %llu of %llu so far have had "
                "this problem.\n",
                id, (unsigned long long)++worker->unsettled, (unsigned long long)worker->taken);
    }
    return is_done;
}

static enum job_outcome
classify_failure(const struct worker *worker, const struct lease *lease)
{
    struct qo_value retries;
    if (lease->is_lost) {
        return JOB_UNCOUNTED;
    }
    if (!qo_result_value(worker->take, "retries", &retries) || !retries.boolean) {
        return JOB_FAILED_TERMINALLY;
    }
    /* Without backoff, only the breaker slows the retries of an order. */
    bool is_counted = job_attempt(lease->order) == 1 || !retries_have_backoff(worker->retries);
    return is_counted ? JOB_FAILED : JOB_UNCOUNTED;
}

/* Runs the program of --exec for an order, and then sends the event of --done or --failed. Returns
 * false if the program cannot be started. */
static bool
process_order(struct worker *worker, const struct qo_order *order)
{
    struct job job;
    struct lease lease;
    retries_forget(worker->retries, order->id);
    breaker_start_job(&worker->breaker, clock_monotonic_us());
    lease_begin(&lease, worker->ctl, order, &job);
    job_start(worker->ctl, order, &job);
    lease_keep(&lease);
    (void)job_wait(&job, INT64_MAX);
    QO_ASSERT(job.has_run || job.failure[0] != '\0');
    if (job.failure[0] != '\0' && worker->status == EXIT_OK) {
        worker->status = EXIT_ERROR;
    }
    bool is_done = settle_order(worker, &lease);
    if (breaker_end_job(&worker->breaker,
                        is_done ? JOB_SUCCEEDED : classify_failure(worker, &lease))) {
        fprintf(stderr, "quorderctl: jobs keep failing; slowing down until one succeeds.\n");
    }
    job_free(&job);
    return job.has_run;
}

/* Reports whether no stored version of the machine has an event. Returns false if that is unknown,
 * for example without the right `read`. */
static bool
is_event_missing(struct machine_cache *cache, const char *name, const char *event)
{
    const struct machine *machine = machine_cache_get(cache, name, 0);
    if (machine == NULL || machine_event_find(machine, bytes_text(event)) >= 0) {
        return false;
    }
    struct qo_request request = {.method = QO_METHOD_MACHINE_LIST};
    struct qo_result *result = ctl_look_up(cache->ctl, &request);
    size_t count = 0;
    const struct qo_machine *stored = result != NULL ? qo_result_machines(result, &count) : NULL;
    bool is_missing = result != NULL;
    for (size_t i = 0; i < count && is_missing; i++) {
        if (strcmp(stored[i].machine, name) == 0) {
            machine = machine_cache_get(cache, name, stored[i].version);
            is_missing = machine != NULL && machine_event_find(machine, bytes_text(event)) < 0;
        }
    }
    qo_result_free(result);
    return is_missing;
}

/* Checks that the program of --exec and the events of the options exist, before the first order is
 * taken. Otherwise a worker with a wrong option would take orders that it cannot complete. Returns
 * the exit status. */
static int
check_options(struct ctl *ctl)
{
    const char *const events[] = {ctl->done, ctl->failed, ctl->heartbeat};
    const char *missing = NULL;
    struct machine_cache cache = {.ctl = ctl};
    for (size_t i = 0; i < sizeof events / sizeof events[0] && missing == NULL; i++) {
        if (events[i] != NULL && is_event_missing(&cache, ctl->arguments[0], events[i])) {
            missing = events[i];
        }
    }
    machine_cache_free(&cache);
    if (missing != NULL) {
        const struct qo_failure failure = {.code = QO_CODE_NOT_FOUND,
                                           .what = "event",
                                           .message = "The machine has no such event."};
        ctl->subject_machine = ctl->arguments[0];
        ctl->subject_event = missing;
        return ctl_report_failure(ctl, QO_OUTCOME_FAILED, &failure, NULL);
    }
    int error = program_check(ctl->exec);
    if (error != 0) {
        job_report_start_error(ctl, error);
    }
    return error == 0 ? EXIT_OK : EXIT_ERROR;
}

/* Returns whether the worker takes another order. */
static bool
worker_continues(const struct worker *worker)
{
    if (signals_arrived() || (worker->ctl->limit > 0 && worker->taken >= worker->ctl->limit)) {
        return false;
    }
    signals_sleep(breaker_pause_ms(&worker->breaker, clock_monotonic_us()));
    return !signals_arrived();
}

/* Works until a signal arrives, --limit is reached, or no order has arrived for the time of --wait.
 * If the program fails or an event is refused, the worker continues, but its exit status reports
 * the failure. */
static int
run_worker(struct ctl *ctl, struct taker *taker)
{
    uint64_t wait_ms = ctl->given[KEY_WAIT] ? ctl->wait_ms : UINT64_MAX;
    bool has_order = true;
    struct worker worker = {.ctl = ctl, .retries = &taker->retries};
    int status = check_options(ctl);
    signals_block();
    while (status == EXIT_OK && has_order && worker_continues(&worker)) {
        size_t count = 0;
        struct qo_result *result = taker_take(taker, wait_ms);
        bool is_stopped = ctl->outlasts_outages && outage_was_interrupted(ctl, result);
        status = is_stopped ? EXIT_OK : ctl_check_result(ctl, result);
        const struct qo_order *order = result != NULL ? qo_result_orders(result, &count) : NULL;
        has_order = count > 0;
        worker.take = result;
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
    bool has_worker_option = ctl->given[KEY_DONE] || ctl->given[KEY_FAILED] ||
                             ctl->given[KEY_HEARTBEAT] || ctl->given[KEY_RETRY];
    if (ctl->exec == NULL && has_worker_option) {
        fprintf(stderr, "quorderctl: --done, --failed, --heartbeat and --retry require --exec.\n");
        return EXIT_USAGE;
    }
    struct taker taker;
    int status = EXIT_USAGE;
    if (taker_open(&taker, ctl)) {
        ctl->subject_state = ctl->arguments[1];
        ctl->subject_event = ctl->arguments[2];
        status = ctl->exec != NULL ? run_worker(ctl, &taker) : take_once(ctl, &taker);
    }
    taker_close(&taker);
    return status;
}
