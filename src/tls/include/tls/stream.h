/*
 * stream: one TLS connection without its socket. The caller owns the socket: it passes the received
 * bytes to the stream, and sends the bytes that the stream returns.
 *
 * A stream first exchanges a handshake, which takes a private-key operation of about 0.1 ms with
 * the keys of tls/issue.h, and several milliseconds with long RSA keys. Then it is open and carries
 * data.
 *
 * Thread: any, one at a time per stream. Never blocks.
 * Memory: about 10 KiB for an idle stream.
 */
#ifndef TLS_STREAM_H
#define TLS_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "tls/context.h"

enum {
    TLS_BINDING_BYTES = 32,
    TLS_FIRST_BYTE = 0x16,    /* The first byte that each side sends. */
    TLS_RECORD_BYTES = 16384, /* Data in one record. */
};

struct tls_stream;

/* Creates a stream for a connection that this side accepted. */
struct tls_stream *tls_accept(const struct tls_context *context);

/* Creates a stream for a connection that this side dialled. Appends the first bytes to send to
 * `out`. The certificate of the other side must contain `host`, a name or an IP address. Pass NULL
 * as `host` if the context comes from tls_context_unverified(). */
struct tls_stream *tls_dial(const struct tls_context *context, const char *host, struct buf *out);

/* NULL is ignored. */
void tls_free(struct tls_stream *stream);

enum tls_result {
    TLS_CONTINUES,
    TLS_ENDED,  /* The other side has finished sending. This side can still send. */
    TLS_FAILED, /* tls_why() has the reason. `out` may have an alert for the other side. */
};

/* Processes all received bytes. Appends the decrypted data to `plain`. Appends any bytes that the
 * caller must send, such as handshake messages, to `out`. */
enum tls_result tls_receive(struct tls_stream *stream, struct bytes received, struct buf *plain,
                            struct buf *out);

/* Returns whether the handshake is complete. */
bool tls_is_open(const struct tls_stream *stream);

/* Encrypts `plain` and appends it to `out`. The stream must be open. */
void tls_send(struct tls_stream *stream, struct bytes plain, struct buf *out);

/* Finishes sending: appends close_notify to `out`. This lets the other side distinguish the end of
 * the data from a connection that was cut. */
void tls_finish(struct tls_stream *stream, struct buf *out);

/* Returns why the stream has failed, as a part of a sentence: "the certificate was rejected: ...".
 */
const char *tls_why(const struct tls_stream *stream);
/* Returns whether the stream failed because this side rejected the other side's certificate, or
 * because the `host` given to tls_dial() is not a name that a certificate can contain. */
bool tls_rejected_certificate(const struct tls_stream *stream);

/* Returns the common name in the other side's verified certificate. Returns "" if there was no
 * certificate, or if the name is longer than TLS_NAME_MAX or contains a NUL. Valid until
 * tls_free(). */
const char *tls_peer_name(const struct tls_stream *stream);

/* Returns whether the client has a certificate that must be verified again: its chain has expired,
 * or `context` has replaced the context that verified it. `now_s` is Unix time. Takes no time. */
bool tls_client_needs_check(const struct tls_stream *stream, const struct tls_context *context,
                            int64_t now_s);

/* Verifies the client's certificate as a new handshake would, at the cost of a signature check.
 * Returns NULL if it is still trusted, or else the reason as a static string. */
const char *tls_check_client(struct tls_stream *stream, const struct tls_context *context,
                             int64_t now_s);

/* Writes the channel binding to `out`: a value that only the two ends of this open stream know.
 * Members include it when they prove to each other that they know the cluster's secret, which makes
 * the proof invalid on any other connection. So an attacker who relays between two TLS connections
 * cannot reuse the proof. */
void tls_binding(const struct tls_stream *stream, uint8_t out[TLS_BINDING_BYTES]);

#endif
