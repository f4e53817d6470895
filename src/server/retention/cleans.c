/* See cleans.h. Thread: loop; run_find(), run_clean() and run_end() on a worker thread
 * (consensus/host.h). */
#include "retention/cleans.h"

#include <stdio.h>

#include "apply/refusals.h"
#include "common/assert.h"
#include "common/limits.h"
#include "common/log.h"
#include "consensus/host.h"
#include "consensus/parcels.h"
#include "process/log_time.h"
#include "requests/handler.h"
#include "requests/wait.h"
#include "retention/clean_delay.h"
#include "store/clean.h"
#include "store/damage.h"
#include "wire/response.h"
#include "wire/writer.h"

enum { CLEAN_QUESTION = 0, CLEAN_ANSWER = 1 };

enum step {
    STEP_FIND, /* Checks whether files still contain data that an earlier process erased. */
    STEP_IDLE,
    STEP_STORE, /* The store rewrites its files. */
    STEP_LOG,   /* The Raft log deletes its old files. This needs new entries and a checkpoint. */
    STEP_END,   /* Waits until no member or backup reads older copies of the files. */
};

/* The cleaning for which a keep.clean waits. */
struct goal {
    /* The number of the first question (ask_leader()) that is sent after the request arrived. */
    uint64_t asked;
    uint64_t index; /* The log's last index, from the leader's answer; 0 until it arrives. */
    uint64_t run;   /* The run at whose end the request is answered; 0 before it is known. */
    bool is_pending;
};

/* A copy of the goal of a request with a `request_id`. It advances like the original, but outlives
 * the request. */
struct named_goal {
    char request_id[QO_REQUEST_ID_MAX + 1];
    struct goal goal;
};

struct cleans {
    struct node *node;
    enum step step;
    bool working; /* `work` is in progress. */
    bool done;    /* Whether `work` has succeeded. */
    struct host_work work;
    struct store_clean_room room; /* Of the current or last attempt to rewrite the files. */
    bool is_requested;            /* A keep.clean was waiting at the start of this attempt. */
    struct store_clean_room
        logged;         /* In the last `cleaning_waits`; zero unless it still applies. */
    int64_t next_us;    /* When to try the step again. */
    uint64_t run;       /* The number of the current run, or of the last one. */
    uint64_t questions; /* Number of questions to the leader so far. */
    /* When the leader was last asked. In STEP_LOG, a question serves only to get new log entries.
     * So if new entries are executed anyway, this time is reset to delay the next question. */
    int64_t asked_us;
    uint64_t seen_index; /* The applied index at `asked_us`. */
    struct wait_queue *waiting;
    struct named_goal named[QO_CLEANS_WAITING_MAX]; /* A new one replaces the oldest. */
    uint64_t named_total;
};

struct cleans *
cleans_open(struct node *node)
{
    static const struct wait_kind runs = {.resume = NULL};
    struct cleans *cleans = mem_zalloc(sizeof *cleans);
    cleans->node = node;
    cleans->waiting = wait_queue_of(node, &runs, BYTES_NONE);
    cleans->waiting->users++;
    return cleans;
}

int64_t
cleans_unclean_us(const struct node *node)
{
    int64_t since_us = store_unclean_since(node->store);
    int64_t age_us = log_time_estimate(node->view->time) - since_us;
    return since_us == 0 ? 0 : age_us > 0 ? age_us : 1;
}

int64_t
cleans_period_us(const struct node *node)
{
    uint32_t hours = node->options.cleaning_period_hours;
    return (hours != 0 ? hours : QO_CLEAN_PERIOD_HOURS_DEFAULT) * INT64_C(3600000000);
}

/* -- Questions to the leader ------------------------------------------------------------------- */

static uint64_t
last_index(struct node *node)
{
    struct consensus_status status;
    consensus_status(node->consensus, &status);
    return status.last_index;
}

static void
set_goal_index(struct goal *goal, uint64_t number, uint64_t index)
{
    if (goal->index == 0 && goal->asked <= number) {
        goal->index = index;
    }
}

/* Stores the last index of the leader's log, from the answer to question `number`. The index is
 * valid for all requests that arrived before the question was asked. */
static void
set_index(struct cleans *cleans, uint64_t number, uint64_t index)
{
    LIST_EACH (struct request, request, &cleans->waiting->requests, wait.link) {
        set_goal_index(request->state, number, index);
    }
    for (uint32_t i = 0; i < QO_CLEANS_WAITING_MAX; i++) {
        set_goal_index(&cleans->named[i].goal, number, index);
    }
}

static void
send_parcel(struct node *node, uint32_t to, struct bytes body)
{
    bool sent = consensus_send_parcel(node->consensus, to, PARCEL_CLEAN, body);
    (void)sent; /* If it was not sent, the question is soon asked again. */
}

/* Sends a *question* to the leader: a message that asks it to propose an entry that changes
 * nothing, and to answer with the last index of its log. Questions are numbered. */
static void
ask_leader(struct cleans *cleans, int64_t now_us)
{
    struct node *node = cleans->node;
    uint32_t leader = node_leader_id(node);
    uint8_t question[1 + 8] = {CLEAN_QUESTION};
    if (now_us - cleans->asked_us < (int64_t)QO_CLEAN_STEP_MS * 1000) {
        return;
    }
    cleans->asked_us = now_us;
    cleans->seen_index = engine_applied_index(node->engine);
    cleans->questions++;
    if (node->view->ready) {
        engine_write_nothing(node->engine);
        set_index(cleans, cleans->questions, last_index(node));
    } else if (leader != 0 && leader != node->identity->node_id) {
        put_le64(question + 1, cleans->questions);
        send_parcel(node, leader, bytes_make(question, sizeof question));
    }
}

void
cleans_parcel(struct node *node, uint32_t from, struct bytes body)
{
    struct cursor cursor = cursor_of(body);
    uint8_t kind = cursor_u8(&cursor);
    uint64_t number = cursor_le64(&cursor);
    if (cursor.failed) {
        return;
    }
    if (kind == CLEAN_ANSWER) {
        set_index(node->cleans, number, cursor_le64(&cursor));
    } else if (kind == CLEAN_QUESTION && node->view->ready) {
        uint8_t answer[1 + 8 + 8] = {CLEAN_ANSWER};
        engine_write_nothing(node->engine);
        put_le64(answer + 1, number);
        put_le64(answer + 9, last_index(node));
        send_parcel(node, from, bytes_make(answer, sizeof answer));
    }
}

/* -- Requests ---------------------------------------------------------------------------------- */

/* Returns the goal of the first request with this id, or else a new goal. */
static struct goal
goal_of_request(struct cleans *cleans, struct bytes request_id)
{
    const struct goal goal = {.asked = cleans->questions + 1, .is_pending = true};
    if (request_id.size == 0) {
        return goal;
    }
    for (uint32_t i = 0; i < QO_CLEANS_WAITING_MAX; i++) {
        if (bytes_equal(bytes_text(cleans->named[i].request_id), request_id)) {
            return cleans->named[i].goal;
        }
    }
    struct named_goal *named = &cleans->named[cleans->named_total++ % QO_CLEANS_WAITING_MAX];
    *named = (struct named_goal){.goal = goal};
    QO_ASSERT(request_id.size < sizeof named->request_id);
    memcpy(named->request_id, request_id.data, request_id.size);
    return goal;
}

static void
start_clean(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct cleans *cleans = node->cleans;
    if (cleans->waiting->requests.count == QO_CLEANS_WAITING_MAX) {
        request_refuse_for_now(node, request, QO_OVERLOADED);
        return;
    }
    struct goal *goal = mem_alloc(sizeof *goal);
    *goal = goal_of_request(cleans, wire->request_id);
    request->state = goal;
    wait_park(cleans->waiting, request, WAIT_FOREVER);
}

static void
clean_failed(struct node *node, struct request *request, const struct engine_failure *failure)
{
    const struct wire_failure timeout = {
        .error = QO_TIMEOUT,
        .message = bytes_text("The request timed out, but the cleaning continues. Retry with the "
                              "same `request_id` to wait for it.")};
    if (failure->error == QO_TIMEOUT) {
        request_fail(node, request, &timeout);
    } else {
        request_fail_engine(node, request, failure);
    }
}

HANDLER(WIRE_KEEP_CLEAN) = {.start = start_clean, .failed = clean_failed};

/* Chooses the cleaning run (cleans.h) at whose end the request is answered. Returns false if
 * nothing has to be cleaned.
 */
static bool
choose_run(const struct cleans *cleans, struct goal *goal)
{
    bool runs = cleans->step > STEP_IDLE;
    if (!runs && store_unclean_since(cleans->node->store) == 0) {
        return false;
    }
    goal->run =
        runs && !store_erased_since_clean(cleans->node->store) ? cleans->run : cleans->run + 1;
    return true;
}

/* Returns whether the goal needs another run. */
static bool
advance_goal(struct cleans *cleans, struct goal *goal, int64_t now_us)
{
    uint64_t finished = cleans->step > STEP_IDLE ? cleans->run - 1 : cleans->run;
    if (!goal->is_pending) {
        return false;
    }
    if (goal->index == 0) {
        ask_leader(cleans, now_us);
    }
    if (goal->run != 0) {
        goal->is_pending = goal->run > finished;
    } else if (goal->index != 0 && engine_applied_index(cleans->node->engine) >= goal->index &&
               cleans->step != STEP_FIND) {
        goal->is_pending = choose_run(cleans, goal);
    }
    return goal->run > cleans->run;
}

static void
reject_for_room(struct node *node, struct request *request, uint64_t missing_bytes)
{
    char message[128];
    (void)snprintf(message, sizeof message,
                   "Member %u needs %llu MiB more free disk space to clean its files.",
                   node->identity->node_id, (unsigned long long)(missing_bytes >> 20) + 1);
    const struct wire_failure failure = {.error = QO_OVERLOADED,
                                         .has_retry_after_ms = true,
                                         .retry_after_ms = QO_CLEAN_RETRY_MS,
                                         .reason = bytes_text("disk"),
                                         .message = bytes_text(message)};
    request_refuse(node, request, &failure);
}

/* Rejects the requests that would wait for room on the disk. */
static void
reject_waiting(struct cleans *cleans, uint64_t missing_bytes)
{
    LIST_EACH (struct request, request, &cleans->waiting->requests, wait.link) {
        const struct goal *goal = request->state;
        if (goal->run != 0) {
            wait_unpark(request);
            reject_for_room(cleans->node, request, missing_bytes);
        }
    }
}

/* `overloaded` or `unavailable` would make clients retry, but only an operator can help. */
static void
reject_for_damage(struct cleans *cleans)
{
    LIST_EACH (struct request, request, &cleans->waiting->requests, wait.link) {
        char message[160];
        (void)snprintf(message, sizeof message,
                       "Member %u cannot clean its files, because its store is damaged: follow "
                       "docs/operate/runbooks/damaged-store.md.",
                       cleans->node->identity->node_id);
        const struct wire_failure failure = {.error = QO_NOT_FOUND,
                                             .what = bytes_text("intact_store"),
                                             .message = bytes_text(message)};
        wait_unpark(request);
        request_refuse(cleans->node, request, &failure);
    }
}

/* Answers and releases requests that are done. Returns whether any goal needs another run. */
static bool
review_goals(struct cleans *cleans, int64_t now_us)
{
    struct node *node = cleans->node;
    bool wanted = false;
    for (uint32_t i = 0; i < QO_CLEANS_WAITING_MAX; i++) {
        wanted = advance_goal(cleans, &cleans->named[i].goal, now_us) || wanted;
    }
    LIST_EACH (struct request, request, &cleans->waiting->requests, wait.link) {
        struct goal *goal = request->state;
        wanted = advance_goal(cleans, goal, now_us) || wanted;
        if (!goal->is_pending) {
            wait_unpark(request);
            wire_put_map(request_result_begin(node, request), 0);
            request_finish(node, request);
        }
    }
    return wanted;
}

/* Reports whether a keep.clean waits for a run, or will when its client retries it. */
static bool
has_pending_goal(const struct cleans *cleans)
{
    bool has = cleans->waiting->requests.count > 0;
    for (uint32_t i = 0; i < QO_CLEANS_WAITING_MAX; i++) {
        has = has || cleans->named[i].goal.is_pending;
    }
    return has;
}

/* -- Steps ------------------------------------------------------------------------------------- */

static void
run_find(struct host_work *work)
{
    struct cleans *cleans = work->owner;
    store_find_unclean(cleans->node->store);
    cleans->done = true;
}

static bool
is_of_removed(struct store_view *view, struct bytes encoded)
{
    struct arena arena = {0};
    struct refusal refusal;
    const struct registry *registry = store_registry(store_view_store(view));
    bool removed = refusal_decode(encoded, registry, &arena, &refusal) &&
                   refusal_is_of_removed(view, &refusal);
    arena_free(&arena);
    return removed;
}

static void
run_clean(struct host_work *work)
{
    struct cleans *cleans = work->owner;
    cleans->done = store_clean(cleans->node->store, is_of_removed, &cleans->room);
}

static void
run_end(struct host_work *work)
{
    struct cleans *cleans = work->owner;
    cleans->done = store_cleaned(cleans->node->store);
}

/* Reports an attempt to rewrite the files that has found too little disk space. */
static void
report_room(struct cleans *cleans)
{
    const struct store_clean_room *room = &cleans->room;
    bool lacks_room = room->needed_bytes > 0;
    if (!lacks_room) {
        cleans->logged = (struct store_clean_room){0};
    } else if (room->needed_bytes > cleans->logged.needed_bytes ||
               room->waits_for_copy != cleans->logged.waits_for_copy) {
        cleans->logged = *room;
        cleans->logged.needed_bytes += room->needed_bytes / 8; /* The need grows with the store. */
        log_line(LOG_WARN, "cleaning_waits", "free_bytes=%llu needed_bytes=%llu copy=%s",
                 (unsigned long long)room->free_bytes,
                 (unsigned long long)cleans->logged.needed_bytes,
                 room->waits_for_copy ? "yes" : "no");
    }
    if (lacks_room && cleans->is_requested && !room->waits_for_copy) {
        reject_waiting(cleans, room->needed_bytes - room->free_bytes);
    }
}

static void
work_done(struct host_work *work)
{
    struct cleans *cleans = work->owner;
    struct node *node = cleans->node;
    QO_ASSERT(cleans->working);
    cleans->working = false;
    if (cleans->step == STEP_STORE) {
        report_room(cleans);
    }
    if (!cleans->done) {
        cleans->next_us = node_now_us(node) + (int64_t)QO_CLEAN_RETRY_MS * 1000;
    } else if (cleans->step == STEP_STORE) {
        consensus_clean(node->consensus);
        cleans->step = STEP_LOG;
    } else {
        cleans->step = STEP_IDLE;
    }
}

static void
start_work(struct cleans *cleans, void (*run)(struct host_work *work))
{
    const struct host *host = consensus_host(cleans->node->consensus);
    cleans->working = true;
    cleans->work = (struct host_work){.run = run, .done = work_done, .owner = cleans};
    host->work(host->context, &cleans->work);
}

/* An automatic cleaning must not cause rejected writes. But as the remedy for a full disk, a
 * cleaning may use the reserve, down to half of the default one. */
static void
start_rewriting(struct cleans *cleans)
{
    const struct node *node = cleans->node;
    uint64_t floor_bytes = node_default_disk_reserve(node->disk_size) / 2;
    cleans->is_requested = has_pending_goal(cleans);
    bool uses_reserve = cleans->is_requested || node->disk_low || node->disk_reserve < floor_bytes;
    cleans->room = (struct store_clean_room){
        .reserve_bytes = node->disk_reserve > floor_bytes ? node->disk_reserve : floor_bytes,
        .kept_bytes = uses_reserve ? floor_bytes : node->disk_reserve,
        .rejects_writes = node->disk_low,
        .free_bytes = node->disk_free};
    if (node->disk_free >= node_disk_floor(node)) {
        start_work(cleans, run_clean);
    } else {
        cleans->room.needed_bytes = node_disk_floor(node);
        report_room(cleans);
    }
}

/* Starts the next step of the run. */
static void
take_step(struct cleans *cleans, int64_t now_us)
{
    struct node *node = cleans->node;
    switch (cleans->step) {
    case STEP_FIND:
        start_work(cleans, run_find);
        return;
    case STEP_IDLE:
        return;
    case STEP_STORE:
        start_rewriting(cleans);
        return;
    case STEP_LOG:
        if (consensus_is_clean(node->consensus)) {
            cleans->step = STEP_END;
        } else if (engine_applied_index(node->engine) == cleans->seen_index) {
            ask_leader(cleans, now_us);
        } else {
            cleans->seen_index = engine_applied_index(node->engine);
            cleans->asked_us = now_us;
        }
        return;
    case STEP_END:
        start_work(cleans, run_end);
        return;
    }
}

static bool
is_due(struct node *node)
{
    int64_t unclean_us = cleans_unclean_us(node);
    if (unclean_us <= CLEAN_DELAY_MIN_US) {
        return false;
    }
    struct consensus_status status;
    consensus_status(node->consensus, &status);
    uint32_t rank = 0, others = 0;
    for (uint32_t i = 0; i < status.members_count; i++) {
        rank += status.members[i].id < node->identity->node_id;
        others += status.members[i].id != node->identity->node_id;
    }
    return unclean_us > clean_delay_us(store_unclean_since(node->store), cleans_period_us(node),
                                       rank, others + 1);
}

void
cleans_tick(struct node *node, int64_t now_us)
{
    struct cleans *cleans = node->cleans;
    if (store_damage(node->store) != 0) {
        reject_for_damage(cleans);
        if (cleans->step < STEP_LOG) {
            return; /* The earlier steps read the store. */
        }
    }
    bool wanted = review_goals(cleans, now_us);
    if (cleans->step == STEP_IDLE && (wanted || store_needs_repair(node->store) || is_due(node))) {
        cleans->run++;
        cleans->step = STEP_STORE;
    }
    if (!cleans->working && now_us >= cleans->next_us) {
        take_step(cleans, now_us);
    }
}
