/*
 * https: the certificate with which the gateway serves HTTPS, read again when its files change.
 *
 * The files are checked as a node checks its own (tls/watch.h). While changed files are invalid,
 * the old certificate stays in use. Open connections are not affected by a change.
 *
 * Clients can resume TLS 1.3 sessions with tickets, so the gateway stores nothing for them. A
 * ticket becomes invalid when the certificate is replaced or expires. A resumed session has its own
 * key exchange, and no early data. The gateway requests no client certificates; if it did, it would
 * have to verify them again on resumption.
 *
 * Thread: main, except where noted.
 */
#ifndef GATE_NET_HTTPS_H
#define GATE_NET_HTTPS_H

#include <gnutls/gnutls.h>
#include <stdbool.h>
#include <stdint.h>

/* Reads the files. Returns false after printing the reason. */
bool https_open(const char *cert_file, const char *key_file);

/* Reads the files again, and uses them if they have changed. */
void https_tick(void);

/* Call it after the server has stopped. */
void https_close(void);

/* Returns a server's session for the non-blocking socket `fd`, before its handshake. Thread: any.
 */
gnutls_session_t https_new_session(int fd);
/* Thread: that of the session. */
void https_free_session(gnutls_session_t session);
/* Call it when the handshake has finished, or the session has returned data. A session fails if it
 * receives more than GATE_TLS_INPUT_BYTES_MAX in between. Thread: that of the session. */
void https_note_progress(gnutls_session_t session);

/* Returns the earliest expiry in the certificate's chain, in Unix seconds. Thread: any. */
int64_t https_expiry_s(void);

#endif
