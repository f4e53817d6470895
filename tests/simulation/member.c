/* Starts, runs and crashes the simulated members. A life of a member lasts from a start to the next
 * crash. See member.h. Thread: the simulator has only one. */
#include "member.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdio.h>
#include <string.h>

#include "apply/entry.h"
#include "checks/roles.h"
#include "checks/truth.h"
#include "common/bytes.h"
#include "common/level.h"
#include "common/limits.h"
#include "faults/network.h"
#include "faults/upgrade.h"
#include "faults/wrong.h"
#include "ground.h"
#include "media/media.h"
#include "member_install.h"
#include "raft/peek.h"
#include "run.h"
#include "server.h"
#include "start/install.h" /* src/consensus/start. */
#include "start/install_steps.h"
#include "state.h" /* src/consensus. */
#include "story.h"

/* The contents of the log of a member that is down. */
struct shadow {
    bool known;
    uint64_t first, last;
    uint64_t *terms; /* The term of each entry, beginning with the entry `first`. */
};

struct member {
    unsigned id;
    bool up, end_expected, flipped, abstains, lost, removed, discarded;
    uint64_t life;
    int64_t stopped_until_us;
    /* The member's monotonic clock showed `monotonic_us` at the simulated time `since_us`, and has
     * drifted by `drift_ppm` since. The wall clock is the monotonic clock plus `wall_start_us` and
     * `wall_ahead_us`. */
    int64_t since_us, monotonic_us, wall_ahead_us;
    /* After the wall clock is set back, other members still use an older reading for a while. These
     * fields are the earlier value of `wall_ahead_us`, and the simulated time until which
     * member_reached_us() uses it. */
    int64_t reached_ahead_us, reached_until_us;
    int32_t drift_ppm;
    struct disk disk;
    struct shadow shadow;
    /* Simulates the member's file `reported`, which lists the members that it has learned of from
     * other members (consensus/members/news.c). */
    struct member_list reported;
    /* The following fields are set again at each start. */
    struct consensus *consensus;
    struct store *store;
    struct server *server;
    struct consensus_client engine; /* The engine's callbacks. */
    /* Committed entries up to this index were reported to truth.h. */
    uint64_t checked_index;
};

static struct member members[MEMBERS_MAX + 1];
static struct members_options options;
static unsigned running; /* The member whose code is on the stack, or 0. */
static bool skips_turn;
static jmp_buf escape;
static char last_words[STORY_LINE_BYTES];
static uint32_t deaths_permille;

const struct members_options *
members_options(void)
{
    return &options;
}

unsigned
members_count(void)
{
    return options.count;
}

bool
member_up(unsigned id)
{
    return members[id].up;
}

uint64_t
member_life(unsigned id)
{
    return members[id].life;
}

bool
member_votes(unsigned id)
{
    return roles_of(id) == ROLE_VOTER;
}

bool
member_follows(unsigned id)
{
    return roles_of(id) >= ROLE_STANDBY;
}

bool
member_removed(unsigned id)
{
    return members[id].removed;
}

/* -- Clocks ------------------------------------------------------------------------------------ */

/* The monotonic clock of member n starts at n days, so that no clock shows 0. */
static const int64_t monotonic_start_us = INT64_C(86400000000);
static const int64_t wall_start_us = INT64_C(1800000000000000);

int64_t
member_monotonic_us(unsigned id)
{
    const struct member *member = &members[id];
    int64_t passed_us = events_now_us() - member->since_us;
    return member->monotonic_us + passed_us + passed_us * member->drift_ppm / 1000000;
}

int64_t
member_wall_us(unsigned id)
{
    return wall_start_us + member_monotonic_us(id) + members[id].wall_ahead_us;
}

int64_t
member_true_us(unsigned id, int64_t local_us)
{
    return local_us - local_us * members[id].drift_ppm / 1000000;
}

int64_t
member_reached_us(unsigned id)
{
    const struct member *member = &members[id];
    int64_t back_us = member->reached_ahead_us - member->wall_ahead_us;
    bool told = events_now_us() < member->reached_until_us && back_us > 0;
    return member_wall_us(id) + (told ? back_us : 0);
}

void
member_jump_wall(unsigned id, int64_t by_us)
{
    /* The time for which other members keep using a reading of this member's clock (clocks.c). */
    const int64_t told_us = 3 * QO_CLOCK_TRIP_MS_MAX * INT64_C(1000);
    struct member *member = &members[id];
    member->reached_ahead_us = member->wall_ahead_us + member_reached_us(id) - member_wall_us(id);
    member->wall_ahead_us += by_us;
    member->reached_until_us = events_now_us() + told_us;
}

void
member_set_drift(unsigned id, int32_t ppm)
{
    struct member *member = &members[id];
    member->monotonic_us = member_monotonic_us(id);
    member->since_us = events_now_us();
    member->drift_ppm = ppm;
}

void
member_stop(unsigned id, int64_t for_us)
{
    members[id].stopped_until_us = events_now_us() + for_us;
}

int64_t
member_stopped_until_us(unsigned id)
{
    return members[id].stopped_until_us;
}

/* -- Callbacks of consensus -------------------------------------------------------------------- */

/* leadership() and checkpoint() wrap the engine's callbacks, to add checks, faults and counters.
 * `context` is the engine's context, which they pass on. */

static void
leadership(void *context, bool ready, uint64_t term)
{
    const struct member *member = &members[running];
    if (ready) {
        truth_ready(member->id, term, member->consensus->delivered_index);
    } else {
        story_add(member->id, "no longer leads term %llu", (unsigned long long)term);
    }
    member->engine.leadership(context, ready, term);
}

static bool
checkpoint(void *context, uint64_t index, struct buf *manifest_out, uint64_t *applied_out)
{
    const struct member *member = &members[running];
    if (chance_permille(100)) {
        return false;
    }
    bool made = member->engine.checkpoint(context, index, manifest_out, applied_out);
    member_may_die(member->id);
    story->counts.snapshots++;
    return made;
}

/* Called when the member learns that it was removed from the cluster. The member ends, as a real
 * node would. */
static void
node_removed(void *context, uint32_t by)
{
    struct member *member = &members[running];
    (void)context;
    EXPECT(roles_was_removed(member->id),
           "member %u learns from member %u that it was removed, but it was not", member->id, by);
    member->removed = true;
    member_die("it was removed");
}

/* -- Lives ------------------------------------------------------------------------------------- */

void
members_create(const struct members_options *given)
{
    options = *given;
    process_set_heap();
    roles_assign_first(options.first_count, options.voters_count);
    for (unsigned id = 1; id <= options.count; id++) {
        struct member *member = &members[id];
        /* Monotonic clocks differ, and wall clocks agree. */
        int64_t start_us = monotonic_start_us * (int64_t)id;
        *member = (struct member){.id = id, .monotonic_us = start_us, .wall_ahead_us = -start_us};
        disk_init(&member->disk, id);
        ground_create_log(&member->disk, options.first_count, options.segment_bytes);
    }
}

static void
identity_of(const struct member *member, struct consensus_identity *identity)
{
    *identity = (struct consensus_identity){
        .cluster_id = "simulated",
        .node_id = member->id,
        .incarnation = 1000 + member->id,
        .shards = QO_SHARDS_DEFAULT,
        .epoch = options.old ? 1 : 0,
        .boot = member->life + 1,
        .members_count = options.count,
    };
    for (unsigned id = 1; id <= options.count; id++) {
        identity->members[id - 1].id = id;
        (void)snprintf(identity->members[id - 1].address, sizeof identity->members[0].address, "%s",
                       ground_address(id));
    }
}

void
member_abstain(unsigned id, const char *why)
{
    story_add(id, "its log is damaged, and it abstains: %s", why);
    story->counts.abstained++;
    members[id].abstains = true;
}

void
member_discard_state(unsigned id)
{
    QO_PRE(!members[id].up);
    story_add(id, "its state is discarded");
    media_clear(id);
    members[id].abstains = members[id].discarded = true;
}

void
member_state_installed(unsigned id)
{
    members[id].discarded = false;
}

/* Opens the member's log. A damaged log fails the run, unless member_flip() has damaged it. Returns
 * NULL if the member continues without a log. */
static struct io *
open_log(struct member *member, const struct host *host)
{
    struct log_failure failure;
    const struct ground_options ground_options = {.id = member->id,
                                                  .disk = &member->disk,
                                                  .host = host,
                                                  .keep_bytes = options.keep_bytes,
                                                  .without = options.rules->log_without};
    struct io *io = ground_open(&ground_options, &failure);
    if (io == NULL) {
        EXPECT(member->flipped, "member %u cannot open its log: %s", member->id, failure.text);
        if (!install_can_replace_log(&member->disk.table, options.count, &failure)) {
            story->counts.lost++;
            member->lost = true;
            member_die("its log is lost");
        }
        member_abstain(member->id, failure.text);
    }
    return io;
}

static void
build_consensus(struct member *member, const struct consensus_options *given,
                struct consensus_environment *environment)
{
    environment->host = ground_host(member->id);
    environment->transport = network_transport(member->id);
    environment->io = member->discarded ? NULL : open_log(member, environment->host);
    member->consensus = consensus_build(given, environment);
    member->consensus->shim.abstains = member->abstains && !options.rules->abstainer_votes;
}

/* Starts a member, with the same steps as consensus_open() and the real server's node_run(). */
static void
begin_life(void *context)
{
    struct member *member = context;
    struct store_options store_options = {.directory = media_directory(member->id),
                                          .cluster_id = "simulated",
                                          .shards = QO_SHARDS_DEFAULT};
    struct consensus_options consensus_options = {
        .level = upgrade_is_pending(member->id) ? LEVEL_FLOOR - 1 : LEVEL_NEWEST,
        .log_bytes_max = options.hoarder == member->id ? 0 : options.log_bytes_max,
        .leads_last = (options.leads_last >> member->id & 1) != 0,
    };
    struct consensus_environment environment = {.rules = &options.rules->shim,
                                                .rounds_without = options.rules->rounds_without};
    member->server = server_make(member->id);
    member->engine = consensus_options.client = server_consensus_client(member->server);
    consensus_options.client.leadership = leadership;
    consensus_options.client.checkpoint = checkpoint;
    consensus_options.client.removed = node_removed;
    identity_of(member, &environment.identity);
    network_begin(member->id);
    install_fetched_state(media_directory(member->id), &environment.identity);
    build_consensus(member, &consensus_options, &environment);
    member->consensus->roster.reported = member->reported;
    member->store = store_open(&store_options);
    server_open(member->server, member->consensus, member->store);
    const struct applied_point *point = store_applied(member->store);
    truth_started(member->id, point);
    server_start(member->server);
    story_add(member->id, "starts: log %llu to %llu, term %llu, store at %llu",
              (unsigned long long)member_log_first(member->id),
              (unsigned long long)member_log_last(member->id), member->consensus->raft.current_term,
              (unsigned long long)point->index);
}

void
member_start(unsigned id)
{
    struct member *member = &members[id];
    QO_PRE(!member->up);
    member->up = true;
    member->end_expected = false;
    member->stopped_until_us = 0;
    member->checked_index = 0;
    member->consensus = NULL;
    member->server = NULL;
    member_run(id, begin_life, member);
}

void
member_crash(unsigned id, const char *why)
{
    struct member *member = &members[id];
    QO_PRE(member->up && running == 0);
    story_add(id, "ends: %s", why);
    story->counts.crashes++;
    disk_crash(&member->disk);
    member_install_crash(id);
    network_gone(id);
    media_crash(id);
    member->shadow.known = false;
    if (member->consensus != NULL) {
        member->reported = member->consensus->roster.reported;
    }
    member->up = false;
    member->life++;
    member->server = NULL;
}

unsigned
member_running(void)
{
    return running;
}

void
member_fatal(enum fatal_reason reason, const char *text)
{
    const struct member *member = &members[running];
    EXPECT((member->end_expected && reason == FATAL_STORAGE) ||
               (member->id == wrong_member() && reason == FATAL_DIGEST),
           "member %u ended itself (%d): %s", member->id, (int)reason, text);
    (void)snprintf(last_words, sizeof last_words, "%s", text);
    longjmp(escape, 1);
}

void
member_expect_end(unsigned id)
{
    members[id].end_expected = true;
}

void
member_set_deaths(uint32_t permille)
{
    deaths_permille = permille;
}

bool
member_is_to_die(unsigned id)
{
    QO_PRE(running == id);
    return chance_permille(deaths_permille);
}

void
member_die(const char *why)
{
    QO_PRE(running != 0);
    (void)snprintf(last_words, sizeof last_words, "%s", why);
    longjmp(escape, 1);
}

void
member_may_die(unsigned id)
{
    if (member_is_to_die(id)) {
        member_die("in the middle of something");
    }
}

/* -- Checks ------------------------------------------------------------------------------------ */

static void
check_committed(struct member *member)
{
    const struct raft *raft = &member->consensus->raft;
    while (member->checked_index < raft->commit_index) {
        uint64_t index = member->checked_index + 1;
        const struct raft_entry *entry = peek_entry(raft, index);
        EXPECT(entry != NULL || index <= raft->log.snapshot.last_index,
               "member %u reports entry %llu as committed, but does not have it", member->id,
               (unsigned long long)index);
        if (entry != NULL) {
            struct bytes bytes = entry->type == RAFT_COMMAND
                                     ? bytes_make(entry->buf.base, entry->buf.len)
                                     : BYTES_NONE;
            truth_committed(member->id, index, entry->term, bytes);
            roles_committed(index, entry);
        }
        member->checked_index = index;
    }
}

void
member_check_committed(unsigned id)
{
    check_committed(&members[id]);
}

/* Notices when a member that abstained because of a damaged log (member.h) votes again. From then
 * on, the simulator may damage its disk again. */
static void
check_abstention(struct member *member)
{
    const struct consensus *consensus = member->consensus;
    if (member->abstains && !consensus->without_log && !consensus->shim.abstains) {
        story_add(member->id, "no longer abstains");
        member->abstains = member->flipped = false;
    }
}

static void
check_member(struct member *member)
{
    const struct raft *raft = &member->consensus->raft;
    check_abstention(member);
    if (raft->state == RAFT_LEADER) {
        truth_leads(member->id, raft->current_term);
    }
    check_committed(member);
}

void
member_skip_turn(void)
{
    skips_turn = true;
}

void
member_run(unsigned id, event_fn run, void *context)
{
    QO_PRE(running == 0 && members[id].up);
    running = id;
    skips_turn = false;
    if (setjmp(escape) == 0) {
        run(context);
        if (!skips_turn) {
            server_turn(members[running].server);
        }
        check_member(&members[running]);
        running = 0;
    } else {
        unsigned ended = running;
        running = 0;
        member_crash(ended, last_words);
    }
}

/* -- Parts ------------------------------------------------------------------------------------- */

struct disk *
member_disk(unsigned id)
{
    return &members[id].disk;
}

bool
member_has_room(unsigned id)
{
    return !members[id].disk.full;
}

struct consensus *
member_consensus(unsigned id)
{
    return members[id].consensus;
}

struct store *
member_store(unsigned id)
{
    return members[id].store;
}

bool
member_needs_rebuild(unsigned id)
{
    uint64_t common = members[id].lost ? 0 : truth_common(id);
    bool needs = members[id].lost;
    for (unsigned other = 1; other <= options.count && !needs; other++) {
        /* If the log of `other` begins directly after the entry `common`, then `other` must still
         * know the term of that entry. Otherwise member `id` cannot check that the next entry
         * continues its own log. */
        uint64_t first = member_log_first(other);
        needs =
            !members[other].lost && member_follows(other) &&
            (common + 1 < first || (common + 1 == first && member_log_term(other, common) == 0));
    }
    return needs;
}

/* -- Contents of disks ------------------------------------------------------------------------- */

/* Opens a copy of the member's log. */
static struct log *
open_copy(const struct member *member, struct disk *copy)
{
    struct log_failure failure;
    disk_copy(copy, &member->disk);
    const struct log_options log_options = {.disk = &copy->table,
                                            .without = options.rules->log_without};
    return log_open(&log_options, &failure);
}

static void
look_at_disk(struct member *member)
{
    struct shadow *shadow = &member->shadow;
    struct disk copy;
    struct log *log = open_copy(member, &copy);
    mem_free(shadow->terms);
    *shadow = (struct shadow){.known = true, .first = 1};
    if (log != NULL) {
        const struct log_loaded *loaded = log_loaded(log);
        shadow->first = loaded->first_index;
        shadow->last = loaded->first_index + loaded->count - 1;
        shadow->terms = mem_alloc((loaded->count + 1) * sizeof shadow->terms[0]);
        for (size_t i = 0; i < loaded->count; i++) {
            shadow->terms[i] = loaded->entries[i].term;
        }
        log_free(log);
    }
    disk_free(&copy);
}

static const struct shadow *
shadow_of(unsigned id)
{
    if (!members[id].shadow.known) {
        look_at_disk(&members[id]);
    }
    return &members[id].shadow;
}

/* Returns whether the member's log is in memory. */
static bool
has_log(const struct member *member)
{
    return member->up && member->consensus != NULL && !member->consensus->without_log;
}

uint64_t
member_log_first(unsigned id)
{
    return has_log(&members[id]) ? peek_first_index(&members[id].consensus->raft)
                                 : shadow_of(id)->first;
}

uint64_t
member_log_last(unsigned id)
{
    return has_log(&members[id]) ? peek_last_index(&members[id].consensus->raft)
                                 : shadow_of(id)->last;
}

uint64_t
member_log_term(unsigned id, uint64_t index)
{
    if (has_log(&members[id])) {
        return peek_term(&members[id].consensus->raft, index);
    }
    const struct shadow *shadow = shadow_of(id);
    return index < shadow->first || index > shadow->last ? 0 : shadow->terms[index - shadow->first];
}

bool
member_disk_holds(unsigned id, uint64_t index, uint64_t term)
{
    struct disk copy;
    struct log *log = open_copy(&members[id], &copy);
    bool holds = true; /* If the log is damaged, nothing shows that the entry is missing. */
    if (log != NULL) {
        const struct log_loaded *loaded = log_loaded(log);
        uint64_t end = loaded->first_index + loaded->count;
        holds = index < loaded->first_index ||
                (index < end && loaded->entries[index - loaded->first_index].term == term);
        log_free(log);
    }
    disk_free(&copy);
    return holds;
}

bool
member_flip(unsigned id)
{
    struct member *member = &members[id];
    struct log_status status = {0};
    struct disk copy;
    QO_PRE(!member->up && !member->lost);
    struct log *log = open_copy(member, &copy);
    if (log != NULL) {
        log_status(log, &status);
        log_free(log);
    }
    disk_free(&copy);
    if (log == NULL || !disk_flip(&member->disk, status.mark == status.sequence)) {
        return false;
    }
    member->flipped = true;
    member->shadow.known = false;
    return true;
}

bool
member_flipped(unsigned id)
{
    return members[id].flipped;
}

bool
member_abstains(unsigned id)
{
    return members[id].abstains;
}

bool
member_lost(unsigned id)
{
    return members[id].lost;
}

/* Writes the leader's view of the other members to the story (story.h). */
static void
describe_progress(unsigned id, const struct raft *raft)
{
    static const char *const states[] = {"probe", "pipeline", "snapshot"};
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft_id other = raft->configuration.servers[i].id;
        const struct raft_progress *progress = peek_progress(raft, other);
        if (progress != NULL && other != id) {
            story_add(id, "sees member %llu: %s, has %llu, next is %llu", other,
                      states[progress->state], progress->match_index, progress->next_index);
        }
    }
}

void
member_describe(unsigned id)
{
    const struct member *member = &members[id];
    if (!member->up) {
        story_add(id, "down");
        return;
    }
    static const char *const states[] = {"unavailable", "follower", "candidate", "leader"};
    const struct raft *raft = &member->consensus->raft;
    story_add(id, "%s in term %llu, vote %llu; log to %llu, stored %llu, committed %llu%s",
              states[raft->state], raft->current_term, raft->voted_for,
              (unsigned long long)member_log_last(id), raft->last_stored, raft->commit_index,
              member->abstains ? "; abstains" : "");
    describe_progress(id, raft);
    story_add(id, "delivered %llu, executed %llu of %llu%s%s%s",
              (unsigned long long)member->consensus->delivered_index,
              (unsigned long long)store_applied(member->store)->index,
              (unsigned long long)truth_head(), member_needs_rebuild(id) ? ", needs a rebuild" : "",
              member->consensus->shim.writes_first != NULL ? ", writes wait" : "",
              member->consensus->shim.put.request != NULL ? ", a snapshot waits" : "");
}

bool
member_leads(unsigned id)
{
    return members[id].up && members[id].consensus != NULL &&
           members[id].consensus->raft.state == RAFT_LEADER;
}
