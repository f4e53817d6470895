/*
 * Compares how fast orders are created through a gateway and through libquorder. The two
 * measurements alternate.
 *
 *   pace ENDPOINTS GATE_PORT SECONDS ROUNDS CLIENTS
 *
 * CLIENTS requests are always pending. Through libquorder, they are calls of one client; through
 * the gateway, each has its own keep-alive connection. Every response is checked. Prints one line
 * per round, `through libquorder N, through the gate N`, in orders per second. Threads: main, and
 * libquorder's thread.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "keepalive.h"
#include "quorder.h"

static _Noreturn void
exit_with_error(const char *what, const char *detail)
{
    fprintf(stderr, "pace: %s: %s\n", what, detail);
    exit(1);
}

/* -- Through libquorder ---------------------------------------------------------------------- */

struct calls {
    struct qo_client *client;
    pthread_mutex_t mutex;
    pthread_cond_t ended;
    int64_t until_us;
    uint64_t begun, done, under_way;
    char prefix[32];
};

static void answered(struct qo_result *result, void *context);

static void
create(struct calls *calls)
{
    char id[64];
    (void)snprintf(id, sizeof id, "%s-%llu", calls->prefix, (unsigned long long)calls->begun++);
    struct qo_request request = {.method = QO_METHOD_CREATE, .id = id, .machine = "bench"};
    if (qo_call_async(calls->client, &request, answered, calls) != QO_CODE_OK) {
        exit_with_error("libquorder", "does not accept the call");
    }
}

static void
answered(struct qo_result *result, void *context)
{
    struct calls *calls = context;
    if (qo_result_outcome(result) != QO_OUTCOME_OK) {
        exit_with_error("libquorder", qo_result_failure(result)->message);
    }
    qo_result_free(result);
    pthread_mutex_lock(&calls->mutex);
    calls->done++;
    if (clock_monotonic_us() < calls->until_us) {
        create(calls);
    } else if (--calls->under_way == 0) {
        pthread_cond_signal(&calls->ended);
    }
    pthread_mutex_unlock(&calls->mutex);
}

static double
through_library(const char *endpoints, int64_t seconds, int round, uint64_t clients)
{
    struct qo_options options = {.endpoints = endpoints};
    struct calls calls = {.client = qo_client_open(&options), .under_way = clients};
    int64_t begin_us = clock_monotonic_us();
    pthread_mutex_init(&calls.mutex, NULL);
    pthread_cond_init(&calls.ended, NULL);
    (void)snprintf(calls.prefix, sizeof calls.prefix, "library-%d-%d", (int)getpid(), round);
    calls.until_us = begin_us + seconds * 1000000;
    pthread_mutex_lock(&calls.mutex);
    for (uint64_t i = 0; i < clients; i++) {
        create(&calls);
    }
    while (calls.under_way > 0) {
        pthread_cond_wait(&calls.ended, &calls.mutex);
    }
    pthread_mutex_unlock(&calls.mutex);
    double took_s = (double)(clock_monotonic_us() - begin_us) / 1e6;
    qo_client_close(calls.client);
    return (double)calls.done / took_s;
}

/* -- Through the gate ------------------------------------------------------------------------ */

static int
format_creation(void *context, uint32_t connection, uint64_t number,
                char out[KEEPALIVE_REQUEST_SIZE])
{
    const int *round = context;
    char body[96];
    (void)connection;
    int size = snprintf(body, sizeof body, "{\"id\":\"gate-%d-%d-%llu\",\"machine\":\"bench\"}",
                        (int)getpid(), *round, (unsigned long long)number);
    return snprintf(out, KEEPALIVE_REQUEST_SIZE,
                    "POST /orders HTTP/1.1\r\nHost: gate\r\nContent-Length: %d\r\n\r\n%s", size,
                    body);
}

static double
through_gate(struct keepalive *gate, int64_t seconds, int round)
{
    int64_t begin_us = clock_monotonic_us();
    uint64_t done = keepalive_run(gate, seconds, "201", format_creation, &round);
    return (double)done / ((double)(clock_monotonic_us() - begin_us) / 1e6);
}

int
main(int argc, char **argv)
{
    if (argc != 6) {
        exit_with_error("usage", "pace ENDPOINTS GATE_PORT SECONDS ROUNDS CLIENTS");
    }
    int64_t seconds = strtoll(argv[3], NULL, 10);
    int rounds = (int)strtol(argv[4], NULL, 10);
    uint64_t clients = strtoull(argv[5], NULL, 10);
    if (seconds < 1 || rounds < 1 || clients < 1 || clients > KEEPALIVE_CONNECTIONS_MAX) {
        exit_with_error("usage", "1 or more of each, and at most 1024 clients");
    }
    struct keepalive *gate = keepalive_open(argv[2], (uint32_t)clients);
    for (int round = 0; round < rounds; round++) {
        double library = through_library(argv[1], seconds, round, clients);
        printf("through libquorder %.0f, through the gate %.0f\n", library,
               through_gate(gate, seconds, round));
        (void)fflush(stdout);
    }
    keepalive_close(gate);
    return 0;
}
