/*
 * cluster_id: makes sure that all requests of a client reach one cluster.
 *
 * A client never changes its cluster, because another one would not recognise a repeated request
 * by its id, and has other positions in its feed. A restore or a recovery keeps the id.
 *
 * If the program names no cluster, the first answer to `hello` selects it. With endpoints of two
 * clusters, each run of a program could then select another one. So the first request waits for
 * the first `hello` of the other endpoints, and if two ids differ, the client sends no request at
 * all. It does not wait for endpoints that the first answer lists as members, or that have failed.
 * An endpoint that hangs delays it by at most CLUSTER_ID_WAIT_MS.
 *
 * Thread: I/O, except for cluster_id_expect().
 */
#ifndef CLIENT_NODES_CLUSTER_ID_H
#define CLIENT_NODES_CLUSTER_ID_H

#include <stdbool.h>
#include <stdint.h>

#include "common/limits.h"
#include "wire/response.h"

struct cluster;
struct node;

enum {
    CLUSTER_ID_WAIT_MS = 250,
    CLUSTER_ID_MESSAGE_SIZE = 2 * (QO_ADDRESS_MAX + QO_CLUSTER_ID_MAX) + 128,
};

struct cluster_id {
    char value[QO_CLUSTER_ID_MAX + 1]; /* "" until it is known. */
    bool is_expected;                  /* The program has named the cluster. */
    bool is_settled;                   /* Requests may be sent. */
    bool has_warned;
    char source[QO_ADDRESS_MAX + 1]; /* The node that has reported `value`, or "". */
    int64_t wait_until_us;           /* The first request waits for endpoints until this time. */
    char conflict[CLUSTER_ID_MESSAGE_SIZE]; /* Names the two clusters of the endpoints, or is "". */
};

/* Reason to close a connection: the node has reported another id. */
extern const char cluster_id_differs[];

/* Sets the expected id: `given`, or QUORDER_CLUSTER if that is NULL. Returns false if the id is
 * invalid. */
bool cluster_id_expect(struct cluster_id *id, const char *given);
/* Handles the answer to hello. Returns false if the node belongs to another cluster. */
bool cluster_id_accept(struct node *node, const struct wire_hello *hello);
/* Returns whether requests may be sent. Once it has returned true, it always does. */
bool cluster_id_settle(struct cluster *cluster);
/* Returns when the wait for endpoints ends, or INT64_MAX. */
int64_t cluster_id_timer_us(const struct cluster *cluster);

/* Returns whether a request must fail at once with QO_CODE_WRONG_CLUSTER, and if so, writes the
 * message. `address` is the only node that may get the request, or "". */
bool cluster_id_rejects(const struct cluster *cluster, const char *address,
                        char message_out[CLUSTER_ID_MESSAGE_SIZE]);
/* If a known node belongs to another cluster, writes a message about it and returns true. */
bool cluster_id_describe_other(const struct cluster *cluster,
                               char message_out[CLUSTER_ID_MESSAGE_SIZE]);

#endif
