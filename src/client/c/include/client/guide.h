/*
 * guide: lets a whole program follow its cluster to other hosts.
 *
 * The *guide* is the program's main client. It records the members that it learns. Each client of
 * the process tries these addresses while it has no connection, so all must use the same cluster.
 * Only Quorder's own tools have a guide.
 *
 * Thread: any.
 */
#ifndef CLIENT_GUIDE_H
#define CLIENT_GUIDE_H

#include "common/limits.h"
#include "quorder.h"

struct guide_addresses {
    char items[QO_CLIENT_NODES_MAX][QO_ADDRESS_MAX + 1];
    uint32_t count;
};

/* Like qo_client_open(). A process has at most one guide at a time. */
struct qo_client *guide_open(const struct qo_options *options);

/* Lists the guide's endpoints and the members that it has reached, except addresses of another
 * cluster. The list is empty until a node has answered. */
void guide_list_endpoints(struct guide_addresses *out);

/* Returns the highest epoch that the guide has seen. */
uint64_t guide_epoch(void);

/* From now on, a call of the guide expires instead of being sent to a node with a higher epoch. 0
 * admits all nodes again. */
void guide_require_epoch(uint64_t epoch);

#endif
