/* A simulated operator who adds, removes, promotes and demotes members. See changes.h. Thread: the
 * simulator has only one. */
#include "faults/changes.h"

#include "checks/roles.h"
#include "checks/truth.h"
#include "common/assert.h"
#include "events.h"
#include "ground.h"
#include "member.h"
#include "state.h" /* src/consensus/state.h */
#include "story.h"

enum { GAP_US_MIN = 20000, VOTERS_MAX = 5 };

/* A change that the operator has requested. */
struct wish {
    unsigned leader, id;
    enum role role;
    /* The log index of the newest committed configuration at the time of the request. */
    uint64_t index;
    enum qo_error status;
    bool told; /* The operator has received the outcome. */
};

static int64_t gap_us;
static bool stopped;

/* -- Outcomes ---------------------------------------------------------------------------------- */

/* Compares the reported outcome of a change with the committed configuration. The simulator notices
 * a committed configuration only at the end of the event that reports the outcome, so this check
 * runs as a separate event after that one. In between, no other change can give the member the same
 * role. */
static void
check_outcome(void *context)
{
    const struct wish *wish = context;
    bool became = roles_became(wish->id, wish->role, wish->index);
    EXPECT(wish->status != QO_OK || became,
           "member %u reports that member %u has role %d, but this is not committed", wish->leader,
           wish->id, wish->role);
    EXPECT(wish->status != QO_UNAVAILABLE || !became,
           "member %u reports that role %d for member %u failed, but it is committed", wish->leader,
           wish->role, wish->id);
}

static void
change_finished(void *context, enum qo_error status)
{
    struct wish *wish = context;
    EXPECT(!wish->told, "member %u reports the outcome of a change twice", wish->leader);
    wish->told = true;
    wish->status = status;
    story->counts.changes += status == QO_OK;
    story_add(wish->leader, "role %d for member %u: %s", wish->role, wish->id, error_code(status));
    event_plan(0, 0, check_outcome, wish);
}

/* -- Choosing a change ------------------------------------------------------------------------- */

static bool
is_well(unsigned id)
{
    return !member_lost(id) && !member_flipped(id) && !member_needs_rebuild(id);
}

/* Returns whether healthy voters would still be a majority if member `id` had this role. */
static bool
keeps_healthy_majority(unsigned id, enum role role)
{
    unsigned voters = 0, well = 0;
    for (unsigned other = 1; other <= members_count(); other++) {
        bool votes = other == id ? role == ROLE_VOTER : member_votes(other);
        voters += votes;
        well += votes && is_well(other);
    }
    return voters > 0 && voters <= VOTERS_MAX && well > voters / 2;
}

/* Chooses another role for a member. Usually this is the next role in the sequence none, spare,
 * standby, voter; a voter usually becomes a standby. */
static enum role
draw_role(unsigned id)
{
    static const enum role up[] = {ROLE_SPARE, ROLE_STANDBY, ROLE_VOTER, ROLE_STANDBY};
    enum role now = roles_of(id);
    if (now == ROLE_SPARE && chance_permille(200)) {
        return ROLE_VOTER;
    }
    if (now != ROLE_NONE && chance_permille(150)) {
        return ROLE_NONE;
    }
    return up[now];
}

static enum qo_error
request_change(struct consensus *consensus, struct wish *wish)
{
    static const enum consensus_role roles[] = {
        [ROLE_SPARE] = CONSENSUS_SPARE,
        [ROLE_STANDBY] = CONSENSUS_STANDBY,
        [ROLE_VOTER] = CONSENSUS_VOTER,
    };
    if (wish->role == ROLE_NONE) {
        return consensus_remove(consensus, wish->id, change_finished, wish);
    }
    if (roles_of(wish->id) == ROLE_NONE) {
        return consensus_add(consensus, wish->id, ground_address(wish->id), change_finished, wish);
    }
    return consensus_assign(consensus, wish->id, roles[wish->role], change_finished, wish);
}

static void
request_on_leader(void *context)
{
    struct wish *wish = context;
    enum qo_error error = request_change(member_consensus(wish->leader), wish);
    if (error == QO_OK) {
        story_add(wish->leader, "receives a request for role %d for member %u", wish->role,
                  wish->id);
    }
}

static void
change_some_member(void *context)
{
    (void)context;
    if (stopped) {
        return;
    }
    unsigned leader = 1 + (unsigned)chance_below(members_count());
    unsigned id = 1 + (unsigned)chance_below(members_count());
    enum role role = draw_role(id);
    if (member_leads(leader) && member_stopped_until_us(leader) <= events_now_us() &&
        !roles_was_removed(id) && keeps_healthy_majority(id, role)) {
        /* The wish is never freed, because each seed runs in its own short process. */
        struct wish *wish = mem_zalloc(sizeof *wish);
        *wish = (struct wish){.leader = leader, .id = id, .role = role, .index = roles_index()};
        member_run(leader, request_on_leader, wish);
    }
    event_plan(chance_between(GAP_US_MIN, gap_us), 0, change_some_member, NULL);
}

void
changes_start(int64_t given_gap_us)
{
    gap_us = given_gap_us;
    event_plan(chance_between(500000, 2000000), 0, change_some_member, NULL);
}

void
changes_stop(void)
{
    stopped = true;
}
