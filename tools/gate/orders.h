/* orders: HTTP handlers for orders. Thread: that of the HTTP request. */
#ifndef GATE_ORDERS_H
#define GATE_ORDERS_H

#include "http/exchange.h"

/* Calls order.create. Generates an id if the request has none. */
enum MHD_Result order_create(struct exchange *exchange);
/* Calls order.list. If the request searches by attribute values, first reads the machine's
 * definition, in order to convert the strings of the query to the declared types. */
enum MHD_Result order_list(struct exchange *exchange);

enum MHD_Result order_answer_receipt(struct exchange *exchange);
enum MHD_Result order_answer(struct exchange *exchange);
enum MHD_Result order_answer_amended(struct exchange *exchange);

#endif
