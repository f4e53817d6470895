/* See webhooks.h, which explains leases. Threads: deliver_webhooks() and its callees run on a
 * separate thread, the webhook thread. hand_over() runs on libquorder's thread. The header names
 * the threads of the public functions. */
#include "webhooks/webhooks.h"

#include <errno.h>
#include <jansson.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "ids.h"
#include "tools/json.h"
#include "tools/results.h"
#include "webhooks/post.h"

/* A consumer with a `url` to which this gateway may deliver. */
struct subscriber {
    struct subscriber *next;
    char name[QO_NAME_MAX + 1];
    char url[QO_CONSUMER_URL_MAX + 1];
    enum target target;
    uint32_t secret_version, lease_ms;
    uint64_t retry_ms[QO_CONSUMER_RETRIES_MAX];
    size_t retries_count;
    bool listed; /* The consumer was in the last result of consumer.list. */
    bool taking; /* A request for a lease is in progress. */
    bool gone;   /* The URL has answered 410 Gone. The next request for a lease clears this. */
    int64_t pause_until_us; /* No lease is requested before this time. */
    uint32_t leases;
    /* The name of a lease that belongs to a consumer with this `url`, or empty if no such lease is
     * known. See is_confirmed(). */
    char confirmed[QO_REQUEST_ID_MAX + 1];
};

struct lease {
    struct lease *next;
    struct subscriber *subscriber;
    char id[QO_REQUEST_ID_MAX + 1];
    struct qo_result *taken; /* Owns the events. */
    const struct qo_event *events;
    size_t count, handled;
    json_t *failed;                    /* The failed events, for consumer.done. */
    struct post *post;                 /* The HTTP request in progress, or NULL. */
    char url[QO_CONSUMER_URL_MAX + 1]; /* The URL of the latest HTTP request. */
    int64_t began_us, renew_us;
    uint32_t calls; /* Calls to the cluster in progress. */
    bool gone;      /* `url` has answered 410 to the next event of this lease. */
    bool reported;
};

struct reply;
typedef void (*reply_fn)(struct webhooks *webhooks, void *subject, struct qo_result *result);

/* A call to the cluster, whose result hand_over() passes to the webhook thread. */
struct reply {
    struct reply *next;
    struct webhooks *webhooks;
    reply_fn then;
    void *subject;
    struct qo_result *result;
};

struct webhooks {
    struct signing_key key;
    struct targets targets;
    struct qo_client *client;
    pthread_t thread;
    CURLM *multi;
    _Atomic bool ending;
    _Atomic bool outdated; /* A consumer has changed since the last consumer.list. */

    pthread_mutex_t mutex;
    struct reply *replies; /* Guarded by the mutex; the latest first. */

    /* Only the webhook thread uses the following fields. */
    struct subscriber *subscribers;
    struct lease *leases;
    uint32_t leases_count;
    bool listing;
    int64_t list_us; /* When to read the consumers again. */
    /* The outcome of the last consumer.list, so that a repeated error is printed only once. */
    enum qo_code list_code;
};

/* -- Calls ----------------------------------------------------------------------------------- */

/* Passes a result to the webhook thread. Thread: libquorder's. */
static void
hand_over(struct qo_result *result, void *context)
{
    struct reply *reply = context;
    struct webhooks *webhooks = reply->webhooks;
    reply->result = result;
    pthread_mutex_lock(&webhooks->mutex);
    reply->next = webhooks->replies;
    webhooks->replies = reply;
    pthread_mutex_unlock(&webhooks->mutex);
    (void)curl_multi_wakeup(webhooks->multi);
}

/* Sends a request and frees it. Returns false if libquorder does not accept it. */
static bool
call_cluster(struct webhooks *webhooks, struct qo_request *request, reply_fn then, void *subject)
{
    struct reply *reply = mem_alloc(sizeof *reply);
    *reply = (struct reply){.webhooks = webhooks, .then = then, .subject = subject};
    bool sent = qo_call_async(webhooks->client, request, hand_over, reply) == QO_CODE_OK;
    qo_request_free(request);
    if (!sent) {
        mem_free(reply);
    }
    return sent;
}

static struct qo_request *
make_request(const char *method, const struct subscriber *subscriber, const struct lease *lease)
{
    struct qo_request *request = qo_request_new(method, QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", subscriber->name);
    if (lease != NULL) {
        (void)qo_request_set_text(request, "lease", lease->id);
    }
    return request;
}

static void
take_replies(struct webhooks *webhooks)
{
    pthread_mutex_lock(&webhooks->mutex);
    struct reply *latest = webhooks->replies, *first = NULL;
    webhooks->replies = NULL;
    pthread_mutex_unlock(&webhooks->mutex);
    while (latest != NULL) { /* Reverses the list. */
        struct reply *next = latest->next;
        latest->next = first;
        first = latest;
        latest = next;
    }
    while (first != NULL) {
        struct reply *next = first->next;
        first->then(webhooks, first->subject, first->result);
        mem_free(first);
        first = next;
    }
}

/* -- Leases ---------------------------------------------------------------------------------- */

static void
finish_call(struct webhooks *webhooks, void *subject, struct qo_result *result)
{
    struct lease *lease = subject;
    (void)webhooks;
    QO_ASSERT(lease->calls > 0);
    lease->calls--; /* check_leases() frees the lease. */
    qo_result_free(result);
}

/* Ends a lease by telling the cluster how many of its events were handled, and which of them have
 * failed. The remaining events can be leased again at once. */
static void
report_lease(struct webhooks *webhooks, struct lease *lease)
{
    struct buf failed = {0};
    struct qo_request *done = make_request("consumer.done", lease->subscriber, lease);
    (void)json_to_messagepack(lease->failed, &failed);
    (void)qo_request_set_raw(done, "failed", failed.data, failed.size);
    (void)qo_request_set_integer(done, "count", (int64_t)lease->handled);
    buf_free(&failed);
    lease->reported = true;
    /* If libquorder does not accept the call, the events are delivered again after the lease has
     * expired. */
    lease->calls += call_cluster(webhooks, done, finish_call, lease);
}

/* Ends the lease and stops its consumer for all gateways, because the receiver wants no more
 * events. */
static void
stop_consumer(struct webhooks *webhooks, struct lease *lease)
{
    struct subscriber *subscriber = lease->subscriber;
    subscriber->gone = true;
    subscriber->pause_until_us = clock_monotonic_us() + 2 * GATE_WEBHOOK_LIST_MS * INT64_C(1000);
    report_lease(webhooks, lease);
    struct qo_request *stop = make_request("consumer.stop", subscriber, NULL);
    (void)qo_request_set_text(stop, "reason", "410 Gone");
    lease->calls += call_cluster(webhooks, stop, finish_call, lease);
}

/* Returns whether an earlier event of the order `id` has failed in this lease. If so, the gateway
 * skips the later events of this order. The cluster delivers them again after the failed event. */
static bool
waits_for_failed(const struct lease *lease, const char *id)
{
    size_t index = 0;
    json_t *failed = NULL;
    json_array_foreach(lease->failed, index, failed)
    {
        int64_t seq = json_integer_value(json_object_get(failed, "seq"));
        for (size_t i = 0; i < lease->handled; i++) {
            if ((int64_t)lease->events[i].seq == seq && strcmp(lease->events[i].id, id) == 0) {
                return true;
            }
        }
    }
    return false;
}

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

static void confirm_lease(struct webhooks *webhooks, struct lease *lease);

/* Posts the next event of the lease to the consumer's URL. If no event is left or the lease must
 * end early, reports the results to the cluster instead. */
static void
continue_lease(struct webhooks *webhooks, struct lease *lease)
{
    const struct subscriber *subscriber = lease->subscriber;
    int64_t end_us = lease->began_us + GATE_WEBHOOK_BATCH_MS * INT64_C(1000);
    while (lease->handled < lease->count &&
           waits_for_failed(lease, lease->events[lease->handled].id)) {
        lease->handled++;
    }
    bool late = lease->handled > 0 && clock_monotonic_us() >= end_us;
    if (lease->handled == lease->count || subscriber->gone || late || !subscriber->listed ||
        atomic_load(&webhooks->ending)) {
        report_lease(webhooks, lease);
        return;
    }
    if (!is_confirmed(lease)) {
        confirm_lease(webhooks, lease);
        return;
    }
    memcpy(lease->url, subscriber->url, sizeof lease->url);
    const struct post_options options = {.key = &webhooks->key,
                                         .consumer = subscriber->name,
                                         .url = subscriber->url,
                                         .secret_version = subscriber->secret_version,
                                         .target = subscriber->target};
    lease->post = post_start(webhooks->multi, &options, &lease->events[lease->handled], lease);
}

/* Records that the event has failed. If the receiver's Retry-After is longer than the consumer's
 * own retry delay, passes it on to the cluster. */
static void
add_failed(struct lease *lease, const struct qo_event *event, const struct post_result *result)
{
    const struct subscriber *subscriber = lease->subscriber;
    struct qo_value attempt = {0};
    json_t *failed = json_object();
    json_set(failed, "seq", json_natural(event->seq));
    json_set(failed, "error", json_text(result->error));
    if (qo_event_value(event, "attempt", &attempt) && attempt.integer > 0 &&
        (size_t)attempt.integer <= subscriber->retries_count &&
        result->retry_after_ms > subscriber->retry_ms[attempt.integer - 1]) {
        json_set(failed, "retry_ms", json_natural(result->retry_after_ms));
    }
    json_add(lease->failed, failed);
}

static void
finish_post(struct webhooks *webhooks, struct lease *lease, CURLcode code)
{
    struct post_result result = post_end(webhooks->multi, lease->post, code);
    lease->post = NULL;
    lease->gone = result.gone;
    if (result.gone) {
        /* The event is neither done nor failed. consumer.stop takes only a name, and the consumer
         * or its URL may have been replaced during the request. */
        confirm_lease(webhooks, lease);
        return;
    }
    if (!result.done) {
        add_failed(lease, &lease->events[lease->handled], &result);
    }
    lease->handled++;
    continue_lease(webhooks, lease);
}

static void
renew_lease(struct webhooks *webhooks, struct lease *lease, int64_t now_us)
{
    struct qo_request *renew = make_request("consumer.renew", lease->subscriber, lease);
    lease->calls += call_cluster(webhooks, renew, finish_call, lease);
    lease->renew_us = now_us + lease->subscriber->lease_ms * INT64_C(1000) / 3;
}

/* Frees the leases that have ended, and renews the others. */
static void
check_leases(struct webhooks *webhooks, int64_t now_us)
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
        webhooks->leases_count--;
        lease->subscriber->leases--;
        json_decref(lease->failed);
        qo_result_free(lease->taken);
        mem_free(lease);
    }
}

/* -- Taking events --------------------------------------------------------------------------- */

static void
add_lease(struct webhooks *webhooks, struct subscriber *subscriber, struct qo_result *result,
          const char *id)
{
    struct lease *lease = mem_zalloc(sizeof *lease);
    (void)snprintf(lease->id, sizeof lease->id, "%s", id);
    lease->subscriber = subscriber;
    lease->taken = result;
    lease->events = qo_result_events(result, &lease->count);
    lease->failed = json_array();
    lease->began_us = clock_monotonic_us();
    lease->renew_us = lease->began_us + subscriber->lease_ms * INT64_C(1000) / 3;
    lease->next = webhooks->leases;
    webhooks->leases = lease;
    webhooks->leases_count++;
    subscriber->leases++;
    continue_lease(webhooks, lease);
}

static void
handle_taken(struct webhooks *webhooks, void *subject, struct qo_result *result)
{
    struct subscriber *subscriber = subject;
    struct qo_value lease = {0}, stopped = {0};
    subscriber->taking = false;
    if (qo_result_outcome(result) == QO_OUTCOME_OK && qo_result_value(result, "lease", &lease) &&
        lease.type == QO_TYPE_TEXT) {
        add_lease(webhooks, subscriber, result, lease.text);
        return;
    }
    bool pauses = qo_result_outcome(result) != QO_OUTCOME_OK ||
                  (qo_result_value(result, "stopped", &stopped) && stopped.type != QO_TYPE_NIL);
    if (pauses) {
        subscriber->pause_until_us = clock_monotonic_us() + GATE_WEBHOOK_PAUSE_MS * INT64_C(1000);
    }
    qo_result_free(result);
}

static void
take_events(struct webhooks *webhooks, struct subscriber *subscriber)
{
    struct qo_request *take = make_request("consumer.take", subscriber, NULL);
    (void)qo_request_set_text(take, "request_id", id_new(clock_wall_us()).text);
    (void)qo_request_set_text(take, "actor", "quorder-gate");
    (void)qo_request_set_integer(take, "wait_ms", GATE_WEBHOOK_WAIT_MS);
    subscriber->gone = false;
    subscriber->taking = call_cluster(webhooks, take, handle_taken, subscriber);
}

/* Requests a lease for each consumer that is not waiting for one yet. Frees the consumers that were
 * removed. */
static void
check_subscribers(struct webhooks *webhooks, int64_t now_us)
{
    struct subscriber **at = &webhooks->subscribers;
    while (*at != NULL) {
        struct subscriber *subscriber = *at;
        if (!subscriber->listed && !subscriber->taking && subscriber->leases == 0) {
            *at = subscriber->next;
            mem_free(subscriber);
            continue;
        }
        if (subscriber->listed && !subscriber->taking && now_us >= subscriber->pause_until_us &&
            webhooks->leases_count < GATE_WEBHOOK_LEASES_MAX && !atomic_load(&webhooks->ending)) {
            take_events(webhooks, subscriber);
        }
        at = &subscriber->next;
    }
}

/* -- Consumers ------------------------------------------------------------------------------- */

static struct subscriber *
find_subscriber(struct webhooks *webhooks, const char *name)
{
    struct subscriber *subscriber = webhooks->subscribers;
    while (subscriber != NULL && strcmp(subscriber->name, name) != 0) {
        subscriber = subscriber->next;
    }
    if (subscriber == NULL) {
        subscriber = mem_zalloc(sizeof *subscriber);
        (void)snprintf(subscriber->name, sizeof subscriber->name, "%s", name);
        subscriber->next = webhooks->subscribers;
        webhooks->subscribers = subscriber;
    }
    return subscriber;
}

/* Returns false if the consumer has no URL to which this gateway may deliver. */
static bool
update_subscriber(struct webhooks *webhooks, json_t *consumer)
{
    const char *name = json_string_value(json_object_get(consumer, "name"));
    const char *url = json_string_value(json_object_get(consumer, "url"));
    enum target target = url == NULL ? TARGET_REFUSED : targets_find(&webhooks->targets, url);
    if (name == NULL || strlen(name) > QO_NAME_MAX || target == TARGET_REFUSED ||
        strlen(url) > QO_CONSUMER_URL_MAX) {
        return false;
    }
    struct subscriber *subscriber = find_subscriber(webhooks, name);
    json_t *delays = json_object_get(consumer, "retry_ms");
    if (strcmp(subscriber->url, url) != 0) {
        subscriber->confirmed[0] = '\0';
    }
    (void)snprintf(subscriber->url, sizeof subscriber->url, "%s", url);
    subscriber->listed = true;
    subscriber->target = target;
    subscriber->secret_version =
        (uint32_t)json_integer_value(json_object_get(consumer, "secret_version"));
    subscriber->lease_ms = (uint32_t)json_integer_value(json_object_get(consumer, "lease_ms"));
    subscriber->retries_count = json_array_size(delays);
    if (subscriber->retries_count > QO_CONSUMER_RETRIES_MAX) {
        subscriber->retries_count = QO_CONSUMER_RETRIES_MAX;
    }
    for (size_t i = 0; i < subscriber->retries_count; i++) {
        subscriber->retry_ms[i] = (uint64_t)json_integer_value(json_array_get(delays, i));
    }
    return true;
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
    if (has_lease(consumer, lease) && update_subscriber(webhooks, consumer)) {
        memcpy(subscriber->confirmed, lease->id, sizeof subscriber->confirmed);
        if (lease->gone && strcmp(lease->url, subscriber->url) == 0) {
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
    struct qo_request *list = qo_request_new("consumer.list", QO_EFFECT_NONE);
    (void)qo_request_set_text(list, "name", lease->subscriber->name);
    if (call_cluster(webhooks, list, handle_confirmation, lease)) {
        lease->calls++;
    } else {
        report_lease(webhooks, lease);
    }
}

static void
handle_list(struct webhooks *webhooks, void *subject, struct qo_result *result)
{
    (void)subject;
    enum qo_code code = qo_result_code(result);
    if (code == QO_CODE_OK) {
        json_t *consumers = json_of_key(result, "consumers"), *consumer = NULL;
        size_t index = 0;
        for (struct subscriber *one = webhooks->subscribers; one != NULL; one = one->next) {
            one->listed = false;
        }
        json_array_foreach(consumers, index, consumer)
        {
            (void)update_subscriber(webhooks, consumer);
        }
        json_decref(consumers);
    } else if (code != webhooks->list_code && code != QO_CODE_CLOSED) {
        fprintf(stderr, "quorder-gate: cannot read the consumers for webhooks: %s\n",
                qo_result_failure(result)->message);
    }
    webhooks->list_code = code;
    webhooks->listing = false;
    webhooks->list_us = clock_monotonic_us() + GATE_WEBHOOK_LIST_MS * INT64_C(1000);
    qo_result_free(result);
}

static void
list_consumers(struct webhooks *webhooks, int64_t now_us)
{
    if (!webhooks->listing &&
        (now_us >= webhooks->list_us || atomic_exchange(&webhooks->outdated, false))) {
        struct qo_request *list = qo_request_new("consumer.list", QO_EFFECT_NONE);
        (void)qo_request_set_text(list, "consistency", "local");
        list->deadline_ms = GATE_WEBHOOK_LIST_DEADLINE_MS;
        webhooks->listing = call_cluster(webhooks, list, handle_list, NULL);
    }
}

/* -- The thread ------------------------------------------------------------------------------ */

static void
finish_posts(struct webhooks *webhooks)
{
    int left = 0;
    CURLMsg *message = NULL;
    while ((message = curl_multi_info_read(webhooks->multi, &left)) != NULL) {
        if (message->msg == CURLMSG_DONE) {
            CURLcode code = message->data.result; /* finish_post() frees the message. */
            finish_post(webhooks, post_context(message->easy_handle), code);
        }
    }
}

static void *
deliver_webhooks(void *context)
{
    struct webhooks *webhooks = context;
    int running = 0;
    while (!atomic_load(&webhooks->ending) || webhooks->leases != NULL) {
        int64_t now_us = clock_monotonic_us();
        take_replies(webhooks);
        (void)curl_multi_perform(webhooks->multi, &running);
        finish_posts(webhooks);
        list_consumers(webhooks, now_us);
        check_leases(webhooks, now_us);
        check_subscribers(webhooks, now_us);
        (void)curl_multi_poll(webhooks->multi, NULL, 0, GATE_WEBHOOK_TICK_MS, NULL);
    }
    return NULL;
}

struct webhooks *
webhooks_new(const struct signing_key *key, const struct targets *targets,
             const struct qo_options *options)
{
    struct webhooks *webhooks = mem_zalloc(sizeof *webhooks);
    webhooks->key = *key;
    webhooks->targets = *targets;
    pthread_mutex_init(&webhooks->mutex, NULL);
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
    webhooks->multi = curl_multi_init();
    QO_ASSERT(webhooks->multi != NULL);
    webhooks->client = qo_client_open(options);
    int error = webhooks->client == NULL
                    ? errno
                    : pthread_create(&webhooks->thread, NULL, deliver_webhooks, webhooks);
    if (error != 0) {
        qo_client_close(webhooks->client);
        (void)curl_multi_cleanup(webhooks->multi);
        mem_free(webhooks);
        errno = error;
        return NULL;
    }
    return webhooks;
}

void
webhooks_end(struct webhooks *webhooks)
{
    if (webhooks != NULL) {
        atomic_store(&webhooks->ending, true);
        (void)curl_multi_wakeup(webhooks->multi);
    }
}

void
webhooks_free(struct webhooks *webhooks)
{
    if (webhooks == NULL) {
        return;
    }
    pthread_join(webhooks->thread, NULL);
    qo_client_close(webhooks->client); /* Ends the requests for leases. */
    while (webhooks->replies != NULL) {
        struct reply *reply = webhooks->replies;
        webhooks->replies = reply->next;
        qo_result_free(reply->result);
        mem_free(reply);
    }
    while (webhooks->subscribers != NULL) {
        struct subscriber *subscriber = webhooks->subscribers;
        webhooks->subscribers = subscriber->next;
        mem_free(subscriber);
    }
    (void)curl_multi_cleanup(webhooks->multi);
    pthread_mutex_destroy(&webhooks->mutex);
    mem_free(webhooks);
    curl_global_cleanup();
}

void
webhooks_update(struct webhooks *webhooks)
{
    if (webhooks != NULL) {
        atomic_store(&webhooks->outdated, true);
        (void)curl_multi_wakeup(webhooks->multi);
    }
}

bool
webhooks_allow(const struct webhooks *webhooks, const char *url)
{
    return webhooks != NULL && targets_find(&webhooks->targets, url) != TARGET_REFUSED;
}

void
webhooks_secret(const struct webhooks *webhooks, const char *consumer, uint32_t version,
                char out[SIGNING_SECRET_SIZE])
{
    struct sha256 secret = signing_secret(&webhooks->key, consumer, version);
    signing_secret_text(&secret, out);
}
