/* qo_consume() of quorder.h: leases events of a consumer, calls the handler for each event, and
 * reports the results. Until a lease ends, no other worker gets its events. Thread: the caller's.
 * Each call of qo_consume() has a second thread (renewal.h). */
#include <poll.h>
#include <pthread.h>
#include <string.h>

#include "client.h"
#include "client/renewal.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "requests/params.h"
#include "wire/writer.h"

struct worker {
    struct qo_client *client;
    const char *name; /* The name of the consumer. */
    qo_event_fn handler;
    void *context;
    struct renewal *renewal;
};

static struct qo_result *
call_consumer(const struct worker *worker, struct qo_request *request)
{
    (void)qo_request_set_text(request, "name", worker->name);
    struct qo_result *result = qo_call(worker->client, request);
    qo_request_free(request);
    return result;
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
            int64_t left_ms = (end_us - now_us) / 1000 + 1;
            (void)poll(NULL, 0,
                       left_ms < QO_CLIENT_CONSUMER_STOPPED_MS ? (int)left_ms
                                                               : QO_CLIENT_CONSUMER_STOPPED_MS);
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
    renewal_set_lease(worker->renewal, lease.text);
    size_t handled = handle_events(worker, events, count, failed, &failed_count);
    enum qo_code code = report_events(worker, lease.text, handled, failed, failed_count);
    renewal_set_lease(worker->renewal, "");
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
start_renewal(struct worker *worker, int64_t end_us)
{
    for (;;) {
        struct qo_result *settings = renewal_read_settings(worker->client, worker->name);
        enum qo_outcome outcome = qo_result_outcome(settings);
        enum qo_code code = qo_result_code(settings);
        if (outcome == QO_OUTCOME_OK) {
            worker->renewal = renewal_start(worker->client, worker->name, settings);
            code = worker->renewal != NULL ? QO_CODE_OK : QO_CODE_LOCAL_OVERLOADED;
        }
        qo_result_free(settings);
        /* QO_CODE_BAD_REQUEST needs its own check: if the library rejects a request without sending
         * it, the outcome is not QO_OUTCOME_REFUSED. */
        if (outcome == QO_OUTCOME_OK || outcome == QO_OUTCOME_REFUSED ||
            code == QO_CODE_BAD_REQUEST || code == QO_CODE_CLOSED ||
            code == QO_CODE_WRONG_CLUSTER || clock_monotonic_us() >= end_us) {
            return code;
        }
    }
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
    /* Makes qo_client_close() wait until this thread has called inbox_leave(). */
    inbox_enter(&client->inbox);
    inbox_unlock(&client->inbox);
    enum qo_code code = start_renewal(&worker, end_of_wait(wait_ms));
    if (worker.renewal != NULL) {
        code = handle_leases(&worker, wait_ms);
        renewal_stop(worker.renewal);
    }
    inbox_lock(&client->inbox);
    inbox_leave(&client->inbox);
    return code;
}
