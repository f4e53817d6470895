/* times: converts the timestamps in a JSON answer if the request has `?times=iso`.
 * Thread: any, but only one thread at a time may use a JSON value. */
#ifndef GATE_HTTP_TIMES_H
#define GATE_HTTP_TIMES_H

#include <jansson.h>

/* Converts every time of an answer, at any depth, to a string such as 2026-01-31T12:00:00.000000Z.
 * Attributes of orders are unchanged. */
void times_to_iso(json_t *answer);

#endif
