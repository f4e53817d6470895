/*
 * target: connects quorder-replay and quorder-bench to a cluster and uploads the definition of the
 * machine whose orders these tools create.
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

/* Connects to the cluster and sends it the definition `source`. Returns a client. After an error,
 * prints a message, sets the exit status and returns NULL. */
struct qo_client *target_open(const char *program, const struct endpoints *endpoints,
                              uint32_t deadline_ms, struct bytes source, int *status_out);

#endif
