/* The command `order undo`. Thread: main.
 *
 * Scarce stock must go to the oldest step, but the steps of one order must be undone from the
 * newest on. So the first pass runs from old to new, and defers each step that another one may
 * unblock. Further passes retry the deferred steps, until one achieves nothing. After
 * FORWARD_PASSES, they alternate their direction, which undoes a long chain in one pass.
 */
#include <inttypes.h>

#include "bulk/window.h"
#include "cli/failures.h"
#include "commands.h"
#include "common/assert.h"
#include "undo/ledger.h"
#include "undo/preflight.h"
#include "undo/spool.h"
#include "undo/summary.h"

enum { FORWARD_PASSES = 4, PASSES_MAX = 32, HISTORY_BYTES_MAX = 64 << 20 };

struct undo_run {
    struct ctl *ctl;
    int status;
    uint32_t pass;
    bool has_progress; /* This pass has undone a step. */
    bool has_manual_clock;
    struct feed_scan scan;
    struct lookahead lookahead;
    struct bitmap undone;           /* The first seqs of the steps that are undone. */
    struct spool retried, deferred; /* The input and the output of this pass. */
    struct arena arena;             /* Owns `chunk`. */
    struct step *chunk[CHUNK_EVENTS];
    struct timelines timelines;
    struct planner planner;
    struct ledger ledger;
    struct bulk_window window;
    struct undo_summary summary;
};

static void
keep_first_error(struct undo_run *run, int status)
{
    run->status = run->status != EXIT_OK ? run->status : status;
}

/* Reports whether find_missing_options() is running, which changes and counts nothing. */
static bool
is_searching(const struct undo_run *run)
{
    return run->planner.consents.assumes_all;
}

/* -- One step --------------------------------------------------------------------------------- */

static void
finish_plan(struct undo_run *run, const struct undo_plan *plan)
{
    if (plan->step->status == STEP_UNDONE && !is_searching(run)) {
        undo_summary_add_plan(&run->summary, plan);
    }
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct reversal *reversal = &plan->reversals[i];
        struct timeline *timeline = reversal->timeline;
        timeline->is_busy = false;
        if (plan->step->status == STEP_UNDONE) {
            lookahead_mark_undone(&run->lookahead, reversal->first->id, reversal->first->seq);
            lookahead_add_restored(&run->lookahead, reversal->target.machine,
                                   reversal->target.state,
                                   plan->step->events[plan->step->count - 1].seq);
            timeline->top = reversal->first_index + 1;
            timeline->attributes = reversal->target.attributes;
            timeline->version++;
            timeline->is_counted = true;
        }
    }
}

/* Skips the step, unless the refusal would apply to all steps. */
static void
skip_refused(const struct undo_plan *plan, const struct qo_failure *failure)
{
    const enum qo_code code = failure->code;
    const char *id =
        plan->reversals[failure->index < plan->count ? failure->index : 0].timeline->id;
    const char *subject = code == QO_CODE_NOT_UNIQUE ? failure->attribute : failure->resource;
    if (code == QO_CODE_INSUFFICIENT || code == QO_CODE_RESOURCE_TAKEN ||
        code == QO_CODE_NOT_UNIQUE) {
        ledger_defer(plan->step, code, id, subject != NULL ? subject : "a resource");
    } else if (code == QO_CODE_VERSION_CONFLICT) {
        (void)step_skip(plan->step, "moved_on", "'%s' has just changed", id);
    } else if (code == QO_CODE_NOT_FOUND) {
        (void)step_skip(plan->step, "removed", "'%s' has just been erased or removed", id);
    } else if (code == QO_CODE_INVALID_ATTRIBUTE || code == QO_CODE_REQUEST_ID_REUSED) {
        (void)step_skip(plan->step, qo_code_name(code), "the amendment of '%s' was refused", id);
    } else if (code == QO_CODE_BAD_REQUEST &&
               (failure->has_limit ||
                (failure->field != NULL && strcmp(failure->field, "operations") == 0))) {
        (void)step_skip(plan->step, "too_large", "its amendments exceed the limits of a batch");
    }
}

static void
finish_batch(void *context, void *item, const struct qo_result *result)
{
    struct undo_run *run = context;
    const struct undo_plan *plan = item;
    if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        plan->step->status = STEP_UNDONE;
    } else if (qo_result_outcome(result) != QO_OUTCOME_UNKNOWN) {
        skip_refused(plan, qo_result_failure(result));
    }
    if (plan->step->status == STEP_OPEN && run->status == EXIT_OK) {
        run->status = ctl_report_failure(run->ctl, qo_result_outcome(result),
                                         qo_result_failure(result), NULL);
    }
    finish_plan(run, plan);
}

static void
start_step(struct undo_run *run, struct step *step)
{
    for (uint32_t i = 0; i < step->count; i++) {
        const struct wire_event *event = &step->events[i];
        /* An undo in flight may change the order, or revert the cause of its refusal. */
        if (timelines_get(&run->timelines, event->id)->is_busy ||
            lookahead_find_refusal(&run->lookahead, event->id, step->events[step->count - 1].seq) !=
                NULL) {
            bulk_drain(&run->window);
        }
    }
    struct undo_plan *plan = undo_plan_step(&run->planner, step);
    keep_first_error(run, run->timelines.status);
    if (run->status != EXIT_OK) {
        step->status = STEP_OPEN;
    } else if (plan != NULL && (run->ctl->dry_run || is_searching(run))) {
        run->status = ledger_execute(&run->ledger, plan);
        finish_plan(run, plan);
    } else if (plan != NULL) {
        struct qo_request *request = undo_plan_request(plan, run->ctl->reason);
        for (uint32_t i = 0; i < plan->count; i++) {
            plan->reversals[i].timeline->is_busy = true;
        }
        bulk_send(&run->window, request, plan);
        qo_request_free(request);
    }
}

static void
finish_step(struct undo_run *run, const struct step *step)
{
    run->has_progress = run->has_progress || step->status == STEP_UNDONE;
    if (step->status == STEP_UNDONE || step->status == STEP_ALREADY_UNDONE) {
        bitmap_add(&run->undone, step->events->seq);
    }
    if (step->status == STEP_DEFERRED) {
        spool_add(&run->deferred, step);
    } else if (!is_searching(run)) {
        undo_summary_add_step(&run->summary, step);
    } else if (step->status == STEP_UNDONE) {
        /* The operator may add the missing options without another preview. */
        audience_add_undone(&run->summary.audience, step);
        shared_ids_add_undone(&run->summary.shared_ids, step);
    }
}

/* -- Chunks and passes ------------------------------------------------------------------------ */

/* Only a test node with --clock knows this method. The invalid parameter keeps its time unchanged.
 */
static bool
has_manual_clock(struct ctl *ctl)
{
    struct qo_request *request = qo_request_new("clock.advance", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "by_ms", "invalid");
    struct qo_result *result = bulk_call(ctl, request);
    const bool is_known = qo_result_code(result) == QO_CODE_BAD_REQUEST;
    qo_result_free(result);
    qo_request_free(request);
    return is_known;
}

static int
read_clock(struct ctl *ctl, bool is_manual, int64_t *now_out)
{
    struct qo_request request = {.method = QO_METHOD_PING};
    struct qo_result *result = bulk_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        const struct qo_ping *ping = qo_result_ping(result);
        *now_out = is_manual || ping->at_us > ping->clock_us ? ping->at_us : ping->clock_us;
    }
    qo_result_free(result);
    return status;
}

static struct step *
next_step(struct undo_run *run)
{
    if (run->pass > 0) {
        return spool_remove(&run->retried, run->pass >= FORWARD_PASSES, &run->arena);
    }
    const struct arena_mark mark = arena_mark(&run->arena);
    struct step *step = NULL;
    do {
        arena_rewind(&run->arena, mark);
        step = scan_next_step(&run->scan, &run->arena);
    } while (step != NULL && bitmap_has(&run->undone, step->events->seq));
    if (step != NULL && run->lookahead.feed.first_seq == 0) {
        lookahead_start(&run->lookahead, &run->scan, &run->planner.machines, step->events->seq);
    }
    return step;
}

static uint32_t
fill_chunk(struct undo_run *run)
{
    uint32_t count = 0;
    arena_reset(&run->arena);
    for (uint32_t events = 0; events < CHUNK_EVENTS; events += run->chunk[count++]->count) {
        run->chunk[count] = next_step(run);
        if (run->chunk[count] == NULL) {
            break;
        }
    }
    keep_first_error(run, run->retried.has_failed ? EXIT_ERROR : run->scan.status);
    return count;
}

/* Decides most steps without an actor, so that their orders and histories need not be read. */
static void
exclude_without_actor(struct undo_run *run, uint32_t first, uint32_t end)
{
    for (uint32_t i = first; i < end; i++) {
        struct step *step = run->chunk[i];
        if (step->has_no_actor && !lookahead_may_be_erased(&run->lookahead, step)) {
            step->status = STEP_WITHOUT_ACTOR;
        }
    }
}

static void
undo_chunk(struct undo_run *run, uint32_t count)
{
    for (uint32_t next = 0; next < count && run->status == EXIT_OK;) {
        run->status = lookahead_catch_up(&run->lookahead);
        if (run->status == EXIT_OK) {
            exclude_without_actor(run, next, count);
            run->status = timelines_load(&run->timelines, run->chunk + next, count - next);
        }
        if (run->status == EXIT_OK && (run->ctl->dry_run || is_searching(run))) {
            ledger_prefetch(&run->ledger, &run->planner, run->chunk + next, count - next);
        }
        if (run->status == EXIT_OK) {
            run->status = read_clock(run->ctl, run->has_manual_clock, &run->planner.now_us);
        }
        for (; next < count && run->status == EXIT_OK &&
               run->timelines.history_bytes < HISTORY_BYTES_MAX;
             next++) {
            if (run->chunk[next]->status == STEP_OPEN) {
                start_step(run, run->chunk[next]);
            }
        }
        bulk_drain(&run->window);
    }
    for (uint32_t i = 0; i < count; i++) {
        finish_step(run, run->chunk[i]);
    }
    keep_first_error(run, run->deferred.has_failed ? EXIT_ERROR : EXIT_OK);
}

/* Returns whether the pass has undone a step. */
static bool
run_pass(struct undo_run *run)
{
    run->has_progress = false;
    for (uint32_t count = 1; count > 0 && run->status == EXIT_OK;) {
        count = fill_chunk(run);
        undo_chunk(run, count);
        if (run->pass > 0) {
            bulk_progress(&run->scan.printed_us, "%" PRIu64 " steps left to retry",
                          run->retried.count + run->deferred.count);
        }
    }
    spool_close(&run->retried);
    run->retried = run->deferred;
    run->deferred = (struct spool){0};
    return run->has_progress;
}

static void
run_passes(struct undo_run *run)
{
    run->pass = 0;
    while (run->pass < PASSES_MAX && run_pass(run)) {
        run->pass++;
    }
}

/* A skipped step hides the options that the earlier steps of its orders need. So this makes a dry
 * run of all skipped steps, as if every option were given. */
static void
find_missing_options(struct undo_run *run)
{
    const enum ctl_format format = run->ctl->format;
    run->ctl->format = FORMAT_TABLE; /* A failure must not print a second JSON document. */
    run->planner.consents.assumes_all = true;
    scan_rewind(&run->scan, run->lookahead.feed.first_seq);
    run_passes(run);
    lookahead_report_unknown(&run->lookahead);
    run->ctl->format = format;
    if (run->status != EXIT_OK) {
        fprintf(stderr, "Warning: the list of missing options may be incomplete.\n");
    }
}

static void
undo_all(struct undo_run *run)
{
    run_passes(run);
    while (run->status == EXIT_OK && run->retried.count > 0) {
        arena_reset(&run->arena);
        struct step *step = spool_remove(&run->retried, false, &run->arena);
        if (step == NULL) {
            run->status = EXIT_ERROR;
        } else {
            step->status = STEP_SKIPPED;
            undo_summary_add_step(&run->summary, step);
        }
    }
    if (run->status == EXIT_OK && run->summary.undone > 0) {
        run->status = lookahead_catch_up(&run->lookahead); /* Reports late refusals. */
    }
    if (run->status == EXIT_OK) {
        lookahead_report_unknown(&run->lookahead);
        if (run->planner.consents.has_denied && run->summary.skips.count > 0) {
            find_missing_options(run);
        }
        const bool is_complete = !run->scan.is_truncated && !run->lookahead.has_warned;
        undo_summary_print(&run->summary, run->ctl, &run->planner.consents, is_complete);
        run->status = run->summary.skips.count == 0 && is_complete ? EXIT_OK : EXIT_ERROR;
    } else if (!run->ctl->dry_run) {
        fprintf(stderr,
                "Stopped after undoing %" PRIu64 " steps. It is safe to run the command again.\n",
                run->summary.undone);
    }
}

int
run_order_undo(struct ctl *ctl)
{
    struct undo_run *run = mem_zalloc(sizeof *run);
    run->ctl = run->timelines.ctl = run->ledger.ctl = run->window.ctl = ctl;
    run->window.finish = finish_batch;
    run->window.context = run;
    run->planner = (struct planner){.ctl = ctl,
                                    .scan = &run->scan,
                                    .ledger = &run->ledger,
                                    .lookahead = &run->lookahead,
                                    .consents = {.ctl = ctl},
                                    .timelines = &run->timelines,
                                    .machines = {.ctl = ctl}};
    run->status = undo_preflight(ctl, &run->planner.machines);
    if (run->status == EXIT_OK) {
        ctl->timeout_ms = bulk_deadline_ms(ctl); /* All lookups must outlast an election. */
        run->status = undo_summary_open(&run->summary, ctl)
                          ? scan_open(&run->scan, ctl, &run->summary.shared_ids)
                          : EXIT_USAGE;
    }
    if (run->status == EXIT_OK) {
        run->has_manual_clock = has_manual_clock(ctl);
        undo_all(run);
    }
    keep_first_error(run, undo_summary_close(&run->summary) ? EXIT_OK : EXIT_ERROR);

    const int status = run->status;
    scan_close(&run->scan);
    lookahead_free(&run->lookahead);
    bitmap_free(&run->undone);
    consents_free(&run->planner.consents);
    spool_close(&run->retried);
    timelines_free(&run->timelines);
    ledger_free(&run->ledger);
    machine_cache_free(&run->planner.machines);
    arena_free(&run->arena);
    mem_free(run);
    return status;
}
