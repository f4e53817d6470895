/*
 * Goal: if many clients connect with TLS at the same time, a node serves all of them, and works on
 * only a few of their handshakes in each iteration of its loop.
 * Method: real connections over the loopback interface to a node in which only the sessions run.
 * The clients use streams of the tls module, and ask for a page over HTTP.
 */
#include "support/test.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "sessions/certificate.h"
#include "sessions/encrypted.h"
#include "sessions/http.h"
#include "support/leaks.h"
#include "support/ports.h"
#include "tls/issue.h"
#include "tls/stream.h"

enum { CLIENTS = 100, ITERATIONS_MAX = 100000 };

static char directory[] = "/tmp/quorder-encrypted-XXXXXX";
static char cert_path[64], key_path[64];
static struct node node;
static uint16_t port;

struct client {
    int fd;
    struct tls_stream *tls;
    struct buf out, answer;
    bool asked;
};

/* -- The node ---------------------------------------------------------------------------------- */

static void
ignore_request(struct node *of, const struct arrival *arrival, const struct wire_request *wire)
{
    (void)of;
    (void)arrival;
    (void)wire;
}

static void
write_page(struct node *of, struct bytes path, struct http_response *response)
{
    (void)of;
    buf_append(&response->body, path.data, path.size);
}

static void
ignore_end(struct node *of, struct subscription **subscriptions)
{
    (void)of;
    *subscriptions = NULL;
}

static void
ignore_listening(const char *address)
{
    (void)address;
}

static void
write_file(const char *path, const struct buf *content)
{
    FILE *file = fopen(path, "wb");
    assert_non_null(file);
    assert_int_equal(fwrite(content->data, 1, content->size, file), content->size);
    assert_int_equal(fclose(file), 0);
}

static struct sockaddr_in
loopback(uint16_t number)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons(number),
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static struct identity *
find_no_identity(struct node *of, const char *name, struct offered_token *token)
{
    (void)of;
    (void)name;
    (void)token;
    return NULL;
}

static int
start_node(void **state)
{
    static const struct session_handler handler = {.handle = ignore_request,
                                                   .identify = find_no_identity,
                                                   .page = write_page,
                                                   .ended = ignore_end};
    static char address[32];
    struct tls_pair pair = {0};
    (void)state;
    LEAKS_IGNORE(); /* A node has no close function. */
    assert_non_null(mkdtemp(directory));
    (void)snprintf(cert_path, sizeof cert_path, "%s/node.pem", directory);
    (void)snprintf(key_path, sizeof key_path, "%s/node.key", directory);
    tls_issue_ca(clock_wall_us() / 1000000, &pair);
    write_file(cert_path, &pair.cert);
    write_file(key_path, &pair.key);
    tls_pair_free(&pair);
    node.options.tls = (struct tls_files){.cert = cert_path, .key = key_path};
    assert_int_equal(uv_loop_init(&node.loop), 0);
    node.certificate = certificate_open(&node);
    node.options.connection_bytes = QO_MIB(16);
    node.sessions = sessions_open(&node, &handler);
    port = ports_first();
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", port);
    sessions_listen(&node, address, ignore_listening);
    return 0;
}

static int
remove_files(void **state)
{
    (void)state;
    (void)unlink(cert_path);
    (void)unlink(key_path);
    return rmdir(directory);
}

static void
run_iteration(void)
{
    node.polled_last_us++; /* Begins an iteration, like before_waiting() in loop.c. */
    (void)uv_run(&node.loop, UV_RUN_NOWAIT);
    sessions_flush(&node);
}

/* Returns the number of sessions that have completed their handshake. */
static uint32_t
count_open(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < node.sessions->slots_used; i++) {
        const struct session *session = node.sessions->slots[i];
        count += session->tls != NULL && tls_is_open(session->tls);
    }
    return count;
}

static uint32_t
count_half_open(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < node.sessions->slots_used; i++) {
        const struct session *session = node.sessions->slots[i];
        count += session->tls != NULL && session->has_begun_handshake && !tls_is_open(session->tls);
    }
    return count;
}

static uint32_t
count_held(void)
{
    return (uint32_t)(node.sessions->handshakes.fresh.count +
                      node.sessions->handshakes.begun.count);
}

/* -- Clients ----------------------------------------------------------------------------------- */

static void
connect_client(struct client *client, const struct tls_context *context)
{
    struct sockaddr_in address = loopback(port);
    *client = (struct client){.fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    assert_int_equal(connect(client->fd, (struct sockaddr *)&address, sizeof address), 0);
    client->tls = tls_dial(context, NULL, &client->out);
}

/* Sends and receives what is possible now. */
static void
continue_client(struct client *client)
{
    uint8_t received[4096];
    ssize_t got = recv(client->fd, received, sizeof received, MSG_DONTWAIT);
    if (got > 0) {
        enum tls_result result = tls_receive(client->tls, bytes_make(received, (size_t)got),
                                             &client->answer, &client->out);
        assert_int_not_equal(result, TLS_FAILED);
    }
    if (tls_is_open(client->tls) && !client->asked) {
        client->asked = true;
        tls_send(client->tls, bytes_text("GET /page HTTP/1.1\r\n\r\n"), &client->out);
    }
    if (client->out.size > 0) {
        assert_int_equal(send(client->fd, client->out.data, client->out.size, MSG_NOSIGNAL),
                         client->out.size);
        buf_clear(&client->out);
    }
}

static void
close_client(struct client *client)
{
    tls_free(client->tls);
    buf_free(&client->out);
    buf_free(&client->answer);
    assert_int_equal(close(client->fd), 0);
}

static void
serves_many_clients_a_few_at_a_time(void **state)
{
    static struct client clients[CLIENTS];
    struct tls_context *context = tls_context_unverified();
    uint32_t answered = 0, open = 0, held_most = 0;
    (void)state;
    for (uint32_t i = 0; i < CLIENTS; i++) {
        connect_client(&clients[i], context);
    }
    while (sessions_count(&node) < CLIENTS) {
        run_iteration(); /* Since 1.45, libuv accepts only one connection in each iteration. */
    }
    for (uint32_t n = 0; answered < CLIENTS && n < ITERATIONS_MAX; n++) {
        answered = 0;
        for (uint32_t i = 0; i < CLIENTS; i++) {
            continue_client(&clients[i]);
            answered +=
                clients[i].answer.size > 5 &&
                memcmp(clients[i].answer.data + clients[i].answer.size - 5, "/page", 5) == 0;
        }
        run_iteration();
        uint32_t held = count_held(), now_open = count_open();
        held_most = held > held_most ? held : held_most;
        /* An iteration completes at most QO_TLS_STEPS_MAX handshakes that earlier iterations have
         * postponed, and at most as many others. */
        assert_true(now_open <= open + 2 * QO_TLS_STEPS_MAX);
        /* Otherwise each client would wait for the first steps of all others, and give up. */
        assert_true(count_half_open() <= 4 * QO_TLS_STEPS_MAX);
        open = now_open;
    }
    assert_int_equal(answered, CLIENTS);
    assert_true(held_most > CLIENTS / 2);
    assert_int_equal(count_held(), 0);
    for (uint32_t i = 0; i < CLIENTS; i++) {
        close_client(&clients[i]);
    }
    while (sessions_count(&node) > 0) {
        run_iteration();
    }
    tls_context_free(context);
}

static void
ends_a_handshake_that_stops(void **state)
{
    struct tls_context *context = tls_context_unverified();
    struct client client;
    (void)state;
    connect_client(&client, context);
    continue_client(&client);
    while (sessions_count(&node) == 0 || node.sessions->slots[0]->tls == NULL) {
        run_iteration();
    }
    int64_t accepted_us = node.sessions->slots[0]->accepted_us;
    sessions_expire(&node, accepted_us + (int64_t)QO_TLS_HANDSHAKE_MS * 1000 - 1);
    run_iteration();
    assert_int_equal(sessions_count(&node), 1);
    sessions_expire(&node, accepted_us + (int64_t)QO_TLS_HANDSHAKE_MS * 1000);
    run_iteration();
    assert_int_equal(sessions_count(&node), 0);
    close_client(&client);
    tls_context_free(context);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(serves_many_clients_a_few_at_a_time),
        cmocka_unit_test(ends_a_handshake_that_stops),
    };
    return cmocka_run_group_tests(tests, start_node, remove_files);
}
