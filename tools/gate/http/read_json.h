/*
 * read_json: parses the usual bodies of requests. This second parser exists because jansson calls a
 * function for each byte, which cost a tenth of the gateway's time for an event. Thread: any.
 */
#ifndef GATE_HTTP_READ_JSON_H
#define GATE_HTTP_READ_JSON_H

#include <jansson.h>

#include "common/bytes.h"

/* Returns the same value as json_loadb() with JSON_REJECT_DUPLICATES and JSON_DECODE_ANY, or NULL.
 * The result is NULL for invalid JSON, but also for escapes, fractions, long numbers and deep
 * nesting. The caller then uses json_loadb(), so only jansson rejects a body and describes the
 * error. */
json_t *read_simple_json(struct bytes text);

#endif
