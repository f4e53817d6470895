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

/* Reads a list separated by commas, spaces or line breaks. An empty list counts as an omitted
 * option, and leaves `endpoints_out` unchanged. If `text` is NULL, reads QUORDER_ENDPOINTS instead,
 * or ENDPOINTS_DEFAULT if that variable is missing or empty. If the list is invalid, prints a
 * message and returns false. */
bool endpoints_parse(const char *text, struct endpoints *endpoints_out);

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
