/* sse: the parts that all responses with server-sent events share. Thread: that of the HTTP
 * request. */
#ifndef GATE_FEED_SSE_H
#define GATE_FEED_SSE_H

#include "http/exchange.h"

/* Counts a stream for the client's address, or for its owner, until sse_release(). Returns false if
 * the address has reached --streams-per-address; then respond with sse_reject_address(). */
bool sse_admit(struct exchange *exchange);
enum MHD_Result sse_reject_address(struct exchange *exchange);
/* Does nothing for a request that was not admitted. */
void sse_release(struct exchange *exchange);

/* Responds with the text that `read` produces. `end` may be NULL. */
enum MHD_Result sse_respond(struct exchange *exchange, MHD_ContentReaderCallback read,
                            void *context, MHD_ContentReaderFreeCallback end);
enum MHD_Result sse_respond_head(struct exchange *exchange);

#endif
