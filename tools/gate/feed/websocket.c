/* See websocket.h. Thread: that of the HTTP request. */
#include "websocket.h"

#include <gnutls/crypto.h>
#include <openssl/evp.h>
#include <strings.h>
#include <wslay/wslay.h>

#include "gate.h"
#include "net/heap.h"
#include "net/tunnel.h"
#include "outlet.h"

#define KEY_SUFFIX "258EAFA5-E914-47DA-95CA-C5AB0DC85B11" /* RFC 6455, 1.3 */
enum { KEY_CHARACTERS = 24, ACCEPT_CHARACTERS = 28, SHA1_BYTES = 20, CODE_UNAUTHORIZED = 4401 };

struct websocket {
    struct exchange *exchange;
    MHD_ContentReaderCallback read;
    void *context;
    struct buf text; /* The beginning of the next server-sent event. */
    bool is_waiting; /* The stream has promised to resume the exchange, which must stay. */

    struct channel channel;
    struct watcher *watcher;
    wslay_event_context_ptr frames; /* NULL before the upgrade. */
    struct backlog out;
    size_t input_bytes; /* Since the last ping. */
    uint32_t age_s, silent_s, closing_s;
    bool is_closing, is_broken;
};

static const struct ending {
    uint16_t code;
    const char *reason;
} endings[] = {
    [OUTLET_OPEN] = {WSLAY_CODE_NORMAL_CLOSURE, "the stream has ended; reconnect"},
    [OUTLET_CLOSED] = {WSLAY_CODE_NORMAL_CLOSURE, ""},
    [OUTLET_STOPPING] = {WSLAY_CODE_GOING_AWAY, "the gateway is stopping"},
    [OUTLET_EXPIRED] = {CODE_UNAUTHORIZED, "the JWT has expired"},
    [OUTLET_REVOKED] = {CODE_UNAUTHORIZED, "the key of the JWT was revoked"},
};

/* Only the first reason is sent. */
static void
begin_closing(struct websocket *websocket, struct ending ending)
{
    websocket->is_closing = true;
    (void)wslay_event_queue_close(websocket->frames, ending.code, (const uint8_t *)ending.reason,
                                  strlen(ending.reason));
}

/* -- Messages -------------------------------------------------------------------------------- */

/* Returns the rest of the line that begins with `prefix`, or BYTES_NONE. */
static struct bytes
find_field(const char *event, struct bytes prefix)
{
    for (const char *line = event; *line != '\n'; line = strchr(line, '\n') + 1) {
        if (strncmp(line, (const char *)prefix.data, prefix.size) == 0) {
            return bytes_make(line + prefix.size, strcspn(line + prefix.size, "\n"));
        }
    }
    return BYTES_NONE;
}

/* The gateway chooses all names and ids, so they need no escapes. `data` is one line of JSON. */
static void
queue_event(struct websocket *websocket, const char *event)
{
    struct bytes name = find_field(event, bytes_text("event: "));
    struct bytes id = find_field(event, bytes_text("id: "));
    struct bytes data = find_field(event, bytes_text("data: "));
    struct buf json = {0};
    if (data.data == NULL) {
        return;
    }
    buf_format(&json, "{\"event\":\"%.*s\",", BYTES_FORMAT(name));
    if (id.data != NULL) {
        buf_format(&json, "\"id\":\"%.*s\",\"data\":", BYTES_FORMAT(id));
    } else {
        buf_format(&json, "\"id\":null,\"data\":");
    }
    buf_append(&json, data.data, data.size);
    buf_put_u8(&json, '}');
    const struct wslay_event_msg message = {WSLAY_TEXT_FRAME, json.data, json.size};
    websocket->is_broken |= wslay_event_queue_msg(websocket->frames, &message) != 0;
    buf_free(&json);
}

/* Collects the text line by line, and queues each event at the empty line that ends it. */
static void
read_stream(struct websocket *websocket)
{
    char part[GATE_STREAM_TURN_BYTES];
    struct buf *text = &websocket->text;
    ssize_t size = websocket->read(websocket->context, 0, part, sizeof part);
    websocket->is_waiting = size == 0;
    if (size < 0) {
        begin_closing(websocket, endings[outlet_check(websocket->exchange)]);
    }
    for (ssize_t at = 0, next = 0; at < size; at = next) {
        const char *end = memchr(part + at, '\n', (size_t)(size - at));
        next = end != NULL ? end + 1 - part : size;
        buf_append(text, part + at, (size_t)(next - at));
        if (text->size >= 2 && memcmp(text->data + text->size - 2, "\n\n", 2) == 0) {
            buf_put_u8(text, 0);
            queue_event(websocket, (const char *)text->data);
            buf_free(text);
        }
    }
}

/* -- Callbacks of libwslay ------------------------------------------------------------------- */

static ssize_t
/* NOLINTNEXTLINE(bugprone-easily-swappable-parameters): the library dictates the signature. */
send_bytes(wslay_event_context_ptr frames, const uint8_t *data, size_t size, int flags,
           void *context)
{
    struct websocket *websocket = context;
    (void)frames;
    (void)flags;
    buf_append(&websocket->out.bytes, data, size);
    return (ssize_t)size;
}

static ssize_t
/* NOLINTNEXTLINE(bugprone-easily-swappable-parameters): the library dictates the signature. */
receive_bytes(wslay_event_context_ptr frames, uint8_t *data, size_t size, int flags, void *context)
{
    struct websocket *websocket = context;
    (void)flags;
    if (websocket->input_bytes > GATE_WEBSOCKET_INPUT_MAX) {
        begin_closing(websocket, (struct ending){WSLAY_CODE_POLICY_VIOLATION, "too many frames"});
        wslay_event_set_error(frames, WSLAY_ERR_WOULDBLOCK);
        return -1;
    }
    ssize_t received = channel_read(&websocket->channel, data, size);
    if (received <= 0) {
        wslay_event_set_error(frames,
                              received == 0 ? WSLAY_ERR_WOULDBLOCK : WSLAY_ERR_CALLBACK_FAILURE);
        return -1;
    }
    websocket->input_bytes += (size_t)received;
    return received;
}

static void
reject_messages(wslay_event_context_ptr frames,
                const struct wslay_event_on_frame_recv_start_arg *frame, void *context)
{
    (void)frames;
    if (!wslay_is_ctrl_frame(frame->opcode)) {
        begin_closing(context,
                      (struct ending){WSLAY_CODE_UNSUPPORTED_DATA, "send commands with HTTP"});
    }
}

/* -- The connection -------------------------------------------------------------------------- */

static bool
wants_text(const struct websocket *websocket)
{
    return !websocket->is_waiting && !websocket->is_closing && !websocket->is_broken;
}

/* Closes the connection. If the stream has promised a resumption, the exchange stays until then. */
static void
end_websocket(struct websocket *websocket)
{
    websocket->is_broken = true;
    atomic_store(&websocket->exchange->is_closed, true);
    watcher_free(websocket->watcher);
    websocket->watcher = NULL;
    channel_close(&websocket->channel);
    if (!websocket->is_waiting) {
        exchange_free(websocket->exchange);
    }
}

static void
write_frames(struct websocket *websocket)
{
    websocket->is_broken = websocket->is_broken || wslay_event_send(websocket->frames) != 0 ||
                           !channel_write(&websocket->channel, &websocket->out);
}

static void
send_messages(struct websocket *websocket)
{
    /* The second read usually finds no more text, which saves a turn of the loop. */
    for (int i = 0; i < 2; i++) {
        if (wants_text(websocket) && websocket->out.bytes.size == 0) {
            read_stream(websocket);
        }
        write_frames(websocket);
    }
    bool is_full = websocket->out.bytes.size > 0;
    if (websocket->is_broken || (!is_full && !wslay_event_want_read(websocket->frames))) {
        end_websocket(websocket);
        return;
    }
    /* While the socket is full, each ping that is read would add a pong to `out`. */
    bool reads = !is_full && websocket->input_bytes <= GATE_WEBSOCKET_INPUT_MAX;
    bool writes = is_full || wants_text(websocket);
    watcher_set(websocket->watcher,
                WATCHER_HANGUP | (reads ? WATCHER_READABLE : 0) | (writes ? WATCHER_WRITABLE : 0));
}

static void
check_times(struct websocket *websocket)
{
    static const struct wslay_event_msg ping = {.opcode = WSLAY_PING};
    enum outlet_end end = outlet_check(websocket->exchange);
    if (websocket->is_closing) {
        websocket->is_broken |= ++websocket->closing_s >= GATE_CLOSE_S;
    } else if (end != OUTLET_OPEN) {
        begin_closing(websocket, endings[end]);
    } else if (++websocket->silent_s >= GATE_SILENCE_S) {
        begin_closing(websocket,
                      (struct ending){WSLAY_CODE_POLICY_VIOLATION, "no response to pings"});
    } else if (websocket->age_s++ % GATE_PING_S == 0) {
        websocket->input_bytes = 0;
        websocket->is_broken |= wslay_event_queue_msg(websocket->frames, &ping) != 0;
    }
}

static void
handle_events(void *context, int events)
{
    struct websocket *websocket = context;
    if (events == WATCHER_TICK) {
        check_times(websocket);
    } else {
        websocket->silent_s = 0;
    }
    if ((events & WATCHER_HANGUP) != 0) {
        websocket->is_broken = true;
    } else if ((events & WATCHER_READABLE) != 0) {
        websocket->is_broken |= wslay_event_recv(websocket->frames) != 0;
        websocket->is_closing |= !wslay_event_want_read(websocket->frames);
    }
    send_messages(websocket);
}

void
websocket_resume(struct websocket *websocket)
{
    websocket->is_waiting = false;
    send_messages(websocket);
}

/* -- The upgrade ----------------------------------------------------------------------------- */

/* NOLINTBEGIN(readability-function-size,bugprone-easily-swappable-parameters): see microhttpd.h. */
static void
open_websocket(void *context, struct MHD_Connection *connection, void *exchange, const char *early,
               size_t early_size, MHD_socket fd, struct MHD_UpgradeResponseHandle *upgrade)
{
    static const struct wslay_event_callbacks callbacks = {.recv_callback = receive_bytes,
                                                           .send_callback = send_bytes,
                                                           .on_frame_recv_start_callback =
                                                               reject_messages};
    struct websocket *websocket = context;
    char byte = 0;
    (void)connection;
    (void)early;
    exchange_count(exchange, false);
    int error = wslay_event_context_server_init(&websocket->frames, &callbacks, websocket);
    QO_ASSERT(error == 0);
    wslay_event_config_set_no_buffering(websocket->frames, 1);
    heap_count_connection(1);
    bool has_early_data = early_size > 0;
    if (websocket->exchange->gate->cert_file != NULL) {
        has_early_data |= recv(fd, &byte, 1, MSG_DONTWAIT) > 0;
        websocket->channel = tunnel_detach(fd, &websocket->out);
    }
    if (has_early_data) { /* RFC 6455, 4.1 */
        begin_closing(websocket,
                      (struct ending){WSLAY_CODE_PROTOCOL_ERROR, "data before the upgrade"});
    }
    /* The library closes `fd` without shutdown(), so a duplicate stays connected. */
    (void)MHD_upgrade_action(upgrade, MHD_UPGRADE_ACTION_CLOSE);
}
/* NOLINTEND(readability-function-size,bugprone-easily-swappable-parameters) */

bool
websocket_take_over(struct websocket *websocket)
{
    if (websocket == NULL || websocket->frames == NULL ||
        !outlet_detach(websocket->exchange, &websocket->channel)) {
        return false;
    }
    websocket->watcher =
        watcher_new(websocket->channel.fd, handle_events, websocket, WATCHER_WRITABLE);
    watcher_start_ticks(websocket->watcher);
    return true;
}

static const char *
header_of(const struct exchange *exchange, const char *name)
{
    const char *value = MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, name);
    return value != NULL ? value : "";
}

bool
websocket_is_requested(const struct exchange *exchange)
{
    return strcasecmp(header_of(exchange, "Upgrade"), "websocket") == 0;
}

static void
add_accept_header(struct MHD_Response *response, const char *key)
{
    struct buf text = {0};
    uint8_t digest[SHA1_BYTES];
    uint8_t encoded[ACCEPT_CHARACTERS + 1];
    buf_format(&text, "%s" KEY_SUFFIX, key);
    int error = gnutls_hash_fast(GNUTLS_DIG_SHA1, text.data, text.size, digest);
    QO_ASSERT(error == 0);
    (void)EVP_EncodeBlock(encoded, digest, sizeof digest);
    (void)MHD_add_response_header(response, "Sec-WebSocket-Accept", (const char *)encoded);
    buf_free(&text);
}

enum MHD_Result
websocket_respond(struct exchange *exchange, MHD_ContentReaderCallback read, void *context)
{
    struct channel channel = CHANNEL_CLOSED;
    const char *key = header_of(exchange, "Sec-WebSocket-Key");
    if (strlen(key) != KEY_CHARACTERS ||
        strcmp(header_of(exchange, "Sec-WebSocket-Version"), "13") != 0) {
        return exchange_reject(exchange, "Upgrade",
                               "A WebSocket needs `Sec-WebSocket-Key` and version 13.");
    }
    if (!outlet_duplicate_socket(exchange, &channel)) {
        return outlet_reject_files(exchange);
    }
    exchange->websocket = mem_alloc(sizeof *exchange->websocket);
    *exchange->websocket = (struct websocket){
        .exchange = exchange, .read = read, .context = context, .channel = channel};
    struct MHD_Response *response =
        MHD_create_response_for_upgrade(open_websocket, exchange->websocket);
    QO_ASSERT(response != NULL);
    (void)MHD_add_response_header(response, "Upgrade", "websocket");
    add_accept_header(response, key);
    return exchange_respond(exchange, MHD_HTTP_SWITCHING_PROTOCOLS, response);
}

void
websocket_free(struct websocket *websocket)
{
    if (websocket != NULL) {
        if (websocket->frames != NULL) {
            heap_count_connection(-1);
        }
        channel_close(&websocket->channel);
        buf_free(&websocket->out.bytes);
        wslay_event_context_free(websocket->frames);
        buf_free(&websocket->text);
        mem_free(websocket);
    }
}
