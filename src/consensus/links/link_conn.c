/* Reads, writes and closes one connection to another member. link_state.h describes the functions,
 * and links.h explains notes, parcels and parts. Thread: the loop. */
#include "common/assert.h"
#include "frame.h"
#include "link_state.h"
#include "message.h"

static_assert((int)LINKS_PREFIX_BYTES == (int)HELLO_PREFIX_BYTES,
              "links.h and link_hello.h define the same size of the prefix");

bool
links_may_be_opening(struct bytes first)
{
    size_t compared = first.size < HELLO_PREFIX_BYTES ? first.size : HELLO_PREFIX_BYTES;
    return compared == 0 || memcmp(first.data, hello_prefix, compared) == 0;
}

/* -- Receiving --------------------------------------------------------------------------------- */

static void
deliver_message(struct conn *conn, struct raft_message *message)
{
    const struct links *links = conn->links;
    message->server_id = conn->peer->id;
    message->server_address = conn->peer->address;
    links->client.message(links->client.context, message);
}

/* Like message_decode(). Also rejects a request for a vote if the candidate is not the sender. */
static enum message_reading
decode_message(const struct conn *conn, struct bytes whole, void *batch,
               struct raft_message *message_out)
{
    enum message_reading reading = message_decode(whole, batch, message_out);
    if (reading != MESSAGE_BAD && message_out->type == RAFT_IO_REQUEST_VOTE &&
        message_out->request_vote.candidate_id != conn->peer->id) {
        return MESSAGE_BAD;
    }
    return reading;
}

static void
receive_message_frame(struct conn *conn, struct bytes payload)
{
    struct raft_message message;
    if (decode_message(conn, payload, NULL, &message) == MESSAGE_BAD) {
        conn_reject(conn, "invalid message");
        return;
    }
    deliver_message(conn, &message);
}

/* Handles the first part of a message or parcel, whose total size may be at most `most` bytes.
 * Returns false if the part is invalid. */
static bool
begin_parts(struct conn *conn, struct link_parts *parts, struct bytes *payload, size_t most)
{
    size_t total = payload->size > FRAME_FIRST_BYTES ? get_le32(payload->data) : 0;
    if (parts->data != NULL || total <= QO_LINK_PART_BYTES || total > most) {
        conn_reject(conn, "invalid first part");
        return false;
    }
    *parts = (struct link_parts){.data = raft_malloc(total), .total = total};
    *payload = bytes_make(payload->data + FRAME_FIRST_BYTES, payload->size - FRAME_FIRST_BYTES);
    return true;
}

/* Adds the next part. Returns whether the message or parcel is complete. */
static bool
add_part(struct conn *conn, struct link_parts *parts, struct bytes payload, const char *fault)
{
    if (parts->data == NULL || payload.size > parts->total - parts->size) {
        conn_reject(conn, fault);
        return false;
    }
    memcpy(parts->data + parts->size, payload.data, payload.size);
    parts->size += payload.size;
    return parts->size == parts->total;
}

static void
receive_part(struct conn *conn, struct bytes payload)
{
    struct raft_message message;
    if (!add_part(conn, &conn->message, payload, "part without a message")) {
        return;
    }
    uint8_t *batch = conn->message.data;
    enum message_reading reading =
        decode_message(conn, bytes_make(batch, conn->message.total), batch, &message);
    if (reading == MESSAGE_BAD) {
        conn_reject(conn, "invalid message");
        return;
    }
    if (reading == MESSAGE_GOOD) {
        raft_free(batch);
    }
    conn->message.data = NULL;
    deliver_message(conn, &message);
}

static void
receive_note_frame(struct conn *conn, struct bytes payload)
{
    const struct transport_client *client = &conn->links->client;
    if (payload.size == 0 || payload.size - 1 > QO_LINK_NOTE_BYTES_MAX) {
        conn_reject(conn, "invalid size of a note");
        return;
    }
    client->note(client->context, conn->peer->id, payload.data[0],
                 bytes_make(payload.data + 1, payload.size - 1));
}

static void
receive_parcel_frame(struct conn *conn, struct bytes payload)
{
    const struct transport_client *client = &conn->links->client;
    if (payload.size == 0) {
        conn_reject(conn, "empty parcel");
    } else {
        client->parcel(client->context, conn->peer->id, payload.data[0],
                       bytes_make(payload.data + 1, payload.size - 1));
    }
}

static void
receive_parcel_part(struct conn *conn, struct bytes payload)
{
    if (add_part(conn, &conn->parcel, payload, "part without a parcel")) {
        struct link_parts whole = conn->parcel;
        conn->parcel.data = NULL;
        receive_parcel_frame(conn, bytes_make(whole.data, whole.total));
        raft_free(whole.data);
    }
}

static void
receive_frame(struct conn *conn, uint8_t type, struct bytes payload)
{
    if (conn->state != CONN_LINK || type == FRAME_REFUSAL) {
        conn_opening_frame(conn, type, payload);
        return;
    }
    switch (type) {
    case FRAME_MESSAGE:
        receive_message_frame(conn, payload);
        break;
    case FRAME_FIRST:
        if (begin_parts(conn, &conn->message, &payload, QO_LINK_MESSAGE_BYTES_MAX)) {
            receive_part(conn, payload);
        }
        break;
    case FRAME_PART:
        receive_part(conn, payload);
        break;
    case FRAME_NOTE:
        receive_note_frame(conn, payload);
        break;
    case FRAME_PARCEL:
        receive_parcel_frame(conn, payload);
        break;
    case FRAME_PARCEL_FIRST:
        if (begin_parts(conn, &conn->parcel, &payload, QO_LINK_PARCEL_BYTES_MAX + 1)) {
            receive_parcel_part(conn, payload);
        }
        break;
    case FRAME_PARCEL_PART:
        receive_parcel_part(conn, payload);
        break;
    default:
        conn_reject(conn, "unexpected frame");
        break;
    }
}

/* Handles the next frame. Returns its size, or 0 if it is not complete. */
static size_t
receive_next(struct conn *conn, struct bytes bytes)
{
    struct frame frame;
    if (conn->state == CONN_HELLO && !conn->dialled) {
        return conn_take_prefix(conn, bytes);
    }
    switch (frame_read(bytes, &frame)) {
    case FRAME_INCOMPLETE:
        return 0;
    case FRAME_DAMAGED:
        conn_reject(conn, "damaged frame");
        return 0;
    case FRAME_WHOLE:
        break;
    }
    receive_frame(conn, frame.type, frame.payload);
    return FRAME_HEADER + frame.payload.size;
}

void
conn_read(void *context, struct bytes bytes)
{
    struct conn *conn = context;
    size_t taken = 0;
    buf_append(&conn->in, bytes.data, bytes.size);
    while (taken < conn->in.size && conn->state != CONN_CLOSED && conn->state != CONN_REFUSING) {
        size_t more = receive_next(conn, bytes_make(conn->in.data + taken, conn->in.size - taken));
        taken += more;
        if (more == 0) {
            break;
        }
    }
    if (conn->state == CONN_REFUSING) {
        taken = conn->in.size;
    }
    if (taken > 0) {
        memmove(conn->in.data, conn->in.data + taken, conn->in.size - taken);
        conn->in.size -= taken;
    }
}

/* -- Sending ----------------------------------------------------------------------------------- */

void
conn_flush(struct conn *conn)
{
    struct bytes pieces[LINK_PIECES_MAX];
    if (conn->state != CONN_LINK || conn->writing) {
        return;
    }
    size_t count = link_queue_fill(&conn->queue, pieces);
    if (count > 0) {
        conn->writing = true;
        link_stream_write(conn->stream, pieces, count);
    }
}

static void
stream_written(void *context)
{
    struct conn *conn = context;
    struct link_items done = link_queue_written(&conn->queue);
    conn->writing = false;
    conn_flush(conn);
    for (struct link_item *item; (item = link_items_pop(&done)) != NULL;) {
        if (item->callback != NULL) {
            item->callback(item->request, 0);
        }
        link_item_free(item);
    }
}

/* -- Opening and closing ----------------------------------------------------------------------- */

void
conn_unref(struct conn *conn)
{
    QO_ASSERT(conn->references > 0);
    conn->references--;
    if (conn->references == 0) {
        struct links *links = conn->links;
        QO_ASSERT(conn->state == CONN_CLOSED);
        if (conn->former_member != 0 && !links->closing) {
            links->client.linked(links->client.context, conn->former_member, false);
        }
        buf_free(&conn->in);
        mem_free(conn);
        links_unref(links);
    }
}

static void
stream_closed(void *context)
{
    conn_unref(context);
}

static void
deadline_closed(uv_handle_t *handle)
{
    conn_unref(handle->data);
}

static void
deadline_passed(uv_timer_t *timer)
{
    struct conn *conn = timer->data;
    links_ended(conn, UV_ETIMEDOUT);
}

void
conn_limit(struct conn *conn, uint64_t ms)
{
    (void)uv_timer_start(&conn->deadline, deadline_passed, ms, 0);
}

static void
stream_ended(void *context, int status)
{
    links_ended(context, status);
}

/* Records why a dial has failed. A refused connection suggests that the peer's process has ended.
 * But if the peer's host name has several addresses, this conclusion is valid only if all of them
 * refuse. So any other error takes precedence over UV_ECONNREFUSED. */
static void
note_failure(struct conn *conn, int status)
{
    conn->worst = conn->worst == 0 || status != UV_ECONNREFUSED ? status : conn->worst;
}

static void
stream_connected(void *context, int status)
{
    struct conn *conn = context;
    if (status == 0) {
        conn_send_hello(conn);
        return;
    }
    if (status == UV_EPROTONOSUPPORT && conn->links->tls_required) {
        conn_reject(conn, "it has no tls_cert_file, but this member requires TLS");
        return;
    }
    if (status == UV_EPROTONOSUPPORT) {
        conn->plain = true;
        conn->addresses.next--; /* Dials the same address again, without TLS. */
    }
    note_failure(conn, status);
    if (!conn_dial_next(conn)) {
        links_ended(conn, conn->worst);
    }
}

static struct conn *
new_conn(struct links *links)
{
    struct conn *conn = mem_zalloc(sizeof *conn);
    conn->links = links;
    list_prepend(&links->conns, &conn->in_links);
    links->references++;
    conn->references = 1;
    (void)uv_timer_init(links->loop, &conn->deadline);
    conn->deadline.data = conn;
    conn_limit(conn, links->opening_ms);
    return conn;
}

static struct link_stream_options
stream_options(struct conn *conn)
{
    return (struct link_stream_options){
        .loop = conn->links->loop,
        .silence_ms = conn->links->silence_ms,
        .client = {conn, stream_connected, conn_read, stream_written, stream_ended, stream_closed},
    };
}

struct conn *
conn_accept(struct links *links, int fd, struct tls_stream *tls)
{
    struct conn *conn = new_conn(links);
    struct link_stream_options options = stream_options(conn);
    conn->state = CONN_HELLO;
    conn->number = ++links->numbers;
    links->openings++;
    conn->stream = link_stream_accept(&options, fd, tls);
    conn->references += conn->stream != NULL;
    if (conn->stream == NULL) {
        conn_close(conn);
        return NULL;
    }
    return conn;
}

/* Returns whether a dial failed because this host has no address of the same family as the peer, or
 * no route. Such an error reveals nothing about the peer: host names often have an IPv6 address,
 * which a host without IPv6 cannot use. */
static bool
cannot_be_tried(int status)
{
    return status == UV_EADDRNOTAVAIL || status == UV_EAFNOSUPPORT || status == UV_ENETUNREACH;
}

bool
conn_dial_next(struct conn *conn)
{
    struct link_addresses *addresses = &conn->addresses;
    struct link_stream_options options = stream_options(conn);
    if (conn->stream != NULL) {
        link_stream_close(conn->stream);
        conn->stream = NULL;
    }
    conn->state = CONN_CONNECTING;
    conn->number = ++conn->links->numbers;
    while (conn->stream == NULL && addresses->next < addresses->count) {
        union {
            struct sockaddr_storage *stored;
            struct sockaddr *any;
        } to = {&addresses->list[addresses->next++]};
        int status = link_stream_dial(&options, to.any, conn->plain ? NULL : conn->links->tls,
                                      &conn->stream);
        if (status != 0 && !cannot_be_tried(status)) {
            note_failure(conn, status);
        }
    }
    conn->references += conn->stream != NULL;
    return conn->stream != NULL;
}

struct conn *
conn_dial(struct peer *peer)
{
    struct conn *conn = new_conn(peer->links);
    conn->peer = peer;
    conn->dialled = true;
    conn->state = CONN_LOOKUP;
    int status = link_look_up(conn);
    if (status < 0 || (status == 1 && !conn_dial_next(conn))) {
        /* A deadline of 0 ms reports the failure in the next loop iteration, so that no callback
         * runs inside this call. */
        conn_limit(conn, 0);
    }
    return conn;
}

void
conn_close(struct conn *conn)
{
    struct links *links = conn->links;
    struct peer *peer = conn->peer;
    QO_PRE(conn->state != CONN_CLOSED);
    if (!conn->dialled && conn->state != CONN_LINK) {
        QO_ASSERT(links->openings > 0);
        links->openings--;
    }
    if (peer != NULL) {
        peer->link = peer->link == conn ? NULL : peer->link;
        peer->dial = peer->dial == conn ? NULL : peer->dial;
    }
    list_remove(&links->conns, &conn->in_links);
    if (conn->state == CONN_LOOKUP) {
        (void)uv_cancel((uv_req_t *)&conn->lookup);
    }
    conn->state = CONN_CLOSED;
    conn->peer = NULL;
    if (conn->stream != NULL) { /* Before the queue is drained: the stream still uses its memory. */
        link_stream_close(conn->stream);
    }
    raft_free(conn->message.data);
    raft_free(conn->parcel.data);
    conn->message.data = conn->parcel.data = NULL;
    links_complete_later(links, link_queue_drain(&conn->queue), RAFT_NOCONNECTION);
    uv_close((uv_handle_t *)&conn->deadline, deadline_closed);
}
