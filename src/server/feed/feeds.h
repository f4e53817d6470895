/*
 * feeds: handles the methods feed.read, feed.subscribe, feed.credit and feed.unsubscribe.
 *
 * Reader threads read events up to this node's watermark, the last event that reads on this node
 * can see (feed/feed.h). A feed.read that finds nothing waits for the watermark to move, for up to
 * `wait_ms`. A subscription sends events as long as the client reads from its connection and the
 * subscription has credit. The *credit* is the number of further events that the client has allowed
 * the node to send. Responses contain `next_seq`, the position at which the client continues; no
 * new event ever appears before this position. Each node answers for itself; these requests are not
 * forwarded.
 *
 * Limits: QO_SUBSCRIPTIONS_MAX subscriptions per session, node_reads_bytes_max() bytes for the
 * filters of all subscriptions. Waiting reads count as pending requests.
 *
 * Thread: loop.
 */
#ifndef SERVER_FEED_FEEDS_H
#define SERVER_FEED_FEEDS_H

#include "node.h"

struct feeds;
struct subscription;

struct feeds *feeds_open(void);

/* Ends all subscriptions of a session. `subscriptions` is the session's list of them, which is
 * empty afterwards. */
void feeds_session_ended(struct node *node, struct subscription **subscriptions);

/* The number of subscriptions, and the number of events that the slowest one still has to read. */
struct feeds_status {
    uint64_t subscriptions, behind;
};
struct feeds_status feeds_status(const struct node *node);

/* Returns whether any subscription exists. If so, feeds_progress() may have events to send when the
 * watermark has moved. */
bool feeds_wait(const struct node *node);
/* Sends new events. Called when the watermark has moved. */
void feeds_progress(struct node *node);
/* Sends heartbeats, and the events that could not be sent earlier. Called on every tick. */
void feeds_expire(struct node *node, int64_t now_us);

#endif
