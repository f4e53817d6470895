/* Simulated workers that share the events of a consumer. See workers.h. Thread: the simulator has
 * only one. */
#include "workers.h"

#include <string.h>

#include "clients.h"
#include "common/assert.h"
#include "events.h"
#include "member.h"
#include "story.h"

enum {
    WORKERS = 6,
    EVENTS_MAX = 1 << 16,
    LEASE_MS = 1000,
    RETRY_MS = 50,
    PATIENCE_US = 500000, /* After this time without an answer, the worker forgets its lease. */
    /* Replaces PATIENCE_US in the final phase of a run, after workers_stop(). It is shorter, so
     * that workers lose little time on members that stay down and never answer. */
    PATIENCE_END_US = 150000,
    PAUSE_US = 10000,
};

struct worker {
    unsigned number;
    uint32_t attempt;
    uint64_t turn; /* The number of the newest alarm (timer). Earlier alarms are ignored. */
    bool again;    /* The next alarm sends `request` again, to a random member. */
    bool answered; /* `request` has its answer. */
    struct request request;
};

struct alarm {
    struct worker *worker;
    uint64_t turn;
};

static struct worker workers[WORKERS];
static bool stopping;
static bool started, created;
static uint8_t *processed; /* Whether each event was processed, indexed by its seq. */

static void alarm_due(void *context);

static void
set_alarm(struct worker *worker, int64_t after_us)
{
    struct alarm *alarm = mem_alloc(sizeof *alarm);
    *alarm = (struct alarm){worker, ++worker->turn};
    event_plan(after_us, 0, alarm_due, alarm);
}

static void
send_request(struct worker *worker)
{
    worker->request.attempt = ++worker->attempt;
    worker->answered = false;
    clients_send(1 + (unsigned)chance_below(members_count()), &worker->request,
                 chance_between(30, 2000));
    set_alarm(worker, (stopping ? PATIENCE_END_US : PATIENCE_US) + chance_between(0, 200000));
}

static void
send_command(struct worker *worker, const struct consumer_command *command)
{
    struct request *request = &worker->request;
    *request = (struct request){.kind = REQUEST_CONSUMER,
                                .client = CLIENT_WORKER + worker->number,
                                .timeout_us = PATIENCE_US};
    if (command != NULL) {
        struct buf encoded = {0};
        consumer_command_encode(command, &encoded);
        QO_ASSERT(encoded.size <= sizeof request->command);
        memcpy(request->command, encoded.data, encoded.size);
        request->command_size = (uint32_t)encoded.size;
        buf_free(&encoded);
    }
    send_request(worker);
}

/* -- Commands ---------------------------------------------------------------------------------- */

static void
put_consumer(struct worker *worker)
{
    const struct consumer_names filters[CONSUMER_FILTERS_COUNT] = {{false, 0, NULL}};
    struct buf encoded = {0};
    struct consumer_command command = {.action = CONSUMER_PUT,
                                       .name = bytes_text(SIMULATED_CONSUMER),
                                       .definition = {.lease_ms = LEASE_MS,
                                                      .retries_count = 3,
                                                      .retry_ms = {RETRY_MS, RETRY_MS, RETRY_MS},
                                                      .max_failures = QO_CONSUMER_FAILURES_MAX},
                                       .has_from_seq = true};
    consumer_filters_encode(filters, &encoded);
    command.filters = buf_bytes(&encoded);
    send_command(worker, &command);
    buf_free(&encoded);
}

static void
begin_work(struct worker *worker)
{
    const struct consumer_command retry = {
        .action = CONSUMER_RETRY, .name = bytes_text(SIMULATED_CONSUMER), .all = true};
    if (!created) {
        put_consumer(worker);
    } else if (worker->number == 0 && chance_permille(50) && !workers_done()) {
        /* Acts as an operator who retries events that have failed too often (dead letters). */
        send_command(worker, &retry);
    } else {
        send_command(worker, NULL);
    }
}

static void
alarm_due(void *context)
{
    struct alarm alarm = *(struct alarm *)context;
    mem_free(context);
    struct worker *worker = alarm.worker;
    /* The request may have been sent to a member that is down. After workers_stop() such a request
     * is repeated, so that the results of a lease are not lost. */
    bool unanswered = stopping && worker->attempt == worker->request.attempt &&
                      worker->request.command_size > 0 && !worker->answered;
    if (alarm.turn == worker->turn && (worker->again || unanswered)) {
        worker->again = false;
        send_request(worker);
    } else if (alarm.turn == worker->turn) {
        begin_work(worker);
    }
}

/* -- Events ------------------------------------------------------------------------------------ */

/* Returns the seq of the last event of `order` before `seq`, or 0 if there is none. */
static uint64_t
earlier_event(uint64_t seq, uint32_t order)
{
    do {
        seq--;
    } while (seq > 0 && model_event_at(seq)->order != order);
    return seq;
}

/* Processes the events of a lease, and reports some as failed. After a failed event, skips the
 * later events of the same order. The cluster delivers them again. */
static void
process_events(struct worker *worker, const struct answer *answer)
{
    struct buf failed = {0};
    bool parked[MODEL_ORDERS] = {false};
    for (uint32_t i = 0; i < answer->taken_count; i++) {
        uint64_t seq = answer->taken[i];
        QO_ASSERT(seq < EVENTS_MAX && seq <= model_seq());
        uint32_t order = model_event_at(seq)->order;
        uint64_t earlier = earlier_event(seq, order);
        if (parked[order]) {
            continue;
        }
        EXPECT(earlier == 0 || processed[earlier],
               "a worker gets event %llu of order %u before event %llu", (unsigned long long)seq,
               order, (unsigned long long)earlier);
        if (!stopping && chance_permille(30)) {
            const struct consumer_failure failure = {.seq = seq};
            consumer_failure_put(&failed, &failure);
            parked[order] = true;
        } else {
            processed[seq] = 1;
        }
    }
    const struct consumer_command done = {.action = CONSUMER_DONE,
                                          .name = bytes_text(SIMULATED_CONSUMER),
                                          .lease = bytes_text(answer->lease),
                                          .failed = buf_bytes(&failed)};
    if (!stopping && chance_permille(50)) {
        /* Acts as a worker that dies: it reports nothing, so its lease expires. */
        set_alarm(worker, chance_between(1, PAUSE_US));
    } else {
        send_command(worker, &done);
    }
    buf_free(&failed);
}

void
workers_answered(const struct request *request, const struct answer *answer)
{
    struct worker *worker = &workers[request->client - CLIENT_WORKER];
    if (request->attempt != worker->attempt) {
        return;
    }
    worker->answered = true;
    created = created || (answer->decided && answer->error == QO_OK);
    if (!answer->decided && request->command_size > 0) {
        worker->again = true; /* Another member may lead. */
        set_alarm(worker, chance_between(100, PAUSE_US));
    } else if (answer->taken_count > 0) {
        process_events(worker, answer);
    } else {
        set_alarm(worker, chance_between(100, PAUSE_US));
    }
}

void
workers_start(void)
{
    started = true;
    processed = mem_zalloc(EVENTS_MAX);
    for (unsigned i = 0; i < WORKERS; i++) {
        workers[i] = (struct worker){.number = i};
        set_alarm(&workers[i], chance_between(1, PAUSE_US));
    }
}

void
workers_stop(void)
{
    stopping = true;
}

void
workers_describe(void)
{
    for (uint64_t seq = 1; seq <= model_seq() && started; seq++) {
        if (processed[seq] == 0) {
            story_add(0, "event %llu of order %u, version %llu, was not processed",
                      (unsigned long long)seq, model_event_at(seq)->order,
                      (unsigned long long)model_event_at(seq)->version);
        }
    }
}

bool
workers_done(void)
{
    bool done = true;
    for (uint64_t seq = 1; seq <= model_seq() && started && done; seq++) {
        done = processed[seq] != 0;
    }
    return done;
}
