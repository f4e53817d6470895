/*
 * cluster: the nodes that a client knows, which of them leads, and where requests go.
 *
 * A client keeps a connection to each endpoint (an address that the program has configured), and to
 * every address that a node has named as the leader. If an endpoint does not respond, the client
 * also connects to the other members of the cluster, because the node at that endpoint may have
 * been replaced. Each connection starts with the request `hello`, whose answer names the leader.
 * While calls of the program are in progress, the client repeats `hello` twice a second, to learn
 * of a new leader and to detect a node that no longer answers. So if the leader's host loses power,
 * calls are delayed by about 2 s.
 *
 * The client rejects nodes of another cluster (cluster_id.h). It also rejects nodes with a lower
 * epoch than the highest one seen: the epoch increases when a cluster is restored or recovered, so
 * such nodes have outdated data.
 *
 * Thread: I/O.
 */
#ifndef CLIENT_NODES_CLUSTER_H
#define CLIENT_NODES_CLUSTER_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "client/guide.h"
#include "common/bytes.h"
#include "common/limits.h"
#include "inbox.h"
#include "list.h"
#include "nodes/cluster_id.h"
#include "nodes/credential.h"
#include "nodes/secure.h"
#include "quorder.h"
#include "wire/cut.h"
#include "wire/response.h"

struct node;
struct tls_stream;

/* -- Requests in flight ------------------------------------------------------------------------ */

/* Functions that receive the answer to a request. Each part of the client that sends requests has
 * its own `struct sender`. */
struct sender {
    /* Receives the answer. Returns NULL, or the reason to close the connection. In that case `lost`
     * is called as well. */
    const char *(*answered)(void *context, struct node *node, const struct wire_answer *answer);
    /* Called if the connection ended before the answer. `sent` is true if the whole request was
     * sent, so that the node may have executed it. `code` is the reason why the connection ended.
     * The function may be NULL. */
    void (*lost)(void *context, struct node *node, bool sent, enum qo_code code);
    /* The requests belong to calls of the program, and so count against
     * QO_CLIENT_CONNECTION_CALLS_MAX. */
    bool sends_calls;
};

/* A request that the node has not answered yet. */
struct slot {
    uint32_t msgid;              /* 0 if the slot is free. */
    const struct sender *sender; /* If NULL, the answer will be dropped. */
    void *context;
    bool is_call;
    uint64_t end;        /* `node.queued` just after the request was added to `node.out`. */
    int64_t deadline_us; /* A node that has not answered by then is stuck. */
};

/* A subscription to the feed: the node sends events for it as notifications. */
struct subscription {
    struct link place; /* The link in node.subscriptions, from the moment the request is sent. */
    bool is_open;      /* The node has confirmed the subscription: `id` is valid. */
    uint64_t id;
    /* Receives events. Returns NULL, or why the connection must be closed. */
    const char *(*notified)(struct subscription *subscription, struct wire_page *page);
    /* Called when the connection has ended. The subscription is no longer in the node's list. */
    void (*lost)(struct subscription *subscription);
};

/* -- Nodes ------------------------------------------------------------------------------------- */

enum node_state {
    NODE_IDLE,      /* Waits until `retry_at_us`. */
    NODE_RESOLVING, /* `lookup` is in progress. */
    NODE_CONNECTING,
    NODE_GREETING, /* Connected; the node has not answered hello yet. */
    NODE_READY,
};

enum { NODE_SOCKETS_MAX = 8 }; /* The maximum number of IP addresses kept for one host name. */

struct node {
    struct cluster *cluster;
    char address[QO_ADDRESS_MAX + 1]; /* "" if this element of cluster.nodes is free. */
    bool learned; /* The address is not a configured endpoint, so another address may replace it. */
    enum node_state state;
    int64_t retry_at_us, state_until_us;
    /* Consecutive failures. The delay before the next attempt grows with this number. */
    uint32_t failures;
    bool unreachable; /* The last attempt to connect has failed. */
    /* Until this time, the client does not accept the node as the leader. */
    int64_t suspect_until_us;
    /* Since this time, the node's answers to hello have named no leader. 0 if the last one named a
     * leader. */
    int64_t alone_since_us;
    uint64_t epoch; /* From the node's last answer to hello. */
    /* If the last connection was closed because the node belongs to another cluster, the id of that
     * cluster. Otherwise "". */
    char other_cluster[QO_CLUSTER_ID_MAX + 1];
    bool was_greeted; /* A node of the right cluster has answered at this address before. */
    bool is_awaited;  /* The first request waits for this endpoint's cluster id. */

    struct sockaddr_storage sockets[NODE_SOCKETS_MAX];
    uint32_t sockets_count, sockets_next;
    /* The address with which the last attempt began. It counts only while `unreachable` is set. */
    struct sockaddr_storage first_socket;
    struct lookup *lookup; /* The DNS lookup in progress (resolve.h), or NULL. */

    /* The connection (node.c). */
    int fd; /* -1 if there is no connection. */
    struct wire_cutter cutter;
    struct buf in, out;
    size_t out_at;            /* Bytes of `out` that the socket has accepted. */
    uint64_t queued, written; /* Total bytes added to `out`, and total bytes sent. */
    struct slot *slots; /* QO_OUTSTANDING_MAX slots. The index is msgid % QO_OUTSTANDING_MAX. */
    uint32_t msgid_last;
    uint32_t slots_used;
    int64_t slots_due_us; /* At or before the earliest deadline of a slot. */
    uint32_t calls_count; /* Calls without an answer. Includes calls that no longer wait for it,
                             since they still count against the node's limit for a connection. */
    int64_t heard_us;     /* When the last bytes arrived. */
    int64_t asked_us;     /* When the last hello was sent. */
    bool asking;          /* The last hello has no answer yet. */
    bool shows_token;     /* The last hello had a token. */
    struct link subscriptions;
    char token[QO_TOKEN_MAX + 1]; /* The token with which the connection was opened. */
    /* If not 0, the connection gets no new requests, and is closed at this time (new_token.h). */
    int64_t close_at_us;

    /* See secure.h. */
    struct tls_stream *tls; /* NULL for a connection without TLS. */
    struct buf sealed;      /* Encrypted output. */
    size_t sealed_at;       /* Bytes of `sealed` that the socket has accepted. */
};

struct cluster {
    /* Set when the client is opened. */
    struct inbox *inbox;
    char client[QO_NAME_MAX + 1]; /* The client's name, for hello. */
    struct credential token;
    struct secure secure;
    uint32_t connect_timeout_ms;
    bool logs;     /* Writes log lines to standard error. */
    bool is_guide; /* See client/guide.h. */

    int64_t now_us;  /* The monotonic clock, read once per iteration of the loop. */
    uint64_t chance; /* The state of cluster_chance(). */
    struct node nodes[QO_CLIENT_NODES_MAX];
    struct node *leader; /* NULL if the leader is unknown. */
    uint32_t first_node; /* cluster_choose() looks for a ready node from this index on. It is
                            random, so that clients use different nodes. */
    int64_t adopt_at_us; /* The earliest time at which the guide's addresses are read again. */
    struct guide_addresses members; /* From the last answer to hello that named a leader. */
    bool has_tried_members;         /* See cluster_try_members(). */
    struct cluster_id id;
    uint64_t epoch;       /* The highest epoch in any answer to hello. */
    uint32_t calls_count; /* Calls in progress (call.c). */
    /* Why the last connection failed, or "" if none has failed. */
    char trouble[QO_ERROR_MESSAGE_MAX + 1];
    enum qo_code trouble_code; /* The error code of that failure. */
    bool logged_outage;        /* The client has logged that no node responds. */
    /* Since this time, calls have been in progress but no node has named a leader. 0 if a node
     * names one, or if there are no calls. */
    int64_t leaderless_since_us;
    bool logged_leaderless; /* The client has logged that calls wait for a leader. */
};

void cluster_init(struct cluster *cluster, struct inbox *inbox);
/* Returns the next random number (splitmix64), for jitter. */
uint64_t cluster_chance(struct cluster *cluster);

/* Returns the node with that address, adding it if necessary. Returns NULL if the address is
 * invalid or the table is full. */
struct node *cluster_find(struct cluster *cluster, struct bytes address, bool learned);
/* Appends an address to a list, unless it is empty or too long, or the list is full. */
void cluster_append_address(struct guide_addresses *list, struct bytes address);
void cluster_add_nodes(struct cluster *cluster, const struct guide_addresses *list);
/* Adds the last known members once in each outage, because all nodes that the client has used may
 * have left the cluster. */
void cluster_try_members(struct cluster *cluster);
/* Returns the node to which a request should be sent now, or NULL if the request has to wait.
 * `address` is the only node that may get the request, or "" for any node. If `wants_leader` is
 * set, the leader is preferred. */
struct node *cluster_choose(struct cluster *cluster, const char *address, bool wants_leader);
/* Returns whether any node is in the state NODE_READY. */
bool cluster_is_reached(const struct cluster *cluster);

/* Handles the answer to hello. Returns NULL, or the reason why the node must not be used. */
const char *cluster_greeted(struct node *node, const struct wire_hello *hello);
/* Returns whether the node has an older epoch than another node. Such a node has the data from
 * before the cluster was restored or recovered, so its answers are outdated. */
bool cluster_is_outdated(const struct node *node);
/* Returns whether the client knows the cluster's current epoch: it has tried all addresses, and a
 * node names a leader. Only then can it trust the error `position_lost`, which means that a
 * position in the feed no longer exists. Before that, the error may come from a node with outdated
 * data. */
bool cluster_knows_epoch(const struct cluster *cluster);
/* Records the leader that a node has named. Does nothing if `address` is BYTES_NONE. */
void cluster_learn_leader(struct cluster *cluster, struct bytes address);
/* Marks a node that was expected to be the leader but did not act as one. For a while, the client
 * does not accept it as the leader, even if other nodes name it. */
void cluster_suspect(struct node *node);
/* If the last attempt to connect has failed for every node, logs once that no node responds. */
void cluster_log_outage(struct cluster *cluster);
/* Logs that the outage has ended, if there was one. */
void cluster_log_recovery(struct node *node);
/* Returns whether the node seems to be cut off from the leader: its answers to hello have named no
 * leader for QO_CLIENT_ALONE_MS, although another node names one. */
bool cluster_is_cut_off(const struct node *node);

#endif
