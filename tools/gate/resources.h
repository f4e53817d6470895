/* resources: HTTP handlers for resources, such as seats or stock, that orders hold. Thread: that of
 * the HTTP request. */
#ifndef GATE_RESOURCES_H
#define GATE_RESOURCES_H

#include "http/exchange.h"

/* Answers resource.get with one resource: the only element of the list that the method returns. */
enum MHD_Result resource_answer(struct exchange *exchange);

#endif
