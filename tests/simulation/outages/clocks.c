/* See clocks.h. Thread: the simulator has only one. */
#include "outages/clocks.h"

#include "checks/truth.h"
#include "clients.h"
#include "common/limits.h"
#include "distance/distance.h"
#include "faults/jumps.h"
#include "outages/faults.h"
#include "outages/shop.h"
#include "store/store.h"
#include "story.h"

#define SECOND INT64_C(1000000)
#define MINUTE (60 * SECOND)
#define DAY (1440 * MINUTE)
#define NOTICE_US (3 * SECOND / 2) /* Members exchange their clocks once a second. */
#define RECOVERY_US (5 * SECOND)   /* For an election, which may take several attempts. */
#define GRACE_US (3 * SECOND)

enum ending { CLOCKS_RETURN, OPERATOR_ACCEPTS, TIME_PASSES, ENDINGS };
enum { FRESH_ORDER = MODEL_ORDERS - 1 };

static struct {
    int64_t by_us;
    unsigned first, count; /* The members whose clocks jump. */
    enum ending ending;
    bool is_old;      /* The cluster stays at LEVEL_FLOOR. */
    bool has_grace;   /* A grace period could hide an early timeout. */
    int64_t start_us; /* The true time, minus the simulated time. */
} jump;

static bool
has_leader(void)
{
    return distance_leader() != 0;
}

static int64_t
log_time(void)
{
    distance_run_until(has_leader);
    return store_applied(member_store(distance_leader()))->time;
}

/* Nothing can fire or be removed early while the log has no time from the future. */
static void
expect_true_time(const char *situation)
{
    const int64_t time = log_time(), ahead_us = time - jump.start_us - events_now_us();
    EXPECT(ahead_us < SECOND, "%s: the log is %lld s ahead", situation,
           (long long)(ahead_us / SECOND));
}

/* Freezing all members is much cheaper than simulating their heartbeats. */
static void
skip_time(int64_t us)
{
    for (unsigned id = 1; id <= members_count(); id++) {
        member_stop(id, us);
    }
    distance_run_for(us + RECOVERY_US);
}

/* -- A customer who orders during the doubt ---------------------------------------------------- */

static enum model_state
fresh_state(void)
{
    const struct model_version *order = model_order_at(FRESH_ORDER, truth_head());
    return order != NULL ? order->state : STATE_NONE;
}

/* Retries until the order exists, and then waits for its timeout. */
static void
place_fresh_order(void *context)
{
    static int64_t missing_at_us;
    const struct request request = {
        .kind = REQUEST_WRITE,
        .client = CLIENT_UNHEARD,
        .number = FRESH_ORDER,
        .count = 1,
        .wishes = {{.create = true, .order = FRESH_ORDER, .key = 1000 + FRESH_ORDER}},
        .floor = truth_floor(),
        .timeout_us = SECOND / 10};
    if (fresh_state() == STATE_NONE && has_leader()) {
        clients_send(distance_leader(), &request, 100);
    }
    missing_at_us = fresh_state() == STATE_NONE ? events_now_us() : missing_at_us;
    const int64_t age_us = events_now_us() - missing_at_us;
    if (fresh_state() == STATE_EXPIRED) {
        EXPECT(age_us >= model_timeout_us, "a fresh order expires after %lld ms",
               (long long)age_us / 1000);
        return;
    }
    const int64_t frozen_us = member_stopped_until_us(1) - events_now_us();
    event_plan(frozen_us > 0 ? frozen_us : SECOND / 5, 0, place_fresh_order, context);
}

static bool
has_fresh_order_expired(void)
{
    return fresh_state() == STATE_EXPIRED;
}

/* -- The doubt --------------------------------------------------------------------------------- */

/* A restarted member has no baseline, so only the gap in the log protects against a restart of
 * all. */
static void
disturb_members(void)
{
    if (jump.by_us == YEAR_US && !jump.is_old && chance_permille(500)) {
        for (unsigned id = 1; id <= members_count(); id++) {
            outage_inject(OUTAGE_KILLED, id, chance_between(1, 2 * SECOND));
        }
    } else if (members_count() > 1) {
        outage_inject((enum outage_fault)chance_between(OUTAGE_FROZEN, OUTAGE_PARTITIONED),
                      distance_leader(), 2 * SECOND);
    }
    distance_run_for(2 * SECOND + RECOVERY_US);
}

/* Without this member, the majority's time is the old one. */
static void
silence_jumped_member(uint64_t seq)
{
    const int64_t silent_us = INT64_C(3000) * QO_CLOCK_TRIP_MS_MAX + RECOVERY_US;
    member_stop(jump.first, silent_us);
    distance_run_for(silent_us + RECOVERY_US);
    EXPECT(model_seq() == seq, "a missing clock has ended the doubt");
}

/* An isolated leader accepts the time, but its entry is lost. It later leads again. */
static void
lose_acceptance(void)
{
    const unsigned leader = distance_leader();
    outage_inject(OUTAGE_PARTITIONED, leader, 2 * RECOVERY_US);
    jumps_accept(leader);
    distance_run_for(3 * RECOVERY_US);
    for (unsigned i = 0; i < 4 && distance_leader() != leader; i++) {
        outage_inject(OUTAGE_PARTITIONED, distance_leader(), 2 * SECOND);
        distance_run_for(2 * SECOND + RECOVERY_US);
    }
}

static void
pause_and_resume(void)
{
    static const struct command commands[] = {{.kind = COMMAND_PAUSE},
                                              {.kind = COMMAND_PAUSE, .resumes = true}};
    const int64_t time = log_time();
    for (unsigned i = 0; i < 2; i++) {
        distance_ask((struct request){.kind = REQUEST_COMMAND, .count = 1, .command = &commands[i]},
                     NULL, NULL);
        distance_run_until(distance_is_answered);
    }
    EXPECT(log_time() == time, "an operator's command has moved the time");
}

static void
end_doubt(uint64_t seq)
{
    if (jump.ending == TIME_PASSES) {
        skip_time(9 * MINUTE);
        EXPECT(model_seq() == seq, "an order has changed within ten minutes");
        skip_time(MINUTE);
        if (jump.by_us < YEAR_US) {
            return;
        }
        skip_time(DAY);
        EXPECT(model_seq() == seq, "the doubt of a year has ended by itself");
        expect_true_time("a day after the jump");
    }
    if (jump.ending == CLOCKS_RETURN) {
        EXPECT(model_seq() == seq, "an order has changed during the doubt");
        jumps_move(jump.first, jump.count, -jump.by_us);
    } else {
        jumps_accept(distance_leader());
    }
}

static void
play_doubt(const struct sale *unpaid)
{
    disturb_members();
    expect_true_time("after a fault");
    const uint64_t seq = model_seq();
    const bool is_overdue = shop_state(unpaid) == STATE_NEW;
    place_fresh_order(NULL);
    if (members_count() > 1 && jump.ending == CLOCKS_RETURN) {
        lose_acceptance();
    } else if (members_count() > 1 && jump.ending == OPERATOR_ACCEPTS) {
        silence_jumped_member(seq);
    }
    pause_and_resume();
    distance_run_for(SECOND);
    end_doubt(seq);
    if (is_overdue && jump.has_grace && jump.ending != TIME_PASSES) {
        EXPECT(shop_await(unpaid, events_now_us() + GRACE_US - SECOND / 10) == STATE_NEW,
               "no grace period follows the doubt");
    }
    if (members_count() > 1 && chance_permille(500)) { /* The next leader must not doubt again. */
        distance_run_for(SECOND);
        outage_inject(OUTAGE_KILLED, distance_leader(), 2 * SECOND);
    }
}

/* -- A run ------------------------------------------------------------------------------------- */

/* The daily entry keeps an idle cluster from doubting. Below its level, no gap is doubtful. */
static void
play_idle_days(void)
{
    for (unsigned i = 0; i < 2; i++) {
        skip_time(4 * DAY);
    }
}

void
clocks_run_seed(uint64_t seed, const struct world_rules *rules)
{
    static const struct {
        unsigned members, jumping;
    } shapes[] = {{3, 1}, {3, 2}, {3, 3}, {1, 1}, {5, 2}, {5, 3}};
    events_start(seed);
    const unsigned count = shapes[seed % 6].members;
    jump.count = shapes[seed % 6].jumping;
    jump.by_us = seed / 6 % 2 == 0 ? chance_between(61, 2000) * MINUTE : YEAR_US;
    jump.ending = (enum ending)(seed / 12 % ENDINGS);
    jump.is_old = seed / 36 % 2 == 1;
    jump.has_grace = chance_permille(500);
    jump.first = (unsigned)chance_between(1, count);
    distance_start(
        &(struct members_options){.count = count,
                                  .first_count = count,
                                  .voters_count = count,
                                  .log_bytes_max = QO_LOG_BYTES_MAX_DEFAULT,
                                  .segment_bytes = 1 << 16,
                                  .timeout_grace_ms = jump.has_grace ? GRACE_US / 1000 : 0,
                                  .old = jump.is_old,
                                  .real_nodes = true,
                                  .rules = rules});
    jump.start_us = member_wall_us(1) - events_now_us();
    distance_run_for(SECOND); /* A new cluster has no outage before its first probe. */
    if (chance_permille(300)) {
        play_idle_days();
    }
    distance_run_until(has_leader);
    const struct sale *unpaid = shop_sell();
    jumps_move(jump.first, jump.count, jump.by_us);
    distance_run_for(NOTICE_US);
    if (jump.count > count / 2) {
        play_doubt(unpaid);
    } else {
        place_fresh_order(NULL);
    }
    distance_run_until(has_fresh_order_expired);
    distance_run_for(SECOND);
    EXPECT(shop_state(unpaid) == STATE_EXPIRED, "a timeout from before the jump does not fire");
    if (jump.count <= count / 2 || jump.ending == CLOCKS_RETURN) {
        expect_true_time("at the end");
    }
}
