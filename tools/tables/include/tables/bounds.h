/*
 * bounds: describes, for error messages, the values that a machine allows for an attribute.
 *
 * A bound is the `min` or `max` of an attribute. It is a constant or the value of another
 * attribute. The functions look up such a value in `given`, which contains the attributes of the
 * order or of the request, by name.
 *
 * Thread: any.
 */
#ifndef TOOLS_BOUNDS_H
#define TOOLS_BOUNDS_H

#include <jansson.h>
#include <stdbool.h>

#include "common/bytes.h"
#include "machine/machine.h"

/* Appends a sentence such as "`days` must be at most 30, not 99" after the machine has refused a
 * value because of `max` (if `is_max`) or `min`. Appends nothing if the machine does not declare
 * that bound. */
void bounds_explain(struct buf *out, const struct machine *machine, uint16_t attribute, bool is_max,
                    json_t *given);

/* Appends the values of an enum: "S, M or L". */
void bounds_put_enum(struct buf *out, const struct machine *machine, uint16_t attribute);

/* Returns the allowed number that is closest to `number`. Takes ownership of `number`. */
json_t *bounds_clamp(const struct machine *machine, uint16_t attribute, json_t *number,
                     json_t *given);

#endif
