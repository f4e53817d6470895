/*
 * Goal: a feed returns every event once, in order, whatever happens to nodes and connections, or
 * ends with an error.
 *
 * Method: all nodes have the same events, but some nodes lag. They send the events in batches of
 * random size over connections that break at random. The seed repeats a run.
 */
#include "support/test.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/limits.h"
#include "peer.h"
#include "support/seed.h"
#include "wire/writer.h"

enum { EVENTS = 3000 };

/* The filter omits events whose seq is a multiple of `skip`, unless it is 0. */
static uint64_t skip;

/* Recorded by the callback of the feed. */
static struct seen {
    _Atomic uint64_t next_seq;
    _Atomic uint32_t batches, events, wrong;
    _Atomic int ended; /* The code with which the feed ended, or 0 while it runs. */
    uint64_t last_seq, high_seq;
    struct qo_feed *_Atomic feed; /* If not NULL, the next callback closes this feed. */
} seen;

static void
check_received_batch(const struct qo_feed_batch *batch, void *context)
{
    (void)context;
    bool right = batch->high_seq >= seen.high_seq && batch->next_seq >= seen.next_seq;
    for (size_t i = 0; i < batch->events_count; i++) {
        uint64_t want = seen.last_seq + 1;
        want += skip != 0 && want % skip == 0;
        right = right && batch->events[i].seq == want && strcmp(batch->events[i].id, "o-1") == 0;
        struct qo_value id;
        right = right && qo_event_value(&batch->events[i], "id", &id) && id.type == QO_TYPE_TEXT &&
                strcmp(id.text, "o-1") == 0;
        seen.last_seq = batch->events[i].seq;
    }
    right = right && batch->next_seq > seen.last_seq;
    seen.wrong += !right;
    seen.high_seq = batch->high_seq;
    seen.events += (uint32_t)batch->events_count;
    atomic_store(&seen.next_seq, batch->next_seq);
    if (batch->failure != NULL) {
        atomic_store(&seen.ended, (int)batch->failure->code);
    }
    struct qo_feed *feed = atomic_exchange(&seen.feed, NULL);
    if (feed != NULL) {
        qo_feed_close(feed);
    }
    seen.batches++;
}

/* The node's side of the subscription. `credit` is the number of events that the node may still
 * send until the client allows more. */
static struct server {
    struct arrival *subscribe; /* NULL if there is no subscription. */
    uint64_t next_seq, credit, subscription;
} server;

/* Opens a feed whose first event follows `last_seq`. */
static struct qo_feed *
open_feed(uint64_t last_seq, struct qo_feed_options options)
{
    seen = (struct seen){.last_seq = last_seq};
    server = (struct server){0};
    struct qo_feed *feed = qo_feed_open(world.client, &options, check_received_batch, NULL);
    assert_non_null(feed);
    return feed;
}

static void
close_feed(struct qo_feed *feed)
{
    qo_feed_close(feed);
    assert_int_equal(seen.wrong, 0);
}

static void
put_event(struct buf *out, struct wire_list *list, uint64_t seq)
{
    const struct wire_event event = {.seq = seq,
                                     .kind = bytes_text("order"),
                                     .epoch = 1,
                                     .id = bytes_text("o-1"),
                                     .machine = bytes_text("m"),
                                     .machine_version = 1,
                                     .version = seq,
                                     .event = bytes_text("pay"),
                                     .to = bytes_text("paid"),
                                     .at = 1};
    wire_put_event(out, &event);
    wire_list_added(list);
}

static void
accept_subscription(struct arrival *arrival, uint64_t high_seq)
{
    server.subscribe = arrival;
    server.subscription++;
    server.next_seq = arrival->request.has_from_seq ? arrival->request.from_seq : high_seq + 1;
    server.next_seq = server.next_seq == 0 ? 1 : server.next_seq;
    server.credit = arrival->request.credit;
    wire_put_subscribed(peer_result(arrival), server.subscription, server.next_seq);
    peer_send(arrival);
}

/* Sends events up to `last_seq`, as far as the credit allows. */
static void
send_events(uint64_t last_seq, uint64_t high_seq)
{
    struct buf *out = peer_buf();
    struct wire_list list = wire_begin_feed_events(out, server.subscription);
    while (server.next_seq <= last_seq && server.credit > 0) {
        if (skip == 0 || server.next_seq % skip != 0) {
            put_event(out, &list, server.next_seq);
            server.credit--;
        }
        server.next_seq++;
    }
    wire_end_list(&list, (struct wire_page){.next_seq = server.next_seq, .high_seq = high_seq});
    peer_send(server.subscribe);
}

/* Handles subscriptions and credit. */
static void
serve(uint64_t high_seq)
{
    world_turn(5);
    while (world.taken < world.arrived) {
        struct arrival *arrival = peer_next();
        if (arrival->request.method == WIRE_FEED_SUBSCRIBE) {
            accept_subscription(arrival, high_seq);
        } else if (arrival->request.method == WIRE_FEED_CREDIT) {
            assert_true(arrival->request.notification);
            if (arrival->request.subscription == server.subscription) {
                server.credit += arrival->request.credit;
            }
        } else {
            assert_int_equal(arrival->request.method, WIRE_FEED_UNSUBSCRIBE);
            wire_put_map(peer_result(arrival), 0);
            peer_send(arrival);
            server.subscribe = NULL;
        }
    }
}

static void
serve_until(uint64_t next_seq, uint64_t high_seq)
{
    while (seen.next_seq != next_seq) {
        serve(high_seq);
    }
}

/* Follows a feed whose connections break. Each time, the next node may lag by `lag` events. */
static void
follow_feed_over_broken_connections(uint64_t lag)
{
    uint64_t prng = seed_init();
    uint32_t breaks = 0;
    world_open(3, (struct qo_options){0});
    struct qo_feed *feed = open_feed(0, (struct qo_feed_options){.credit = 200});
    int64_t until_us = clock_monotonic_us() + 120 * 1000000;
    uint64_t high_seq = EVENTS;
    while (seen.next_seq <= EVENTS && clock_monotonic_us() < until_us) {
        serve(high_seq);
        if (server.subscribe == NULL) {
            continue;
        }
        if (server.next_seq > high_seq) {
            high_seq = EVENTS; /* The lagging node has caught up. */
        }
        uint64_t last_seq = server.next_seq + seed_below(&prng, 60);
        send_events(last_seq < high_seq ? last_seq : high_seq, high_seq);
        if (server.next_seq <= EVENTS && seed_below(&prng, 12) == 0) {
            breaks++;
            high_seq = server.next_seq > lag ? server.next_seq - lag : 1;
            peer_lose(server.subscribe);
            server.subscribe = NULL;
        }
    }
    close_feed(feed);
    assert_int_equal(seen.next_seq, EVENTS + 1);
    assert_int_equal(seen.events, skip == 0 ? EVENTS : EVENTS - EVENTS / skip);
    assert_true(breaks >= 2); /* Enough connections broke. */
}

static void
resumes_without_a_gap_or_a_repeat(void **state)
{
    (void)state;
    follow_feed_over_broken_connections(0);
}

static void
continues_after_filtered_events(void **state)
{
    (void)state;
    skip = 7;
    follow_feed_over_broken_connections(0);
    skip = 0;
}

static void
position_never_decreases_on_a_lagging_node(void **state)
{
    (void)state;
    follow_feed_over_broken_connections(50);
}

static void
ends_when_the_position_is_lost(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct qo_feed *feed = open_feed(0, (struct qo_feed_options){.from_seq = 42, .epoch = 3});
    struct arrival *arrival = peer_next();
    assert_int_equal(arrival->request.from_seq, 42);
    assert_true(arrival->request.has_epoch && arrival->request.epoch == 3);
    peer_failure(arrival,
                 (struct wire_failure){.error = QO_POSITION_LOST, .epoch = 4, .first_seq = 1});
    while (seen.ended == 0) {
        serve(EVENTS);
    }
    assert_int_equal(seen.ended, QO_CODE_POSITION_LOST);
    assert_int_equal(seen.events, 0);
    qo_feed_close(feed);
}

/* A cluster that is restored from a backup begins a new epoch, in which the same seqs belong to
 * other events. */
static void
keeps_the_epoch_in_which_it_started(void **state)
{
    (void)state;
    world_open_nodes(1);
    world.epoch = 5;
    world_open_client((struct qo_options){0});
    (void)open_feed(0, (struct qo_feed_options){0});
    struct arrival *first = peer_next();
    assert_int_equal(first->request.epoch, 5);
    accept_subscription(first, EVENTS);
    world.epoch = 6;
    peer_lose(first);
    struct arrival *second = peer_next();
    assert_int_equal(second->request.epoch, 5);
    world_close_client(); /* Ends the feed as well. */
    assert_int_equal(seen.ended, QO_CODE_CLOSED);
}

static void
waits_until_the_epoch_has_begun(void **state)
{
    (void)state;
    world_open_nodes(1);
    world.epoch = 0;
    world_open_client((struct qo_options){0});
    (void)open_feed(0, (struct qo_feed_options){0});
    (void)qo_feed_open(world.client, &(struct qo_feed_options){.epoch = 4}, check_received_batch,
                       NULL);
    assert_int_equal(peer_next()->request.epoch, 4); /* The later feed has overtaken the first. */
    world.epoch = 5;
    assert_int_equal(peer_next()->request.epoch, 5);
    world_close_client();
}

static void
starts_with_the_next_event_and_resumes_there(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct qo_feed *feed = open_feed(500, (struct qo_feed_options){.from_seq = QO_SEQ_NEXT});
    struct arrival *first = peer_next();
    assert_false(first->request.has_from_seq);
    accept_subscription(first, 500);
    serve_until(501, 500); /* The callback receives the position at once, without an event. */
    assert_int_equal(seen.batches, 1);
    peer_lose(first);
    struct arrival *second = peer_next();
    assert_true(second->request.has_from_seq);
    assert_int_equal(second->request.from_seq, 501);
    accept_subscription(second, 700);
    send_events(600, 700);
    serve_until(601, 700);
    close_feed(feed);
}

/* A follower may lag, so the event that it regards as the next one may be an old one. */
static void
asks_the_leader_for_the_next_event(void **state)
{
    (void)state;
    world_open_nodes(3);
    world.leader = world.nodes[2].address;
    world_open_client((struct qo_options){0});
    struct qo_feed *feed = open_feed(500, (struct qo_feed_options){.from_seq = QO_SEQ_NEXT});
    struct arrival *first = peer_next();
    assert_int_equal(first->node, 2);
    accept_subscription(first, 500);
    serve_until(501, 500);
    close_feed(feed);
}

/* The client closes the connection, passes none of the events to the callback, and subscribes again
 * at the same position. */
static void
rejects_events_out_of_order(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct qo_feed *feed = open_feed(10, (struct qo_feed_options){.from_seq = 11});
    static const uint64_t wrong_from[] = {10, 1};
    for (uint32_t i = 0; i < 3; i++) {
        struct arrival *arrival = peer_next();
        assert_int_equal(arrival->request.from_seq, 11);
        accept_subscription(arrival, EVENTS);
        if (i < 2) {
            server.next_seq = wrong_from[i];
        } else {
            server.subscription += 1000; /* An unknown subscription. */
        }
        send_events(20, EVENTS);
        assert_true(peer_sees_end(arrival));
    }
    assert_int_equal(seen.batches, 0);
    struct arrival *arrival = peer_next();
    accept_subscription(arrival, EVENTS);
    send_events(20, EVENTS);
    serve_until(21, EVENTS);
    close_feed(feed);
}

static void
renews_credit_within_its_limit(void **state)
{
    enum { CREDIT = 50, LAST = 1000 };
    (void)state;
    world_open(1, (struct qo_options){0});
    struct qo_feed *feed = open_feed(0, (struct qo_feed_options){.credit = CREDIT});
    struct arrival *only = peer_next();
    accept_subscription(only, LAST);
    int64_t until_us = clock_monotonic_us() + 60 * 1000000;
    while (seen.next_seq <= LAST && clock_monotonic_us() < until_us) {
        if (server.credit > 0 && server.next_seq <= LAST) {
            send_events(LAST, LAST);
        }
        serve(LAST);
        assert_true(server.subscribe == only && server.credit <= CREDIT);
    }
    assert_int_equal(seen.events, LAST);
    close_feed(feed);
}

static void
can_be_closed_in_its_callback(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct qo_feed *feed = open_feed(0, (struct qo_feed_options){0});
    accept_subscription(peer_next(), EVENTS);
    atomic_store(&seen.feed, feed);
    send_events(5, EVENTS);
    while (server.subscribe != NULL) { /* Until the client has unsubscribed. */
        serve(EVENTS);
        if (seen.batches > 0 && server.subscribe != NULL) {
            send_events(server.next_seq, EVENTS); /* The client drops these events. */
        }
    }
    assert_int_equal(seen.batches, 1);
    assert_int_equal(seen.ended, 0);
}

static void
retries_after_a_temporary_error(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct qo_feed *feed = open_feed(0, (struct qo_feed_options){0});
    peer_error(peer_next(), QO_OVERLOADED);
    peer_error(peer_next(), QO_UNAVAILABLE);
    accept_subscription(peer_next(), EVENTS);
    send_events(5, EVENTS);
    serve_until(6, EVENTS);
    qo_feed_close(feed);
}

/* The node is cut off from its cluster. It still answers the client and sends it heartbeats, but
 * gets no new events. */
static void
leave_a_node_that_is_cut_off(bool reaches_leader)
{
    world_open_nodes(3);
    world_down(2);
    world_open_client((struct qo_options){0});
    struct qo_feed *feed = open_feed(0, (struct qo_feed_options){0});
    struct arrival *first = peer_next();
    accept_subscription(first, EVENTS);
    send_events(5, 5);
    world.nodes[first->node].alone = true;
    world.leader = world.nodes[reaches_leader ? 1 - first->node : 2].address;
    struct arrival *second = peer_next();
    assert_int_equal(second->node, 1 - first->node);
    assert_int_equal(second->request.from_seq, 6);
    accept_subscription(second, EVENTS);
    send_events(9, EVENTS);
    serve_until(10, EVENTS);
    close_feed(feed);
}

static void
leaves_a_node_that_is_cut_off(void **state)
{
    (void)state;
    leave_a_node_that_is_cut_off(true);
}

static void
leaves_it_even_if_the_leader_is_unreachable(void **state)
{
    (void)state;
    leave_a_node_that_is_cut_off(false);
}

/* The relay reads the feed in pages, without a subscription. */
static void
pages_leave_a_node_that_is_cut_off(void **state)
{
    (void)state;
    const struct qo_request read = {.method = QO_METHOD_FEED_READ, .from_seq = 1};
    world_open(2, (struct qo_options){0});
    while (world.hellos < 2) {
        world_turn(10);
    }
    int64_t until_us = clock_monotonic_us() + INT64_C(60000000);
    for (uint32_t pages = 0, alone = 0;; pages++) {
        struct test_call *call = start_call(&read);
        struct arrival *page = peer_next();
        world_turn(50);
        peer_error(page, QO_NOT_FOUND);
        (void)result_of_call(call);
        if (pages == 1) { /* The client has read both answers to hello. */
            alone = page->node;
            world.nodes[alone].alone = true;
            world.leader = world.nodes[1 - alone].address;
        } else if (pages > 1 && page->node != alone) {
            return;
        }
        assert_true(clock_monotonic_us() < until_us);
    }
}

static void
sends_its_resources(void **state)
{
    static const char *const resources[] = {"stock/mug"};
    (void)state;
    world_open(1, (struct qo_options){0});
    seen = (struct seen){0};
    assert_null(qo_feed_open_resources(world.client, NULL, resources, QO_FILTER_NAMES_MAX + 1,
                                       check_received_batch, NULL));
    struct qo_feed *feed =
        qo_feed_open_resources(world.client, NULL, resources, 1, check_received_batch, NULL);
    struct arrival *arrival = peer_next();
    const struct wire_names *sent = &arrival->request.resources;
    assert_true(sent->present && sent->names.count == 1 && !arrival->request.orders.present);
    assert_true(bytes_equal(sent->names.items[0], bytes_text("stock/mug")));
    qo_feed_close(feed);
    accept_subscription(arrival, EVENTS);
    assert_int_equal(peer_next()->request.method, WIRE_FEED_UNSUBSCRIBE);
    world_close_client();
}

static void
sends_its_filter_and_rejects_an_invalid_one(void **state)
{
    static const uint32_t shards[] = {0, 65, 255}, wrong[] = {256};
    static const char *const machines[] = {"a", "b"};
    (void)state;
    world_open(1, (struct qo_options){0});
    seen = (struct seen){0};
    const struct qo_filter filter = {.shards = shards,
                                     .shards_count = 3,
                                     .machines = machines,
                                     .machines_count = 2,
                                     .states = machines,
                                     .states_count = 0};
    struct qo_feed *feed =
        qo_feed_open_orders(world.client, &(struct qo_feed_options){.filter = &filter}, machines, 2,
                            check_received_batch, NULL);
    struct arrival *arrival = peer_next();
    const struct wire_request *request = &arrival->request;
    assert_true(request->orders.present && request->orders.names.count == 2);
    assert_true(request->shards.present && request->shards.bits[0] == 1);
    assert_true(request->shards.bits[1] == 2 && request->shards.bits[3] == UINT64_C(1) << 63);
    assert_int_equal(request->machines.names.count, 2);
    assert_true(request->states.present && request->states.names.count == 0);
    assert_int_equal(request->from_seq, 1);
    const struct qo_filter bad = {.shards = wrong, .shards_count = 1};
    assert_null(qo_feed_open(world.client, &(struct qo_feed_options){.filter = &bad},
                             check_received_batch, NULL));
    assert_null(qo_feed_open_orders(world.client, NULL, machines, QO_IDS_MAX + 1,
                                    check_received_batch, NULL));
    assert_null(qo_feed_open(world.client, &(struct qo_feed_options){.credit = 100001},
                             check_received_batch, NULL));
    assert_null(qo_feed_open(world.client, &(struct qo_feed_options){.node = "nowhere"},
                             check_received_batch, NULL));
    qo_feed_close(feed); /* Before the subscription is answered. */
    accept_subscription(arrival, EVENTS);
    assert_int_equal(peer_next()->request.method, WIRE_FEED_UNSUBSCRIBE);
    world_close_client();
    assert_int_equal(seen.batches, 0);
}

static void
limits_the_number_of_feeds(void **state)
{
    struct qo_feed *feeds[QO_CLIENT_FEEDS_MAX];
    (void)state;
    world_open(1, (struct qo_options){0});
    for (uint32_t i = 0; i < QO_CLIENT_FEEDS_MAX; i++) {
        feeds[i] = qo_feed_open(world.client, NULL, check_received_batch, NULL);
        assert_non_null(feeds[i]);
    }
    assert_null(qo_feed_open(world.client, NULL, check_received_batch, NULL));
    for (uint32_t i = 0; i < QO_CLIENT_FEEDS_MAX; i++) {
        qo_feed_close(feeds[i]);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(resumes_without_a_gap_or_a_repeat),
        cmocka_unit_test(continues_after_filtered_events),
        cmocka_unit_test(position_never_decreases_on_a_lagging_node),
        cmocka_unit_test(ends_when_the_position_is_lost),
        cmocka_unit_test(keeps_the_epoch_in_which_it_started),
        cmocka_unit_test(waits_until_the_epoch_has_begun),
        cmocka_unit_test(starts_with_the_next_event_and_resumes_there),
        cmocka_unit_test(asks_the_leader_for_the_next_event),
        cmocka_unit_test(rejects_events_out_of_order),
        cmocka_unit_test(renews_credit_within_its_limit),
        cmocka_unit_test(can_be_closed_in_its_callback),
        cmocka_unit_test(retries_after_a_temporary_error),
        cmocka_unit_test(leaves_a_node_that_is_cut_off),
        cmocka_unit_test(pages_leave_a_node_that_is_cut_off),
        cmocka_unit_test(leaves_it_even_if_the_leader_is_unreachable),
        cmocka_unit_test(sends_its_filter_and_rejects_an_invalid_one),
        cmocka_unit_test(sends_its_resources),
        cmocka_unit_test(limits_the_number_of_feeds),
    };
    return cmocka_run_group_tests_name("client/feed", tests, NULL, world_end);
}
