/* See search.h. Thread: main. */
#include "flows/explore/search.h"

#include <stdio.h>
#include <unistd.h>

#include "common/clock.h"
#include "flows/explore/choices.h"
#include "flows/explore/coverage.h"
#include "flows/explore/dependence.h"
#include "flows/explore/graph.h"
#include "flows/explore/lines.h"
#include "flows/explore/moments.h"
#include "flows/explore/traps.h"
#include "machine/outline.h"
#include "tools/json.h"

/* A search that reaches one of these limits continues elsewhere, and is not complete. */
enum {
    NEW_ORDERS_MAX = 256, /* The orders in a situation that the search has created. */
    /* Memory for each situation that the bound allows, or the default bound if that is higher. */
    SITUATION_BYTES_MAX = 7000,
};
#define CLOCK_US_MAX (REHEARSAL_BEGIN_US + 700 * FLOW_WAIT_US_MAX) /* Before the year 10000. */

enum { MILLISECOND_US = 1000, SECOND_US = 1000000 };
enum { MEMORY_CHECK_VISITS = 64, PROGRESS_CHECK_COMMANDS = 4096, PROGRESS_US = 500000 };

struct search {
    struct rehearsal *rehearsal;
    struct never_rules *rules;
    struct choices *choices;
    struct coverage coverage;
    struct moments moments;
    struct graph graph;
    struct arena arena; /* The situations and commands of the visits. */
    struct buf key;

    uint32_t bound;
    bool allows_traps;
    bool is_narrow;
    bool can_narrow; /* A step was tried that a narrow search omits. */
    json_t *ids;     /* The orders that get events. If the list is empty, all do. */
    const struct situation *start;
    struct buf names;   /* The name of each of these orders that has appeared, as struct bytes. */
    bool *has_appeared; /* For each of `ids`. */

    uint32_t current;    /* The visit whose steps are being tried. */
    int64_t now;         /* The time of the commands that are being tried. */
    uint32_t situations; /* The visits of the first search. */
    uint64_t commands;
    const char *limit; /* The first limit that was reached, or NULL. */
    uint32_t depth;    /* With a limit: all sequences of this many steps were tried. */
    json_t *undecided; /* An order that may be trapped, or NULL. */
    bool is_memory_full;
    int64_t progress_at; /* When to show the progress next; 0 without a terminal. */
    bool shows_progress;

    struct buf reason; /* Empty until the search fails. */
    json_t *flow;
    bool *has_orders;
    bool has_flow, has_trap;
};

/* -- Failures -------------------------------------------------------------------------------- */

/* Appends the step from the situation `before` to the flow. */
static void
write_step(struct search *search, const struct situation *before,
           const struct trial_command *command, const struct situation *after)
{
    if (command == NULL || after->now > before->now) {
        lines_add_wait(search->flow, after->now - before->now);
    }
    if (command != NULL) {
        lines_add_command(search->flow, command, after);
    }
}

/* Appends the steps from the start to a visit. */
static void
write_path(struct search *search, uint32_t last)
{
    const struct visit *visits = search->graph.visits;
    uint32_t *path = mem_alloc(search->graph.count * sizeof *path), count = 0;
    for (uint32_t at = last; at != 0; at = visits[at].parent) {
        path[count++] = at;
    }
    while (count > 0) {
        const struct visit *visit = &visits[path[--count]];
        write_step(search, visits[visit->parent].situation, visit->command, visit->situation);
    }
    search->has_flow = true;
    mem_free(path);
}

/* Checks the rules in a situation that follows the current one, by `command` or by waiting. */
static bool
check_rules(struct search *search, const struct trial_command *command,
            const struct situation *after)
{
    if (never_check_situation(search->rules, after)) {
        return true;
    }
    buf_append(&search->reason, search->rules->why.data, search->rules->why.size);
    if (!search->rules->is_invalid) {
        const struct situation *before = search->graph.visits[search->current].situation;
        write_path(search, search->current);
        if (after != before) {
            write_step(search, before, command, after);
        }
    }
    return false;
}

static void
report_refused_timeout(struct search *search, const struct situation_order *order, int64_t until,
                       const struct outcome *refusal)
{
    const struct machine *machine = order->definition->machine;
    buf_format(&search->reason, "the timeout of order %.*s in %.*s is refused: %.*s !! %s",
               BYTES_FORMAT(order->id), BYTES_FORMAT(machine_state_name(machine, order->state)),
               BYTES_FORMAT(machine_event_name(machine, refusal->of_event)),
               error_code(refusal->error));
    if (refusal->error == QO_INVALID_ATTRIBUTE) {
        buf_format(&search->reason, " {attribute: %.*s, why: %s}", BYTES_FORMAT(refusal->attribute),
                   machine_why_text(refusal->why));
    }
    write_path(search, search->current);
    lines_add_wait(search->flow, until - search->graph.visits[search->current].situation->now);
}

/* -- Visits ---------------------------------------------------------------------------------- */

static struct bytes
chosen_id(const struct search *search, size_t index)
{
    return bytes_text(json_string_value(json_array_get(search->ids, index)));
}

/* Reports whether the order gets events, and notes which of the ids have appeared. */
static bool
is_chosen(struct search *search, const struct situation_order *order)
{
    bool is_named = json_array_size(search->ids) == 0;
    for (size_t i = 0; i < json_array_size(search->ids); i++) {
        struct bytes id = chosen_id(search, i);
        if (situation_order_matches(order, id) &&
            (!order->is_generated || situation_find_name(search->start, id) == NULL)) {
            is_named = search->has_appeared[i] = true;
        }
    }
    return is_named;
}

static struct bytes
name_at(const struct search *search, uint32_t index)
{
    struct bytes name;
    memcpy(&name, search->names.data + index * sizeof name, sizeof name);
    return name;
}

static uint32_t
names_count(const struct search *search)
{
    return (uint32_t)(search->names.size / sizeof(struct bytes));
}

/* Notes the chosen orders that are not in the situation `before`, which may be NULL. */
static void
note_new_orders(struct search *search, const struct situation *before,
                const struct situation *after)
{
    for (uint32_t i = 0; i < after->orders_count; i++) {
        const struct situation_order *order = after->orders[i];
        search->has_orders[order->definition->number] = true;
        if ((before != NULL && situation_find_name(before, order->name) != NULL) ||
            !is_chosen(search, order)) {
            continue;
        }
        coverage_expect(&search->coverage, order->definition);
        uint32_t at = 0;
        while (at < names_count(search) && !bytes_equal(name_at(search, at), order->name)) {
            at++;
        }
        if (at == names_count(search)) {
            buf_append(&search->names, &order->name, sizeof order->name);
        }
    }
}

/* Notes that steps out of the current visit are missing. */
static void
reach_limit(struct search *search, const char *limit)
{
    struct visit *visits = search->graph.visits;
    visits[search->current].is_undecided = true;
    if (search->limit == NULL) {
        search->limit = limit;
        for (uint32_t at = search->current; at != 0; at = visits[at].parent) {
            search->depth++;
        }
    }
}

static struct digest
digest_situation(struct search *search, const struct situation *situation)
{
    struct digest digest =
        situation_digest(situation, choices_weights(search->choices), &search->key);
    (void)moments_next(&search->moments, situation, &search->key);
    return search->key.size > 0 ? hash_digest(digest, buf_bytes(&search->key)) : digest;
}

static void
check_memory(struct search *search)
{
    size_t situations = search->bound > FLOW_BOUND_DEFAULT ? search->bound : FLOW_BOUND_DEFAULT;
    search->is_memory_full = arena_capacity(&search->arena) + graph_bytes(&search->graph) >
                             situations * SITUATION_BYTES_MAX;
}

/* Returns the limit that a new visit of the situation would exceed, or NULL. */
static const char *
exceeded_limit(const struct search *search, const struct situation *situation)
{
    if (search->graph.count >= search->bound) {
        return "situations";
    }
    if (situation->orders_count > search->start->orders_count + NEW_ORDERS_MAX) {
        return "orders";
    }
    return search->is_memory_full ? "memory" : NULL;
}

static const struct trial_command *
keep_command(struct arena *arena, const struct trial_command *command)
{
    struct trial_command *kept = arena_alloc(arena, sizeof *kept);
    *kept = *command;
    kept->attributes = arena_copy(arena, command->attributes);
    kept->actor = arena_copy(arena, command->actor);
    return kept;
}

/* Adds the step from the current visit to `after`, by `command` or by waiting. Releases the memory
 * after `mark` unless the situation is new. Returns false if it breaks a rule. */
static bool
arrive(struct search *search, const struct trial_command *command, const struct situation *after,
       struct arena_mark mark)
{
    struct graph *graph = &search->graph;
    struct digest digest = digest_situation(search, after);
    uint32_t to = graph_find(graph, digest);
    const char *limit = to == GRAPH_NONE ? exceeded_limit(search, after) : NULL;
    bool is_new = to == GRAPH_NONE && limit == NULL;
    if (is_new) {
        const struct situation *before = graph->visits[search->current].situation;
        to = graph_add_visit(
            graph, (struct visit){.digest = digest,
                                  .situation = after,
                                  .command = command != NULL ? keep_command(&search->arena, command)
                                                             : NULL,
                                  .parent = search->current});
        if (after->orders_count > before->orders_count) {
            note_new_orders(search, before, after);
        }
        if (to % MEMORY_CHECK_VISITS == 0) {
            check_memory(search);
        }
    }
    if (limit != NULL) {
        reach_limit(search, limit);
    } else {
        graph_add_step(graph, search->current, to);
    }
    /* A situation without a new visit is checked too, because a rule can tell past times apart. */
    bool is_kept = check_rules(search, command, after);
    if (!is_new) {
        arena_rewind(&search->arena, mark);
    }
    return is_kept;
}

/* -- Steps ----------------------------------------------------------------------------------- */

static void
show_progress(struct search *search)
{
    if (search->progress_at != 0 && clock_monotonic_us() >= search->progress_at) {
        /* `stderr` is line-buffered, and would escape the control characters. */
        (void)dprintf(STDERR_FILENO, "\rexplore: %u situations found, %u searched\033[K",
                      search->graph.count, search->current);
        search->progress_at = clock_monotonic_us() + PROGRESS_US;
        search->shows_progress = true;
    }
}

static const struct situation *
execute(struct search *search, const struct situation *before, int64_t now,
        const struct trial_command *command, struct trial_result *result_out)
{
    const struct situation *after =
        situation_after(search->rehearsal, before, now, command, &search->arena, result_out);
    if (after != NULL) {
        coverage_add(&search->coverage, result_out);
    }
    if (++search->commands % PROGRESS_CHECK_COMMANDS == 0) {
        show_progress(search);
    }
    return after;
}

static bool
try_command(void *context, const struct trial_command *command)
{
    struct search *search = context;
    const struct situation *before = search->graph.visits[search->current].situation;
    const struct arena_mark mark = arena_mark(&search->arena);
    struct trial_result result;
    const struct situation *after = execute(search, before, search->now, command, &result);
    return after == NULL || arrive(search, command, after, mark);
}

/* Tries all commands at a time before the next timeout. */
static bool
try_commands(struct search *search, int64_t now)
{
    struct situation situation = *search->graph.visits[search->current].situation;
    situation.now = search->now = now;
    for (uint32_t i = 0; i < situation.orders_count && search->reason.size == 0; i++) {
        const struct situation_order *order = situation.orders[i];
        if (is_chosen(search, order) &&
            !choices_each(search->choices, &situation, order, try_command, search) &&
            search->reason.size == 0) {
            reach_limit(search, "values");
        }
    }
    return search->reason.size == 0;
}

/* Tries all commands just before `until`. Whole seconds keep the printed flows readable. */
static bool
try_slow_clients(struct search *search, int64_t until)
{
    struct visit *visit = &search->graph.visits[search->current];
    const struct situation *situation = visit->situation;
    int64_t late = until - ((until - situation->now) % SECOND_US == 0 ? SECOND_US : MILLISECOND_US);
    if (late <= situation->now) {
        return true;
    }
    if (search->is_narrow) {
        visit->is_undecided = true;
        return true;
    }
    search->can_narrow = true;
    return try_commands(search, late);
}

/* Waits as the line `wait` does: all timeouts that are due by then fire. */
static bool
try_waiting(struct search *search, int64_t until)
{
    const struct situation *situation = search->graph.visits[search->current].situation;
    const struct arena_mark mark = arena_mark(&search->arena);
    for (const struct situation_order *due = situation_next_due(situation);
         due != NULL && due->deadline <= until; due = situation_next_due(situation)) {
        struct trial_result result;
        situation = execute(search, situation, due->deadline,
                            &(struct trial_command){.id = due->id}, &result);
        if (situation == NULL) {
            report_refused_timeout(search, due, until, &result.refusal);
            return false;
        }
        if (!check_rules(search, NULL, situation)) {
            return false;
        }
    }
    struct situation *after = arena_alloc(&search->arena, sizeof *after);
    *after = *situation;
    after->now = until;
    return arrive(search, NULL, after, mark);
}

/* Tries all steps out of the current visit. Returns false if the search has failed. */
static bool
try_steps(struct search *search)
{
    struct visit *visit = &search->graph.visits[search->current];
    const struct situation *situation = visit->situation;
    visit->is_undecided = moments_may_miss(&search->moments, situation);
    if (!try_commands(search, situation->now)) {
        return false;
    }
    const struct situation_order *due = situation_next_due(situation);
    int64_t wait = moments_next(&search->moments, situation, &search->key);
    if (due == NULL && wait == 0) {
        return true;
    }
    if (due != NULL && (wait == 0 || due->deadline - situation->now < wait)) {
        wait = due->deadline - situation->now;
    }
    if (wait > CLOCK_US_MAX - situation->now) {
        reach_limit(search, "time");
        return true;
    }
    const int64_t until = situation->now + lines_round_wait(wait);
    return try_waiting(search, until) && try_slow_clients(search, until);
}

/* Returns false if the search has failed before it had tried every visit. */
static bool
visit_all(struct search *search)
{
    struct graph *graph = &search->graph;
    struct digest digest = digest_situation(search, search->start);
    (void)graph_add_visit(graph, (struct visit){.digest = digest, .situation = search->start});
    note_new_orders(search, NULL, search->start);
    if (!check_rules(search, NULL, search->start)) {
        return false;
    }
    for (; search->current < graph->count; search->current++) {
        if (search->current % MEMORY_CHECK_VISITS == 0 && !search->is_memory_full) {
            check_memory(search);
        }
        if (search->is_memory_full) {
            reach_limit(search, "memory");
        } else if (!try_steps(search)) {
            return false;
        }
        graph_end_steps(graph, search->current);
    }
    return true;
}

/* -- After the last visit -------------------------------------------------------------------- */

static struct bytes
state_of_order(const struct situation_order *order)
{
    return machine_state_name(order->definition->machine, order->state);
}

static void
check_traps(struct search *search)
{
    if (search->allows_traps) {
        return;
    }
    const struct traps traps =
        traps_find(&search->graph, (const void *)search->names.data, names_count(search));
    const struct situation_order *order = traps.certain.order, *suspect = traps.suspected.order;
    if (order != NULL) {
        buf_format(&search->reason, "order %.*s is trapped: from %.*s, no sequence ends it",
                   BYTES_FORMAT(order->id), BYTES_FORMAT(state_of_order(order)));
        write_path(search, traps.certain.visit);
        search->has_trap = true;
    } else if (suspect != NULL && search->undecided == NULL) {
        search->undecided = json_object();
        json_set(search->undecided, "order", json_bytes(suspect->id));
        json_set(search->undecided, "state", json_bytes(state_of_order(suspect)));
    }
}

/* Returns advice for a word after `explore` that is not the id of an order. */
static const char *
advice_for_word(const char *word)
{
    if (strstr(word, "allow") != NULL || strstr(word, "traps") != NULL) {
        return "; did you mean `allow-traps`?";
    }
    return word[0] >= '0' && word[0] <= '9'
               ? "; a bound must be the first word and have only digits, as in `explore 100000`"
               : "";
}

static bool
check_ids(struct search *search)
{
    for (size_t i = 0; i < json_array_size(search->ids); i++) {
        if (!search->has_appeared[i]) {
            never_explain_absence(&search->reason, chosen_id(search, i), search->limit != NULL);
            buf_format(&search->reason, "%s",
                       advice_for_word(json_string_value(json_array_get(search->ids, i))));
            return false;
        }
    }
    if (!never_check_orders(search->rules, search->limit != NULL)) {
        buf_append(&search->reason, search->rules->why.data, search->rules->why.size);
        return false;
    }
    if (search->start->orders_count == 0) {
        buf_format(&search->reason,
                   "this flow has no order to explore; create one before `explore`, "
                   "and begin every line between them with `#>`");
        return false;
    }
    return true;
}

/* Runs the search, and the narrow one if that may get further. Returns the result of the last
 * visit_all(), or false if an id is wrong. */
static bool
run_searches(struct search *search)
{
    const struct arena_mark mark = arena_mark(&search->arena);
    bool has_tried_all = visit_all(search);
    search->situations = search->graph.count;
    if (has_tried_all && search->graph.count == search->bound && search->limit != NULL &&
        (choices_ignore_sums(search->choices) || search->can_narrow)) {
        check_traps(search);
        if (search->has_trap) {
            return true;
        }
        graph_free(&search->graph);
        buf_clear(&search->names);
        arena_rewind(&search->arena, mark);
        search->graph = (struct graph){.count = 0};
        search->current = 0;
        search->is_narrow = true;
        has_tried_all = visit_all(search);
    }
    if (!has_tried_all || !check_ids(search)) {
        return false;
    }
    check_traps(search);
    return true;
}

static json_t *
json_of_search(const struct search *search, bool has_tried_all)
{
    json_t *result = json_object();
    json_t *dependence = dependence_on_date(search->rehearsal, search->start, search->rules);
    json_set(result, "situations", json_natural(search->situations));
    json_set(result, "commands", json_natural(search->commands));
    json_set(result, "complete",
             json_boolean(has_tried_all && search->limit == NULL && search->undecided == NULL &&
                          dependence == NULL));
    if (dependence != NULL) {
        json_set(result, "depends_on_date", dependence);
    }
    if (search->limit != NULL) {
        json_set(result, "limit", json_text(search->limit));
        json_set(result, "depth", json_natural(search->depth));
    }
    if (search->undecided != NULL && search->reason.size == 0) {
        json_set(result, "undecided", json_incref(search->undecided));
    }
    json_set(result, "tried", choices_tried(search->choices));
    if (search->reason.size == 0 || search->has_trap) {
        json_set(result, "never_accepted", coverage_unused(&search->coverage));
    }
    if (search->reason.size == 0) {
        json_set(result, "rules_on_now", never_on_now(search->rules));
        json_set(result, "refused_effects", coverage_refused(&search->coverage));
        return result;
    }
    json_set(result, "reason", json_bytes(buf_bytes(&search->reason)));
    if (search->has_flow) {
        json_set(result, "flow", json_incref(search->flow));
    }
    return result;
}

json_t *
search_run(struct rehearsal *rehearsal, const struct flow_step *step, struct never_rules *rules,
           const struct samples *samples, json_t *flow, bool *has_orders)
{
    struct search search = {
        .rehearsal = rehearsal,
        .rules = rules,
        .bound = (uint32_t)step->number,
        .allows_traps = json_is_true(json_object_get(step->params, "allow_traps")),
        .ids = json_object_get(step->params, "ids"),
        .progress_at = isatty(STDERR_FILENO) == 1 ? clock_monotonic_us() + PROGRESS_US : 0,
        .flow = flow};
    search.has_orders = has_orders;
    search.has_appeared = arena_zalloc(&search.arena, json_array_size(search.ids) * sizeof(bool));
    search.start = situation_read(rehearsal, &search.arena);
    search.choices = choices_open(rehearsal, search.start, samples, rules);
    search.moments = (struct moments){.rules = rules, .start = search.start};
    bool has_tried_all = run_searches(&search);
    if (search.shows_progress) {
        (void)dprintf(STDERR_FILENO, "\r\033[K");
    }
    json_t *result = json_of_search(&search, has_tried_all);
    choices_close(search.choices);
    coverage_free(&search.coverage);
    moments_free(&search.moments);
    json_decref(search.undecided);
    graph_free(&search.graph);
    arena_free(&search.arena);
    buf_free(&search.key);
    buf_free(&search.names);
    buf_free(&search.reason);
    return result;
}
