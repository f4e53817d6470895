/* See webhooks_state.h. Delivers the events of one lease, and reports the results. Thread: the
 * webhook thread. */
#include <stdio.h>

#include "common/assert.h"
#include "common/clock.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/schedule.h"
#include "webhooks/webhooks_state.h"
#include "wire/methods.h"

struct lease {
    struct lease *next;
    struct subscriber *subscriber;
    char id[QO_REQUEST_ID_MAX + 1];
    struct qo_result *taken; /* Owns the events. */
    const struct qo_event *events;
    struct schedule *schedule;
    json_t *failed; /* At the index of each failed event, its item for consumer.done. */
    char url[QO_CONSUMER_URL_MAX + 1]; /* The URL of the requests in progress. */
    int64_t began_us, renew_us;
    int64_t pause_until_us; /* The end of the pause that `url` has asked for, or 0. */
    uint32_t calls;         /* Calls to the cluster in progress. */
    bool gone;              /* `url` has answered 410. */
    bool reported;
};

/* One event whose request is in progress. */
struct delivery {
    struct lease *lease;
    size_t index;
    struct post *post;
    int64_t began_us;
};

static void continue_lease(struct webhooks *webhooks, struct lease *lease);

/* -- Calls ----------------------------------------------------------------------------------- */

static void
finish_call(struct webhooks *webhooks, void *subject, struct qo_result *result)
{
    struct lease *lease = subject;
    (void)webhooks;
    QO_ASSERT(lease->calls > 0);
    lease->calls--; /* leases_check() frees the lease. */
    qo_result_free(result);
}

/* Returns a request about the lease, which also passes on a pause to the other gateways. */
static struct qo_request *
make_request(const struct lease *lease, const char *method)
{
    struct qo_request *request = subscriber_make_request(lease->subscriber, method);
    int64_t pause_ms = (lease->pause_until_us - clock_monotonic_us() + 999) / 1000;
    (void)qo_request_set_text(request, "lease", lease->id);
    if (lease->pause_until_us != 0 && pause_ms > 0) {
        (void)qo_request_set_integer(request, "pause_ms", pause_ms);
    }
    return request;
}

static void
renew_lease(struct webhooks *webhooks, struct lease *lease, int64_t now_us)
{
    lease->calls += calls_send(webhooks, make_request(lease, "consumer.renew"), finish_call, lease);
    lease->renew_us = now_us + subscriber_number(lease->subscriber, "lease_ms") * INT64_C(1000) / 3;
}

/* Ends a lease by telling the cluster how many of its events were handled, and which of them have
 * failed. The remaining events can be leased again at once. */
static void
report_lease(struct webhooks *webhooks, struct lease *lease)
{
    size_t handled = schedule_handled(lease->schedule);
    json_t *failed = json_array();
    for (size_t i = 0; i < handled; i++) {
        json_t *failure = json_array_get(lease->failed, i);
        if (json_is_object(failure)) {
            json_add(failed, json_incref(failure));
        }
    }
    struct buf raw = {0};
    struct qo_request *done = make_request(lease, "consumer.done");
    (void)json_to_messagepack(failed, &raw);
    (void)qo_request_set_raw(done, "failed", raw.data, raw.size);
    (void)qo_request_set_integer(done, "count", (int64_t)handled);
    buf_free(&raw);
    json_decref(failed);
    lease->reported = true;
    /* If libquorder does not accept the call, the events are delivered again after the lease has
     * expired. */
    lease->calls += calls_send(webhooks, done, finish_call, lease);
}

/* Ends the lease and stops its consumer for all gateways, because the receiver wants no more
 * events. */
static void
stop_consumer(struct webhooks *webhooks, struct lease *lease)
{
    struct subscriber *subscriber = lease->subscriber;
    subscriber->gone = true;
    subscriber->pause_until_us = clock_monotonic_us() + GATE_WEBHOOK_LIST_MS * INT64_C(2000);
    report_lease(webhooks, lease);
    struct qo_request *stop = subscriber_make_request(subscriber, "consumer.stop");
    (void)qo_request_set_text(stop, "reason", "410 Gone");
    lease->calls += calls_send(webhooks, stop, finish_call, lease);
}

/* -- Confirming the consumer ----------------------------------------------------------------- */

/* Reports whether the lease is known to belong to a consumer with the subscriber's URL. Leases are
 * requested by name, and a new consumer may have taken the name since the last consumer.list. The
 * name of a lease is EPOCH-CONSUMER-SHARD-NUMBER (consumer_lease_print()), and the number CONSUMER
 * is never used again. So one confirmation covers all leases with the same first two parts. */
static bool
is_confirmed(const struct lease *lease)
{
    const char *first = strchr(lease->id, '-');
    const char *second = first == NULL ? NULL : strchr(first + 1, '-');
    size_t size = second == NULL ? sizeof lease->id : (size_t)(second + 1 - lease->id);
    return strncmp(lease->id, lease->subscriber->confirmed, size) == 0;
}

/* Reports whether a consumer in the result of consumer.list has this lease. */
static bool
has_lease(json_t *consumer, const struct lease *lease)
{
    json_t *leases = json_object_get(consumer, "leases");
    for (size_t i = 0; i < json_array_size(leases); i++) {
        const char *id = json_string_value(json_object_get(json_array_get(leases, i), "lease"));
        if (id != NULL && strcmp(id, lease->id) == 0) {
            return true;
        }
    }
    return false;
}

static void
handle_confirmation(struct webhooks *webhooks, void *subject, struct qo_result *result)
{
    struct lease *lease = subject;
    struct subscriber *subscriber = lease->subscriber;
    json_t *consumers =
        qo_result_code(result) == QO_CODE_OK ? json_of_key(result, "consumers") : NULL;
    json_t *consumer = json_array_get(consumers, 0);
    if (has_lease(consumer, lease) && subscriber_update(webhooks, consumer)) {
        memcpy(subscriber->confirmed, lease->id, sizeof subscriber->confirmed);
        lease->gone = lease->gone && strcmp(lease->url, subscriber->url) == 0;
        if (lease->gone) {
            stop_consumer(webhooks, lease);
        } else {
            continue_lease(webhooks, lease);
        }
    } else {
        subscriber->listed = false; /* Takes no more leases, unless the next list has a URL. */
        report_lease(webhooks, lease);
    }
    json_decref(consumers);
    finish_call(webhooks, lease, result);
}

/* Reads the current definition of the lease's consumer. Then continues the lease, or returns its
 * remaining events if they are not for this gateway. Stops the consumer if its current URL has
 * answered 410. */
static void
confirm_lease(struct webhooks *webhooks, struct lease *lease)
{
    struct qo_request *list = calls_make_list_request();
    (void)qo_request_set_text(list, "name", lease->subscriber->name);
    if (calls_send(webhooks, list, handle_confirmation, lease)) {
        lease->calls++;
    } else {
        report_lease(webhooks, lease);
    }
}

/* -- Delivering ------------------------------------------------------------------------------ */

static void
start_post(struct webhooks *webhooks, struct lease *lease, size_t index)
{
    struct subscriber *subscriber = lease->subscriber;
    const struct post_options options = {
        .key = &webhooks->key,
        .targets = &webhooks->targets,
        .consumer = subscriber->name,
        .url = subscriber->url,
        .headers = json_object_get(subscriber->definition, "headers"),
        .secret_version = subscriber_number(subscriber, "secret_version"),
        .target = subscriber->target,
        .pool = &subscriber->pool};
    struct delivery *delivery = mem_alloc(sizeof *delivery);
    *delivery = (struct delivery){.lease = lease, .index = index, .began_us = clock_monotonic_us()};
    delivery->post = post_start(webhooks->multi, &options, &lease->events[index], delivery);
    subscriber->posts++;
    metrics_begin_webhook(subscriber->counts);
}

static bool
has_room(const struct webhooks *webhooks, const struct lease *lease)
{
    size_t running = schedule_running(lease->schedule);
    return running == 0 || (running < subscriber_number(lease->subscriber, "concurrency") &&
                            lease->subscriber->posts < webhooks->share &&
                            strcmp(lease->url, lease->subscriber->url) == 0);
}

/* Posts as many events as possible. Once no request is in progress and none may begin, ends the
 * lease, or first has its consumer confirmed. */
static void
continue_lease(struct webhooks *webhooks, struct lease *lease)
{
    const struct subscriber *subscriber = lease->subscriber;
    int64_t now_us = clock_monotonic_us();
    bool halts = subscriber->gone || !subscriber->listed || now_us < subscriber->busy_until_us ||
                 lease->pause_until_us != 0 || webhooks->ending;
    bool needs_confirmation = lease->gone || (!halts && !is_confirmed(lease));
    bool late =
        lease->url[0] != '\0' && now_us >= lease->began_us + GATE_WEBHOOK_BATCH_MS * INT64_C(1000);
    size_t index = 0;
    while (!halts && !needs_confirmation && has_room(webhooks, lease) &&
           schedule_begin(lease->schedule, late, &index)) {
        memcpy(lease->url, subscriber->url, sizeof lease->url);
        start_post(webhooks, lease, index);
    }
    if (schedule_running(lease->schedule) == 0 && needs_confirmation) {
        confirm_lease(webhooks, lease);
    } else if (schedule_running(lease->schedule) == 0) {
        report_lease(webhooks, lease);
    }
}

/* Records that an event has failed. If the receiver's Retry-After is longer than the consumer's own
 * retry delay, passes it on to the cluster. */
static void
add_failed(struct lease *lease, size_t index, const struct post_result *result)
{
    const json_t *delays = json_object_get(lease->subscriber->definition, "retry_ms");
    struct qo_value attempt = {0};
    (void)qo_event_value(&lease->events[index], "attempt", &attempt);
    const json_t *delay = json_array_get(delays, (size_t)attempt.integer - 1);
    json_t *failure = json_object();
    json_set(failure, "seq", json_natural(lease->events[index].seq));
    json_set(failure, "error", json_text(result->error));
    if (delay != NULL && result->retry_after_ms > (uint64_t)json_integer_value(delay)) {
        json_set(failure, "retry_ms", json_natural(result->retry_after_ms));
    }
    while (json_array_size(lease->failed) <= index) {
        json_add(lease->failed, json_null());
    }
    (void)json_array_set_new(lease->failed, index, failure);
}

/* The cluster stores the pause, so that an operator can end it. The gateway waits only until the
 * cluster has stored it. */
static void
pause_consumer(struct webhooks *webhooks, struct lease *lease, uint64_t pause_ms)
{
    struct subscriber *subscriber = lease->subscriber;
    int64_t now_us = clock_monotonic_us();
    pause_ms = pause_ms < QO_CONSUMER_PAUSE_MS_MAX ? pause_ms : QO_CONSUMER_PAUSE_MS_MAX;
    int64_t until_us = now_us + (int64_t)pause_ms * 1000;
    bool is_first = lease->pause_until_us == 0;
    lease->pause_until_us = until_us > lease->pause_until_us ? until_us : lease->pause_until_us;
    if (is_first && schedule_running(lease->schedule) > 0) {
        renew_lease(webhooks, lease, now_us);
    }
    until_us = now_us + GATE_WEBHOOK_BATCH_MS * INT64_C(1000);
    if (until_us > subscriber->busy_until_us) {
        subscriber->busy_until_us = until_us;
        subscriber->pause_until_us = until_us;
    }
}

void
lease_finish_post(struct webhooks *webhooks, void *context, CURLcode code)
{
    struct delivery *delivery = context;
    struct lease *lease = delivery->lease;
    struct post_result result = post_end(webhooks->multi, delivery->post, code);
    lease->subscriber->posts--;
    lease->subscriber->posted_us = clock_monotonic_us();
    metrics_end_webhook(lease->subscriber->counts, result.done,
                        clock_monotonic_us() - delivery->began_us);
    /* After 410, the event is neither done nor failed. consumer.stop takes only a name, and the
     * consumer or its URL may have been replaced during the request, so it is confirmed first. */
    lease->gone = lease->gone || result.gone;
    schedule_end(lease->schedule, delivery->index,
                 result.gone   ? SCHEDULE_RETURNED
                 : result.done ? SCHEDULE_DONE
                               : SCHEDULE_FAILED);
    if (!result.done && !result.gone) {
        add_failed(lease, delivery->index, &result);
    }
    if (result.busy && result.retry_after_ms > 0 &&
        strcmp(lease->url, lease->subscriber->url) == 0) {
        pause_consumer(webhooks, lease, result.retry_after_ms);
    }
    mem_free(delivery);
    continue_lease(webhooks, lease);
}

/* -- Life ------------------------------------------------------------------------------------ */

void
lease_begin(struct webhooks *webhooks, struct subscriber *subscriber, struct qo_result *taken,
            const char *id)
{
    struct lease *lease = mem_zalloc(sizeof *lease);
    size_t count = 0;
    (void)snprintf(lease->id, sizeof lease->id, "%s", id);
    lease->subscriber = subscriber;
    lease->taken = taken;
    lease->events = qo_result_events(taken, &count);
    lease->schedule = schedule_new(lease->events, count);
    lease->failed = json_array();
    lease->began_us = clock_monotonic_us();
    lease->renew_us =
        lease->began_us + subscriber_number(subscriber, "lease_ms") * INT64_C(1000) / 3;
    lease->next = webhooks->leases;
    webhooks->leases = lease;
    subscriber->leases++;
    continue_lease(webhooks, lease);
}

void
leases_check(struct webhooks *webhooks, int64_t now_us)
{
    struct lease **at = &webhooks->leases;
    while (*at != NULL) {
        struct lease *lease = *at;
        if (!lease->reported || lease->calls > 0) {
            if (!lease->reported && lease->calls == 0 && now_us >= lease->renew_us) {
                renew_lease(webhooks, lease, now_us);
            }
            at = &lease->next;
            continue;
        }
        *at = lease->next;
        lease->subscriber->leases--;
        schedule_free(lease->schedule);
        json_decref(lease->failed);
        qo_result_free(lease->taken);
        mem_free(lease);
    }
}
