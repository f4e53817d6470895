/* See filters.h. Thread: reader. */
#include "orders/filters.h"

#include <stdio.h>

#include "common/times.h"
#include "machine/machine.h"

bool
filters_check_unit(struct reading *reading, const char *field, bool is_given, int64_t bound)
{
    const int64_t seconds = bound >= INT64_C(1000000000000) ? bound / 1000 : bound;
    char why[TIME_WHY_SIZE], message[TIME_WHY_SIZE + 32];
    int64_t unused;
    if (!is_given || seconds < INT64_C(1000000000) || seconds > INT64_C(5000000000) ||
        time_of_number(bound, &unused, why)) {
        return true;
    }
    (void)snprintf(message, sizeof message, "`%s`: %s.", field, why);
    reading_fail_field(reading, field, message);
    return false;
}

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
