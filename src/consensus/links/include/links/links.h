/*
 * links: carries messages, notes and parcels between members. Implements struct transport
 * (transport.h) over TCP, on the node's loop, through the one port that clients use too.
 *
 * Connection: a TCP connection between two members, from its first byte on.
 *
 * Opening: the handshake that must succeed before a connection may carry anything. It shows who the
 * two sides are, that they belong to the same cluster, and that both know the cluster's secret if
 * there is one.
 *
 * Link: a connection whose opening succeeded. Two members have at most one.
 *
 * Decider: of two members, the one with the lower id. It decides which connection becomes their
 * link.
 *
 * Process: each process identifies itself by a random number that it chooses at its start. The
 * number shows whether a member has restarted.
 *
 * Note: a small message of consensus that may be lost (consensus/notes.h).
 *
 * Parcel: data of other modules, such as pieces of a checkpoint and forwarded requests.
 *
 * Lane: one of a link's three send queues. The first lane, which has the highest priority, carries
 * votes, acks and notes. The second carries AppendEntries and TimeoutNow. The third carries
 * parcels.
 *
 * Part: a message or parcel that is larger than QO_LINK_PART_BYTES is sent in several parts.
 *
 * Protocol. Sessions of clients and links both begin with a MessagePack-RPC request. The method
 * distinguishes them:
 *   94 00 01 a9 "peer.link" 91 c4 N   then N bytes: the hello of the side that dialled
 * From there on both sides send frames (frame.h): checksum, length, type, payload. D is the side
 * that dialled, and A is the side that accepted:
 *   D  hello     version, ids, cluster id, origin, incarnation, process, a nonce   (link_hello.h)
 *   A  hello     the same about itself, immediately
 *   D  proof     HMAC-SHA-256 over both hellos, keyed with the secret
 *   A  proof     the same HMAC with another label, after A has checked D's place (below)
 *   the decider: open, with a number that rises with each of its links
 * A side that does not accept the other one sends a refusal, with a reason code and an explanation
 * that both sides log, and closes the connection.
 *
 * Place: the check that D really runs at its member's address. A data directory can be copied, and
 * a process that runs on the copy knows everything that the real member knows. The only difference
 * is that it does not answer at the member's address. So A accepts D only if D is the process that
 * answered when A last dialled D's address. Otherwise, A dials D's address immediately, and D waits
 * for the result. This costs one more hello for the first link of each process. Every hello is
 * answered immediately, so two members that check each other at the same time both succeed. The
 * check can fail in two ways:
 *   - Another process answers at the address, and proves that it knows the secret: D runs on a
 *     copy. A sends its own proof and then refuses D with the reason `copy`, which ends D's node
 *     (transport.h). The proof ensures that only a real member can end a node in this way.
 *   - No process answers at the address as that member: D is refused with `place` and continues to
 *     dial. D may be the real member, which has moved to a new address.
 * A bases a refusal only on a dial that it started after D had connected. An older dial may have
 * reached the previous process of D's member, before a restart. A member that was removed from the
 * cluster is refused like a copy, but with the reason `removed`.
 *
 * Recovery. The survivor of `quorderd recover` knows the ids and origins of its former clusters. If
 * D belongs to one of them, the survivor answers as the member that it was there, exchanges the
 * proofs, and refuses D with `recovered`, which ends D's node. Only a side that has dialled obeys
 * such a refusal. So a recovered copy of a directory that runs at another address ends no node.
 *
 * Own address. Each member also dials its own address, and logs a warning if that does not reach
 * the member itself. The address must work, because clients are redirected to it when the member is
 * the leader.
 *
 * Which connection remains. Both members dial: when they learn of each other, and immediately after
 * a link is lost. Only the decider turns a connection into a link, with `open`. A link with a
 * higher number, or with a new process at the other end, replaces the previous link at both ends.
 *   - If the other side dialled, the decider opens the connection immediately, and gives up its own
 *     dial. The other side dials only while it has no link, so if the decider still has one, that
 *     link is dead at the other end. This way a restarted member is not locked out by the link of
 *     its former process.
 *   - If the decider dialled, it opens the connection only if it has no link to that process.
 *   - The other side gives up its own dial only before it has sent its proof. After that, the
 *     decider may already be using that connection.
 * The decider closes a connection as redundant only after it has opened a newer one. The other side
 * does so only after it has read the `open` of a newer one. So these rules never leave two members
 * without a link for longer than a dial takes.
 *
 * Broken links. A member notices a broken link at the latest when it sends: the data is rejected,
 * or not acknowledged for QO_LINK_SILENCE_MS. Until then, two members may each regard a different
 * broken connection as their link.
 *
 * Order: each lane delivers its data in the order in which it was sent. Between two parts of a
 * large message, data from lanes of higher priority may be sent. AppendEntries never overtake each
 * other: a heartbeat that refers to entries which have not arrived yet would be rejected, and the
 * leader would send all of them again. So while AppendEntries wait, each heartbeat is sent twice.
 * One copy waits behind them. The other copy is sent immediately, to show that the leader is alive,
 * and refers to no entry (prev_log_index 0, leader_commit 0).
 *
 * Failures: send() always succeeds. Its callback reports RAFT_NOCONNECTION (no link, or it broke
 * before everything was written), RAFT_BUSY (QO_LINK_QUEUE_BYTES_MAX or QO_LINK_MESSAGES_MAX
 * reached), RAFT_TOOBIG (more than QO_LINK_MESSAGE_BYTES_MAX) or RAFT_INVALID (InstallSnapshot, or
 * not a member). Nothing is queued for a member without a link. Invalid frames and messages, and
 * frames in the wrong state, close the connection.
 *
 * Gone: if the other side closes or resets a link, and refuses a new connection within
 * QO_LINK_GONE_MS, its process has ended. The callback `gone` (transport.h) reports this, once per
 * lost link. If the member's address is a host name, the member counts as gone only if the
 * connection is refused at every IP address of that name that this host can dial.
 *
 * Secret: the opening proves that the other side knows the cluster's secret. While the secret is
 * being replaced, members know both the old and the new one. The side that accepts the connection
 * accepts a proof with either secret, and uses the same secret for its own proof. After a refusal,
 * the side that dialled uses its other secret for the next dial.
 *
 * TLS: frames have checksums, not MACs, so without TLS the secret keeps out misconfigured nodes and
 * those of other clusters, but not an attacker who can change packets. A member with a certificate
 * dials with TLS. Certificates are not checked, because the cluster must not lose its majority when
 * certificates expire. Instead, the HMAC of each proof also covers a secret that only the two ends
 * of the TLS connection know (link_stream_binding()). A man in the middle would have a TLS
 * connection to each side, with different secrets, so the proofs would not match. If the other side
 * answers without TLS, it has no certificate or an older release. Then it is dialled without TLS,
 * unless TLS is required.
 *
 * Thread: the loop. No function invokes a callback before it returns.
 *
 * Signals: the node must ignore SIGPIPE (consensus_prepare_process()), which libuv's writes can
 * raise.
 *
 * Memory: the queues for one member hold at most QO_LINK_QUEUE_BYTES_MAX of messages and
 * QO_LINK_PARCELS_BYTES_MAX of parcels. Log entries count too, although they are borrowed, not
 * copied. In addition, one message and one parcel from each member are buffered while they arrive.
 */
#ifndef CONSENSUS_LINKS_H
#define CONSENSUS_LINKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "links/transport.h"

struct incarnations;
struct links;
struct tls_stream;
struct uv_loop_s;

/* The clusters from which this member was recovered, oldest first. */
struct former_clusters {
    uint32_t count;
    struct former_cluster {
        uint64_t origin;
        char cluster_id[QO_CLUSTER_ID_MAX + 1];
    } list[QO_FORMER_CLUSTERS_MAX];
};

struct links_options {
    struct uv_loop_s *loop; /* Borrowed until links_close() is done. */
    uint32_t id;            /* This member's id, at least 1. */
    const char *cluster_id; /* Copied. */
    /* Identifies the cluster's creation (consensus_origin()). Members connect only if their origins
     * are equal. */
    uint64_t origin;
    struct former_clusters formers;
    uint64_t incarnation; /* Identifies this member's data directory. */
    /* The known directories of the other members. Borrowed. If NULL, any directory is accepted. */
    struct incarnations *incarnations;
    /* The cluster's secret, at most QO_LINK_SECRET_MAX bytes, or BYTES_NONE. Copied. */
    struct bytes secret;
    bool has_old_secret;     /* Other members may also use `old_secret`. */
    struct bytes old_secret; /* Like `secret`. */
    bool tls;                /* Dial with TLS. */
    bool tls_required;       /* Neither dial nor accept without TLS. */
    /* A link is lost if the member acknowledges nothing for this time. 0 means
     * QO_LINK_SILENCE_MS. */
    uint32_t peer_timeout_ms;
    uint32_t opening_ms; /* Timeout for a whole opening. 0 means QO_LINK_OPENING_MS. */
    bool waits_for_port; /* Do not dial before links_port_opened(). */
};

/* Creates the object that manages all links. It carries nothing before transport.start(). */
struct links *links_open(const struct links_options *options);

/* Returns the interface for the rest of consensus. Valid until links_close(). */
struct transport links_transport(struct links *links);

/* Starts dialling, if `waits_for_port` was set. While this member's port is closed, no link can
 * pass the check of its place, and a dial of its own address fails. */
void links_port_opened(struct links *links);

/* Sets the highest id that any member has had. Ids are never used again, so an id up to `last_id`
 * that is not a member now was removed. Its connections are refused with `removed`. */
void links_removed(struct links *links, uint32_t last_id);

/* Returns whether a connection with these first bytes is a link. If fewer than LINKS_PREFIX_BYTES
 * have arrived, true means only that it may be a link, because a client's request can begin with
 * the same bytes. Thread: any. */
enum { LINKS_PREFIX_BYTES = 15 };
bool links_may_be_opening(struct bytes first);

/*
 * Takes over a connection for which links_may_be_opening() returned true.
 *
 *   fd            a dup of the socket. The caller no longer reads from the socket. Closed if the
 *                 connection is not accepted.
 *   tls           the TLS stream of the connection, also taken over, or NULL.
 *   already_read  all data that was read from it, decrypted, including the prefix. Copied.
 *
 * If QO_LINK_OPENINGS_MAX accepted connections are still in their opening, the oldest is closed.
 */
void links_accept(struct links *links, int fd, struct tls_stream *tls, struct bytes already_read);

/* Returns whether the address is valid: name:port, IPv4:port or [IPv6]:port. Thread: any. */
bool links_address_valid(const char *address);

struct links_status {
    bool up;               /* There is a link. */
    uint64_t queued_bytes; /* Not yet written to the socket. */
    uint32_t queued_messages;
    uint64_t opened;   /* Links that were established since the start. */
    uint64_t gone;     /* Calls of `gone`. */
    uint64_t attempts; /* Connections dialled since the start. */
};
/* Returns false if `member` is not another member. */
bool links_status(struct links *links, uint32_t member, struct links_status *status_out);

/* Closes all connections, completes waiting sends with RAFT_CANCELED, frees the links, and then
 * calls `closed` (may be NULL) on the loop. A real node never calls this function: it ends with
 * _exit(). */
void links_close(struct links *links, void (*closed)(void *context), void *context);

#endif
