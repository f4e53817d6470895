/*
 * repeats: finds the keys by which the cluster recognises that a request repeats an earlier one.
 * The table of methods (wire/methods.h) says which parameters they are. Thread: one at a time.
 */
#ifndef CLIENT_REQUESTS_REPEATS_H
#define CLIENT_REQUESTS_REPEATS_H

#include "requests/prepared.h"

/* Reports whether the client must add `request_id` to a request that has none. */
bool repeats_need_request_id(enum wire_repeat repeat);

/* Sets `repeat_keys` and `is_deduplicated` of a valid request whose parameters are complete. */
void repeats_find_keys(struct prepared *prepared);

#endif
