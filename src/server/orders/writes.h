/* writes: handles order.create, order.transition, order.amend and order.batch. Thread: loop. */
#ifndef SERVER_ORDERS_WRITES_H
#define SERVER_ORDERS_WRITES_H

#include "apply/apply.h"
#include "wire/response.h"

/* Return and append the order as it is after the command or, for a dry run, as it would be. */
struct wire_order order_of_outcome(const struct outcome *outcome, struct arena *arena);
void orders_append_outcome(struct buf *out, const struct outcome *outcome, struct arena *arena);

#endif
