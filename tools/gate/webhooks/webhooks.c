/* See webhooks.h. Threads: deliver_webhooks() and its callees run on a separate thread, the webhook
 * thread. The header names the threads of the public functions. */
#include "webhooks/webhooks.h"

#include <errno.h>
#include <jansson.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "common/assert.h"
#include "common/clock.h"
#include "ids.h"
#include "tools/json.h"
#include "tools/results.h"
#include "webhooks/webhooks_state.h"

/* -- Taking events --------------------------------------------------------------------------- */

static void
handle_taken(struct webhooks *webhooks, void *subject, struct qo_result *result)
{
    struct subscriber *subscriber = subject;
    struct qo_value lease = {0}, stopped = {0};
    subscriber->taking = false;
    if (qo_result_outcome(result) == QO_OUTCOME_OK && qo_result_value(result, "lease", &lease) &&
        lease.type == QO_TYPE_TEXT) {
        lease_begin(webhooks, subscriber, result, lease.text);
        return;
    }
    enum qo_code code = qo_result_code(result);
    if (code == QO_CODE_FORBIDDEN && subscriber->take_code != code) {
        fprintf(stderr, "quorder-gate: cannot deliver the webhooks of %s: %s\n", subscriber->name,
                qo_result_failure(result)->message);
    }
    subscriber->take_code = code;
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
    struct qo_request *take = subscriber_make_request(subscriber, "consumer.take");
    (void)qo_request_set_text(take, "request_id", id_new(clock_wall_us()).text);
    (void)qo_request_set_text(take, "actor", "quorder-gate");
    (void)qo_request_set_integer(take, "wait_ms", GATE_WEBHOOK_WAIT_MS);
    (void)qo_request_set_integer(take, "limit", subscriber_lease_size(subscriber));
    subscriber->gone = false;
    subscriber->taking = calls_send(webhooks, take, handle_taken, subscriber);
}

static uint32_t
idle_connections_max(const struct webhooks *webhooks)
{
    return webhooks->posts_max / 4;
}

/* Closes the connections of idle consumers. libcurl limits those of each pool, but not their sum.
 */
static void
close_idle_connections(struct webhooks *webhooks, int64_t now_us)
{
    uint64_t left = idle_connections_max(webhooks);
    for (struct subscriber *one = webhooks->subscribers; one != NULL; one = one->next) {
        uint64_t idle = pool_estimate_idle(one->pool);
        idle = idle < idle_connections_max(webhooks) ? idle : idle_connections_max(webhooks);
        if (idle > left ||
            (one->posts == 0 && now_us - one->posted_us > GATE_WEBHOOK_IDLE_MS * INT64_C(1000))) {
            pool_retire(&one->pool);
        } else {
            left -= idle;
        }
    }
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
            subscriber_free(subscriber);
            continue;
        }
        if (subscriber->listed && !subscriber->taking && now_us >= subscriber->pause_until_us &&
            subscriber->posts < webhooks->share && !atomic_load(&webhooks->ending)) {
            take_events(webhooks, subscriber);
        }
        at = &subscriber->next;
    }
}

/* -- Consumers ------------------------------------------------------------------------------- */

static void handle_list(struct webhooks *webhooks, void *subject, struct qo_result *result);

/* `cursor` is NULL for the first page. */
static void
request_page(struct webhooks *webhooks, const char *cursor)
{
    struct qo_request *list = calls_make_list_request();
    (void)qo_request_set_text(list, "consistency", "local");
    if (cursor != NULL) {
        (void)qo_request_set_text(list, "cursor", cursor);
    } else {
        (void)json_array_clear(webhooks->pages);
    }
    list->deadline_ms = GATE_WEBHOOK_LIST_DEADLINE_MS;
    webhooks->listing = calls_send(webhooks, list, handle_list, NULL);
}

static void
update_subscribers(struct webhooks *webhooks)
{
    json_t *consumer = NULL;
    size_t index = 0;
    uint32_t count = 0;
    for (struct subscriber *one = webhooks->subscribers; one != NULL; one = one->next) {
        one->listed = false;
    }
    json_array_foreach(webhooks->pages, index, consumer)
    {
        count += subscriber_update(webhooks, consumer);
    }
    webhooks->share = webhooks->posts_max / (count > 0 ? count : 1) + 1;
}

static void
handle_list(struct webhooks *webhooks, void *subject, struct qo_result *result)
{
    (void)subject;
    enum qo_code code = qo_result_code(result);
    webhooks->listing = false;
    if (code == QO_CODE_OK) {
        json_t *page = json_of_key(result, "consumers"), *cursor = json_of_key(result, "cursor");
        (void)json_array_extend(webhooks->pages, page);
        if (json_is_string(cursor)) {
            request_page(webhooks, json_string_value(cursor));
        } else {
            update_subscribers(webhooks);
        }
        json_decref(page);
        json_decref(cursor);
    } else if (code != webhooks->list_code && code != QO_CODE_CLOSED) {
        fprintf(stderr, "quorder-gate: cannot read the consumers for webhooks: %s\n",
                qo_result_failure(result)->message);
    }
    webhooks->list_code = code;
    webhooks->list_us = clock_monotonic_us() + GATE_WEBHOOK_LIST_MS * INT64_C(1000);
    qo_result_free(result);
}

static void
list_consumers(struct webhooks *webhooks, int64_t now_us)
{
    if (!webhooks->listing &&
        (now_us >= webhooks->list_us || atomic_exchange(&webhooks->outdated, false))) {
        request_page(webhooks, NULL);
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
            CURLcode code = message->data.result; /* lease_finish_post() frees the message. */
            lease_finish_post(webhooks, post_context(message->easy_handle), code);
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
        calls_receive(webhooks);
        (void)curl_multi_perform(webhooks->multi, &running);
        finish_posts(webhooks);
        list_consumers(webhooks, now_us);
        leases_check(webhooks, now_us);
        check_subscribers(webhooks, now_us);
        close_idle_connections(webhooks, now_us);
        (void)curl_multi_poll(webhooks->multi, NULL, 0, GATE_WEBHOOK_TICK_MS, NULL);
    }
    return NULL;
}

/* Leaves half of the file descriptors to the clients of the gateway. */
static uint32_t
posts_max(void)
{
    struct rlimit files = {0, 0};
    bool is_low =
        getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_max / 2 < GATE_WEBHOOK_POSTS_MAX;
    return is_low ? (uint32_t)(files.rlim_max / 2) : GATE_WEBHOOK_POSTS_MAX;
}

struct webhooks *
webhooks_new(const struct signing_key *key, const struct targets *targets,
             const struct qo_options *options)
{
    struct webhooks *webhooks = mem_zalloc(sizeof *webhooks);
    webhooks->key = *key;
    webhooks->targets = *targets;
    webhooks->pages = json_array();
    pthread_mutex_init(&webhooks->mutex, NULL);
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
    webhooks->multi = curl_multi_init();
    QO_ASSERT(webhooks->multi != NULL);
    webhooks->posts_max = posts_max();
    /* By default, libcurl would close idle connections whenever few requests are in progress. */
    (void)curl_multi_setopt(webhooks->multi, CURLMOPT_MAXCONNECTS,
                            (long)idle_connections_max(webhooks));
    webhooks->client = qo_client_open(options);
    int error = webhooks->client == NULL
                    ? errno
                    : pthread_create(&webhooks->thread, NULL, deliver_webhooks, webhooks);
    if (error != 0) {
        qo_client_close(webhooks->client);
        (void)curl_multi_cleanup(webhooks->multi);
        json_decref(webhooks->pages);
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
    calls_discard(webhooks);
    while (webhooks->subscribers != NULL) {
        struct subscriber *subscriber = webhooks->subscribers;
        webhooks->subscribers = subscriber->next;
        subscriber_free(subscriber);
    }
    (void)curl_multi_cleanup(webhooks->multi);
    json_decref(webhooks->pages);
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
