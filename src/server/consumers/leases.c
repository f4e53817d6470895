/* See leases.h. Thread: loop; choose_events() and look_for_events() on a reader. */
#include "consumers/leases.h"

#include "common/assert.h"
#include "common/limits.h"
#include "consumers/choose.h"
#include "consumers/commands.h"
#include "consumers/lease_queue.h"
#include "reads/reading.h"
#include "render/render.h"
#include "sessions/session.h"
#include "wire/response.h"

/* Bytes of a message that are reserved for everything except the events. */
enum { LEASED_ROOM = 1024 };

struct leases {
    struct lease_queues queues;
    void (*ask_leader)(struct node *node, struct request *request, struct bytes message);
};

/* The context of a reader thread's job that chooses events. Allocated in the job's arena. */
struct choosing {
    struct choice_request request;
    struct choice choice;
    struct reading reading;
    uint32_t events_count;
    struct lease_queue *queue; /* For look_for_events() only. */
    uint64_t index;            /* Index of the last log entry that the job's snapshot includes. */
};

struct leases *
leases_open(void (*ask_leader)(struct node *node, struct request *request, struct bytes message))
{
    struct leases *leases = mem_zalloc(sizeof *leases);
    leases->ask_leader = ask_leader;
    return leases;
}

static void
copy_text(char *to, struct bytes text)
{
    if (text.size > 0) {
        memcpy(to, text.data, text.size);
    }
    to[text.size] = '\0';
}

void
leases_prepare(struct node *node, struct request *request, struct bytes message,
               const struct wire_request *wire)
{
    QO_PRE(request->method == WIRE_CONSUMER_TAKE && request->leasing == NULL);
    struct leasing *leasing = leasing_new(&node->leases->queues, wire->name);
    copy_text(leasing->request_id, wire->request_id);
    copy_text(leasing->actor, wire->actor);
    leasing->limit = wire->limit;
    if (wire->wait_ms > 0 && !request->peer) {
        leasing->until_us = node_now_us(node) + (int64_t)wire->wait_ms * 1000;
        buf_append(&leasing->message, message.data, message.size);
    }
    request->leasing = leasing;
}

/* -- Answers ----------------------------------------------------------------------------------- */

static void
answer_lease(struct node *node, struct request *request, const char *lease, int64_t until)
{
    const struct leasing *leasing = request->leasing;
    const struct wire_leased leased = {.lease = bytes_text(lease),
                                       .until = until,
                                       .shard = leasing->shard,
                                       .events = buf_bytes(&leasing->events),
                                       .events_count = leasing->events_count};
    wire_put_leased(request_result_begin(node, request), &leased);
    request_answer_end(node, request);
}

/* Answers without events. `stopped` is the reason if the consumer is stopped, otherwise BYTES_NONE.
 */
static void
answer_nothing(struct node *node, struct request *request, struct bytes stopped)
{
    const struct wire_leased leased = {.stopped = stopped};
    wire_put_leased(request_result_begin(node, request), &leased);
    request_answer_end(node, request);
}

/* -- Choosing events --------------------------------------------------------------------------- */

/* Thread: reader. */
static bool
append_chosen(void *context, const struct event_record *event, const struct definition *definition,
              uint32_t attempt)
{
    struct choosing *choosing = context;
    struct buf *out = choosing->reading.out;
    size_t before = out->size;
    struct wire_event rendered =
        render_event(event, definition, reading_definition(&choosing->reading, event->left));
    rendered.has_attempt = true;
    rendered.attempt = attempt;
    wire_put_event(out, &rendered);
    if (choosing->events_count > 0 && out->size > QO_MESSAGE_MAX - LEASED_ROOM) {
        out->size = before;
        return false;
    }
    choosing->events_count++;
    return true;
}

/* Thread: reader. */
static void
choose_events(struct read_job *job, struct store *store, struct store_view *view)
{
    struct choosing *choosing = job->context;
    choosing->reading = reading_begin(job, store, view);
    consumers_choose(view, &choosing->request, &job->arena, append_chosen, choosing,
                     &choosing->choice);
    reading_end(&choosing->reading);
}

static struct choosing *
new_choosing(struct node *node, struct read_job *job, const struct lease_queue *queue)
{
    struct choosing *choosing = arena_zalloc(&job->arena, sizeof *choosing);
    choosing->request.name = arena_copy(&job->arena, bytes_text(queue->name));
    choosing->request.limit = 1;
    choosing->request.now = engine_time(node->engine);
    /* `busy` and `reserved` have one bit for each shard. */
    static_assert(sizeof choosing->request.busy == sizeof queue->reserved.bits, "a bit each");
    memcpy(choosing->request.busy, queue->reserved.bits, sizeof queue->reserved.bits);
    job->context = choosing;
    return choosing;
}

/* Lets the request wait for events. Returns false if its waiting time is over. Also returns false
 * for a forwarded request, which waits on the worker's node instead. */
static bool
wait_for_events(struct node *node, struct request *request)
{
    struct leasing *leasing = request->leasing;
    if (node_now_us(node) >= leasing->until_us) {
        return false;
    }
    leasing_release_shard(leasing);
    leasing->queue->look_us = node_now_us(node) + (int64_t)QO_TICK_MS * 1000;
    leasing_join(leasing, &leasing->queue->waiting, request);
    return true;
}

static void
propose_lease(struct node *node, struct request *request, const struct choice *choice)
{
    struct leasing *leasing = request->leasing;
    leasing->leases = choice->leases;
    leasing_reserve(leasing, choice->shard);
    arena_reset(&node->arena);
    consumer_write(node, request, choice->commands, choice->commands_count, NULL);
}

static void
events_were_chosen(struct node *node, struct read_job *job)
{
    struct choosing *choosing = job->context;
    const struct choice *choice = &choosing->choice;
    struct request *request = job->request;
    struct leasing *leasing = request->leasing;
    leasing->choosing = leasing->queue->choosing = false;
    if (!request_awaited(node, request)) {
        readers_drop_job(node, job);
        return;
    }
    if (!engine_leads(node->engine, true)) {
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
        readers_free_job(node, job);
        return;
    }
    buf_clear(&leasing->events);
    buf_append(&leasing->events, job->out.data, job->out.size);
    leasing->events_count = choosing->events_count;
    if (choice->kind == CHOICE_COMMANDS) {
        propose_lease(node, request, choice);
    } else if (choice->kind != CHOICE_NONE || !wait_for_events(node, request)) {
        if (choice->kind == CHOICE_UNKNOWN) {
            const struct wire_failure failure = {.error = QO_NOT_FOUND,
                                                 .what = bytes_text("consumer")};
            request_fail(node, request, &failure);
        } else if (choice->kind == CHOICE_REPEAT) {
            leasing->shard = choice->shard;
            answer_lease(node, request, choice->lease, choice->until);
        } else {
            answer_nothing(node, request, choice->stopped);
        }
        request_release(node, request);
    }
    readers_free_job(node, job);
}

void
leases_take(struct node *node, struct request *request)
{
    (void)node;
    QO_PRE(request->method == WIRE_CONSUMER_TAKE && request->leasing != NULL);
    leasing_join(request->leasing, &request->leasing->queue->arrived, request);
}

/* Starts to choose events for the first request that has arrived. */
static void
choose_next(struct node *node, struct lease_queue *queue)
{
    struct leasing *leasing = queue->arrived.first;
    struct request *request = leasing_leave(leasing);
    struct read_job *job = readers_new_job(node, request, 0);
    if (job == NULL) { /* The request was rejected. */
        return;
    }
    leasing_release_shard(leasing); /* events_were_looked_for() may have reserved a shard. */
    struct choosing *choosing = new_choosing(node, job, queue);
    choosing->request.limit = leasing->limit;
    if (leasing->request_id[0] != '\0') {
        choosing->request.request_id = arena_copy(&job->arena, bytes_text(leasing->request_id));
    }
    if (leasing->actor[0] != '\0') {
        choosing->request.actor = arena_copy(&job->arena, bytes_text(leasing->actor));
    }
    job->run = choose_events;
    job->done = events_were_chosen;
    leasing->choosing = queue->choosing = true;
    engine_read(node->engine, &job->read);
}

/* -- Results ----------------------------------------------------------------------------------- */

void
leases_decided(struct node *node, struct request *request, const struct command_result *result)
{
    struct leasing *leasing = request->leasing;
    leasing_release_shard(leasing);
    if (result->failed) {
        consumer_answer(node, request, result);
    } else if (leasing->leases && !result->consumer->again) {
        answer_lease(node, request, result->consumer->lease, result->consumer->until);
    } else {
        struct request *renewed = request_renew(node, request);
        if (renewed == NULL) {
            request_fail_for_now(node, request, QO_OVERLOADED);
        } else {
            leases_take(node, renewed);
        }
    }
}

/* Returns whether a response to consumer.take has no lease, although the consumer is not stopped.
 */
static bool
response_is_empty(struct bytes response)
{
    struct wire_answer answer;
    if (!wire_decode_answer(response, &answer) || answer.kind != WIRE_ANSWER_RESULT) {
        return false;
    }
    struct wire_reader reader = wire_reader_of(answer.body);
    for (uint32_t pairs = wire_read_map(&reader); pairs > 0 && !reader.failed; pairs--) {
        struct bytes key = wire_read_text(&reader);
        bool tells =
            bytes_equal(key, bytes_text("lease")) || bytes_equal(key, bytes_text("stopped"));
        if (!wire_read_nil(&reader)) {
            if (tells) {
                return false;
            }
            (void)wire_skip(&reader, NULL);
        }
    }
    return !reader.failed;
}

bool
leases_wait_after_response(struct node *node, struct request *request, struct bytes response)
{
    if (request->method != WIRE_CONSUMER_TAKE || !response_is_empty(response) ||
        node_now_us(node) >= request->leasing->until_us) {
        return false;
    }
    struct request *renewed = request_renew(node, request);
    return renewed != NULL && wait_for_events(node, renewed);
}

/* -- Workers that wait ------------------------------------------------------------------------- */

/* Thread: reader. */
static bool
accept_event(void *context, const struct event_record *event, const struct definition *definition,
             uint32_t attempt)
{
    (void)context;
    (void)event;
    (void)definition;
    (void)attempt;
    return true;
}

/* Thread: reader. */
static void
look_for_events(struct read_job *job, struct store *store, struct store_view *view)
{
    struct choosing *choosing = job->context;
    (void)store;
    choosing->index = store_view_applied(view)->entry_index;
    consumers_choose(view, &choosing->request, &job->arena, accept_event, NULL, &choosing->choice);
}

/* If there are events, requests a lease from the leader for the worker that has waited longest. */
static void
events_were_looked_for(struct node *node, struct read_job *job)
{
    struct choosing *choosing = job->context;
    const struct choice *choice = &choosing->choice;
    struct lease_queue *queue = choosing->queue;
    struct leasing *leasing = queue->waiting.first;
    if (choice->kind == CHOICE_NONE) {
        /* The events may be in a shard that is reserved for another request. If that request fails,
         * the shard becomes free without a new log entry. So the next search starts after
         * QO_CONSUMER_LOOK_MS at the latest. */
        int64_t now_us = node_now_us(node),
                latest_us = now_us + QO_CONSUMER_LOOK_MS * INT64_C(1000);
        int64_t due_us =
            choice->due == 0 ? latest_us : now_us + choice->due - choosing->request.now;
        queue->seen_index = choosing->index;
        queue->due_us = due_us < latest_us ? due_us : latest_us;
    } else if (leasing != NULL) {
        queue->seen_index = 0;
        leasing_reserve(leasing, choice->shard);
        node->leases->ask_leader(node, leasing_leave(leasing), buf_bytes(&leasing->message));
    }
    /* `looking` is cleared only after ask_leader(), which could otherwise free the queue. */
    queue->looking = false;
    lease_queue_release(queue);
    readers_free_job(node, job);
}

static void
look_for_waiting(struct node *node, struct lease_queue *queue)
{
    struct read_job *job = readers_new_job(node, NULL, 0);
    if (job == NULL) {
        return; /* Tried again later. */
    }
    new_choosing(node, job, queue)->queue = queue;
    job->wire.from_seq = node->view->seq; /* readers.c then counts this as a short job. */
    job->run = look_for_events;
    job->done = events_were_looked_for;
    queue->looking = true;
    readers_submit(node, job);
}

bool
leases_wait(const struct node *node)
{
    return node->leases->queues.first != NULL;
}

void
leases_progress(struct node *node)
{
    struct lease_queue *next;
    for (struct lease_queue *queue = node->leases->queues.first; queue != NULL; queue = next) {
        int64_t now_us = node_now_us(node);
        /* This checks for new log entries, not for new events, because commands such as
         * consumer.retry make old events available to workers without creating a new event. */
        bool news = node->view->index > queue->seen_index ||
                    (queue->due_us != 0 && now_us >= queue->due_us);
        next = queue->next;
        if (queue->waiting.first != NULL && !queue->looking && news && now_us >= queue->look_us) {
            look_for_waiting(node, queue);
        }
        if (queue->arrived.first != NULL && !queue->choosing) {
            choose_next(node, queue); /* May free the queue. */
        }
    }
}

/* Ends the wait of a worker if its time is over or it has disconnected. */
static void
expire_waiting(struct node *node, struct leasing *leasing, int64_t now_us)
{
    struct request *request = leasing->request;
    if (now_us >= leasing->until_us && request_awaited(node, request)) {
        answer_nothing(node, request, BYTES_NONE);
    }
    if (!request_awaited(node, request) || !session_is_open(node, request->session)) {
        request->core.answered = true;
        request_release(node, leasing_leave(leasing));
    }
}

void
leases_expire(struct node *node, int64_t now_us)
{
    struct lease_queue *next_queue;
    for (struct lease_queue *queue = node->leases->queues.first; queue != NULL;
         queue = next_queue) {
        struct leasing *next;
        next_queue = queue->next;
        for (struct leasing *leasing = queue->waiting.first; leasing != NULL; leasing = next) {
            next = leasing->next;
            expire_waiting(node, leasing, now_us);
        }
    }
}
