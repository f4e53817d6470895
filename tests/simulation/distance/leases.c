/* Counts the round trips from the receipt of a write until a worker of a consumer has its event.
 * Thread: the simulator has only one. */
#include "checks/truth.h"
#include "distance/cases.h"
#include "distance/distance.h"
#include "node/connections.h"
#include "story.h"
#include "users/user.h"
#include "wire/response.h"
#include "wire/writer.h"

enum {
    WORKERS = 16,
    EVENTS = 1000,       /* In each measurement. */
    EVENT_GAP_US = 5000, /* On average. */
    VERSIONS_MAX = 64,   /* Of an order. */
    WAIT_MS = 30000,
};

static struct user workers[WORKERS];
static bool has_lease[WORKERS];
static int64_t receipt_us[MODEL_ORDERS][VERSIONS_MAX];
static struct trips trips;

/* -- Workers ----------------------------------------------------------------------------------- */

static void
take_events(struct user *worker)
{
    struct buf *out = user_request(worker, "consumer.take", 2);
    user_put_text(out, "name", "mail");
    user_put_number(out, "wait_ms", WAIT_MS);
    user_send(worker);
}

static void
finish_lease(struct user *worker, struct bytes lease)
{
    struct wire_reader reader = wire_reader_of(lease);
    struct wire_page page;
    bool read = wire_read_page(&reader, &page);
    EXPECT(read && page.count > 0, "a waiting worker gets no events");
    reader = wire_reader_of(page.elements);
    for (uint32_t i = 0; i < page.count; i++) {
        const struct model_event *event = model_event_at(truth_received(worker->member, &reader));
        trips_add(&trips, receipt_us[event->order][event->version]);
    }
    struct bytes id = user_field(lease, "lease");
    struct buf *out = user_request(worker, "consumer.done", 2);
    user_put_text(out, "name", "mail");
    wire_put_key(out, "lease");
    buf_append(out, id.data, id.size);
    user_send(worker);
}

static struct bytes
read_result(struct user *user, struct bytes message)
{
    struct wire_answer answer;
    bool decoded = wire_decode_answer(message, &answer);
    EXPECT(decoded && answer.kind == WIRE_ANSWER_RESULT, "a request of a worker fails");
    user->pending = false;
    return answer.body;
}

static void
worker_answered(void *context, struct bytes message)
{
    struct user *worker = context;
    struct bytes result = read_result(worker, message);
    bool *leases = &has_lease[worker - workers];
    *leases = !*leases;
    if (*leases) {
        finish_lease(worker, result);
    } else {
        take_events(worker);
    }
}

static void
start_workers(void)
{
    for (struct user *worker = workers; worker < workers + WORKERS; worker++) {
        worker->member = distance_leader();
        worker->connection = connection_open(worker->member, worker_answered, worker);
        take_events(worker);
    }
}

static void
consumer_was_put(void *user, struct bytes message)
{
    (void)read_result(user, message);
}

static void
put_consumer(void)
{
    static struct user user;
    user_set_phase(USER_RELIABLE);
    user.connection = connection_open(distance_leader(), consumer_was_put, &user);
    user_put_text(user_request(&user, "consumer.put", 1), "name", "mail");
    user_send(&user);
    distance_run_for(10 * (int64_t)ROUND_TRIP_US);
}

/* -- Writes and reads -------------------------------------------------------------------------- */

static void
note_receipt(void *context, const struct answer *answer)
{
    int64_t *by_version = context;
    QO_ASSERT(answer->error == QO_OK && answer->version < VERSIONS_MAX);
    by_version[answer->version] = events_now_us();
}

static void
send_wish(struct wish wish)
{
    distance_ask((struct request){.kind = REQUEST_WRITE, .count = 1, .wishes = {wish}},
                 note_receipt, receipt_us[wish.order]);
}

/* The orders are paid, because the timeout of a new order would cause further events. */
static void
create_orders(void)
{
    for (uint32_t order = 0; order < MODEL_ORDERS; order++) {
        distance_create(order);
        send_wish((struct wish){.order = order, .event = EVENT_PAY});
    }
    distance_run_until(distance_is_answered);
}

static bool
has_any_event(void)
{
    return trips.count > 0;
}

static bool
is_delivered(void)
{
    return trips.count == EVENTS;
}

/* Causes events at random times, each with `reads` reads, and waits for their delivery. */
static void
deliver_events(uint32_t reads)
{
    trips.count = 0;
    for (uint32_t i = 0; i < EVENTS * (1 + reads); i++) {
        if (i % (1 + reads) == 0) {
            send_wish(
                (struct wish){.order = (uint32_t)chance_below(MODEL_ORDERS), .event = EVENT_TOUCH});
        } else {
            distance_ask((struct request){.kind = REQUEST_READ, .count = 1}, NULL, NULL);
        }
        distance_run_for(chance_between(0, 2 * EVENT_GAP_US / (1 + reads)));
    }
    distance_run_until(is_delivered);
}

/* The first lease must not come from a state without the last committed entry, which might have
 * been an erasure. */
static void
start_workers_before_execution(void)
{
    const int64_t trip_us = ROUND_TRIP_US;
    send_wish((struct wish){.event = EVENT_TOUCH});
    distance_run_until(distance_is_answered);
    server_slow_state(distance_leader(), 5 * trip_us, 5 * trip_us);
    /* The loop may execute a transition itself, but not behind a definition. */
    distance_ask((struct request){.kind = REQUEST_DEFINE}, NULL, NULL);
    send_wish((struct wish){.event = EVENT_TOUCH});
    distance_run_for(2 * trip_us);
    QO_ASSERT(!distance_is_answered());
    server_slow_state(distance_leader(), 0, 0);
    start_workers();
    distance_run_until(has_any_event);
    EXPECT(trips.count == 2, "a lease misses an event that was committed before its request");
    distance_run_for(5 * trip_us);
}

void
count_leases(struct members_options *members)
{
    distance_start(members);
    create_orders();
    put_consumer();
    start_workers_before_execution();
    deliver_events(0);
    trips_expect(&trips, "a lease at 200 events a second", 50, 2.5);
    deliver_events(5);
    trips_expect(&trips, "the same among 1,000 reads a second", 50, 2.5);
}
