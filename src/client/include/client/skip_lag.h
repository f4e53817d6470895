/*
 * skip_lag: lets a caller of consumer.list that needs no lag spare the node the count.
 *
 * Nodes before 0.5.0 reject the parameter. During an update, each request may reach a node of
 * either release, so callers try it each time.
 *
 * Thread: any, one at a time per request.
 */
#ifndef CLIENT_SKIP_LAG_H
#define CLIENT_SKIP_LAG_H

#include "quorder.h"

/* Adds `skip_lag` to a request from qo_request_new(). */
void skip_lag_ask(struct qo_request *request);
/* If `result`, which may be NULL, rejects `skip_lag`, removes the parameter and returns true. The
 * caller then sends the request again. */
bool skip_lag_withdraw(struct qo_request *request, const struct qo_result *result);

#endif
