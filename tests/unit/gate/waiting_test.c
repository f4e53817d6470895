/*
 * Goal: the gateway limits the number of calls that wait at the nodes (requests with `wait_ms`).
 * These calls share several clients of libquorder. When a call has ended, a new one can take its
 * place. A gateway that is stopping provides no client, neither for such a call nor for a token.
 * Method: reserve as many calls as the limit allows. The clients' only endpoint is a socket of this
 * test that accepts no connections.
 */
#include "support/test.h"

#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "callers.h"
#include "common/bytes.h"
#include "gate_limits.h"
#include "waiting.h"

/* Returns a socket that is bound to a free port and does not listen. */
static int
bind_address(char text_out[32])
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&address, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    (void)snprintf(text_out, 32, "127.0.0.1:%u", ntohs(address.sin_port));
    return fd;
}

static void
calls_are_limited(void **state)
{
    enum { CALLS_MAX = GATE_WAITING_CALLS_MAX * GATE_WAITING_CLIENTS_MAX };
    char endpoint[32];
    int fd = bind_address(endpoint);
    struct qo_options options = {.endpoints = endpoint};
    struct waiting *waiting = waiting_new(&options);
    struct waiting_client **calls = mem_alloc(CALLS_MAX * sizeof(struct waiting_client *));
    struct qo_client *client = NULL;
    (void)state;
    for (uint32_t i = 0; i < CALLS_MAX; i++) {
        calls[i] = waiting_acquire(waiting, &client);
        assert_non_null(calls[i]);
        assert_non_null(client);
        assert_int_equal(calls[i] == calls[0], i < GATE_WAITING_CALLS_MAX);
    }
    assert_null(waiting_acquire(waiting, &client));
    assert_null(client);
    waiting_release(waiting, calls[0]);
    assert_ptr_equal(waiting_acquire(waiting, &client), calls[0]);
    for (uint32_t i = 0; i < CALLS_MAX; i++) {
        waiting_release(waiting, calls[i]);
    }
    waiting_end(waiting);
    assert_null(waiting_acquire(waiting, &client));
    waiting_free(waiting);
    mem_free(calls);
    close(fd);
}

static void
a_stopping_gateway_provides_no_client_for_a_token(void **state)
{
    char endpoint[32];
    int fd = bind_address(endpoint);
    struct qo_options options = {.endpoints = endpoint};
    struct callers *callers = callers_new(&options);
    (void)state;
    struct caller *caller = callers_add_file(callers, "/dev/null");
    struct qo_client *client = NULL;
    assert_non_null(caller_client(caller));
    callers_end(callers);
    assert_null(caller_client(caller));
    assert_null(waiting_acquire(caller_waiting(caller), &client));
    callers_free(callers);
    close(fd);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(calls_are_limited),
        cmocka_unit_test(a_stopping_gateway_provides_no_client_for_a_token),
    };
    return cmocka_run_group_tests_name("gate/waiting", tests, NULL, NULL);
}
