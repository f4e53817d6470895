/* qo_consume() of quorder.h: leases events of a consumer, calls the handler for each event, and
 * reports the results. Until a lease ends, no other worker gets its events. Thread: the caller's.
 * Each call of qo_consume() has a second thread, which runs renew_leases(). */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "client.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "requests/params.h"
#include "wire/reader.h"
#include "wire/writer.h"

struct worker {
    struct qo_client *client;
    const char *name; /* The name of the consumer. */
    qo_event_fn handler;
    void *context;

    pthread_mutex_t mutex;
    pthread_cond_t changed;
    /* Guarded by the mutex. */
    char lease[QO_REQUEST_ID_MAX + 1]; /* The lease to renew, or "" if there is none. */
    uint32_t lease_ms;
    bool ending;
};

static struct qo_result *
call_consumer(const struct worker *worker, struct qo_request *request)
{
    (void)qo_request_set_text(request, "name", worker->name);
    struct qo_result *result = qo_call(worker->client, request);
    qo_request_free(request);
    return result;
}

/* Waits until `until_us` (monotonic) or until `changed` is signalled. The caller holds the mutex.
 */
static void
wait_until(struct worker *worker, int64_t until_us)
{
    const struct timespec until = clock_condition_until(until_us);
    (void)pthread_cond_timedwait(&worker->changed, &worker->mutex, &until);
}

/* -- Renewing leases --------------------------------------------------------------------------- */

/* Returns `lease_ms` from an answer to consumer.list that has exactly one consumer, or 0 if the
 * answer is invalid. */
static uint32_t
lease_ms_of(const struct qo_value *consumers)
{
    struct wire_reader reader = wire_reader_of(bytes_make(consumers->raw, consumers->raw_size));
    uint32_t pairs = wire_read_array(&reader) == 1 ? wire_read_map(&reader) : 0;
    for (; pairs > 0 && !reader.failed; pairs--) {
        if (bytes_equal(wire_read_text(&reader), bytes_text("lease_ms"))) {
            uint64_t lease_ms = wire_read_natural(&reader);
            return lease_ms <= QO_CONSUMER_LEASE_MS_MAX ? (uint32_t)lease_ms : 0;
        }
        (void)wire_skip(&reader, NULL);
    }
    return 0;
}

/* Asks the cluster how long a lease of this consumer lasts, and stores it in `worker->lease_ms`.
 * Sets `code_out` to the code of the call. */
static enum qo_outcome
read_lease_time(struct worker *worker, enum qo_code *code_out)
{
    struct qo_value consumers = {0};
    struct qo_result *result =
        call_consumer(worker, qo_request_new("consumer.list", QO_EFFECT_NONE));
    enum qo_outcome outcome = qo_result_outcome(result);
    *code_out = qo_result_code(result);
    if (outcome == QO_OUTCOME_OK && qo_result_value(result, "consumers", &consumers)) {
        uint32_t lease_ms = lease_ms_of(&consumers);
        (void)pthread_mutex_lock(&worker->mutex);
        worker->lease_ms =
            lease_ms < QO_CONSUMER_LEASE_MS_MIN ? QO_CONSUMER_LEASE_MS_MIN : lease_ms;
        (void)pthread_mutex_unlock(&worker->mutex);
    }
    qo_result_free(result);
    return outcome;
}

static void
renew_lease(struct worker *worker, const char *lease)
{
    struct qo_request *renew = qo_request_new("consumer.renew", QO_EFFECT_WRITE);
    (void)qo_request_set_text(renew, "lease", lease);
    struct qo_result *result = call_consumer(worker, renew);
    bool lost = qo_result_code(result) == QO_CODE_NOT_FOUND;
    qo_result_free(result);
    if (lost) {
        enum qo_code code;
        (void)read_lease_time(worker, &code); /* `lease_ms` may have been reduced. */
    }
}

static void *
renew_leases(void *context)
{
    struct worker *worker = context;
    char lease[sizeof worker->lease] = "";
    int64_t due_us = 0;
    (void)pthread_mutex_lock(&worker->mutex);
    while (!worker->ending) {
        int64_t now_us = clock_monotonic_us();
        if (strcmp(lease, worker->lease) != 0) {
            memcpy(lease, worker->lease, sizeof lease);
            due_us = now_us + worker->lease_ms * INT64_C(1000) / 3;
        } else if (lease[0] == '\0') {
            (void)pthread_cond_wait(&worker->changed, &worker->mutex);
        } else if (now_us < due_us) {
            wait_until(worker, due_us);
        } else {
            (void)pthread_mutex_unlock(&worker->mutex);
            renew_lease(worker, lease);
            (void)pthread_mutex_lock(&worker->mutex);
            due_us = now_us + worker->lease_ms * INT64_C(1000) / 3;
        }
    }
    (void)pthread_mutex_unlock(&worker->mutex);
    return NULL;
}

/* Sets the lease to renew, or none if `lease` is "". */
static void
set_lease(struct worker *worker, const char *lease)
{
    QO_PRE(strlen(lease) < sizeof worker->lease);
    (void)pthread_mutex_lock(&worker->mutex);
    (void)snprintf(worker->lease, sizeof worker->lease, "%s", lease);
    (void)pthread_cond_signal(&worker->changed);
    (void)pthread_mutex_unlock(&worker->mutex);
}

/* -- Events ------------------------------------------------------------------------------------ */

static struct qo_result *
request_events(struct worker *worker, const char *request_id, int64_t left_us)
{
    int64_t wait_ms = left_us / 1000;
    struct qo_request *take = qo_request_new("consumer.take", QO_EFFECT_WRITE);
    (void)qo_request_set_text(take, "request_id", request_id);
    (void)qo_request_set_integer(take, "wait_ms",
                                 wait_ms < 0 ? 0
                                 : wait_ms < QO_CLIENT_CONSUMER_WAIT_MS
                                     ? wait_ms
                                     : QO_CLIENT_CONSUMER_WAIT_MS);
    return call_consumer(worker, take);
}

/* Waits for events until `end_us` (monotonic). Returns a result that has events. Otherwise returns
 * NULL and sets `code_out` to the reason: QO_CODE_OK if there were no events. */
static struct qo_result *
take_events(struct worker *worker, int64_t end_us, enum qo_code *code_out)
{
    char request_id[PARAMS_ID_SIZE];
    entropy_hex(request_id, sizeof request_id);
    for (;;) {
        struct qo_value stopped = {0};
        size_t count = 0;
        struct qo_result *result =
            request_events(worker, request_id, end_us - clock_monotonic_us());
        enum qo_outcome outcome = qo_result_outcome(result);
        enum qo_code code = qo_result_code(result);
        (void)qo_result_events(result, &count);
        if (count > 0) {
            return result;
        }
        bool pauses = qo_result_value(result, "stopped", &stopped) && stopped.type != QO_TYPE_NIL;
        qo_result_free(result);
        int64_t now_us = clock_monotonic_us();
        if (outcome == QO_OUTCOME_REFUSED || code == QO_CODE_CLOSED ||
            code == QO_CODE_WRONG_CLUSTER || now_us >= end_us) {
            *code_out = code;
            return NULL;
        }
        /* A new request id is needed only after a success. After a failure, the repeat uses the
         * same id, so that it gets the same lease if the failed request did create one. */
        if (outcome == QO_OUTCOME_OK) {
            entropy_hex(request_id, sizeof request_id);
        }
        if (pauses) {
            int64_t until_us = now_us + QO_CLIENT_CONSUMER_STOPPED_MS * INT64_C(1000);
            (void)pthread_mutex_lock(&worker->mutex);
            wait_until(worker, until_us < end_us ? until_us : end_us);
            (void)pthread_mutex_unlock(&worker->mutex);
        }
    }
}

/* Returns whether `failed` contains an event of the order `id`. */
static bool
has_failed(const struct qo_event *const *failed, size_t count, const char *id)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(failed[i]->id, id) == 0) {
            return true;
        }
    }
    return false;
}

/* Calls the handler for each event and appends the failed events to `failed`. After a failed event,
 * skips the later events of its order, because they are delivered again after the failed one.
 * Stops early after QO_CLIENT_CONSUMER_BATCH_MS, or if the client is being closed. Returns the
 * number of events that were handled or skipped; the remaining events can be leased again. */
static size_t
handle_events(const struct worker *worker, const struct qo_event *events, size_t count,
              const struct qo_event **failed, size_t *failed_count)
{
    int64_t end_us = clock_monotonic_us() + QO_CLIENT_CONSUMER_BATCH_MS * INT64_C(1000);
    size_t handled = 0;
    while (handled < count && (handled == 0 || clock_monotonic_us() < end_us) &&
           !inbox_is_closing(&worker->client->inbox)) {
        const struct qo_event *event = &events[handled++];
        if (!has_failed(failed, *failed_count, event->id) &&
            !worker->handler(event, worker->context)) {
            failed[(*failed_count)++] = event;
        }
    }
    return handled;
}

static enum qo_code
report_events(const struct worker *worker, const char *lease, size_t count,
              const struct qo_event *const *failed, size_t failed_count)
{
    struct buf raw = {0};
    struct qo_request *done = qo_request_new("consumer.done", QO_EFFECT_WRITE);
    wire_put_array(&raw, (uint32_t)failed_count);
    for (size_t i = 0; i < failed_count; i++) {
        wire_put_map(&raw, 1);
        wire_put_key(&raw, "seq");
        wire_put_natural(&raw, failed[i]->seq);
    }
    (void)qo_request_set_text(done, "lease", lease);
    (void)qo_request_set_integer(done, "count", (int64_t)count);
    (void)qo_request_set_raw(done, "failed", raw.data, raw.size);
    buf_free(&raw);
    struct qo_result *result = call_consumer(worker, done);
    enum qo_code code = qo_result_code(result);
    /* A lost lease or a missing answer does not end the worker: the events are delivered again. */
    bool refused = qo_result_outcome(result) == QO_OUTCOME_REFUSED && code != QO_CODE_NOT_FOUND;
    qo_result_free(result);
    return refused || code == QO_CODE_CLOSED ? code : QO_CODE_OK;
}

static enum qo_code
handle_lease(struct worker *worker, const struct qo_result *taken)
{
    size_t count = 0, failed_count = 0;
    const struct qo_event *events = qo_result_events(taken, &count);
    struct qo_value lease = {0};
    if (!qo_result_value(taken, "lease", &lease) || lease.type != QO_TYPE_TEXT ||
        strlen(lease.text) > QO_REQUEST_ID_MAX) {
        return QO_CODE_PROTOCOL;
    }
    const struct qo_event **failed = mem_alloc(count * sizeof(struct qo_event *));
    set_lease(worker, lease.text);
    size_t handled = handle_events(worker, events, count, failed, &failed_count);
    enum qo_code code = report_events(worker, lease.text, handled, failed, failed_count);
    set_lease(worker, "");
    mem_free(failed);
    return code;
}

/* -- The call ---------------------------------------------------------------------------------- */

static int64_t
end_of_wait(uint32_t wait_ms)
{
    return wait_ms == 0 ? INT64_MAX : clock_monotonic_us() + wait_ms * INT64_C(1000);
}

static enum qo_code
handle_leases(struct worker *worker, uint32_t wait_ms)
{
    enum qo_code code = QO_CODE_OK;
    while (code == QO_CODE_OK) {
        struct qo_result *taken = take_events(worker, end_of_wait(wait_ms), &code);
        if (taken == NULL) {
            break;
        }
        code = handle_lease(worker, taken);
        qo_result_free(taken);
    }
    return code;
}

static enum qo_code
run_worker(struct worker *worker, uint32_t wait_ms)
{
    pthread_t thread;
    enum qo_code code = QO_CODE_OK;
    int64_t end_us = end_of_wait(wait_ms);
    enum qo_outcome outcome;
    while ((outcome = read_lease_time(worker, &code)) != QO_OUTCOME_OK) {
        /* QO_CODE_BAD_REQUEST needs its own check: if the library rejects a request without sending
         * it, the outcome is not QO_OUTCOME_REFUSED. */
        if (outcome == QO_OUTCOME_REFUSED || code == QO_CODE_BAD_REQUEST ||
            code == QO_CODE_CLOSED || code == QO_CODE_WRONG_CLUSTER ||
            clock_monotonic_us() >= end_us) {
            return code;
        }
    }
    int error = pthread_create(&thread, NULL, renew_leases, worker);
    if (error != 0) {
        errno = error;
        return QO_CODE_LOCAL_OVERLOADED;
    }
    code = handle_leases(worker, wait_ms);
    (void)pthread_mutex_lock(&worker->mutex);
    worker->ending = true;
    (void)pthread_cond_signal(&worker->changed);
    (void)pthread_mutex_unlock(&worker->mutex);
    (void)pthread_join(thread, NULL);
    return code;
}

enum qo_code
qo_consume(struct qo_client *client, const char *name, qo_event_fn handler, void *context,
           uint32_t wait_ms)
{
    QO_PRE(client != NULL && name != NULL && handler != NULL);
    if (client_is_forked(client)) {
        return QO_CODE_CLOSED;
    }
    QO_PRE(!pthread_equal(pthread_self(), client->thread));
    struct worker worker = {.client = client, .name = name, .handler = handler, .context = context};
    pthread_condattr_t monotonic;
    (void)pthread_condattr_init(&monotonic);
    (void)pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&worker.changed, &monotonic);
    (void)pthread_condattr_destroy(&monotonic);
    (void)pthread_mutex_init(&worker.mutex, NULL);
    /* Makes qo_client_close() wait until this thread has called inbox_leave(). */
    inbox_enter(&client->inbox);
    inbox_unlock(&client->inbox);
    enum qo_code code = run_worker(&worker, wait_ms);
    inbox_lock(&client->inbox);
    inbox_leave(&client->inbox);
    (void)pthread_mutex_destroy(&worker.mutex);
    (void)pthread_cond_destroy(&worker.changed);
    return code;
}
