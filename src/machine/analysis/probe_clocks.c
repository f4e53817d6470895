/* Finds the times at which comparisons with `now` change: see machine/probe.h. Thread: any; pure.
 */
#include <math.h>

#include "common/assert.h"
#include "language/expression.h"
#include "machine/probe.h"
#include "probe_values.h"

#define TICK_US INT64_C(1000)
#define HORIZON_TICKS (INT64_C(1) << 48) /* About 8,900 years. */

void
probe_each_clock(struct bytes code, probe_clock_fn *each, void *context)
{
    size_t begins[EXPRESSION_DEPTH_MAX] = {0}; /* Of the code of each value on the stack. */
    uint32_t depth = 0;
    for (size_t at = 0; at < code.size; at = expression_skip(code, at)) {
        const enum expression_operation operation = code.data[at];
        const uint32_t operands = expression_operands(operation);
        QO_ASSERT(depth >= operands);
        if (operands == 0) {
            begins[depth++] = at;
            continue;
        }
        const size_t left = begins[depth - operands], right = begins[depth - 1];
        const struct probe_clock clock = {bytes_make(code.data + left, at - left), right - left};
        if ((expression_compares(operation) || operation == EXPRESSION_ONE_OF) &&
            probe_terms(clock.operands, NULL).nows_count > 0) {
            each(context, clock);
        }
        depth -= operands - 1;
    }
}

bool
probe_clock_is_steady(struct probe_clock clock)
{
    return clock.left_size > 0 && probe_terms(clock.operands, NULL).nows_count == 1;
}

/* Returns the left operand minus the right one, or NaN. */
static long double
gap_after(struct evaluation evaluation, struct probe_clock clock, int64_t ticks)
{
    const struct bytes code = clock.operands;
    struct machine_command command = *evaluation.command;
    long double left, right;
    command.now += ticks * TICK_US;
    evaluation.command = &command;
    if (!probe_compute(evaluation, bytes_make(code.data, clock.left_size), &left) ||
        !probe_compute(evaluation,
                       bytes_make(code.data + clock.left_size, code.size - clock.left_size),
                       &right)) {
        return (long double)NAN;
    }
    return left - right;
}

static enum probe_side
side_of_gap(long double gap)
{
    if (isnan(gap)) {
        return PROBE_NO_SIDE;
    }
    return gap < 0 ? PROBE_LESS : gap > 0 ? PROBE_GREATER : PROBE_EQUAL;
}

/* Bisects the future, which needs no knowledge of the formula. Most gaps close at the speed of
 * time, so the two ticks around that guess come first. */
struct probe_turn
probe_next_turn(const struct machine *machine, struct probe_clock clock,
                const struct machine_command *command)
{
    struct attribute_values values;
    probe_load_values(machine, command->held, &values);
    const struct evaluation evaluation = {
        .machine = machine, .command = command, .values = &values};
    const long double gap = gap_after(evaluation, clock, 0);
    const enum probe_side side = side_of_gap(gap);
    int64_t same = 0, other = HORIZON_TICKS;
    if (side == PROBE_NO_SIDE || side_of_gap(gap_after(evaluation, clock, other)) == side) {
        return (struct probe_turn){side, 0};
    }
    const long double ticks = fabsl(gap) / TICK_US;
    const int64_t guess = ticks > 1 && ticks < HORIZON_TICKS ? (int64_t)ticks : 1;
    while (other - same > 1) {
        const int64_t hint = guess < other ? guess : guess - 1;
        const int64_t middle = hint > same && hint < other ? hint : same + (other - same) / 2;
        *(side_of_gap(gap_after(evaluation, clock, middle)) == side ? &same : &other) = middle;
    }
    bool overflows = isnan(gap_after(evaluation, clock, other));
    return (struct probe_turn){side, overflows ? 0 : other * TICK_US};
}
