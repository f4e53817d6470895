/*
 * Goal: a node finds out before it starts whether it can listen on an address. If the port is in
 * use, it distinguishes a server from an outgoing connection, which will release the port.
 * Method: a table of addresses; real sockets on the loopback interface.
 */
#include "support/test.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "process/address.h"

static void
checks_the_form_of_an_address(void **state)
{
    static const struct {
        const char *address, *why; /* NULL if the address is valid. */
    } cases[] = {
        {"127.0.0.1:7401", NULL},
        {"node-1.example:65535", NULL},
        {"[::1]:1", NULL},
        {"node 1:7401", "is not host:port"},
        {"http://node:7401", "is not host:port"},
        {"node:0", "is not host:port"},
        {"node", "is not host:port"},
        {"", "is not host:port"},
        {":7401", "use 0.0.0.0:7401"},
        {"*:7401", "use 0.0.0.0:7401"},
        {"*:0", "is not host:port with a port"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char why[ADDRESS_WHY_MAX] = "";
        if (address_valid(cases[i].address, why) != (cases[i].why == NULL) ||
            (cases[i].why != NULL && strstr(why, cases[i].why) == NULL)) {
            fail_msg("'%s': %s", cases[i].address, why);
        }
    }
}

/* The address that a socket is bound to. */
static struct sockaddr_storage
address_of(int fd, char text[64])
{
    struct sockaddr_storage where = {0};
    socklen_t size = sizeof where;
    assert_int_equal(getsockname(fd, (struct sockaddr *)&where, &size), 0);
    (void)snprintf(text, 64, "127.0.0.1:%u", ntohs(((struct sockaddr_in *)&where)->sin_port));
    return where;
}

static void
finds_a_server_on_the_port(void **state)
{
    char text[64], why[ADDRESS_WHY_MAX] = "";
    struct sockaddr_storage any = {0};
    (void)state;
    ((struct sockaddr_in *)&any)->sin_family = AF_INET;
    ((struct sockaddr_in *)&any)->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int server = address_listen(&any);
    assert_true(server >= 0);
    const struct sockaddr_storage where = address_of(server, text);
    assert_int_equal(address_listen(&where), -EADDRINUSE);
    assert_true(address_served(&where));
    assert_false(address_can_listen(text, why));
    assert_string_equal(why, strerror(EADDRINUSE));
    assert_int_equal(close(server), 0);
    assert_false(address_served(&where));
    assert_true(address_can_listen(text, why));
}

/* A socket without SO_REUSEADDR that does not listen blocks the port like an outgoing connection.
 */
static void
expects_an_outgoing_connection_to_release_its_port(void **state)
{
    char text[64], why[ADDRESS_WHY_MAX];
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    (void)state;
    int blocker = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(blocker, (struct sockaddr *)&any, sizeof any), 0);
    const struct sockaddr_storage where = address_of(blocker, text);
    assert_int_equal(address_listen(&where), -EADDRINUSE);
    assert_false(address_served(&where));
    assert_true(address_can_listen(text, why));
    assert_int_equal(close(blocker), 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(checks_the_form_of_an_address),
        cmocka_unit_test(finds_a_server_on_the_port),
        cmocka_unit_test(expects_an_outgoing_connection_to_release_its_port),
    };
    return cmocka_run_group_tests_name("server/address", tests, NULL, NULL);
}
