/* See old_leader.h. Thread: loop. */
#include "requests/old_leader.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/level.h"
#include "common/limits.h"
#include "common/log.h"
#include "process/address.h"
#include "wire/cut.h"
#include "wire/reader.h"
#include "wire/response.h"

enum { HELLO_MSGID = 0, READ_BYTES = 64 * 1024 };

enum link_state { LINK_CLOSED, LINK_RESOLVING, LINK_CONNECTING, LINK_OPEN, LINK_CLOSING };

/* A request that the leader has not answered. It is stored in to_leader.places, at the index
 * msgid % QO_FORWARDS_MAX. */
struct sent {
    struct request *request; /* NULL if the slot is free. */
    uint32_t msgid;          /* The id of the peer.forward message that wraps the request. */
    bool left;               /* The request was passed to the socket. */
};

/* The connection to the leader. */
static struct {
    struct node *node;
    enum link_state state;
    uint32_t leader;
    int64_t opened_us, retry_us;
    uv_getaddrinfo_t lookup;
    uv_connect_t connect;
    uv_tcp_t socket;

    bool asks_clock; /* A peer.hello, which asks for the leader's clock, is in flight. */
    /* How far the leader's clock is ahead of this node's. The estimate is too low by the time that
     * the answer to peer.hello took to arrive. */
    int64_t ahead_us;
    int64_t clock_at_us; /* When peer.hello was last answered; 0 before the first answer. */

    struct buf in;
    struct wire_cutter cutter;
    struct buf waiting; /* Unsent requests: for each, its msgid and the client's message. */
    size_t unsent;      /* Bytes that the socket has not accepted. */
    struct sent *places;
    uint32_t count, last_msgid;
} to_leader;

/* Reads the monotonic clock. In contrast, node_now_us() returns a cached time, usually from the
 * start of the loop iteration. */
static int64_t
exact_now_us(void)
{
    return (int64_t)(uv_hrtime() / 1000);
}

/* -- Ending requests and the connection -------------------------------------------------------- */

static void
release_sent(struct sent *sent)
{
    struct request *request = sent->request;
    QO_ASSERT(request != NULL && to_leader.count > 0);
    *sent = (struct sent){0};
    to_leader.count--;
    request->core.answered = true;
    request_release(to_leader.node, request);
}

static void
fail_sent(struct sent *sent)
{
    const struct wire_failure unknown = {.error = QO_UNKNOWN_OUTCOME};
    if (!sent->request->core.answered && sent->left && sent->request->core.write) {
        request_fail(to_leader.node, sent->request, &unknown);
    } else if (!sent->request->core.answered) {
        request_fail_for_now(to_leader.node, sent->request, QO_UNAVAILABLE);
    }
    release_sent(sent);
}

static void
on_closed(uv_handle_t *handle)
{
    (void)handle;
    to_leader.state = LINK_CLOSED;
    to_leader.unsent = 0;
}

static void
close_link(const char *why)
{
    log_line(LOG_INFO, "old_leader_left", "member=%u why=\"%s\"", to_leader.leader, why);
    to_leader.retry_us = node_now_us(to_leader.node) + QO_OLD_LEADER_RETRY_MS * INT64_C(1000);
    to_leader.clock_at_us = 0;
    to_leader.asks_clock = false;
    to_leader.cutter = (struct wire_cutter){.size_max = QO_PEER_MESSAGE_MAX};
    buf_clear(&to_leader.in);
    buf_clear(&to_leader.waiting);
    if (to_leader.state == LINK_RESOLVING) { /* on_resolved() completes the closing. */
        (void)uv_cancel((uv_req_t *)&to_leader.lookup);
        to_leader.state = LINK_CLOSING;
    } else if (to_leader.state == LINK_CONNECTING || to_leader.state == LINK_OPEN) {
        uv_close((uv_handle_t *)&to_leader.socket, on_closed);
        to_leader.state = LINK_CLOSING;
    }
    for (uint32_t i = 0; to_leader.count > 0 && i < QO_FORWARDS_MAX; i++) {
        if (to_leader.places[i].request != NULL) {
            fail_sent(&to_leader.places[i]);
        }
    }
}

/* -- Answers ----------------------------------------------------------------------------------- */

/* The receive_leader_*() functions return false if an answer is invalid. */

static bool
receive_leader_clock(const struct wire_answer *answer)
{
    struct wire_reader reader = wire_reader_of(answer->body);
    uint64_t clock_us = 0;
    uint32_t pairs = answer->kind == WIRE_ANSWER_RESULT ? wire_read_map(&reader) : 0;
    for (uint32_t i = 0; i < pairs && !reader.failed; i++) {
        if (bytes_equal(wire_read_text(&reader), bytes_text("clock_us"))) {
            clock_us = wire_read_natural(&reader);
        } else {
            (void)wire_skip(&reader, NULL);
        }
    }
    to_leader.clock_at_us = exact_now_us();
    to_leader.ahead_us = (int64_t)clock_us - to_leader.clock_at_us;
    to_leader.asks_clock = false;
    return clock_us != 0 && !reader.failed;
}

static bool
receive_leader_response(const struct wire_answer *answer)
{
    struct sent *sent = &to_leader.places[answer->msgid % QO_FORWARDS_MAX];
    struct wire_reader reader = wire_reader_of(answer->body);
    struct wire_answer inner;
    if (sent->request == NULL || sent->msgid != answer->msgid) {
        return true; /* The request has already expired on this node. */
    }
    if (answer->kind == WIRE_ANSWER_ERROR) {
        /* An error of the peer.forward itself means that the leader is overloaded. It has not
         * looked at the client's message, so the client can safely retry. */
        request_fail_for_now(to_leader.node, sent->request, QO_OVERLOADED);
        release_sent(sent);
        return true;
    }
    struct bytes response = wire_read_text(&reader);
    if (reader.failed || !wire_decode_answer(response, &inner) ||
        inner.msgid != sent->request->msgid) {
        return false;
    }
    if (!sent->request->core.answered) {
        request_answer(to_leader.node, sent->request, response);
    }
    release_sent(sent);
    return true;
}

static bool
receive_leader_messages(void)
{
    size_t at = 0, size = 0;
    while (at < to_leader.in.size) {
        struct wire_answer answer;
        struct bytes rest = bytes_make(to_leader.in.data + at, to_leader.in.size - at);
        enum wire_cut cut = wire_cut(&to_leader.cutter, rest, &size);
        if (cut == WIRE_CUT_NEED_MORE) {
            break;
        }
        if (cut != WIRE_CUT_MESSAGE || !wire_decode_answer(bytes_make(rest.data, size), &answer) ||
            answer.kind == WIRE_ANSWER_NOTIFICATION ||
            !(answer.msgid == HELLO_MSGID ? receive_leader_clock(&answer)
                                          : receive_leader_response(&answer))) {
            return false;
        }
        at += size;
    }
    to_leader.in.size -= at;
    if (at > 0 && to_leader.in.size > 0) {
        memmove(to_leader.in.data, to_leader.in.data + at, to_leader.in.size);
    }
    return true;
}

static void
provide_room(uv_handle_t *handle, size_t suggested, uv_buf_t *room_out)
{
    (void)handle;
    (void)suggested;
    *room_out = uv_buf_init((char *)buf_reserve(&to_leader.in, READ_BYTES), READ_BYTES);
}

static void
on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *room)
{
    (void)stream;
    (void)room;
    if (to_leader.state != LINK_OPEN) {
        return;
    }
    if (size < 0) {
        close_link(uv_strerror((int)size));
        return;
    }
    to_leader.in.size += (size_t)size;
    if (!receive_leader_messages()) {
        close_link("it sent an invalid message");
    }
}

/* -- Connecting -------------------------------------------------------------------------------- */

static void
on_connected(uv_connect_t *connect, int status)
{
    (void)connect;
    if (to_leader.state != LINK_CONNECTING) {
        return;
    }
    (void)uv_tcp_nodelay(&to_leader.socket, 1);
    if (status == 0) {
        status = uv_read_start((uv_stream_t *)&to_leader.socket, provide_room, on_read);
    }
    if (status != 0) {
        close_link(uv_strerror(status));
        return;
    }
    to_leader.state = LINK_OPEN;
}

static void
on_resolved(uv_getaddrinfo_t *lookup, int status, struct addrinfo *found)
{
    bool wanted = to_leader.state == LINK_RESOLVING;
    (void)lookup;
    to_leader.state = LINK_CLOSED;
    if (wanted && status == 0) {
        (void)uv_tcp_init(&to_leader.node->loop, &to_leader.socket);
        to_leader.state = LINK_CONNECTING;
        status =
            uv_tcp_connect(&to_leader.connect, &to_leader.socket, found->ai_addr, on_connected);
    }
    uv_freeaddrinfo(found);
    if (wanted && status != 0) {
        close_link(uv_strerror(status));
    }
}

static void
open_link(struct node *node)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    char address[QO_ADDRESS_MAX + 1], *host = address;
    (void)snprintf(address, sizeof address, "%.*s", BYTES_FORMAT(node_leader_address(node)));
    char *colon = strrchr(address, ':');
    QO_ASSERT(colon != NULL); /* Members have valid addresses. */
    *colon = '\0';
    if (host[0] == '[' && colon > host + 1) {
        host++;
        colon[-1] = '\0';
    }
    if (to_leader.places == NULL) {
        to_leader.places = mem_zalloc(sizeof *to_leader.places * QO_FORWARDS_MAX);
    }
    to_leader.node = node;
    to_leader.leader = node_leader_id(node);
    to_leader.opened_us = node_now_us(node);
    to_leader.cutter = (struct wire_cutter){.size_max = QO_PEER_MESSAGE_MAX};
    to_leader.state = LINK_RESOLVING;
    int status =
        uv_getaddrinfo(&node->loop, &to_leader.lookup, on_resolved, host, colon + 1, &hints);
    if (status != 0) {
        to_leader.state = LINK_CLOSED;
        close_link(uv_strerror(status));
    }
}

/* -- Sending ----------------------------------------------------------------------------------- */

bool
old_leader_is_needed(const struct node *node)
{
    return node->view->level < LEVEL_4 && !engine_can_forward(node->engine);
}

void
old_leader_forward(struct node *node, struct request *request, struct bytes message)
{
    if (to_leader.state == LINK_CLOSED && node_now_us(node) >= to_leader.retry_us) {
        open_link(node);
    }
    if (to_leader.state == LINK_CLOSED || to_leader.state == LINK_CLOSING ||
        to_leader.leader != node_leader_id(node)) {
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
        return;
    }
    if (to_leader.count == QO_FORWARDS_MAX ||
        to_leader.waiting.size + to_leader.unsent + message.size > QO_LINK_PARCELS_BYTES_MAX) {
        request_refuse_for_now(node, request, QO_OVERLOADED);
        return;
    }
    struct sent *sent;
    do { /* A slow request may still occupy the next slot. */
        to_leader.last_msgid += to_leader.last_msgid + 1 == HELLO_MSGID ? 2 : 1;
        sent = &to_leader.places[to_leader.last_msgid % QO_FORWARDS_MAX];
    } while (sent->request != NULL);
    *sent = (struct sent){.request = request, .msgid = to_leader.last_msgid};
    to_leader.count++;
    buf_put_le64(&to_leader.waiting, sent->msgid);
    buf_put_bytes32(&to_leader.waiting, message);
}

static void
put_hello(struct buf *out)
{
    const struct consensus_identity *identity = to_leader.node->identity;
    const struct wire_request hello = {.method = WIRE_PEER_HELLO,
                                       .msgid = HELLO_MSGID,
                                       .cluster_id = bytes_text(identity->cluster_id),
                                       .node_id = identity->node_id};
    wire_encode_request(out, &hello);
    to_leader.asks_clock = true;
}

/* Appends a peer.forward to `out` for each unsent request. Drops a request instead if its client no
 * longer waits for the answer. */
static void
put_waiting(struct buf *out)
{
    struct cursor cursor = cursor_of(buf_bytes(&to_leader.waiting));
    while (!cursor_done(&cursor)) {
        struct sent *sent = &to_leader.places[cursor_le64(&cursor) % QO_FORWARDS_MAX];
        struct bytes message = cursor_bytes32(&cursor);
        struct request *request = sent->request;
        if (!request_awaited(to_leader.node, request)) {
            release_sent(sent);
            continue;
        }
        const struct wire_request forward = {
            .method = WIRE_PEER_FORWARD,
            .msgid = sent->msgid,
            .node_id = to_leader.node->identity->node_id,
            .deadline_us = (uint64_t)(request->core.deadline_us + to_leader.ahead_us),
            .message = message,
        };
        wire_encode_request(out, &forward);
        request->core.forwarded = true;
        sent->left = true;
    }
    buf_clear(&to_leader.waiting);
}

struct link_write {
    uv_write_t uv;
    struct buf bytes;
};

static void
on_written(uv_write_t *uv, int status)
{
    struct link_write *write = uv->data;
    if (to_leader.state == LINK_OPEN) {
        to_leader.unsent -= write->bytes.size;
    }
    buf_free(&write->bytes);
    mem_free(write);
    if (status != 0 && to_leader.state == LINK_OPEN) {
        close_link(uv_strerror(status));
    }
}

void
old_leader_flush(struct node *node)
{
    struct buf out = {0};
    (void)node;
    if (to_leader.state != LINK_OPEN) {
        return;
    }
    int64_t clock_age_us = exact_now_us() - to_leader.clock_at_us;
    if (!to_leader.asks_clock && clock_age_us > QO_FORWARD_CLOCK_MS * INT64_C(1000)) {
        put_hello(&out);
    }
    if (to_leader.clock_at_us != 0) {
        put_waiting(&out);
    }
    if (out.size == 0) {
        return;
    }
    struct link_write *write = mem_zalloc(sizeof *write);
    write->uv.data = write;
    write->bytes = out;
    to_leader.unsent += out.size;
    const uv_buf_t piece = uv_buf_init((char *)out.data, (unsigned)out.size);
    int status = uv_write(&write->uv, (uv_stream_t *)&to_leader.socket, &piece, 1, on_written);
    if (status != 0) {
        buf_free(&write->bytes);
        mem_free(write);
        close_link(uv_strerror(status));
    }
}

/* -- Time -------------------------------------------------------------------------------------- */

void
old_leader_tick(struct node *node, int64_t now_us)
{
    if (to_leader.state == LINK_CLOSED || to_leader.state == LINK_CLOSING) {
        return;
    }
    uint32_t leader = node_leader_id(node);
    bool is_ready = to_leader.state == LINK_OPEN && to_leader.clock_at_us != 0;
    if (leader != 0 && leader != to_leader.leader) {
        close_link("another member leads");
    } else if (!is_ready &&
               now_us - to_leader.opened_us > QO_OLD_LEADER_SILENCE_MS * INT64_C(1000)) {
        close_link("it does not answer");
    }
    for (uint32_t i = 0; to_leader.count > 0 && i < QO_FORWARDS_MAX; i++) {
        struct sent *sent = &to_leader.places[i];
        if (sent->request != NULL && sent->left && sent->request->core.answered) {
            release_sent(sent);
        }
    }
}
