/* filters: applies the states and the period of an order.list request to an order's record.
 * Thread: reader. */
#ifndef SERVER_ORDERS_FILTERS_H
#define SERVER_ORDERS_FILTERS_H

#include "requests/reading.h"

/* Makes the response an error, and returns false, if a bound looks like a present-day time in
 * seconds or milliseconds. It would silently select nothing, or everything. */
bool filters_check_unit(struct reading *reading, const char *field, bool is_given, int64_t bound);
/* Reports whether the order entered its state in the requested period. */
bool filters_pass_period(const struct wire_request *wire, const struct order_record *record);
/* Reports whether the order is also in one of the requested states. */
bool filters_pass(const struct reading *reading, const struct order_record *record);

#endif
