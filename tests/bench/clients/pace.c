/*
 * pace: prints the commands per second of one program that uses libquorder.
 * tests/bench/clients-speed runs it.
 *
 *     pace ENDPOINTS CALLS SECONDS NAME
 *
 * Switches CALLS orders back and forth between two states. Each order has one command in flight.
 * The ids of the orders begin with NAME. Everything runs on the client's thread; the main thread
 * waits.
 */
#include <stdio.h>
#include <stdlib.h>

#include "walk.h"

static int64_t until_us;
static uint64_t commands;

static bool
count(const struct qo_result *result)
{
    if (qo_result_outcome(result) != QO_OUTCOME_OK) {
        exit(1);
    }
    commands++;
    return walk_now_us() < until_us;
}

int
main(int argc, char **argv)
{
    if (argc != 5) {
        (void)fprintf(stderr, "usage: pace ENDPOINTS CALLS SECONDS NAME\n");
        return 2;
    }
    struct qo_client *client = qo_client_open(&(struct qo_options){.endpoints = argv[1]});
    if (client == NULL) {
        perror("pace");
        return 1;
    }
    int64_t begin_us = walk_now_us();
    until_us = begin_us + (int64_t)(strtod(argv[3], NULL) * 1e6);
    walk_begin(client, argv[4], strtoul(argv[2], NULL, 10), count);
    walk_end();
    printf("%.0f\n", (double)commands * 1e6 / (double)(walk_now_us() - begin_us));
    qo_client_close(client);
    return 0;
}
