/*
 * relative_time: recognises the repeat of a message that has a time such as `now` or `in 2h`.
 *
 * A repeat may have another timestamp than the original, or none. It then converts to other
 * attributes, and the cluster refuses it with `request_id_reused`. Thread: the worker.
 */
#ifndef RELAY_RELATIVE_TIME_H
#define RELAY_RELATIVE_TIME_H

#include <jansson.h>

#include "relay.h"

/* Returns the value of `now` with which a relative time in the operation `line` equals the same
 * attribute of the event `seq`. Returns 0 if there is none, or if the relay is stopping. */
int64_t relative_time_find_now(struct relay *relay, json_t *line, uint64_t seq);

#endif
