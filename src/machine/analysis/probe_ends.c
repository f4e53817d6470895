/*
 * probe_may_end() of machine/probe.h. Thread: any; pure.
 *
 * It collects the states that each order may enter and the attributes that may change, until a
 * round adds nothing. An entry counts as possible unless its condition, its sender or a mandatory
 * effect rules it out. Of a changing integer, only the direction is kept, so the rounds end.
 */
#include <math.h>

#include "language/expression.h"
#include "machine/probe.h"
#include "opened.h"
#include "probe_values.h"

/* The values that an expression may have. For a condition, 0 is false and 1 is true. */
struct range {
    long double low, high;
    bool varies; /* Otherwise it keeps its present value. */
};
#define ANY_VALUE ((struct range){-HUGE_VALL, HUGE_VALL, true})

/* The possible futures of one order. */
struct future {
    const struct definition *definition;
    struct machine_command command;
    struct attribute_values values;
    struct evaluation present;
    struct range ranges[QO_DECLARED_ATTRIBUTES_MAX];
    bool enters[QO_STATES_MAX];
    bool accepts[QO_EVENTS_MAX], receives[QO_EVENTS_MAX]; /* From an effect. */
    bool ends;
};

struct futures {
    struct future *of;
    uint32_t count;
    bool creates; /* New orders may appear, and send any event. */
    bool has_grown;
};

/* -- Expressions ----------------------------------------------------------------------------- */

static struct range
present_range(const struct future *future, struct bytes code)
{
    long double number;
    return probe_compute(future->present, code, &number)
               ? (struct range){number, number, false}
               : (struct range){-HUGE_VALL, HUGE_VALL, false};
}

static struct range
truth_range(bool must_hold, bool may_hold)
{
    return (struct range){must_hold, may_hold, true};
}

static struct range
combine_ranges(enum expression_operation operation, struct range a, struct range b)
{
    switch (operation) {
    case EXPRESSION_ADD:
        return (struct range){a.low + b.low, a.high + b.high, true};
    case EXPRESSION_SUBTRACT:
        return (struct range){a.low - b.high, a.high - b.low, true};
    case EXPRESSION_MULTIPLY:
    case EXPRESSION_DIVIDE:
        return a.low >= 0 && b.low >= 0 ? (struct range){0, HUGE_VALL, true} : ANY_VALUE;
    case EXPRESSION_SUM:
    case EXPRESSION_SIZE:
        return (struct range){0, HUGE_VALL, true};
    case EXPRESSION_EQUAL:
        return truth_range(false, a.low <= b.high && b.low <= a.high);
    case EXPRESSION_LESS:
        return truth_range(a.high < b.low, a.low < b.high);
    case EXPRESSION_LESS_OR_EQUAL:
        return truth_range(a.high <= b.low, a.low <= b.high);
    case EXPRESSION_GREATER:
        return truth_range(b.high < a.low, b.low < a.high);
    case EXPRESSION_GREATER_OR_EQUAL:
        return truth_range(b.high <= a.low, b.low <= a.high);
    case EXPRESSION_NOT:
        return truth_range(a.high < 1, a.low < 1);
    case EXPRESSION_AND:
        return truth_range(a.low > 0 && b.low > 0, a.high > 0 && b.high > 0);
    case EXPRESSION_OR:
        return truth_range(a.low > 0 || b.low > 0, a.high > 0 || b.high > 0);
    case EXPRESSION_UNEQUAL:
    case EXPRESSION_MIN:
    case EXPRESSION_MAX:
    case EXPRESSION_ADD_MONTHS:
    case EXPRESSION_ADD_DAYS:
    case EXPRESSION_ADD_LOCAL_MONTHS:
    case EXPRESSION_AT_TIME:
    case EXPRESSION_ADD_OPEN_DAYS:
    case EXPRESSION_IN:
    case EXPRESSION_ONE_OF:
    case EXPRESSION_NIL:
    case EXPRESSION_FALSE:
    case EXPRESSION_TRUE:
    case EXPRESSION_INTEGER:
    case EXPRESSION_NUMBER:
    case EXPRESSION_TEXT:
    case EXPRESSION_ATTRIBUTE:
    case EXPRESSION_THERE:
    case EXPRESSION_MISSING:
    case EXPRESSION_NOW:
    case EXPRESSION_ID:
    case EXPRESSION_ACTOR:
        break;
    }
    return ANY_VALUE;
}

/* `ranges` has an item for each attribute. Empty code is true. */
static struct range
range_of_code(const struct future *future, const struct range *ranges, struct bytes code)
{
    struct range stack[EXPRESSION_DEPTH_MAX] = {{1, 1, false}};
    size_t begins[EXPRESSION_DEPTH_MAX] = {0};
    uint32_t depth = 0;
    for (size_t at = 0; at < code.size; at = expression_skip(code, at)) {
        const enum expression_operation operation = code.data[at];
        const uint32_t operands = expression_operands(operation);
        QO_ASSERT(depth >= operands);
        depth -= operands;
        begins[depth] = operands == 0 ? at : begins[depth];
        struct range *top = &stack[depth];
        if (operands > 0 && (top->varies || top[operands / 2].varies || top[operands - 1].varies)) {
            *top = combine_ranges(operation, *top, top[operands - 1]);
        } else if (operation == EXPRESSION_ATTRIBUTE) {
            *top = ranges[code.data[at + 1]];
        } else if (operation == EXPRESSION_NOW) {
            *top = (struct range){(long double)future->command.now, HUGE_VALL, true};
        } else if (operation == EXPRESSION_ACTOR ||
                   ((operation == EXPRESSION_THERE || operation == EXPRESSION_MISSING) &&
                    ranges[code.data[at + 1]].varies)) {
            *top = ANY_VALUE;
        } else {
            const size_t size = expression_skip(code, at) - begins[depth];
            *top = present_range(future, bytes_make(code.data + begins[depth], size));
        }
        depth++;
    }
    return stack[0];
}

/* Replaces the ranges of the attributes that a command may send. */
static void
admit_sent(const struct future *future, const struct definition_rule *rule, struct range *ranges)
{
    const struct definition *definition = future->definition;
    const struct attribute_set sent = set_union(rule->requires, rule->accepts);
    const struct attribute_set replaced = definition_sets(definition, rule);
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        ranges[i] = set_contains(&sent, i) ? ANY_VALUE : ranges[i];
    }
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        const struct definition_bound *min = &definition->attributes[i].min;
        if (set_contains(&sent, i) && definition->attributes[i].type == MACHINE_INTEGER) {
            ranges[i].high = -1;
            bool rejects_negative =
                (min->kind == BOUND_INTEGER && min->integer >= 0 && !set_contains(&replaced, i)) ||
                range_of_code(future, ranges, rule->when).high < 1;
            ranges[i] = (struct range){rejects_negative ? 0 : -HUGE_VALL, HUGE_VALL, true};
        }
    }
}

/* -- Entries --------------------------------------------------------------------------------- */

static void
note_possible(struct futures *futures, bool *fact)
{
    futures->has_grown = futures->has_grown || !*fact;
    *fact = true;
}

static void
widen_attribute(struct futures *futures, struct future *future, uint16_t attribute, struct range to)
{
    struct range *range = &future->ranges[attribute];
    to = future->definition->attributes[attribute].type == MACHINE_INTEGER ? to : ANY_VALUE;
    note_possible(futures, &range->varies);
    if (to.low < range->low) {
        range->low = to.low >= 0 ? 0 : -HUGE_VALL;
        futures->has_grown = true;
    }
    if (to.high > range->high) {
        range->high = HUGE_VALL;
        futures->has_grown = true;
    }
}

static bool
has_sender(const struct future *future, const struct definition_edge *edge)
{
    const struct definition *definition = future->definition;
    const struct definition_rule *rule = &definition->rules[edge->rule];
    for (uint32_t i = rule->roles; i < rule->roles + rule->roles_count; i++) {
        int32_t owner = definition_find_owner(definition, definition->texts[i]);
        uint8_t is = owner < 0 ? OWNER_IS_ID : definition->owners[owner].attribute;
        if (is == OWNER_IS_ID || future->ranges[is].varies ||
            future->values.of[is].type != VALUE_NIL) {
            return true;
        }
    }
    return !rule->roles_given || future->receives[edge->event] ||
           state_sends_event(&definition->states[edge->from], edge->event);
}

/* Reports whether the effect goes to one known order, which will never accept it. */
static bool
is_always_refused(const struct futures *futures, const struct future *future,
                  const struct definition_effect *effect)
{
    const struct value id = future->values.of[effect->attribute];
    if (effect->optional || effect->creates || id.type != VALUE_TEXT) {
        return false;
    }
    for (uint32_t i = 0; i < futures->count; i++) {
        if (bytes_equal(futures->of[i].command.id, value_text(id.encoded))) {
            int32_t event = machine_event_find(futures->of[i].present.machine, effect->name);
            return event < 0 || !futures->of[i].accepts[event];
        }
    }
    return false;
}

static bool
may_accept(const struct futures *futures, const struct future *future,
           const struct definition_rule *rule, const struct range *ranges)
{
    const struct attribute_set replaced = definition_sets(future->definition, rule);
    for (uint32_t i = rule->effects; i < rule->effects + rule->effects_count; i++) {
        const struct definition_effect *effect = &future->definition->effects[i];
        if (!ranges[effect->attribute].varies && !set_contains(&replaced, effect->attribute) &&
            is_always_refused(futures, future, effect)) {
            return false;
        }
    }
    return range_of_code(future, ranges, rule->when).high > 0;
}

static void
follow_effect(struct futures *futures, struct future *future,
              const struct definition_effect *effect)
{
    if (effect->creates) {
        note_possible(futures, &futures->creates);
        widen_attribute(futures, future, effect->attribute, ANY_VALUE);
        return;
    }
    for (uint32_t i = 0; i < futures->count; i++) {
        int32_t event = machine_event_find(futures->of[i].present.machine, effect->name);
        if (event >= 0 && &futures->of[i] != future) {
            note_possible(futures, &futures->of[i].receives[event]);
        }
    }
}

static void
follow_rule(struct futures *futures, struct future *future, const struct definition_rule *rule,
            const struct range *ranges)
{
    const struct definition *definition = future->definition;
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (ranges[i].varies) {
            widen_attribute(futures, future, i, ranges[i]);
        }
    }
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        const struct definition_set *set = &definition->sets[i];
        const struct range range = range_of_code(future, ranges, set->value);
        struct evaluation present = future->present;
        if (range.varies || !bytes_equal(evaluate(&present, set->value).encoded,
                                         future->values.of[set->attribute].encoded)) {
            widen_attribute(futures, future, set->attribute, range);
        }
    }
    for (uint32_t i = rule->effects; i < rule->effects + rule->effects_count; i++) {
        follow_effect(futures, future, &definition->effects[i]);
    }
}

static void
follow_edge(struct futures *futures, struct future *future, const struct definition_edge *edge)
{
    const struct definition *definition = future->definition;
    const struct definition_rule *rule = &definition->rules[edge->rule];
    struct range ranges[QO_DECLARED_ATTRIBUTES_MAX];
    memcpy(ranges, future->ranges, sizeof ranges);
    admit_sent(future, rule, ranges);
    if (!may_accept(futures, future, rule, ranges)) {
        return;
    }
    note_possible(futures, &future->accepts[edge->event]);
    if (futures->creates || has_sender(future, edge)) {
        note_possible(futures, &future->enters[edge->to]);
        future->ends = future->ends || definition->states[edge->to].final;
        follow_rule(futures, future, rule, ranges);
    }
}

/* -- Orders ---------------------------------------------------------------------------------- */

static void
begin_future(struct future *future, const struct probe_order *order, int64_t now,
             struct arena *arena)
{
    future->definition = &order->machine->definition;
    future->command = (struct machine_command){.id = order->id, .now = now, .arena = arena};
    future->present = (struct evaluation){
        .machine = order->machine, .command = &future->command, .values = &future->values};
    future->enters[order->state] = true;
    probe_load_values(order->machine, order->attributes, &future->values);
    for (uint16_t i = 0; i < future->definition->attributes_count; i++) {
        const uint8_t code[] = {EXPRESSION_ATTRIBUTE, (uint8_t)i};
        future->ranges[i] = present_range(future, bytes_make(code, sizeof code));
    }
}

static void
follow_order(struct futures *futures, struct future *future, int64_t *budget)
{
    const struct definition *definition = future->definition;
    for (uint32_t i = 0; i < definition->edges_count && --*budget > 0; i++) {
        if (future->enters[definition->edges[i].from]) {
            follow_edge(futures, future, &definition->edges[i]);
            arena_reset(future->command.arena);
        }
    }
}

bool
probe_may_end(const struct probe_order *orders, uint32_t count, uint32_t subject, int64_t now,
              int64_t *budget)
{
    QO_PRE(subject < count);
    struct arena arena = {0};
    struct futures futures = {mem_zalloc(count * sizeof *futures.of), count, .has_grown = true};
    for (uint32_t i = 0; i < count; i++) {
        begin_future(&futures.of[i], &orders[i], now, &arena);
    }
    while (futures.has_grown && !futures.of[subject].ends && *budget > 0) {
        futures.has_grown = false;
        for (uint32_t i = 0; i < count; i++) {
            follow_order(&futures, &futures.of[i], budget);
        }
    }
    bool may_end = futures.of[subject].ends || *budget <= 0;
    mem_free(futures.of);
    arena_free(&arena);
    return may_end;
}
