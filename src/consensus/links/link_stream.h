/*
 * link_stream: a stream of bytes to one other process, over TCP with or without TLS. The other
 * files of this module do not depend on TCP. The other side's certificate is not checked. Instead,
 * the handshake of a link (links.h) authenticates both sides with the cluster's secret, and ties
 * this proof to the TLS connection with link_stream_binding().
 *
 * Thread: the loop. Callbacks never run inside a call to one of these functions.
 * Memory: a stream frees itself after link_stream_close(). The only callback after that is
 * `closed`.
 */
#ifndef CONSENSUS_LINKS_LINK_STREAM_H
#define CONSENSUS_LINKS_LINK_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/bytes.h"

/* Bytes of an address with its port, including the NUL. */
enum { LINK_STREAM_NAME_MAX = 64 };

struct link_stream;
struct tls_context;
struct tls_stream;
struct uv_loop_s;

struct link_stream_client {
    void *context;
    /* The result of link_stream_dial(): 0, or a negative errno, after which the stream can only be
     * closed. UV_EPROTONOSUPPORT means that this side has dialled with TLS, but the other side does
     * not use TLS. */
    void (*connected)(void *context, int status);
    void (*read)(void *context, struct bytes bytes); /* Borrowed until return. */
    /* The kernel has taken the data of link_stream_write(). */
    void (*written)(void *context);
    /* The stream has failed or ended: a negative errno, or UV_EOF. Called once. */
    void (*ended)(void *context, int status);
    /* The stream is closed and its memory freed. */
    void (*closed)(void *context);
};

struct link_stream_options {
    struct uv_loop_s *loop;
    uint32_t silence_ms;              /* TCP_USER_TIMEOUT */
    struct link_stream_client client; /* Copied. */
};

/* Takes over a connected socket and reads from it. `tls` is the socket's open TLS stream, which is
 * also taken over, or NULL. If the socket cannot be used, closes both and returns NULL, without a
 * callback. */
struct link_stream *link_stream_accept(const struct link_stream_options *options, int fd,
                                       struct tls_stream *tls);

/* Starts to connect to `address`, and begins to read once the connection is open. `tls` is the
 * context for TLS, or NULL to dial without TLS. If dialling fails immediately (no descriptor, no
 * route), returns a negative errno and creates no stream. Any other result, including a refused
 * connection, is reported through the callback `connected`. */
int link_stream_dial(const struct link_stream_options *options, const struct sockaddr *address,
                     const struct tls_context *tls, struct link_stream **stream_out);

/* Returns whether the other side has accepted the TCP connection. The TLS handshake may still be in
 * progress. */
bool link_stream_is_accepted(const struct link_stream *stream);

/* Returns a secret that only the two ends of an open TLS stream know, or BYTES_NONE if the stream
 * does not use TLS. The bytes are valid as long as the stream exists. */
struct bytes link_stream_binding(const struct link_stream *stream);

/* Writes the address of the other end. */
void link_stream_name(const struct link_stream *stream, char name_out[LINK_STREAM_NAME_MAX]);

/* Copies and sends a message of the link's handshake. No callback reports its completion. */
void link_stream_send(struct link_stream *stream, struct bytes bytes);

/* Starts a write. Only one write may be in progress at a time. The array `pieces` is copied, but
 * the bytes to which it points are borrowed until `written` or `closed`. */
void link_stream_write(struct link_stream *stream, const struct bytes *pieces, size_t count);

/* Closes the sending direction after everything is written. */
void link_stream_finish(struct link_stream *stream);

void link_stream_close(struct link_stream *stream);

#endif
