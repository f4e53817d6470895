/* Causes the random faults of a run, which is the simulation of one seed. The climate is the set of
 * random parameters of the run. See weather.h. Thread: the simulator has only one. */
#include "faults/weather.h"

#include <limits.h>

#include "checks/truth.h"
#include "clients.h"
#include "common/limits.h"
#include "consensus/consensus.h"
#include "events.h"
#include "faults/changes.h"
#include "faults/jumps.h"
#include "faults/network.h"
#include "ground.h"
#include "media/media.h"
#include "member.h"
#include "server.h"
#include "story.h"

enum {
    LOOK_US = 20000, /* Interval of restart_members() and look_for_one(). */
    /* A log with a limit below this size counts as small. Only members with small logs take
     * snapshots. */
    SMALL_LOG = 1 << 30,
};

static struct climate climate;
static bool mended;
static unsigned left_down;
static bool coming[MEMBERS_MAX + 1]; /* The member's next start is planned. */

/* Chooses how many entries may be proposed but not yet executed. In some clusters with small logs,
 * also chooses one member whose log has no limit (`hoarder`), because an operator could configure a
 * member that way. */
static void
draw_limits(struct members_options *members)
{
    bool small = members->log_bytes_max < SMALL_LOG;
    members->hoarder =
        small && chance_permille(400) ? 1 + (unsigned)chance_below(members->count) : 0;
    if (members->hoarder != 0) {
        members->segment_bytes *= 4; /* So that its log fits in SIM_FILES_MAX files. */
    }
    members->in_flight_max =
        chance_permille(500) ? QO_ENTRIES_IN_FLIGHT : (uint32_t)chance_between(40, 60);
}

static enum scene
draw_scene(const struct members_options *members)
{
    bool small = members->log_bytes_max < SMALL_LOG;
    bool deep = members->in_flight_max > QO_ENTRIES_IN_FLIGHT;
    const struct {
        enum scene scene;
        bool fits;
        /* How many of 1,000 runs have this scene (scenes.h), if it fits the cluster. */
        unsigned runs;
    } scenes[] = {
        {SCENE_HANG, true, 30},
        {SCENE_STREAM, true, 100},
        {SCENE_UNHEARD, small, 300},
        {SCENE_RESTARTS, members->voters_count == 3, 100},
        {SCENE_BACKLOG, deep && !small, 30},
        {SCENE_TERMS, members->voters_count == 3, 100},
        {SCENE_TURNS, members->voters_count == 5, 300},
        {SCENE_DEPOSED, deep && !small, 40},
    };
    uint64_t at = chance_below(1000);
    for (size_t i = 0; i < sizeof scenes / sizeof scenes[0]; i++) {
        if (at < scenes[i].runs) {
            return scenes[i].fits ? scenes[i].scene : SCENE_NONE;
        }
        at -= scenes[i].runs;
    }
    return SCENE_NONE;
}

/* Chooses the size limit of the logs. Some logs are so small that after a few writes they drop
 * entries that a follower still needs. */
static uint64_t
draw_log_bytes(void)
{
    if (!chance_permille(400)) {
        return SMALL_LOG;
    }
    return (uint64_t)(chance_permille(400) ? chance_between(4000, 16000)
                                           : chance_between(4000, 200000));
}

struct climate
weather_draw(unsigned members_count)
{
    static const unsigned sizes[] = {1, 3, 3, 3, 3, 5, 5};
    struct climate drawn = {
        .members = {.count = members_count != 0
                                 ? members_count
                                 : sizes[chance_below(sizeof sizes / sizeof sizes[0])],
                    .log_bytes_max = draw_log_bytes(),
                    .queue_max = chance_permille(300) ? (uint32_t)chance_between(2, 12) : 4096},
        .clients_count = (unsigned)chance_between(4, CLIENTS_MAX),
        .think_us = chance_between(20000, 250000),
        .faults_us = chance_between(12000000, 30000000),
        .gap_us = chance_between(100000, 3000000),
        .delay_us = chance_between(200, 8000),
        /* With slow disks, many waiting entries are merged into one write. */
        .sync_us = chance_permille(700) ? chance_between(200, 8000) : chance_between(8000, 60000),
        .deaths_permille = chance_permille(500) ? (uint32_t)chance_below(80) : 0,
        .flush_permille = (uint32_t)chance_between(1, 100),
        .clocks_jump = chance_permille(500),
    };
    struct members_options *members = &drawn.members;
    members->first_count = members->count;
    members->voters_count = members->count == 5 && chance_permille(500) ? 3 : members->count;
    bool small = members->log_bytes_max < SMALL_LOG;
    members->segment_bytes = UINT32_C(1)
                             << (small ? chance_between(17, 18) : chance_between(18, 19));
    /* Each write uses at least a whole block, so a log takes much more disk space than its limit.
     * The segments must be large enough for the log to fit in SIM_FILES_MAX files. */
    while (small && members->segment_bytes < members->log_bytes_max / 2) {
        members->segment_bytes *= 2;
    }
    members->keep_bytes = chance_permille(500) ? 0 : (uint64_t)chance_between(0, 1 << 20);
    for (unsigned fault = 0; fault < 32; fault++) {
        drawn.kinds |= chance_permille(650) ? UINT32_C(1) << fault : 0;
    }
    draw_limits(members);
    drawn.scene = draw_scene(members);
    return drawn;
}

void
weather_draw_changes(struct climate *drawn)
{
    drawn->members.count += (unsigned)chance_between(0, 2);
    drawn->changes_us = chance_between(100000, 3000000);
    drawn->scene = SCENE_NONE; /* Scenes need a constant set of members. */
}

/* -- Faults ------------------------------------------------------------------------------------ */

static void
mend_network(void)
{
    for (unsigned from = 1; from <= MEMBERS_MAX; from++) {
        for (unsigned to = 1; to <= MEMBERS_MAX; to++) {
            ways[from][to] = (struct way){.delay_us_min = climate.delay_us / 4,
                                          .delay_us_max = climate.delay_us};
        }
    }
}

static void
mend_disk(unsigned id)
{
    member_disk(id)->sync_us_min = climate.sync_us / 4;
    member_disk(id)->sync_us_max = climate.sync_us;
    member_disk(id)->fails = false;
    member_disk(id)->full = false;
}

static unsigned
someone(void)
{
    return 1 + (unsigned)chance_below(members_count());
}

/* Returns a member that considers itself the leader, or a random member if there is none. */
static unsigned
some_leader(void)
{
    unsigned id = someone();
    for (unsigned n = 0; n < members_count() && !member_leads(id); n++) {
        id = id % members_count() + 1;
    }
    return id;
}

static void
cut_member(unsigned id, bool in, bool out)
{
    for (unsigned other = 1; other <= members_count(); other++) {
        ways[id][other].cut = ways[id][other].cut || out;
        ways[other][id].cut = ways[other][id].cut || in;
    }
}

static void
split_network(unsigned id)
{
    (void)id;
    uint32_t side = (uint32_t)chance_below(UINT64_C(1) << members_count());
    for (unsigned from = 1; from <= members_count(); from++) {
        for (unsigned to = 1; to <= members_count(); to++) {
            bool apart = ((side >> (from - 1)) & 1) != ((side >> (to - 1)) & 1);
            ways[from][to].cut = ways[from][to].cut || apart;
        }
    }
    story_add(0, "the members are split, sides %x", side);
}

static void
cut_way(unsigned id)
{
    unsigned other = someone();
    ways[id][other].cut = true;
    story_add(0, "nothing gets from %u to %u", id, other);
}

static void
isolate(unsigned id)
{
    cut_member(id, true, true);
    story_add(0, "%u is cut off", id);
}

static void
isolate_one_way(unsigned id)
{
    bool in = chance_permille(500);
    cut_member(id, in, !in);
    story_add(0, "nothing gets %s %u", in ? "to" : "from", id);
}

static void
lose_messages(unsigned id)
{
    unsigned other = someone();
    ways[id][other].loss_permille = (uint32_t)chance_between(10, 600);
    story_add(0, "%u of 1000 messages from %u to %u are lost", ways[id][other].loss_permille, id,
              other);
}

static void
repeat_messages(unsigned id)
{
    unsigned other = someone();
    ways[id][other].repeat_permille = (uint32_t)chance_between(10, 600);
    story_add(0, "%u of 1000 messages from %u to %u arrive twice", ways[id][other].repeat_permille,
              id, other);
}

static void
delay_messages(unsigned id)
{
    unsigned other = someone();
    ways[id][other].delay_us_min = climate.delay_us / 4;
    ways[id][other].delay_us_max = chance_between(10000, 1500000);
    story_add(0, "messages from %u to %u take up to %lld us", id, other,
              (long long)ways[id][other].delay_us_max);
}

/*
 * The state of the fault "lingering leader": the other members elect a new leader, and the old one
 * does not notice. The old leader can still reach only a few members, its friends, and these are
 * cut off from all others. The others may get a hint: a false report that the old leader's process
 * has ended. Sometimes the old leader still receives old answers from the others, because some
 * links to it are slow. At other times it is deaf: it receives nothing from the others until it is
 * connected again, first to one of them and then to all. In the meantime some clients read only
 * from the old leader (clients_part()).
 */
static struct {
    bool planned; /* The fault is planned or in progress. */
    unsigned id;
    uint32_t friends; /* A bit mask of member ids. */
    bool deaf;        /* The old leader receives no messages from members other than its friends. */
} lingers;

static bool
is_friend(unsigned id)
{
    return (lingers.friends >> id & 1) != 0;
}

static void
set_linger_cuts(bool apart)
{
    for (unsigned from = 1; from <= members_count(); from++) {
        for (unsigned to = 1; to <= members_count(); to++) {
            bool near = from == lingers.id || is_friend(from);
            bool far = to != lingers.id && !is_friend(to);
            if (near && far) {
                ways[from][to].cut = apart;
                ways[to][from].cut = apart && (lingers.deaf || from != lingers.id);
            }
        }
    }
}

static void connect_to_all(void *context);

/* Connects the old leader first to a follower of the new one. The old leader may be asking for the
 * confirmations that a linearizable read needs (rounds.h). The follower can then answer before the
 * old leader learns of the new one. */
static void
connect_to_one(void *context)
{
    (void)context;
    unsigned other = someone();
    for (unsigned n = 0; n < members_count() && (other == lingers.id || member_leads(other)); n++) {
        other = other % members_count() + 1;
    }
    if (!mended) {
        story_add(lingers.id, "is connected to %u again", other);
        ways[lingers.id][other].cut = false;
        ways[other][lingers.id].cut = false;
    }
    event_plan(chance_between(1, 300000), 0, connect_to_all, NULL);
}

static void
connect_to_all(void *context)
{
    (void)context;
    if (!mended) {
        story_add(lingers.id, "is connected to all again");
        set_linger_cuts(false);
    }
    lingers.planned = false;
}

static void
cut_off_lingerer(void *context)
{
    (void)context;
    /* If the other members get a hint that the leader has ended, they start an election
     * immediately. Otherwise they start it after an election timeout. The old leader steps down
     * after about two election timeouts. */
    bool hint = chance_permille(750);
    int64_t us = hint ? chance_between(100000, lingers.deaf ? 600000 : 1000000)
                      : chance_between(800000, 1600000);
    if (!mended) {
        story_add(lingers.id, "can reach only its friends %x%s", lingers.friends,
                  lingers.deaf ? ", and receives nothing from the others" : "");
        set_linger_cuts(true);
        for (unsigned other = 1; hint && other <= members_count(); other++) {
            if (other != lingers.id && !is_friend(other)) {
                network_hint(other, lingers.id);
            }
        }
        clients_part(lingers.id, us);
    }
    event_plan(us, 0, lingers.deaf ? connect_to_one : connect_to_all, NULL);
}

static unsigned
count_voters(void)
{
    unsigned voters = 0;
    for (unsigned id = 1; id <= members_count(); id++) {
        voters += member_votes(id);
    }
    return voters;
}

/* Returns how many voters can be friends of the old leader while the others can still elect a new
 * one, or UINT_MAX if they cannot elect one at all. */
static unsigned
spare_voters(unsigned id)
{
    unsigned others_up = 0;
    for (unsigned other = 1; other <= members_count(); other++) {
        others_up += other != id && member_votes(other) && member_up(other);
    }
    unsigned majority = count_voters() / 2 + 1;
    return others_up < majority ? UINT_MAX : others_up - majority;
}

static void
begin_to_linger(unsigned id, unsigned friends_max)
{
    unsigned friends = 0;
    lingers.id = id;
    lingers.friends = 0;
    lingers.deaf = chance_permille(400);
    mend_network(); /* The others must be able to elect a leader. */
    for (unsigned other = 1; other <= members_count(); other++) {
        if (other != id && !lingers.deaf && chance_permille(750)) {
            /* The delay must be less than an election timeout, or the leader would step down. */
            ways[other][id].delay_us_min = chance_between(100000, 450000);
            ways[other][id].delay_us_max = ways[other][id].delay_us_min + chance_between(0, 300000);
        }
        bool near = other != id && chance_permille(member_votes(other) ? 300 : 850);
        if (near && (!member_votes(other) || friends < friends_max)) {
            lingers.friends |= UINT32_C(1) << other;
            friends += member_votes(other);
        }
    }
    event_plan(chance_between(1, 400000), 0, cut_off_lingerer, NULL);
    story_add(id, "lingers%s", lingers.deaf ? "" : ": some links to it are slow");
}

/* Waits for a leader that the other voters can replace without its vote. */
static void
look_for_one(void *context)
{
    (void)context;
    unsigned id = some_leader();
    unsigned spare = spare_voters(id);
    if (mended) {
        lingers.planned = false;
    } else if (member_leads(id) && spare != UINT_MAX) {
        begin_to_linger(id, spare);
    } else {
        event_plan(LOOK_US, 0, look_for_one, NULL);
    }
}

static void
linger(unsigned id)
{
    (void)id;
    if (!lingers.planned && count_voters() > 1) {
        lingers.planned = true;
        event_plan(1, 0, look_for_one, NULL);
    }
}

static void
mend_all_ways(unsigned id)
{
    (void)id;
    mend_network();
    story_add(0, "the network is mended");
}

static void
crash_if_up(unsigned id)
{
    if (member_up(id)) {
        member_crash(id, "killed");
    }
}

static void
crash_all(unsigned id)
{
    (void)id;
    for (unsigned each = 1; each <= members_count(); each++) {
        crash_if_up(each);
    }
}

static void
stop_member(unsigned id)
{
    int64_t us = chance_between(20000, 3000000);
    member_stop(id, us);
    story_add(id, "is stopped for %lld us", (long long)us);
}

static void
jump_wall_clocks(unsigned id)
{
    if (climate.clocks_jump) {
        jumps_strike(id);
    }
}

static void
drift_clock(unsigned id)
{
    member_set_drift(id, (int32_t)chance_between(-500, 500));
}

static void
slow_disk(unsigned id)
{
    member_disk(id)->sync_us_min = chance_between(100, 20000);
    member_disk(id)->sync_us_max = chance_between(20000, 2000000);
    story_add(id, "its disk takes up to %lld us", (long long)member_disk(id)->sync_us_max);
}

static void
crash_during_write(void *context)
{
    const struct disk *disk = context;
    if (!mended) {
        crash_if_up(disk->id);
    }
}

/* Slows the disk down and crashes the member soon after, so that the crash is likely to hit a write
 * of many entries. */
static void
crash_with_slow_disk(unsigned id)
{
    slow_disk(id);
    event_plan(chance_between(50000, 1500000), 0, crash_during_write, member_disk(id));
}

static void
fail_disk(unsigned id)
{
    member_disk(id)->fails = true;
}

static void
make_room(void *context)
{
    struct disk *disk = context;
    disk->full = false;
}

static void
fill_disk(unsigned id)
{
    int64_t us = chance_between(100000, 8000000);
    member_disk(id)->full = true;
    event_plan(us, 0, make_room, member_disk(id));
    story_add(id, "its disk is full for %lld us", (long long)us);
}

/* Crashes the member and flips a bit in its log, unless that would damage more than a minority of
 * the voters. */
static void
flip_bit(unsigned id)
{
    unsigned flipped = member_votes(id);
    for (unsigned other = 1; other <= members_count(); other++) {
        flipped += other != id && member_votes(other) && member_flipped(other);
    }
    /* A member that waits to be added is spared, because without its log it would not know any
     * other member. */
    if (flipped <= (count_voters() - 1) / 2 && !member_lost(id) && !member_removed(id) &&
        member_follows(id)) {
        crash_if_up(id);
        (void)member_flip(id);
    }
}

/* Reports to a member that another one has ended, although it may be up. */
static void
send_false_hint(unsigned id)
{
    unsigned other = someone();
    if (other != id) {
        network_hint(id, other);
        story_add(id, "gets a hint that %u has ended", other);
    }
}

static void
slow_state(unsigned id)
{
    int64_t us = chance_permille(500) ? 0 : chance_between(1000, 100000);
    server_slow_state(id, us / 10, us);
}

static void
lose_requests(unsigned id)
{
    (void)id;
    clients_set_loss((uint32_t)chance_below(200));
}

/* Called when a transfer of the leadership has ended. Checks that the old leader reports the right
 * new leader. */
static void
transfer_finished(void *context, uint32_t leader_id, const char *why)
{
    struct consensus_status status;
    unsigned id = member_running();
    (void)context;
    consensus_status(member_consensus(id), &status);
    EXPECT(leader_id == 0 || leader_id == id || truth_leader(status.term) == leader_id,
           "member %u reports that %u leads term %llu, but %u leads it", id, leader_id,
           (unsigned long long)status.term, truth_leader(status.term));
    story_add(id, "%s: %u leads", why == NULL ? "has transferred its leadership" : why, leader_id);
    story->counts.transfers += why == NULL;
}

static void
begin_transfer(void *context)
{
    unsigned id = member_running(), to = chance_permille(300) ? 0 : someone();
    (void)context;
    if (consensus_transfer(member_consensus(id), to, transfer_finished, NULL) == QO_OK) {
        story_add(id, "begins to transfer its leadership to %u", to);
    }
}

static void
transfer_leadership(unsigned id)
{
    if (member_up(id)) {
        event_plan(1, id, begin_transfer, NULL);
    }
}

static const struct {
    void (*strike)(unsigned id);
    bool at_leader;
} faults[] = {
    {cut_way, false},
    {isolate, false},
    {isolate, true},
    {split_network, false},
    {isolate_one_way, true},
    {isolate_one_way, false},
    {lose_messages, false},
    {repeat_messages, false},
    {delay_messages, false},
    {crash_if_up, false},
    {crash_if_up, true},
    {crash_all, false},
    {stop_member, false},
    {stop_member, true},
    {jump_wall_clocks, false},
    {drift_clock, false},
    {slow_disk, false},
    {slow_disk, true},
    {fail_disk, false},
    {slow_state, false},
    {lose_requests, false},
    {mend_all_ways, false},
    {linger, true},
    {linger, true},
    {fill_disk, false},
    {fill_disk, true},
    {flip_bit, false},
    {flip_bit, true},
    {crash_with_slow_disk, false},
    {crash_with_slow_disk, true},
    {send_false_hint, false},
    {transfer_leadership, true},
    {transfer_leadership, true},
};
enum { FAULTS = sizeof faults / sizeof faults[0] };

static void
strike_next(void *context)
{
    (void)context;
    if (mended) {
        return;
    }
    unsigned fault = (unsigned)chance_below(FAULTS);
    /* There are more faults than bits in the mask, so some share a bit. */
    if (faults[fault].strike == mend_all_ways || (climate.kinds >> (fault % 32) & 1) != 0) {
        faults[fault].strike(faults[fault].at_leader ? some_leader() : someone());
    }
    event_plan(chance_between(1000, climate.gap_us), 0, strike_next, NULL);
}

/* -- Restarts ---------------------------------------------------------------------------------- */

static void
restart_member(void *context)
{
    bool *mark = context;
    unsigned id = (unsigned)(mark - coming);
    *mark = false;
    if (!member_up(id) && !weather_stays_down(id)) {
        mend_disk(id);
        member_start(id);
    }
}

static void
restart_members(void *context)
{
    (void)context;
    for (unsigned id = 1; id <= members_count(); id++) {
        if (!member_up(id) && !coming[id] && !weather_stays_down(id)) {
            coming[id] = true;
            event_plan(mended ? chance_between(1000, 300000) : chance_between(1000, 4000000), 0,
                       restart_member, &coming[id]);
        }
    }
    event_plan(LOOK_US, 0, restart_members, NULL);
}

void
weather_start(const struct climate *given)
{
    climate = *given;
    mend_network();
    media_set_flushes(climate.flush_permille);
    for (unsigned id = 1; id <= members_count(); id++) {
        mend_disk(id);
        member_set_drift(id, (int32_t)chance_between(-200, 200));
        member_start(id);
    }
    member_set_deaths(climate.deaths_permille);
    event_plan(chance_between(1000000, 3000000), 0, strike_next, NULL);
    event_plan(LOOK_US, 0, restart_members, NULL);
    if (climate.changes_us > 0) {
        changes_start(climate.changes_us);
    }
}

bool
weather_leave_down(unsigned id)
{
    if (left_down != 0) {
        return false;
    }
    left_down = id;
    if (member_up(id)) {
        member_crash(id, "for good");
    }
    return true;
}

void
weather_mend(void)
{
    bool someone_lags = false;
    mended = true;
    changes_stop();
    mend_network();
    member_set_deaths(0);
    clients_set_loss(0);
    if (climate.clocks_jump) {
        jumps_start_operator();
    }
    for (unsigned id = 1; id <= members_count(); id++) {
        mend_disk(id);
        server_slow_state(id, 0, 0);
        someone_lags = someone_lags || member_needs_rebuild(id) || member_flipped(id);
    }
    /* Sometimes leaves one member down for the rest of the run, but not if any member needs a
     * rebuild or has a damaged log. */
    if (members_count() >= 3 && climate.changes_us == 0 && !someone_lags && chance_permille(300)) {
        (void)weather_leave_down(someone());
    }
    story_add(0, "all faults are repaired%s",
              left_down != 0 ? " except for one member that stays down" : "");
}

bool
weather_all_up(void)
{
    bool up = true;
    for (unsigned id = 1; id <= members_count(); id++) {
        up = up && (member_up(id) || weather_stays_down(id));
    }
    return up;
}

bool
weather_stays_down(unsigned id)
{
    return id == left_down || member_lost(id) || member_removed(id);
}
