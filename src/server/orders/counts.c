/* order.count, see reading.h. Thread: reader. */
#include "common/assert.h"
#include "machine/machine.h"
#include "orders/matching.h"
#include "requests/handler.h"

/* Counts the matching orders in each state. `counts` is indexed by the state's number. Sets
 * `*complete_out` if all of them were counted. On failure, writes an error response and returns
 * false. */
static bool
count_matches(struct reading *reading, uint16_t machine, int64_t *counts, bool *complete_out)
{
    const struct matching_place first = {.id = BYTES_NONE};
    struct matching matching;
    struct bytes id;
    struct order_record record;
    if (!matching_begin(&matching, reading, machine, &first)) {
        return false;
    }
    while (matching_next(&matching, &id, &record)) {
        const struct definition *definition = reading_definition(reading, record.definition);
        QO_ASSERT(definition->machine_number == machine);
        counts[definition->state_numbers[record.state]]++;
    }
    struct matching_place last;
    *complete_out = matching.complete && !matching_place(&matching, &last);
    matching_end(&matching);
    return true;
}

/* Returns the states that have orders, with their names and counts. They are listed in the order in
 * which definitions introduced them. */
static struct wire_counts
name_states(const struct reading *reading, uint16_t machine, const int64_t *counts,
            uint32_t states_count)
{
    struct wire_state_count *states =
        arena_zalloc(&reading->job->arena, (states_count + 1) * sizeof *states);
    uint32_t definitions = registry_count(reading->registry, REGISTRY_PUBLISHED);
    for (uint32_t i = 0; i < definitions; i++) {
        const struct definition *definition = reading_definition(reading, (uint16_t)i);
        uint16_t of_definition = machine_state_count(definition->machine);
        for (uint16_t state = 0; definition->machine_number == machine && state < of_definition;
             state++) {
            uint16_t number = definition->state_numbers[state];
            if (number < states_count) { /* Skips states that were added after counting. */
                states[number].state = machine_state_name(definition->machine, state);
            }
        }
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < states_count; i++) {
        QO_ASSERT(counts[i] >= 0);
        if (counts[i] > 0) {
            states[kept++] = (struct wire_state_count){states[i].state, (uint64_t)counts[i]};
        }
    }
    return (struct wire_counts){.states = states, .states_count = kept};
}

static void
read_count(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    int32_t machine = registry_machine(reading->registry, REGISTRY_PUBLISHED, wire->machine);
    if (machine < 0) {
        reading_fail_not_found(reading, "machine");
        return;
    }
    if (!reading_admits(reading, wire->machine)) {
        return;
    }
    uint32_t states_count =
        registry_states_count(reading->registry, REGISTRY_PUBLISHED, (uint16_t)machine);
    int64_t *counts = arena_zalloc(&reading->job->arena, (states_count + 1) * sizeof *counts);
    bool complete = true;
    if (wire->match.data == NULL) {
        store_view_count(reading->view, (uint16_t)machine, counts);
    } else if (!count_matches(reading, (uint16_t)machine, counts, &complete)) {
        return;
    }
    struct wire_counts named = name_states(reading, (uint16_t)machine, counts, states_count);
    named.complete = complete;
    wire_put_result(reading->out, wire->msgid);
    wire_put_counts(reading->out, &named, reading->applied_seq);
}

HANDLER(WIRE_ORDER_COUNT) = {.read = read_count};
