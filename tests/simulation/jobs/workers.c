/* See workers.h. Thread: the simulator has only one. */
#include "jobs/workers.h"

#include <stdio.h>

#include "clients.h"
#include "events.h"
#include "jobs/definitions.h"
#include "jobs/oracle.h"
#include "jobs/writes.h"
#include "story.h"
#include "users/user.h"
#include "wire/writer.h"

enum { WORKERS_MAX = 6, BUSY_US = 600000, JOB_US = 100000, SHORT_WAIT_MS = 300 };

struct worker {
    struct user user;
    struct job_query query;
    struct job_take *take; /* NULL unless one is pending. */
};

static struct worker workers[WORKERS_MAX];
static struct worker straggler; /* Polls only deposed leaders, to provoke stale empty responses. */
static bool is_polling;

/* Few queries are common, so that workers often share their skips. The last lane is a backlog,
 * which only a take without `match` gets. */
static struct job_query
draw_query(void)
{
    static const struct job_query schedules[] = {
        {.has_schedule = true, .has_failed = true, .retry_ms = {100, 400, 900}, .retries_count = 3},
        {.has_schedule = true, .has_failed = true, .retry_ms = {0, 250}, .retries_count = 2},
        {.has_schedule = true, .has_failed = true},
        {.has_schedule = true, .retry_ms = {500}, .retries_count = 1},
        {.has_schedule = false},
        {.has_schedule = false, .has_failed = true},
    };
    struct job_query query =
        schedules[chance_permille(600) ? 0 : chance_below(sizeof schedules / sizeof schedules[0])];
    query.lane = chance_permille(100) ? 0 : 1 + (uint32_t)chance_below(JOB_LANES - 1);
    query.names = 1 + (uint32_t)chance_below(naive_definitions() - 1);
    return query;
}

static void
put_query(struct buf *out, const struct job_query *query)
{
    user_put_text(out, "state", definitions_queue_name(query->names));
    if (query->lane != 0) {
        wire_put_text(out, bytes_text("match"));
        wire_put_map(out, 1);
        user_put_number(out, definitions_lane_name(query->names), query->lane);
    }
    if (query->has_failed) {
        user_put_text(out, "failed", "give_back");
    }
    if (query->has_schedule) {
        wire_put_text(out, bytes_text("retry_ms"));
        wire_put_array(out, query->retries_count);
        for (uint32_t i = 0; i < query->retries_count; i++) {
            wire_put_natural(out, query->retry_ms[i]);
        }
    }
}

static void
send_take(struct user *user)
{
    struct worker *worker = (struct worker *)user;
    const struct job_query *query = &worker->query;
    char trace[16];
    if (naive_definitions() < 2) {
        user_pause(user, chance_between(1, BUSY_US));
        return;
    }
    if (query->names == 0 || user_misbehaves(80)) {
        worker->query = draw_query();
    }
    worker->take = oracle_begin(query);
    (void)snprintf(trace, sizeof trace, "%u", worker->take->number);
    struct buf *out = user_request(
        user, "order.take", 6U + (query->lane != 0) + query->has_failed + query->has_schedule);
    user_put_text(out, "machine", "job");
    user_put_text(out, "event", "take");
    user_put_text(out, "trace", trace);
    user_put_number(out, "limit", 1 + chance_below(MODEL_GROUP_MAX));
    put_query(out, query);
    /* The shorter a take is, the more jobs are eligible throughout. */
    if (is_polling || worker == &straggler || user_misbehaves(600)) {
        user_put_number(out, "wait_ms", chance_permille(700) ? 0 : chance_below(SHORT_WAIT_MS));
    } else {
        user_put_wait(out);
    }
    story_add(user->member, "is sent take %s: %s, lane %u, schedule %d of %u, failed %d", trace,
              definitions_queue_name(query->names), query->lane, query->has_schedule,
              query->retries_count, query->has_failed);
    user_send(user);
}

static void
send_stale_take(struct user *user)
{
    if (user->member == clients_parted_member()) {
        straggler.query = workers[0].query; /* It probably has no job left in the old state. */
        send_take(user);
    } else {
        user_disconnect(user);
    }
}

static void
end_take(struct user *user)
{
    struct worker *worker = (struct worker *)user;
    if (worker->take != NULL) {
        oracle_end(worker->take);
        worker->take = NULL;
    }
}

static void
work_on(uint32_t job)
{
    const char *event = chance_permille(500)   ? "finish"
                        : chance_permille(850) ? "give_back"
                                               : "postpone";
    if (!user_misbehaves(100)) {
        job_writes_send_event(job, event, chance_between(0, JOB_US));
    }
}

static void
receive_jobs(struct user *user, enum qo_error error, struct bytes result)
{
    struct worker *worker = (struct worker *)user;
    struct wire_order orders[MODEL_GROUP_MAX];
    struct arena arena = {0};
    EXPECT(error == QO_OK, "take %u fails with %s", worker->take->number, error_code(error));
    struct wire_reader reader = wire_reader_of(user_field(result, "orders"));
    uint32_t count = wire_read_array(&reader);
    for (uint32_t i = 0; i < count; i++) {
        bool read = i < MODEL_GROUP_MAX && wire_read_order(&reader, &arena, &orders[i]);
        EXPECT(read, "member %u sends an invalid result of order.take", user->member);
        work_on(model_number_of(orders[i].id));
    }
    oracle_check_response(worker->take, orders, count);
    arena_free(&arena);
    end_take(user);
    if (worker != &straggler && user_misbehaves(200)) {
        user_pause(user, chance_between(1, BUSY_US));
    }
}

void
job_workers_start(void)
{
    static const struct user_kind kind = {
        .act = send_take, .answered = receive_jobs, .disconnected = end_take};
    static const struct user_kind stale_kind = {.act = send_stale_take,
                                                .answered = receive_jobs,
                                                .disconnected = end_take,
                                                .choose_member = clients_parted_member};
    user_start(&straggler.user, &stale_kind);
    int64_t count = chance_between(1, WORKERS_MAX);
    for (int64_t i = 0; i < count; i++) {
        user_start(&workers[i].user, &kind);
    }
}

void
job_workers_poll(void)
{
    is_polling = true;
    for (size_t i = 0; i < WORKERS_MAX; i += 2) {
        if (workers[i].take != NULL) {
            user_disconnect(&workers[i].user);
        }
    }
}
