/*
 * streams_state: the state that the three files behind streams.h share. follow.c begins a stream,
 * stream.c writes its events, and streams.c fills the window and resumes waiting streams.
 *
 * Thread: any. The caller holds `streams->mutex`, unless a comment says otherwise.
 */
#ifndef GATE_FEED_STREAMS_STATE_H
#define GATE_FEED_STREAMS_STATE_H

#include "addresses.h"
#include "filters.h"
#include "removal.h"
#include "streams.h"
#include "window.h"

struct stream {
    struct streams *streams;
    struct MHD_Connection *connection;
    struct filter *filter;
    uint64_t address;      /* A hash of the client's address; see rates_hash_address(). */
    struct caller *caller; /* NULL without a token. With one, the stream never uses the window, but
                              reads pages with the rights of the token. */
    bool iso;
    uint64_t epoch, next_seq; /* `epoch` is 0 until a node has reported it. */
    /* The client's start position, if the stream reads earlier events to update its private filter.
     * These events are not sent. Otherwise 0. */
    uint64_t start_seq;

    /* Text that did not fit into the buffer of libmicrohttpd. */
    struct buf rest;
    size_t rest_written;
    int64_t written_us;

    struct qo_result *page; /* Events that the stream has read itself, without the window. */
    size_t page_next;
    int64_t page_since_us;
    bool at_end;   /* The last page reached the end of the feed. */
    bool rejected; /* A node rejected the filter. The client gets the error when it reconnects. */
    /* The cluster was restored after the search for the orders of `match`. The stream ends after
     * `position_lost`. When the client reconnects, the gateway searches again. */
    bool outdated;

    struct stream *next; /* The link in one list: `filter->waiting`, `postponed` or `with_page`. */
    bool send_alive;     /* Send a keep-alive message next. */
};

struct streams {
    struct gate *gate;
    pthread_mutex_t mutex;
    struct qo_client *client;
    struct qo_feed *feed; /* Fills the window; NULL while there are no streams. */
    struct window window;
    struct removal removal;
    uint64_t kept_seq; /* The cluster's oldest event, as reported by the last error of `feed`. */
    struct filters filters;
    struct addresses addresses;
    struct stream *postponed; /* Suspended until the next tick, or until a page is freed. */
    struct stream *with_page; /* Streams that have received a page and still read it. */
    uint32_t count, pages_count;
    int64_t used_us;
    bool closing; /* `feed` is being closed, as there are no streams. */
    bool ending;
};

/* Resumes one postponed stream, or all of them. */
void streams_resume_postponed(struct streams *streams, bool all);
/* Opens the subscription that fills the window, unless it is open. `high_seq` is the cluster's
 * latest event. `epoch` is 0 if unknown. */
void streams_open_feed(struct streams *streams, uint64_t high_seq, uint64_t epoch);
/* At most GATE_PAGES_MAX pages can be in use. If streams are waiting because of this limit, frees
 * the pages of slow clients. If such a client continues to read, its stream requests the rest of
 * the page again. */
void streams_reclaim_pages(struct streams *streams, int64_t now_us);

/* The callbacks of libmicrohttpd. `context` is the stream. They take the mutex themselves. */
ssize_t stream_read(void *context, uint64_t position, char *buffer, size_t size);
void stream_free(void *context);

#endif
