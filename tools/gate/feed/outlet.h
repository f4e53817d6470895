/*
 * outlet: the connection of a stream to its client.
 *
 * Feeds and watches write server-sent events. If the client has asked for a WebSocket, websocket.h
 * converts them, so both protocols have the same parameters, rights and limits.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_FEED_OUTLET_H
#define GATE_FEED_OUTLET_H

#include "http/exchange.h"
#include "net/channel.h"

/* Counts a stream for the client's address, or for its owner, until outlet_release(). Returns false
 * if the address has reached --streams-per-address; then respond with outlet_reject_address(). */
bool outlet_admit(struct exchange *exchange);
enum MHD_Result outlet_reject_address(struct exchange *exchange);
/* Does nothing for a request that was not admitted. */
void outlet_release(struct exchange *exchange);

enum outlet_end { OUTLET_OPEN, OUTLET_CLOSED, OUTLET_STOPPING, OUTLET_EXPIRED, OUTLET_REVOKED };
/* Returns the reason why the stream must end, or OUTLET_OPEN. Thread: any. */
enum outlet_end outlet_check(const struct exchange *exchange);

/* Responds with the text that `read` produces. If `read` has no text, it returns 0, which suspends
 * the stream. Exactly one exchange_resume() must follow, also if outlet_check() reports an end. */
enum MHD_Result outlet_respond(struct exchange *exchange, MHD_ContentReaderCallback read,
                               void *context);
enum MHD_Result outlet_respond_head(struct exchange *exchange);

/* -- For sse.h and websocket.h --------------------------------------------------------------- */

/* Without TLS, a stream needs its own descriptor, because libmicrohttpd will close the present one.
 * With TLS, does nothing. Returns false at the limit of open files; then respond with
 * outlet_reject_files(). */
bool outlet_duplicate_socket(const struct exchange *exchange, struct channel *channel_out);
enum MHD_Result outlet_reject_files(struct exchange *exchange);
/* Separates the exchange from the library's connection. Returns false if the stream cannot continue
 * on `channel`. */
bool outlet_detach(struct exchange *exchange, const struct channel *channel);

#endif
