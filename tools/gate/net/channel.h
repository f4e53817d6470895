/*
 * channel: the socket of a client, with its TLS session if the gateway serves HTTPS. No function
 * blocks.
 *
 * Thread: the loop of the connection.
 */
#ifndef GATE_NET_CHANNEL_H
#define GATE_NET_CHANNEL_H

#include <gnutls/gnutls.h>
#include <sys/types.h>

#include "common/bytes.h"

struct channel {
    int fd;               /* -1 if the channel is closed. */
    gnutls_session_t tls; /* NULL for plain HTTP. */
};

#define CHANNEL_CLOSED ((struct channel){.fd = -1})

/* Bytes for a channel, of which it has accepted the first `sent`. */
struct backlog {
    struct buf bytes;
    size_t sent;
};

/* Returns the number of bytes read, 0 if none have arrived, or -1 if the input has ended or failed.
 * TLS keeps the unread rest of a record, which the socket then does not report as readable. */
ssize_t channel_read(const struct channel *channel, void *data, size_t size);

/* Sends as much as the socket accepts, and empties the backlog once all of it is sent. Returns
 * false if the connection has failed. */
bool channel_write(const struct channel *channel, struct backlog *backlog);

/* Does nothing if the channel is closed. */
void channel_close(struct channel *channel);

#endif
