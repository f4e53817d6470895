/* See doubt.h. Thread: loop. */
#include "doubt.h"

#include "common/level.h"
#include "common/log.h"
#include "parts.h"

#define DAY_US (INT64_C(86400) * 1000000)

static int64_t
uptime_us(const struct engine *engine)
{
    return engine->host->uptime_us(engine->host->context);
}

/* -- The rule ---------------------------------------------------------------------------------- */

/* The first entry of a new, restored or recovered cluster sets the time. */
static bool
is_exempt(const struct engine *engine)
{
    return engine->options.trusts_clocks || engine->view.epoch == 0;
}

static bool
has_jumped(struct engine *engine, int64_t time_us, int64_t jump_us)
{
    struct doubt *doubt = &engine->doubt;
    if (jump_us <= CLOCK_JUMP_US) {
        doubt->accepted_offset_us = 0;
        return false;
    }
    return doubt->accepted_offset_us == 0 ||
           time_us > uptime_us(engine) + doubt->accepted_offset_us + CLOCK_JUMP_US;
}

static bool
follows_gap(const struct doubt *doubt, int64_t time_us)
{
#if defined(QO_MUTANT_GAP_NOT_DOUBTED)
    return false;
#endif
    return doubt->last.level >= FEATURE_DAILY_ENTRY && time_us > doubt->last.time + CLOCK_GAP_US;
}

/* Reports whether the time has fallen back from a doubtful one, but only for lack of reports. */
static bool
seems_to_return(const struct doubt *doubt, int64_t time_us, int64_t ceiling_us)
{
    return doubt->doubted_time > doubt->last.time + CLOCK_JUMP_US &&
           doubt->doubted_time > time_us + CLOCK_JUMP_US && ceiling_us > time_us + CLOCK_JUMP_US;
}

bool
doubt_read_time(struct engine *engine, int64_t *time_us_out)
{
    struct doubt *doubt = &engine->doubt;
    struct time_details details;
    if (!consensus_time(engine->consensus, time_us_out, &details)) {
        return false;
    }
    const int64_t time_us = *time_us_out;
    if (!is_exempt(engine) &&
        (has_jumped(engine, time_us, details.jump_us) || follows_gap(doubt, time_us))) {
        doubt->doubted_time = time_us;
    } else {
        doubt->doubted_time =
            seems_to_return(doubt, time_us, details.ceiling_us) ? details.ceiling_us : 0;
    }
    return doubt->doubted_time == 0;
}

bool
doubt_lets_pass(const struct command *command)
{
    switch (command->kind) {
    case COMMAND_LEVEL:
    case COMMAND_MEMBER:
    case COMMAND_ACCESS:
    case COMMAND_FORGET:
    case COMMAND_PAUSE:
        return true;
    case COMMAND_KEEP:
        return command->keep->action != KEEP_REMOVE && command->keep->action != KEEP_FORGET;
    case COMMAND_GROUP:
#if defined(QO_MUTANT_ORDERS_CHANGE_IN_DOUBT)
        return true;
#endif
    case COMMAND_TIMER:
    case COMMAND_DEFINITION: /* An old time would skip the delay of a shorter `keep`. */
    case COMMAND_RESOURCE:
    case COMMAND_TAKE:
    case COMMAND_CONSUMER:
        break;
    }
    return false;
}

int64_t
engine_doubted_time(struct engine *engine)
{
    int64_t time_us;
    (void)doubt_read_time(engine, &time_us);
    return engine->view.ready ? engine->doubt.doubted_time : 0;
}

void
engine_accept_time(struct engine *engine, int64_t time_us)
{
    struct doubt *doubt = &engine->doubt;
    doubt->last.time = time_us > doubt->last.time ? time_us : doubt->last.time;
    doubt->accepted_offset_us = time_us - uptime_us(engine);
    doubt->doubted_time = 0;
}

/* -- Its inputs -------------------------------------------------------------------------------- */

static void
raise_mark(struct log_mark *mark, const struct entry_header *header)
{
    mark->time = header->time > mark->time ? header->time : mark->time;
    mark->level = header->level > mark->level ? header->level : mark->level;
}

void
doubt_note_proposal(struct engine *engine, const struct entry_header *header)
{
    raise_mark(&engine->doubt.last, header);
}

void
doubt_note_commit(struct engine *engine, const struct entry_header *header)
{
    raise_mark(&engine->doubt.committed, header);
    raise_mark(&engine->doubt.last, header);
}

void
doubt_leadership(struct engine *engine)
{
    engine->doubt.last = engine->doubt.committed;
    engine->doubt.accepted_offset_us = 0;
}

static void
watch_own_clock(struct engine *engine)
{
    struct clock_guard *guard = &engine->doubt.guard;
    /* In this sequence, a suspension between the two readings cannot look like a forward jump. */
    const int64_t wall_us = engine->host->wall_us(engine->host->context);
    const int64_t now_us = uptime_us(engine);
    /* An entry within the limit must not move the baseline, so that small steps add up. */
    if (engine->doubt.committed.time - now_us > guard->baseline_us + CLOCK_JUMP_US) {
        guard->baseline_us = engine->doubt.committed.time - now_us;
    }
    /* The baseline from a wrong boot would hide the next jump, so it follows a correction at once.
     */
    if (follows_gap(&engine->doubt, now_us + guard->baseline_us) &&
        wall_us - now_us < guard->baseline_us) {
        guard->baseline_us = wall_us - now_us;
    }
    if (clock_guard_update(guard, wall_us, now_us) == CLOCK_JUMP_IGNORED) {
        engine->counts.clock_jumps++;
        log_line(LOG_WARN, "clock_jumped", "ahead_s=%lld", (long long)guard->jump_us / 1000000);
    }
    consensus_set_clock_baseline(engine->consensus, guard->baseline_us);
}

void
doubt_open(struct engine *engine)
{
    const int64_t wall_us = engine->host->wall_us(engine->host->context);
    const struct log_mark mark = {engine->view.time, engine->view.level};
    engine->doubt = (struct doubt){
        .guard = clock_guard_make(wall_us, uptime_us(engine)), .committed = mark, .last = mark};
    engine->doubt.guard.is_strict = true;
    if (!engine->options.trusts_clocks) {
        watch_own_clock(engine);
    }
}

void
doubt_tick(struct engine *engine)
{
    struct doubt *doubt = &engine->doubt;
    if (engine->options.trusts_clocks) {
        return;
    }
    watch_own_clock(engine);
    const int64_t doubted_time = engine_doubted_time(engine);
    if (doubted_time != 0 && !doubt->is_logged) {
        log_line(LOG_WARN, "time_doubted", "gap_s=%lld text=\"%s\"",
                 (long long)(doubted_time - doubt->last.time) / 1000000,
                 "no order changes: correct the clocks, or run `quorderctl clock accept`");
    } else if (doubted_time == 0 && doubt->is_logged && engine->view.ready) {
        log_line(LOG_INFO, "time_trusted", "text=\"%s\"", "writes resume");
    }
    doubt->is_logged = doubted_time != 0;
    if (engine->view.ready && doubted_time == 0 && doubt->last.level >= FEATURE_DAILY_ENTRY &&
        !engine->disk_exhausted && writes_time(engine) >= doubt->last.time + DAY_US) {
        engine_write_nothing(engine);
    }
}
