/*
 * encrypted: sessions whose connection uses TLS. They share the port with plain connections: the
 * first byte distinguishes them.
 *
 * Received bytes are decrypted into the session's input, and its output is encrypted when it is
 * sent, so that session.c handles both kinds in the same way.
 *
 * A handshake takes more time than most requests. It proceeds in steps, each of which handles the
 * bytes of one read from the socket. After QO_TLS_STEPS_MAX steps or QO_TLS_STEPS_MS in one loop
 * iteration, further handshakes wait for a later iteration. This leaves time for the messages of
 * other members, so the links to them stay up when thousands of clients connect at once.
 *
 * Such a crowd takes longer than a client waits. If clients were served in turn, each would give up
 * before its second step, and none would ever get in. So handshakes that have begun finish first,
 * and then the newest one begins, whose client has the most time left.
 *
 * Thread: loop.
 */
#ifndef SERVER_SESSIONS_ENCRYPTED_H
#define SERVER_SESSIONS_ENCRYPTED_H

#include <stdbool.h>

#include "session_state.h"

/* Returns true if this node accepts TLS and the first bytes of a connection begin a TLS
 * handshake. */
bool encrypted_opening(const struct node *node, struct bytes first);

/* Starts TLS for a session. The input that the session has received so far is treated as the start
 * of the handshake. */
void encrypted_begin(struct session *session);

/* Decrypts received bytes into the session's input, and handles that input. */
void encrypted_receive(struct session *session, struct bytes received);

/* Encrypts the session's output and empties the output buffer. Returns the encrypted bytes to send.
 * `last` means that no output will follow. */
struct buf *encrypted_output(struct session *session, bool last);
/* Encrypts the small outputs of all sessions that wait for a flush. Without system calls in
 * between, OpenSSL's code stays in the processor's caches. */
void encrypted_seal_queued(const struct sessions *sessions);

/* Returns whether the handshake has taken too long. */
bool encrypted_is_overdue(const struct session *session, int64_t now_us);

/* Closes the oldest waiting handshakes whose clients have reset their connections. Their next
 * attempts would otherwise fill the node's limit of connections. Called on every tick. */
void encrypted_close_abandoned(struct sessions *sessions);

/* Closes the sessions whose client certificate has expired, or whose authority is no longer
 * trusted. Verifies at most QO_TLS_CHECKS_MAX certificates; the next call continues. */
void encrypted_close_untrusted(struct sessions *sessions);

/* Frees the session's TLS stream and its buffers. */
void encrypted_free(struct session *session);

#endif
