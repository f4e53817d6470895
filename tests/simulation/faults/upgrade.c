/* See upgrade.h. */
#include "faults/upgrade.h"

#include "checks/roles.h"
#include "common/level.h"
#include "events.h"
#include "member.h"
#include "story.h"

static bool pending[MEMBERS_MAX + 1];
static bool is_started;

static void
upgrade_member(void *context)
{
    bool *mark = context;
    unsigned id = (unsigned)(mark - pending);
    *mark = false;
    story_add(id, "it gets the new release");
    if (member_up(id)) {
        member_crash(id, "killed for its upgrade");
    }
}

void
upgrade_start(int64_t within_us)
{
    is_started = true;
    for (unsigned id = 1; id <= members_count(); id++) {
        pending[id] = true;
        event_plan(chance_between(0, within_us), 0, upgrade_member, &pending[id]);
    }
}

bool
upgrade_is_pending(unsigned id)
{
    return pending[id];
}

void
upgrade_check_step(uint8_t from, uint8_t to)
{
    if (from >= LEVEL_FLOOR || to < LEVEL_FLOOR) {
        return;
    }
    unsigned voters = 0, upgraded = 0;
    for (unsigned id = 1; id <= members_count(); id++) {
        voters += member_votes(id);
        upgraded += member_votes(id) && !pending[id];
    }
    story->counts.floor_steps += is_started;
    /* After a change of members, other voters may have elected the leader. */
    EXPECT(upgraded > voters / 2 || roles_index() > 1,
           "the level has risen to the floor, although only %u of %u voters are upgraded", upgraded,
           voters);
}
