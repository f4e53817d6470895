/*
 * replays: finds orders that an earlier import has created with the same request, for a dry run.
 *
 * The cluster answers the repeat of such a request with its first receipt, even if the order has
 * changed since. So the real import counts the order as existing, and does not refuse it.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_REPLAYS_H
#define CTL_FILES_REPLAYS_H

#include <jansson.h>

#include "ctl.h"

struct replay {
    json_t *write; /* Borrowed. The operations that would import the order (forecast.h). */
    char request_id[QO_REQUEST_ID_MAX + 1];
    bool is_repeat; /* Output: an earlier import has sent the same request. */
};

/* Sets `is_repeat` of each item. The order of each item must exist in the cluster. Returns an exit
 * status. */
int replays_find(struct ctl *ctl, struct replay *replays, uint32_t count);

#endif
