/* Scenes are scripted faults at the end of a simulation. scenes.h describes each of them by name:
 * stream, backlog, hang and so on. Thread: the simulator has only one. */
#include "faults/scenes.h"

#include "checks/acks.h"
#include "checks/truth.h"
#include "common/limits.h"
#include "events.h"
#include "faults/network.h"
#include "faults/weather.h"
#include "media/disk.h"
#include "member.h"
#include "raft/peek.h"
#include "state.h" /* Of consensus. */
#include "story.h"
#include "stream.h"

enum {
    LOOK_US = 50000,
    /* Scene `stream`: the delay of a message in one direction. A round trip is longer than the
     * interval between two writes, and shorter than an election timeout. */
    WAY_US_MIN = 175000,
    WAY_US_MAX = 200000,
    WRITES = 60,
    WRITES_EVERY_US_MIN = 140000,
    WRITES_EVERY_US_MAX = 200000,
    /* The longest time that a write may wait while the leader stays the same: ten round trips. */
    WRITE_US_MAX = 4000000,
    /* The longest time that a write may wait during and soon after an election. Over such slow
     * links an election can take seconds, because votes may be split. */
    UNSETTLED_WRITE_US_MAX = 20000000,
    /* Scene `backlog`: each write must be a separate entry, so only BACKLOG_OPEN writes are pending
     * at a time. With more, the server would put several writes into one entry. */
    BACKLOG = QO_APPEND_ENTRIES_MAX + 100,
    BACKLOG_EVERY_US = 1000,
    BACKLOG_OPEN = 32,
    BACKLOG_WRITE_US_MAX = 10000000,
    /* Scene `hang`: the time within which the member's process must exit. The two extra seconds
     * allow for drifting clocks and for the interval between ticks. */
    HANG_US_MAX = (QO_APPEND_STALL_MS_MAX + 2000) * 1000,
    /* How long the scene waits for the log to write to the hanging disk. */
    HANG_SEEN_US_MAX = 10000000,
    UNHEARD_US_MAX = 10000000,
    RESTARTS = 6,
    RESTART_EVERY_US = 800000,
    /* Scene `deposed`: writes go to the old leader until it accepts no more. The remaining writes
     * go to the new leader, one by one. */
    DEPOSED_WRITES = 250,
    DEPOSED_OPEN = 60,
    /* The time within which the old leader must catch up: twenty heartbeats. */
    DEPOSED_US_MAX = 1000000,
    /* Scene `turns`: one disk write is so slow that two elections can happen during it. */
    TURN_US_MAX = 6000000,
    SLOW_US_MIN = 10000000,
    SLOW_US_MAX = 16000000,
    /* For this time after the slow write, the member's disk remains slow enough that a write is
     * always pending. */
    BUSY_US = 3000000,
    BUSY_LOOKS = 20,
    BUSY_SYNC_US_MIN = 50000,
    BUSY_SYNC_US_MAX = 300000,
};

static void
run_for(int64_t us)
{
    int64_t end_us = events_now_us() + us;
    while (event_next(end_us)) {
    }
}

static bool
is_well(unsigned id)
{
    return member_up(id) && !weather_stays_down(id) && !member_needs_rebuild(id);
}

static unsigned
some_leader(void)
{
    unsigned id = members_count();
    while (id > 0 && !(member_leads(id) && is_well(id))) {
        id--;
    }
    return id;
}

/* Returns a healthy member other than `but`, or 0. */
static unsigned
someone_but(unsigned but)
{
    unsigned id = 1 + (unsigned)chance_below(members_count());
    for (unsigned n = 0; n < members_count() && (id == but || !is_well(id)); n++) {
        id = id % members_count() + 1;
    }
    return id == but || !is_well(id) ? 0 : id;
}

/* Returns whether the healthy voters other than member `id` are a majority. A member that abstains
 * (member.h) stores entries, but does not vote. If `id` is the leader, the other members must hold
 * an election, so an abstaining member does not count in that case. */
static bool
others_are_enough(unsigned id)
{
    unsigned well = 0, voters = 0;
    for (unsigned other = 1; other <= members_count(); other++) {
        bool counts = is_well(other) && !(member_leads(id) && member_abstains(other));
        voters += member_votes(other);
        well += member_votes(other) && other != id && counts;
    }
    return well > voters / 2;
}

/* -- Stream ------------------------------------------------------------------------------------ */

static void
set_all_ways(int64_t us_min, int64_t us_max)
{
    for (unsigned from = 1; from <= members_count(); from++) {
        for (unsigned to = 1; to <= members_count(); to++) {
            ways[from][to].delay_us_min = us_min;
            ways[from][to].delay_us_max = us_max;
        }
    }
}

static void
play_stream(void)
{
    struct way before = ways[1][1];
    if (some_leader() == 0) {
        return;
    }
    story_add(0, "links are slow, and writes do not wait for each other");
    set_all_ways(WAY_US_MIN, WAY_US_MAX);
    run_for(1000000);
    stream_start(WRITES, chance_between(WRITES_EVERY_US_MIN, WRITES_EVERY_US_MAX), WRITES);
    unsigned leader = some_leader();
    int64_t since_us = events_now_us();
    while (!stream_done()) {
        run_for(LOOK_US);
        /* A member that has come back only recently may depose the leader. */
        if (some_leader() != leader) {
            leader = some_leader();
            since_us = events_now_us();
        }
        bool settled = leader != 0 && events_now_us() - since_us > WRITE_US_MAX;
        EXPECT(
            stream_waiting_us() <= (settled ? WRITE_US_MAX : UNSETTLED_WRITE_US_MAX),
            "not live: a write has waited for %lld ms in a stream of writes, over links of %d ms",
            (long long)stream_waiting_us() / 1000, WAY_US_MAX / 1000);
    }
    set_all_ways(before.delay_us_min, before.delay_us_max);
}

/* -- Backlog ----------------------------------------------------------------------------------- */

static void
set_cut(unsigned id, bool is_cut)
{
    for (unsigned other = 1; other <= members_count(); other++) {
        ways[id][other].cut = ways[other][id].cut = is_cut;
    }
}

static void
play_backlog(void)
{
    unsigned leader = some_leader();
    unsigned id = leader == 0 ? 0 : someone_but(leader);
    if (id == 0 || !others_are_enough(id)) {
        return;
    }
    story_add(id, "is cut off for thousands of entries");
    set_cut(id, true);
    stream_start(BACKLOG, BACKLOG_EVERY_US, BACKLOG_OPEN);
    while (!stream_done()) {
        run_for(LOOK_US);
        EXPECT(stream_waiting_us() <= BACKLOG_WRITE_US_MAX,
               "not live: a write has waited for %lld ms while one member is cut off",
               (long long)stream_waiting_us() / 1000);
    }
    set_cut(id, false);
}

/* -- Hang -------------------------------------------------------------------------------------- */

static void
play_hang(void)
{
    unsigned leader = some_leader();
    unsigned id = chance_permille(300) ? leader : someone_but(leader);
    if (id == 0) {
        return;
    }
    struct disk *disk = member_disk(id);
    uint64_t life = member_life(id);
    int64_t begun_us = events_now_us();
    story_add(id, "its disk hangs");
    member_expect_end(id);
    disk->hangs = true;
    while (member_life(id) == life) {
        int64_t now_us = events_now_us();
        if (disk->hangs_since_us == 0 && now_us - begun_us > HANG_SEEN_US_MAX) {
            member_crash(id, "killed, because its log wrote nothing to the hanging disk");
            return;
        }
        EXPECT(disk->hangs_since_us == 0 || now_us - disk->hangs_since_us <= HANG_US_MAX,
               "member %u has not ended, though its disk has not answered for %lld s", id,
               (long long)(now_us - disk->hangs_since_us) / 1000000);
        run_for(LOOK_US);
    }
}

/* -- Terms ------------------------------------------------------------------------------------- */

/* Returns the voter with the lowest term, not counting member `id`. */
static unsigned
voter_with_lowest_term(unsigned id)
{
    unsigned least = 0;
    for (unsigned other = 1; other <= members_count(); other++) {
        bool counts = other != id && member_votes(other);
        if (counts && (least == 0 || member_consensus(other)->raft.current_term <
                                         member_consensus(least)->raft.current_term)) {
            least = other;
        }
    }
    return least;
}

static bool
all_voters_are_well(void)
{
    bool well = true;
    for (unsigned id = 1; id <= members_count(); id++) {
        well = well && (!member_votes(id) || is_well(id));
    }
    return well;
}

static void
play_terms(void)
{
    unsigned leader = some_leader();
    if (leader == 0 || !all_voters_are_well()) {
        return;
    }
    story_add(leader, "is cut off, and votes of the others are lost");
    network_lose_votes(true);
    set_cut(leader, true);
    run_for(chance_between(4000000, 8000000));
    unsigned ends = voter_with_lowest_term(leader);
    for (unsigned id = 1; id <= members_count(); id++) {
        if (id != leader && id != ends && member_votes(id) && member_up(id)) {
            member_crash(id, "killed, so that it starts a new election with a pre-vote");
        }
    }
    (void)weather_leave_down(ends);
    network_lose_votes(false);
    set_cut(leader, false);
    story_add(0, "votes arrive again");
}

/* -- Unheard ----------------------------------------------------------------------------------- */

/* Returns whether the leader's log still has the entry after the last one that `id` has
 * acknowledged. */
static bool
has_next_entry_for(unsigned leader, unsigned id)
{
    const struct raft_progress *progress = peek_progress(&member_consensus(leader)->raft, id);
    return progress != NULL && progress->match_index + 1 >= member_log_first(leader);
}

static void
play_unheard(void)
{
    unsigned leader = some_leader();
    unsigned id = leader == 0 ? 0 : someone_but(leader);
    if (id == 0 || !others_are_enough(id)) {
        return;
    }
    story_add(id, "can no longer reach the leader");
    ways[id][leader].loss_permille = 1000;
    int64_t end_us = events_now_us() + UNHEARD_US_MAX;
    while (events_now_us() < end_us && member_leads(leader) && has_next_entry_for(leader, id)) {
        run_for(LOOK_US);
    }
    story_add(id, "no longer receives messages from the leader either");
    ways[leader][id].loss_permille = 1000;
    run_for(chance_between(20000, 120000)); /* Less than an election timeout. */
    story_add(id, "is connected to the leader again");
    ways[id][leader].loss_permille = 0;
    ways[leader][id].loss_permille = 0;
}

/* -- Restarts ---------------------------------------------------------------------------------- */

/* Crashes member `id` and restarts it within milliseconds. The new process receives no messages
 * from the leader for the first 100 to 400 ms. */
static void
restart_member(unsigned id, unsigned leader)
{
    member_crash(id, "killed, and starts again immediately");
    ways[leader][id].cut = true;
    run_for(chance_between(1000, 15000));
    if (!member_up(id)) {
        member_start(id);
    }
    run_for(chance_between(100000, 400000));
    ways[leader][id].cut = false;
    run_for(RESTART_EVERY_US);
}

static void
play_restarts(void)
{
    unsigned leader = some_leader(), restarted = 1;
    while (restarted <= members_count() && (restarted == leader || !member_votes(restarted))) {
        restarted++;
    }
    unsigned apart = restarted + 1 == leader ? restarted + 2 : restarted + 1;
    if (leader == 0 || apart > members_count() || !member_votes(apart) || !is_well(restarted) ||
        !is_well(apart)) {
        return;
    }
    story_add(0, "%u and the leader are disconnected", apart);
    ways[leader][apart].cut = ways[apart][leader].cut = true;
    for (unsigned n = 0; n < RESTARTS && member_leads(leader) && is_well(restarted); n++) {
        restart_member(restarted, leader);
    }
    ways[leader][apart].cut = ways[apart][leader].cut = false;
}

/* -- Turns ------------------------------------------------------------------------------------- */

/* Cuts or repairs the links between this member and all others except `but`. */
static void
set_cut_but(unsigned id, unsigned but, bool is_cut)
{
    for (unsigned other = 1; other <= members_count(); other++) {
        if (other != but) {
            ways[id][other].cut = ways[other][id].cut = is_cut;
        }
    }
}

static uint64_t
term_of(unsigned id)
{
    return member_consensus(id)->raft.current_term;
}

/* Runs the simulation until a member leads a term above `term`, and returns that member. Returns 0
 * if this does not happen within TURN_US_MAX. */
static unsigned
leader_above(uint64_t term)
{
    int64_t end_us = events_now_us() + TURN_US_MAX;
    do {
        for (unsigned id = 1; id <= members_count(); id++) {
            if (member_leads(id) && term_of(id) > term) {
                return id;
            }
        }
    } while (event_next(end_us));
    return 0;
}

/* Runs the simulation until only member `id` has received the leader's newest entries. That is, its
 * log ends with an entry of the leader's term, and is longer than all other logs except the
 * leader's. Returns false if `leader` stops leading or TURN_US_MAX passes first. */
static bool
wait_for_sole_receiver(unsigned id, unsigned leader)
{
    int64_t end_us = events_now_us() + TURN_US_MAX;
    bool alone = false;
    while (!alone && member_leads(leader) && event_next(end_us)) {
        uint64_t last = member_log_last(id);
        alone = member_log_term(id, last) == term_of(leader);
        for (unsigned other = 1; other <= members_count() && alone; other++) {
            alone = other == id || other == leader || member_log_last(other) < last;
        }
    }
    return alone;
}

/* Waits until the disk is idle, then makes its next write take `us`. Later writes have the normal
 * speed. Returns whether the slow write has begun. */
static bool
begin_slow_write(struct disk *disk, int64_t us)
{
    int64_t end_us = events_now_us() + TURN_US_MAX;
    int64_t us_min = disk->sync_us_min, us_max = disk->sync_us_max;
    while (!disk_idle(disk) && event_next(end_us)) {
    }
    disk->sync_us_min = disk->sync_us_max = us;
    while (disk->sim.counts[LOG_LANE_APPEND] == 0 && event_next(end_us)) {
    }
    disk->sync_us_min = us_min;
    disk->sync_us_max = us_max;
    return disk->sim.counts[LOG_LANE_APPEND] > 0;
}

/* Moves the leadership from `first` to another member and back, while member `slow` is still
 * writing the entries of `first`. */
static void
take_turns(unsigned slow, unsigned first)
{
    set_cut_but(first, slow, true);
    if (wait_for_sole_receiver(slow, first)) {
        story_add(first, "can no longer reach %u either", slow);
        uint64_t term = term_of(first);
        set_cut(first, true);
        unsigned second = leader_above(term);
        if (second != 0) {
            story_add(second, "can reach only %u", slow);
            set_cut_but(second, slow, true);
            /* This returns at the latest when `second` no longer leads. */
            (void)wait_for_sole_receiver(slow, second);
            term = term_of(second);
            set_cut(second, true);
            set_cut_but(first, second, false);
            (void)leader_above(term);
            set_cut(second, false);
        }
    }
    set_cut(first, false);
}

static void
play_turns(void)
{
    unsigned first = some_leader();
    unsigned slow = first == 0 ? 0 : someone_but(first);
    if (slow == 0 || !all_voters_are_well()) {
        return;
    }
    struct disk *disk = member_disk(slow);
    int64_t us_min = disk->sync_us_min, us_max = disk->sync_us_max;
    int64_t us = chance_between(SLOW_US_MIN, SLOW_US_MAX);
    if (begin_slow_write(disk, us)) {
        int64_t end_us = events_now_us() + us;
        story_add(slow, "needs %lld us for a write, and is the only one that the leader can reach",
                  (long long)us);
        take_turns(slow, first);
        run_for(end_us - events_now_us());
    }
    disk->sync_us_min = BUSY_SYNC_US_MIN;
    disk->sync_us_max = BUSY_SYNC_US_MAX;
    acks_watch(slow, BUSY_LOOKS);
    run_for(BUSY_US);
    disk->sync_us_min = us_min;
    disk->sync_us_max = us_max;
}

/* -- Deposed ----------------------------------------------------------------------------------- */

static void
play_deposed(void)
{
    unsigned id = some_leader();
    if (id == 0 || !others_are_enough(id)) {
        return;
    }
    story_add(id, "is cut off, with writes that do not wait for each other");
    set_cut(id, true);
    stream_start(DEPOSED_WRITES, BACKLOG_EVERY_US, DEPOSED_OPEN);
    while (!stream_done()) {
        run_for(LOOK_US);
        EXPECT(stream_waiting_us() <= BACKLOG_WRITE_US_MAX,
               "not live: a write has waited for %lld ms while one member is cut off",
               (long long)stream_waiting_us() / 1000);
    }
    unsigned leader = some_leader();
    uint64_t head = truth_head(), term = leader == 0 ? 0 : term_of(leader);
    int64_t begun_us = events_now_us();
    set_cut(id, false);
    story_add(id, "is connected again");
    while (leader != 0 && member_leads(leader) && term_of(leader) == term && member_up(id) &&
           truth_common(id) < head) {
        EXPECT(events_now_us() - begun_us <= DEPOSED_US_MAX,
               "member %u returned %lld ms ago and has entries up to %llu of %llu", id,
               (long long)(events_now_us() - begun_us) / 1000, (unsigned long long)truth_common(id),
               (unsigned long long)head);
        run_for(LOOK_US);
    }
}

void
scenes_play_busy(enum scene scene)
{
    if (scene == SCENE_HANG) {
        play_hang();
    } else if (scene == SCENE_TERMS) {
        play_terms();
    } else if (scene == SCENE_UNHEARD) {
        play_unheard();
    } else if (scene == SCENE_TURNS) {
        play_turns();
    }
}

void
scenes_play_quiet(enum scene scene)
{
    if (scene == SCENE_STREAM) {
        play_stream();
    } else if (scene == SCENE_BACKLOG) {
        play_backlog();
    } else if (scene == SCENE_RESTARTS) {
        play_restarts();
    } else if (scene == SCENE_DEPOSED) {
        play_deposed();
    }
}
