/* headers: reads headers that occur several times in a request. HTTP allows this for headers whose
 * value is a list (RFC 9110, 5.3). Thread: that of the HTTP request. */
#ifndef GATE_HTTP_HEADERS_H
#define GATE_HTTP_HEADERS_H

#include <microhttpd.h>
#include <stdbool.h>

/* Returns the values of all headers `name`, separated by commas, or NULL if the request has none.
 * Free the string with mem_free(). */
char *headers_join(struct MHD_Connection *connection, const char *name);

/* Reports whether the request has more than one Host header, which RFC 9112, 3.2 forbids. The RFC
 * also requires the header in HTTP/1.1, but the gateway accepts requests without it: simple health
 * checks do not send it, and must keep working. */
bool headers_have_duplicate_host(struct MHD_Connection *connection);

#endif
