/*
 * errors: the errors of a gateway for owners.
 *
 * The messages and details of other errors show conditions, hidden values, other orders and
 * quantities. So each error is replaced by its code and a fixed sentence.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_OWNERS_ERRORS_H
#define GATE_OWNERS_ERRORS_H

#include "http/exchange.h"
#include "http/problems.h"

void owner_limit_problem(const struct exchange *exchange, struct problem *problem);

/* Responds with status 503, because access control is off. */
enum MHD_Result owner_refuse_unsecured(struct exchange *exchange);

#endif
