/* Executes COMMAND_PAUSE (apply/entry.h), which pauses or resumes all timeouts, retention and
 * scheduled erasure. Only the leader's proposals depend on the pause. No result in the digest may,
 * because a restore or a recovery can begin a pause without a log entry. Thread: state. */
#include "cluster/cluster.h"
#include "state.h"

static void
set_pause(struct apply *apply, uint64_t term)
{
    apply->pause = term;
    store_put_pause(apply->store, term);
}

static bool
pause_begin(struct apply *apply)
{
    bool begins = apply->pause == 0;
    if (begins) {
        set_pause(apply, apply->entry_term);
    }
    return begins;
}

bool
pause_end(struct apply *apply)
{
    bool ends = apply->pause != 0 && apply->entry_term >= apply->pause;
    if (ends) {
        set_pause(apply, 0);
    }
    return ends;
}

void
pause_execute(struct apply *apply, uint32_t number, const struct command *command,
              struct command_result *result)
{
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    result->outcomes = outcome;
    result->outcomes_count = 1;
    outcome->changed = command->resumes ? pause_end(apply) : pause_begin(apply);
    trail_add(apply, number, 0, TRAIL_PAUSE, command->resumes);
}

bool
apply_is_paused(const struct apply *apply)
{
    return apply->pause != 0;
}
