/*
 * need: finds the first event of a machine that a consumer still needs, so that retention can wait
 * for it. It mirrors apply/consumers/removal.c: a removal that ends at the result stops no
 * consumer, and costs none a failed event, unless the wait for that event is over. Consumers that
 * have lost their position need nothing.
 *
 * Thread: the one that began the view.
 */
#ifndef CONSUMERS_NEED_H
#define CONSUMERS_NEED_H

#include "common/limits.h"
#include "store/store.h"

struct consumer_need {
    uint64_t seq; /* A removal may end here. */
    /* The first needed event, even if its wait is over: its consumer, or "", and its time. */
    char consumer[QO_NAME_MAX + 1];
    int64_t at;
};

/* Examines the events before `end`. The machine must have none before `from`. Those before `waited`
 * do not limit the removal. In the stream of each consumer, reads at most QO_CONSUMER_REMOVED_MAX
 * events. */
struct consumer_need consumers_find_need(struct store_view *view, uint16_t machine, uint64_t from,
                                         uint64_t waited, uint64_t end);

#endif
