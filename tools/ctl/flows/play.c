/* See play.h. Thread: main. */
#include "flows/play.h"

#include <stdio.h>

#include "flows/explore/lines.h"
#include "flows/explore/report.h"
#include "flows/explore/search.h"
#include "flows/former.h"
#include "flows/losses.h"
#include "tools/json.h"

struct playing {
    const char *path;
    const struct samples *samples;
    bool *has_orders;
    struct played *played;
    struct flow_run *run;
    struct never_rules rules;
    json_t *lines;   /* The lines so far, without `never` and `explore`. */
    uint32_t line;   /* The number of the line that is running. */
    json_t *losses;  /* The effects that this line has lost. */
    bool is_ok;      /* No line has failed. */
    bool is_broken;  /* A check of the rules has failed. */
    bool has_search; /* The line `explore` was read. */
};

/* Fails the flow. `flow` has the lines that show the failure, or is NULL. */
static void
add_failure(struct playing *playing, uint32_t line, struct bytes why, json_t *flow)
{
    json_t *failure = json_object();
    json_set(failure, "line", json_natural(line));
    json_set(failure, "why", json_bytes(why));
    json_add(playing->played->failures, failure);
    fprintf(stderr, "%s:%u: %.*s\n", playing->path, line, BYTES_FORMAT(why));
    if (flow != NULL) {
        json_set(failure, "flow", json_incref(flow));
        report_flow(flow);
    }
    playing->is_ok = false;
}

static void
add_failure_of_rule(struct playing *playing)
{
    const struct never_rules *rules = &playing->rules;
    add_failure(playing, rules->line, buf_bytes(&rules->why),
                rules->is_invalid ? NULL : playing->lines);
}

static bool
check_rules(void *context)
{
    struct playing *playing = context;
    playing->is_broken = playing->is_broken ||
                         !never_check_rehearsal(&playing->rules, flow_run_rehearsal(playing->run));
    return !playing->is_broken;
}

static void
count_loss(void *context, const struct lost_effect *lost)
{
    struct playing *playing = context;
    losses_add(playing->losses, playing->line, lost);
}

static void
report_losses(struct playing *playing)
{
    losses_print(playing->path, playing->losses);
    (void)json_array_extend(playing->played->lost_effects, playing->losses);
    (void)json_array_clear(playing->losses);
}

struct playing *
play_begin(struct flow_run *run, const char *path, const struct samples *samples, bool *has_orders,
           struct played *played)
{
    struct playing *playing = mem_alloc(sizeof *playing);
    *playing = (struct playing){.path = path,
                                .samples = samples,
                                .played = played,
                                .run = run,
                                .lines = json_array(),
                                .losses = json_array(),
                                .is_ok = true};
    playing->has_orders = has_orders;
    rehearsal_watch(flow_run_rehearsal(run), check_rules, playing);
    rehearsal_watch_losses(flow_run_rehearsal(run), count_loss, playing);
    played->flows++;
    return playing;
}

static void
note_definitions(struct playing *playing)
{
    struct arena arena = {0};
    const struct situation *situation = situation_read(flow_run_rehearsal(playing->run), &arena);
    for (uint32_t i = 0; i < situation->orders_count; i++) {
        playing->has_orders[situation->orders[i]->definition->number] = true;
    }
    arena_free(&arena);
}

static void
add_rule(struct playing *playing, const struct flow_step *step, uint32_t line)
{
    never_add(&playing->rules, step, line);
    /* The present situation is the result of an earlier line, so the rule does not apply to it. But
     * its orders count as having appeared. */
    if (!check_rules(playing) && playing->rules.is_invalid) {
        add_failure_of_rule(playing);
    }
    playing->is_broken = false;
    playing->rules.line = 0;
}

static void
run_step(struct playing *playing, const struct flow_step *step, uint32_t line, struct bytes text)
{
    struct rehearsal *rehearsal = flow_run_rehearsal(playing->run);
    const int64_t begin = rehearsal_now(rehearsal);
    struct buf why = {0};
    playing->line = line;
    if (step->kind == FLOW_WAIT || step->kind == FLOW_WAIT_UNTIL) {
        note_definitions(playing); /* `keep` may remove the orders. */
    }
    bool has_passed = flow_run_step(playing->run, step, &why);
    report_losses(playing);
    if (playing->is_broken) { /* A timeout has broken a rule, which has ended the wait. */
        lines_add_wait(playing->lines, rehearsal_now(rehearsal) - begin);
    } else {
        lines_add_text(playing->lines, text);
    }
    if (!has_passed) {
        former_explain(flow_run_machine(playing->run, step), text, &why);
        add_failure(playing, line, buf_bytes(&why), NULL);
    } else if (!check_rules(playing)) {
        add_failure_of_rule(playing);
    }
    buf_free(&why);
}

static void
run_search(struct playing *playing, const struct flow_step *step, uint32_t line)
{
    json_t *result = json_pack("{sI}", "line", (json_int_t)line);
    (void)json_object_update_new(result,
                                 search_run(flow_run_rehearsal(playing->run), step, &playing->rules,
                                            playing->samples, playing->lines, playing->has_orders));
    json_add(playing->played->explorations, result);
    const char *reason = json_string_value(json_object_get(result, "reason"));
    if (reason != NULL) {
        add_failure(playing, playing->rules.line != 0 ? playing->rules.line : line,
                    bytes_text(reason), json_object_get(result, "flow"));
        report_unaccepted(result);
    }
}

void
play_line(struct playing *playing, uint32_t line, struct bytes text)
{
    struct flow_step step;
    char error[FLOW_WHY_SIZE];
    if (!flow_read(text, &step, error)) {
        add_failure(playing, line, bytes_text(error), NULL);
        return;
    }
    if (step.kind != FLOW_NOTHING && playing->has_search) {
        add_failure(playing, line,
                    bytes_text("`explore` must be the last line of its flow; begin a new flow "
                               "after a line with only `#`"),
                    NULL);
    } else if (step.kind != FLOW_NOTHING && playing->is_ok) {
        if (step.kind == FLOW_NEVER) {
            add_rule(playing, &step, line);
        } else if (step.kind == FLOW_EXPLORE) {
            run_search(playing, &step, line);
        } else {
            run_step(playing, &step, line, text);
        }
        playing->played->lines += playing->is_ok ? 1 : 0;
    }
    playing->has_search = playing->has_search || step.kind == FLOW_EXPLORE;
    flow_free(&step);
}

void
play_end(struct playing *playing)
{
    if (playing == NULL) {
        return;
    }
    if (playing->is_ok && !never_check_orders(&playing->rules, false)) {
        add_failure_of_rule(playing);
    }
    note_definitions(playing);
    playing->played->passed += playing->is_ok ? 1 : 0;
    never_free(&playing->rules);
    json_decref(playing->lines);
    json_decref(playing->losses);
    flow_run_close(playing->run);
    mem_free(playing);
}
