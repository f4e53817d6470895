/* See sse.h. Thread: that of the HTTP request. */
#include "sse.h"

#include "gate.h"
#include "net/heap.h"
#include "net/tunnel.h"
#include "outlet.h"

struct sse {
    struct exchange *exchange;
    MHD_ContentReaderCallback read;
    void *context;
    bool is_waiting; /* The stream has promised to resume the exchange, which must stay. */

    struct channel channel;
    struct watcher *watcher;
    struct backlog out; /* Empty while `is_waiting`, so the connection cannot fail then. */
    uint32_t blocked_s;
    bool has_sent_head, has_ended;
};

static void
read_chunk(struct sse *sse)
{
    char part[GATE_STREAM_TURN_BYTES];
    ssize_t result = sse->read(sse->context, 0, part, sizeof part);
    size_t size = result > 0 ? (size_t)result : 0;
    sse->is_waiting = result == 0;
    sse->has_ended = result < 0;
    if (sse->exchange->is_http_1_0) {
        buf_append(&sse->out.bytes, part, size);
    } else if (!sse->is_waiting) { /* An empty chunk ends the response (RFC 9112, 7.1). */
        buf_format(&sse->out.bytes, "%zX\r\n", size);
        buf_append(&sse->out.bytes, part, size);
        buf_append(&sse->out.bytes, "\r\n", 2);
    }
}

static void
send_chunks(struct sse *sse)
{
    sse->blocked_s = 0;
    /* The second read usually finds no more text, which saves a turn of the loop. */
    for (int i = 0; i < 2 && !sse->is_waiting; i++) {
        if (sse->out.bytes.size == 0) {
            read_chunk(sse);
        }
        if (!channel_write(&sse->channel, &sse->out) ||
            (sse->has_ended && sse->out.bytes.size == 0)) {
            exchange_free(sse->exchange);
            return;
        }
    }
    watcher_set(sse->watcher, sse->is_waiting ? 0 : WATCHER_WRITABLE);
    if (!sse->is_waiting) { /* The socket can be full even though `out` is empty. */
        watcher_start_ticks(sse->watcher);
    }
}

static void
handle_socket_events(void *context, int events)
{
    struct sse *sse = context;
    if (events != WATCHER_TICK) {
        send_chunks(sse);
    } else if (!sse->is_waiting && (loop_is_stopping() || ++sse->blocked_s >= GATE_SILENCE_S)) {
        exchange_free(sse->exchange);
    }
}

void
sse_resume(struct sse *sse)
{
    sse->is_waiting = false;
    send_chunks(sse);
}

/* The library asks for the body once it has sent the head. After an error, it closes its descriptor
 * without sending another byte. */
static ssize_t
/* NOLINTNEXTLINE(readability-non-const-parameter): the library dictates the signature. */
leave_library(void *context, uint64_t position, char *buffer, size_t size)
{
    struct sse *sse = context;
    (void)position;
    (void)buffer;
    (void)size;
    sse->has_sent_head = true;
    if (sse->exchange->gate->cert_file != NULL) {
        sse->channel = tunnel_detach(socket_of(sse->exchange->connection), &sse->out);
    }
    /* The library frees the connection when it next checks its timeout. For an individual timeout,
     * that is in the next turn, and otherwise only after all older connections. */
    (void)MHD_set_connection_option(sse->exchange->connection, MHD_CONNECTION_OPTION_TIMEOUT, 1u);
    return MHD_CONTENT_READER_END_WITH_ERROR;
}

struct MHD_Response *
sse_open(struct exchange *exchange, struct channel channel, MHD_ContentReaderCallback read,
         void *context)
{
    struct sse *sse = mem_alloc(sizeof *sse);
    *sse = (struct sse){.exchange = exchange, .read = read, .context = context, .channel = channel};
    exchange->sse = sse;
    heap_count_connection(1);
    exchange->must_close = true;
    return MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 1, leave_library, sse, NULL);
}

bool
sse_take_over(struct sse *sse)
{
    if (sse == NULL || !sse->has_sent_head || !outlet_detach(sse->exchange, &sse->channel)) {
        return false;
    }
    sse->watcher = watcher_new(sse->channel.fd, handle_socket_events, sse, WATCHER_WRITABLE);
    send_chunks(sse);
    return true;
}

void
sse_free(struct sse *sse)
{
    if (sse != NULL) {
        heap_count_connection(-1);
        watcher_free(sse->watcher);
        channel_close(&sse->channel);
        buf_free(&sse->out.bytes);
        mem_free(sse);
    }
}
