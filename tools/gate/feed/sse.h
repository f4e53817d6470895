/*
 * sse: sends a stream (outlet.h) as server-sent events.
 *
 * libmicrohttpd only sends the head of the response. Then the stream takes the socket and the
 * exchange, like a WebSocket and for the same reason (websocket.h). The connection ends with the
 * stream. Its input is never read, so only a failed write shows that the client has left.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_FEED_SSE_H
#define GATE_FEED_SSE_H

#include "http/exchange.h"
#include "net/channel.h"

/* Sets `exchange->sse`, and returns the response. Takes ownership of `channel`, which is a
 * duplicate of the socket, or closed with HTTPS. */
struct MHD_Response *sse_open(struct exchange *exchange, struct channel channel,
                              MHD_ContentReaderCallback read, void *context);
/* Called when the library has finished the request. Returns true if the head was sent; the stream
 * then frees the exchange when it ends. `sse` may be NULL. */
bool sse_take_over(struct sse *sse);
/* Continues after `read` has returned 0. */
void sse_resume(struct sse *sse);
/* `sse` may be NULL. */
void sse_free(struct sse *sse);

#endif
