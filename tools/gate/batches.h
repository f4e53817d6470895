/* batches: several operations in one request. Thread: that of the HTTP request. */
#ifndef GATE_BATCHES_H
#define GATE_BATCHES_H

#include "http/exchange.h"

/* Calls order.batch with an array of struct qo_operation. The client library, libquorder, requires
 * this array for a batch that is not atomic, because it retries each operation separately. So this
 * function cannot use named_call() (http/named.h), which passes the parameters on unchanged. */
enum MHD_Result order_batch(struct exchange *exchange);

#endif
