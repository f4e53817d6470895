/*
 * source: one subscription to the feed, with the window that it fills (window.h) and the filters of
 * the streams that read this window.
 *
 * The nodes decide which events a token may see, so each caller (callers.h) that has streams has a
 * source, and one more serves all streams without a token. A source lingers for a while after its
 * last stream.
 *
 * Thread: any that holds the mutex of the streams (streams.h), unless a comment says otherwise.
 */
#ifndef GATE_FEED_SOURCE_H
#define GATE_FEED_SOURCE_H

#include "filters.h"
#include "pulse.h"
#include "removal.h"
#include "window.h"

struct caller;
struct streams;

struct source {
    struct list_link link; /* In `streams->sources`. */
    struct streams *streams;
    struct caller *caller; /* NULL for the streams without a token. */
    struct qo_feed *feed;  /* NULL until a node has answered, and after a failure. */
    struct window window;
    struct removal removal;
    struct pulse pulse;
    struct filters filters;
    uint64_t kept_seq; /* The cluster's oldest event, as reported by the last error of `feed`. */
    uint32_t streams_count;
    int64_t used_us;
    bool closing; /* It is no longer in `streams->sources`. */
};

/* Returns the source of a caller, and creates it if there is none. */
struct source *source_find(struct streams *streams, struct caller *caller);
/* Returns the client that has the rights of the source's streams. */
struct qo_client *source_client(const struct source *source);
/* Opens the subscription, unless it is open. `high_seq` is the cluster's latest event. `epoch` is 0
 * if unknown. */
void source_open_feed(struct source *source, uint64_t high_seq, uint64_t epoch);

/* Resumes all streams that wait for an event. */
void source_resume_all(struct source *source);
/* Resumes the streams that need a keep-alive message or have expired, and looks for removed events.
 * Returns false if the source is no longer needed. */
bool source_tick(struct source *source, int64_t now_us);
/* Called without the mutex, because closing a subscription waits for its callback. */
void source_free(struct source *source);

#endif
