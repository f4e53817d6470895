/*
 * http: answers HTTP requests on the node's MessagePack-RPC port, for curl, load balancers and
 * Prometheus.
 *
 * The first bytes of a connection show which protocol it uses: no MessagePack-RPC message begins
 * like an HTTP request. Only GET and HEAD are allowed, with one request per connection. The
 * contents of the pages come from status/health.c.
 *
 * Limit: the head of a request (its request line and headers) has at most QO_HTTP_HEAD_MAX bytes.
 * Thread: any.
 */
#ifndef SERVER_SESSIONS_HTTP_H
#define SERVER_SESSIONS_HTTP_H

#include <stdbool.h>

#include "common/bytes.h"

struct node;

/* Returns whether a connection that begins with these bytes uses HTTP. HTTP_OPENING_MAYBE means
 * that there are too few bytes to decide. */
enum http_opening { HTTP_OPENING_NO, HTTP_OPENING_MAYBE, HTTP_OPENING_YES };
enum http_opening http_opening(struct bytes first);

struct http_response {
    const char *status; /* "200 OK" unless the page changes it. */
    const char *type;   /* "text/plain" unless the page changes it. */
    struct buf body;
    struct bytes bearer; /* The request's bearer token, or BYTES_NONE if it has none. */
};
void http_append(struct http_response *response, const char *text);

/* Fills the response to a GET of `path`. The query string has been removed from `path`. */
typedef void http_page(struct node *node, struct bytes path, struct http_response *response);

/* Answers the HTTP request with which `read` begins, and appends the response to `out`. Returns
 * false if the request's head is not complete yet. `node` is only passed to `page`. `needs_tls`
 * means that the connection is unencrypted although the node requires TLS. In that case only /livez
 * and /readyz are served. */
bool http_answer(struct node *node, http_page *page, bool needs_tls, struct bytes read,
                 struct buf *out);

#endif
