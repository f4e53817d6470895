/*
 * Goal: a session passes each request on once, answers all of them before it ends, and keeps its
 * limits, whatever the client does. A session is the node's side of one client connection.
 * Method: real connections over the loopback interface to a node in which only the sessions run.
 * The test handles the requests, and runs the loop until the expected event has happened. It does
 * not wait for timeouts, but passes times in the future to sessions_expire().
 */
#include "support/test.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/level.h"
#include "sessions/http.h"
#include "sessions/session_state.h"
#include "support/ports.h"
#include "wire/response.h"
#include "wire/writer.h"

enum { OVERDUE_MS = 60000, RECEIVED_MAX = QO_OUTSTANDING_MAX + 8, CONNECTION_BYTES = QO_MIB(256) };

static struct {
    struct node node;
    struct engine_view view;
    uv_timer_t overdue, tick;
    uint16_t port;
    /* The requests that the handler has received. */
    struct {
        struct session_ref session;
        uint32_t msgid;
    } received[RECEIVED_MAX];
    uint32_t received_count;
    uint32_t ended;
} test;

/* -- The handler ------------------------------------------------------------------------------- */

static void
receive_request(struct node *node, const struct arrival *arrival, const struct wire_request *wire)
{
    assert_ptr_equal(node, &test.node);
    assert_true(test.received_count < RECEIVED_MAX);
    test.received[test.received_count].session = arrival->session;
    test.received[test.received_count++].msgid = wire->msgid;
}

static void
write_page(struct node *node, struct bytes path, struct http_response *response)
{
    (void)node;
    buf_append(&response->body, path.data, path.size);
}

static void
count_end(struct node *node, struct subscription **subscriptions)
{
    (void)node;
    *subscriptions = NULL;
    test.ended++;
}

/* Answers the request that was received as number `n` with an empty map. */
static void
answer(uint32_t n)
{
    assert_true(n < test.received_count);
    struct session_ref session = test.received[n].session;
    struct buf *out = session_output(&test.node, session);
    assert_non_null(out);
    wire_put_result(out, test.received[n].msgid);
    wire_put_map(out, 0);
    session_request_answered(&test.node, session, test.received[n].msgid);
}

/* -- The loop ---------------------------------------------------------------------------------- */

static void
fail_overdue(uv_timer_t *timer)
{
    (void)timer;
    fail_msg("the expected event did not happen");
}

/* Ends an iteration of the loop each millisecond, so that run_until() checks its condition again.
 * The condition may be about a client's socket, which is not part of the loop. */
static void
end_wait(uv_timer_t *timer)
{
    (void)timer;
}

static void
run_iteration(uv_run_mode mode)
{
    test.node.polled_us = (int64_t)(uv_hrtime() / 1000);
    (void)uv_run(&test.node.loop, mode);
    sessions_flush(&test.node);
}

#define run_until(condition)                                                                       \
    do {                                                                                           \
        uv_timer_start(&test.overdue, fail_overdue, OVERDUE_MS, 0);                                \
        while (!(condition)) {                                                                     \
            run_iteration(UV_RUN_ONCE);                                                            \
        }                                                                                          \
        uv_timer_stop(&test.overdue);                                                              \
    } while (0)

/* Runs the loop without waiting, so that it handles the input that has already arrived. */
static void
run_arrived(void)
{
    for (int i = 0; i < 10; i++) {
        run_iteration(UV_RUN_NOWAIT);
    }
}

static void
ignore_listening(const char *address)
{
    (void)address;
}

static struct sockaddr_in
loopback(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static int
listen_on_port(void **state)
{
    static const struct session_handler handler = {
        .handle = receive_request, .page = write_page, .ended = count_end};
    static char address[32];
    (void)state;
    test.port = ports_first();
    test.view.level = LEVEL_NEWEST;
    test.node.view = &test.view;
    test.node.options.connection_bytes = CONNECTION_BYTES;
    assert_int_equal(uv_loop_init(&test.node.loop), 0);
    assert_int_equal(uv_timer_init(&test.node.loop, &test.overdue), 0);
    assert_int_equal(uv_timer_init(&test.node.loop, &test.tick), 0);
    assert_int_equal(uv_timer_start(&test.tick, end_wait, 1, 1), 0);
    test.node.sessions = sessions_open(&test.node, &handler);
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", test.port);
    sessions_listen(&test.node, address, ignore_listening);
    return 0;
}

/* -- Clients ----------------------------------------------------------------------------------- */

static int
connect_client(void)
{
    struct sockaddr_in address = loopback(test.port);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

static void
append_ping(struct buf *buf, uint32_t msgid)
{
    const struct wire_request ping = {.method = WIRE_PING, .msgid = msgid};
    wire_encode_request(buf, &ping);
}

static void
send_bytes(int fd, const void *data, size_t size)
{
    assert_int_equal(send(fd, data, size, MSG_NOSIGNAL), (ssize_t)size);
}

/* Sends pings with the ids `first` to `last`. */
static void
send_pings(int fd, uint32_t first, uint32_t last)
{
    struct buf buf = {0};
    for (uint32_t msgid = first; msgid <= last; msgid++) {
        append_ping(&buf, msgid);
    }
    send_bytes(fd, buf.data, buf.size);
    buf_free(&buf);
}

/* Runs the loop until the client has received an answer, and returns its msgid and its error. */
static uint32_t
receive_answer(int fd, enum qo_error *error_out)
{
    uint8_t data[1024];
    size_t size = 0;
    struct wire_answer received;
    *error_out = QO_OK;
    do {
        ssize_t more = 0;
        run_until((more = recv(fd, data + size, 1, MSG_DONTWAIT)) >= 0);
        assert_int_equal(more, 1); /* Not the end of the stream. */
        size++;
    } while (!wire_decode_answer(bytes_make(data, size), &received));
    if (received.kind == WIRE_ANSWER_ERROR) {
        struct wire_reader reader = wire_reader_of(received.body);
        struct wire_token token;
        assert_true(wire_next(&reader, &token) && wire_next(&reader, &token));
        *error_out = error_of_number(token.integer);
    }
    return received.msgid;
}

static void
assert_answered(int fd, uint32_t msgid, enum qo_error error)
{
    enum qo_error received;
    assert_int_equal(receive_answer(fd, &received), msgid);
    assert_int_equal(received, error);
}

static void
assert_closed(int fd)
{
    char byte;
    ssize_t size = 0;
    run_until((size = recv(fd, &byte, 1, MSG_DONTWAIT)) == 0 || errno == ECONNRESET);
    assert_true(size <= 0);
    assert_int_equal(close(fd), 0);
}

/* Each test begins and ends without sessions. */
static int
close_sessions(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < test.node.sessions->slots_used; i++) {
        if (test.node.sessions->slots[i]->state != SESSION_FREE) {
            session_close_now(test.node.sessions->slots[i]);
        }
    }
    run_until(sessions_count(&test.node) == 0);
    assert_int_equal(test.node.sessions->spare_count, 0);
    test.node.sessions->max = QO_CONNECTIONS_MAX;
    assert_int_equal(sessions_buffered_bytes(&test.node), 0);
    test.node.options.connection_bytes = CONNECTION_BYTES;
    test.received_count = 0;
    return 0;
}

/* -- Requests ---------------------------------------------------------------------------------- */

static void
cuts_the_stream_into_requests(void **state)
{
    struct buf buf = {0};
    int fd = connect_client();
    (void)state;
    for (uint32_t msgid = 1; msgid <= 3; msgid++) {
        append_ping(&buf, msgid);
    }
    size_t part = buf.size - 5; /* Omits the end of the third ping. */
    send_bytes(fd, buf.data, part);
    run_until(test.received_count == 2);
    run_arrived();
    assert_int_equal(test.received_count, 2);
    send_bytes(fd, buf.data + part, buf.size - part);
    run_until(test.received_count == 3);
    for (uint32_t n = 0; n < 3; n++) {
        assert_int_equal(test.received[n].msgid, n + 1);
    }
    assert_int_equal(session_find(&test.node, test.received[0].session)->msgids.count, 3);
    answer(1);
    answer(0);
    assert_answered(fd, 2, QO_OK);
    assert_answered(fd, 1, QO_OK);
    assert_int_equal(session_find(&test.node, test.received[0].session)->msgids.count, 1);
    (void)close(fd);
    buf_free(&buf);
}

static void
rejects_the_msgid_of_a_pending_request(void **state)
{
    int fd = connect_client();
    (void)state;
    send_pings(fd, 7, 7);
    send_pings(fd, 7, 7);
    assert_answered(fd, 7, QO_BAD_REQUEST);
    assert_int_equal(test.received_count, 1);
    answer(0);
    assert_answered(fd, 7, QO_OK);
    send_pings(fd, 7, 7);
    run_until(test.received_count == 2);
    (void)close(fd);
}

static void
stops_reading_at_the_limit_of_pending_requests(void **state)
{
    int fd = connect_client();
    (void)state;
    send_pings(fd, 1, QO_OUTSTANDING_MAX + 3);
    run_until(test.received_count == QO_OUTSTANDING_MAX);
    run_arrived();
    assert_int_equal(test.received_count, QO_OUTSTANDING_MAX);
    answer(5);
    answer(6);
    assert_answered(fd, 6, QO_OK);
    run_arrived();
    assert_int_equal(test.received_count, QO_OUTSTANDING_MAX + 2);
    (void)close(fd);
}

static void
describes_a_client_by_address_and_name(void **state)
{
    char expected[256];
    struct sockaddr_in own;
    socklen_t size = sizeof own;
    int fd = connect_client();
    (void)state;
    assert_int_equal(getsockname(fd, (struct sockaddr *)&own, &size), 0);
    send_pings(fd, 1, 1);
    run_until(test.received_count == 1);
    struct session_ref session = test.received[0].session;
    (void)snprintf(expected, sizeof expected, "client=127.0.0.1:%u", ntohs(own.sin_port));
    assert_string_equal(session_client_label(&test.node, session).text, expected);
    session_set_client_name(&test.node, session,
                            bytes_text("a \"b\" 345678901234567890123456789012345678901234"));
    (void)snprintf(expected, sizeof expected,
                   "client=127.0.0.1:%u name=\"a \\\"b\\\" 3456789012345678901234567890123456\"",
                   ntohs(own.sin_port));
    assert_string_equal(session_client_label(&test.node, session).text, expected);
    answer(0);
    (void)close(fd);
    run_until(!session_exists(&test.node, session));
    assert_string_equal(session_client_label(&test.node, session).text, "client=gone");
}

/* -- The end of a session ---------------------------------------------------------------------- */

static void
answers_pending_requests_before_the_error_that_ends_it(void **state)
{
    int fd = connect_client();
    (void)state;
    send_pings(fd, 1, 2);
    run_until(test.received_count == 2);
    send_bytes(fd, "\xc1", 1); /* Not a message. */
    run_until(!session_is_open(&test.node, test.received[0].session));
    send_pings(fd, 3, 3); /* Ignored. */
    answer(1);
    assert_answered(fd, 2, QO_OK);
    answer(0);
    assert_answered(fd, 1, QO_OK);
    assert_answered(fd, 0, QO_BAD_REQUEST);
    assert_int_equal(test.received_count, 2);
    assert_closed(fd);
}

static void
answers_after_the_end_of_the_clients_stream(void **state)
{
    int fd = connect_client();
    uint32_t ended = test.ended;
    (void)state;
    send_pings(fd, 1, 2);
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    run_until(test.received_count == 2 && !session_is_open(&test.node, test.received[0].session));
    assert_true(session_exists(&test.node, test.received[0].session));
    assert_int_equal(test.ended, ended + 1);
    answer(0);
    answer(1);
    assert_answered(fd, 1, QO_OK);
    assert_answered(fd, 2, QO_OK);
    assert_closed(fd);
    run_until(sessions_count(&test.node) == 0);
}

static void
drops_a_session_after_a_reset(void **state)
{
    const struct linger at_once = {.l_onoff = 1};
    int fd = connect_client();
    (void)state;
    send_pings(fd, 1, 1);
    run_until(test.received_count == 1);
    struct session_ref session = test.received[0].session;
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once), 0);
    assert_int_equal(close(fd), 0);
    run_until(!session_exists(&test.node, session));
    assert_null(session_output(&test.node, session));
    /* The session has ended, so this call has no effect. */
    session_request_answered(&test.node, session, 1);
    run_until(sessions_count(&test.node) == 0);
}

static void
ends_after_half_a_message(void **state)
{
    static const struct {
        int64_t idle_ms; /* The time between the last byte and the check for timeouts. */
        bool ends;
    } cases[] = {{QO_HALF_MESSAGE_IDLE_MS - 5000, false}, {QO_HALF_MESSAGE_IDLE_MS, true}};
    struct buf buf = {0};
    (void)state;
    append_ping(&buf, 1);
    for (size_t i = 0; i < 2; i++) {
        int fd = connect_client();
        send_bytes(fd, buf.data, buf.size - 1);
        run_until(sessions_count(&test.node) == 1 &&
                  test.node.sessions->slots[0]->in.size == buf.size - 1);
        const struct session *session = test.node.sessions->slots[0];
        sessions_expire(&test.node, session->idle_us + cases[i].idle_ms * 1000);
        assert_int_equal(session->state == SESSION_ENDING, cases[i].ends);
        if (cases[i].ends) {
            assert_answered(fd, 0, QO_BAD_REQUEST);
            assert_closed(fd);
        } else {
            (void)close(fd);
        }
        run_until(sessions_count(&test.node) == 0);
    }
    assert_int_equal(test.received_count, 0);
    buf_free(&buf);
}

static void
ends_a_slow_message_but_no_idle_connection(void **state)
{
    const int64_t total_us = (int64_t)QO_HALF_MESSAGE_TOTAL_MS * 1000, left_us = 20000000;
    struct buf buf = {0};
    (void)state;
    append_ping(&buf, 1);
    int fd = connect_client();
    run_until(sessions_count(&test.node) == 1);
    struct session *session = test.node.sessions->slots[0];
    sessions_expire(&test.node, node_now_us(&test.node) + 2 * total_us);
    assert_int_equal(session->state, SESSION_OPEN);

    send_bytes(fd, buf.data, 1);
    run_until(session->in.size == 1);
    session->half_us -= total_us - left_us; /* As if the first byte had arrived earlier. */
    const int64_t end_us = session->half_us + total_us;
    send_bytes(fd, buf.data + 1, 1);
    run_until(session->in.size == 2);
    sessions_expire(&test.node, end_us - 1);
    assert_int_equal(session->state, SESSION_OPEN);
    sessions_expire(&test.node, end_us);
    assert_answered(fd, 0, QO_BAD_REQUEST);
    assert_closed(fd);
    buf_free(&buf);
}

/* -- Limits ------------------------------------------------------------------------------------ */

static void
admits_a_client_only_below_the_limit_of_sessions(void **state)
{
    static const char get[] = "GET /livez HTTP/1.1\r\n\r\n";
    char response[512];
    ssize_t size = 0;
    (void)state;
    test.node.sessions->max = 1;
    int first = connect_client();
    send_pings(first, 1, 1);
    run_until(test.received_count == 1);

    int second = connect_client();
    send_pings(second, 2, 2);
    assert_closed(second);
    assert_int_equal(test.received_count, 1);

    int health = connect_client(); /* HTTP requests are answered even by a full node. */
    send_bytes(health, get, sizeof get - 1);
    run_until((size = recv(health, response, sizeof response, MSG_DONTWAIT)) > 0);
    assert_true(size > 6 && memcmp(response + size - 6, "/livez", 6) == 0);
    assert_closed(health);

    int third = connect_client(); /* Sends its request later, when the node is not full. */
    run_until(sessions_count(&test.node) == 2);
    answer(0);
    (void)close(first);
    run_until(sessions_count(&test.node) == 1);
    send_pings(third, 3, 3);
    run_until(test.received_count == 2);
    assert_int_equal(test.received[1].msgid, 3);
    (void)close(third);
}

static void
replaces_the_oldest_spare_connection(void **state)
{
    int fds[QO_CONNECTIONS_SPARE + 1];
    (void)state;
    test.node.sessions->max = 0;
    for (uint32_t i = 0; i < QO_CONNECTIONS_SPARE; i++) {
        fds[i] = connect_client();
        run_until(sessions_count(&test.node) == i + 1);
        test.node.sessions->slots[i]->accepted_us = i; /* Unique, whatever the clock shows. */
    }
    fds[QO_CONNECTIONS_SPARE] = connect_client();
    assert_closed(fds[0]);
    run_until(sessions_count(&test.node) == QO_CONNECTIONS_SPARE);
    sessions_expire(&test.node, (int64_t)QO_CONNECTION_SPARE_MS * 1000 + 1);
    assert_closed(fds[1]); /* Only the oldest remaining connection has timed out. */
    run_arrived();
    assert_int_equal(sessions_count(&test.node), QO_CONNECTIONS_SPARE - 1);
    for (uint32_t i = 2; i <= QO_CONNECTIONS_SPARE; i++) {
        (void)close(fds[i]);
    }
}

static void
closes_a_client_that_does_not_read(void **state)
{
    static uint8_t data[QO_CONNECTION_ANSWER_BYTES_MAX];
    int fd = connect_client();
    (void)state;
    send_pings(fd, 1, 1);
    run_until(test.received_count == 1);
    struct session_ref session = test.received[0].session;
    assert_false(session_is_backlogged(&test.node, session));
    buf_append(session_output(&test.node, session), data, QO_CONNECTION_WRITE_BYTES_MAX);
    assert_true(session_is_backlogged(&test.node, session));
    assert_false(session_is_stalled(&test.node, session));
    buf_append(session_output(&test.node, session), data, sizeof data);
    assert_true(session_is_stalled(&test.node, session));
    run_arrived();
    assert_true(session_exists(&test.node, session));
    buf_append(session_output(&test.node, session), data, sizeof data);
    buf_append(session_output(&test.node, session), data, sizeof data);
    run_arrived();
    assert_false(session_exists(&test.node, session));
    (void)close(fd);
}

/* Connects a client whose ping has been answered, and returns its session. */
static struct session *
connect_idle(int *fd_out)
{
    uint32_t n = test.received_count;
    *fd_out = connect_client();
    send_pings(*fd_out, 1, 1);
    run_until(test.received_count == n + 1);
    answer(n);
    assert_answered(*fd_out, 1, QO_OK);
    return session_find(&test.node, test.received[n].session);
}

static struct session_ref
ref_of(const struct session *session)
{
    return (struct session_ref){session->slot, session->generation};
}

/* Adds output until the socket is full and the session has `bytes` unsent. */
static void
leave_unread(struct session *session, uint64_t bytes)
{
    static const uint8_t data[QO_KIB(256)];
    struct session_ref ref = ref_of(session);
    while (session_exists(&test.node, ref) && session->unsent < bytes) {
        buf_append(session_output(&test.node, ref), data, sizeof data);
        run_iteration(UV_RUN_NOWAIT);
    }
}

static void
closes_stuck_clients_when_another_one_needs_room(void **state)
{
    const int64_t stuck_us = QO_CONNECTION_STUCK_MS * INT64_C(1000);
    int stuck_fd, reading_fd;
    (void)state;
    test.node.options.connection_bytes = QO_MIB(16);
    struct session *stuck = connect_idle(&stuck_fd), *reading = connect_idle(&reading_fd);
    struct session_ref stuck_ref = ref_of(stuck), reading_ref = ref_of(reading);
    leave_unread(stuck, QO_MIB(13));
    assert_true(session_is_stalled(&test.node, stuck_ref));
    assert_false(session_is_stalled(&test.node, reading_ref));
    assert_false(session_is_backlogged(&test.node, reading_ref));

    sessions_expire(&test.node, node_now_us(&test.node));
    sessions_expire(&test.node, node_now_us(&test.node) + stuck_us);
    assert_true(session_exists(&test.node, stuck_ref)); /* It harms no other client yet. */

    leave_unread(reading, QO_MIB(1));
    assert_true(session_is_stalled(&test.node, reading_ref));
    stuck->accepted = stuck->written - stuck->socket.write_queue_size;
    sessions_expire(&test.node, node_now_us(&test.node) + stuck_us);
    assert_false(session_exists(&test.node, stuck_ref));
    assert_true(session_exists(&test.node, reading_ref));
    assert_false(session_is_stalled(&test.node, reading_ref));
    (void)close(stuck_fd);
    (void)close(reading_fd);
}

static void
keeps_all_buffers_within_the_limit(void **state)
{
    enum { CLIENTS = 6, LIMIT = QO_MIB(2) };
    /* The start of a request whose method has 900 KiB. */
    static const uint8_t incomplete[QO_KIB(64)] = {0x94, 0, 7, 0xdb, 0, 0x0e, 0x10, 0};
    int fds[CLIENTS], light_fd;
    (void)state;
    test.node.options.connection_bytes = LIMIT;
    struct session_ref light = ref_of(connect_idle(&light_fd)), refs[CLIENTS];
    for (int i = 0; i < CLIENTS; i++) {
        struct session *session = connect_idle(&fds[i]);
        refs[i] = ref_of(session);
        for (size_t pieces = 1; i % 2 == 0 && pieces <= 12; pieces++) {
            send_bytes(fds[i], incomplete, sizeof incomplete);
            run_until(session->in.size == pieces * sizeof incomplete);
        }
        leave_unread(session, i % 2 == 0 ? 0 : QO_KIB(512));
        assert_in_range(sessions_buffered_bytes(&test.node), QO_KIB(512), LIMIT);
    }
    assert_false(session_exists(&test.node, refs[0]));
    assert_false(session_exists(&test.node, refs[1]));
    assert_true(session_exists(&test.node, refs[CLIENTS - 1]));
    assert_true(session_exists(&test.node, light));
    for (int i = 0; i < CLIENTS; i++) {
        (void)close(fds[i]);
    }
    (void)close(light_fd);
}

static void
reads_a_limited_part_of_a_connection_in_each_iteration(void **state)
{
    static const uint8_t incomplete[QO_CONNECTION_TURN_BYTES + 1000] = {0x94, 0, 7, 0xdb, 0, 0x0e};
    int fd, socket_fd, room = QO_MIB(1);
    (void)state;
    struct session *session = connect_idle(&fd);
    assert_int_equal(uv_fileno((uv_handle_t *)&session->socket, &socket_fd), 0);
    assert_int_equal(setsockopt(socket_fd, SOL_SOCKET, SO_RCVBUF, &room, sizeof room), 0);
    assert_int_equal(write(fd, incomplete, sizeof incomplete), sizeof incomplete);
    test.node.polled_us = INT64_MAX; /* However slow the host is, the node was not halted. */
    while (session->in.size < QO_CONNECTION_TURN_BYTES) {
        (void)uv_run(&test.node.loop, UV_RUN_ONCE);
    }
    size_t size = session->in.size;
    assert_int_equal(write(fd, incomplete, 1), 1);
    (void)uv_run(&test.node.loop, UV_RUN_ONCE); /* Only sessions_flush() ends an iteration. */
    assert_int_equal(session->in.size, size);
    run_until(session->in.size == sizeof incomplete + 1);
    (void)close(fd);
}

/* -- Accounts ---------------------------------------------------------------------------------- */

static void
limits_the_number_of_accounts(void **state)
{
    static struct accounts accounts;
    struct account *joined[QO_ACCOUNTS_MAX + 1];
    (void)state;
    for (uint32_t i = 0; i <= QO_ACCOUNTS_MAX; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "client-%u", i);
        joined[i] = accounts_join(&accounts, "", name);
        assert_int_equal(account_is_shared(joined[i]), i >= QO_ACCOUNTS_MAX - 1);
    }
    assert_int_equal(accounts.count, QO_ACCOUNTS_MAX);
    assert_ptr_equal(accounts_largest(&accounts), joined[QO_ACCOUNTS_MAX]);
    joined[7]->usage.requests = 1;
    joined[9]->connections = joined[7]->connections = 0;
    assert_ptr_equal(accounts_join(&accounts, "shop", "first"), joined[7]);
    assert_ptr_equal(accounts_join(&accounts, "shop", "second"), joined[7]);
    assert_int_equal(joined[7]->usage.requests, 0);
}

static void
lists_only_the_busiest_sessions(void **state)
{
    enum { CLIENTS = QO_CONNECTIONS_LISTED_MAX + 2 };
    static struct session_activity busiest[QO_CONNECTIONS_LISTED_MAX];
    int fds[CLIENTS];
    (void)state;
    for (uint32_t i = 0; i < CLIENTS; i++) {
        session_count_request(&test.node, ref_of(connect_idle(&fds[i])), i * 7 % CLIENTS);
    }
    assert_int_equal(sessions_busiest(&test.node, busiest), QO_CONNECTIONS_LISTED_MAX);
    for (uint32_t i = 0; i < QO_CONNECTIONS_LISTED_MAX; i++) {
        assert_int_equal(busiest[i].in_flight, CLIENTS - 1 - i);
    }
    for (uint32_t i = 0; i < CLIENTS; i++) {
        (void)close(fds[i]);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(cuts_the_stream_into_requests, close_sessions),
        cmocka_unit_test_teardown(rejects_the_msgid_of_a_pending_request, close_sessions),
        cmocka_unit_test_teardown(stops_reading_at_the_limit_of_pending_requests, close_sessions),
        cmocka_unit_test_teardown(describes_a_client_by_address_and_name, close_sessions),
        cmocka_unit_test_teardown(answers_pending_requests_before_the_error_that_ends_it,
                                  close_sessions),
        cmocka_unit_test_teardown(answers_after_the_end_of_the_clients_stream, close_sessions),
        cmocka_unit_test_teardown(drops_a_session_after_a_reset, close_sessions),
        cmocka_unit_test_teardown(ends_after_half_a_message, close_sessions),
        cmocka_unit_test_teardown(ends_a_slow_message_but_no_idle_connection, close_sessions),
        cmocka_unit_test_teardown(admits_a_client_only_below_the_limit_of_sessions, close_sessions),
        cmocka_unit_test_teardown(replaces_the_oldest_spare_connection, close_sessions),
        cmocka_unit_test_teardown(closes_a_client_that_does_not_read, close_sessions),
        cmocka_unit_test_teardown(closes_stuck_clients_when_another_one_needs_room, close_sessions),
        cmocka_unit_test_teardown(keeps_all_buffers_within_the_limit, close_sessions),
        cmocka_unit_test_teardown(reads_a_limited_part_of_a_connection_in_each_iteration,
                                  close_sessions),
        cmocka_unit_test(limits_the_number_of_accounts),
        cmocka_unit_test_teardown(lists_only_the_busiest_sessions, close_sessions),
    };
    return cmocka_run_group_tests_name("server/sessions", tests, listen_on_port, NULL);
}
