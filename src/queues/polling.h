/*
 * polling: examines skipped orders again in periodic *passes*, if no blocker (skips.h) would notice
 * that they have become eligible. There are two such cases:
 *
 * - The refusal may lapse, usually because a condition uses `now`. A take may miss the order until
 *   the next pass.
 * - The order is *untracked*, usually because the cache is full. Then no take is answered as empty
 *   until a pass has examined the order.
 *
 * A long pass is paced, and does not delay the delivery of newer orders.
 *
 * Thread: one at a time.
 */
#ifndef QUEUES_POLLING_H
#define QUEUES_POLLING_H

#include "queues/search.h"
#include "ranges.h"

struct pass {
    struct ranges positions;
    uint64_t rows; /* About the number of orders that were added. */
    /* The oldest log index at which an untracked order was examined, or 0 without such orders. */
    uint64_t untracked_index;
};

struct polling {
    struct pass current, next;
    int64_t begun, begun_us; /* The start of the current pass, by both clocks of struct slice. */
    int64_t credited_us;
    int64_t credit; /* Rows of the current pass that may be examined now. */
};

/* `untracked_index` is as in struct pass. */
void polling_add(struct polling *polling, struct range range, uint64_t untracked_index,
                 struct quota *quota);
/* Makes all polled orders unexamined. */
void polling_flush(struct filter *filter, struct quota *quota);
/* Called before each slice that visits the filter. */
void polling_begin_slice(struct filter *filter, const struct slice *slice, struct quota *quota);
/* Lowers the filter's due times to that of the next work. */
void polling_end_slice(struct filter *filter, const struct slice *slice);
/* Reports whether all untracked orders were examined at this log index or later. */
bool polling_covers(const struct polling *polling, uint64_t index);

#endif
