/*
 * endpoints: the addresses of nodes, as `host:port,host:port`.
 *
 * Thread: any.
 */
#ifndef TOOLS_ENDPOINTS_H
#define TOOLS_ENDPOINTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

#define ENDPOINTS_DEFAULT "127.0.0.1:7401"
/* ENDPOINT_SIZE has room for a DNS name of 253 bytes, a colon, a port and a NUL. */
enum { ENDPOINTS_MAX = 16, ENDPOINT_SIZE = 272 };

struct endpoints {
    char items[ENDPOINTS_MAX][ENDPOINT_SIZE];
    uint32_t count;
};

/* Reads an option's list, separated by commas, spaces or line breaks. If the list is empty or
 * invalid, prints a message and returns false. */
bool endpoints_parse(const char *text, struct endpoints *endpoints_out);

/* Call this after the last option. Without addresses, reads QUORDER_ENDPOINTS, or ENDPOINTS_DEFAULT
 * if that variable is not set. Fails like endpoints_parse(). */
bool endpoints_complete(struct endpoints *endpoints);

/* Adds an address, unless it is invalid, already in the list, or the list is full. */
void endpoints_add(struct endpoints *endpoints, struct bytes endpoint);

/* Tests whether a node accepts connections. Returns 0, or an error that endpoints_why() describes.
 * Takes at most `timeout_ms` for each address of the host; resolving the host can take longer. */
int endpoints_probe(const char *endpoint, int timeout_ms);

/* Returns 0 if one of the endpoints accepts connections, else the error of the first one. */
int endpoints_probe_all(const struct endpoints *endpoints, int timeout_ms);

/* Describes an error of endpoints_probe(). */
const char *endpoints_why(int error);

/* Joins the addresses with `between`: ", " for messages, "," for libquorder. Truncates the string
 * if `out` is too small. */
void endpoints_text(const struct endpoints *endpoints, const char *between, char *out, size_t size);

#endif
