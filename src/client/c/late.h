/*
 * late: remembers requests that may still be executed after their call has ended.
 *
 * Each transmission of a request is called a copy. When a call ends with QO_OUTCOME_UNKNOWN, some
 * of its copies may still be live, which means that a node may execute them later (judge.h). The
 * program may repeat the request in a new call, with the same request id. If the cluster refuses
 * the new call, the refusal is not final while the old copies are live, because one of them may
 * still succeed. Thread: I/O.
 */
#ifndef CLIENT_LATE_H
#define CLIENT_LATE_H

#include <stdint.h>

#include "common/limits.h"
#include "requests/prepared.h"

struct late_copy {
    uint64_t key;     /* One of the request's `repeat_keys`. */
    int64_t until_us; /* From then on no copy is live. */
};

struct late_copies {
    struct late_copy copies[QO_CLIENT_LATE_MAX]; /* A ring buffer. */
    uint32_t next;
    int64_t until_us; /* The latest `until_us` of all copies. */
    /* The latest `until_us` of the copies that were overwritten in the ring. Their ids are lost, so
     * until this time any request is treated as a possible repeat. */
    int64_t overwritten_until_us;
};

/* Adds the request ids of a write whose copies are live until `until_us`. */
void late_add(struct late_copies *late, const struct prepared *request, int64_t until_us);
/* Looks for earlier calls that used one of this request's ids for the same order, and returns the
 * time until which their copies may be live. If that time has passed, no copy is live. A request
 * without an id is never a repeat. */
int64_t late_until(const struct late_copies *late, const struct prepared *request, int64_t now_us);

#endif
