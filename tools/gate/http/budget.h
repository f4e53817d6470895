/*
 * budget: limits the memory of all request bodies, raw and parsed
 * (src/decisions/0030-public-gateway.md).
 *
 * A request is charged before it allocates: for its upload as the bytes arrive, and then for its
 * parsed form. If the budget is exhausted, the oldest unfinished uploads are evicted, so slow
 * clients cannot block others. gate_limits.h has the limits.
 *
 * Thread: each charge belongs to one loop. Any loop can evict an upload, so its bytes stay private
 * until it is complete.
 */
#ifndef GATE_HTTP_BUDGET_H
#define GATE_HTTP_BUDGET_H

#include <stdbool.h>

#include "common/bytes.h"
#include "common/list.h"

/* The share of one request. A zeroed charge is empty. All fields are private. */
struct charge {
    struct list_link link;
    enum { CHARGE_EMPTY, CHARGE_UPLOADING, CHARGE_EVICTED, CHARGE_COMPLETE } state;
    struct buf upload;
    int64_t began_us;
    size_t bytes;
};

/* Stores the next part of an upload. If it does not fit, the upload is evicted: this part and all
 * later ones are discarded. */
void budget_append(struct charge *charge, struct bytes part, int64_t now_us);

/* Moves the upload to `*body_out`, which stays charged. Returns false if it was evicted. */
bool budget_finish_upload(struct charge *charge, struct buf *body_out);

enum budget_verdict {
    BUDGET_GRANTED,
    BUDGET_EXHAUSTED,
    BUDGET_TOO_LARGE, /* Even for an idle gateway. */
};
/* Adds to the charge of a finished upload. */
enum budget_verdict budget_reserve(struct charge *charge, size_t bytes);

/* Empties the charge, in any state. The caller must have freed the body and its parsed form. */
void budget_release(struct charge *charge);

#endif
