/* See peer.h. Thread: the test's; the callback of start_call() runs on the client's. */
#include "peer.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/level.h"
#include "support/test.h"
#include "unit/wire/notation.h"

struct world world;

const struct qo_request pay = {
    .method = QO_METHOD_TRANSITION, .id = "o-1", .event = "pay", .request_id = "r-1"};

static void
listen_on(struct node_peer *node)
{
    const int on = 1;
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(node->port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    node->listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_true(node->listener >= 0);
    (void)setsockopt(node->listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    assert_int_equal(bind(node->listener, (struct sockaddr *)(void *)&address, size), 0);
    assert_int_equal(listen(node->listener, 64), 0);
    assert_int_equal(getsockname(node->listener, (struct sockaddr *)(void *)&address, &size), 0);
    node->port = ntohs(address.sin_port);
    (void)snprintf(node->address, sizeof node->address, "127.0.0.1:%u", node->port);
}

static void
reset_connection(struct connection *connection)
{
    const struct linger linger = {.l_onoff = 1, .l_linger = 0};
    if (connection->fd >= 0) {
        (void)setsockopt(connection->fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
        (void)close(connection->fd);
    }
    buf_free(&connection->in);
    *connection = (struct connection){.fd = -1};
}

void
world_down(uint32_t node)
{
    (void)close(world.nodes[node].listener);
    world.nodes[node].listener = -1;
    for (uint32_t i = 0; i < PEER_CONNECTIONS_MAX; i++) {
        if (world.connections[i].fd >= 0 && world.connections[i].node == node) {
            reset_connection(&world.connections[i]);
        }
    }
}

void
world_up(uint32_t node)
{
    listen_on(&world.nodes[node]);
}

void
world_close_client(void)
{
    qo_client_close(world.client);
    world.client = NULL;
}

int
world_end(void **state)
{
    (void)state;
    world_close_client();
    for (uint32_t i = 0; i < world.count; i++) {
        if (world.nodes[i].listener >= 0) {
            world_down(i);
        }
    }
    for (uint32_t i = 0; i < world.arrived; i++) {
        buf_free(&world.arrivals[i]->message);
        arena_free(&world.arrivals[i]->arena);
        mem_free(world.arrivals[i]);
    }
    for (struct test_call *call = world.calls, *before; call != NULL; call = before) {
        before = call->before;
        qo_result_free(call->result);
        mem_free(call);
    }
    wire_decoder_free(&world.decoder);
    buf_free(&world.out);
    return 0;
}

void
world_open_nodes(uint32_t count)
{
    (void)world_end(NULL);
    world = (struct world){.count = count, .epoch = 1};
    world.decoder.level = LEVEL_NEWEST;
    for (uint32_t i = 0; i < PEER_CONNECTIONS_MAX; i++) {
        world.connections[i].fd = -1;
    }
    for (uint32_t i = 0; i < count; i++) {
        world.nodes[i].cluster_id = "c1";
        listen_on(&world.nodes[i]);
        size_t at = strlen(world.endpoints);
        (void)snprintf(world.endpoints + at, sizeof world.endpoints - at, "%s%s", i == 0 ? "" : ",",
                       world.nodes[i].address);
    }
    world.leader = world.nodes[0].address;
}

void
world_open_client(struct qo_options options)
{
    options.endpoints = world.endpoints;
    world.client = qo_client_open(&options);
    assert_non_null(world.client);
}

void
world_open(uint32_t count, struct qo_options options)
{
    world_open_nodes(count);
    world_open_client(options);
}

/* Ignores errors: the client may have closed the connection. */
static void
write_all(int fd, struct bytes message)
{
    while (message.size > 0) {
        ssize_t took = send(fd, message.data, message.size, MSG_NOSIGNAL);
        if (took < 0 && errno == EINTR) {
            continue;
        }
        if (took <= 0) {
            return;
        }
        message.data += took;
        message.size -= (size_t)took;
    }
}

static void
answer_hello(const struct arrival *arrival)
{
    struct bytes token = arrival->request.token;
    world.tokens += token.data != NULL;
    if (token.data != NULL && !bytes_equal(token, bytes_text(world.token))) {
        world.tokens_rejected++;
        peer_error(arrival, QO_UNAUTHORIZED);
        return;
    }
    struct wire_hello hello = {
        .protocol = 1,
        .server = bytes_text("peer"),
        .cluster_id = bytes_text(world.nodes[arrival->node].cluster_id),
        .node_id = arrival->node + 1,
        .leader = world.leader == NULL || world.nodes[arrival->node].alone
                      ? BYTES_NONE
                      : bytes_text(world.leader),
        .shards = 16,
        .epoch = world.epoch,
        .members = world.members,
        .members_count = world.members_count,
    };
    wire_put_hello(peer_result(arrival), &hello);
    peer_send(arrival);
    world.hellos++;
}

static void
record_request(struct connection *connection, struct bytes message)
{
    struct arrival *arrival = mem_zalloc(sizeof *arrival);
    struct wire_refusal refusal;
    arrival->connection = connection;
    arrival->fd = connection->fd;
    arrival->node = connection->node;
    arrival->at_us = clock_monotonic_us();
    buf_append(&arrival->message, message.data, message.size);
    bool right = wire_decode_request(&world.decoder, buf_bytes(&arrival->message), &arrival->arena,
                                     &arrival->request, &refusal);
    assert_true(world.arrived < PEER_REQUESTS_MAX);
    world.arrivals[world.arrived++] = arrival;
    if (!right && world.is_newer) {
        arrival->request = (struct wire_request){.method = WIRE_PING, .msgid = refusal.msgid};
        return;
    }
    if (!right) {
        fail_msg("the client sent an invalid request: %.*s", BYTES_FORMAT(refusal.failure.message));
    }
    if (arrival->request.method == WIRE_HELLO && !arrival->request.trace.data) {
        world.arrived--;
        answer_hello(arrival);
        buf_free(&arrival->message);
        arena_free(&arrival->arena);
        mem_free(arrival);
    }
}

static void
read_from(struct connection *connection)
{
    ssize_t got = recv(connection->fd, buf_reserve(&connection->in, 65536), 65536, 0);
    if (got <= 0) {
        reset_connection(connection);
        return;
    }
    connection->in.size += (size_t)got;
    size_t at = 0, size;
    while (at < connection->in.size) {
        struct bytes rest = bytes_make(connection->in.data + at, connection->in.size - at);
        enum wire_cut cut = wire_cut(&connection->cutter, rest, &size);
        if (cut != WIRE_CUT_MESSAGE) {
            assert_int_equal(cut, WIRE_CUT_NEED_MORE);
            break;
        }
        record_request(connection, bytes_make(rest.data, size));
        at += size;
    }
    connection->in.size -= at;
    memmove(connection->in.data, connection->in.data + at, connection->in.size);
}

static void
accept_from(uint32_t node)
{
    int fd = accept(world.nodes[node].listener, NULL, NULL);
    world.accepted++;
    for (uint32_t i = 0; fd >= 0 && i < PEER_CONNECTIONS_MAX; i++) {
        if (world.connections[i].fd < 0) {
            world.connections[i] = (struct connection){.fd = fd, .node = node};
            return;
        }
    }
    assert_true(fd < 0);
}

void
world_turn(int wait_ms)
{
    struct pollfd fds[PEER_NODES_MAX + PEER_CONNECTIONS_MAX];
    for (uint32_t i = 0; i < PEER_NODES_MAX; i++) {
        bool open = i < world.count && !world.nodes[i].deaf;
        fds[i] = (struct pollfd){.fd = open ? world.nodes[i].listener : -1, .events = POLLIN};
    }
    for (uint32_t i = 0; i < PEER_CONNECTIONS_MAX; i++) {
        bool open = !world.nodes[world.connections[i].node].deaf;
        fds[PEER_NODES_MAX + i] =
            (struct pollfd){.fd = open ? world.connections[i].fd : -1, .events = POLLIN};
    }
    if (poll(fds, PEER_NODES_MAX + PEER_CONNECTIONS_MAX, wait_ms) <= 0) {
        return;
    }
    for (uint32_t i = 0; i < PEER_CONNECTIONS_MAX; i++) {
        if (fds[PEER_NODES_MAX + i].revents != 0) {
            read_from(&world.connections[i]);
        }
    }
    for (uint32_t i = 0; i < world.count; i++) {
        if (fds[i].revents != 0) {
            accept_from(i);
        }
    }
}

enum { WAIT_US = 60 * 1000 * 1000 };

struct arrival *
peer_next(void)
{
    int64_t until_us = clock_monotonic_us() + WAIT_US;
    while (world.taken == world.arrived) {
        world_turn(10);
        if (clock_monotonic_us() > until_us) {
            fail_msg("no request arrived within 60 seconds");
        }
    }
    return world.arrivals[world.taken++];
}

struct arrival *
peer_next_of(const char *request_id)
{
    struct arrival *arrival = peer_next();
    assert_int_equal(arrival->request.method, WIRE_ORDER_TRANSITION);
    struct bytes id = arrival->request.operations[0].request_id;
    if (!bytes_equal(id, bytes_text(request_id))) {
        fail_msg("request id %.*s, not %s", BYTES_FORMAT(id), request_id);
    }
    return arrival;
}

static bool
connection_is_still_open(const struct arrival *arrival)
{
    return arrival->connection->fd == arrival->fd && arrival->fd >= 0;
}

void
peer_lose(const struct arrival *arrival)
{
    assert_true(connection_is_still_open(arrival));
    reset_connection(arrival->connection);
}

bool
peer_sees_end(const struct arrival *arrival)
{
    int64_t until_us = clock_monotonic_us() + WAIT_US;
    while (connection_is_still_open(arrival) && clock_monotonic_us() < until_us) {
        world_turn(10);
    }
    return !connection_is_still_open(arrival);
}

struct buf *
peer_buf(void)
{
    buf_clear(&world.out);
    return &world.out;
}

struct buf *
peer_result(const struct arrival *arrival)
{
    struct buf *out = peer_buf();
    wire_put_result(out, arrival->request.msgid);
    return out;
}

void
peer_send(const struct arrival *arrival)
{
    if (connection_is_still_open(arrival)) {
        write_all(arrival->fd, buf_bytes(&world.out));
    }
}

void
peer_say(const struct arrival *arrival, const char *text)
{
    char said[512];
    const char *msgid = strchr(text, '$');
    size_t before = msgid == NULL ? strlen(text) : (size_t)(msgid - text);
    (void)snprintf(said, sizeof said, "%.*s", (int)before, text);
    if (msgid != NULL) {
        (void)snprintf(said + before, sizeof said - before, "%u%s", arrival->request.msgid,
                       msgid + 1);
    }
    notation_put(peer_buf(), said);
    peer_send(arrival);
}

void
peer_receipt(const struct arrival *arrival, uint64_t version, bool replayed)
{
    struct wire_receipt receipt = {
        .id = arrival->request.operations[0].id,
        .machine = bytes_text("m"),
        .machine_version = 1,
        .event = arrival->request.operations[0].event,
        .from = bytes_text("open"),
        .to = bytes_text("paid"),
        .version = version,
        .seq = 100 + version,
        .at = 1,
        .epoch = 1,
        .replayed = replayed,
    };
    wire_put_receipt(peer_result(arrival), &receipt);
    peer_send(arrival);
}

void
peer_failure(const struct arrival *arrival, struct wire_failure failure)
{
    wire_put_error(peer_buf(), arrival->request.msgid, &failure);
    peer_send(arrival);
}

void
peer_error(const struct arrival *arrival, enum qo_error error)
{
    peer_failure(arrival, (struct wire_failure){.error = error});
}

static void
store_result(struct qo_result *result, void *context)
{
    struct test_call *call = context;
    atomic_store(&call->result, result);
}

struct test_call *
start_call(const struct qo_request *request)
{
    struct test_call *call = mem_zalloc(sizeof *call);
    call->before = world.calls;
    world.calls = call;
    enum qo_code code = qo_call_async(world.client, request, store_result, call);
    if (code != QO_CODE_OK) {
        assert_int_equal(code, QO_CODE_LOCAL_OVERLOADED);
        return NULL;
    }
    return call;
}

const struct qo_result *
result_of_call(const struct test_call *call)
{
    int64_t until_us = clock_monotonic_us() + WAIT_US;
    assert_non_null(call);
    while (atomic_load(&call->result) == NULL) {
        world_turn(5);
        if (clock_monotonic_us() > until_us) {
            fail_msg("the call did not end within 60 seconds");
        }
    }
    return atomic_load(&call->result);
}

const struct qo_result *
assert_ends(const struct test_call *call, enum qo_outcome outcome)
{
    const struct qo_result *result = result_of_call(call);
    assert_int_equal(qo_result_outcome(result), outcome);
    return result;
}
