/*
 * openapi: generates /openapi.json from the table of routes.
 *
 * Thread: the main thread generates the document at startup. openapi_get() runs on the thread of
 * the HTTP request.
 */
#ifndef GATE_HTTP_OPENAPI_H
#define GATE_HTTP_OPENAPI_H

#include "route.h"

enum openapi_variant {
    OPENAPI_DEFAULT,
    OPENAPI_ISO_TIMES, /* For requests with `times=iso`, which owners cannot send. */
    OPENAPI_OWNERS,
};

/* Returns the document, which the caller releases with free(). The array `routes` ends with an
 * element whose `path` is NULL. */
char *openapi_make(const struct route *routes, enum openapi_variant variant);

/* Answers the request with gate->openapi, or with gate->openapi_iso. */
enum MHD_Result openapi_get(struct exchange *exchange);

#endif
