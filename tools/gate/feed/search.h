/* search: when a client opens the feed with `match=ATTRIBUTE=VALUE`, finds the orders that
 * currently have this value (match.h). Thread: that of the HTTP request. */
#ifndef GATE_FEED_SEARCH_H
#define GATE_FEED_SEARCH_H

#include "http/exchange.h"

/* Converts VALUE to the type that the machine declares for ATTRIBUTE, and asks the cluster for the
 * orders that have this value. Stores a JSON object in `exchange->kept` and calls `then`. In this
 * object, `ids` lists the orders, newest first, and `seq` is the last event that the list reflects.
 * Adds `match_form`, the form of the attribute's index (machine/match.h), to `exchange->given`.
 * If the request is invalid, responds with the error instead of calling `then`. */
enum MHD_Result search_orders(struct exchange *exchange, exchange_fn then);

#endif
