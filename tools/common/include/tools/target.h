/*
 * target: finds the cluster that a tool works on. For quorder-replay and quorder-bench, also
 * uploads the definition of the machine whose orders these tools create.
 *
 * Thread: main.
 */
#ifndef TOOLS_TARGET_H
#define TOOLS_TARGET_H

#include <stdbool.h>

#include "common/bytes.h"
#include "quorder.h"
#include "tools/endpoints.h"

/* Appends the definition in the file at `path`, which is the value of --machine. If `path` is NULL,
 * appends `builtin`. On failure, prints a message and returns false. */
bool target_source(const char *path, struct bytes builtin, struct buf *out);

/* For services, before they open their clients. If the endpoints belong to two clusters, or not to
 * the expected one, prints a message and returns false. Otherwise, if a node answers at once, makes
 * all later clients of this process expect its cluster. */
bool target_identify(const char *program, const struct endpoints *endpoints);

/* Connects to the cluster and sends it the definition `source`. Returns a client. After an error,
 * prints a message, sets the exit status and returns NULL.
 *
 * Versions must be consecutive, so a cluster with other versions of the machine may reject
 * `source`. If `is_builtin`, that is no error: the orders then get the cluster's latest version. */
struct qo_client *target_open(const char *program, const struct endpoints *endpoints,
                              uint32_t deadline_ms, struct bytes source, bool is_builtin,
                              int *status_out);

#endif
