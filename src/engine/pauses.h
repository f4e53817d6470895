/*
 * pauses: the setting `pause_timeouts`. If the timeout of an order stops every node, dropping its
 * entry is not enough, because the next leader proposes the timeout again.
 *
 * A pause ends once the order has an amendment in the current epoch, that is, since the recovery.
 * This is read from the order's history, so restarts and other leaders come to the same result. A
 * pause changes only the leader's proposals, never the execution of an entry.
 *
 * Thread: the one that scans for timeouts (timers.h).
 */
#ifndef ENGINE_PAUSES_H
#define ENGINE_PAUSES_H

#include "engine/engine.h"
#include "store/store.h"

struct pauses {
    const struct engine_paused *orders;
    struct pause {
        bool logged, ended;
        uint64_t checked_seq; /* The order's events up to this seq do not end the pause. */
    } list[QO_PAUSED_ORDERS_MAX];
};

/* Ends the pauses of the orders that were amended in `epoch`. Returns whether one has ended. */
bool pauses_update(struct pauses *pauses, struct store *store, uint32_t epoch);

/* Removes the rows of paused orders, and returns the number of remaining rows. */
uint32_t pauses_filter(const struct pauses *pauses, struct store_deadline *rows, uint32_t count);

#endif
