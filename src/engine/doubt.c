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
    return doubt->last_level >= FEATURE_DAILY_ENTRY && time_us > doubt->last_time + CLOCK_GAP_US;
}

bool
doubt_read_time(struct engine *engine, int64_t *time_us_out)
{
    struct doubt *doubt = &engine->doubt;
    int64_t jump_us;
    if (!consensus_time(engine->consensus, time_us_out, &jump_us)) {
        return false;
    }
    bool is_doubtful = !is_exempt(engine) && (has_jumped(engine, *time_us_out, jump_us) ||
                                              follows_gap(doubt, *time_us_out));
    doubt->doubted_time = is_doubtful ? *time_us_out : 0;
    return !is_doubtful;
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
    doubt->last_time = time_us > doubt->last_time ? time_us : doubt->last_time;
    doubt->accepted_offset_us = time_us - uptime_us(engine);
    doubt->doubted_time = 0;
}

/* -- Its inputs -------------------------------------------------------------------------------- */

void
doubt_note_entry(struct engine *engine, const struct entry_header *header)
{
    struct doubt *doubt = &engine->doubt;
    doubt->last_time = header->time > doubt->last_time ? header->time : doubt->last_time;
    doubt->last_level = header->level > doubt->last_level ? header->level : doubt->last_level;
}

static void
watch_own_clock(struct engine *engine)
{
    struct clock_guard *guard = &engine->doubt.guard;
    /* In this sequence, a suspension between the two readings cannot look like a forward jump. */
    const int64_t wall_us = engine->host->wall_us(engine->host->context);
    const int64_t now_us = uptime_us(engine);
    /* An entry within the limit must not move the baseline, so that small steps add up. */
    if (engine->doubt.last_time - now_us > guard->baseline_us + CLOCK_JUMP_US) {
        guard->baseline_us = engine->doubt.last_time - now_us;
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
    engine->doubt = (struct doubt){.guard = clock_guard_make(wall_us, uptime_us(engine)),
                                   .last_time = engine->view.time,
                                   .last_level = engine->view.level};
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
                 (long long)(doubted_time - doubt->last_time) / 1000000,
                 "no order changes: correct the clocks, or run `quorderctl clock accept`");
    } else if (doubted_time == 0 && doubt->is_logged && engine->view.ready) {
        log_line(LOG_INFO, "time_trusted", "text=\"%s\"", "writes resume");
    }
    doubt->is_logged = doubted_time != 0;
    if (engine->view.ready && doubted_time == 0 && doubt->last_level >= FEATURE_DAILY_ENTRY &&
        !engine->disk_exhausted && writes_time(engine) >= doubt->last_time + DAY_US) {
        engine_write_nothing(engine);
    }
}
