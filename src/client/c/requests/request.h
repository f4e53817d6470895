/* request: copies and encodes a caller's `struct qo_request` for sending. Thread: any. */
#ifndef CLIENT_REQUESTS_REQUEST_H
#define CLIENT_REQUESTS_REQUEST_H

#include <stdint.h>

#include "quorder.h"
#include "requests/prepared.h"

/* The client's options, which apply to requests that do not set their own. */
struct request_defaults {
    char client[QO_NAME_MAX + 1]; /* The client's name, sent with hello. */
    uint32_t timeout_ms, deadline_ms;
};

/* Copies a request, with everything that it points to, into `prepared`, which the caller has
 * zeroed. If the request is invalid, `prepared->encoded_bytes` stays 0, `prepared->invalid_field`
 * names the invalid field, and `prepared->limit` is that field's size limit or -1. */
void request_prepare(const struct qo_request *request, const struct request_defaults *defaults,
                     struct prepared *prepared);

/* Returns `value`, or the default if `value` is 0. */
static inline uint32_t
request_or_default(uint32_t value, uint32_t otherwise)
{
    return value == 0 ? otherwise : value;
}

#endif
