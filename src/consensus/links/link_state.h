/* link_state: the structs and functions that all files of this module share. links.h explains the
 * terms, such as link, opening, proof and place. Thread: the loop. */
#ifndef CONSENSUS_LINKS_LINK_STATE_H
#define CONSENSUS_LINKS_LINK_STATE_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "common/list.h"
#include "common/log.h"
#include "link_hello.h"
#include "link_queue.h"
#include "link_stream.h"
#include "links/links.h"

/*
 * The states of a connection. Each may become CLOSED.
 *   dialled:   LOOKUP -> CONNECTING -> HELLO -> PROOF -> [DECISION ->] LINK
 *   accepted:  HELLO -> PROOF -> [PLACE ->] [DECISION ->] LINK
 *   HELLO, PROOF, PLACE -> REFUSING
 * Of two members, the one with the lower id is the decider: it chooses which connection becomes
 * their link (links.h). The other member waits for this choice in DECISION.
 */
enum conn_state {
    CONN_LOOKUP,
    CONN_CONNECTING,
    CONN_HELLO, /* Waits for the hello of the other side. */
    CONN_PROOF,
    CONN_PLACE, /* Waits while the member's address is dialled, to see which process is there. */
    CONN_DECISION,
    CONN_LINK,
    CONN_REFUSING, /* The refusal is being sent. Received data is ignored. */
    CONN_CLOSED,   /* The memory is freed when all handles are closed. */
};

/* A member knows the cluster's secret, and a second one while the secret is being replaced. */
enum { LINK_SECRETS_MAX = 2 };

struct peer;

/* The IP addresses that a host name resolves to. */
struct link_addresses {
    struct sockaddr_storage list[QO_LINK_ADDRESSES_MAX];
    uint32_t count, next;
};

/* A message or parcel that arrives in parts. */
struct link_parts {
    uint8_t *data; /* From raft_malloc(), or NULL. */
    size_t total, size;
};

struct conn {
    struct links *links;
    struct peer *peer; /* NULL until the other side is known, and after closing. */
    struct list_link in_links;
    enum conn_state state;
    bool dialled;
    bool plain;      /* The other side has answered that it has no TLS. */
    uint32_t secret; /* Index in `secrets` of the secret that this connection uses. */
    bool proved;     /* This side has sent its proof, so the decider may use the connection. */
    bool trusted;    /* The other side has proved that it knows the secret. */
    /* The refusal that follows the proofs if the other side is no longer a member. */
    enum hello_refusal dismissal;
    /* The other side has closed the connection while it was in the state CONN_PLACE. The connection
     * is kept until the result of the dial is known. */
    bool ended;
    bool writing; /* A write from the queue is in progress. */
    /* Counts libuv handles that are not closed yet, and pending DNS lookups. The memory is freed
     * when it reaches 0. */
    uint32_t references;
    uv_timer_t deadline;
    uv_getaddrinfo_t lookup;
    struct link_addresses addresses;
    /* Why dialling failed, or 0. It is UV_ECONNREFUSED only if the connection was refused at every
     * IP address of the peer that this host can dial. */
    int worst;
    struct link_stream *stream;
    struct hello own, theirs;
    uint8_t own_bytes[HELLO_BYTES], their_bytes[HELLO_BYTES];
    uint64_t number;                 /* Rises with each connection that is accepted or dialled. */
    char from[LINK_STREAM_NAME_MAX]; /* In CONN_PLACE: the other end's address. */
    uint64_t link_number;            /* The number in the decider's frame `open`. */
    uint64_t opened_ms;
    /* The id of the other member, if it was removed from the cluster while this connection was its
     * link. Otherwise 0. */
    uint32_t former_member;
    struct buf in; /* Received data that is not a complete frame yet. */
    struct link_parts message, parcel;
    struct link_queue queue;
};

/* Another member. */
struct peer {
    struct links *links;
    uint32_t id; /* 0 if unused. */
    char address[QO_ADDRESS_MAX + 1];
    struct conn *link; /* May be NULL. */
    struct conn *dial; /* A dialled connection that is not a link yet, or NULL. */
    uv_timer_t retry;
    /* Two of the random numbers by which processes identify themselves. `answering` is the process
     * that answered the last dial, or 0. `proved` is the last process of this member that has
     * proved that it knows the secret. */
    uint64_t answering;
    uint64_t proved;
    uint32_t secret; /* Index in `secrets` for the next dial. A refusal changes it. */
    uint32_t tries;  /* Dials since the last link that lived for QO_LINK_STEADY_MS. */
    /* If a dial fails with ECONNREFUSED before this time, the member's process has ended. The time
     * is set when the other side closes the link. */
    uint64_t gone_until_ms;
    struct links_status counts;
    struct log_limit up_lines, down_lines, refusal_lines, copy_lines;
};

struct link_secret {
    uint8_t data[QO_LINK_SECRET_MAX];
    size_t size; /* An empty secret matches members that have no secret. */
};

struct links {
    uv_loop_t *loop;
    uint32_t id;
    char cluster_id[QO_CLUSTER_ID_MAX + 1];
    struct link_secret secrets[LINK_SECRETS_MAX];
    uint32_t secrets_count;
    struct tls_context *tls; /* The context for dialling, or NULL to dial without TLS. */
    bool tls_required;
    uint32_t silence_ms, opening_ms;
    uint64_t process, origin, incarnation;
    struct former_clusters formers;
    struct incarnations *incarnations;
    uint64_t link_numbers; /* Number of the last link that this member opened as the decider. */
    uint64_t numbers;      /* Number of the last connection. */
    uint32_t removed_to;   /* Any id up to this one is a current member or a removed one. */
    uint64_t random;       /* For jitter. */
    bool started, closing;
    bool waits_for_port;   /* The port is not open yet, so this member does not dial. */
    bool verdict_reported; /* `client` was notified that this node must stop. */
    struct transport_client client;
    struct peer peers[QO_MEMBERS_MAX];
    struct peer own;   /* This member, for link_own.c. */
    struct list conns; /* All connections that are not closed, newest first. */
    uint32_t openings; /* Accepted connections that are not links yet. */
    /* Counts handles and connections. links_close() is done when it reaches 0. */
    uint32_t references;
    uv_idle_t completing;        /* Active while `completed` is not empty. */
    struct link_items completed; /* Sends whose callbacks run in the next loop iteration. */
    struct log_limit stranger_lines;
    void (*closed)(void *context);
    void *closed_context;
};

/* -- links.c ----------------------------------------------------------------------------------- */

struct peer *links_peer(struct links *links, uint32_t id); /* May be NULL. */
/* Takes ownership of these queued sends, and calls their callbacks with `status` in the next loop
 * iteration. */
void links_complete_later(struct links *links, struct link_items items, int status);
/* Returns the delay before the next dial, after `tries` >= 1 dials. It starts at
 * QO_LINK_RETRY_MS_MIN and doubles with each dial, up to QO_LINK_RETRY_MS_MAX. `random` shortens it
 * by up to half. */
uint64_t links_retry_ms(uint32_t tries, uint64_t random);
/* Makes the connection its peer's link, and closes the old one. */
void links_opened(struct conn *conn);
/* Closes a connection that has failed or was closed by the other side, and dials again if
 * necessary. `status` is a negative errno or UV_EOF. */
void links_ended(struct conn *conn, int status);
void links_unref(struct links *links);
/* Dials a peer. No other dial to this peer may be in progress. */
void links_dial(struct peer *peer);

/* -- link_conn.c ------------------------------------------------------------------------------- */

/* Takes over `fd` and `tls`, which is NULL without TLS. Returns NULL if the socket cannot be used.
 */
struct conn *conn_accept(struct links *links, int fd, struct tls_stream *tls);
/* Starts a connection. links_opened() or links_ended() follows later. */
struct conn *conn_dial(struct peer *peer);
void conn_read(void *context, struct bytes bytes);
/* Dials the next IP address of the peer's host name. Returns false if there is none. */
bool conn_dial_next(struct conn *conn);
void conn_flush(struct conn *conn);
/* Makes the connection time out in `ms` milliseconds, unless it has become a link by then. */
void conn_limit(struct conn *conn, uint64_t ms);
/* Closes the connection. Unlike links_ended(), does not dial again. */
void conn_close(struct conn *conn);
void conn_unref(struct conn *conn);

/* -- link_opening.c ---------------------------------------------------------------------------- */

void conn_send_hello(struct conn *conn);
/* Reads the request `peer.link` with which an accepted connection begins, and the hello in it.
 * Returns the number of bytes consumed, or 0 if the request is not complete yet. */
size_t conn_take_prefix(struct conn *conn, struct bytes bytes);
/* Handles a frame that arrives before the connection is a link, or a refusal at any time. */
void conn_opening_frame(struct conn *conn, uint8_t type, struct bytes payload);
/* Logs and ends a connection that violates the protocol. */
void conn_reject(struct conn *conn, const char *why);
/* Completes the opening. The other side must have proved that it knows the secret, and must be the
 * process at its member's address. */
void conn_admit(struct conn *conn);
/* Sends a refusal, which is the last frame that this side sends on the connection. */
void conn_refuse(struct conn *conn, enum hello_refusal reason);
/* Like conn_refuse(), but first sends a proof of the secret, so that the other side knows that the
 * refusal comes from a member. */
void conn_refuse_proved(struct conn *conn, enum hello_refusal reason);

/* -- link_place.c: checks which process is at a member's address ------------------------------- */

/* Called when the other side of an accepted connection has proved that it knows the secret. Admits
 * the connection if it comes from the process that is known to be at the member's address.
 * Otherwise the connection waits until a dial to that address shows which process is there. */
void place_check(struct conn *conn);
/* Dials the peer if a connection waits in CONN_PLACE, unless an earlier dial has already connected
 * to the peer. */
void place_dial(struct peer *peer);
/* Called when a dial has received the hello of the process at the member's address. Returns false
 * if the dial is no longer needed and has been closed. */
bool place_answered(struct conn *dial);
/* If the process at the member's address has proved that it knows the secret, refuses the waiting
 * connections of other processes that claim to be this member. */
void place_refuse_copies(const struct conn *dial);
/* Called when the dial with this number has failed. Refuses the connections that waited for its
 * result. */
void place_unanswered(const struct peer *peer, uint64_t number);
/* Called when a connection has ended or timed out. Returns true if it must be kept, because it
 * waits for the result of a dial (CONN_PLACE) or for its refusal to be sent. */
bool place_keeps_open(struct conn *conn, int status);

/* -- link_own.c: checks that this member's own address leads to it ----------------------------- */

/* Sets the address of this member in the configuration. Dials it if it is new. */
void own_set_address(struct links *links, const char *address);
/* Starts the check of this member's address, if the address is known and the port is open. */
void own_check(struct links *links);
/* Returns whether an accepted connection comes from this process, which has dialled its own
 * address. If so, also closes the dialling end of the connection. */
bool own_reached(const struct conn *conn);
/* Called when a dial to this member's own address has ended. Unless it reached this process, dials
 * again later. */
void own_dial_ended(struct peer *own, int status);

/* -- link_dial.c ------------------------------------------------------------------------------- */

/* Finds the IP addresses of the peer. Returns 1 if they are known at once, or a negative errno on
 * failure. Returns 0 if a DNS lookup has started, which calls conn_dial_next() when it is done. */
int link_look_up(struct conn *conn);

#endif
