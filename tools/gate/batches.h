/* batches: several operations in one request. Thread: that of the HTTP request. */
#ifndef GATE_BATCHES_H
#define GATE_BATCHES_H

#include "http/exchange.h"

/* Handles an HTTP request for order.batch. Most routes use named_call() (http/named.h), which
 * passes the parameters on unchanged. This function converts them to an array of struct
 * qo_operation instead. libquorder needs that array for a batch that is not atomic, because it
 * retries each operation separately. */
enum MHD_Result order_batch(struct exchange *exchange);

/* Reports whether an operation of a batch can have the protocol's parameter `name`. struct
 * qo_operation has no fields for `expect_capacity`, or for placing an order from another system. */
bool batch_supports(const char *name);

#endif
