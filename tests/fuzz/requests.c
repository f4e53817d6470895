/* The bytes from a client's socket have the properties in unit/wire/property.h. The variant is the
 * cluster's level. */
#include "common/level.h"
#include "fuzz.h"
#include "unit/wire/property.h"

void
fuzz_one(uint8_t variant, struct bytes input)
{
    struct wire_property property = {
        .decoder = {.level = variant % (LEVEL_NEWEST + 1U), .has_clock = true, .has_faults = true}};
    wire_property_stream(&property, input);
    wire_property_free(&property);
}

FUZZ_WRAP(wire_decode_request);

bool
__wrap_wire_decode_request(struct wire_decoder *decoder, struct bytes message, struct arena *arena,
                           struct wire_request *request_out, struct wire_refusal *refusal_out)
{
    fuzz_record(LEVEL_NEWEST, message);
    return __real_wire_decode_request(decoder, message, arena, request_out, refusal_out);
}
