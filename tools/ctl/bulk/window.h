/*
 * window: sends the requests of a bulk command, with a limited number in flight.
 *
 * Results are handled in the sequence of sending. After a retry, the cluster may execute requests
 * in another sequence, so drain the window before a request that depends on an earlier one.
 *
 * Thread: main.
 */
#ifndef CTL_BULK_WINDOW_H
#define CTL_BULK_WINDOW_H

#include "ctl.h"
#include "tools/pending.h"

enum { BULK_WINDOW_MAX = (int)QO_OUTSTANDING_MAX / 2, BULK_PACKET_REQUESTS = 64 };

/* Set the first group of fields, and zero the rest. The client of `ctl` must be open. */
struct bulk_window {
    struct ctl *ctl;
    /* Called once for each request, with the `item` of bulk_send(). Must not use this window. */
    void (*finish)(void *context, void *item, const struct qo_result *result);
    void *context;
    bool has_shared_options; /* Requests get ctl_add_options() instead of bulk_deadline_ms(). */

    uint64_t first, next; /* Requests `first` to `next` - 1 are in flight. */
    struct bulk_slot {
        struct pending pending;
        void *item;
    } slots[BULK_WINDOW_MAX];
};

/* Sends a copy of `request`, at the latest in bulk_drain(). If the window is full, first finishes
 * the oldest request. */
void bulk_send(struct bulk_window *window, struct qo_request *request, void *item);
/* Finishes all requests in flight. */
void bulk_drain(struct bulk_window *window);

/* Returns --timeout, or a longer time if that would not outlast an election. */
uint32_t bulk_deadline_ms(const struct ctl *ctl);
/* Sends one request with that deadline, and waits for its result. The client must be open. */
struct qo_result *bulk_call(struct ctl *ctl, struct qo_request *request);
/* Waits for the result of a request that may still be queued (qo_call_queued()). */
struct qo_result *bulk_wait(const struct ctl *ctl, struct pending *pending);

#endif
