/* See feeds.h. Thread: loop. */
#include "feeds.h"

#include "access/guard.h"
#include "common/assert.h"
#include "common/limits.h"
#include "feed/feed.h"
#include "read_jobs.h"
#include "readers.h"
#include "sessions/session.h"
#include "wire/response.h"
#include "wire/writer.h"

struct subscription {
    uint64_t id; /* Unique on this node. */
    struct session_ref session;
    struct wire_request wire; /* The filters; `from_seq` is the seq of the next event. */
    struct arena arena;       /* Holds the strings of `wire`. */
    size_t bytes;             /* Size of the filters. */
    uint64_t credit;          /* How many more events the client has agreed to receive. */
    int64_t sent_us;
    bool reading; /* A job on a reader thread is reading events for this subscription. */
    bool ended;   /* Ended while a job was in progress; send_events() will free it. */
    /* The last job found no removed events, although first_position() is past `wire.from_seq`, and
     * there was no credit for its result. See send_more(). */
    bool spared;
    struct subscription *next_of_session;
    struct subscription *next, *previous; /* In the list of all subscriptions. */
};

struct feeds {
    struct subscription *subscriptions;
    uint64_t subscriptions_bytes; /* Size of their filters. */
    uint64_t last_id;
};

struct feeds *
feeds_open(void)
{
    return mem_zalloc(sizeof(struct feeds));
}

/* -- Filters ----------------------------------------------------------------------------------- */

/* Copies the list of names of one filter. An empty list must stay distinct from an absent one: an
 * empty list matches no event, and an absent one matches all. */
static struct wire_names
copy_names(struct arena *arena, const struct wire_names *names)
{
    struct bytes *items = arena_alloc(arena, sizeof *items * (names->names.count + 1));
    for (uint32_t i = 0; i < names->names.count; i++) {
        items[i] = arena_copy(arena, names->names.items[i]);
    }
    return (struct wire_names){names->present, {items, names->names.count}};
}

/* Returns how many bytes copy_filter() needs for the names. */
static size_t
filter_bytes(const struct wire_request *wire)
{
    const struct wire_texts lists[] = {wire->machines.names, wire->states.names,
                                       wire->orders.names};
    size_t bytes = 0;
    for (size_t list = 0; list < sizeof lists / sizeof lists[0]; list++) {
        for (uint32_t i = 0; i < lists[list].count; i++) {
            bytes += sizeof(struct bytes) + lists[list].items[i].size;
        }
    }
    return bytes;
}

/* Returns the lowest seq such that the filter's machines still have all their events from this seq
 * onwards. Older events may have been removed. */
static uint64_t
first_position(const struct node *node, const struct wire_request *wire)
{
    const struct wire_names *machines = &wire->machines;
    return feed_first_seq(node->store, machines->present ? machines->names.items : NULL,
                          machines->names.count);
}

/* Copies the position and the filters of a request. The strings are in `arena`. */
static struct wire_request
copy_filter(struct node *node, struct arena *arena, const struct wire_request *wire)
{
    return (struct wire_request){
        .method = wire->method,
        .msgid = wire->msgid,
        .limit = wire->limit,
        .from_seq = !wire->has_from_seq   ? node->view->seq + 1
                    : wire->from_seq <= 1 ? first_position(node, wire)
                                          : wire->from_seq,
        .shards = wire->shards,
        .machines = copy_names(arena, &wire->machines),
        .states = copy_names(arena, &wire->states),
        .orders = copy_names(arena, &wire->orders),
        .skip_imported = wire->skip_imported,
    };
}

/* Rejects the request and returns true if this node cannot serve its start position in the feed.
 * This happens in three cases:
 *   - The node needs a rebuild, so it will not receive new events. The client must try another
 *     node.
 *   - The cluster is new. Its epoch (include/PROTOCOL.md) is unknown until the first entry.
 *   - The position is from another epoch, or events after it were removed. */
static bool
reject_position(struct node *node, struct request *request, const struct wire_request *wire)
{
    uint32_t epoch = node->view->epoch;
    if (epoch == 0 || node_is_lost(node)) {
        request_fail_for_now(node, request, QO_UNAVAILABLE);
        return true;
    }
    uint64_t first = first_position(node, wire);
    bool removed = wire->has_from_seq && wire->from_seq > 1 && wire->from_seq < first;
    if ((!wire->has_epoch || wire->epoch == epoch) && !removed) {
        return false;
    }
    const struct wire_failure failure = {
        .error = QO_POSITION_LOST, .epoch = epoch, .first_seq = first, .high_seq = node->view->seq};
    request_fail(node, request, &failure);
    return true;
}

/* -- feed.read --------------------------------------------------------------------------------- */

/* Answers with the events. If there are none up to the watermark, waits for more. */
static void
answer_or_wait(struct node *node, struct read_job *job)
{
    QO_PRE(job->request != NULL && job->next_seq >= job->wire.from_seq);
    bool looked_all = job->next_seq > job->high_seq;
    if (request_awaited(node, job->request) && job->events_count == 0 && looked_all &&
        node_now_us(node) < job->read.until_us) {
        job->wire.from_seq = job->next_seq;
        job->read.min_seq = job->next_seq;
        engine_wait(node->engine, &job->read);
        return;
    }
    request_answer(node, job->request, buf_bytes(&job->out));
    readers_drop_job(node, job);
}

void
feeds_read(struct node *node, struct request *request, const struct wire_request *wire)
{
    if (reject_position(node, request, wire)) {
        request_release(node, request);
        return;
    }
    struct read_job *job = readers_new_job(node, request, filter_bytes(wire));
    if (job == NULL) {
        return;
    }
    job->read.until_us = node_now_us(node) + (int64_t)wire->wait_ms * 1000;
    job->wire = copy_filter(node, &job->arena, wire);
    job->run = read_job_feed;
    job->done = answer_or_wait;
    if (guard_admits_read(node, job)) {
        readers_submit(node, job);
    }
}

/* -- Subscriptions ----------------------------------------------------------------------------- */

static void
free_subscription(struct node *node, struct subscription *subscription)
{
    QO_PRE(!subscription->reading);
    if (subscription->previous != NULL) {
        subscription->previous->next = subscription->next;
    } else {
        node->feeds->subscriptions = subscription->next;
    }
    if (subscription->next != NULL) {
        subscription->next->previous = subscription->previous;
    }
    QO_ASSERT(node->feeds->subscriptions_bytes >= subscription->bytes);
    node->feeds->subscriptions_bytes -= subscription->bytes;
    arena_free(&subscription->arena);
    mem_free(subscription);
}

static void
end_subscription(struct node *node, struct subscription *subscription)
{
    if (subscription->reading) {
        subscription->ended = true; /* send_events() frees it. */
    } else {
        free_subscription(node, subscription);
    }
}

void
feeds_session_ended(struct node *node, struct subscription **subscriptions)
{
    while (*subscriptions != NULL) {
        struct subscription *subscription = *subscriptions;
        QO_ASSERT(!subscription->ended);
        *subscriptions = subscription->next_of_session;
        end_subscription(node, subscription);
    }
}

static void send_more(struct node *node, struct subscription *subscription, bool heartbeat);
static struct subscription **find_subscription(struct node *node, struct session_ref session,
                                               uint64_t id);

/* Ends a subscription whose next events were removed, and sends the error to the client. */
static void
send_lost(struct node *node, struct subscription *subscription, struct bytes notification,
          struct buf *out)
{
    struct subscription **at = find_subscription(node, subscription->session, subscription->id);
    QO_ASSERT(at != NULL && *at == subscription);
    buf_append(out, notification.data, notification.size);
    *at = subscription->next_of_session;
    free_subscription(node, subscription);
}

/* Sends an empty feed.events, which shows that the feed is alive and reports its position. */
static void
send_heartbeat(struct node *node, struct subscription *subscription, struct buf *out)
{
    struct wire_list list = wire_begin_feed_events(out, subscription->id);
    wire_end_list(&list, (struct wire_page){.next_seq = subscription->wire.from_seq,
                                            .high_seq = node->view->seq});
    subscription->sent_us = node_now_us(node);
}

static void
send_events(struct node *node, struct read_job *job)
{
    struct subscription *subscription = job->context;
    QO_ASSERT(subscription->reading && job->next_seq >= subscription->wire.from_seq);
    subscription->reading = false;
    struct buf *out = subscription->ended ? NULL : session_output(node, subscription->session);
    if (out == NULL) {
        if (subscription->ended) {
            free_subscription(node, subscription);
        }
        readers_free_job(node, job);
        return;
    }
    if (job->lost) {
        send_lost(node, subscription, buf_bytes(&job->out), out);
        readers_free_job(node, job);
        return;
    }
    bool moved = job->next_seq > subscription->wire.from_seq;
    bool due = node_now_us(node) - subscription->sent_us >= (int64_t)QO_FEED_HEARTBEAT_MS * 1000;
    subscription->spared = subscription->credit == 0;
    if (subscription->spared) { /* The job only had to look for removed events. */
        if (due) {
            send_heartbeat(node, subscription, out);
        }
        readers_free_job(node, job);
        return;
    }
    QO_ASSERT(job->events_count <= subscription->credit);
    if (job->events_count > 0 || due) {
        buf_append(out, job->out.data, job->out.size);
        subscription->sent_us = node_now_us(node);
    }
    subscription->credit -= job->events_count;
    subscription->wire.from_seq = job->next_seq;
    readers_free_job(node, job);
    if (moved) {
        send_more(node, subscription, false);
    }
}

/* Submits a job to a reader thread to look for new events, if there may be some and the client can
 * receive them. Otherwise, sends an empty notification if `heartbeat` is set. */
static void
send_more(struct node *node, struct subscription *subscription, bool heartbeat)
{
    /* Only the job can confirm a loss, because it ignores machines that the client may not see. If
     * it has found none, the check is repeated only with each heartbeat. */
    bool may_be_lost = (heartbeat || !subscription->spared) && subscription->wire.from_seq > 1 &&
                       subscription->wire.from_seq < first_position(node, &subscription->wire);
    bool news = subscription->wire.from_seq <= node->view->seq &&
                (subscription->credit > 0 || may_be_lost) &&
                !session_is_backlogged(node, subscription->session);
    if (subscription->reading || subscription->ended || (!news && !heartbeat)) {
        return;
    }
    if (!news) {
        struct buf *out = session_output(node, subscription->session);
        if (out != NULL) {
            send_heartbeat(node, subscription, out);
        }
        return;
    }
    struct read_job *job = readers_new_job(node, NULL, 0);
    if (job == NULL) {
        return; /* Tried again at the next tick. */
    }
    if (!guard_admits_events(node, session_identity(node, subscription->session), job)) {
        readers_free_job(node, job);
        return; /* hello_tick() will close the connection. */
    }
    job->wire = subscription->wire;
    job->wire.subscription = subscription->id;
    job->wire.limit = subscription->credit >= QO_LIMIT_MAX ? QO_LIMIT_MAX
                      : subscription->credit > 0
                          ? (uint32_t)subscription->credit
                          : 1; /* The job only reports that events were removed. */
    job->context = subscription;
    job->run = read_job_feed_events;
    job->done = send_events;
    subscription->reading = true;
    readers_submit(node, job);
}

/* Returns the pointer to the subscription in its session's list, or NULL if it does not exist. */
static struct subscription **
find_subscription(struct node *node, struct session_ref session, uint64_t id)
{
    struct subscription **at = session_subscriptions(node, session);
    while (at != NULL && *at != NULL && (*at)->id != id) {
        at = &(*at)->next_of_session;
    }
    return at != NULL && *at != NULL ? at : NULL;
}

void
feeds_subscribe(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct subscription **list = session_subscriptions(node, request->session);
    uint32_t count = 0;
    if (list == NULL || reject_position(node, request, wire)) {
        request->core.answered = true;
        return;
    }
    for (const struct subscription *s = *list; s != NULL; s = s->next_of_session) {
        count++;
    }
    if (count >= QO_SUBSCRIPTIONS_MAX) {
        const struct wire_failure failure = {.error = QO_BAD_REQUEST,
                                             .field = bytes_text("subscriptions"),
                                             .has_limit = true,
                                             .limit = QO_SUBSCRIPTIONS_MAX};
        request_fail(node, request, &failure);
        return;
    }
    struct feeds *feeds = node->feeds;
    size_t bytes = filter_bytes(wire);
    if (feeds->subscriptions_bytes + bytes > QO_READS_BYTES_MAX) {
        request_fail_for_now(node, request, QO_OVERLOADED);
        return;
    }
    struct subscription *subscription = mem_zalloc(sizeof *subscription);
    subscription->bytes = bytes;
    feeds->subscriptions_bytes += bytes;
    subscription->id = ++feeds->last_id;
    subscription->session = request->session;
    subscription->wire = copy_filter(node, &subscription->arena, wire);
    subscription->credit = wire->credit;
    QO_ASSERT(subscription->wire.from_seq > 0 && subscription->credit <= QO_CREDIT_MAX);
    subscription->sent_us = node_now_us(node);
    subscription->next_of_session = *list;
    *list = subscription;
    subscription->next = feeds->subscriptions;
    if (feeds->subscriptions != NULL) {
        feeds->subscriptions->previous = subscription;
    }
    feeds->subscriptions = subscription;
    struct buf *out = request_result_begin(node, request);
    wire_put_subscribed(out, subscription->id, subscription->wire.from_seq);
    request_answer_end(node, request);
    send_more(node, subscription, false);
}

static void
fail_unknown_subscription(struct node *node, struct request *request)
{
    const struct wire_failure failure = {.error = QO_NOT_FOUND, .what = bytes_text("subscription")};
    request_fail(node, request, &failure);
}

static void
answer_empty_map(struct node *node, struct request *request)
{
    struct buf *out = request_result_begin(node, request);
    wire_put_map(out, 0);
    request_answer_end(node, request);
}

void
feeds_unsubscribe(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct subscription **at = find_subscription(node, request->session, wire->subscription);
    if (at == NULL) {
        fail_unknown_subscription(node, request);
        return;
    }
    struct subscription *subscription = *at;
    *at = subscription->next_of_session;
    end_subscription(node, subscription);
    answer_empty_map(node, request);
}

void
feeds_credit(struct node *node, struct session_ref session, struct request *request,
             const struct wire_request *wire)
{
    struct subscription **at = find_subscription(node, session, wire->subscription);
    if (at == NULL) {
        if (request != NULL) {
            fail_unknown_subscription(node, request);
        }
        return;
    }
    QO_ASSERT((*at)->credit <= QO_CREDIT_MAX);
    uint64_t room = QO_CREDIT_MAX - (*at)->credit; /* Credit above the limit is ignored. */
    (*at)->credit += wire->credit < room ? wire->credit : room;
    if (request != NULL) {
        answer_empty_map(node, request);
    }
    send_more(node, *at, false);
}

/* -- Progress ---------------------------------------------------------------------------------- */

struct feeds_status
feeds_status(const struct node *node)
{
    struct feeds_status status = {0, 0};
    uint64_t next_seq = node->view->seq + 1;
    for (const struct subscription *s = node->feeds->subscriptions; s != NULL; s = s->next) {
        uint64_t behind = next_seq > s->wire.from_seq ? next_seq - s->wire.from_seq : 0;
        status.subscriptions++;
        status.behind = behind > status.behind ? behind : status.behind;
    }
    return status;
}

bool
feeds_wait(const struct node *node)
{
    return node->feeds->subscriptions != NULL;
}

void
feeds_progress(struct node *node)
{
    for (struct subscription *s = node->feeds->subscriptions; s != NULL; s = s->next) {
        send_more(node, s, false);
    }
}

void
feeds_expire(struct node *node, int64_t now_us)
{
    for (struct subscription *s = node->feeds->subscriptions; s != NULL; s = s->next) {
        bool due = now_us - s->sent_us >= (int64_t)QO_FEED_HEARTBEAT_MS * 1000;
        send_more(node, s, due);
    }
}
