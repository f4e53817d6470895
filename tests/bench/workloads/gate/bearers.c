/*
 * Reads one order through a gateway, with the tokens of a file in turn, and prints the number of
 * responses, which must all have status 200. tests/bench/jwt-speed compares these numbers.
 *
 *   bearers GATE_PORT SECONDS CLIENTS PATH <TOKENS
 *
 * Thread: main.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "keepalive.h"

enum { TOKENS_MAX = 4096, TOKEN_SIZE = 1536 };

struct load {
    const char *path;
    char tokens[TOKENS_MAX][TOKEN_SIZE];
    uint32_t count;
};

static int
format_request(void *context, uint32_t connection, uint64_t number,
               char out[KEEPALIVE_REQUEST_SIZE])
{
    const struct load *load = context;
    (void)connection;
    return snprintf(out, KEEPALIVE_REQUEST_SIZE,
                    "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer %s\r\n\r\n",
                    load->path, load->tokens[number % load->count]);
}

int
main(int argc, char **argv)
{
    static struct load load;
    int64_t seconds = argc == 5 ? strtoll(argv[2], NULL, 10) : 0;
    int64_t clients = argc == 5 ? strtoll(argv[3], NULL, 10) : 0;
    while (argc == 5 && load.count < TOKENS_MAX &&
           fgets(load.tokens[load.count], TOKEN_SIZE, stdin) != NULL) {
        char *token = load.tokens[load.count++];
        token[strcspn(token, "\n")] = '\0';
    }
    if (seconds < 1 || clients < 1 || clients > KEEPALIVE_CONNECTIONS_MAX || load.count == 0) {
        fprintf(stderr, "usage: bearers GATE_PORT SECONDS CLIENTS PATH <TOKENS\n");
        return 2;
    }
    load.path = argv[4];
    struct keepalive *connections = keepalive_open(argv[1], (uint32_t)clients);
    printf("%" PRIu64 "\n", keepalive_run(connections, seconds, "200", format_request, &load));
    keepalive_close(connections);
    return 0;
}
