/*
 * streams_state: the state that the files behind streams.h share. follow.c begins a stream,
 * stream.c writes its events, and source.c fills the windows and resumes waiting streams.
 *
 * Thread: any. The caller holds `streams->mutex`, unless a comment says otherwise.
 */
#ifndef GATE_FEED_STREAMS_STATE_H
#define GATE_FEED_STREAMS_STATE_H

#include "source.h"
#include "streams.h"

struct stream {
    struct streams *streams;
    struct exchange *exchange;
    struct filter *filter;
    struct source *source;
    /* The stream may read the window from this event on. The earlier events of a caller's window
     * were selected by the rights that its token had then. */
    uint64_t window_seq;
    bool iso;
    bool has_notices;         /* The client understands `position`, `ready` and `gone`. */
    bool is_ready;            /* It has had `ready`, and all later events came from the window. */
    uint64_t epoch, next_seq; /* `epoch` is 0 until a node has reported it. */

    /* Text that did not fit into the outlet's buffer. */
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
    bool is_confirmed;   /* A node has just reported the end of the feed for this new stream. */
    bool owes_position;  /* The last keep-alive message had none, because of an outage. */
};

struct streams {
    struct gate *gate;
    pthread_mutex_t mutex;
    struct qo_client *client; /* For the streams without a token. */
    struct list sources;
    struct stream *postponed; /* Suspended until the next tick, or until a page is freed. */
    struct stream *with_page; /* Streams that have received a page and still read it. */
    uint32_t pages_count;
    bool ending;
};

/* Resumes one postponed stream, or all of them. */
void streams_resume_postponed(struct streams *streams, bool all);
/* At most GATE_PAGES_MAX pages can be in use. If streams are waiting because of this limit, frees
 * the pages of slow clients. If such a client continues to read, its stream requests the rest of
 * the page again. */
void streams_reclaim_pages(struct streams *streams, int64_t now_us);

bool stream_has_expired(const struct stream *stream);

/* The callback of the outlet. `context` is the stream. Takes the mutex itself. */
ssize_t stream_read(void *context, uint64_t position, char *buffer, size_t size);

#endif
