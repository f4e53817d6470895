/* Functions of quorder.h with which the program starts calls and feeds. Thread: the program's
 * threads, except for functions marked "I/O", which run on the client's I/O thread. */
#include <pthread.h>

#include "client.h"
#include "common/assert.h"
#include "results/result.h"

/* -- Calls ------------------------------------------------------------------------------------- */

static enum qo_code
add_call(struct qo_client *client, const struct qo_request *request, qo_result_fn callback,
         void *context, bool wakes)
{
    QO_PRE(client != NULL && request != NULL && callback != NULL);
    if (client_is_forked(client)) {
        return QO_CODE_CLOSED;
    }
    struct call *call = call_new(request, &client->defaults);
    call->callback = callback;
    call->context = context;
    inbox_lock(&client->inbox);
    enum qo_code code = inbox_add_call(&client->inbox, &call->all, call->request.encoded_bytes);
    if (wakes && code == QO_CODE_OK) {
        inbox_wake(&client->inbox);
    }
    inbox_unlock(&client->inbox);
    if (code != QO_CODE_OK) {
        call_free(call);
    }
    return code;
}

enum qo_code
qo_call_async(struct qo_client *client, const struct qo_request *request, qo_result_fn callback,
              void *context)
{
    return add_call(client, request, callback, context, true);
}

enum qo_code
qo_call_queued(struct qo_client *client, const struct qo_request *request, qo_result_fn callback,
               void *context)
{
    return add_call(client, request, callback, context, false);
}

void
qo_flush(struct qo_client *client)
{
    if (client_is_forked(client)) {
        return;
    }
    inbox_lock(&client->inbox);
    if (!list_empty(&client->inbox.calls)) {
        inbox_wake(&client->inbox);
    }
    inbox_unlock(&client->inbox);
}

void
qo_cancel_wait(struct qo_client *client, const void *context)
{
    if (client_is_forked(client)) {
        return;
    }
    inbox_lock(&client->inbox);
    call_cancel_waits(&client->inbox.calls, context);
    buf_append(&client->inbox.cancelled, &context, sizeof context);
    inbox_wake(&client->inbox);
    inbox_unlock(&client->inbox);
}

/* A thread inside qo_call(). */
struct waiter {
    struct inbox *inbox;
    pthread_cond_t answered;
    struct qo_result *result; /* Guarded by the inbox's lock. NULL until the call ends. */
};

/* Thread: I/O. */
static void
wake_waiter(struct qo_result *result, void *context)
{
    struct waiter *waiter = context;
    struct inbox *inbox = waiter->inbox;
    inbox_lock(inbox);
    waiter->result = result;
    (void)pthread_cond_signal(&waiter->answered);
    inbox_unlock(inbox); /* From here on, `waiter` may no longer exist. */
}

/* Returns the result of a call that the client did not accept, and frees the call. */
static struct qo_result *
fail_call(struct call *call, enum qo_code code, const char *message)
{
    struct qo_result *result = result_of_failure(&call->request, NULL, code, message);
    result_complete(result, QO_OUTCOME_FAILED, 0, false);
    call_free(call);
    return result;
}

struct qo_result *
qo_call(struct qo_client *client, const struct qo_request *request)
{
    QO_PRE(client != NULL && request != NULL);
    /* A callback must not use qo_call(): the I/O thread would wait for itself. */
    QO_PRE(!pthread_equal(pthread_self(), client->thread));
    struct inbox *inbox = &client->inbox;
    struct waiter waiter = {.inbox = inbox};
    struct call *call = call_new(request, &client->defaults);
    if (client_is_forked(client)) {
        return fail_call(call, QO_CODE_CLOSED,
                         "The client was opened before fork(); open a new one in this process.");
    }
    call->callback = wake_waiter;
    call->context = &waiter;
    (void)pthread_cond_init(&waiter.answered, NULL);
    inbox_enter(inbox);
    enum qo_code code = inbox_add_call_when_room(inbox, &call->all, call->request.encoded_bytes,
                                                 call->request.deadline_us);
    while (code == QO_CODE_OK && waiter.result == NULL) {
        (void)pthread_cond_wait(&waiter.answered, &inbox->lock);
    }
    inbox_leave(inbox); /* From here on, the client may have been freed. */
    (void)pthread_cond_destroy(&waiter.answered);
    if (code != QO_CODE_OK) {
        return fail_call(call, code,
                         code == QO_CODE_CLOSED
                             ? "The client is closed."
                             : "The call timed out while too many calls were in progress.");
    }
    return waiter.result;
}

/* -- Feeds ------------------------------------------------------------------------------------- */

static struct qo_feed *
open_feed(struct qo_client *client, const struct qo_feed_options *options, struct feed_lists lists,
          qo_feed_fn callback, void *context)
{
    static const struct qo_feed_options defaults;
    QO_PRE(client != NULL && callback != NULL);
    if (client_is_forked(client)) {
        return NULL;
    }
    QO_PRE(!pthread_equal(pthread_self(), client->thread));
    struct qo_feed *feed = feed_new(options == NULL ? &defaults : options, lists);
    if (feed == NULL) {
        return NULL;
    }
    feed->client = client;
    feed->callback = callback;
    feed->context = context;
    if (!inbox_add_feed(&client->inbox, &feed->all)) {
        feed_free(feed);
        return NULL;
    }
    return feed;
}

struct qo_feed *
qo_feed_open(struct qo_client *client, const struct qo_feed_options *options, qo_feed_fn callback,
             void *context)
{
    return open_feed(client, options, (struct feed_lists){0}, callback, context);
}

struct qo_feed *
qo_feed_open_orders(struct qo_client *client, const struct qo_feed_options *options,
                    const char *const *ids, size_t ids_count, qo_feed_fn callback, void *context)
{
    struct feed_lists lists = {.ids = ids, .ids_count = ids_count};
    return open_feed(client, options, lists, callback, context);
}

struct qo_feed *
qo_feed_open_resources(struct qo_client *client, const struct qo_feed_options *options,
                       const char *const *resources, size_t resources_count, qo_feed_fn callback,
                       void *context)
{
    struct feed_lists lists = {.resources = resources, .resources_count = resources_count};
    return open_feed(client, options, lists, callback, context);
}

void
qo_feed_close(struct qo_feed *feed)
{
    QO_PRE(feed != NULL);
    struct qo_client *client = feed->client;
    if (client_is_forked(client)) {
        return;
    }
    /* Callbacks run on the I/O thread, which must not wait for itself. */
    bool closed = pthread_equal(pthread_self(), client->thread) != 0;
    struct inbox *inbox = &client->inbox;
    inbox_lock(inbox);
    QO_PRE(!feed->closing);
    feed->closed_out = closed ? NULL : &closed;
    feed->closing = true;
    inbox_wake(inbox);
    while (!closed) {
        /* `feed` may have been freed by now. */
        (void)pthread_cond_wait(&inbox->changed, &inbox->lock);
    }
    inbox_unlock(inbox);
}
