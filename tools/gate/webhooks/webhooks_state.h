/*
 * webhooks_state: what the files behind webhooks.h share. webhooks.c runs the thread and takes
 * leases, lease.c delivers their events, subscriber.c keeps the definitions of the consumers, and
 * calls.c talks to the cluster.
 *
 * Thread: the webhook thread, unless a comment says otherwise.
 */
#ifndef GATE_WEBHOOKS_WEBHOOKS_STATE_H
#define GATE_WEBHOOKS_WEBHOOKS_STATE_H

#include <pthread.h>

#include "common/bytes.h"
#include "metrics.h"
#include "webhooks/post.h"

struct lease;
struct reply;

/* A consumer with a `url` to which this gateway may deliver. */
struct subscriber {
    struct subscriber *next;
    char name[QO_NAME_MAX + 1];
    char url[QO_CONSUMER_URL_MAX + 1];
    enum target target;
    json_t *definition; /* From consumer.list. */
    bool listed;        /* The consumer was in the last result of consumer.list. */
    bool taking;        /* A request for a lease is in progress. */
    bool gone; /* The URL has answered 410 Gone. The next request for a lease clears this. */
    enum qo_code take_code; /* The last error, so that a repeated one is printed only once. */
    int64_t pause_until_us; /* No lease is requested before this time. */
    int64_t busy_until_us;  /* No event is sent before this time, at the receiver's request. */
    uint32_t leases, posts;
    struct pool *pool; /* May be NULL. */
    int64_t posted_us; /* When the last request ended. */
    struct webhook_counts *counts;
    /* The name of a lease that belongs to a consumer with this `url`, or empty if no such lease is
     * known. See is_confirmed(). */
    char confirmed[QO_REQUEST_ID_MAX + 1];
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

    struct subscriber *subscribers;
    struct lease *leases;
    uint32_t posts_max, share; /* Requests in progress: for all consumers, and for each one. */
    bool listing;
    json_t *pages;   /* The consumers of the pages of consumer.list that have arrived. */
    int64_t list_us; /* When to read the consumers again. */
    /* The outcome of the last consumer.list, so that a repeated error is printed only once. */
    enum qo_code list_code;
};

/* -- calls.c --------------------------------------------------------------------------------- */

/* It owns `result`. */
typedef void (*reply_fn)(struct webhooks *webhooks, void *subject, struct qo_result *result);

/* Sends a request and frees it. Returns false if libquorder does not accept it. */
bool calls_send(struct webhooks *webhooks, struct qo_request *request, reply_fn then,
                void *subject);
/* Returns a consumer.list that counts no lag. */
struct qo_request *calls_make_list_request(void);
/* Calls `then` for each result that has arrived. */
void calls_receive(struct webhooks *webhooks);
/* Frees these results instead. Thread: main, after the webhook thread has ended. */
void calls_discard(struct webhooks *webhooks);

/* -- subscriber.c ---------------------------------------------------------------------------- */

/* Adds or updates a subscriber from an item of consumer.list. Returns false if the consumer has no
 * URL to which this gateway may deliver. */
bool subscriber_update(struct webhooks *webhooks, json_t *consumer);
void subscriber_free(struct subscriber *subscriber);
/* Returns a number of the definition, or 0 if the cluster does not know the key. */
uint32_t subscriber_number(const struct subscriber *subscriber, const char *key);
/* Returns the number of events to ask for. */
uint32_t subscriber_lease_size(const struct subscriber *subscriber);
struct qo_request *subscriber_make_request(const struct subscriber *subscriber, const char *method);

/* -- lease.c --------------------------------------------------------------------------------- */

/* Begins to deliver the events in a result of consumer.take, and takes ownership of it. */
void lease_begin(struct webhooks *webhooks, struct subscriber *subscriber, struct qo_result *taken,
                 const char *id);
/* Continues the lease of a request that libcurl reports as complete. `context` is from
 * post_context(). */
void lease_finish_post(struct webhooks *webhooks, void *context, CURLcode code);
/* Frees the leases that have ended, and renews the others. */
void leases_check(struct webhooks *webhooks, int64_t now_us);

#endif
