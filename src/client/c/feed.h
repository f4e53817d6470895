/*
 * feed: follows the events of the cluster. A feed receives events through a subscription on one
 * node. If the subscription is lost, a new one continues after the last event, possibly on another
 * node.
 *
 * Thread: I/O, except as noted.
 */
#ifndef CLIENT_FEED_H
#define CLIENT_FEED_H

#include <stdatomic.h>

#include "inbox.h"
#include "list.h"
#include "nodes/cluster.h"
#include "nodes/new_token.h"
#include "quorder.h"
#include "wire/request.h"

/* All feeds of a client that the I/O thread has taken from the inbox (inbox.h). */
struct feeds {
    struct cluster *cluster;
    struct inbox *inbox;
    struct link all;
};

enum feed_state {
    FEED_WAITING,     /* Waits for a node, at least until `not_before_us`. */
    FEED_SUBSCRIBING, /* feed.subscribe is in flight. */
    FEED_FOLLOWING,
    /* The user has closed the feed. feed.unsubscribe is in flight or due, and events are
     * dropped. */
    FEED_LEAVING,
    /* The feed has ended, and its callback has received the reason. The user still has to close the
     * feed. */
    FEED_ENDED,
};

struct qo_feed {
    struct link all;          /* In the inbox, then in feeds.all. */
    struct qo_client *client; /* For qo_feed_close(). */
    struct feeds *feeds;
    enum feed_state state;
    struct arena arena;                    /* Owns the filter. */
    struct wire_request request;           /* feed.subscribe; reused with a new position. */
    char node_address[QO_ADDRESS_MAX + 1]; /* The only node to read from, or "" for any node. */
    qo_feed_fn callback;
    void *context;
    /* Flow control. `credit` is the number of events that the node may send before the client
     * allows more. `credit_left` is the part of it that the node has not used yet. */
    uint32_t credit, credit_left;
    /* The next event to deliver. If the feed starts at QO_SEQ_NEXT (only new events), this is 0
     * until the first answer. */
    uint64_t next_seq;
    uint64_t high_seq; /* The newest event that a node has reported. */
    uint64_t epoch;
    struct node *node; /* NULL if the feed has no subscription. */
    struct subscription subscription;
    int64_t not_before_us; /* The earliest time of the next subscription. */
    int64_t heard_us;      /* When the node last sent something for this feed. */
    /* The next subscription should be on the leader. There are two reasons for this. First, a node
     * that has rejected the subscription may be cut off from the cluster, and then never receives
     * new events. Second, if the feed starts at QO_SEQ_NEXT, a lagging follower could start it at
     * an older event. */
    bool wants_leader;
    struct token_retries token_retries;
    uint32_t attempts;    /* Failed attempts to subscribe; the back-off grows with them. */
    struct arena batch;   /* Owns the events that the callback receives. */
    _Atomic bool closing; /* qo_feed_close() was called. */
    /* Points to a variable of the thread inside qo_feed_close(), which waits until inbox_set_done()
     * sets this variable. NULL if no thread waits. */
    bool *closed_out;
};

void feeds_init(struct feeds *feeds, struct cluster *cluster, struct inbox *inbox);

/* The filters that `struct qo_filter` cannot hold, because its size is fixed. A list that is NULL
 * selects all events. */
struct feed_lists {
    const char *const *ids, *const *resources;
    size_t ids_count, resources_count;
};

/* Returns NULL if an option is invalid or a list is too long. Thread: any. */
struct qo_feed *feed_new(const struct qo_feed_options *options, struct feed_lists lists);
/* Thread: any. */
void feed_free(struct qo_feed *feed);

/* Starts a feed that was in the inbox. */
void feed_begin(struct feeds *feeds, struct qo_feed *feed);
/* For each feed, subscribes, unsubscribes or changes to another node if that is due. */
void feed_timers(struct feeds *feeds);
/* Returns the monotonic time at which feed_timers() must be called next. */
int64_t feed_timer_us(const struct feeds *feeds);
/* Ends and frees all feeds, because the client is being closed. */
void feed_end_all(struct feeds *feeds);

#endif
