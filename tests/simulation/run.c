/*
 * Executes a run: the simulation of a cluster for one random seed. See run.h. Thread: the simulator
 * has only one.
 *
 * At the end of a run, every request must be answered, and all members must have the same state.
 * All due timers must have fired, unless wall clocks jumped. There is one exception: if logs were
 * damaged while other members were demoted or removed, too few members may be able to vote. Such a
 * run is counted as `stuck`, and does not fail.
 */
#include "run.h"

#include <string.h>

#include "checks/model.h"
#include "checks/roles.h"
#include "checks/truth.h"
#include "clients.h"
#include "commands.h"
#include "common/hash.h"
#include "events.h"
#include "faults/cuts.h"
#include "faults/upgrade.h"
#include "faults/weather.h"
#include "faults/wrong.h"
#include "jobs/jobs.h"
#include "leading/rounds.h"
#include "ledger/ledger.h"
#include "log/log.h" /* In src/consensus, like leading/rounds.h. */
#include "media/media.h"
#include "member.h"
#include "raft/configuration.h" /* In src/consensus, like state.h. */
#include "server.h"
#include "state.h"
#include "store/store.h"
#include "story.h"
#include "users/users.h"

enum {
    CALM_US = 2000000, /* Clients continue for this time after all faults are repaired. */
    /* The time limits of the three steps that end a run, in the sequence of these steps. */
    ANSWERED_US = 30000000, /* Every request must be answered. */
    /* The users (users/users.h) must receive all work. This takes a long time if a worker has
     * failed to process an event, because the later events of that order wait, and are then
     * delivered one at a time. */
    WORKED_US = 600000000,
    LEVEL_US = 20000000, /* All members must reach the same state. */
    /* Extends LEVEL_US while a member fetches a state. That may take QO_REBUILD_ROUNDS_MAX rounds
     * of a few seconds, because simulated files keep changing and parcels keep breaking links. */
    REBUILT_US = 100000000,
};

static bool
turn_off_rule(const char *name, size_t size, struct world_rules *rules)
{
    static const struct {
        const char *name;
        size_t at;
    } names[] = {
#define RULE(member) {#member, offsetof(struct shim_rules, member)}
        RULE(clamp_acks),       RULE(own_entry_first),
        RULE(pace_completions), RULE(stored_candidacy),
        RULE(step_back),        RULE(watch),
        RULE(late_votes),       RULE(windows),
        RULE(probe_from_end),   RULE(skip_committed),
        RULE(learn_terms),      RULE(forget_silent),
        RULE(believe_refusals), RULE(spare_unstored),
        RULE(spare_unsent),     RULE(settled_snapshots),
        RULE(doubt_loaded),     RULE(restore_members),
        RULE(vote_by_log),      RULE(stand_voteless),
        RULE(own_term_alone),   RULE(reuse_slots),
        RULE(vote_once),        RULE(end_transfers),
        RULE(transfer_stored),  RULE(change_in_own_term),
#undef RULE
    };
    static const struct {
        const char *name;
        unsigned log, rounds;
    } parts[] = {
        {"log_durable", LOG_WITHOUT_DURABLE, 0},    {"log_tearing", LOG_WITHOUT_TEARING, 0},
        {"log_chain", LOG_WITHOUT_CHAIN, 0},        {"log_seed", LOG_WITHOUT_SEED, 0},
        {"log_mark", LOG_WITHOUT_MARK, 0},          {"log_dropping", LOG_WITHOUT_DROPPING, 0},
        {"log_copy", LOG_WITHOUT_COPY, 0},          {"round_question", 0, ROUNDS_WITHOUT_QUESTION},
        {"round_term", 0, ROUNDS_WITHOUT_TERM},     {"round_nonce", 0, ROUNDS_WITHOUT_NONCE},
        {"round_voters", 0, ROUNDS_WITHOUT_VOTERS}, {"round_next", 0, ROUNDS_WITHOUT_NEXT},
    };
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (strlen(parts[i].name) == size && memcmp(parts[i].name, name, size) == 0) {
            rules->log_without |= parts[i].log;
            rules->rounds_without |= parts[i].rounds;
            return true;
        }
    }
    if (strlen("silence") == size && memcmp("silence", name, size) == 0) {
        rules->abstainer_votes = true;
        return true;
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strlen(names[i].name) == size && memcmp(names[i].name, name, size) == 0) {
            bool off = false;
            memcpy((char *)&rules->shim + names[i].at, &off, sizeof off);
            return true;
        }
    }
    return false;
}

bool
run_rules_without(const char *names, struct world_rules *rules_out)
{
    bool known = true;
    *rules_out = (struct world_rules){.shim = shim_rules_all};
    for (const char *name = names; name != NULL && known;) {
        const char *comma = strchr(name, ',');
        known =
            turn_off_rule(name, comma != NULL ? (size_t)(comma - name) : strlen(name), rules_out);
        name = comma != NULL ? comma + 1 : NULL;
    }
    return known;
}

static bool
takes_part(unsigned id)
{
    return !weather_stays_down(id) && member_follows(id);
}

/* Returns whether all members have executed all entries, consumers have received all events, and
 * due timers have fired. Ignores members that stay down on purpose or that receive no entries. */
static bool
is_caught_up(const struct climate *climate)
{
    bool same = weather_all_up() && consumers_done();
    int64_t wall_us = INT64_MAX;
    for (unsigned id = 1; id <= members_count() && same; id++) {
        if (takes_part(id)) {
            same = !member_abstains(id) && store_applied(member_store(id))->index == truth_head();
            wall_us = member_wall_us(id) < wall_us ? member_wall_us(id) : wall_us;
        }
    }
    return same && (climate->clocks_jump || model_overdue(wall_us - 1000000) == 0);
}

static void
run_until(int64_t until_us)
{
    while (event_next(until_us)) {
    }
}

static bool
can_vote(unsigned id)
{
    return !weather_stays_down(id) && !member_abstains(id);
}

static bool
is_majority(const struct raft_configuration *configuration)
{
    unsigned well = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        unsigned id = (unsigned)configuration->servers[i].id;
        well += configuration->servers[i].role == RAFT_VOTER && can_vote(id);
    }
    return well > configuration_voters(configuration) / 2;
}

/* Returns whether a leader can be elected. Members that abstain because of a damaged log (member.h)
 * do not count, because they vote again only after a leader has brought them up to date. If the
 * newest configuration in a member's log is not committed, a majority of the voters in that
 * configuration is needed too. */
static bool
can_elect_leader(void)
{
    unsigned count = 0, voters = 0;
    bool enough = true;
    for (unsigned id = 1; id <= members_count(); id++) {
        count += member_votes(id) && can_vote(id);
        voters += member_votes(id);
        const struct raft *raft = member_up(id) ? &member_consensus(id)->raft : NULL;
        if (raft != NULL && raft->configuration_uncommitted_index > roles_index()) {
            enough = enough && is_majority(&raft->configuration);
        }
    }
    return enough && count > voters / 2;
}

static void
describe_all(void)
{
    for (unsigned id = 1; id <= members_count(); id++) {
        member_describe(id);
    }
    clients_describe();
    story_add(0, "%u timers have not fired, last event %llu", model_overdue(INT64_MAX),
              (unsigned long long)model_seq());
}

static void
add_record(void *context, struct bytes record)
{
    struct digest *digest = context;
    *digest = hash_digest(*digest, record);
}

/* Checks that all members have the same orders, and complete lists of the orders in each state,
 * whether they executed the log or fetched the state of another member. */
static void
check_states(void)
{
    struct digest first = {0};
    unsigned first_id = 0;
    for (unsigned id = 1; id <= members_count(); id++) {
        struct digest own = {0};
        if (takes_part(id)) {
            media_look(id);
            media_orders(id, add_record, &own);
            first = first_id == 0 ? own : first;
            first_id = first_id == 0 ? id : first_id;
            EXPECT(memcmp(&own, &first, sizeof own) == 0,
                   "members %u and %u have different orders after all entries", first_id, id);
        }
    }
}

static bool
someone_rebuilds(void)
{
    bool any = false;
    for (unsigned id = 1; id <= members_count(); id++) {
        any = any || (member_up(id) && server_rebuilds(server_of(id)));
    }
    return any;
}

static void
check_convergence(const struct climate *climate)
{
    enum { STEP_US = 100000 };
    int64_t end_us = events_now_us() + LEVEL_US, latest_us = end_us + REBUILT_US;
    while (!is_caught_up(climate) && events_now_us() < end_us) {
        run_until(events_now_us() + STEP_US);
        if (someone_rebuilds() && end_us < latest_us) {
            end_us += STEP_US;
        }
    }
    if (!is_caught_up(climate)) {
        describe_all();
        finding("not level %d s after everything was answered", LEVEL_US / 1000000);
    }
    check_states();
}

static void
check_liveness(const struct climate *climate)
{
    weather_mend();
    run_until(events_now_us() + CALM_US);
    scenes_play_busy(climate->scene);
    clients_stop();
    users_stop();
    int64_t end_us = events_now_us() + ANSWERED_US;
    while (!clients_idle() && events_now_us() < end_us) {
        (void)event_next(end_us);
    }
    if (!can_elect_leader()) {
        story->counts.stuck++;
        return;
    }
    if (!clients_idle()) {
        describe_all();
        finding(
            "not live: a client has waited for %lld s, %d s of them after all faults were repaired",
            (long long)clients_waiting_us() / 1000000, (ANSWERED_US + CALM_US) / 1000000);
    }
    scenes_play_quiet(climate->scene);
    users_stop();
    end_us = events_now_us() + WORKED_US;
    while (users_work_left() != NULL && events_now_us() < end_us) {
        run_until(events_now_us() + 100000);
    }
    if (users_work_left() != NULL) {
        describe_all();
        finding("not live: %s, after %d s", users_work_left(), WORKED_US / 1000000);
    }
    check_convergence(climate);
    users_check_end(climate->clocks_jump);
    if (chance_permille(300) && !cuts_are_on()) { /* A cut would drop its wrong commands. */
        wrong_play();
        check_convergence(climate);
    }
}

/* A kind of run that has its own machines, clients and model. */
struct workload {
    void (*start)(void);
    void (*stop)(void);
    void (*check_end)(bool clocks_jumped);
};

static void
run_workload(const struct climate *climate, struct workload workload)
{
    workload.start();
    weather_start(climate);
    run_until(climate->faults_us);
    weather_mend();
    run_until(events_now_us() + CALM_US);
    workload.stop();
    run_until(events_now_us() + CALM_US);
    if (!can_elect_leader()) {
        story->counts.stuck++;
        return;
    }
    check_convergence(climate);
    workload.check_end(climate->clocks_jump);
}

/* Mixes the bits, so that consecutive seeds give unrelated results. */
static uint64_t
hash_of(uint64_t seed)
{
    return seed * UINT64_C(0x9e3779b97f4a7c15) >> 32;
}

void
run_seed(uint64_t seed, const struct run_options *given)
{
    events_start(seed);
    commands_start(seed);
    struct climate climate = weather_draw(given->members_count);
    if (given->changes == RUN_CHANGES ||
        (given->changes == RUN_CHANGES_DRAWN && hash_of(seed) % 3 == 0)) {
        weather_draw_changes(&climate);
    }
    struct members_options *members = &climate.members;
    members->old = chance_permille(300);
    members->real_nodes = given->queues || given->ledger || model_has_users(seed);
    members->rules = given->rules;
    /* outages/ checks the grace period. Here it must only end, whatever the faults were. */
    members->timeout_grace_ms = members->real_nodes ? 0 : 1000;
    story_add(
        0,
        "%u members (%u at first, %u vote), %u clients, log of %llu bytes, queue of %u, faults %x "
        "for %lld s",
        members->count, members->first_count, members->voters_count, climate.clients_count,
        (unsigned long long)members->log_bytes_max, members->queue_max, climate.kinds,
        (long long)climate.faults_us / 1000000);
    if (model_needs_level_14(seed)) {
        members->segment_bytes *= 8; /* So that a full entry of large orders fits. */
    }
    members_create(members);
    cuts_start(seed);
    if (given->queues) {
        run_workload(&climate, (struct workload){jobs_start, jobs_stop, jobs_check_end});
        return;
    }
    if (given->ledger) {
        run_workload(&climate, (struct workload){ledger_start, ledger_stop, ledger_check_end});
        return;
    }
    if (members->old && !members->real_nodes) { /* The real handlers have no old release. */
        upgrade_start(climate.faults_us * 2 / 3);
    }
    weather_start(&climate);
    model_start(seed);
    if (model_needs_level_14(seed)) {
        clients_upgrade_first();
    }
    if (model_forgets(seed)) {
        clients_forget();
    }
    if (model_guards(seed)) {
        clients_guard();
    }
    if (members->real_nodes) {
        users_start();
    }
    clients_start(climate.clients_count, climate.think_us);
    run_until(climate.faults_us);
    check_liveness(&climate);
}
