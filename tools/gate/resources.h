/* resources: HTTP handlers for resources, such as seats or stock, that orders hold. Thread: that of
 * the HTTP request. */
#ifndef GATE_RESOURCES_H
#define GATE_RESOURCES_H

#include "http/exchange.h"
#include "wire/methods.h"

/* The parameters that turn a list into a watch, and a test whether the request has one. */
extern const struct wire_param resources_watch_params[];
bool resources_are_watched(const struct exchange *exchange);

/* Answers GET /resources/{kind}/{name}. The cluster's resource.get returns a list, and the response
 * is the only element of that list. */
enum MHD_Result resource_answer(struct exchange *exchange);

/* Answers GET /resources/{kind}: with a page of the list, or with a stream if `watch` is given. */
enum MHD_Result resources_list(struct exchange *exchange);

#endif
