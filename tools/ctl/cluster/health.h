/*
 * health: describes the health of a cluster in one sentence.
 *
 * Thread: any.
 */
#ifndef CTL_CLUSTER_HEALTH_H
#define CTL_CLUSTER_HEALTH_H

#include <jansson.h>
#include <stdbool.h>

#include "common/bytes.h"

/* Appends the sentence to `out`, without a full stop. It is either "healthy: ..." or names a
 * problem and its consequence. `members` is the list of members, from view_merge() or from one
 * node's answer to a status request. `leader` is the address of the leader, or NULL if there is
 * none. Returns whether the cluster is healthy. */
bool health_describe(json_t *members, const char *leader, struct buf *out);

/* Appends a clause for each pair of members whose states differ, each beginning with "; ".
 * `answers` are answers to cluster.status. */
void health_describe_differences(json_t *answers, struct buf *out);

#endif
