/*
 * Repeats one HTTP request to a gateway, and prints the number of responses, which must all have
 * status 200. tests/compare-shop divides the gateway's CPU time by this number.
 *
 *   repeat GATE_PORT SECONDS CLIENTS METHOD PATH_START PATH_END BODY
 *
 * The path is PATH_START, the number of the client (from 0), and PATH_END. So each client can have
 * its own order. Thread: main.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "keepalive.h"

struct pattern {
    const char *method, *path_start, *path_end, *body;
};

static int
format_request(void *context, uint32_t connection, uint64_t number,
               char out[KEEPALIVE_REQUEST_SIZE])
{
    const struct pattern *pattern = context;
    (void)number;
    return snprintf(out, KEEPALIVE_REQUEST_SIZE,
                    "%s %s%u%s HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: application/json\r\n"
                    "Content-Length: %zu\r\n\r\n%s",
                    pattern->method, pattern->path_start, connection, pattern->path_end,
                    strlen(pattern->body), pattern->body);
}

int
main(int argc, char **argv)
{
    int64_t seconds = argc == 8 ? strtoll(argv[2], NULL, 10) : 0;
    int64_t clients = argc == 8 ? strtoll(argv[3], NULL, 10) : 0;
    if (seconds < 1 || clients < 1 || clients > KEEPALIVE_CONNECTIONS_MAX) {
        fprintf(stderr,
                "usage: repeat GATE_PORT SECONDS CLIENTS METHOD PATH_START PATH_END BODY\n");
        return 2;
    }
    struct pattern pattern = {argv[4], argv[5], argv[6], argv[7]};
    struct keepalive *load = keepalive_open(argv[1], (uint32_t)clients);
    printf("%" PRIu64 "\n", keepalive_run(load, seconds, "200", format_request, &pattern));
    keepalive_close(load);
    return 0;
}
