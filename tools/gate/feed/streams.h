/*
 * streams: the feed as server-sent events.
 *
 * A stream is one open request for the feed, with a filter and a position. A stream that is near
 * the end of the feed reads from the window (window.h), a buffer of the newest events that one
 * subscription fills for all streams with the same token (source.h). A stream that is further back
 * fetches pages of events from the cluster with feed.read, until it reaches the window. Pages and
 * the window use the same sequence numbers, so a stream can switch between them without a gap. A
 * slow client therefore falls behind, but misses no events.
 *
 * Threads: feed_follow() and the callbacks of the outlet run on the thread of the HTTP request.
 * Events and pages arrive on the thread of a separate libquorder client, so that they do not delay
 * the gateway's other calls to the cluster. For a stream with a token, they arrive on the thread
 * of the token's client (callers.h). All other functions run on the main thread. One mutex protects
 * all streams. It is taken before the lock of a loop, and a thread never waits while
 * holding it.
 */
#ifndef GATE_FEED_STREAMS_H
#define GATE_FEED_STREAMS_H

#include <stdbool.h>

#include "gate.h"
#include "http/exchange.h"

struct streams;

/* Returns NULL and sets errno if the libquorder client cannot be created. */
struct streams *streams_new(struct gate *gate, const char *endpoints);

/* Sends keep-alive messages and retries postponed reads. Called once a second. */
void streams_tick(struct streams *streams);

/* Returns the number of open streams. Thread: any. */
uint32_t streams_count(struct streams *streams);

/* Ends all streams. Resumes their suspended connections, so that these can close. */
void streams_end(struct streams *streams);
void streams_free(struct streams *streams);

/* The parameter with which server-sent events include messages that are not events. It is optional
 * because programs may take every line `data:` for an event. */
#define FEED_NOTICES_PARAM                                                                         \
    {                                                                                              \
        .name = "notices", .type = WIRE_TYPE_BOOLEAN,                                              \
        .about = "Also send `position`, `ready` and `gone`, as a WebSocket always does."           \
    }

/* Begins a stream. */
enum MHD_Result feed_follow(struct exchange *exchange);
/* Frees `exchange->stream`, which may be NULL. Thread: that of the HTTP request. */
void stream_free(struct stream *stream);

#endif
