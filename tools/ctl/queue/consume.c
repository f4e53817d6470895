/*
 * The command `consumer run`, a worker that runs a program for each event of a consumer.
 *
 * The cluster leases each event to one worker for a limited time. A second thread renews the lease
 * while the program runs, so the program may take any time. If this process dies, the lease expires
 * and another worker gets the event.
 *
 * Thread: main. If the consumer has a `concurrency`, further threads also run handle_events().
 */
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "calls.h"
#include "cli/failures.h"
#include "client/renewal.h"
#include "commands.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "consumers/consumers.h"
#include "program.h"
#include "queue/job.h"
#include "queue/outage.h"
#include "queue/printed.h"
#include "queue/signals.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/schedule.h"
#include "tools/text.h"
#include "wire/methods.h"

enum {
    /* The time for which a request waits for an event. A signal does not interrupt the request, so
     * an idle worker may need this long to exit after a signal. */
    WAIT_MS = 2000,
    /* With a `concurrency` above 1, a lease has this many events for each program that may run. */
    LEASE_ROUNDS = 4,
    /* After this time, such a lease is ended early. This limits what a crash repeats. */
    BATCH_MS = 1000,
};

/* -- Events ---------------------------------------------------------------------------------- */

/* Copies the program's captured error output to standard error. Also copies its last line with
 * printable characters to `error_out`. Never empties `error_out`, because that means success. */
static void
copy_messages(FILE *messages, char error_out[QO_CONSUMER_ERROR_MAX + 1])
{
    char line[4096], printable[QO_CONSUMER_ERROR_MAX + 1];
    rewind(messages);
    flockfile(stderr);
    while (fgets(line, sizeof line, messages) != NULL) {
        (void)fputs(line, stderr);
        printed_copy_line(bytes_text(line), printable, sizeof printable);
        if (printable[0] != '\0') {
            memcpy(error_out, printable, strlen(printable) + 1);
        }
    }
    funlockfile(stderr);
}

/* Runs the program with the event as JSON on its standard input. Returns false if the program
 * cannot be started. `error_out` is empty if the program has succeeded. */
static bool
run_program(const struct ctl *ctl, json_t *event, char error_out[QO_CONSUMER_ERROR_MAX + 1])
{
    char program[QO_PATH_MAX];
    char *const words[] = {program, NULL};
    int status = 0;
    (void)snprintf(program, sizeof program, "%s", ctl->exec);
    char *text = json_print(event, JSON_COMPACT);
    FILE *input = program_make_input(bytes_text(text)), *messages = tmpfile();
    int error = input == NULL || messages == NULL
                    ? errno
                    : program_run_with_stderr(ctl, words, input, messages, &status);
    error_out[0] = '\0';
    if (error != 0) {
        job_report_start_error(ctl, error);
    } else if (status != 0) {
        (void)snprintf(error_out, QO_CONSUMER_ERROR_MAX + 1, "ended %s %d",
                       WIFSIGNALED(status) ? "by signal" : "with status",
                       WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
        copy_messages(messages, error_out);
    } else {
        char unused[QO_CONSUMER_ERROR_MAX + 1];
        copy_messages(messages, unused);
    }
    if (input != NULL) {
        (void)fclose(input);
    }
    if (messages != NULL) {
        (void)fclose(messages);
    }
    free(text);
    return error == 0;
}

/* -- Leases ---------------------------------------------------------------------------------- */

struct consuming {
    struct ctl *ctl;
    struct renewal *renewal;
    uint64_t count, idle_ms, concurrency;
    bool has_failed;  /* The program has failed for an event. The worker continues anyway. */
    bool has_started; /* A take has found the consumer running. */
    bool is_stopped;  /* The last take has found it stopped. */
};

struct lease {
    const struct ctl *ctl;
    json_t *id, *events;
    int64_t end_us;
    pthread_mutex_t mutex; /* Protects the following fields. */
    struct schedule *schedule;
    json_t *failed;  /* The items of `failed` for consumer.done. */
    uint64_t count;  /* The events for which the program has run. */
    bool cannot_run; /* The program could not be started. */
};

static void
add_failure(struct lease *lease, json_t *event, const char *error)
{
    json_int_t seq = json_integer_value(json_object_get(event, "seq"));
    fprintf(stderr, "quorderctl: event %lld of order '%s' has failed: %s\n", (long long)seq,
            json_string_value(json_object_get(event, "id")), error);
    json_add(lease->failed, json_pack("{s:I, s:o}", "seq", seq, "error", json_text(error)));
}

/* Runs the program for one event after another, as long as one need not wait. */
static void *
handle_events(void *context)
{
    struct lease *lease = context;
    size_t index = 0;
    (void)pthread_mutex_lock(&lease->mutex);
    while (!lease->cannot_run &&
           schedule_begin(lease->schedule,
                          lease->count > 0 &&
                              (signals_arrived() || clock_monotonic_us() >= lease->end_us),
                          &index)) {
        char error[QO_CONSUMER_ERROR_MAX + 1];
        json_t *event = json_array_get(lease->events, index);
        lease->count++;
        (void)pthread_mutex_unlock(&lease->mutex);
        bool has_run = run_program(lease->ctl, event, error);
        (void)pthread_mutex_lock(&lease->mutex);
        lease->cannot_run = lease->cannot_run || !has_run;
        if (error[0] != '\0') {
            add_failure(lease, event, error);
        }
        schedule_end(lease->schedule, index,
                     !has_run           ? SCHEDULE_RETURNED
                     : error[0] != '\0' ? SCHEDULE_FAILED
                                        : SCHEDULE_DONE);
    }
    (void)pthread_mutex_unlock(&lease->mutex);
    return NULL;
}

/* If a thread cannot be started, the others handle its events. */
static void
handle_on_threads(struct lease *lease, uint64_t concurrency)
{
    pthread_t threads[QO_CONSUMER_CONCURRENCY_MAX];
    size_t count = 0;
    while (count + 1 < concurrency && count + 1 < json_array_size(lease->events) &&
           count < QO_CONSUMER_CONCURRENCY_MAX &&
           pthread_create(&threads[count], NULL, handle_events, lease) == 0) {
        count++;
    }
    (void)handle_events(lease);
    for (size_t i = 0; i < count; i++) {
        (void)pthread_join(threads[i], NULL);
    }
}

static bool continues(const struct consuming *consuming);

/* Ends the lease and reports the results. An outage or a restore may have ended the lease already.
 * That does not stop the worker. */
static int
end_lease(const struct consuming *consuming, const struct lease *lease)
{
    struct ctl *ctl = consuming->ctl;
    struct qo_request *request = qo_request_new("consumer.done", QO_EFFECT_WRITE);
    struct buf raw = {0};
    (void)json_to_messagepack(lease->failed, &raw);
    (void)qo_request_set_text(request, "name", ctl->arguments[0]);
    (void)qo_request_set_text(request, "lease", json_string_value(lease->id));
    (void)qo_request_set_integer(request, "count", (int64_t)schedule_handled(lease->schedule));
    (void)qo_request_set_raw(request, "failed", raw.data, raw.size);
    buf_free(&raw);
    struct qo_result *result = outage_call(ctl, request);
    int status = EXIT_OK;
    if (qo_result_code(result) == QO_CODE_NOT_FOUND && continues(consuming)) {
        fprintf(stderr, "quorderctl: the lease is lost; its events may be delivered again.\n");
    } else {
        status = ctl_check_result(ctl, result);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

static void
read_concurrency(struct consuming *consuming, const json_t *value)
{
    consuming->concurrency = json_is_integer(value) ? (uint64_t)json_integer_value(value) : 1;
}

/* Runs the program for the events of a lease, and reports the results to the cluster. Returns an
 * exit status of quorderctl, which is EXIT_OK even if the program has failed. */
static int
process_lease(struct consuming *consuming, const struct qo_result *taken, json_t *id)
{
    struct ctl *ctl = consuming->ctl;
    size_t count = 0;
    const struct qo_event *events = qo_result_events(taken, &count);
    json_t *concurrency = json_of_key(taken, "concurrency");
    struct lease lease = {.ctl = ctl,
                          .id = id,
                          .events = json_of_key(taken, "events"),
                          .end_us = clock_monotonic_us() + BATCH_MS * INT64_C(1000),
                          .mutex = PTHREAD_MUTEX_INITIALIZER,
                          .schedule = schedule_new(events, count),
                          .failed = json_array()};
    read_concurrency(consuming, concurrency);
    renewal_set_lease(consuming->renewal, json_string_value(id));
    handle_on_threads(&lease, consuming->concurrency);
    renewal_set_lease(consuming->renewal, "");
    consuming->count += lease.count;
    consuming->has_failed = consuming->has_failed || json_array_size(lease.failed) > 0;
    /* Without a report, the lease expires, and another worker gets the events. */
    int status = lease.cannot_run ? EXIT_ERROR : end_lease(consuming, &lease);
    schedule_free(lease.schedule);
    json_decref(lease.events);
    json_decref(lease.failed);
    json_decref(concurrency);
    return status;
}

/* -- The worker ------------------------------------------------------------------------------ */

/* Reads the consumer's settings, and starts the renewal. Returns the exit status. */
static int
start_consuming(struct consuming *consuming)
{
    struct ctl *ctl = consuming->ctl;
    struct qo_request *request = qo_request_new("consumer.list", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "name", ctl->arguments[0]);
    struct qo_result *result = consumers_call_without_lag(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *consumers = json_of_key(result, "consumers");
        consuming->renewal = renewal_start(ctl->client, ctl->arguments[0], result);
        QO_ASSERT(consuming->renewal != NULL);
        read_concurrency(consuming, json_object_get(json_array_get(consumers, 0), "concurrency"));
        json_decref(consumers);
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

/* Returns how long the next request waits for an event. This is WAIT_MS, or less if the idle time
 * that --wait allows ends earlier. */
static uint32_t
next_wait_ms(const struct consuming *consuming)
{
    const struct ctl *ctl = consuming->ctl;
    if (!ctl->given[KEY_WAIT] || ctl->wait_ms >= consuming->idle_ms + WAIT_MS) {
        return WAIT_MS;
    }
    return ctl->wait_ms > consuming->idle_ms ? (uint32_t)(ctl->wait_ms - consuming->idle_ms) : 1;
}

static uint64_t
next_limit(const struct consuming *consuming)
{
    uint64_t limit = consuming->concurrency > 1 ? consuming->concurrency * LEASE_ROUNDS : 1;
    uint64_t left = consuming->ctl->limit != 0 ? consuming->ctl->limit - consuming->count : limit;
    limit = limit < left ? limit : left;
    return limit < QO_LIMIT_MAX ? limit : QO_LIMIT_MAX;
}

/* Takes events. If the answer is lost, the repeated request returns the same lease, because it
 * has the same request id. */
static struct qo_result *
take_events(struct ctl *ctl, uint64_t limit, uint32_t wait_ms)
{
    struct qo_request *request = qo_request_new("consumer.take", QO_EFFECT_WRITE);
    uint32_t timeout_ms = ctl->timeout_ms;
    char id[sizeof ctl->request_id_made];
    entropy_hex(id, sizeof id);
    (void)qo_request_set_text(request, "name", ctl->arguments[0]);
    (void)qo_request_set_text(request, "request_id", id);
    (void)qo_request_set_integer(request, "limit", (int64_t)limit);
    (void)qo_request_set_integer(request, "wait_ms", wait_ms);
    if (ctl->actor != NULL) {
        (void)qo_request_set_text(request, "actor", ctl->actor);
    }
    ctl->timeout_ms = timeout_ms + wait_ms;
    struct qo_result *result = outage_call(ctl, request);
    ctl->timeout_ms = timeout_ms;
    qo_request_free(request);
    return result;
}

/* A restore stops all consumers until an operator starts them. For a running worker, this time is
 * part of the outage. Returns false if the worker must end with an error. */
static bool
wait_for_start(struct consuming *consuming, const char *reason)
{
    if (!consuming->has_started || strcmp(reason, "restored") != 0) {
        return false;
    }
    if (!consuming->is_stopped) {
        fprintf(
            stderr,
            "quorderctl: the cluster was restored; waiting for `quorderctl consumer start %s`.\n",
            consuming->ctl->arguments[0]);
    }
    signals_sleep(QO_CLIENT_CONSUMER_STOPPED_MS);
    consuming->idle_ms += QO_CLIENT_CONSUMER_STOPPED_MS;
    return continues(consuming) || signals_arrived();
}

/* Processes the events of a result, if it has any. Returns the exit status. */
static int
process_result(struct consuming *consuming, const struct qo_result *result)
{
    int status = EXIT_OK;
    json_t *lease = json_of_key(result, "lease");
    json_t *stopped = json_of_key(result, "stopped");
    if (json_is_string(lease)) {
        consuming->idle_ms = 0;
        status = process_lease(consuming, result, lease);
    } else if (!json_is_string(stopped)) {
        consuming->idle_ms += next_wait_ms(consuming);
    } else if (!wait_for_start(consuming, json_string_value(stopped))) {
        fprintf(stderr,
                "quorderctl: the consumer is stopped: %s\n"
                "`quorderctl consumer status %s` shows how to resume it.\n",
                json_string_value(stopped), consuming->ctl->arguments[0]);
        status = EXIT_ERROR;
    }
    consuming->is_stopped = json_is_string(stopped);
    consuming->has_started = consuming->has_started || !consuming->is_stopped;
    json_decref(lease);
    json_decref(stopped);
    return status;
}

/* Reports whether the worker takes another event. It ends after a signal, after --limit events, and
 * when no event has arrived for the duration of --wait. */
static bool
continues(const struct consuming *consuming)
{
    const struct ctl *ctl = consuming->ctl;
    bool has_waited =
        ctl->given[KEY_WAIT] && consuming->idle_ms >= ctl->wait_ms && consuming->idle_ms > 0;
    return !signals_arrived() && !has_waited && (ctl->limit == 0 || consuming->count < ctl->limit);
}

int
run_consumer_run(struct ctl *ctl)
{
    struct consuming consuming = {.ctl = ctl};
    if (ctl->exec == NULL) {
        fprintf(stderr, "quorderctl: consumer run requires --exec.\n");
        return EXIT_USAGE;
    }
    int error = program_check(ctl->exec);
    if (error != 0) {
        job_report_start_error(ctl, error);
        return EXIT_ERROR;
    }
    signals_block();
    int status = start_consuming(&consuming);
    while (status == EXIT_OK && continues(&consuming)) {
        struct qo_result *result =
            take_events(ctl, next_limit(&consuming), next_wait_ms(&consuming));
        if (!outage_was_interrupted(ctl, result)) {
            status = ctl_check_result(ctl, result);
            status = status == EXIT_OK ? process_result(&consuming, result) : status;
        }
        qo_result_free(result);
    }
    if (consuming.renewal != NULL) {
        renewal_stop(consuming.renewal);
    }
    return status == EXIT_OK && consuming.has_failed ? EXIT_ERROR : status;
}
