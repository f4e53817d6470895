/*
 * unsent: limits the memory of large responses that the gateway has not sent yet: the results that
 * wait for their loop, and the printed responses that wait for their clients.
 *
 * If memory runs short, the connections of the oldest printed responses are closed, so slow clients
 * cannot block others. gate_limits.h has the limits.
 *
 * Thread: any, but only one at a time for each struct.
 */
#ifndef GATE_HTTP_UNSENT_H
#define GATE_HTTP_UNSENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/list.h"

/* One result or response. A zeroed struct is empty. All fields are private. */
struct unsent {
    struct list_link link;
    bool is_added; /* Unlike the other fields, it never changes in an eviction. */
    int fd;        /* -1 for a result, and after an eviction. */
    size_t bytes;
    int64_t added_us;
};

/* These two return false if the limit is exceeded. The bytes count even then, because the response
 * to a write must be sent anyway. `fd` must stay open until unsent_remove(). */
bool unsent_add_result(struct unsent *unsent, size_t bytes, int64_t now_us);
bool unsent_add_response(struct unsent *unsent, size_t bytes, int fd, int64_t now_us);

/* Empties the struct, in any state. */
void unsent_remove(struct unsent *unsent);

#endif
