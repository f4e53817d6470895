/* See moments.h. A *clock* is explained in machine/probe.h. Thread: main. */
#include "flows/explore/moments.h"

#include "machine/outline.h"

struct listed_clock {
    struct listed_clock *next;
    struct probe_clock clock;
};

struct moments_machine {
    struct moments_machine *next;
    const struct definition *definition;
    struct arena *arena;
    /* The clocks of all states, because an order may wait before it enters a state. The list ends
     * with those of the rules, which also apply to an order that has ended. */
    struct listed_clock *clocks, *rule_clocks;
    bool may_miss[QO_STATES_MAX];
    uint32_t way;      /* The way that is being examined. */
    struct bytes rule; /* The code of the rule that is being examined. */
};

void
moments_free(struct moments *moments)
{
    arena_free(&moments->arena);
}

static void
add_clock(void *context, struct probe_clock clock)
{
    struct moments_machine *known = context;
    struct listed_clock *one = known->clocks;
    while (one != NULL && !bytes_equal(one->clock.operands, clock.operands)) {
        one = one->next;
    }
    if (one == NULL && probe_clock_is_steady(clock)) {
        one = arena_alloc(known->arena, sizeof *one);
        *one = (struct listed_clock){known->clocks, clock};
        known->clocks = one;
    }
}

/* A clock that reads a sent value has no known time. That is harmless in `due > now + 1h`, because
 * sent times move with `now`, but not if the condition also reads a stored time. */
static void
add_clock_of_way(void *context, struct probe_clock clock)
{
    struct moments_machine *known = context;
    const struct machine *machine = known->definition->machine;
    const struct probe_terms terms = probe_terms(clock.operands, NULL);
    const struct probe_terms whole = probe_terms(probe_way(machine, known->way).when, NULL);
    bool reads_sent = false, reads_stored_time = false;
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        bool is_sent = machine_way_requires(machine, known->way, i) ||
                       machine_way_accepts(machine, known->way, i);
        bool is_time = machine_attribute_type(machine, i) == MACHINE_TIMESTAMP;
        reads_sent = reads_sent || (terms.reads[i] && is_sent);
        reads_stored_time = reads_stored_time || (whole.reads[i] && is_time && !is_sent);
    }
    if (!probe_clock_is_steady(clock) || (reads_sent && reads_stored_time)) {
        known->may_miss[machine_way(machine, known->way).from] = true;
    }
    add_clock(known, clock);
}

static void
add_clocks_of_rule(void *context, struct bytes code)
{
    probe_each_clock(code, add_clock, context);
}

static void
add_clocks_of_assignment(void *context, const struct probe_assignment *assignment)
{
    probe_each_clock(assignment->code, add_clock, context);
}

/* With `set: {taken_at: now}`, the rule `taken_at > due` has the clock `now > due`. */
static void
add_clocks_through_set(void *context, const struct probe_assignment *assignment)
{
    struct moments_machine *known = context;
    if (assignment->event.data == NULL && assignment->machine.data == NULL &&
        probe_terms(assignment->code, NULL).nows_count > 0) {
        int32_t target = machine_attribute_find(known->definition->machine, assignment->target);
        probe_each_clock(
            probe_substitute(known->rule, (uint16_t)target, assignment->code, known->arena),
            add_clock, known);
    }
}

static void
add_indirect_clocks_of_rule(void *context, struct bytes code)
{
    struct moments_machine *known = context;
    known->rule = code;
    probe_each_assignment(known->definition->machine, add_clocks_through_set, known);
}

static const struct moments_machine *
find_or_examine(struct moments *moments, const struct definition *definition)
{
    struct moments_machine *known = moments->machines;
    while (known != NULL && known->definition != definition) {
        known = known->next;
    }
    if (known != NULL) {
        return known;
    }
    known = arena_alloc(&moments->arena, sizeof *known);
    *known = (struct moments_machine){
        .next = moments->machines, .definition = definition, .arena = &moments->arena};
    moments->machines = known;
    never_each_code(moments->rules, moments->start, definition, add_clocks_of_rule, known);
    known->rule_clocks = known->clocks;
    never_each_code(moments->rules, moments->start, definition, add_indirect_clocks_of_rule, known);
    probe_each_assignment(definition->machine, add_clocks_of_assignment, known);
    for (; known->way < machine_ways_count(definition->machine); known->way++) {
        probe_each_clock(probe_way(definition->machine, known->way).when, add_clock_of_way, known);
    }
    return known;
}

int64_t
moments_next(struct moments *moments, const struct situation *situation, struct buf *key)
{
    int64_t next = 0;
    buf_clear(key);
    for (uint32_t i = 0; i < situation->orders_count; i++) {
        const struct situation_order *order = situation->orders[i];
        const struct machine *machine = order->definition->machine;
        const struct moments_machine *known = find_or_examine(moments, order->definition);
        const struct listed_clock *one =
            machine_state_final(machine, order->state) ? known->rule_clocks : known->clocks;
        for (; one != NULL; one = one->next) {
            const struct arena_mark mark = arena_mark(&moments->arena);
            const struct machine_command command = {.id = order->id,
                                                    .held = order->attributes,
                                                    .now = situation->now,
                                                    .arena = &moments->arena};
            const struct probe_turn turn = probe_next_turn(machine, one->clock, &command);
            arena_rewind(&moments->arena, mark);
            buf_put_u8(key, (uint8_t)turn.side);
            buf_put_le64(key, (uint64_t)turn.after_us);
            next = turn.after_us != 0 && (next == 0 || turn.after_us < next) ? turn.after_us : next;
        }
    }
    return next;
}

bool
moments_may_miss(struct moments *moments, const struct situation *situation)
{
    for (uint32_t i = 0; i < situation->orders_count; i++) {
        const struct situation_order *order = situation->orders[i];
        if (find_or_examine(moments, order->definition)->may_miss[order->state]) {
            return true;
        }
    }
    return false;
}
