/*
 * framing: rejects requests whose length a proxy could read differently (RFC 9112, 5 and 6), which
 * Debian's versions of libmicrohttpd accept. Decision 0030 lists the library's bugs.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_HTTP_FRAMING_H
#define GATE_HTTP_FRAMING_H

#include "exchange.h"

/* Returns the reason for rejecting the request, or NULL. Sets `exchange->must_close` if no further
 * request may be read from the connection. */
const char *framing_check(struct exchange *exchange);

#endif
