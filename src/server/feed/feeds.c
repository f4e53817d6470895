/* See feeds.h. Thread: loop. */
#include "feed/feeds.h"

#include "common/assert.h"
#include "common/limits.h"
#include "feed/events.h"
#include "requests/guard.h"
#include "requests/handler.h"
#include "requests/readers.h"
#include "store/principals.h"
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
    struct read_job *job; /* Reads events for this subscription. May be NULL. */
    bool ended;           /* Ended while a job was in progress; send_events() will free it. */
    /* The last job found no removed events, although first_position() is past `wire.from_seq`, and
     * there was no credit for its result. See send_more(). */
    bool spared;
    struct subscription *next_of_session;
    struct list_link link; /* In the list of all subscriptions. */
};

struct feeds {
    struct list subscriptions;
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
    const struct wire_texts lists[] = {wire->machines.names, wire->states.names, wire->orders.names,
                                       wire->resources.names};
    size_t bytes = 0;
    for (size_t list = 0; list < sizeof lists / sizeof lists[0]; list++) {
        for (uint32_t i = 0; i < lists[list].count; i++) {
            bytes += sizeof(struct bytes) + lists[list].items[i].size;
        }
    }
    return bytes;
}

/* Returns the lowest seq such that the filter's machines still have all their events from this seq
 * onwards. Older events may have been removed. Machines that the client may not see do not count.
 * If `identity` is NULL, all count. */
static uint64_t
first_position(struct node *node, const struct identity *identity, const struct wire_request *wire)
{
    const struct principal *principal = guard_find_checked(node, identity, wire->method);
    uint64_t first = events_first_seq(node->store, principal, &wire->machines);
    principal_release(principal);
    return first;
}

/* Copies the position and the filters of a request. The strings are in `arena`. */
static struct wire_request
copy_filter(struct node *node, const struct request *request, struct arena *arena,
            const struct wire_request *wire)
{
    return (struct wire_request){
        .method = wire->method,
        .msgid = wire->msgid,
        .limit = wire->limit,
        .from_seq = !wire->has_from_seq   ? node->view->seq + 1
                    : wire->from_seq <= 1 ? first_position(node, request->identity, wire)
                                          : wire->from_seq,
        .shards = wire->shards,
        .machines = copy_names(arena, &wire->machines),
        .states = copy_names(arena, &wire->states),
        .orders = copy_names(arena, &wire->orders),
        .resources = copy_names(arena, &wire->resources),
        .skip_imported = wire->skip_imported,
        .owner = wire->owner.data == NULL ? BYTES_NONE : arena_copy(arena, wire->owner),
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
    uint64_t first = first_position(node, request->identity, wire);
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
    const struct feed_page *page = &((struct feed_job *)job->context)->page;
    QO_PRE(job->request != NULL && page->next_seq >= job->wire.from_seq);
    bool looked_all = page->next_seq > page->high_seq;
    if (request_awaited(node, job->request) && page->given == 0 && looked_all &&
        node_now_us(node) < job->until_us) {
        job->wire.from_seq = page->next_seq;
        job->min_seq = page->next_seq;
        read_job_start(node, job);
        return;
    }
    read_job_answer(node, job);
}

static void
start_read(struct node *node, struct request *request, const struct wire_request *wire)
{
    if (reject_position(node, request, wire)) {
        request_release(node, request);
        return;
    }
    struct read_job *job = read_job_new(node, request, filter_bytes(wire));
    if (job == NULL) {
        return;
    }
    job->until_us = node_now_us(node) + (int64_t)wire->wait_ms * 1000;
    job->wire = copy_filter(node, request, &job->arena, wire);
    job->context = arena_zalloc(&job->arena, sizeof(struct feed_job));
    job->run = events_read;
    job->done = answer_or_wait;
    read_job_start(node, job);
}

HANDLER(WIRE_FEED_READ) = {.start = start_read};

/* -- Subscriptions ----------------------------------------------------------------------------- */

static void
free_subscription(struct node *node, struct subscription *subscription)
{
    QO_PRE(subscription->job == NULL);
    list_remove(&node->feeds->subscriptions, &subscription->link);
    QO_ASSERT(node->feeds->subscriptions_bytes >= subscription->bytes);
    node->feeds->subscriptions_bytes -= subscription->bytes;
    arena_free(&subscription->arena);
    mem_free(subscription);
}

static void
end_subscription(struct node *node, struct subscription *subscription)
{
    if (subscription->job != NULL) {
        readers_abandon(node, subscription->job);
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
    const struct feed_job *feed_job = job->context;
    const struct feed_page *page = &feed_job->page;
    struct subscription *subscription = feed_job->subscription;
    QO_ASSERT(subscription->job == job);
    QO_ASSERT(subscription->ended || page->next_seq >= subscription->wire.from_seq);
    subscription->job = NULL;
    struct buf *out = subscription->ended ? NULL : session_output(node, subscription->session);
    if (out == NULL) {
        if (subscription->ended) {
            free_subscription(node, subscription);
        }
        read_job_free(node, job);
        return;
    }
    if (page->lost) {
        send_lost(node, subscription, buf_bytes(&job->out), out);
        read_job_free(node, job);
        return;
    }
    bool moved = page->next_seq > subscription->wire.from_seq;
    bool due = node_now_us(node) - subscription->sent_us >= (int64_t)QO_FEED_HEARTBEAT_MS * 1000;
    subscription->spared = subscription->credit == 0;
    if (subscription->spared) { /* The job only had to look for removed events. */
        if (due) {
            send_heartbeat(node, subscription, out);
        }
        read_job_free(node, job);
        return;
    }
    QO_ASSERT(page->given <= subscription->credit);
    if (page->given > 0 || due) {
        buf_append(out, job->out.data, job->out.size);
        subscription->sent_us = node_now_us(node);
    }
#if !defined(QO_MUTANT_CREDIT_NOT_SPENT)
    subscription->credit -= page->given;
#endif
    subscription->wire.from_seq = page->next_seq;
    read_job_free(node, job);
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
    bool may_be_lost =
        (heartbeat || !subscription->spared) && subscription->wire.from_seq > 1 &&
        subscription->wire.from_seq < first_position(node, NULL, &subscription->wire);
    bool news = subscription->wire.from_seq <= node->view->seq &&
                (subscription->credit > 0 || may_be_lost) &&
                !session_is_backlogged(node, subscription->session);
    if (subscription->job != NULL || subscription->ended || (!news && !heartbeat)) {
        return;
    }
    if (!news) {
        struct buf *out = session_output(node, subscription->session);
        if (out != NULL) {
            send_heartbeat(node, subscription, out);
        }
        return;
    }
    struct read_job *job = read_job_new(node, NULL, 0);
    if (job == NULL) {
        return; /* Tried again at the next tick. */
    }
    if (!guard_admits_events(node, session_identity(node, subscription->session), job)) {
        read_job_free(node, job);
        return; /* hello_tick() will close the connection. */
    }
    job->wire = subscription->wire;
    job->wire.subscription = subscription->id;
    job->wire.limit = subscription->credit >= QO_LIMIT_MAX ? QO_LIMIT_MAX
                      : subscription->credit > 0
                          ? (uint32_t)subscription->credit
                          : 1; /* The job only reports that events were removed. */
    struct feed_job *feed_job = arena_zalloc(&job->arena, sizeof *feed_job);
    feed_job->subscription = subscription;
    job->context = feed_job;
    /* A subscription that is far behind submits one job after the other. */
    job->is_bulk = subscription->wire.from_seq + QO_FEED_LOOK_MAX < node->view->seq;
    job->run = events_notify;
    job->done = send_events;
    subscription->job = job;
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

static void
start_subscribe(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct subscription **list = session_subscriptions(node, request->session);
    uint32_t count = 0;
    if (list == NULL || reject_position(node, request, wire)) {
        request->core.answered = true;
        request_release(node, request);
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
        request_refuse(node, request, &failure);
        return;
    }
    struct feeds *feeds = node->feeds;
    size_t bytes = filter_bytes(wire);
    if (feeds->subscriptions_bytes + bytes > node_reads_bytes_max(node)) {
        request_refuse_for_now(node, request, QO_OVERLOADED);
        return;
    }
    struct subscription *subscription = mem_zalloc(sizeof *subscription);
    subscription->bytes = bytes;
    feeds->subscriptions_bytes += bytes;
    subscription->id = ++feeds->last_id;
    subscription->session = request->session;
    subscription->wire = copy_filter(node, request, &subscription->arena, wire);
    subscription->credit = wire->credit;
    QO_ASSERT(subscription->wire.from_seq > 0 && subscription->credit <= QO_CREDIT_MAX);
    subscription->sent_us = node_now_us(node);
    subscription->next_of_session = *list;
    *list = subscription;
    list_prepend(&feeds->subscriptions, &subscription->link);
    struct buf *out = request_result_begin(node, request);
    wire_put_subscribed(out, subscription->id, subscription->wire.from_seq);
    request_finish(node, request);
    send_more(node, subscription, false);
}

/* Answers a request that names a subscription, and releases it. */
static void
answer_found(struct node *node, struct request *request, bool found)
{
    const struct wire_failure failure = {.error = QO_NOT_FOUND, .what = bytes_text("subscription")};
    if (found) {
        wire_put_map(request_result_begin(node, request), 0);
        request_finish(node, request);
    } else {
        request_refuse(node, request, &failure);
    }
}

static void
start_unsubscribe(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct subscription **at = find_subscription(node, request->session, wire->subscription);
    if (at != NULL) {
        struct subscription *subscription = *at;
        *at = subscription->next_of_session;
        end_subscription(node, subscription);
    }
    answer_found(node, request, at != NULL);
}

/* Ignores an unknown subscription, and credit above the limit. */
static void
add_credit(struct node *node, const struct arrival *arrival, const struct wire_request *wire)
{
    struct subscription **at = find_subscription(node, arrival->session, wire->subscription);
    if (at != NULL) {
        QO_ASSERT((*at)->credit <= QO_CREDIT_MAX);
        uint64_t room = QO_CREDIT_MAX - (*at)->credit;
        (*at)->credit += wire->credit < room ? wire->credit : room;
        send_more(node, *at, false);
    }
}

static void
start_credit(struct node *node, struct request *request, const struct wire_request *wire)
{
    const struct arrival arrival = {.session = request->session};
    answer_found(node, request,
                 find_subscription(node, arrival.session, wire->subscription) != NULL);
    add_credit(node, &arrival, wire);
}

HANDLER(WIRE_FEED_SUBSCRIBE) = {.start = start_subscribe};
HANDLER(WIRE_FEED_UNSUBSCRIBE) = {.start = start_unsubscribe};
HANDLER(WIRE_FEED_CREDIT) = {.receive = add_credit, .start = start_credit};

/* -- Progress ---------------------------------------------------------------------------------- */

struct feeds_status
feeds_status(const struct node *node)
{
    struct feeds_status status = {0, 0};
    uint64_t next_seq = node->view->seq + 1;
    LIST_EACH (struct subscription, s, &node->feeds->subscriptions, link) {
        uint64_t behind = next_seq > s->wire.from_seq ? next_seq - s->wire.from_seq : 0;
        status.subscriptions++;
        status.behind = behind > status.behind ? behind : status.behind;
    }
    return status;
}

bool
feeds_wait(const struct node *node)
{
    return node->feeds->subscriptions.count > 0;
}

void
feeds_progress(struct node *node)
{
    LIST_EACH (struct subscription, s, &node->feeds->subscriptions, link) {
        send_more(node, s, false);
    }
}

void
feeds_expire(struct node *node, int64_t now_us)
{
    LIST_EACH (struct subscription, s, &node->feeds->subscriptions, link) {
        bool due = now_us - s->sent_us >= (int64_t)QO_FEED_HEARTBEAT_MS * 1000;
        send_more(node, s, due);
    }
}
