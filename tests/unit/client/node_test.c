/*
 * Goal: if a node sends invalid messages or does not respond, the client closes the connection,
 * and calls continue elsewhere or end with a typed error.
 *
 * Method: nodes whose answers the test writes (peer.h).
 */
#include "support/test.h"

#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "address.h"
#include "common/clock.h"
#include "nodes/cluster.h"
#include "nodes/node.h"
#include "peer.h"

/* -- Invalid messages ------------------------------------------------------------------------- */

static const char empty_receipt[] = "[1, $, nil, {}]";

static const struct {
    const char *name, *said;
} malformed[] = {
    {"not MessagePack", "x48545450"}, /* HTTP */
    {"a request", "[0, $, 'ping', []]"},
    {"another msgid", "[1, 1$, [200, 'There is none.', {}], nil]"},
    {"msgid 0", "[1, 0, [100, 'Not this.', {}], nil]"},
    {"a string instead of a receipt", "[1, $, nil, 'receipt']"},
    {"an empty receipt", empty_receipt},
    {"an invalid error", "[1, $, 'error', nil]"},
    {"a message that is too long", "[1, xdb7fffffff, 'x'#4096]"},
    {"events for no subscription",
     "[2, 'feed.events', [{'subscription': 77, 'events': [], 'next_seq': 1, 'high_seq': 0}]]"},
};

static void
repeats_a_call_after_an_invalid_answer(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++) {
        world_open(1, (struct qo_options){0});
        struct test_call *call = start_call(&pay);
        struct arrival *first = peer_next();
        peer_say(first, malformed[i].said);
        if (!peer_sees_end(first)) {
            fail_msg("%s: the connection stays open", malformed[i].name);
        }
        peer_receipt(peer_next_of("r-1"), 1, true);
        const struct qo_result *result = result_of_call(call);
        if (qo_result_outcome(result) != QO_OUTCOME_OK || qo_result_copies(result) != 2) {
            fail_msg("%s: the call did not recover", malformed[i].name);
        }
    }
}

static void
reports_an_invalid_answer_as_a_protocol_error(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){.deadline_ms = 1500});
    struct test_call *call = start_call(&pay);
    struct arrival *first = peer_next();
    peer_say(first, empty_receipt);
    assert_true(peer_sees_end(first));
    world_down(0);
    const struct qo_result *result =
        assert_ends(call, QO_OUTCOME_UNKNOWN); /* The first copy may have been executed. */
    assert_int_equal(qo_result_code(result), QO_CODE_PROTOCOL);
}

static void
ignores_unknown_notifications(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct test_call *call = start_call(&pay);
    struct arrival *arrival = peer_next();
    peer_say(arrival, "[2, 'cluster.moved', [{}]]");
    peer_receipt(arrival, 1, false);
    assert_int_equal(qo_result_copies(assert_ends(call, QO_OUTCOME_OK)), 1);
}

/* -- Nodes that do not respond ----------------------------------------------------------------- */

/* The leader's host has lost power, so the client does not even receive a TCP reset. */
static void
leaves_a_node_that_stops_responding(void **state)
{
    (void)state;
    world_open(2, (struct qo_options){0});
    struct test_call *call = start_call(&pay);
    struct arrival *first = peer_next();
    int64_t silent_us = clock_monotonic_us();
    world.nodes[first->node].deaf = true;
    world.leader = world.nodes[1 - first->node].address;
    struct arrival *second = peer_next();
    assert_int_equal(second->node, 1 - first->node);
    /* The client sends hello within 0.5 s, and waits 1 s for its answer, because another node
     * leads. It does not wait for the timeout of the first request, which is 5 s. */
    assert_true(second->at_us - silent_us < 3000 * 1000);
    peer_receipt(second, 1, true);
    assert_ends(call, QO_OUTCOME_OK);
}

/* The node still answers hello, but not this request. */
static void
leaves_a_node_that_does_not_answer_a_request(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){.timeout_ms = 100});
    struct test_call *call = start_call(&pay);
    struct arrival *first = peer_next();
    uint32_t connections = world.accepted;
    struct arrival *second = peer_next();
    /* The client waits for the timeout of the request plus 1 s. */
    assert_true(second->at_us - first->at_us >= 1000 * 1000);
    assert_true(world.accepted > connections);
    peer_receipt(second, 1, false);
    assert_ends(call, QO_OUTCOME_OK);
}

static void
limits_the_time_for_hello(void **state)
{
    (void)state;
    world_open_nodes(1);
    world.nodes[0].deaf = true; /* The kernel accepts the connection. */
    world_open_client((struct qo_options){.connect_timeout_ms = 100, .deadline_ms = 1500});
    const struct qo_result *result = assert_ends(start_call(&pay), QO_OUTCOME_FAILED);
    assert_int_equal(qo_result_code(result), QO_CODE_UNREACHABLE);
    assert_non_null(strstr(qo_result_failure(result)->message, "hello"));
}

/* Reads the log until a line contains `event`, and copies that line. */
static void
wait_for_log(int log, const char *event, char line[256])
{
    size_t size = 0;
    for (;;) {
        assert_true(size < 255);
        assert_int_equal(read(log, line + size, 1), 1);
        line[size + 1] = '\0';
        if (line[size++] != '\n') {
            continue;
        }
        if (strstr(line, event) != NULL) {
            return;
        }
        size = 0;
    }
}

/* Standard error of this process, while a client writes its log to a pipe. */
struct logged {
    int standard_error;
    int log[2];
};

static struct logged
open_client_that_logs(void)
{
    struct logged logged = {.standard_error = dup(STDERR_FILENO)};
    assert_int_equal(pipe(logged.log), 0);
    assert_true(dup2(logged.log[1], STDERR_FILENO) >= 0);
    assert_int_equal(setenv("QUORDER_LOG", "1", 1), 0);
    world_open_client((struct qo_options){0});
    assert_int_equal(unsetenv("QUORDER_LOG"), 0);
    return logged;
}

static void
restore_standard_error(const struct logged *logged)
{
    assert_true(dup2(logged->standard_error, STDERR_FILENO) >= 0);
    (void)close(logged->standard_error);
    (void)close(logged->log[0]);
    (void)close(logged->log[1]);
}

/* The client logs the outage at once, but the call keeps waiting, because the node may start
 * soon. */
static void
logs_at_once_that_no_node_responds(void **state)
{
    char line[256];
    (void)state;
    world_open_nodes(1);
    world_down(0);
    struct logged logged = open_client_that_logs();
    struct test_call *call = start_call(&pay);
    wait_for_log(logged.log[0], "no_node_responds", line);
    assert_non_null(strstr(line, "nodes=1 "));
    assert_non_null(strstr(line, world.nodes[0].address));
    assert_non_null(strstr(line, "refused"));
    assert_null(call->result);
    world_up(0);
    peer_receipt(peer_next(), 1, false);
    assert_ends(call, QO_OUTCOME_OK);
    wait_for_log(logged.log[0], "node_responds address=", line);
    restore_standard_error(&logged);
}

/* Reads the next line of the log while the nodes answer hello. */
static void
run_until_logged(int log, char line[256])
{
    for (struct pollfd ready = {.fd = log, .events = POLLIN}; poll(&ready, 1, 0) == 0;) {
        world_turn(10);
    }
    wait_for_log(log, "", line);
}

static void
logs_once_that_calls_wait_for_a_leader(void **state)
{
    char line[256];
    (void)state;
    world_open_nodes(1);
    world.leader = NULL;
    struct logged logged = open_client_that_logs();
    struct test_call *call = start_call(&pay);
    struct arrival *arrival = peer_next();
    run_until_logged(logged.log[0], line);
    assert_non_null(strstr(line, "no_leader calls=1"));
    world.leader = world.nodes[0].address;
    run_until_logged(logged.log[0], line);
    assert_non_null(strstr(line, "leader_found"));
    assert_non_null(strstr(line, world.leader));
    peer_receipt(arrival, 1, false);
    assert_ends(call, QO_OUTCOME_OK);
    restore_standard_error(&logged);
}

/* -- Addresses --------------------------------------------------------------------------------- */

/* Addresses that refuse connections. The bound sockets keep other programs from using them. */
static struct dead {
    int fd;
    char address[32];
} dead[QO_CLIENT_NODES_MAX];

static void
reserve_dead_addresses(void)
{
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        socklen_t size = sizeof own;
        dead[i].fd = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(bind(dead[i].fd, (struct sockaddr *)(void *)&own, size), 0);
        assert_int_equal(getsockname(dead[i].fd, (struct sockaddr *)(void *)&own, &size), 0);
        (void)snprintf(dead[i].address, sizeof dead[i].address, "127.0.0.1:%u",
                       ntohs(own.sin_port));
    }
}

/* Waits until the nodes have received `hellos` more hellos. The client has read the answer to the
 * first of these by then. */
static void
wait_for_hellos(uint32_t hellos)
{
    for (uint32_t until = world.hellos + hellos; world.hellos < until;) {
        world_turn(10);
    }
}

static bool
is_connected_to(uint32_t node)
{
    for (uint32_t i = 0; i < PEER_CONNECTIONS_MAX; i++) {
        if (world.connections[i].fd >= 0 && world.connections[i].node == node) {
            return true;
        }
    }
    return false;
}

/* The addresses of replaced members fill the client's table. */
static void
finds_a_new_member_after_many_replacements(void **state)
{
    (void)state;
    reserve_dead_addresses();
    world_open_nodes(2);
    (void)snprintf(world.endpoints, sizeof world.endpoints, "%s,%s", world.nodes[0].address,
                   dead[0].address);
    for (uint32_t i = 1; i < QO_CLIENT_NODES_MAX - 1; i++) {
        world.members[world.members_count++] = bytes_text(dead[i].address);
    }
    world_open_client((struct qo_options){.timeout_ms = 60000});
    start_call(&pay); /* During a call, the client sends hello twice a second. */
    wait_for_hellos(4);
    world.members[0] = bytes_text(world.nodes[1].address);
    world.members[1] = bytes_text(dead[QO_CLIENT_NODES_MAX - 1].address); /* Not tried yet. */
    world.members_count = 2;
    wait_for_hellos(4);
    assert_true(is_connected_to(1));
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        (void)close(dead[i].fd);
    }
}

/* common/host_port_test.c tests the other rules for addresses. */
static void
accepts_brackets_only_around_ipv6_addresses(void **state)
{
    static const struct {
        const char *address;
        bool right;
    } cases[] = {
        {"localhost:7401", true}, {"[::1]:65535", true}, {"::1:7401", false}, {"[]:7401", false},
        {"[h:7401", false},       {"h]:7401", false},    {"[h]:7401", false}, {"", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct host_port parts;
        if (address_parse(bytes_text(cases[i].address), &parts) != cases[i].right) {
            fail_msg("'%s' is judged wrongly", cases[i].address);
        }
    }
}

/* One poll() can report two sockets. If the first one brings a newer epoch, the client closes the
 * second one before it handles that socket's events. */
static void
events_of_a_closed_connection_are_ignored(void **state)
{
    static struct cluster cluster;
    (void)state;
    cluster_init(&cluster, NULL);
    struct node *node = cluster_find(&cluster, bytes_text("127.0.0.1:1"), false);
    node_ready(node, POLLIN);
    assert_int_equal(node->state, NODE_IDLE);
    assert_int_equal(node->failures, 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_of_a_closed_connection_are_ignored),
        cmocka_unit_test(repeats_a_call_after_an_invalid_answer),
        cmocka_unit_test(reports_an_invalid_answer_as_a_protocol_error),
        cmocka_unit_test(ignores_unknown_notifications),
        cmocka_unit_test(leaves_a_node_that_stops_responding),
        cmocka_unit_test(leaves_a_node_that_does_not_answer_a_request),
        cmocka_unit_test(limits_the_time_for_hello),
        cmocka_unit_test(logs_at_once_that_no_node_responds),
        cmocka_unit_test(logs_once_that_calls_wait_for_a_leader),
        cmocka_unit_test(finds_a_new_member_after_many_replacements),
        cmocka_unit_test(accepts_brackets_only_around_ipv6_addresses),
    };
    return cmocka_run_group_tests_name("client/node", tests, NULL, world_end);
}
