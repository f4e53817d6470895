/* See timers.h. Thread: loop; run_scan() runs on a background thread. */
#include "timers.h"

#include "common/assert.h"
#include "common/limits.h"
#include "mechanism.h"
#include "parts.h"
#include "pauses.h"

struct timers {
    bool wants_scan;
    int64_t horizon;          /* See timers_allow(). */
    uint64_t reign;           /* Counts the changes of leadership. */
    uint64_t inherited_index; /* Index of the last entry that earlier leaders have proposed. */
    /* Where the next scan starts. Reset when the leadership changes. */
    struct deadline_place place;
    struct pauses pauses;

    /* `busy` is true during a scan, and until the timers that it has found are executed. The fields
     * below are valid during this time. */
    bool busy;
    uint64_t busy_reign;              /* The value of `reign` when the scan started. */
    struct deadline_place from, next; /* Where the scan starts, and where it has stopped. */
    int64_t until;                    /* Deadlines up to this time are due. */
    int64_t floor; /* No entry that is executed after the start of the scan has an earlier time. */
    uint64_t floor_index; /* Such entries have a higher index. */
    uint32_t epoch;       /* 0 until a recovered cluster has begun its new epoch. */
    bool resumed; /* A pause has ended. Earlier scans have passed the deadline of its order. */
    struct host_work work;
    struct arena arena; /* Memory of `rows`. */
    uint32_t rows_count;
    struct store_deadline rows[QO_TIMERS_PER_ENTRY_MAX];
    struct command commands[QO_TIMERS_PER_ENTRY_MAX];
};

struct timers *
timers_open(const struct engine_paused *paused)
{
    struct timers *timers = mem_zalloc(sizeof *timers);
    timers->pauses.orders = paused;
    return timers;
}

void
timers_leadership(struct engine *engine)
{
    struct timers *timers = engine->timers;
    timers->reign++;
    timers->inherited_index = consensus_delivered(engine->consensus);
    timers->place = (struct deadline_place){0};
    timers->wants_scan = false;
    timers->horizon = 0;
}

static bool
must_wait(const struct engine *engine)
{
#if defined(QO_MUTANT_PAUSE_IGNORED)
    return engine->disk_low;
#else
    return engine->view.timeouts_paused || engine->disk_low;
#endif
}

/* -- Scans ------------------------------------------------------------------------------------ */

static bool
is_repeat(const struct store_deadline *row, const struct store_deadline *before)
{
    return row->deadline == before->deadline && bytes_equal(row->id, before->id);
}

/* Removes repeated rows: if a timeout was restarted and got the same deadline, the store has two
 * rows for it. */
static void
drop_repeats(struct timers *timers)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < timers->rows_count; i++) {
        uint32_t at = kept;
        while (at > 0 && timers->rows[at - 1].deadline == timers->rows[i].deadline &&
               !is_repeat(&timers->rows[i], &timers->rows[at - 1])) {
            at--;
        }
        bool repeats = at > 0 && is_repeat(&timers->rows[i], &timers->rows[at - 1]);
        timers->rows[kept] = timers->rows[i];
        kept += repeats ? 0 : 1;
    }
    timers->rows_count = kept;
}

static void
run_scan(struct host_work *work)
{
    struct engine *engine = work->owner;
    struct timers *timers = engine->timers;
    arena_reset(&timers->arena);
    timers->resumed =
        timers->epoch != 0 && pauses_update(&timers->pauses, engine->store, timers->epoch);
    if (timers->resumed) {
        timers->from = (struct deadline_place){0};
    }
    timers->rows_count =
        store_scan_deadlines(engine->store, timers->from, timers->until, &timers->arena,
                             timers->rows, QO_TIMERS_PER_ENTRY_MAX, &timers->next);
    timers->rows_count = pauses_filter(&timers->pauses, timers->rows, timers->rows_count);
    drop_repeats(timers);
}

/* Sets where the next scan starts. This is normally the end of the last scan, since all timers up
 * to there have been executed. But the start is never later than `floor`: an entry that had not
 * been executed at the time of the scan may set a deadline as early as `floor`, and later scans
 * must find it (timers.h). */
static void
advance_place(struct timers *timers)
{
    if (timers->busy_reign == timers->reign) {
        const struct deadline_place floor = {timers->floor, timers->floor_index};
        timers->place = deadline_place_before(timers->next, floor) ? timers->next : floor;
    }
}

static void
timers_executed(struct engine *engine, bool executed)
{
    struct timers *timers = engine->timers;
#if !defined(QO_MUTANT_TIMER_TWICE)
    QO_ASSERT(timers->busy);
#endif
    timers->busy = false;
    engine->counts.timers_due = 0;
    if (executed) {
        for (uint32_t i = 0; i < timers->rows_count; i++) {
            histogram_add(&engine->counts.timers, &histogram_us,
                          engine->view.time - timers->rows[i].deadline);
        }
        advance_place(timers);
        timers->wants_scan = true; /* More may be due. */
    }
}

static void
scan_done(struct host_work *work)
{
    struct engine *engine = work->owner;
    struct timers *timers = engine->timers;
    QO_ASSERT(timers->busy);
    if (timers->resumed) {
        timers->place = timers->from;
    }
    uint32_t count = timers->rows_count;
    if (count == 0 || !engine->view.ready || timers->busy_reign != timers->reign ||
        must_wait(engine)) {
        timers->busy = false;
        if (count == 0) {
            advance_place(timers);
            /* Stale rows may have ended the scan early, and probes are slow under load. */
            timers->wants_scan |= timers->until != 0 && timers->next.deadline <= timers->until;
        }
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct store_deadline *row = &timers->rows[i];
        timers->commands[i] = (struct command){
            .kind = COMMAND_TIMER,
            .timer_id = row->id,
            .timer_entered_version = row->entered_version,
            .timer_deadline = row->deadline,
        };
    }
    engine->counts.timers_due = count;
    writes_add_own(engine, timers->commands, count, timers_executed);
#if defined(QO_MUTANT_TIMER_TWICE)
    timers->busy = false; /* The next scan finds them again. */
#endif
}

void
timers_tick(struct engine *engine)
{
    struct timers *timers = engine->timers;
    if (!engine->view.ready || engine_applied_index(engine) < timers->inherited_index ||
        timers->busy || !timers->wants_scan || must_wait(engine)) {
        return;
    }
    timers->busy = true;
    timers->busy_reign = timers->reign;
    timers->wants_scan = false;
    timers->from = timers->place;
    timers->epoch = engine->view.epoch;
    timers->floor = writes_time_floor(engine);
    /* A manual clock stays at `floor`, where stale rows could otherwise fill every scan. */
    timers->floor_index = engine->manual_clock != NULL ? engine->view.index : 0;
    timers->until = engine->manual_clock != NULL ? writes_time(engine) : timers->horizon;
    timers->work = (struct host_work){.run = run_scan, .done = scan_done, .owner = engine};
    engine->host->work(engine->host->context, &timers->work);
}

void
timers_allow(struct engine *engine, int64_t horizon)
{
    engine->timers->horizon = horizon;
    engine->timers->wants_scan = true;
    timers_tick(engine);
}

/* -- For the manual clock ---------------------------------------------------------------------- */

static bool
timers_are_busy(const struct engine *engine)
{
    return engine->timers->busy;
}

static void
scan_now(struct engine *engine)
{
    engine->timers->wants_scan = true;
    timers_tick(engine);
}

static int64_t
next_deadline(struct engine *engine, int64_t now, int64_t limit)
{
    struct timers *timers = engine->timers;
    const struct deadline_place end = {limit, 0};
    struct deadline_place place = timers->place;
    struct store_deadline row = {.deadline = limit};
    uint32_t count = 0;
    (void)now;
    while (count == 0 && !must_wait(engine) && deadline_place_before(place, end)) {
        count = store_scan_deadlines(engine->store, place, limit, &timers->arena, &row, 1, &place);
    }
    return row.deadline;
}

const struct mechanism timers_mechanism = {timers_are_busy, scan_now, next_deadline};
