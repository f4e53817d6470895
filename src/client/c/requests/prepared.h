/*
 * prepared: a request of the API, copied and ready to be sent as often as necessary. Each message
 * that is sent for it is called a copy; all copies together are one call.
 *
 * Thread: one at a time. The caller's thread makes it, then the I/O thread owns it. Memory: `arena`
 * holds everything that the fields of struct prepared point to.
 */
#ifndef CLIENT_REQUESTS_PREPARED_H
#define CLIENT_REQUESTS_PREPARED_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/limits.h"
#include "wire/request.h"

/* The encoded parameters of a request that was *made by name*: the program has passed the method's
 * name to qo_request_new(), and has set each parameter by its name. */
struct named {
    struct bytes method; /* BYTES_NONE if the request was not made by name. */
    struct bytes params; /* Keys and values, alternating, without `timeout_ms` and `trace`. */
    uint32_t count;      /* Pairs in `params`. */
    /* If set, the answer is decoded into the API's result struct for the method. Otherwise only
     * qo_result_value() can read it. */
    bool has_struct;
};

struct prepared {
    struct arena arena;
    /* For a request made by name, only the fields that the client itself needs are set. */
    struct wire_request wire;
    struct named named;
    char node_address[QO_ADDRESS_MAX + 1]; /* The only node to send to, or "" for any node. */
    bool is_write;
    bool is_deduplicated; /* The cluster detects repeats, so sending it again is safe. */
    /* For each order or consumer in the request: a hash of its name and the request id or lease. */
    uint64_t *repeat_keys;
    uint32_t repeat_keys_count;
    bool wants_leader;
    uint32_t timeout_ms; /* The timeout of one copy. */
    int64_t deadline_us; /* The deadline of the call, on the monotonic clock. */
    /* The size of the longest possible copy, or 0 if the request cannot be sent. */
    size_t encoded_bytes;

    /* If the request cannot be sent, the name of the field that is invalid. */
    const char *invalid_field;
    const char *invalid_why; /* The end of a sentence about that field. May be NULL. */
    int64_t limit;           /* That field's limit in bytes, or -1 if no limit is reported. */
};

/* Appends one copy as a message. If `named` has a method, only `msgid`, `timeout_ms` and `trace` of
 * `wire` are used. `named` may be NULL. */
void prepared_encode(struct buf *buf, const struct wire_request *wire, const struct named *named);
/* Sets `wait_ms` of the copies that are sent from now on: how long a node may wait for orders or
 * events before it answers. */
void prepared_set_wait(struct prepared *prepared, uint32_t wait_ms);

#endif
