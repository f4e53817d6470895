/* See scenarios.h. Thread: the simulator has only one. */
#include "outages/scenarios.h"

#include "common/limits.h"
#include "distance/distance.h"
#include "faults/network.h"
#include "outages/faults.h"
#include "outages/shop.h"
#include "story.h"

#define SECOND INT64_C(1000000)
#define OUTAGE_US_MIN (3 * SECOND / 2)
#define RETRY_MARGIN_US (SECOND / 10) /* For a retry to reach the leader. */
#define PUNCTUAL_US (SECOND / 2)      /* The lateness of a timeout without a grace period. */
#define RECOVERY_US (5 * SECOND)      /* For an election, which may take several attempts. */

enum { SALES = 16, STARVATION_GRACES = 6 };

static enum outage_fault fault;
static int64_t grace_us_max;

static int64_t
shorter(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void
run_to(int64_t at_us)
{
    distance_run_for(at_us > events_now_us() ? at_us - events_now_us() : 0);
}

static void
await_stable_leader(void)
{
    const int64_t end_us = events_now_us() + 2 * RECOVERY_US;
    for (unsigned stable = 0, leader = 0; stable < 12; leader = distance_leader()) {
        EXPECT(events_now_us() < end_us, "no leader after a %s", outage_fault_name(fault));
        distance_run_for(SECOND / 10);
        stable = leader != 0 && leader == distance_leader() ? stable + 1 : 0;
    }
}

static void
expect_expiry(const struct sale *sale, int64_t by_us, const char *situation)
{
    EXPECT(shop_await(sale, by_us) == STATE_EXPIRED, "%s (%s): a timeout is %lld ms overdue",
           situation, outage_fault_name(fault),
           (long long)(events_now_us() - sale->deadline_us) / 1000);
}

/* -- Payments ---------------------------------------------------------------------------------- */

struct outage {
    int64_t end_us, grace_us; /* Lower bounds: the cluster also needs time to recover. */
    struct sale *sales[SALES], *unpaid;
};

static void
open_sales(struct outage *outage)
{
    for (unsigned i = 0; i < SALES; i++) {
        outage->sales[i] = shop_sell();
        distance_run_for(chance_between(0, SECOND / 20));
    }
    outage->unpaid = shop_sell();
}

/* Each payer tries once before its deadline, and again within the grace period. */
static void
pay_during_outage(struct outage *outage, int64_t length_us)
{
    const int64_t now_us = events_now_us();
    outage->end_us = now_us + length_us;
    outage->grace_us = shorter(length_us, grace_us_max);
    outage_begin(fault, length_us + 1000); /* The first payment must reach the leader. */
    for (unsigned i = 0; i < SALES; i++) {
        struct sale *sale = outage->sales[i];
        int64_t latest_us = outage->grace_us - RETRY_MARGIN_US;
        int64_t backoff_us = chance_permille(300) ? latest_us : chance_between(0, latest_us);
        /* A stalled disk becomes an outage with the first write that waits for it. */
        bool is_at_once = i == 0 && fault >= OUTAGE_STALLED_DISK;
        int64_t first_us = is_at_once ? now_us : chance_between(now_us, sale->deadline_us - 1000);
        shop_pay(sale, first_us, outage->end_us + backoff_us);
    }
}

static void
expect_payments(const struct outage *outage, const char *situation)
{
    const int64_t end_us = outage->end_us + grace_us_max + RECOVERY_US;
    for (unsigned i = 0; i < SALES; i++) {
        const struct sale *sale = outage->sales[i];
        EXPECT(
            shop_await(sale, end_us) == STATE_PAID,
            "%s (%s): the payment of %s is lost, despite a retry %lld ms into a grace of %lld ms",
            situation, outage_fault_name(fault), sale->id,
            (long long)(sale->retry_us - outage->end_us) / 1000,
            (long long)outage->grace_us / 1000);
    }
    expect_expiry(outage->unpaid, end_us, situation);
}

/* The first deadline may pass before any member can have noticed the outage. */
static void
play_one_outage(void)
{
    struct outage outage;
    open_sales(&outage);
    run_to(outage.sales[0]->deadline_us -
           chance_between(2000, chance_permille(500) ? SECOND / 5 : SECOND));
    pay_during_outage(&outage,
                      OUTAGE_US_MIN + chance_between(0, chance_permille(300) ? 0 : 12 * SECOND));
    expect_payments(&outage, "one outage");
}

static void
play_outage_late_in_grace(void)
{
    struct outage outage;
    const int64_t grace_end_us = events_now_us() + 2 * grace_us_max;
    outage_begin(OUTAGE_KILLED, grace_us_max);
    run_to(grace_end_us - 4 * SECOND);
    await_stable_leader();
    open_sales(&outage);
    run_to(grace_end_us - SECOND);
    pay_during_outage(&outage, chance_between(4 * SECOND, 12 * SECOND));
    expect_payments(&outage, "an outage late in a grace");
}

/* -- Timeouts that must fire ------------------------------------------------------------------- */

static void
play_idle_cluster(void)
{
    if (members_count() > 1 && fault != OUTAGE_STALLED_STORE) {
        outage_inject(fault, distance_leader() % members_count() + 1, 10 * SECOND);
    }
    distance_run_for(chance_between(4 * SECOND, 8 * SECOND));
    const struct sale *sale = shop_sell();
    expect_expiry(sale, sale->deadline_us + PUNCTUAL_US, "an idle cluster");
}

/* Writes commit with the help of a follower that abstains, but no read can be confirmed. */
static void
play_abstaining_follower(void)
{
    const unsigned count = members_count();
    const unsigned leader = distance_leader();
    if (count == 1 || fault > OUTAGE_PARTITIONED) { /* With other faults, a follower responds. */
        play_idle_cluster();
        return;
    }
    for (unsigned i = 1; i <= count / 2; i++) {
        outage_inject(fault, 1 + (leader + i) % count, 60 * SECOND);
    }
    const unsigned abstainer = 1 + leader % count;
    member_crash(abstainer, "it is rebuilt");
    member_abstain(abstainer, "an operator has discarded it");
    member_start(abstainer);
    network_renew_links();
    distance_run_for(chance_between(4 * SECOND, 8 * SECOND));
    const struct sale *sale = shop_sell();
    expect_expiry(sale, sale->deadline_us + SECOND + PUNCTUAL_US, "an abstaining follower");
    EXPECT(member_abstains(abstainer), "the abstention has ended without a majority");
}

/* The leader has written only a few entries. It later returns with an outdated view. */
static void
play_failover(void)
{
    if (members_count() == 1 || fault == OUTAGE_STALLED_STORE) { /* No other member takes over. */
        play_one_outage();
        return;
    }
    struct sale *unpaid = shop_sell(), *paid = shop_sell();
    run_to(unpaid->deadline_us - SECOND / 2);
    const int64_t failed_us = events_now_us();
    outage_inject(fault, distance_leader(), 2 * RECOVERY_US);
    shop_pay(paid, failed_us, failed_us);
    EXPECT(shop_await(paid, failed_us + RECOVERY_US) != STATE_NEW,
           "a failover (%s): one member stops all writes", outage_fault_name(fault));
    if (events_now_us() - failed_us < SECOND) {
        expect_expiry(unpaid, failed_us + SECOND + PUNCTUAL_US, "a fast failover");
    }
    run_to(failed_us + 2 * RECOVERY_US - model_timeout_us + SECOND);
    unpaid = shop_sell();
    expect_expiry(unpaid, unpaid->deadline_us + PUNCTUAL_US, "the old leader's return");
}

/* Each outage begins before the previous grace period ends. */
static void
play_recurring_outages(void)
{
    const struct sale *sale = shop_sell();
    for (int64_t served_us = 0; shop_state(sale) == STATE_NEW; served_us += 3 * SECOND) {
        EXPECT(served_us <= STARVATION_GRACES * grace_us_max,
               "recurring outages (%s): a timeout starves", outage_fault_name(fault));
        struct sale *paid = shop_sell(); /* Its payment waits for a stalled disk. */
        outage_begin(fault, 5 * SECOND);
        shop_pay(paid, events_now_us(), events_now_us() + 5 * SECOND);
        distance_run_for(5 * SECOND);
        await_stable_leader();
        distance_run_for(2 * SECOND);
    }
}

/* -- The pause --------------------------------------------------------------------------------- */

static void
set_pause(bool is_paused)
{
    static const struct command pause = {.kind = COMMAND_PAUSE},
                                resume = {.kind = COMMAND_PAUSE, .resumes = true};
    distance_ask((struct request){.kind = REQUEST_COMMAND,
                                  .count = 1,
                                  .command = is_paused ? &pause : &resume},
                 NULL, NULL);
    distance_run_until(distance_is_answered);
}

static void
play_pause(void)
{
    const struct sale *sale = shop_sell();
    const int64_t length_us = chance_between(SECOND / 10, 3 * SECOND);
    run_to(sale->deadline_us - chance_between(SECOND / 10, SECOND));
    set_pause(true);
    outage_begin(fault, length_us);
    EXPECT(shop_await(sale, events_now_us() + 2 * (length_us + RECOVERY_US)) == STATE_NEW,
           "a pause (%s): a timeout fires", outage_fault_name(fault));
    set_pause(false);
    expect_expiry(sale, events_now_us() + PUNCTUAL_US, "the end of a pause");
}

/* -- A run ------------------------------------------------------------------------------------- */

static void
start_cluster(const struct world_rules *rules)
{
    const unsigned count = fault != OUTAGE_PARTITIONED && chance_permille(150) ? 1
                           : chance_permille(700)                              ? 3
                                                                               : 5;
    const int64_t delay_us = chance_permille(300) ? 10000 : 300;
    grace_us_max = chance_permille(100) ? QO_TIMEOUT_GRACE_MS_DEFAULT * INT64_C(1000) : 6 * SECOND;
    distance_start(&(struct members_options){.count = count,
                                             .first_count = count,
                                             .voters_count = count,
                                             .log_bytes_max = QO_LOG_BYTES_MAX_DEFAULT,
                                             .segment_bytes = 1 << 16,
                                             .timeout_grace_ms = (uint32_t)(grace_us_max / 1000),
                                             .real_nodes = true,
                                             .rules = rules});
    for (unsigned from = 1; from <= count; from++) {
        for (unsigned to = 1; to <= count; to++) {
            ways[from][to] = (struct way){.delay_us_min = delay_us, .delay_us_max = delay_us};
        }
    }
    await_stable_leader();
}

void
outage_run_seed(uint64_t seed, const struct world_rules *rules)
{
    static void (*const scenarios[])(void) = {
        play_one_outage, play_outage_late_in_grace, play_idle_cluster,       play_failover,
        play_pause,      play_recurring_outages,    play_abstaining_follower};
    events_start(seed);
    fault = (enum outage_fault)(seed % OUTAGE_FAULTS);
    start_cluster(rules);
    scenarios[seed / OUTAGE_FAULTS % (sizeof scenarios / sizeof scenarios[0])]();
}
