/* counts: the number of orders in each state of a machine. Thread: that of the HTTP request. */
#ifndef GATE_COUNTS_H
#define GATE_COUNTS_H

#include "http/exchange.h"

/* Calls order.count. Reads the machine's definition first, to learn its states and the types of the
 * attributes in the parameter `match`. */
enum MHD_Result counts_call(struct exchange *exchange);
enum MHD_Result counts_answer(struct exchange *exchange);

#endif
