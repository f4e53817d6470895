/*
 * replays: during the dry run of an import, finds the orders that an earlier import has already
 * created with an identical request.
 *
 * The cluster answers the repeat of such a request with its first receipt, even if the order has
 * changed since. So a real import would count the order as existing and would not refuse it, and
 * the dry run must predict the same.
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
    bool is_repeat; /* Output: an earlier import has sent the same request, which was not undone. */
    int64_t at_us;  /* With `is_repeat`: the time of the earlier import. */
};

/* Sets `is_repeat` of each item. The order of each item must exist in the cluster. Returns an exit
 * status. */
int replays_find(struct ctl *ctl, struct replay *replays, uint32_t count);

#endif
