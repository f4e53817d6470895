/* See real_node.h. Thread: the simulator has only one. */
#include "node/real_node.h"

#include "consumers/leases.h"
#include "feed/feeds.h"
#include "member.h"
#include "node/connections.h"
#include "node/small_limits.h"
#include "queues/takes.h"
#include "requests/dispatch.h"
#include "requests/handler.h"
#include "requests/metrics.h"
#include "requests/readers.h"
#include "requests/reading.h"
#include "requests/wait.h"
#include "story.h"

struct real_node {
    struct node node; /* Must be the first field. */
    /* The addresses of the first and the last request in the node's pool. */
    uintptr_t pool_first, pool_last;
};

static const struct handler *const handlers[WIRE_METHODS_COUNT] = {
#define ROW(method) [method] = &method##_HANDLER
    ROW(WIRE_ORDER_TAKE),     ROW(WIRE_CONSUMER_PUT),     ROW(WIRE_CONSUMER_TAKE),
    ROW(WIRE_CONSUMER_DONE),  ROW(WIRE_CONSUMER_RETRY),   ROW(WIRE_FEED_READ),
    ROW(WIRE_FEED_SUBSCRIBE), ROW(WIRE_FEED_UNSUBSCRIBE), ROW(WIRE_FEED_CREDIT),
#undef ROW
};

static struct real_node *nodes[MEMBERS_MAX + 1];
static uint64_t memory_bytes = UINT64_C(1) << 30;

/* -- Replacements for parts of src/server ------------------------------------------------------ */

/* The linker redirects the calls of node_now_us() to this function. */
int64_t simulated_now_us(const struct node *node) __asm__("__wrap_node_now_us");
int64_t
simulated_now_us(const struct node *node)
{
    return engine_now_us(node->engine);
}

/* A reader is usually fast, but sometimes so slow that entries are executed in the meantime. */
static int64_t
reader_delay_us(void)
{
    return chance_between(1, chance_permille(100) ? 20000 : 200);
}

static void
finish_job(void *context)
{
    struct read_job *job = context;
    job->done(real_node_of(member_running()), job);
}

static void
run_job(void *context)
{
    struct store *store = real_node_of(member_running())->store;
    struct store_view *view = store_view_begin(store);
    if (!((struct read_job *)context)->is_abandoned) {
        reading_run(context, store, view);
    }
    store_view_end(view);
    member_skip_turn();
    event_plan(reader_delay_us(), member_running(), finish_job, context);
}

bool
readers_run_here(struct node *node, struct read_job *job)
{
    (void)node;
    QO_PRE(!job->is_plain_get); /* `handlers` has no order.get. */
    return false;
}

void
readers_submit(struct node *node, struct read_job *job)
{
    QO_PRE(job->done != NULL);
    event_plan(reader_delay_us(), node->identity->node_id, run_job, job);
}

void
readers_abandon(struct node *node, struct read_job *job)
{
    (void)node;
    job->is_abandoned = true;
}

/* -- Pools ------------------------------------------------------------------------------------- */

/* Takes all free requests from the pool and returns them, to count them and learn their
 * addresses. */
static uint32_t
survey_requests(struct real_node *real)
{
    struct request *taken[QO_REQUESTS_MAX];
    uint32_t count = 0;
    for (; count < QO_REQUESTS_MAX; count++) {
        taken[count] = request_new(&real->node, (struct session_ref){0});
        if (taken[count] == NULL) {
            break;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        uintptr_t address = (uintptr_t)taken[i];
        real->pool_first = address < real->pool_first ? address : real->pool_first;
        real->pool_last = address > real->pool_last ? address : real->pool_last;
        request_release(&real->node, taken[i]);
    }
    return count;
}

static uint32_t
count_free_jobs(struct node *node)
{
    struct read_job *taken[QO_READS_QUEUED_MAX];
    uint32_t count = 0;
    for (; count < QO_READS_QUEUED_MAX; count++) {
        taken[count] = read_job_new(node, NULL, 0);
        if (taken[count] == NULL) {
            break;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        read_job_free(node, taken[i]);
    }
    return count;
}

bool
real_node_owns(const struct node *node, const struct engine_request *request)
{
    const struct real_node *real = (const struct real_node *)node;
    return (uintptr_t)request >= real->pool_first && (uintptr_t)request <= real->pool_last;
}

void
real_node_expect_idle(struct node *node)
{
    uint32_t requests = QO_REQUESTS_MAX - survey_requests((struct real_node *)node);
    uint32_t jobs = QO_READS_QUEUED_MAX - count_free_jobs(node);
    EXPECT(requests == 0 && jobs == 0 && node->wait_queues.count == 0 && !feeds_wait(node),
           "member %u has no clients, but %u requests, %u read jobs, %u wait queues and %u "
           "subscriptions",
           node->identity->node_id, requests, jobs, (unsigned)node->wait_queues.count,
           (unsigned)feeds_status(node).subscriptions);
}

/* -- The loop, as in src/server/loop.c --------------------------------------------------------- */

void
real_node_set_memory(uint64_t bytes)
{
    memory_bytes = bytes;
}

struct node *
real_node_open(struct engine *engine, struct consensus *consensus, struct store *store)
{
    struct real_node *real = mem_zalloc(sizeof *real);
    struct node *node = &real->node;
    node->engine = engine;
    node->view = engine_view(engine);
    node->consensus = consensus;
    node->identity = consensus_identity(consensus);
    node->store = store;
    node->handlers = handlers;
    node->options.slow_request_ms = UINT32_MAX; /* That log uses the real clock. */
    node->options.memory_bytes = memory_bytes;
    node->metrics = metrics_open();
    node->requests = requests_open();
    node->sessions = connections_open();
    node->feeds = feeds_open();
    node->takes = takes_open();
    node->read_jobs = read_jobs_open();
    real->pool_first = UINTPTR_MAX;
    (void)survey_requests(real);
    nodes[member_running()] = real;
    return node;
}

struct node *
real_node_of(unsigned id)
{
    QO_PRE(member_up(id) && nodes[id] != NULL);
    return &nodes[id]->node;
}

struct engine_client
real_node_client(struct node *node)
{
    return dispatch_engine_client(node);
}

static void
end_iteration(struct node *node)
{
    takes_progress(node);
    leases_progress(node);
    if (engine_turn(node->engine)) {
        read_jobs_progress(node);
        feeds_progress(node);
    }
    connections_flush(node);
    node->status_fresh = false;
}

void
real_node_turn(struct node *node)
{
    engine_take_executed(node->engine);
    end_iteration(node);
    engine_before_wait(node->engine, feeds_wait(node) || wait_has_requests(node));
    end_iteration(node);
    engine_wait_begins(node->engine);
}

void
real_node_tick(struct node *node)
{
    int64_t now_us = node_now_us(node);
    wait_tick(node, now_us);
    feeds_expire(node, now_us);
    takes_tick(node);
    connections_tick(node);
}
