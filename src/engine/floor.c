/* See floor.h. Thread: loop. */
#include "floor.h"

#include "common/limits.h"
#include "common/log.h"
#include "parts.h"

enum {
    /* Before the first warning: the members have reported their levels, and had time to elect. */
    PATIENCE_MS = 2 * QO_LEVEL_TELL_MS + 1000,
    REPORT_MS = 60000,
};

bool
engine_awaits_floor(const struct engine *engine)
{
    return engine->view.level < engine->options.floor && engine->view.index != 0;
}

static void
step_executed(struct engine *engine, bool executed)
{
    if (!executed && engine->view.ready) {
        floor_propose(engine);
    }
}

/* The step needs its own command, because one that also starts an epoch would give a restored
 * cluster a new lineage. */
void
floor_propose(struct engine *engine)
{
    /* The first command of a new cluster sets its level. */
    bool is_new = engine->view.epoch == 0 && !engine->identity->recovered;
    if (engine->view.level < engine->options.floor && !is_new) {
        const struct command command = {.kind = COMMAND_LEVEL, .level = engine->options.floor};
        writes_add_own(engine, &command, 1, step_executed);
    }
}

/* This includes an empty store, whose log may be from an older release. */
uint8_t
floor_lowest_peer_level(void *context)
{
    const struct engine *engine = context;
#if defined(QO_MUTANT_OLD_MEMBERS_VOTE)
    return 0;
#endif
    return engine->view.level < engine->options.floor ? engine->options.floor : 0;
}

static void
report_wait(const struct engine *engine, const struct consensus_status *status)
{
    for (uint32_t i = 0; i < status->members_count; i++) {
        uint32_t id = status->members[i].id;
        if (consensus_level_of(engine->consensus, id) < engine->options.floor) {
            log_line(LOG_WARN, "member_too_old", "member=%u text=\"%s\"", id,
                     "this member is ignored, because it is down or runs a release before 0.9.0: "
                     "start it with this release");
        }
    }
    log_line(LOG_WARN, "level_too_low", "cluster_level=%u needed=%u text=\"%s\"",
             engine->view.level, engine->options.floor,
             status->leader_id == 0
                 ? "this node serves no clients until a majority runs this release, which then "
                   "raises the level for good: upgrade the other members"
                 : "this node serves no clients yet: upgrade the other members, or run "
                   "`quorderctl cluster upgrade` on one with 0.9.0");
}

void
floor_tick(struct engine *engine)
{
    int64_t now_us = engine_now_us(engine);
    if (!engine_awaits_floor(engine) || now_us < engine->next_floor_report_us) {
        return;
    }
    struct consensus_status status;
    consensus_status(engine->consensus, &status);
    /* A leader with this release raises the level in a moment. And a member that replays an old log
     * may belong to a cluster that is above the floor. */
    bool is_passing =
        status.leader_id != 0 &&
        (consensus_level_of(engine->consensus, status.leader_id) > engine->options.floor ||
         status.leader_committed_index > engine_applied_index(engine) + QO_READY_BEHIND_ENTRIES);
    bool is_due = engine->next_floor_report_us != 0 && !is_passing;
    if (is_due) {
        report_wait(engine, &status);
    }
    engine->next_floor_report_us = now_us + (is_due ? REPORT_MS : PATIENCE_MS) * INT64_C(1000);
}
