/* Goal: other programs can listen on the local port of an outgoing connection. A socket that has
 * connected to itself is detected. */
#include "support/test.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/dial.h"

static struct sockaddr_in
loopback(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return address;
}

static struct sockaddr_in
socket_name(int fd)
{
    struct sockaddr_in name;
    socklen_t size = sizeof name;
    assert_int_equal(getsockname(fd, (struct sockaddr *)&name, &size), 0);
    return name;
}

static int
listen_at(struct sockaddr_in address)
{
    const int yes = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes), 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(fd, 1), 0);
    return fd;
}

static void
connect_to(int fd, struct sockaddr_in address)
{
    struct pollfd wait = {.fd = fd, .events = POLLOUT};
    int error = 0;
    socklen_t size = sizeof error;
    (void)connect(fd, (struct sockaddr *)&address, sizeof address);
    assert_int_equal(poll(&wait, 1, -1), 1);
    assert_int_equal(getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size), 0);
    assert_int_equal(error, 0);
}

static void
leaves_its_local_port_to_listeners(void **state)
{
    (void)state;
    int listener = listen_at(loopback()), dialled = dial_socket(AF_INET);
    struct sockaddr_in own = loopback();
    /* connect() alone may choose a port that another program uses for another destination. */
    assert_int_equal(bind(dialled, (struct sockaddr *)&own, sizeof own), 0);
    connect_to(dialled, socket_name(listener));
    assert_false(dial_met_itself(dialled));
    own = socket_name(dialled);
    (void)close(listen_at(own));
    /* The side that closes first keeps the port for a while. */
    int accepted = accept(listener, NULL, NULL);
    (void)close(dialled);
    (void)close(accepted);
    (void)close(listen_at(own));
    (void)close(listener);
}

static void
detects_a_connection_to_itself(void **state)
{
    (void)state;
    int dialled = dial_socket(AF_INET);
    struct sockaddr_in own = loopback();
    assert_int_equal(bind(dialled, (struct sockaddr *)&own, sizeof own), 0);
    own = socket_name(dialled);
    connect_to(dialled, own);
    assert_true(dial_met_itself(dialled));
    (void)close(listen_at(own));
    (void)close(dialled);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leaves_its_local_port_to_listeners),
        cmocka_unit_test(detects_a_connection_to_itself),
    };
    return cmocka_run_group_tests_name("common/dial", tests, NULL, NULL);
}
