/* See takes.h. Thread: loop. */
#include "takes.h"

#include "access/guard.h"
#include "common/assert.h"
#include "common/limits.h"
#include "readers.h"
#include "sessions/session.h"
#include "take_queue.h"
#include "wire/response.h"
#include "writes.h"

struct takes {
    struct take_queues queues;
    void (*ask_leader)(struct node *node, struct request *request, struct bytes message);
};

struct takes *
takes_open(void (*ask_leader)(struct node *node, struct request *request, struct bytes message))
{
    QO_PRE(ask_leader != NULL);
    struct takes *takes = mem_zalloc(sizeof *takes);
    takes->ask_leader = ask_leader;
    return takes;
}

/* -- States ------------------------------------------------------------------------------------ */

static bool
is_unknown(const struct take_queue *queue)
{
    return queue->machine == TAKE_UNKNOWN;
}

/* Returns a counter that grows when the requests in a queue may have something new to take. For the
 * queue of a state, it counts the orders that have entered the state. One queue holds the requests
 * for all states that this node does not know. Its counter is the number of definitions, because a
 * new definition may introduce such a state. */
static uint64_t
count_entered(const struct node *node, const struct take_queue *queue)
{
    return is_unknown(queue) ? registry_count(store_registry(node->store), REGISTRY_PUBLISHED)
                             : store_state_entered(node->store, queue->machine, queue->state);
}

static bool
state_is_empty(const struct node *node, const struct take_queue *queue)
{
    return is_unknown(queue) || store_state_count(node->store, queue->machine, queue->state) == 0;
}

/* Returns the queue of a state, or that of unknown states if this node does not know the machine or
 * the state. */
static struct take_queue *
find_queue(struct node *node, struct bytes machine_name, struct bytes state_name)
{
    const struct registry *registry = store_registry(node->store);
    int32_t machine = registry_machine(registry, REGISTRY_PUBLISHED, machine_name);
    int32_t state = machine < 0 ? -1
                                : registry_state_number(registry, REGISTRY_PUBLISHED,
                                                        (uint16_t)machine, state_name);
    const struct take_queue place = {.machine = state < 0 ? TAKE_UNKNOWN : (uint16_t)machine,
                                     .state = state < 0 ? TAKE_UNKNOWN : (uint16_t)state};
    return take_queue_get(&node->takes->queues, place.machine, place.state,
                          count_entered(node, &place));
}

/* -- Waiting ----------------------------------------------------------------------------------- */

/* Sends a waiting request to the leader again. */
static void
ask_again(struct node *node, struct taker *taker)
{
    taker->seen = count_entered(node, taker->queue);
    node->takes->ask_leader(node, taker_leave(taker), buf_bytes(&taker->message));
}

static bool
is_worker_waiting(struct node *node, const struct taker *taker)
{
    return session_is_open(node, taker->request->session) && !taker->request->core.answered;
}

/* Sends up to `count` waiting requests to the leader again. Skips a request if no order has entered
 * the state since the request was last sent. */
static void
wake_takers(struct node *node, struct take_queue *queue, uint64_t count)
{
    uint64_t now = count_entered(node, queue);
    QO_PRE(!is_unknown(queue));
    QO_ASSERT(now >= queue->seen);
    struct taker *next;
    for (struct taker *taker = queue->first; taker != NULL && count > 0; taker = next) {
        next = taker->next;
        if (taker->seen != now && is_worker_waiting(node, taker)) {
            ask_again(node, taker);
            count--;
        }
    }
}

/* Moves requests from the queue of unknown states to the queues of their states, if this node knows
 * these states by now. Orders may already be in such a state, so the requests are sent to the
 * leader again. */
static void
identify_states(struct node *node, struct take_queue *unknown)
{
    struct taker *next;
    QO_PRE(is_unknown(unknown));
    for (struct taker *taker = unknown->first; taker != NULL; taker = next) {
        struct bytes machine, state;
        next = taker->next;
        taker_names(taker, &machine, &state);
        struct take_queue *queue = find_queue(node, machine, state);
        if (!is_unknown(queue) && is_worker_waiting(node, taker)) {
            struct request *request = taker_leave(taker);
            taker->queue = queue;
            taker->seen = count_entered(node, queue);
            node->takes->ask_leader(node, request, buf_bytes(&taker->message));
        }
    }
}

bool
takes_prepare(struct node *node, struct request *request, struct bytes message,
              const struct wire_request *wire)
{
    QO_PRE(request->method == WIRE_ORDER_TAKE && request->taker == NULL);
    if (wire->wait_ms == 0 || request->peer) {
        return true;
    }
    struct take_queue *queue = find_queue(node, wire->machine, wire->state);
    int64_t until_us = node_now_us(node) + (int64_t)wire->wait_ms * 1000;
    request->taker = taker_new(queue, message, until_us, count_entered(node, queue));
    if (request->taker == NULL) {
        request_refuse_for_now(node, request, QO_OVERLOADED);
        return false;
    }
    if (is_unknown(queue)) {
        taker_set_names(request->taker, wire->machine, wire->state);
    }
    return true;
}

/* Called after a request has taken no orders. If its `wait_ms` has not passed yet, puts a copy of
 * the request into its queue. Returns whether the copy waits there. */
static bool
wait_again(struct node *node, struct request *request)
{
    struct taker *taker = request->taker;
    struct request *renewed =
        taker != NULL && node_now_us(node) < taker->until_us ? request_renew(node, request) : NULL;
    if (renewed == NULL) {
        return false;
    }
    QO_ASSERT(renewed->taker == taker && request->taker == NULL);
    taker_join(taker, renewed);
    if (is_unknown(taker->queue) && taker->seen != count_entered(node, taker->queue)) {
        identify_states(node, taker->queue);
    } else if (!state_is_empty(node, taker->queue)) {
        /* The state has orders. They may have entered it after the leader was asked, or they may
         * suit another waiting request. So one waiting request is sent to the leader. */
        wake_takers(node, taker->queue, 1);
    }
    return true;
}

bool
takes_wait_after(struct node *node, struct request *request, const struct command_result *result)
{
    return request->method == WIRE_ORDER_TAKE && !result->failed && result->outcomes_count == 0 &&
           wait_again(node, request);
}

/* Returns whether a response to order.take contains no orders. */
static bool
response_is_empty(struct bytes response)
{
    struct wire_answer answer;
    struct wire_page page;
    if (!wire_decode_answer(response, &answer) || answer.kind != WIRE_ANSWER_RESULT) {
        return false;
    }
    struct wire_reader reader = wire_reader_of(answer.body);
    return wire_read_page(&reader, &page) && page.count == 0;
}

bool
takes_wait_after_response(struct node *node, struct request *request, struct bytes response)
{
    return request->method == WIRE_ORDER_TAKE && response_is_empty(response) &&
           wait_again(node, request);
}

/* -- order.take on a leader -------------------------------------------------------------------- */

/* Does nothing: the job exists only to wait until the store is recent enough for a linearizable
 * read. Thread: reader. */
static void
read_nothing(struct read_job *job, struct store *store, struct store_view *view)
{
    (void)job;
    (void)store;
    (void)view;
}

/* By now, this node has executed everything that was acknowledged before the request arrived. */
static void
state_was_read(struct node *node, struct read_job *job)
{
    struct request *request = job->request;
    struct taker *taker = request->taker;
    QO_ASSERT(taker != NULL);
    readers_free_job(node, job);
    if (state_is_empty(node, taker->queue)) {
        taker_join(taker, request);
    } else {
        node->takes->ask_leader(node, request, buf_bytes(&taker->message));
    }
}

/* If the state is empty in this node's store, starts a linearizable read to confirm this, and
 * returns true. If the state is still empty after the read, the request waits in its queue without
 * causing a log entry. */
static bool
confirm_empty_state(struct node *node, struct request *request, const struct take *take,
                    uint64_t min_seq)
{
    const struct taker *taker = request->taker;
    if (taker == NULL || is_unknown(taker->queue) || !state_is_empty(node, taker->queue) ||
        take_misspelt(store_registry(node->store), REGISTRY_PUBLISHED, taker->queue->machine,
                      take) != NULL) {
        return false;
    }
    struct read_job *job = readers_new_job(node, request, 0);
    if (job != NULL) { /* Otherwise the request was rejected. */
        job->run = read_nothing;
        job->done = state_was_read;
        job->read.min_seq = min_seq;
        engine_read(node->engine, &job->read);
    }
    return true;
}

void
takes_order(struct node *node, struct request *request, const struct wire_request *wire)
{
    QO_PRE(request->method == WIRE_ORDER_TAKE && wire->operations_count == 1);
    const struct take take = {
        .machine = wire->machine,
        .state = wire->state,
        .event = wire->operations->event,
        .match = wire->match,
        .attributes = wire->operations->attributes,
        .actor = wire->operations->actor,
        .trace = wire->trace,
        .limit = wire->take_limit,
    };
    const struct command command = {.kind = COMMAND_TAKE, .take = &take};
    if (!guard_admits_take(node, request, &take)) {
        return;
    }
    if (!confirm_empty_state(node, request, &take, wire->has_min_seq ? wire->min_seq : 0)) {
        write_commands(node, request, &command, 1);
    }
}

/* -- Progress ---------------------------------------------------------------------------------- */

bool
takes_wait(const struct node *node)
{
    return node->takes->queues.waiting > 0;
}

void
takes_progress(struct node *node)
{
    for (struct take_queue *queue = node->takes->queues.first; queue != NULL; queue = queue->next) {
        uint64_t now = count_entered(node, queue);
        if (now != queue->seen && queue->first != NULL && is_unknown(queue)) {
            identify_states(node, queue);
        } else if (now != queue->seen && queue->first != NULL) {
            wake_takers(node, queue, now - queue->seen);
        }
        queue->seen = now;
    }
}

/* -- Time -------------------------------------------------------------------------------------- */

static bool
conditions_use_time(const struct node *node, const struct take_queue *queue)
{
    const struct registry *registry = store_registry(node->store);
    uint32_t count = registry_count(registry, REGISTRY_PUBLISHED);
    for (uint32_t i = 0; i < count; i++) {
        const struct definition *definition = registry_get(registry, REGISTRY_PUBLISHED, i);
        if (definition->machine_number == queue->machine &&
            machine_conditions_use_time(definition->machine)) {
            return true;
        }
    }
    return false;
}

/* Handles a state that has orders which the waiting workers could not take, for example because a
 * resource was not free. A new event, a new capacity of a resource or the passing of time may have
 * changed this. If so, sends the requests that have waited longest to the leader again. */
static void
retry_refused(struct node *node, struct take_queue *queue, int64_t now_us)
{
    uint64_t changes = node->view->seq + engine_counts(node->engine)->capacities;
    if (queue->first == NULL || state_is_empty(node, queue) ||
        now_us - queue->retried_us < (int64_t)QO_TAKE_RETRY_MS * 1000) {
        return;
    }
    queue->retried_us = now_us;
    if (changes == queue->retried_changes && !conditions_use_time(node, queue)) {
        return;
    }
    queue->retried_changes = changes;
    uint32_t left = QO_TAKE_RETRIES_MAX;
    struct taker *next;
    for (struct taker *taker = queue->first; taker != NULL && left > 0; taker = next, left--) {
        next = taker->next;
        if (is_worker_waiting(node, taker)) {
            ask_again(node, taker);
        }
    }
}

static void
answer_with_no_orders(struct node *node, struct request *request)
{
    QO_PRE(request->method == WIRE_ORDER_TAKE);
    struct buf *out = request_result_begin(node, request);
    struct wire_list list = wire_begin_list(out, WIRE_LIST_TAKEN);
    wire_end_list(&list, (struct wire_page){0});
    request_answer_end(node, request);
}

/* Ends the wait of a worker if its `wait_ms` has passed or it has disconnected. If the time has
 * passed and the state has orders, first sends the request to the leader one last time. */
static void
expire_taker(struct node *node, struct taker *taker, int64_t now_us)
{
    bool over = now_us >= taker->until_us;
    if (over && !taker->last_look && is_worker_waiting(node, taker) &&
        !state_is_empty(node, taker->queue)) {
        taker->last_look = true;
        ask_again(node, taker);
        return;
    }
    /* A worker that has closed its side of the connection may have died, so it must not get an
     * order. */
    if (over || !session_is_open(node, taker->request->session)) {
        answer_with_no_orders(node, taker->request);
    }
    if (!request_awaited(node, taker->request)) {
        request_release(node, taker_leave(taker));
    }
}

void
takes_expire(struct node *node, int64_t now_us)
{
    for (struct take_queue *queue = node->takes->queues.first; queue != NULL; queue = queue->next) {
        struct taker *next;
        for (struct taker *taker = queue->first; taker != NULL; taker = next) {
            next = taker->next;
            QO_ASSERT(taker->queue == queue && taker->request->taker == taker);
            expire_taker(node, taker, now_us);
        }
        retry_refused(node, queue, now_us);
    }
}
