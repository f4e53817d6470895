/*
 * websocket: sends a stream (outlet.h) over a WebSocket (RFC 6455), one text message for each
 * server-sent event. libwslay writes and checks the frames.
 *
 * The stream is read only when all earlier messages have been sent, so a slow client needs no
 * queue.
 *
 * libmicrohttpd only sends the response to the upgrade. Then the WebSocket takes the socket and the
 * exchange, and the library closes its connection. Otherwise the library would examine every open
 * WebSocket whenever it resumes a request.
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
/* Called when the library has finished the request. Returns true if the upgrade has succeeded; the
 * WebSocket then frees the exchange when it ends. `websocket` may be NULL. */
bool websocket_take_over(struct websocket *websocket);
/* Continues after `read` has returned 0. */
void websocket_resume(struct websocket *websocket);
/* `websocket` may be NULL. */
void websocket_free(struct websocket *websocket);

#endif
