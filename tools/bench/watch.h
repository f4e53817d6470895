/*
 * watch: finds the leader and reads the counters of the nodes.
 *
 * Requests `cluster.status` from all nodes every 250 ms, and sooner after the benchmark has lost a
 * connection. The answer with the highest term determines the leader, so that a new leader replaces
 * one that stopped responding.
 *
 * Thread: main, which blocks only in watch_settle(). Answers arrive on the client's thread.
 */
#ifndef BENCH_WATCH_H
#define BENCH_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "quorder.h"
#include "tools/endpoints.h"

enum { WATCH_NODES_MAX = 16, WATCH_VALUES_MAX = 48, WATCH_NAME_SIZE = 48 };

/* The counters of one node, from the map `store` in its answer to cluster.status. */
struct watch_node {
    char endpoint[ENDPOINT_SIZE];
    uint64_t node_id;
    uint32_t values_count;
    struct {
        char name[WATCH_NAME_SIZE];
        uint64_t value;
    } values[WATCH_VALUES_MAX];
};
struct watch_sample {
    uint32_t nodes_count;
    struct watch_node nodes[WATCH_NODES_MAX]; /* Sorted by id. */
};

struct watch;

/* Waits for a first answer of each node, so that the leader is known if there is one. Borrows
 * `client` until watch_close(). */
struct watch *watch_open(const struct endpoints *endpoints, struct qo_client *client);
void watch_close(struct watch *watch);

/* Copies the address of the leader and returns a number that increases whenever the leader changes.
 * If no leader is known yet, the address is "" and the number is 0. */
uint64_t watch_leader(struct watch *watch, char endpoint_out[ENDPOINT_SIZE]);
/* Sends the next status requests if they are due. */
void watch_tick(struct watch *watch);
/* Makes the next status requests due 10 ms after the previous ones, instead of 250 ms. */
void watch_hurry(struct watch *watch);
/* Copies the addresses of the members. Omits other addresses that were given to watch_open(),
 * because they may belong to another cluster. */
void watch_members(struct watch *watch, struct endpoints *endpoints_out);

/* Requests the counters of all nodes. The answers are added to `sample_out`, which must stay valid
 * until watch_settle() returns. */
void watch_sample(struct watch *watch, struct watch_sample *sample_out);
/* Waits for the outstanding answers, at most 500 ms. */
void watch_settle(struct watch *watch);

#endif
