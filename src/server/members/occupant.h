/*
 * occupant: finds out which node listens at an address, before a member moves there.
 *
 * The list of members has one address of each node, as text, but a node can have several:
 * 127.0.0.1:7401 and localhost:7401 may lead to the same node. The only way to find out is to ask
 * the node at the address for its id.
 *
 * Thread: loop. The question is asked on a thread of libuv's pool, for at most QO_OCCUPANT_MS.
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

/* Returns true if it is known which node listens at the address. Otherwise sends a status request
 * to the address, unless a question is pending; call again later. */
bool occupant_find(struct occupant *occupant, uv_loop_t *loop, const char *address);

/* Discards the result. The next occupant_find() asks again, or waits for the question that is
 * pending. */
void occupant_forget(struct occupant *occupant);

#endif
