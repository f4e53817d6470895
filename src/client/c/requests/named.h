/* named: requests for any method of the protocol, made by qo_request_new(). Thread: any, one at a
 * time per request. */
#ifndef CLIENT_REQUESTS_NAMED_H
#define CLIENT_REQUESTS_NAMED_H

#include "quorder.h"
#include "requests/prepared.h"

/* Copies a request that qo_request_new() has made into `prepared`. Returns NULL, or the name of the
 * invalid field. */
const char *named_prepare(const struct qo_request *request, struct prepared *prepared);

/* Removes a parameter. Returns false if the request does not have it. */
bool named_remove(struct qo_request *request, const char *key);

#endif
