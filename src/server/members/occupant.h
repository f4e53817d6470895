/*
 * occupant: finds out which node listens at an address, before the address of a member is changed
 * to that address.
 *
 * The list of members stores one address for each node, as a string, but a node can have several
 * addresses: 127.0.0.1:7401 and localhost:7401 may lead to the same node. So comparing strings is
 * not enough: this file asks the node at the address for its id, with `hello`, which needs no
 * token.
 *
 * Thread: loop. A thread of libuv's pool sends the request, and waits at most QO_OCCUPANT_MS for
 * the answer.
 */
#ifndef SERVER_MEMBERS_OCCUPANT_H
#define SERVER_MEMBERS_OCCUPANT_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "common/limits.h"

/* All fields are 0 before the first occupant_find(). */
struct occupant {
    uv_work_t work;
    bool is_asking;
    bool is_known; /* The fields below are valid. */
    char address[QO_ADDRESS_MAX + 1];
    uint32_t node_id; /* 0 if no node answers at the address. */
    char cluster_id[QO_CLUSTER_ID_MAX + 1];
};

/* Returns true if it is known which node listens at the address. Otherwise returns false, and the
 * caller must call again later. In that case, sends a request to the address unless a
 * request is already pending. */
bool occupant_find(struct occupant *occupant, uv_loop_t *loop, const char *address);

/* Discards the result. The next occupant_find() sends a new request, unless one is still
 * pending. */
void occupant_forget(struct occupant *occupant);

#endif
