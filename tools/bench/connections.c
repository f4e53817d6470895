/* See connections.h. Thread: main. */
#include "connections.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/dial.h"
#include "common/host_port.h"
#include "slots.h"
#include "tls/stream.h"
#include "wire/cut.h"

enum { RETRY_MS = 10, RECONNECT_MS = 10 };
/* The message id of `hello`. Other requests have higher ids, because their upper bits are the
 * slot's generation (state.h), which starts at 1. */
enum { HELLO_ID = 0 };

/* -- Sockets --------------------------------------------------------------------------------- */

static void
poll_socket(struct load *load, struct connection *connection, bool out, int operation)
{
    struct epoll_event event = {.events = EPOLLIN | (out ? (uint32_t)EPOLLOUT : 0),
                                .data.ptr = connection};
    int failed = epoll_ctl(load->epoll_fd, operation, connection->fd, &event);
    QO_ASSERT(failed == 0);
    connection->polls_out = out;
}

void
connection_drop(struct load *load, struct connection *connection, enum run_error reason)
{
    if (connection->state == CONNECTION_OPEN) {
        run_count_error(load->result, reason);
        for (uint32_t i = 0; i < load->options->outstanding; i++) {
            if (connection->slots[i].state == SLOT_SENT) {
                slot_send_later(load, connection, &connection->slots[i], 0);
            }
        }
        watch_hurry(load->watch);
    }
    if (connection->fd >= 0) {
        close(connection->fd);
    }
    connection->fd = -1;
    tls_free(connection->tls);
    connection->tls = NULL;
    connection->greets = false;
    connection->sealed.size = 0;
    connection->state = CONNECTION_CLOSED;
    connection->retry_ns = load->now_ns + RECONNECT_MS * UINT64_C(1000000);
    connection->out.size = 0;
    connection->out_sent = 0;
    connection->received.size = 0;
}

/* Returns a socket that is connecting, or -1. */
static int
start_connecting(const char *endpoint)
{
    struct addrinfo *addresses = NULL;
    if (endpoint[0] == '\0' || host_port_look_up(endpoint, &addresses) != 0) {
        return -1;
    }
    int fd = dial_socket(addresses->ai_family);
    int one = 1;
    if (fd >= 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
        if (connect(fd, addresses->ai_addr, addresses->ai_addrlen) != 0 && errno != EINPROGRESS) {
            close(fd);
            fd = -1;
        }
    }
    freeaddrinfo(addresses);
    return fd;
}

void
connection_open(struct load *load, struct connection *connection)
{
    QO_PRE(connection->state == CONNECTION_CLOSED);
    struct endpoints all;
    (void)snprintf(connection->endpoint, sizeof connection->endpoint, "%s", load->leader);
    watch_members(load->watch, &all);
    if (load->options->spread && all.count > 0) {
        memcpy(connection->endpoint, all.items[connection->index % all.count], ENDPOINT_SIZE);
    }
    connection->fd = start_connecting(connection->endpoint);
    if (connection->fd < 0) {
        connection->retry_ns = load->now_ns + RECONNECT_MS * UINT64_C(1000000);
        watch_hurry(load->watch);
        return;
    }
    connection->state = CONNECTION_CONNECTING;
    connection->retry_ns = load->now_ns + SECOND_NS;
    poll_socket(load, connection, true, EPOLL_CTL_ADD);
}

/* Returns the host that the certificate of the node must contain. */
static const char *
expected_host(const struct connection *connection, struct host_port *parts)
{
    const char *server_name = getenv("QUORDER_SERVER_NAME");
    bool valid = host_port_split(bytes_text(connection->endpoint), parts);
    QO_ASSERT(valid);
    return server_name != NULL && server_name[0] != '\0' ? server_name : parts->host;
}

/* Receives data into `room`, and decrypts it if the connection uses TLS. The return value and errno
 * have the same meaning as for recv(). */
static ssize_t
receive_data(struct load *load, struct connection *connection, uint8_t *room, size_t size)
{
    uint8_t encrypted[64 * 1024];
    if (connection->tls == NULL) {
        return recv(connection->fd, room, size, 0);
    }
    ssize_t got = recv(connection->fd, encrypted, sizeof encrypted, 0);
    if (got <= 0) {
        return got;
    }
    buf_clear(&load->plain);
    if (tls_receive(connection->tls, bytes_make(encrypted, (size_t)got), &load->plain,
                    &connection->sealed) != TLS_CONTINUES) {
        return 0;
    }
    if (load->plain.size == 0) {
        errno = EAGAIN;
        return -1;
    }
    QO_ASSERT(load->plain.size <= size);
    memcpy(room, load->plain.data, load->plain.size);
    return (ssize_t)load->plain.size;
}

/* Continues to open a connection after an event of its socket: starts the TLS handshake when the
 * socket has connected, then handles its messages. Returns false if the connection has failed. */
static bool
continue_opening(struct load *load, struct connection *connection)
{
    int error = 0;
    socklen_t size = sizeof error;
    if (connection->tls != NULL) {
        /* No answers arrive during the handshake. So receive_data() fails with EAGAIN, unless the
         * connection is lost. */
        return receive_data(load, connection, load->input, INPUT_SIZE) < 0 && errno == EAGAIN;
    }
    if (getsockopt(connection->fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0 || error != 0) {
        return false;
    }
    if (load->tls != NULL) {
        struct host_port parts;
        connection->tls =
            tls_dial(load->tls, expected_host(connection, &parts), &connection->sealed);
    }
    return true;
}

void
connection_finish_open(struct load *load, struct connection *connection)
{
    QO_PRE(connection->state == CONNECTION_CONNECTING);
    if (!continue_opening(load, connection)) {
        connection_drop(load, connection, RUN_CONNECTION_LOST);
        watch_hurry(load->watch);
        return;
    }
    if (connection->tls != NULL && !tls_is_open(connection->tls)) {
        connection_write(load, connection);
        return;
    }
    connection->state = CONNECTION_OPEN;
    op_encode_hello(HELLO_ID, load->token, &connection->out);
    connection->greets = true;
    connection_resume(load, connection);
}

void
connection_write(struct load *load, struct connection *connection)
{
    struct buf *out = &connection->out;
    if (connection->tls != NULL) {
        if (out->size > 0) {
            tls_send(connection->tls, buf_bytes(out), &connection->sealed);
            buf_clear(out);
        }
        out = &connection->sealed;
    }
    while (connection->out_sent < out->size) {
        ssize_t sent = send(connection->fd, out->data + connection->out_sent,
                            out->size - connection->out_sent, MSG_NOSIGNAL);
        if (sent > 0) {
            connection->out_sent += (size_t)sent;
        } else if (errno == EAGAIN) {
            break;
        } else if (errno != EINTR) {
            connection_drop(load, connection, RUN_CONNECTION_LOST);
            return;
        }
    }
    bool is_empty = connection->out_sent == out->size;
    if (is_empty) {
        buf_clear(out);
        connection->out_sent = 0;
    }
    if (connection->polls_out == is_empty) {
        poll_socket(load, connection, !is_empty, EPOLL_CTL_MOD);
    }
}

void
connection_resume(struct load *load, struct connection *connection)
{
    bool starts_ops = load->options->rate == 0 && load->phase != PHASE_ENDING;
    for (uint32_t i = 0; i < load->options->outstanding; i++) {
        struct slot *slot = &connection->slots[i];
        if (slot->state == SLOT_WAITING && slot->due_ns <= load->now_ns) {
            connection->waiting--;
            load->result->retries += slot->op.copies > 0 ? 1 : 0;
            slot_send(load, connection, slot);
        } else if (slot->state == SLOT_FREE && starts_ops) {
            slot_start(load, connection, slot, load->now_ns);
        }
    }
    connection_write(load, connection);
}

/* -- Answers --------------------------------------------------------------------------------- */

static void
record_op(struct load *load, const struct slot *slot)
{
    struct run_result *result = load->result;
    uint64_t latency = load->now_ns - slot->intended_ns;
    histogram_record(&load->second, latency);
    if (load->phase == PHASE_MEASURED) {
        result->ops += op_parts(load->world);
        result->ops_by_kind[slot->op.kind] += op_parts(load->world);
        uint64_t pause = load->now_ns - load->last_done_ns;
        result->longest_pause_ns =
            pause > result->longest_pause_ns ? pause : result->longest_pause_ns;
        load->last_done_ns = load->now_ns;
    }
    if (slot->intended_ns >= load->measured_ns && slot->intended_ns < load->end_ns) {
        histogram_record(&result->latency[slot->op.kind], latency);
    }
}

/* Ends an operation (op.h) that was refused or got a wrong answer. The state of its order is then
 * unknown, so the slot reads the order (OP_REFRESH) before it starts another op. After a creation,
 * this is not necessary: no later op uses the new order. */
static void
handle_unexpected(struct load *load, struct connection *connection, struct slot *slot)
{
    if (load->world->shop != NULL) {
        op_abandon(load->world, &slot->op);
        slot->op.step = SHOP_DELIVER; /* Abandons the life, as if this was its last step. */
        slot_finish(load, connection, slot);
    } else if (slot->op.kind == OP_CREATE) {
        slot_finish(load, connection, slot);
    } else if (slot->op.kind == OP_REFRESH) {
        /* The read has failed too, so the order's state stays unknown and no other op may use the
         * order. Its flag `is_busy` must therefore stay set. slot_finish() clears this flag for
         * every kind except OP_CREATE, so this op is ended as a creation. */
        slot->op.kind = OP_CREATE;
        slot_finish(load, connection, slot);
    } else {
        slot->op =
            (struct op){.number = load->next_number++, .kind = OP_REFRESH, .order = slot->op.order};
        slot_send_later(load, connection, slot, 0);
    }
}

/* Returns the slot that waits for the answer, or NULL. */
static struct slot *
find_slot(const struct load *load, const struct connection *connection,
          const struct wire_answer *answer)
{
    uint32_t index = answer->msgid & ((1u << SLOT_BITS) - 1);
    if (index >= load->options->outstanding || answer->kind == WIRE_ANSWER_NOTIFICATION) {
        return NULL;
    }
    struct slot *slot = &connection->slots[index];
    bool is_expected =
        slot->state == SLOT_SENT && answer->msgid == (slot->generation << SLOT_BITS | index);
    return is_expected ? slot : NULL;
}

/* Returns false if the connection must be closed: `hello` has failed, or the answer belongs to no
 * request. */
static bool
handle_answer(struct load *load, struct connection *connection, const struct wire_answer *answer)
{
    struct op_verdict verdict;
    if (connection->greets && answer->msgid == HELLO_ID) {
        connection->greets = false;
        return answer->kind == WIRE_ANSWER_RESULT;
    }
    struct slot *slot = find_slot(load, connection, answer);
    if (slot == NULL) {
        run_add_message(load->result, "a response without a request");
        run_count_error(load->result, RUN_WRONG_ANSWER);
        return false;
    }
    op_check(load->world, &slot->op, answer->kind == WIRE_ANSWER_ERROR, answer->body, &verdict);
    if (answer->kind == WIRE_ANSWER_ERROR && verdict.outcome != OP_WRONG) {
        run_count_code(load->result, verdict.error);
    }
    switch (verdict.outcome) {
    case OP_DONE:
        if (slot->op.kind != OP_REFRESH) {
            load->result->replays += verdict.replayed ? 1 : 0;
            slot->op.seq = verdict.seq;
            record_op(load, slot);
        } else if (slot->op.part + 1u < op_parts(load->world)) {
            slot->op.part++;
            slot_send(load, connection, slot);
            break;
        }
        slot_finish(load, connection, slot);
        break;
    case OP_RETRY:
        if (verdict.error == QO_NOT_LEADER || verdict.error == QO_UNAVAILABLE) {
            watch_hurry(load->watch);
        }
        slot_send_later(load, connection, slot,
                        verdict.retry_after_ms > 0 ? verdict.retry_after_ms : RETRY_MS);
        break;
    case OP_REFUSED:
        load->result->refused++;
        run_add_message(load->result, verdict.why);
        handle_unexpected(load, connection, slot);
        break;
    case OP_WRONG:
        run_count_error(load->result, RUN_WRONG_ANSWER);
        run_add_message(load->result, verdict.why);
        handle_unexpected(load, connection, slot);
        break;
    }
    return true;
}

/* Handles the complete answers in `rest` and removes them from it. Returns false if an answer is
 * invalid. */
static bool
handle_answers(struct load *load, struct connection *connection, struct bytes *rest)
{
    while (rest->size > 0) {
        struct wire_cutter cutter = {.size_max = INPUT_SIZE / 2};
        struct wire_answer answer;
        size_t size = 0;
        enum wire_cut cut = wire_cut(&cutter, *rest, &size);
        if (cut == WIRE_CUT_NEED_MORE) {
            break;
        }
        if (cut != WIRE_CUT_MESSAGE || !wire_decode_answer(bytes_make(rest->data, size), &answer) ||
            !handle_answer(load, connection, &answer)) {
            return false;
        }
        *rest = bytes_make(rest->data + size, rest->size - size);
    }
    return true;
}

void
connection_read(struct load *load, struct connection *connection)
{
    size_t before = connection->received.size;
    QO_ASSERT(before < INPUT_SIZE); /* An incomplete answer has at most INPUT_SIZE / 2 bytes. */
    if (before > 0) {
        memcpy(load->input, connection->received.data, before);
    }
    ssize_t got = receive_data(load, connection, load->input + before, INPUT_SIZE - before);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    load->now_ns = monotonic_ns();
    struct bytes rest = bytes_make(load->input, before + (got > 0 ? (size_t)got : 0));
    if (got <= 0 || !handle_answers(load, connection, &rest)) {
        connection_drop(load, connection, RUN_CONNECTION_LOST);
        return;
    }
    buf_clear(&connection->received);
    buf_append(&connection->received, rest.data, rest.size);
    connection_write(load, connection);
}
