/* See workers.h. Thread: the simulator has only one. */
#include "users/workers.h"

#include <stdio.h>

#include "checks/truth.h"
#include "common/assert.h"
#include "common/limits.h"
#include "events.h"
#include "story.h"
#include "users/user.h"
#include "wire/response.h"
#include "wire/writer.h"

/* The first consumer gets all events. The second has the filters `enters` and `match`. */
enum consumer_kind { CONSUMER_PLAIN, CONSUMER_FILTERED, CONSUMER_KINDS };
static const char *const consumer_names[CONSUMER_KINDS] = {"workers", "filtered"};

enum {
    WORKERS = 7, /* The last one works for the filtered consumer. */
    MATCHED_NOTE = 1,
    PAUSE_MS_MAX = 100,
    EVENTS_MAX = 1 << 16,
    TAKEN_MAX = 8,
    LEASE_MS = 1000,
    RETRIES = 3,
    RETRY_MS = 50,
    OPERATOR_US = 1000000, /* The shortest time between two retries of the dead letters. */
};

struct worker {
    struct user user;
    enum consumer_kind kind;
    char lease[CONSUMER_LEASE_MAX]; /* Empty unless the worker has results to report. */
    uint64_t failed[TAKEN_MAX];     /* The seqs of the lease's events that have failed. */
    uint32_t failed_count;
    uint64_t floor; /* The last committed entry when the worker sent its consumer.take. */
};

static struct worker workers[WORKERS];
static struct user operator_user;
static uint32_t created;           /* The number of consumers that exist. */
static bool creating;              /* The operator waits for the answer to consumer.put. */
static bool processed[EVENTS_MAX]; /* Indexed by the seq of the event. */

uint64_t
workers_first_left(void)
{
    static uint64_t seq = 1;
    QO_ASSERT(model_seq() < EVENTS_MAX);
    while (seq <= model_seq() && processed[seq]) {
        seq++;
    }
    return seq <= model_seq() ? seq : 0;
}

/* -- The operator ------------------------------------------------------------------------------ */

static void
put_names(struct buf *out, const char *key, const char *name)
{
    wire_put_text(out, bytes_text(key));
    wire_put_array(out, 1);
    wire_put_text(out, bytes_text(name));
}

/* Asks for any event once more. It may be done, leased, failed or not reached yet. */
static void
retry_again(struct user *user)
{
    struct buf *out = user_request(user, "consumer.retry", 3);
    user_put_text(out, "name", consumer_names[chance_below(CONSUMER_KINDS)]);
    wire_put_key(out, "again");
    wire_put_boolean(out, true);
    wire_put_key(out, "seqs");
    wire_put_array(out, TAKEN_MAX);
    for (uint64_t i = 0, seq = model_seq() + 1; i < TAKEN_MAX; i++, seq /= 2) {
        wire_put_natural(out, model_seq() + 1 - chance_below(seq + 1));
    }
    user_send(user);
}

static void
put_consumer(struct user *user)
{
    struct buf *out = user_request(user, "consumer.put", created == CONSUMER_FILTERED ? 8 : 6);
    user_put_text(out, "name", consumer_names[created]);
    put_names(out, "include", "note");
    if (created == CONSUMER_FILTERED) {
        put_names(out, "enters", "PAID");
        wire_put_key(out, "match");
        wire_put_map(out, 1);
        user_put_number(out, "note", MATCHED_NOTE);
    }
    user_put_number(out, "from_seq", 1);
    user_put_number(out, "lease_ms", LEASE_MS);
    user_put_number(out, "max_failures", QO_CONSUMER_FAILURES_MAX);
    wire_put_key(out, "retry_ms");
    wire_put_array(out, RETRIES);
    for (unsigned i = 0; i < RETRIES; i++) {
        wire_put_natural(out, RETRY_MS);
    }
    user_send(user);
}

static void
operate(struct user *user)
{
    creating = created < CONSUMER_KINDS;
    if (creating) {
        put_consumer(user);
    } else if (user_misbehaves(500)) {
        retry_again(user);
    } else if (workers_first_left() != 0) {
        user_put_text(user_request(user, "consumer.retry", 1), "name",
                      consumer_names[CONSUMER_PLAIN]);
        user_send(user);
    } else {
        user_pause(user, OPERATOR_US);
    }
}

static void
operator_answered(struct user *user, enum qo_error error, struct bytes result)
{
    (void)result;
    /* In some runs, `note` is personal, so `match` is refused. */
    bool has_created =
        creating && (error == QO_OK || (created == CONSUMER_FILTERED && error == QO_BAD_REQUEST));
    created += has_created;
    user_pause(user, has_created ? 1 : OPERATOR_US + chance_between(0, OPERATOR_US));
}

/* -- Workers ----------------------------------------------------------------------------------- */

static void
report_results(struct worker *worker)
{
    struct buf *out = user_request(&worker->user, "consumer.done", 4);
    user_put_text(out, "name", consumer_names[worker->kind]);
    user_put_number(out, "pause_ms", user_misbehaves(20) ? chance_below(PAUSE_MS_MAX) : 0);
    user_put_text(out, "lease", worker->lease);
    wire_put_key(out, "failed");
    wire_put_array(out, worker->failed_count);
    for (uint32_t i = 0; i < worker->failed_count; i++) {
        wire_put_map(out, 1);
        user_put_number(out, "seq", worker->failed[i]);
    }
    user_send(&worker->user);
}

static void
work(struct user *user)
{
    struct worker *worker = (struct worker *)user;
    if (worker->lease[0] != '\0') {
        report_results(worker);
        return;
    }
    worker->floor = truth_head();
    struct buf *out = user_request(user, "consumer.take", 3);
    user_put_text(out, "name", consumer_names[worker->kind]);
    user_put_number(out, "limit", 1 + chance_below(TAKEN_MAX));
    user_put_wait(out);
    user_send(user);
}

/* Returns the seq of the last event of `order` before `seq`, or 0 if there is none. */
static uint64_t
earlier_event(uint64_t seq, uint32_t order)
{
    do {
        seq--;
    } while (seq > 0 && model_event_at(seq)->order != order);
    return seq;
}

/* Checks that an event passes the filter `enters`, and that its `order` is a state that the order
 * had at the event or later. That state must not be older than the request, because an erasure
 * could be missing from it. */
static void
check_selected(const struct worker *worker, struct wire_reader reader)
{
    struct wire_event event;
    bool read = wire_read_event(&reader, &event);
    QO_ASSERT(read);
    const struct model_event *expected = model_event_at(event.seq), *later = expected;
    EXPECT(worker->kind == CONSUMER_PLAIN ||
               (expected->to == STATE_PAID && expected->from != STATE_PAID),
           "event %llu does not enter PAID", (unsigned long long)event.seq);
    if (event.order.data == NULL) {
        EXPECT(model_first_kept() > 1, "event %llu has no order", (unsigned long long)event.seq);
        return;
    }
    struct wire_reader version = wire_reader_of(user_field(event.order, "version")),
                       state = wire_reader_of(user_field(event.order, "state"));
    uint64_t wanted = wire_read_natural(&version);
    const struct model_version *oldest = model_order_at(expected->order, worker->floor);
    EXPECT(oldest == NULL || wanted >= oldest->version,
           "event %llu includes a state that is older than the request",
           (unsigned long long)event.seq);
    for (uint64_t seq = event.seq + 1;
         later != NULL && (later->order != expected->order || later->version != wanted); seq++) {
        later = model_event_at(seq);
    }
    EXPECT(later != NULL &&
               bytes_equal(wire_read_text(&state), bytes_text(model_state_name(later->to))),
           "event %llu includes a state that its order never had", (unsigned long long)event.seq);
}

/* Processes the events of a lease, and notes some as failed. After a failed event, skips the later
 * events of the same order. The cluster delivers them again. */
static void
process_events(struct worker *worker, const struct wire_page *page)
{
    struct wire_reader reader = wire_reader_of(page->elements);
    bool parked[MODEL_ORDERS] = {false};
    worker->failed_count = 0;
    for (uint32_t i = 0; i < page->count; i++) {
        const struct wire_reader start = reader;
        uint64_t seq = truth_received(worker->user.member, &reader);
        check_selected(worker, start);
        QO_ASSERT(seq < EVENTS_MAX);
        uint32_t order = model_event_at(seq)->order;
        uint64_t earlier = earlier_event(seq, order);
        if (parked[order]) {
            continue;
        }
        EXPECT(worker->kind == CONSUMER_FILTERED || earlier == 0 || processed[earlier],
               "a worker gets event %llu of order %u before event %llu", (unsigned long long)seq,
               order, (unsigned long long)earlier);
        if (user_misbehaves(30)) {
            worker->failed[worker->failed_count++] = seq;
            parked[order] = true;
        } else if (worker->kind == CONSUMER_PLAIN) {
            processed[seq] = true;
        }
    }
    story->counts.leased += page->count;
}

static void
worker_answered(struct user *user, enum qo_error error, struct bytes result)
{
    struct worker *worker = (struct worker *)user;
    bool reported = worker->lease[0] != '\0';
    worker->lease[0] = '\0';
    if (reported) {
        return;
    }
    if (error != QO_OK) { /* The consumer does not exist yet. */
        user_pause(user, chance_between(1, OPERATOR_US));
        return;
    }
    struct wire_reader reader = wire_reader_of(result);
    struct wire_page page;
    bool read = wire_read_page(&reader, &page);
    EXPECT(read && page.count <= TAKEN_MAX, "member %u sends an invalid lease", user->member);
    process_events(worker, &page);
    /* A worker that dies reports nothing, so its lease expires. */
    if (page.count > 0 && !user_misbehaves(50)) {
        reader = wire_reader_of(user_field(result, "lease"));
        struct bytes lease = wire_read_text(&reader);
        (void)snprintf(worker->lease, sizeof worker->lease, "%.*s", BYTES_FORMAT(lease));
    }
}

void
workers_start(void)
{
    static const struct user_kind operator_kind = {.act = operate, .answered = operator_answered};
    static const struct user_kind worker_kind = {.act = work, .answered = worker_answered};
    user_start(&operator_user, &operator_kind);
    for (unsigned i = 0; i < WORKERS; i++) {
        workers[i].kind = i + 1 == WORKERS ? CONSUMER_FILTERED : CONSUMER_PLAIN;
        user_start(&workers[i].user, &worker_kind);
    }
}
