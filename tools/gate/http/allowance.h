/*
 * allowance: decides for which client a request counts, and applies its rate limits (rates.h)
 * and the limit of an owner's open requests.
 *
 * The functions that count return 0 if the request is allowed, and otherwise the seconds after
 * which the client may retry.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_HTTP_ALLOWANCE_H
#define GATE_HTTP_ALLOWANCE_H

#include "exchange.h"

/* Also calls login_identify(), unless the address has reached its limit. An owner's request, other
 * than a stream, counts for GATE_OWNER_OPEN_REQUESTS_MAX until allowance_release(). */
uint32_t allowance_count_request(struct exchange *exchange);
void allowance_release(const struct exchange *exchange);
/* Counts the bytes that an owner's event or its refusals may store. */
uint32_t allowance_count_write(const struct exchange *exchange);
/* Reports whether a stream may read another page from a node now. An owner's streams together get
 * as many pages as it gets requests. */
bool allowance_admits_page(const struct exchange *exchange);

#endif
