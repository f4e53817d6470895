/* See link_stream.h. Thread: the loop. */
#include "link_stream.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>
#include <uv.h>

#include "common/assert.h"
#include "common/dial.h"
#include "common/limits.h"
#include "link_queue.h"
#include "tls/stream.h"

struct link_stream {
    uv_tcp_t tcp;
    uv_connect_t connect;
    uv_write_t write;
    uv_shutdown_t shutdown;
    bool writing, ended, closing, finishing;
    bool accepted;  /* The other side has accepted the connection. */
    bool connected; /* The stream can carry data: the TLS handshake, if any, is complete. */
    uint32_t silence_ms;
    struct link_stream_client client;
    uint8_t in[QO_LINK_READ_BYTES];

    /* The remaining fields are used only with TLS. */
    const struct tls_context *dial_context;
    struct tls_stream *tls;
    uint8_t binding[TLS_BINDING_BYTES];
    struct buf plain;            /* Decrypted input. */
    struct buf gathered, sealed; /* The write in progress, before and after encryption. */
};

/* A write with its own copy of the bytes, for link_stream_send() and for TLS's own messages. */
struct small_write {
    uv_write_t write;
    struct link_stream *stream;
    uint8_t bytes[];
};

static void
report_end(struct link_stream *stream, int status)
{
    if (!stream->ended && !stream->closing) {
        stream->ended = true;
        (void)uv_read_stop((uv_stream_t *)&stream->tcp);
        if (stream->connected) {
            stream->client.ended(stream->client.context, status);
        } else {
            stream->client.connected(stream->client.context, status);
        }
    }
}

/* TCP_NODELAY: without it, small messages wait for delayed acks (measured: a p99 of 47 ms instead
 * of 5 ms). TCP_USER_TIMEOUT: otherwise a peer that stops reading would block the link's send queue
 * forever. TCP_NOTSENT_LOWAT: limits the unsent data in the kernel's buffer, because urgent
 * messages such as votes cannot overtake that data. */
static void
set_socket_options(struct link_stream *stream)
{
    uv_os_fd_t fd;
    int unsent = (int)QO_LINK_UNSENT_BYTES;
    unsigned silence_ms = stream->silence_ms;
    (void)uv_tcp_nodelay(&stream->tcp, 1);
    (void)uv_tcp_keepalive(&stream->tcp, 1, QO_LINK_KEEPALIVE_S);
    if (uv_fileno((const uv_handle_t *)&stream->tcp, &fd) == 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, sizeof silence_ms);
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof unsent);
    }
}

static void send_now(struct link_stream *stream, struct bytes bytes);

static void
report_connected(struct link_stream *stream)
{
    stream->connected = true;
    if (stream->tls != NULL) {
        tls_binding(stream->tls, stream->binding);
    }
    stream->client.connected(stream->client.context, 0);
}

/* Reports whether the peer has answered the start of the TLS handshake with bytes that are not a
 * TLS record. This means that the peer does not use TLS. */
static bool
is_plain_answer(const struct link_stream *stream, struct bytes bytes)
{
    enum { ALERT = 0x15 };
    return !stream->connected && bytes.data[0] != TLS_FIRST_BYTE && bytes.data[0] != ALERT;
}

static void
decrypt(struct link_stream *stream, struct bytes bytes)
{
    struct buf out = {0};
    if (is_plain_answer(stream, bytes)) {
        report_end(stream, UV_EPROTONOSUPPORT);
        return;
    }
    enum tls_result result = tls_receive(stream->tls, bytes, &stream->plain, &out);
    if (out.size > 0) {
        send_now(stream, buf_bytes(&out));
        buf_free(&out);
    }
    if (!stream->connected && tls_is_open(stream->tls)) {
        report_connected(stream);
    }
    if (stream->plain.size > 0 && !stream->closing) {
        stream->client.read(stream->client.context, buf_bytes(&stream->plain));
    }
    buf_clear(&stream->plain);
    if (result != TLS_CONTINUES) {
        report_end(stream, result == TLS_ENDED ? UV_EOF : UV_EPROTO);
    }
}

static void
provide_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *room_out)
{
    struct link_stream *stream = handle->data;
    (void)suggested;
    *room_out = uv_buf_init((char *)stream->in, sizeof stream->in);
}

static void
bytes_read(uv_stream_t *tcp, ssize_t got, const uv_buf_t *room)
{
    struct link_stream *stream = tcp->data;
    (void)room;
    if (got < 0) {
        report_end(stream, (int)got);
    } else if (got > 0 && stream->tls != NULL) {
        decrypt(stream, bytes_make(stream->in, (size_t)got));
    } else if (got > 0) {
        stream->client.read(stream->client.context, bytes_make(stream->in, (size_t)got));
    }
}

static struct link_stream *
new_stream(const struct link_stream_options *options)
{
    struct link_stream *stream = mem_zalloc(sizeof *stream);
    stream->client = options->client;
    stream->silence_ms = options->silence_ms;
    int status = uv_tcp_init(options->loop, &stream->tcp);
    QO_ASSERT(status == 0); /* uv_tcp_init() creates no socket, so it cannot fail. */
    stream->tcp.data = stream;
    return stream;
}

static int
start_reading(struct link_stream *stream)
{
    set_socket_options(stream);
    return uv_read_start((uv_stream_t *)&stream->tcp, provide_buffer, bytes_read);
}

static void
free_stream(struct link_stream *stream)
{
    tls_free(stream->tls);
    buf_free(&stream->plain);
    buf_free(&stream->gathered);
    buf_free(&stream->sealed);
    mem_free(stream);
}

static void
free_unused(uv_handle_t *handle)
{
    free_stream(handle->data);
}

struct link_stream *
link_stream_accept(const struct link_stream_options *options, int fd, struct tls_stream *tls)
{
    struct link_stream *stream = new_stream(options);
    stream->accepted = stream->connected = true;
    stream->tls = tls;
    if (tls != NULL) {
        tls_binding(tls, stream->binding);
    }
    int status = uv_tcp_open(&stream->tcp, fd);
    if (status != 0) {
        (void)close(fd);
    } else {
        status = start_reading(stream);
    }
    if (status != 0) {
        uv_close((uv_handle_t *)&stream->tcp, free_unused);
        return NULL;
    }
    return stream;
}

static void
connect_done(uv_connect_t *connect, int status)
{
    struct link_stream *stream = connect->data;
    if (stream->closing) {
        return;
    }
    uv_os_fd_t fd;
    if (status == 0 && uv_fileno((const uv_handle_t *)&stream->tcp, &fd) == 0 &&
        dial_met_itself(fd)) {
        status = UV_ECONNREFUSED;
    }
    if (status == 0) {
        status = start_reading(stream);
    }
    stream->accepted = status == 0;
    if (status != 0) {
        report_end(stream, status);
    } else if (stream->dial_context == NULL) {
        report_connected(stream);
    } else {
        struct buf out = {0};
        stream->tls = tls_dial(stream->dial_context, NULL, &out);
        send_now(stream, buf_bytes(&out));
        buf_free(&out);
    }
}

int
link_stream_dial(const struct link_stream_options *options, const struct sockaddr *address,
                 const struct tls_context *tls, struct link_stream **stream_out)
{
    *stream_out = NULL;
    int fd = dial_socket(address->sa_family);
    if (fd < 0) {
        return -errno;
    }
    struct link_stream *stream = new_stream(options);
    stream->connect.data = stream;
    stream->dial_context = tls;
    int status = uv_tcp_open(&stream->tcp, fd);
    if (status != 0) {
        (void)close(fd);
    } else {
        status = uv_tcp_connect(&stream->connect, &stream->tcp, address, connect_done);
    }
    if (status != 0) {
        uv_close((uv_handle_t *)&stream->tcp, free_unused);
        stream = NULL;
    }
    *stream_out = stream;
    return status;
}

bool
link_stream_is_accepted(const struct link_stream *stream)
{
    return stream->accepted;
}

struct bytes
link_stream_binding(const struct link_stream *stream)
{
    return stream->tls != NULL ? bytes_make(stream->binding, sizeof stream->binding) : BYTES_NONE;
}

void
link_stream_name(const struct link_stream *stream, char name_out[LINK_STREAM_NAME_MAX])
{
    union {
        struct sockaddr any;
        struct sockaddr_in ipv4;
        struct sockaddr_in6 ipv6;
    } other;
    int size = sizeof other;
    char host[INET6_ADDRSTRLEN];
    (void)snprintf(name_out, LINK_STREAM_NAME_MAX, "unknown");
    if (uv_tcp_getpeername(&stream->tcp, &other.any, &size) != 0 ||
        uv_ip_name(&other.any, host, sizeof host) != 0) {
        return;
    }
    bool is_six = other.any.sa_family == AF_INET6;
    (void)snprintf(name_out, LINK_STREAM_NAME_MAX, is_six ? "[%s]:%u" : "%s:%u", host,
                   (unsigned)ntohs(is_six ? other.ipv6.sin6_port : other.ipv4.sin_port));
}

static void
small_write_done(uv_write_t *write, int status)
{
    struct small_write *small = write->data;
    if (status != 0) {
        report_end(small->stream, status);
    }
    mem_free(small);
}

static void
send_now(struct link_stream *stream, struct bytes bytes)
{
    struct small_write *small = mem_alloc(sizeof *small + bytes.size);
    small->stream = stream;
    small->write.data = small;
    memcpy(small->bytes, bytes.data, bytes.size);
    uv_buf_t piece = uv_buf_init((char *)small->bytes, (unsigned)bytes.size);
    int status = uv_write(&small->write, (uv_stream_t *)&stream->tcp, &piece, 1, small_write_done);
    if (status != 0) { /* The connection is lost; bytes_read() will report that. */
        mem_free(small);
    }
}

void
link_stream_send(struct link_stream *stream, struct bytes bytes)
{
    QO_PRE(!stream->closing);
    if (stream->ended) {
        return;
    }
    if (stream->tls == NULL) {
        send_now(stream, bytes);
        return;
    }
    struct buf sealed = {0};
    tls_send(stream->tls, bytes, &sealed);
    send_now(stream, buf_bytes(&sealed));
    buf_free(&sealed);
}

/* Concatenates the pieces and encrypts them together. Encrypting each piece separately would create
 * more TLS records, each of which costs time and bytes. */
static struct bytes
seal_pieces(struct link_stream *stream, const struct bytes *pieces, size_t count)
{
    buf_clear(&stream->gathered);
    buf_clear(&stream->sealed);
    for (size_t i = 0; i < count; i++) {
        buf_append(&stream->gathered, pieces[i].data, pieces[i].size);
    }
    tls_send(stream->tls, buf_bytes(&stream->gathered), &stream->sealed);
    return buf_bytes(&stream->sealed);
}

static void
write_done(uv_write_t *write, int status)
{
    struct link_stream *stream = write->data;
    stream->writing = false;
    if (status != 0) {
        report_end(stream, status);
    } else if (!stream->closing && !stream->ended) {
        stream->client.written(stream->client.context);
    }
}

void
link_stream_write(struct link_stream *stream, const struct bytes *pieces, size_t count)
{
    uv_buf_t out[LINK_PIECES_MAX];
    QO_PRE(!stream->writing && !stream->closing && count > 0 && count <= LINK_PIECES_MAX);
    if (stream->ended) {
        return;
    }
    struct bytes sealed;
    if (stream->tls != NULL) {
        sealed = seal_pieces(stream, pieces, count);
        pieces = &sealed;
        count = 1;
    }
    for (size_t i = 0; i < count; i++) {
        union {
            const uint8_t *borrowed;
            char *parameter; /* libuv takes a pointer without const, but only reads. */
        } base = {.borrowed = pieces[i].data};
        out[i] = uv_buf_init(base.parameter, (unsigned)pieces[i].size);
    }
    stream->write.data = stream;
    stream->writing = uv_write(&stream->write, (uv_stream_t *)&stream->tcp, out, (unsigned)count,
                               write_done) == 0;
}

/* Does nothing: the stream ends when the other side closes it, or when the timeout for the link's
 * handshake expires. */
static void
shutdown_done(uv_shutdown_t *shutdown, int status)
{
    (void)shutdown;
    (void)status;
}

void
link_stream_finish(struct link_stream *stream)
{
    QO_PRE(!stream->closing);
    if (!stream->ended && !stream->finishing) {
        stream->finishing = true;
        if (stream->tls != NULL) {
            struct buf out = {0};
            tls_finish(stream->tls, &out);
            send_now(stream, buf_bytes(&out));
            buf_free(&out);
        }
        (void)uv_shutdown(&stream->shutdown, (uv_stream_t *)&stream->tcp, shutdown_done);
    }
}

static void
handle_closed(uv_handle_t *handle)
{
    struct link_stream *stream = handle->data;
    struct link_stream_client client = stream->client;
    free_stream(stream);
    client.closed(client.context);
}

void
link_stream_close(struct link_stream *stream)
{
    QO_PRE(!stream->closing);
    stream->closing = true;
    uv_close((uv_handle_t *)&stream->tcp, handle_closed);
}
