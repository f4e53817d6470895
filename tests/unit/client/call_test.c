/*
 * Goal: a call has at most one effect and reports the right outcome, whatever happens to nodes and
 * connections. The client may send the request of a call several times. Each of these messages is a
 * *copy*. A copy is *in doubt* if its effect is unknown (client/judge.h).
 *
 * Method: a real client, and nodes whose answers the test writes (peer.h).
 */
#include "support/test.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/limits.h"
#include "peer.h"

/* Waits until the client has sent `hello` to all nodes. */
static void
wait_for_connections(void)
{
    for (uint32_t i = 0; i < 1000 && world.hellos < world.count; i++) {
        world_turn(10);
    }
    assert_true(world.hellos >= world.count);
}

/* -- Destinations ---------------------------------------------------------------------------- */

static void
sends_writes_to_the_leader_and_local_reads_to_any(void **state)
{
    (void)state;
    world_open_nodes(3);
    world.leader = world.nodes[2].address;
    world_open_client((struct qo_options){0});
    wait_for_connections();
    for (uint64_t i = 1; i <= 5; i++) {
        struct test_call *call = start_call(&pay);
        struct arrival *arrival = peer_next();
        assert_int_equal(arrival->node, 2);
        peer_receipt(arrival, i, false);
        const struct qo_result *result = assert_ends(call, QO_OUTCOME_OK);
        assert_int_equal(qo_result_receipt(result)->version, i);
        assert_string_equal(qo_result_node(result), world.nodes[2].address);
        assert_int_equal(qo_result_copies(result), 1);
    }
    const struct qo_request local = {.method = QO_METHOD_GET,
                                     .id = "o-1",
                                     .consistency = QO_LOCAL,
                                     .node = world.nodes[1].address};
    struct test_call *call = start_call(&local);
    struct arrival *arrival = peer_next();
    assert_int_equal(arrival->node, 1);
    peer_error(arrival, QO_NOT_FOUND);
    assert_ends(call, QO_OUTCOME_REFUSED);
}

/* The method may be a string ("order.get") or an enum qo_method. The test uses both. */
static void
sends_local_reads_to_the_same_node(void **state)
{
    const struct qo_request local = {.method = QO_METHOD_GET, .id = "o", .consistency = QO_LOCAL};
    struct qo_request *named = qo_request_new("order.get", QO_EFFECT_NONE);
    (void)state;
    assert_true(qo_request_set_text(named, "id", "o"));
    assert_true(qo_request_set_text(named, "consistency", "local"));
    world_open_nodes(3);
    world.leader = world.nodes[2].address;
    world_open_client((struct qo_options){0});
    wait_for_connections();
    uint32_t nodes[2];
    for (int i = 0; i < 2; i++) {
        struct test_call *call = start_call(i == 0 ? &local : named);
        struct arrival *arrival = peer_next();
        nodes[i] = arrival->node;
        peer_error(arrival, QO_NOT_FOUND);
        assert_ends(call, QO_OUTCOME_REFUSED);
    }
    assert_int_equal(nodes[0], nodes[1]);
    qo_request_free(named);
}

static void
follows_a_redirect_to_an_unknown_address(void **state)
{
    (void)state;
    world_open_nodes(2);
    world.endpoints[strcspn(world.endpoints, ",")] =
        '\0'; /* The client knows only the first node. */
    world_open_client((struct qo_options){0});
    struct test_call *call = start_call(&pay);
    struct arrival *first = peer_next();
    assert_int_equal(first->node, 0);
    world.leader = world.nodes[1].address;
    peer_failure(first, (struct wire_failure){.error = QO_NOT_LEADER,
                                              .leader = bytes_text(world.nodes[1].address)});
    struct arrival *second = peer_next_of("r-1");
    assert_int_equal(second->node, 1);
    peer_receipt(second, 1, false);
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_OK);
    assert_int_equal(qo_result_copies(result), 2);
}

/* Two nodes name each other as the leader. The call pauses between its copies, and ends in time. */
static void
limits_redirects_between_nodes(void **state)
{
    (void)state;
    world_open(2, (struct qo_options){.deadline_ms = 1500});
    wait_for_connections();
    struct test_call *call = start_call(&pay);
    uint32_t copies = 0;
    while (call->result == NULL) {
        world_turn(5);
        while (world.taken < world.arrived) {
            struct arrival *arrival = peer_next();
            copies++;
            peer_failure(arrival,
                         (struct wire_failure){
                             .error = QO_NOT_LEADER,
                             .leader = bytes_text(world.nodes[1 - arrival->node].address)});
        }
    }
    assert_true(copies >= 3 && copies < 100);
    assert_int_equal(qo_result_code(assert_ends(call, QO_OUTCOME_FAILED)), QO_CODE_NOT_LEADER);
}

static void
sends_calls_to_the_new_leader(void **state)
{
    (void)state;
    world_open(3, (struct qo_options){0});
    wait_for_connections();
    struct test_call *call = start_call(&pay);
    struct arrival *first = peer_next();
    assert_int_equal(first->node, 0);
    world.leader = world.nodes[2].address;
    world_down(0);
    struct arrival *second = peer_next_of("r-1");
    /* The client may use either node, because a follower forwards requests to the leader. */
    assert_true(second->node == 1 || second->node == 2);
    peer_receipt(second, 1, true);
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_OK);
    assert_true(qo_result_receipt(result)->replayed);
    /* After two more hellos, all calls go to the new leader. */
    uint32_t hellos = world.hellos;
    while (world.hellos < hellos + 2) {
        call = start_call(&pay);
        peer_receipt(peer_next(), 1, true);
        (void)result_of_call(call);
    }
    call = start_call(&pay);
    second = peer_next();
    assert_int_equal(second->node, 2);
    peer_receipt(second, 1, true);
    (void)result_of_call(call);
}

static void
reconnects_to_a_restarted_node(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    wait_for_connections();
    world_down(0);
    struct test_call *call = start_call(&pay);
    world_up(0);
    peer_receipt(peer_next(), 1, false);
    assert_ends(call, QO_OUTCOME_OK);
}

static void
resolves_host_names(void **state)
{
    (void)state;
    world_open_nodes(1);
    (void)snprintf(world.endpoints, sizeof world.endpoints, "localhost:%u", world.nodes[0].port);
    world_open_client((struct qo_options){0});
    struct test_call *call = start_call(&pay);
    peer_receipt(peer_next(), 1, false);
    assert_ends(call, QO_OUTCOME_OK);
}

/* Another cluster does not know the request id: a repeat there would have a second effect. */
static void
never_sends_to_a_node_of_another_cluster(void **state)
{
    (void)state;
    world_open(2, (struct qo_options){.deadline_ms = 1000});
    wait_for_connections();
    struct test_call *call = start_call(&pay);
    struct arrival *first = peer_next();
    world.nodes[1].cluster_id = world.nodes[0].cluster_id =
        "c2"; /* A new cluster at the same addresses. */
    world.leader = NULL;
    peer_lose(first);
    world_down(1);
    world_up(1);
    assert_ends(call, QO_OUTCOME_UNKNOWN);
    assert_int_equal(world.taken, world.arrived);
}

static void
the_option_cluster_overrides_the_environment(void **state)
{
    (void)state;
    assert_int_equal(setenv("QUORDER_CLUSTER", "Orders EU", 1), 0);
    errno = 0;
    assert_null(qo_client_open(NULL));
    assert_int_equal(errno, EINVAL);
    world_open(2, (struct qo_options){.cluster = "c2"});
    assert_int_equal(unsetenv("QUORDER_CLUSTER"), 0);
    const struct qo_result *result = assert_ends(start_call(&pay), QO_OUTCOME_FAILED);
    assert_int_equal(qo_result_code(result), QO_CODE_WRONG_CLUSTER);
    assert_int_equal(world.arrived, 0);
}

/* -- Exactly once ------------------------------------------------------------------------------ */

static void
repeats_with_the_same_request_id_when_the_connection_is_lost(void **state)
{
    char made[64];
    (void)state;
    world_open(1, (struct qo_options){0});
    struct qo_request request = pay;
    request.request_id = NULL; /* The library makes one. */
    struct test_call *call = start_call(&request);
    struct arrival *first = peer_next();
    struct bytes id = first->request.operations[0].request_id;
    assert_int_equal(id.size, 32);
    (void)snprintf(made, sizeof made, "%.*s", BYTES_FORMAT(id));
    peer_lose(first);
    peer_lose(peer_next_of(made));
    peer_lose(peer_next_of(made));
    peer_receipt(peer_next_of(made), 1, true);
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_OK);
    assert_int_equal(qo_result_copies(result), 4);
    assert_string_equal(qo_result_request_id(result), made);
}

static void
refusal_is_final_at_once_if_no_copy_is_in_doubt(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct test_call *call = start_call(&pay);
    /* These errors mean that the copies had no effect, so the client treats the refusal that
     * follows as final. */
    peer_error(peer_next(), QO_UNAVAILABLE);
    peer_error(peer_next(), QO_TIMEOUT);
    static const struct bytes allowed[] = {{(const uint8_t *)"ship", 4}};
    peer_failure(peer_next(), (struct wire_failure){.error = QO_INVALID_TRANSITION,
                                                    .from = bytes_text("paid"),
                                                    .event = bytes_text("pay"),
                                                    .allowed = {allowed, 1}});
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_REFUSED);
    assert_int_equal(qo_result_code(result), QO_CODE_INVALID_TRANSITION);
    const struct qo_failure *failure = qo_result_failure(result);
    assert_string_equal(failure->from, "paid");
    assert_string_equal(failure->event, "pay");
    assert_int_equal(failure->allowed_count, 1);
    assert_string_equal(failure->allowed[0], "ship");
    assert_true(strlen(failure->message) > 0);
    assert_null(qo_result_receipt(result));
}

/* An answer with an error that the client does not know, as from a later release. */
#define NEW_ERROR(number)                                                                          \
    "[1, $, [" #number ", 'Something new.', {'code': 'new', 'applied': false}], nil]"

static void
judges_unknown_errors_by_their_range(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct test_call *call = start_call(&pay);
    peer_say(peer_next(), NEW_ERROR(350));
    peer_say(peer_next(), NEW_ERROR(450));
    peer_say(peer_next(), NEW_ERROR(250));
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_REFUSED);
    assert_int_equal(qo_result_code(result), 250);
    assert_int_equal(qo_result_copies(result), 3);
    assert_string_equal(qo_result_failure(result)->message, "Something new.");
    call = start_call(&pay);
    peer_say(peer_next(), NEW_ERROR(601)); /* Nodes never send this number. */
    assert_int_equal(qo_result_code(result_of_call(call)), QO_CODE_INTERNAL);
}

static void
outcome_is_unknown_without_an_answer(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){.deadline_ms = 1500});
    const struct qo_request get = {.method = QO_METHOD_GET, .id = "o-1"};
    struct test_call *call = start_call(&pay);
    struct test_call *read = start_call(&get);
    struct arrival *arrival = peer_next();
    /* The request's timeout is shorter than the call's deadline, so that the node can report "no
     * effect" before the call ends. */
    assert_true(arrival->request.timeout_ms < 1500);
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_UNKNOWN);
    assert_int_equal(qo_result_code(result), QO_CODE_TIMEOUT);
    assert_ends(read, QO_OUTCOME_FAILED); /* Reads have no effect. */
    /* The late answer is ignored. */
    peer_receipt(arrival, 1, false);
    call = start_call(&pay);
    (void)peer_next(); /* Skips the request of the earlier read. */
    struct arrival *next = peer_next();
    assert_int_equal(next->fd, arrival->fd);
    peer_receipt(next, 1, true);
    assert_ends(call, QO_OUTCOME_OK);
}

static void
fails_without_doubt_if_nothing_was_sent(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){.deadline_ms = 1500});
    world_down(0);
    struct test_call *call = start_call(&pay);
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_FAILED);
    assert_int_equal(qo_result_code(result), QO_CODE_UNREACHABLE);
    assert_int_equal(qo_result_copies(result), 0);
    assert_non_null(strstr(qo_result_failure(result)->message, "127.0.0.1:"));
}

/* Returns how many bytes fit into a connection to a node that does not read. */
static size_t
measure_socket_capacity(uint16_t port)
{
    static const char bytes[64 * 1024];
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)(const void *)&address, sizeof address),
                     0);
    size_t taken = 0;
    struct pollfd writable = {.fd = fd, .events = POLLOUT};
    while (poll(&writable, 1, 200) > 0) {
        ssize_t took = send(fd, bytes, sizeof bytes, MSG_DONTWAIT | MSG_NOSIGNAL);
        taken += took > 0 ? (size_t)took : 0;
    }
    (void)close(fd);
    return taken;
}

/* A node cannot execute a copy that it has received without the last byte. So only copies that were
 * sent completely may have had an effect. */
static void
only_completely_sent_copies_are_in_doubt(void **state)
{
    enum { CALLS = 80, SOURCE = 200 * 1024 };
    static struct test_call *call[CALLS];
    static char source[SOURCE + 1];
    uint32_t doubted = 0, certain = 0;
    (void)state;
    memset(source, 'x', SOURCE);
    world_open(1, (struct qo_options){.deadline_ms = 5000});
    wait_for_connections();
    world.nodes[0].deaf = true; /* The kernel still accepts some megabytes. */
    size_t taken = measure_socket_capacity(world.nodes[0].port);
    const struct qo_request put = {.method = QO_METHOD_MACHINE_PUT, .source = source};
    for (uint32_t i = 0; i < CALLS; i++) {
        call[i] = start_call(&put);
    }
    const struct qo_request there = {.method = QO_METHOD_PING, .deadline_ms = 300};
    (void)result_of_call(start_call(&there)); /* When the ping ends, the sockets are full. */
    world_down(0);
    for (uint32_t i = 0; i < CALLS; i++) {
        const struct qo_result *result = result_of_call(call[i]);
        bool whole = qo_result_copies(result) > 0;
        assert_int_equal(qo_result_outcome(result), whole ? QO_OUTCOME_UNKNOWN : QO_OUTCOME_FAILED);
        doubted += whole;
        certain += !whole;
    }
    /* Some requests were sent completely, and others were not. */
    assert_true(doubted > 0 && certain > 0);
    /* The client's own buffer still has megabytes of copies, which must not count as sent. */
    assert_true((size_t)doubted * SOURCE < taken + QO_CLIENT_OUT_BYTES_MAX / 2);
}

static void
waits_as_long_as_an_overloaded_node_requests(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct test_call *call = start_call(&pay);
    struct arrival *first = peer_next();
    peer_failure(first, (struct wire_failure){.error = QO_OVERLOADED,
                                              .has_retry_after_ms = true,
                                              .retry_after_ms = 200,
                                              .reason = bytes_text("queue")});
    int64_t told_us = clock_monotonic_us();
    struct arrival *second = peer_next_of("r-1");
    assert_true(second->at_us - told_us >= 190 * 1000);
    peer_receipt(second, 1, false);
    (void)result_of_call(call);
}

/* -- Bounds ------------------------------------------------------------------------------------ */

static void
pipelines_calls_and_accepts_answers_in_any_order(void **state)
{
    enum { CALLS = 500 };
    static struct test_call *call[CALLS];
    static struct arrival *arrivals[CALLS];
    static char ids[CALLS][16];
    (void)state;
    world_open(1, (struct qo_options){0});
    for (uint32_t i = 0; i < CALLS; i++) {
        struct qo_request request = pay;
        (void)snprintf(ids[i], sizeof ids[i], "o-%u", i);
        request.id = ids[i];
        call[i] = start_call(&request);
    }
    for (uint32_t i = 0; i < CALLS; i++) {
        arrivals[i] = peer_next();
        assert_true(bytes_equal(arrivals[i]->request.operations[0].id, bytes_text(ids[i])));
    }
    for (uint32_t i = CALLS; i-- > 0;) {
        peer_receipt(arrivals[i], i + 1, false);
    }
    for (uint32_t i = 0; i < CALLS; i++) {
        const struct qo_result *result = result_of_call(call[i]);
        assert_string_equal(qo_result_receipt(result)->id, ids[i]);
        assert_int_equal(qo_result_receipt(result)->version, i + 1);
    }
}

static void
limits_the_calls_of_a_connection(void **state)
{
    enum { CALLS = 3000 };
    static struct test_call *call[CALLS];
    (void)state;
    world_open(1, (struct qo_options){0});
    for (uint32_t i = 0; i < CALLS; i++) {
        call[i] = start_call(&pay);
    }
    struct arrival *first = peer_next();
    while (world.arrived < QO_CLIENT_CONNECTION_CALLS_MAX) {
        world_turn(10);
    }
    /* The connection has reached its limit of calls. An invalid call makes the client's loop run
     * once more. Even then, no further call must arrive at the node. */
    const struct qo_request refused = {.method = QO_METHOD_BATCH};
    (void)result_of_call(start_call(&refused));
    world_turn(0);
    assert_int_equal(world.arrived, QO_CLIENT_CONNECTION_CALLS_MAX);
    peer_receipt(first, 1, false);
    for (uint32_t i = 1; i < CALLS; i++) {
        peer_receipt(peer_next(), 1, false);
    }
    for (uint32_t i = 0; i < CALLS; i++) {
        assert_ends(call[i], QO_OUTCOME_OK);
    }
}

/* Runs qo_call() on another thread. */
static void *
call_blocked(void *context)
{
    (void)context;
    return qo_call(world.client, &pay);
}

static void
assert_blocked_ends(pthread_t thread, enum qo_outcome outcome)
{
    void *result;
    assert_int_equal(pthread_join(thread, &result), 0);
    assert_int_equal(qo_result_outcome(result), outcome);
    qo_result_free(result);
}

static void
rejects_or_delays_calls_beyond_the_limit(void **state)
{
    pthread_t thread;
    (void)state;
    world_open(1, (struct qo_options){.calls_max = 2});
    struct test_call *first = start_call(&pay), *second = start_call(&pay);
    assert_null(start_call(&pay));
    struct qo_request brief = pay;
    brief.deadline_ms = 50;
    struct qo_result *full = qo_call(world.client, &brief);
    assert_int_equal(qo_result_outcome(full), QO_OUTCOME_FAILED);
    assert_int_equal(qo_result_code(full), QO_CODE_LOCAL_OVERLOADED);
    qo_result_free(full);
    assert_int_equal(pthread_create(&thread, NULL, call_blocked, NULL), 0);
    for (uint32_t i = 0; i < 3; i++) {
        peer_receipt(peer_next(), i + 1, false);
    }
    assert_blocked_ends(thread, QO_OUTCOME_OK);
    (void)result_of_call(first);
    (void)result_of_call(second);
}

static void
limits_the_bytes_of_all_calls(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){.bytes_max = 100});
    static char source[10000];
    memset(source, 'x', sizeof source - 1);
    const struct qo_request put = {.method = QO_METHOD_MACHINE_PUT, .source = source};
    struct test_call *big = start_call(&put); /* A single call may exceed the limit. */
    assert_null(start_call(&pay));
    peer_error(peer_next(), QO_INVALID_MACHINE);
    assert_ends(big, QO_OUTCOME_REFUSED);
    struct test_call *small = start_call(&pay);
    peer_receipt(peer_next(), 1, false);
    (void)result_of_call(small);
}

/* -- Ends -------------------------------------------------------------------------------------- */

static void
ignore_result(struct qo_result *result, void *context)
{
    (void)context;
    qo_result_free(result);
}

static void
ignore_events(const struct qo_feed_batch *batch, void *context)
{
    (void)batch;
    (void)context;
}

/* The child process has no I/O thread that could answer, and another thread may have held the
 * client's lock during fork(). */
static void
calls_end_at_once_in_a_child_process(void **state)
{
    int status;
    (void)state;
    world_open(1, (struct qo_options){0});
    pid_t child = fork();
    if (child == 0) {
        (void)alarm(30); /* Ends the child if a function hangs. */
        struct qo_result *result = qo_call(world.client, &pay);
        bool closed = qo_result_code(result) == QO_CODE_CLOSED &&
                      qo_call_async(world.client, &pay, ignore_result, NULL) == QO_CODE_CLOSED &&
                      qo_feed_open(world.client, NULL, ignore_events, NULL) == NULL;
        qo_result_free(result);
        qo_client_close(world.client);
        _exit(closed ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    struct test_call *call = start_call(&pay);
    peer_receipt(peer_next(), 1, false);
    assert_ends(call, QO_OUTCOME_OK);
}

static void
count_result(struct qo_result *result, void *count)
{
    ++*(int *)count;
    qo_result_free(result);
}

static void
queued_calls_end_after_a_flush_or_at_the_close(void **state)
{
    int count = 0;
    (void)state;
    world_open(1, (struct qo_options){0});
    assert_int_equal(qo_call_queued(world.client, &pay, count_result, &count), QO_CODE_OK);
    qo_flush(world.client);
    peer_receipt(peer_next(), 1, false);
    assert_int_equal(qo_call_queued(world.client, &pay, count_result, &count), QO_CODE_OK);
    world_close_client();
    assert_int_equal(count, 2);
}

static void
ends_calls_when_the_client_is_closed(void **state)
{
    (void)state;
    world_open(2, (struct qo_options){0});
    struct qo_request elsewhere = pay;
    elsewhere.node = "127.0.0.1:1"; /* No node listens there. */
    struct test_call *sent = start_call(&pay);
    struct test_call *waiting = start_call(&elsewhere);
    (void)peer_next();
    world_close_client();
    assert_int_equal(qo_result_code(assert_ends(sent, QO_OUTCOME_UNKNOWN)), QO_CODE_CLOSED);
    assert_int_equal(qo_result_code(assert_ends(waiting, QO_OUTCOME_FAILED)), QO_CODE_CLOSED);
}

static void
releases_a_waiting_thread_when_the_client_is_closed(void **state)
{
    pthread_t thread;
    (void)state;
    world_open(1, (struct qo_options){0});
    assert_int_equal(pthread_create(&thread, NULL, call_blocked, NULL), 0);
    (void)peer_next();
    world_close_client();
    assert_blocked_ends(thread, QO_OUTCOME_UNKNOWN);
}

/* Opens a client that reads its endpoints from the environment, and checks that its call arrives at
 * the given node. */
static void
call_with_environment(const char *endpoints, uint32_t node)
{
    assert_int_equal(setenv("QUORDER_ENDPOINTS", endpoints, 1), 0);
    world_close_client();
    world.client = qo_client_open(NULL);
    assert_non_null(world.client);
    struct test_call *call = start_call(&pay);
    struct arrival *arrival = peer_next();
    assert_int_equal(arrival->node, node);
    peer_receipt(arrival, 1, false);
    assert_ends(call, QO_OUTCOME_OK);
}

static void
reads_endpoints_from_the_environment(void **state)
{
    char list[128];
    (void)state;
    world_open_nodes(2);
    call_with_environment(world.nodes[0].address, 0);
    world.leader = world.nodes[1].address;
    /* Spaces and line ends can come from a file of settings. */
    (void)snprintf(list, sizeof list, " %s ,\t%s,\r\n", world.nodes[0].address,
                   world.nodes[1].address);
    world_down(0);
    call_with_environment(list, 1);
    assert_int_equal(setenv("QUORDER_ENDPOINTS", "nowhere", 1), 0);
    errno = 0;
    assert_null(qo_client_open(NULL));
    assert_int_equal(errno, EINVAL);
    assert_int_equal(setenv("QUORDER_ENDPOINTS", "", 1), 0);
    assert_null(qo_client_open(NULL));
    assert_int_equal(unsetenv("QUORDER_ENDPOINTS"), 0);
}

/* Makes a call that a node answers, and checks how many of the hellos had a token. */
static void
assert_tokens(struct qo_options options, uint32_t tokens, uint32_t rejected)
{
    world_open_nodes(1);
    world.token = "right";
    world_open_client(options);
    struct test_call *call = start_call(&pay);
    peer_receipt(peer_next(), 1, false);
    assert_ends(call, QO_OUTCOME_OK);
    assert_int_equal(world.tokens, tokens);
    assert_int_equal(world.tokens_rejected, rejected);
}

static void
shows_its_token_to_each_node(void **state)
{
    char path[] = "/tmp/quorder-token-XXXXXX";
    int file = mkstemp(path);
    (void)state;
    /* Notepad writes a byte order mark and this line end. */
    assert_int_equal(write(file, "\xef\xbb\xbfright\r\n", 10), 10);
    assert_tokens((struct qo_options){.token = "right"}, 1, 0);
    /* After a node has rejected the token, the client omits it. */
    assert_tokens((struct qo_options){.token = "wrong"}, 1, 1);
    assert_tokens((struct qo_options){.token_file = path}, 1, 0);
    assert_int_equal(setenv("QUORDER_TOKEN_FILE", path, 1), 0);
    assert_tokens((struct qo_options){0}, 1, 0);
    assert_int_equal(setenv("QUORDER_TOKEN", "wrong", 1), 0);
    assert_tokens((struct qo_options){0}, 1, 1);
    assert_tokens((struct qo_options){.token = ""}, 0, 0);
    assert_int_equal(unsetenv("QUORDER_TOKEN"), 0);
    assert_int_equal(unsetenv("QUORDER_TOKEN_FILE"), 0);
    (void)close(file);
    (void)unlink(path);
}

/* The struct qo_options of an older program is shorter, so the library must not read further. */
static void
ignores_options_beyond_the_struct_of_an_old_program(void **state)
{
    struct qo_options options = {.token = "a", .token_file = "b"}; /* Invalid together. */
    (void)state;
    world_open_nodes(1);
    options.endpoints = world.endpoints;
    errno = 0;
    assert_null(qo_client_open(&options));
    assert_int_equal(errno, EINVAL);
    struct qo_client *client = qo_client_open_sized(&options, offsetof(struct qo_options, token));
    assert_non_null(client);
    qo_client_close(client);

    struct {
        struct qo_options known;
        const char *later;
    } newer = {.known.endpoints = world.endpoints};
    client = qo_client_open_sized(&newer.known, sizeof newer);
    assert_non_null(client);
    qo_client_close(client);
    newer.later = "x";
    assert_null(qo_client_open_sized(&newer.known, sizeof newer));
}

static void
rejects_invalid_options(void **state)
{
    static const struct qo_options wrong[] = {
        {.endpoints = ""},
        {.endpoints = "host"},
        {.endpoints = ":1"},
        {.endpoints = "host:"},
        {.endpoints = "host:0"},
        {.endpoints = "host:65536"},
        {.endpoints = "host:1,"},
        {.endpoints = "host:1, ,host:2"},
        {.endpoints = "host:1 host:2"},
        {.endpoints = "::1:7401"},
        {.endpoints = "[::1:7401"},
        {.endpoints =
             "h:1,h:2,h:3,h:4,h:5,h:6,h:7,h:8,h:9,h:10,h:11,h:12,h:13,h:14,h:15,h:16,h:17"},
        {.timeout_ms = 60001},
        {.calls_max = 65537},
        {.deadline_ms = UINT32_MAX},
    };
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        errno = 0;
        struct qo_client *client = qo_client_open(&wrong[i]);
        if (client != NULL || errno != EINVAL) {
            fail_msg("options %zu were accepted", i);
        }
    }
    struct qo_client *client =
        qo_client_open(&(struct qo_options){.endpoints = " [::1]:7401 , localhost:1 "});
    assert_non_null(client);
    qo_client_close(client);
    qo_client_close(NULL);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sends_writes_to_the_leader_and_local_reads_to_any),
        cmocka_unit_test(sends_local_reads_to_the_same_node),
        cmocka_unit_test(follows_a_redirect_to_an_unknown_address),
        cmocka_unit_test(limits_redirects_between_nodes),
        cmocka_unit_test(sends_calls_to_the_new_leader),
        cmocka_unit_test(reconnects_to_a_restarted_node),
        cmocka_unit_test(resolves_host_names),
        cmocka_unit_test(never_sends_to_a_node_of_another_cluster),
        cmocka_unit_test(the_option_cluster_overrides_the_environment),
        cmocka_unit_test(repeats_with_the_same_request_id_when_the_connection_is_lost),
        cmocka_unit_test(refusal_is_final_at_once_if_no_copy_is_in_doubt),
        cmocka_unit_test(judges_unknown_errors_by_their_range),
        cmocka_unit_test(outcome_is_unknown_without_an_answer),
        cmocka_unit_test(fails_without_doubt_if_nothing_was_sent),
        cmocka_unit_test(only_completely_sent_copies_are_in_doubt),
        cmocka_unit_test(waits_as_long_as_an_overloaded_node_requests),
        cmocka_unit_test(pipelines_calls_and_accepts_answers_in_any_order),
        cmocka_unit_test(limits_the_calls_of_a_connection),
        cmocka_unit_test(rejects_or_delays_calls_beyond_the_limit),
        cmocka_unit_test(limits_the_bytes_of_all_calls),
        cmocka_unit_test(calls_end_at_once_in_a_child_process),
        cmocka_unit_test(ends_calls_when_the_client_is_closed),
        cmocka_unit_test(queued_calls_end_after_a_flush_or_at_the_close),
        cmocka_unit_test(releases_a_waiting_thread_when_the_client_is_closed),
        cmocka_unit_test(reads_endpoints_from_the_environment),
        cmocka_unit_test(shows_its_token_to_each_node),
        cmocka_unit_test(ignores_options_beyond_the_struct_of_an_old_program),
        cmocka_unit_test(rejects_invalid_options),
    };
    return cmocka_run_group_tests_name("client/call", tests, NULL, world_end);
}
