/* See filters.h. Thread: reader. */
#include "orders/filters.h"

#include "machine/machine.h"

bool
filters_pass_period(const struct wire_request *wire, const struct order_record *record)
{
    return (!wire->has_entered_before || record->entered_at < wire->entered_before) &&
           (!wire->has_entered_after || record->entered_at > wire->entered_after);
}

bool
filters_pass(const struct reading *reading, const struct order_record *record)
{
    const struct wire_request *wire = reading->wire;
    struct bytes state =
        machine_state_name(reading_definition(reading, record->definition)->machine, record->state);
    return (wire->state.data == NULL || bytes_equal(state, wire->state)) &&
           reading_name_passes(&wire->states, state) && filters_pass_period(wire, record);
}
