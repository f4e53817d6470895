/*
 * diagnosis: reads the end of an order's history, to explain why the order is in its state.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_DIAGNOSIS_H
#define CTL_ORDERS_DIAGNOSIS_H

#include "ctl.h"
#include "orders/attempts.h"

struct diagnosis {
    struct attempts attempts;
    /* The last event except migrations and undone ones, or "" if retention has removed it. If it
     * has no reason and the order is failing, the reason is that of the last failure. */
    char event[QO_NAME_MAX + 1], reason[QO_REASON_MAX + 1];
    uint64_t undone_seq;
};

typedef void diagnosis_visitor(void *context, const struct qo_order *order,
                               const struct diagnosis *diagnosis);

/* Visits the orders in their sequence, with many reads in flight. `latest` is their machine, linked
 * to its earlier versions. The client must be open. Stops at the first failure, and returns an exit
 * status. */
int diagnosis_read_all(struct ctl *ctl, const struct machine *latest,
                       const struct qo_order **orders, size_t count, diagnosis_visitor *visit,
                       void *context);

/* Reports whether the event is an undo, or was undone. Call it for each event of an order, newest
 * first, with an `undone_seq` that starts at 0. */
bool diagnosis_is_undone(const struct qo_event *event, uint64_t *undone_seq);

#endif
