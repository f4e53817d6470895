/*
 * attempts: derives an order's failed attempts, and its backoff, from its history.
 *
 * A failed attempt is a take that the event `failed` or a timeout has ended. Other timeouts, such
 * as those of a hand-written backoff, are passed over. Any other change of state ends the count.
 *
 * Thread: the one that began the view.
 */
#ifndef QUEUES_ATTEMPTS_H
#define QUEUES_ATTEMPTS_H

#include "queues/search.h"

struct failures {
    uint32_t count; /* A lower bound: see HISTORY_CHANGES_MAX. Retention also removes events. */
    uint64_t last_seq;
    int64_t last_at;
    uint32_t events_read;
};

struct failures attempts_read(struct store_view *view, const struct take_query *query,
                              const struct order_record *record);
/* Returns the delay after the last failure, which may be 0. */
int64_t attempts_backoff_us(const struct take_query *query, const struct order_record *record,
                            const struct failures *failures);

#endif
