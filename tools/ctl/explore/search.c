/* See search.h. Thread: main. */
#include "explore/search.h"

#include <stdio.h>
#include <unistd.h>

#include "common/clock.h"
#include "explore/choices.h"
#include "explore/coverage.h"
#include "explore/graph.h"
#include "explore/lines.h"
#include "machine/outline.h"
#include "tools/json.h"
#include "tools/text.h"

/* A search that reaches one of these limits continues elsewhere, and is not complete. */
enum {
    NEW_ORDERS_MAX = 256, /* The orders in a situation that the search has created. */
    /* Memory for each situation that the bound allows, or the default bound if that is higher. */
    SITUATION_BYTES_MAX = 7000,
};
#define CLOCK_US_MAX (REHEARSAL_BEGIN_US + 700 * FLOW_WAIT_US_MAX) /* Before the year 10000. */

enum { MEMORY_CHECK_VISITS = 64, PROGRESS_CHECK_COMMANDS = 4096, PROGRESS_US = 500000 };

struct search {
    struct rehearsal *rehearsal;
    struct never_rules *rules;
    struct choices *choices;
    struct coverage coverage;
    struct graph graph;
    struct arena arena; /* The situations and commands of the visits. */
    struct buf key;

    uint32_t bound;
    json_t *ids; /* The orders that get events. If the list is empty, all do. */
    const struct situation *start;
    struct buf names;   /* The name of each of these orders that has appeared, as struct bytes. */
    bool *has_appeared; /* For each of `ids`. */

    uint32_t current; /* The visit whose steps are being tried. */
    uint64_t commands;
    const char *limit; /* The first limit that was reached, or NULL. */
    bool is_memory_full;
    int64_t progress_at; /* When to show the progress next; 0 without a terminal. */
    bool shows_progress;

    struct buf reason; /* Empty until the search fails. */
    json_t *flow;
    bool has_flow, has_trap;
};

/* -- Failures -------------------------------------------------------------------------------- */

/* Appends the step from the situation `before` to the flow. */
static void
write_step(struct search *search, const struct situation *before,
           const struct trial_command *command, const struct situation *after)
{
    if (command != NULL) {
        lines_add_command(search->flow, command, after);
    } else {
        lines_add_wait(search->flow, after->now - before->now);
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
    text_format(&search->reason, "the timeout of order %.*s in %.*s is refused: %.*s !! %s",
                BYTES_FORMAT(order->id), BYTES_FORMAT(machine_state_name(machine, order->state)),
                BYTES_FORMAT(machine_event_name(machine, refusal->of_event)),
                error_code(refusal->error));
    if (refusal->error == QO_INVALID_ATTRIBUTE) {
        text_format(&search->reason, " {attribute: %.*s, why: %s}",
                    BYTES_FORMAT(refusal->attribute), machine_why_text(refusal->why));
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

static bool
has_final_state(const struct machine *machine)
{
    bool has = false;
    for (uint16_t state = 0; state < machine_state_count(machine); state++) {
        has = has || machine_state_final(machine, state);
    }
    return has;
}

/* Notes the chosen orders that are not in the situation `before`, which may be NULL. */
static void
note_new_orders(struct search *search, const struct situation *before,
                const struct situation *after)
{
    for (uint32_t i = 0; i < after->orders_count; i++) {
        const struct situation_order *order = after->orders[i];
        if ((before != NULL && situation_find_name(before, order->name) != NULL) ||
            !is_chosen(search, order)) {
            continue;
        }
        coverage_expect(&search->coverage, order->definition);
        uint32_t at = 0;
        while (at < names_count(search) && !bytes_equal(name_at(search, at), order->name)) {
            at++;
        }
        if (at == names_count(search) && has_final_state(order->definition->machine)) {
            buf_append(&search->names, &order->name, sizeof order->name);
        }
    }
}

static void
reach_limit(struct search *search, const char *limit)
{
    search->graph.visits[search->current].is_undecided = true;
    search->limit = search->limit != NULL ? search->limit : limit;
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
    struct digest digest = situation_digest(after, choices_weights(search->choices), &search->key);
    uint32_t to = graph_find(graph, digest);
    const char *limit = to == GRAPH_NONE ? exceeded_limit(search, after) : NULL;
    if (limit != NULL) {
        reach_limit(search, limit);
        arena_rewind(&search->arena, mark);
        return true;
    }
    bool is_new = to == GRAPH_NONE;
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
    graph_add_step(graph, search->current, to);
    /* A known situation is checked too, because a rule can tell past times apart. */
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
    struct visit *visit = &search->graph.visits[search->current];
    const struct situation *before = visit->situation;
    const struct arena_mark mark = arena_mark(&search->arena);
    struct trial_result result;
    const struct situation *after = execute(search, before, before->now, command, &result);
    if (after != NULL) {
        return arrive(search, command, after, mark);
    }
    /* If an effect was refused by a condition on `now`, the command may succeed at another time. */
    const struct situation_order *other =
        result.refusal.order.data != NULL ? situation_find_id(before, result.refusal.order) : NULL;
    if (other != NULL && choices_clock(search->choices, other) != CHOICES_NO_CLOCK) {
        visit->is_undecided = true;
    }
    return true;
}

/* Waits for the next timeout as the line `wait` does: all timeouts that are due by then fire. */
static bool
try_waiting(struct search *search)
{
    const struct situation *situation = search->graph.visits[search->current].situation;
    const struct situation_order *due = situation_next_due(situation);
    if (due == NULL) {
        return true;
    }
    if (due->deadline > CLOCK_US_MAX) {
        reach_limit(search, "time");
        return true;
    }
    const struct arena_mark mark = arena_mark(&search->arena);
    const int64_t until = situation->now + lines_round_wait(due->deadline - situation->now);
    while (true) {
        struct trial_result result;
        situation = execute(search, situation, due->deadline,
                            &(struct trial_command){.id = due->id}, &result);
        if (situation == NULL) {
            report_refused_timeout(search, due, until, &result.refusal);
            return false;
        }
        due = situation_next_due(situation);
        if (due == NULL || due->deadline > until) {
            break;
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
    const struct situation *situation = search->graph.visits[search->current].situation;
    for (uint32_t i = 0; i < situation->orders_count && search->reason.size == 0; i++) {
        const struct situation_order *order = situation->orders[i];
        if (!is_chosen(search, order)) {
            continue;
        }
        if (choices_clock(search->choices, order) == CHOICES_SHARED_CLOCK) {
            search->graph.visits[search->current].is_undecided = true;
        }
        if (!choices_each(search->choices, situation, order, try_command, search) &&
            search->reason.size == 0) {
            reach_limit(search, "values");
        }
    }
    return search->reason.size == 0 && try_waiting(search);
}

/* Returns false if the search has failed before it had tried every visit. */
static bool
visit_all(struct search *search)
{
    struct graph *graph = &search->graph;
    struct digest digest =
        situation_digest(search->start, choices_weights(search->choices), &search->key);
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

static enum graph_role
role_of_order(void *context, uint32_t index, const struct situation *situation)
{
    const struct search *search = context;
    const struct situation_order *order = situation_find_name(situation, name_at(search, index));
    if (order == NULL) {
        return GRAPH_ABSENT;
    }
    bool may_end = machine_state_final(order->definition->machine, order->state) ||
                   choices_clock(search->choices, order) != CHOICES_NO_CLOCK;
    /* In another sequence, an order of another machine may get the same id. */
    return may_end || !has_final_state(order->definition->machine) ? GRAPH_EXIT : GRAPH_LIVE;
}

static void
check_traps(struct search *search)
{
    uint32_t index = 0;
    uint32_t trap =
        graph_find_trap(&search->graph, names_count(search), role_of_order, search, &index);
    if (trap != GRAPH_NONE) {
        const struct situation_order *order =
            situation_find_name(search->graph.visits[trap].situation, name_at(search, index));
        text_format(&search->reason, "order %.*s is trapped: from %.*s, no sequence ends it",
                    BYTES_FORMAT(order->id),
                    BYTES_FORMAT(machine_state_name(order->definition->machine, order->state)));
        write_path(search, trap);
        search->has_trap = true;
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
            text_format(&search->reason, "%s",
                        advice_for_word(json_string_value(json_array_get(search->ids, i))));
            return false;
        }
    }
    if (!never_check_orders(search->rules, search->limit != NULL)) {
        buf_append(&search->reason, search->rules->why.data, search->rules->why.size);
        return false;
    }
    if (search->start->orders_count == 0) {
        text_format(&search->reason,
                    "this flow has no order to explore; create one before `explore`, "
                    "and begin every line between them with `#>`");
        return false;
    }
    return true;
}

static json_t *
json_of_search(const struct search *search, bool has_tried_all)
{
    json_t *result = json_object();
    json_set(result, "situations", json_natural(search->graph.count));
    json_set(result, "commands", json_natural(search->commands));
    json_set(result, "complete", json_boolean(has_tried_all && search->limit == NULL));
    if (search->limit != NULL) {
        json_set(result, "limit", json_text(search->limit));
    }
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
           const struct samples *samples, json_t *flow)
{
    struct search search = {.rehearsal = rehearsal,
                            .rules = rules,
                            .bound = (uint32_t)step->number,
                            .ids = json_object_get(step->params, "ids"),
                            .progress_at =
                                isatty(STDERR_FILENO) == 1 ? clock_monotonic_us() + PROGRESS_US : 0,
                            .flow = flow};
    search.has_appeared = arena_zalloc(&search.arena, json_array_size(search.ids) * sizeof(bool));
    search.start = situation_read(rehearsal, &search.arena);
    search.choices = choices_open(rehearsal, search.start, samples, rules);
    bool has_tried_all = visit_all(&search) && check_ids(&search);
    if (has_tried_all && !json_is_true(json_object_get(step->params, "allow_traps"))) {
        check_traps(&search);
    }
    if (search.shows_progress) {
        (void)dprintf(STDERR_FILENO, "\r\033[K");
    }
    json_t *result = json_of_search(&search, has_tried_all);
    choices_close(search.choices);
    coverage_free(&search.coverage);
    graph_free(&search.graph);
    arena_free(&search.arena);
    buf_free(&search.key);
    buf_free(&search.names);
    buf_free(&search.reason);
    return result;
}
