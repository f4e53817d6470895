/*
 * named: the default handlers of a route (route.h). They call the route's protocol method by name,
 * and pass on the parameters of the HTTP request unchanged.
 *
 * Most routes need only named_call() and named_answer(). Thread: that of the HTTP request.
 */
#ifndef GATE_HTTP_NAMED_H
#define GATE_HTTP_NAMED_H

#include "exchange.h"

/* Calls the route's method with the parameters of the HTTP request. If the call succeeds, responds
 * with the route's `answer` function, or with named_answer() if the route has none. */
enum MHD_Result named_call(struct exchange *exchange);

/* Answers with those keys of the result that the route's schema contains. If there is a next page,
 * the Link header contains its URL. */
enum MHD_Result named_answer(struct exchange *exchange);
/* The same with another body, in MessagePack. */
enum MHD_Result named_answer_page(struct exchange *exchange, struct bytes page);

/* Answers with the only item of the list `key` in the result. */
enum MHD_Result named_answer_item(struct exchange *exchange, const char *key);

#endif
