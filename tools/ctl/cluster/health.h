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

/* Appends "healthy: ...", or the problem and its consequence, without a full stop. `members` is the
 * result of view_merge(), or the members in one node's answer. `leader` is the address of the
 * leader, or NULL if there is none. Returns whether the cluster is healthy. */
bool health_describe(json_t *members, const char *leader, struct buf *out);

#endif
