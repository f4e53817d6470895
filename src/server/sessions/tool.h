/*
 * tool: recognises Quorder's own tools by the `client` of their hello, which is NAME/VERSION, such
 * as "quorder-gate feed/0.4.0". The version is removed from the name, so that the labels of metrics
 * stay the same after an update.
 *
 * quorderctl sends only its name.
 * Thread: any.
 */
#ifndef SERVER_SESSIONS_TOOL_H
#define SERVER_SESSIONS_TOOL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

enum { TOOL_VERSION_SIZE = sizeof "65535.65535.65535" };

/* Removes the version from the `client` of a tool, and returns it with 16 bits for each of its
 * three numbers. Returns 0 and changes nothing if there is none, or the client is not a tool. */
uint64_t tool_split_version(struct bytes *client);

/* Returns the version as a string in `out`, or BYTES_NONE if it is 0. */
struct bytes tool_format_version(uint64_t version, char out[TOOL_VERSION_SIZE]);

/* Returns the program of a gateway or relay whose release is older than this node's, or NULL. */
const char *tool_older_program(const char *name, uint64_t version);

#endif
