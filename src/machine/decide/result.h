/* result: checks whether an order may be in a state, regardless of the command that led there.
 * Thread: any; pure. */
#ifndef MACHINE_DECIDE_RESULT_H
#define MACHINE_DECIDE_RESULT_H

#include "language/definition.h"
#include "value.h"

/* Returns whether an order with these attributes may be in the state. It may if the required
 * attributes and those that the state lists under `has` are present, all values are within their
 * `min` and `max`, indexed lists have only a few strings, and the attributes that name resources
 * contain valid names. If not, `refusal_out` describes the invalid attribute. If there are several,
 * it describes the one whose name sorts first. An invalid name of a resource is reported only if
 * nothing else is wrong. The attributes in `erased` may be absent in any case. */
bool result_check(const struct machine *machine, uint16_t state,
                  const struct attribute_values *values, const struct attribute_set *erased,
                  struct machine_refusal *refusal_out);

#endif
