/* See channel.h. Thread: the loop of the connection. */
#include "channel.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "https.h"

static bool
would_block(const struct channel *channel, ssize_t result)
{
    return channel->tls != NULL ? result == GNUTLS_E_AGAIN || result == GNUTLS_E_INTERRUPTED
                                : result < 0 && (errno == EAGAIN || errno == EINTR);
}

ssize_t
channel_read(const struct channel *channel, void *data, size_t size)
{
    ssize_t received = channel->tls != NULL ? gnutls_record_recv(channel->tls, data, size)
                                            : recv(channel->fd, data, size, 0);
    if (received > 0) {
        if (channel->tls != NULL) {
            https_note_progress(channel->tls);
        }
        return received;
    }
    return would_block(channel, received) ? 0 : -1;
}

bool
channel_write(const struct channel *channel, struct backlog *backlog)
{
    while (backlog->sent < backlog->bytes.size) {
        const uint8_t *data = backlog->bytes.data + backlog->sent;
        size_t size = backlog->bytes.size - backlog->sent;
        ssize_t sent = channel->tls != NULL ? gnutls_record_send(channel->tls, data, size)
                                            : send(channel->fd, data, size, MSG_NOSIGNAL);
        if (sent < 0) {
            return would_block(channel, sent);
        }
        backlog->sent += (size_t)sent;
    }
    buf_free(&backlog->bytes);
    backlog->sent = 0;
    return true;
}

void
channel_close(struct channel *channel)
{
    if (channel->tls != NULL) {
        (void)gnutls_bye(channel->tls, GNUTLS_SHUT_WR);
        https_free_session(channel->tls);
    }
    if (channel->fd >= 0) {
        /* If input is unread, close() sends a reset, which the end of the output must precede. */
        (void)shutdown(channel->fd, SHUT_WR);
        (void)close(channel->fd);
    }
    *channel = CHANNEL_CLOSED;
}
