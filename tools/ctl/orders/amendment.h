/*
 * amendment: builds the `order.amend` request, which directly changes the state, attributes or
 * machine version of one order.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_AMENDMENT_H
#define CTL_ORDERS_AMENDMENT_H

#include "ctl.h"

/* Makes the request for the order `id`. The other parameters of the request come from the options
 * of the command. `state` and `attributes` may be NULL. The caller frees the request. */
struct qo_request *amendment_make(const struct ctl *ctl, const char *id, const char *state,
                                  const struct qo_attributes *attributes);

#endif
