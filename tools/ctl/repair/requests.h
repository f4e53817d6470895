/*
 * requests: the real erasure requests that a repair must respect. They come from the file of
 * --requests, and from the pending erasures of the test node.
 *
 * Values are compared here, and not by an index of the test node, which may be missing or cover
 * only live orders. The comparison is never stricter than that of `order forget --match`.
 *
 * Thread: main.
 */
#ifndef CTL_REPAIR_REQUESTS_H
#define CTL_REPAIR_REQUESTS_H

#include "ctl.h"

struct repair;
struct repair_candidate;

enum { REPAIR_REQUESTS_MAX = 500000, REPAIR_REQUEST_SIZE_MAX = 4096 };

/* To start, zero the struct. */
struct repair_requests {
    json_t *keys;      /* Maps each id and each value to its line. */
    json_t *pending;   /* Its keys are the ids from repair_requests_add_pending(). */
    json_t *unmatched; /* The lines with a value that no candidate had so far. */
    uint64_t count;
};

/* These two fail the run after printing an error. */
void repair_requests_read(struct repair *run, const char *path);
void repair_requests_add_pending(struct repair *run);

bool repair_is_pending(const struct repair *run, const struct repair_candidate *order);
/* Reports whether a line of the file selects the order. */
bool repair_is_requested(struct repair *run, const struct repair_candidate *order);
/* Warns of the values that no candidate had. */
void repair_requests_warn(const struct repair_requests *requests);
void repair_requests_free(struct repair_requests *requests);

#endif
