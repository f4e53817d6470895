/*
 * websocket: sends a stream (outlet.h) over a WebSocket (RFC 6455), one text message for each
 * server-sent event. libwslay writes and checks the frames.
 *
 * The stream is read only when all earlier messages have been sent, so a slow client needs no
 * queue.
 *
 * With TLS, libmicrohttpd offers a pair of sockets, but version 0.9.75 passes only four bytes at a
 * time through it. That is enough for input. Output goes directly to the TLS session.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_FEED_WEBSOCKET_H
#define GATE_FEED_WEBSOCKET_H

#include "http/exchange.h"

bool websocket_is_requested(const struct exchange *exchange);
/* Sets `exchange->websocket` and accepts the upgrade, or responds with an error. */
enum MHD_Result websocket_respond(struct exchange *exchange, MHD_ContentReaderCallback read,
                                  void *context);
/* Continues after `read` has returned 0. */
void websocket_resume(struct websocket *websocket);
/* `websocket` may be NULL. */
void websocket_free(struct websocket *websocket);

#endif
