/* See feed.h. Thread: I/O, except as noted in feed.h. */
#include "feed.h"

#include <stdio.h>
#include <string.h>

#include "address.h"
#include "common/assert.h"
#include "judge.h"
#include "nodes/node.h"
#include "requests/params.h"
#include "results/decode.h"

void
feeds_init(struct feeds *feeds, struct cluster *cluster, struct inbox *inbox)
{
    *feeds = (struct feeds){.cluster = cluster, .inbox = inbox};
    list_init(&feeds->all);
}

void
feed_free(struct qo_feed *feed)
{
    struct arena arena = feed->arena, batch = feed->batch;
    QO_PRE(!list_has(&feed->all) && !list_has(&feed->subscription.place));
    arena_free(&arena);
    arena_free(&batch);
    mem_free(feed);
}

/* Returns false if an option is invalid. */
static bool
copy_options(struct qo_feed *feed, const struct qo_feed_options *options)
{
    struct host_port parts;
    feed->request.method = WIRE_FEED_SUBSCRIBE;
    feed->credit = options->credit == 0 ? QO_CLIENT_FEED_CREDIT_DEFAULT : options->credit;
    feed->epoch = options->epoch;
    if (options->from_seq != QO_SEQ_NEXT) {
        feed->next_seq = options->from_seq == 0 ? 1 : options->from_seq;
    }
    feed->wants_leader = feed->next_seq == 0;
    if (options->node != NULL) {
        if (!address_parse(bytes_text(options->node), &parts)) {
            return false;
        }
        (void)snprintf(feed->node_address, sizeof feed->node_address, "%s", options->node);
    }
    return feed->credit <= QO_CLIENT_FEED_CREDIT_MAX &&
           params_filter(&feed->arena, options->filter, &feed->request) == NULL;
}

struct qo_feed *
feed_new(const struct qo_feed_options *options, struct feed_lists lists)
{
    struct qo_feed *feed = mem_zalloc(sizeof *feed);
    if (!copy_options(feed, options) || lists.ids_count > QO_IDS_MAX ||
        lists.resources_count > QO_FILTER_NAMES_MAX) {
        feed_free(feed);
        return NULL;
    }
    feed->request.orders = params_names(&feed->arena, lists.ids, lists.ids_count);
    feed->request.resources = params_names(&feed->arena, lists.resources, lists.resources_count);
    return feed;
}

void
feed_begin(struct feeds *feeds, struct qo_feed *feed)
{
    list_append(&feeds->all, &feed->all);
    feed->feeds = feeds;
    feed->state = FEED_WAITING;
    feed->not_before_us = feeds->cluster->now_us;
}

/* -- States ------------------------------------------------------------------------------------ */

/* A feed has a node, and is in the node's list of subscriptions, exactly in the states
 * FEED_SUBSCRIBING, FEED_FOLLOWING and FEED_LEAVING. */
static bool
is_valid(const struct qo_feed *feed)
{
    bool has_node = feed->state == FEED_SUBSCRIBING || feed->state == FEED_FOLLOWING ||
                    feed->state == FEED_LEAVING;
    return has_node == (feed->node != NULL) && has_node == list_has(&feed->subscription.place) &&
           feed->credit_left <= feed->credit &&
           QO_IMPLIES(feed->state == FEED_FOLLOWING, feed->subscription.is_open);
}

static void
call_back(struct qo_feed *feed, const struct qo_event *events, size_t count,
          const struct qo_failure *failure)
{
    const struct qo_feed_batch batch = {
        .events = events,
        .events_count = count,
        .next_seq = feed->next_seq,
        .high_seq = feed->high_seq,
        .epoch = feed->epoch,
        .failure = failure,
    };
    feed->callback(&batch, feed->context);
}

/* Removes the subscription from the list of its node, if the feed has a node. */
static void
detach(struct qo_feed *feed)
{
    if (list_has(&feed->subscription.place)) {
        list_remove(&feed->subscription.place);
    }
    feed->subscription.is_open = false;
    feed->node = NULL;
}

/* Schedules the next attempt to subscribe, after a backoff. */
static void
retry_later(struct qo_feed *feed)
{
    struct cluster *cluster = feed->feeds->cluster;
    detach(feed);
    feed->state = FEED_WAITING;
    feed->not_before_us =
        cluster->now_us + judge_backoff_us(feed->attempts, QO_CLIENT_RETRY_MS_MIN,
                                           QO_CLIENT_RETRY_MS_MAX, cluster_chance(cluster));
    feed->attempts++;
}

static void
end_feed(struct qo_feed *feed)
{
    detach(feed);
    feed->state = FEED_ENDED;
}

static void
end_feed_because(struct qo_feed *feed, const struct qo_failure *failure)
{
    end_feed(feed);
    if (!feed->closing) {
        call_back(feed, NULL, 0, failure);
    }
}

static void
lose_subscription(struct subscription *subscription)
{
    struct qo_feed *feed = LIST_ITEM(subscription, struct qo_feed, subscription);
    if (feed->state == FEED_LEAVING) {
        end_feed(feed);
    } else {
        retry_later(feed);
    }
}

/* -- Subscribing ------------------------------------------------------------------------------- */

/* Sends a request of the feed to its node. */
static void
send_request(struct qo_feed *feed, struct wire_request *request, const struct sender *sender)
{
    const int64_t wait_ms = QO_TIMEOUT_MS_DEFAULT + QO_CLIENT_ANSWER_GRACE_MS;
    (void)node_send(feed->node, request, NULL, sender, feed,
                    feed->feeds->cluster->now_us + wait_ms * 1000);
}

/* Handles the answer to feed.unsubscribe. Whatever the answer is, the node sends no more events. */
static const char *
receive_unsubscribed(void *context, struct node *node, const struct wire_answer *answer)
{
    struct qo_feed *feed = context;
    (void)answer;
    QO_PRE(feed->state == FEED_LEAVING && feed->node == node);
    end_feed(feed);
    return NULL;
}

static void
unsubscribe(struct qo_feed *feed)
{
    static const struct sender sender = {.answered = receive_unsubscribed};
    struct wire_request request = {.method = WIRE_FEED_UNSUBSCRIBE,
                                   .subscription = feed->subscription.id};
    send_request(feed, &request, &sender);
}

static const char *
receive_refusal(struct qo_feed *feed, struct wire_reader *reader)
{
    bool unknown_effect;
    arena_reset(&feed->batch);
    const struct qo_failure *failure = decode_failure(&feed->batch, reader, &unknown_effect);
    if (failure == NULL) {
        return node_malformed;
    }
    const struct answer_facts facts = {.code = failure->code};
    int64_t retry_us = failure->code == QO_CODE_UNAUTHORIZED
                           ? new_token_retry_us(feed->node, &feed->token_retries, INT64_MAX)
                           : 0;
    if (feed->state == FEED_LEAVING) {
        end_feed(feed);
    } else if (retry_us != 0) {
        retry_later(feed);
        feed->not_before_us = retry_us;
    } else if (failure->code == QO_CODE_POSITION_LOST &&
               !cluster_knows_epoch(feed->feeds->cluster)) {
        retry_later(feed);
    } else if (judge_answer(facts, (struct call_facts){0}) == VERDICT_REFUSED) {
        end_feed_because(feed, failure);
    } else {
        feed->wants_leader = true;
        retry_later(feed);
    }
    return NULL;
}

static const char *
receive_subscribed(void *context, struct node *node, const struct wire_answer *answer)
{
    struct qo_feed *feed = context;
    struct wire_reader reader = wire_reader_of(answer->body);
    struct wire_page page;
    QO_PRE(feed->node == node && !feed->subscription.is_open);
    if (answer->kind == WIRE_ANSWER_ERROR) {
        return receive_refusal(feed, &reader);
    }
    if (!wire_read_page(&reader, &page) || (feed->next_seq == 0 && page.next_seq == 0)) {
        return node_malformed;
    }
    feed->subscription.id = page.subscription;
    feed->subscription.is_open = true;
    if (feed->state == FEED_LEAVING) {
        unsubscribe(feed);
        return NULL;
    }
    feed->state = FEED_FOLLOWING;
    feed->credit_left = feed->credit;
    feed->heard_us = node->cluster->now_us;
    feed->attempts = 0;
    feed->token_retries = (struct token_retries){0};
    feed->wants_leader = false;
    if (feed->next_seq == 0) {
        feed->next_seq = page.next_seq;
        /* Reports the start position, so that the user can store it. */
        call_back(feed, NULL, 0, NULL);
    }
    return NULL;
}

/* -- Events ------------------------------------------------------------------------------------ */

/* The credit is the number of events that the node may still send. Subtracts `used` from it, and
 * grants the node the full credit again once half of it is used up. */
static void
renew_credit(struct qo_feed *feed, uint32_t used)
{
    feed->credit_left = used < feed->credit_left ? feed->credit_left - used : 0;
    if (feed->state != FEED_FOLLOWING || feed->credit_left > feed->credit / 2) {
        return;
    }
    struct wire_request request = {
        .method = WIRE_FEED_CREDIT,
        .notification = true,
        .subscription = feed->subscription.id,
        .credit = feed->credit - feed->credit_left,
    };
    node_notify(feed->node, &request);
    feed->credit_left = feed->credit;
}

/* Returns false unless the seqs of the events ascend and the first is at least `expected`. Sets
 * `next_out` to the seq after the last event. */
static bool
are_in_order(const struct qo_event *events, uint32_t count, uint64_t expected, uint64_t *next_out)
{
    for (uint32_t i = 0; i < count; i++) {
        if (events[i].seq < expected) {
            return false;
        }
        expected = events[i].seq + 1;
    }
    *next_out = expected;
    return true;
}

static const char *
receive_events(struct subscription *subscription, struct wire_page *page)
{
    struct qo_feed *feed = LIST_ITEM(subscription, struct qo_feed, subscription);
    struct qo_event *events;
    uint64_t next_seq;
    feed->heard_us = feed->feeds->cluster->now_us;
    if (feed->state == FEED_LEAVING) {
        return NULL;
    }
    QO_ASSERT(feed->state == FEED_FOLLOWING);
    if (page->error.data != NULL) {
        /* The node has sent an error instead of events. The feed subscribes again and gets the same
         * error as the answer, which receive_refusal() then handles. */
        lose_subscription(subscription);
        return NULL;
    }
    arena_reset(&feed->batch);
    const struct body *body = body_copy(&feed->batch, page->elements);
    page->elements = body->raw;
    if (!decode_events(&feed->batch, body, page, &events) ||
        !are_in_order(events, page->count, feed->next_seq, &next_seq) ||
        (page->count > 0 && page->next_seq < next_seq)) {
        return node_malformed;
    }
    /* `next_seq` and `high_seq` never decrease, although a node that lags may send lower values. */
    if (page->next_seq > next_seq) {
        next_seq = page->next_seq;
    }
    uint64_t high_seq = page->high_seq > feed->high_seq ? page->high_seq : feed->high_seq;
    bool moved = next_seq != feed->next_seq || high_seq != feed->high_seq;
    feed->next_seq = next_seq;
    feed->high_seq = high_seq;
    QO_ASSERT(feed->next_seq > 0);
    if (moved && !feed->closing) {
        call_back(feed, events, page->count, NULL);
    }
    renew_credit(feed, page->count);
    return NULL;
}

/* Sends feed.subscribe for the events from `next_seq` on. */
static void
subscribe(struct qo_feed *feed, struct node *node)
{
    static const struct sender sender = {.answered = receive_subscribed};
    QO_PRE(feed->state == FEED_WAITING && feed->node == NULL);
    if (feed->epoch == 0) {
        /* Remembers the epoch, so that a restore is noticed: a restored cluster has a new epoch,
         * and rejects subscriptions with the old one. */
        feed->epoch = node->cluster->epoch;
    }
    if (feed->epoch == 0) { /* The last hello came before the epoch began. */
        retry_later(feed);
        return;
    }
    feed->request.has_from_seq = feed->next_seq != 0;
    feed->request.from_seq = feed->next_seq;
    feed->request.has_epoch = feed->epoch != 0;
    feed->request.epoch = feed->epoch;
    feed->request.credit = feed->credit;
    feed->node = node;
    feed->state = FEED_SUBSCRIBING;
    feed->subscription =
        (struct subscription){.notified = receive_events, .lost = lose_subscription};
    list_append(&node->subscriptions, &feed->subscription.place);
    send_request(feed, &feed->request, &sender);
}

/* -- Closing ----------------------------------------------------------------------------------- */

/* Closes the feed. A waiting qo_feed_close() returns at once, but the feed is freed only when all
 * its requests have been answered. feed_timers() calls this function repeatedly until then. */
static void
leave_feed(struct qo_feed *feed)
{
    struct inbox *inbox = feed->feeds->inbox;
    inbox_set_done(inbox, &feed->closed_out);
    switch (feed->state) {
    case FEED_FOLLOWING:
        feed->state = FEED_LEAVING;
        unsubscribe(feed);
        return;
    case FEED_SUBSCRIBING:
        /* receive_subscribed() will learn the subscription's id and unsubscribe. */
        feed->state = FEED_LEAVING;
        return;
    case FEED_LEAVING:
        return;
    case FEED_WAITING:
    case FEED_ENDED:
        break;
    }
    inbox_end_feed(inbox);
    list_remove(&feed->all);
    feed_free(feed);
}

void
feed_end_all(struct feeds *feeds)
{
    while (!list_empty(&feeds->all)) {
        struct qo_feed *feed = LIST_ITEM(feeds->all.after, struct qo_feed, all);
        if (feed->state != FEED_ENDED && feed->state != FEED_LEAVING) {
            arena_reset(&feed->batch);
            end_feed_because(
                feed, decode_own_failure(&feed->batch, QO_CODE_CLOSED, "The client was closed."));
        }
        detach(feed);
        list_remove(&feed->all);
        feed_free(feed);
    }
}

/* -- Time -------------------------------------------------------------------------------------- */

static void
check_feed(struct qo_feed *feed)
{
    struct cluster *cluster = feed->feeds->cluster;
    if (feed->state == FEED_WAITING && feed->not_before_us <= cluster->now_us) {
        struct node *node = cluster_choose(cluster, feed->node_address, feed->wants_leader);
        char message[CLUSTER_ID_MESSAGE_SIZE];
        if (node != NULL) {
            subscribe(feed, node);
        } else if (cluster_id_rejects(cluster, feed->node_address, message)) {
            const struct qo_failure failure = {.code = QO_CODE_WRONG_CLUSTER, .message = message};
            end_feed_because(feed, &failure);
        }
    } else if (feed->state == FEED_FOLLOWING &&
               cluster->now_us - feed->heard_us > (int64_t)QO_CLIENT_FEED_SILENCE_MS * 1000) {
        node_lose(feed->node, "the feed has stopped responding", QO_CODE_UNREACHABLE);
    } else if (feed->state == FEED_FOLLOWING && feed->node_address[0] == '\0' &&
               cluster_is_cut_off(feed->node)) {
        cluster_suspect(feed->node); /* The node responds, but receives no new events. */
        node_lose(feed->node, "the node is cut off from the other members", QO_CODE_UNREACHABLE);
    }
}

void
feed_timers(struct feeds *feeds)
{
    struct link *after;
    for (struct link *link = feeds->all.after; link != &feeds->all; link = after) {
        struct qo_feed *feed = LIST_ITEM(link, struct qo_feed, all);
        after = link->after;
        QO_ASSERT(is_valid(feed));
        if (feed->closing) {
            leave_feed(feed);
        } else {
            check_feed(feed);
        }
    }
}

int64_t
feed_timer_us(const struct feeds *feeds)
{
    int64_t timer_us = INT64_MAX;
    for (struct link *link = feeds->all.after; link != &feeds->all; link = link->after) {
        const struct qo_feed *feed = LIST_ITEM(link, struct qo_feed, all);
        int64_t due_us = INT64_MAX;
        if (feed->state == FEED_WAITING && feed->not_before_us > feeds->cluster->now_us) {
            due_us = feed->not_before_us;
        } else if (feed->state == FEED_FOLLOWING) {
            due_us = feed->heard_us + (int64_t)QO_CLIENT_FEED_SILENCE_MS * 1000 + 1;
        }
        timer_us = due_us < timer_us ? due_us : timer_us;
    }
    return timer_us;
}
