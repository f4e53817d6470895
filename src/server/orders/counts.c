/* order.count, see reading.h. Thread: reader. */
#include "common/assert.h"
#include "machine/machine.h"
#include "orders/matching.h"
#include "requests/handler.h"

/* The records that a count reads for live orders only, after its first QO_LIST_LOOK_MAX. */
enum { LIVE_LOOK_MAX = 5 * QO_LIST_LOOK_MAX };

/* Returns the number of the order's state. */
static uint16_t
state_of(const struct reading *reading, const struct order_record *record)
{
    return reading_definition(reading, record->definition)->state_numbers[record->state];
}

/* Selects the states that are not final, and whose count has not reached the limit. Omits a state
 * if its orders would fill more than the rest of a sieve. */
static struct store_listing
select_live_states(const struct reading *reading, uint16_t machine, const int64_t *counts,
                   uint32_t states_count)
{
    uint16_t *states = arena_alloc(&reading->job->arena, (states_count + 1) * sizeof *states);
    struct store_listing listing = {.machine = machine, .states = states};
    int64_t room = STORE_SIEVE_ROWS_MAX - STORE_SIEVE_ROWS_MAX / 8; /* Lists have stale rows. */
    for (uint32_t i = 0; i < states_count; i++) {
        uint16_t state = (uint16_t)i;
        int64_t orders = store_state_count(store_view_store(reading->view), machine, state);
        if (!registry_state_ends(reading->registry, REGISTRY_PUBLISHED, machine, state) &&
            counts[state] < QO_LIST_LOOK_MAX && orders <= room) {
            states[listing.states_count++] = state;
            room -= orders;
        }
    }
    return listing;
}

/* Continues a count that has reached its limit, for live orders only. Each state has its own limit,
 * so that a full state does not hide the orders of another one. */
static void
count_live(struct matching *matching, uint16_t machine, int64_t *counts, uint32_t states_count)
{
    struct bytes id;
    struct order_record record;
    const struct store_listing live =
        select_live_states(matching->reading, machine, counts, states_count);
    if (live.states_count == 0 || !matching_narrow(matching, &live, NULL, LIVE_LOOK_MAX)) {
        return;
    }
    while (matching_next(matching, &id, &record)) {
        uint16_t state = state_of(matching->reading, &record);
        if (++counts[state] >= QO_LIST_LOOK_MAX) {
            store_sieve_drop(matching->sieve, state);
        }
    }
}

/* Counts the matching orders in each state, newest first. `counts` is indexed by the state's
 * number. Sets `*complete_out` if all of them were counted. On failure, writes an error response
 * and returns false. */
static bool
count_matches(struct reading *reading, uint16_t machine, int64_t *counts, uint32_t states_count,
              bool *complete_out)
{
    struct matching matching;
    struct matching_place last;
    struct bytes id;
    struct order_record record;
    if (!matching_begin_newest(&matching, reading, machine)) {
        return false;
    }
    while (matching_next(&matching, &id, &record)) {
        QO_ASSERT(reading_definition(reading, record.definition)->machine_number == machine);
        counts[state_of(reading, &record)]++;
    }
    bool more = matching_place(&matching, &last);
    if (more) {
        count_live(&matching, machine, counts, states_count);
    }
    *complete_out = matching.complete && !more;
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
    } else if (!count_matches(reading, (uint16_t)machine, counts, states_count, &complete)) {
        return;
    }
    struct wire_counts named = name_states(reading, (uint16_t)machine, counts, states_count);
    named.complete = complete;
    wire_put_result(reading->out, wire->msgid);
    wire_put_counts(reading->out, &named, reading->applied_seq);
}

HANDLER(WIRE_ORDER_COUNT) = {.read = read_count};
