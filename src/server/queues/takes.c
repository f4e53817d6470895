/* See takes.h. Thread: loop. */
#include "queues/takes.h"

#include "common/assert.h"
#include "common/limits.h"
#include "orders/writes.h"
#include "requests/dispatch.h"
#include "requests/guard.h"
#include "requests/handler.h"
#include "requests/read_job.h"
#include "requests/wait.h"
#include "requests/writes.h"
#include "wire/response.h"

struct takes {
    uint64_t bytes; /* Total size of the messages of all takers, waiting or not. */
};

/* The workers that wait for one state. The key has the names of the machine and the state, each
 * after its size. */
struct take_queue {
    struct wait_queue waiting;
    /* If false, this node has no such state, and treats it as empty. The leader may have executed a
     * definition that this node has not. */
    bool known;
    uint16_t machine, state;
    uint64_t seen;            /* count_entered() at the last check. */
    int64_t retried_us;       /* The last check of retry_refused(). */
    uint64_t retried_changes; /* count_changes() at the last retry. */
};

/* The state of a request that may wait. */
struct taker {
    struct take_queue *queue;
    struct buf message; /* The client's message, to send it to the leader again. */
    int64_t until_us;   /* When the worker stops waiting. */
    uint64_t seen;      /* count_entered() when the leader was last asked. */
    bool last_look;     /* The leader was asked once more after `until_us`. */
};

struct takes *
takes_open(void)
{
    return mem_zalloc(sizeof(struct takes));
}

/* -- States ------------------------------------------------------------------------------------ */

static void
identify_state(const struct node *node, struct take_queue *queue)
{
    const struct registry *registry = store_registry(node->store);
    struct cursor key = cursor_of(queue->waiting.key);
    if (queue->known) {
        return;
    }
    int32_t machine = registry_machine(registry, REGISTRY_PUBLISHED, cursor_bytes8(&key));
    int32_t state = machine < 0 ? -1
                                : registry_state_number(registry, REGISTRY_PUBLISHED,
                                                        (uint16_t)machine, cursor_bytes8(&key));
    queue->known = state >= 0;
    queue->machine = (uint16_t)machine;
    queue->state = (uint16_t)state;
}

/* Returns how many orders have entered the state so far. */
static uint64_t
count_entered(const struct node *node, const struct take_queue *queue)
{
    return queue->known ? store_state_entered(node->store, queue->machine, queue->state) : 0;
}

static bool
state_is_empty(const struct node *node, const struct take_queue *queue)
{
    return !queue->known || store_state_count(node->store, queue->machine, queue->state) == 0;
}

/* Counts the changes that may make a refused order available: events and new capacities. */
static uint64_t
count_changes(const struct node *node)
{
    return node->view->seq + engine_counts(node->engine)->capacities;
}

/* -- Waiting ----------------------------------------------------------------------------------- */

static void
ask_leader(struct node *node, struct request *request)
{
    struct taker *taker = request->state;
    taker->seen = count_entered(node, taker->queue);
    dispatch_again(node, request, buf_bytes(&taker->message));
}

static bool
is_worker_waiting(struct node *node, const struct request *request)
{
    return session_waits_for(node, request->session, request->msgid) && !request->core.answered;
}

/* Sends up to `count` waiting requests to the leader again. Skips a request if no order has entered
 * the state since the request was last sent. */
static void
wake_takers(struct node *node, struct take_queue *queue, uint64_t count)
{
    uint64_t entered = count_entered(node, queue);
    LIST_EACH (struct request, request, &queue->waiting.requests, wait.link) {
        const struct taker *taker = request->state;
        if (taker->seen != entered && is_worker_waiting(node, request)) {
            wait_unpark(request);
            ask_leader(node, request);
            if (--count == 0) {
                return;
            }
        }
    }
}

static void
append_taken(struct buf *out, const struct command_result *result, struct arena *arena)
{
    struct wire_list list = wire_begin_list(out, WIRE_LIST_TAKEN);
    for (uint32_t i = 0; i < result->outcomes_count; i++) {
        size_t before = out->size;
        orders_append_outcome(out, &result->outcomes[i], arena);
        /* Orders that do not fit in the message have been taken all the same. The worker never
         * learns of them, just as if the answer had been lost. */
        if (out->size - list.opened + WIRE_LIST_END_MAX > QO_MESSAGE_MAX) {
            out->size = before;
            break;
        }
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){0});
}

/* If the time has passed and the state has orders, asks the leader one last time. */
static void
end_wait(struct node *node, struct request *request)
{
    struct taker *taker = request->state;
    if (!taker->last_look && is_worker_waiting(node, request) &&
        !state_is_empty(node, taker->queue)) {
        taker->last_look = true;
        ask_leader(node, request);
        return;
    }
    append_taken(request_result_begin(node, request), &(struct command_result){0}, NULL);
    request_finish(node, request);
}

static const struct wait_kind states = {
    .resume = end_wait, .queue_size = sizeof(struct take_queue), .ends_with_input = true};

/* Called after a request has taken no orders. If its `wait_ms` has not passed yet, parks a copy of
 * the request and returns true. */
static bool
wait_again(struct node *node, struct request *request)
{
    struct taker *taker = request->state;
    struct request *renewed =
        taker != NULL && node_now_us(node) < taker->until_us ? request_renew(node, request) : NULL;
    if (renewed == NULL) {
        return false;
    }
    wait_park(&taker->queue->waiting, renewed, taker->until_us);
    identify_state(node, taker->queue);
    if (!state_is_empty(node, taker->queue)) {
        /* The state has orders. They may have entered it after the leader was asked, or they may
         * suit another waiting request. So one waiting request is sent to the leader. */
        wake_takers(node, taker->queue, 1);
    }
    return true;
}

static void
check_entered(struct node *node, struct wait_queue *waiting)
{
    struct take_queue *queue = (struct take_queue *)waiting;
    if (waiting->requests.count > 0) {
        identify_state(node, queue);
    }
    uint64_t entered = count_entered(node, queue);
    QO_ASSERT(entered >= queue->seen);
    if (entered > queue->seen) {
#if !defined(QO_MUTANT_TAKERS_NOT_WOKEN)
        wake_takers(node, queue, entered - queue->seen);
#endif
    }
    queue->seen = entered;
}

void
takes_progress(struct node *node)
{
    wait_each_queue(node, &states, check_entered);
}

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
retry_refused(struct node *node, struct wait_queue *waiting)
{
    struct take_queue *queue = (struct take_queue *)waiting;
    if (waiting->requests.count == 0 || state_is_empty(node, queue) ||
        node_now_us(node) - queue->retried_us < (int64_t)QO_TAKE_RETRY_MS * 1000) {
        return;
    }
    queue->retried_us = node_now_us(node);
    if (count_changes(node) == queue->retried_changes && !conditions_use_time(node, queue)) {
        return;
    }
    queue->retried_changes = count_changes(node);
    uint32_t left = QO_TAKE_RETRIES_MAX;
    LIST_EACH (struct request, request, &waiting->requests, wait.link) {
        if (left-- == 0) {
            return;
        }
        if (is_worker_waiting(node, request)) {
            wait_unpark(request);
            ask_leader(node, request);
        }
    }
}

void
takes_tick(struct node *node)
{
    wait_each_queue(node, &states, retry_refused);
}

/* -- order.take -------------------------------------------------------------------------------- */

static struct take_queue *
use_queue(struct node *node, const struct wire_request *wire)
{
    buf_clear(&node->scratch);
    buf_put_bytes8(&node->scratch, wire->machine);
    buf_put_bytes8(&node->scratch, wire->state);
    struct take_queue *queue =
        (struct take_queue *)wait_queue_of(node, &states, buf_bytes(&node->scratch));
    identify_state(node, queue);
    if (queue->waiting.users++ == 0) {
        queue->seen = count_entered(node, queue);
        queue->retried_changes = count_changes(node);
    }
    return queue;
}

/* If the worker is willing to wait, stores the message so that it can be sent again. */
static bool
prepare_take(struct node *node, struct request *request, const struct wire_request *wire)
{
    if (wire->wait_ms == 0 || request->peer) {
        return true;
    }
    if (node->takes->bytes + wire->encoded.size > node_reads_bytes_max(node)) {
        request_refuse_for_now(node, request, QO_OVERLOADED);
        return false;
    }
    struct taker *taker = mem_zalloc(sizeof *taker);
    taker->queue = use_queue(node, wire);
    buf_append(&taker->message, wire->encoded.data, wire->encoded.size);
    taker->until_us = node_now_us(node) + (int64_t)wire->wait_ms * 1000;
    taker->seen = count_entered(node, taker->queue);
    node->takes->bytes += taker->message.size;
    request->state = taker;
    return true;
}

static void
free_taker(struct node *node, void *state)
{
    struct taker *taker = state;
    QO_PRE(node->takes->bytes >= taker->message.size && taker->queue->waiting.users > 0);
    node->takes->bytes -= taker->message.size;
    taker->queue->waiting.users--;
    buf_free(&taker->message);
    mem_free(taker);
}

/* By now, this node has executed everything that was acknowledged before the request arrived. */
static void
state_was_read(struct node *node, struct read_job *job)
{
    struct request *request = job->request;
    struct taker *taker = request->state;
    read_job_free(node, job);
    if (!request_awaited(node, request)) {
        request_release(node, request);
    } else if (state_is_empty(node, taker->queue)) {
        wait_park(&taker->queue->waiting, request, taker->until_us);
    } else {
        dispatch_again(node, request, buf_bytes(&taker->message));
    }
}

static void
start_take(struct node *node, struct request *request, const struct wire_request *wire)
{
    QO_PRE(wire->operations_count == 1);
    const struct taker *taker = request->state;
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
    if (!guard_admits_take(node, request, &take)) {
        return;
    }
    if (taker == NULL || !taker->queue->known || !state_is_empty(node, taker->queue) ||
        take_misspelt(store_registry(node->store), REGISTRY_PUBLISHED, taker->queue->machine,
                      &take) != NULL) {
        write_commands(node, request, &(struct command){.kind = COMMAND_TAKE, .take = &take}, 1);
        return;
    }
    /* A linearizable read confirms that the state is empty, so waiting needs no log entry. */
    struct read_job *job = read_job_new(node, request, 0);
    if (job != NULL) {
        job->done = state_was_read;
        job->min_seq = wire->has_min_seq ? wire->min_seq : 0;
        engine_read(node->engine, &job->read);
    }
}

static void
take_decided(struct node *node, struct request *request, const struct command_result *result,
             uint32_t count)
{
    QO_PRE(count == 1);
    if (result->failed) {
        write_refused(node, request, result, RENDER_ALONE);
    } else if (result->outcomes_count > 0 || !wait_again(node, request)) {
        append_taken(request_result_begin(node, request), result, &node->arena);
        request_answer_end(node, request);
    }
}

static bool
take_relayed(struct node *node, struct request *request, struct bytes response)
{
    struct wire_answer answer;
    struct wire_page page;
    if (!wire_decode_answer(response, &answer) || answer.kind != WIRE_ANSWER_RESULT) {
        return false;
    }
    struct wire_reader reader = wire_reader_of(answer.body);
    return wire_read_page(&reader, &page) && page.count == 0 && wait_again(node, request);
}

HANDLER(WIRE_ORDER_TAKE) = {.prepare = prepare_take,
                            .relayed = take_relayed,
                            .start = start_take,
                            .decided = take_decided,
                            .free_state = free_taker};
