/* See testing.h. Thread: loop. */
#include "testing/testing.h"

#include "common/assert.h"
#include "common/limits.h"
#include "engine/manual_clock.h"
#include "requests/dispatch.h"
#include "requests/wait.h"

struct testing *
testing_open(struct node *node)
{
    static const struct wait_kind advances = {.resume = NULL};
    QO_PRE(node->options.is_temporary);
    struct testing *testing = mem_zalloc(sizeof *testing);
    testing->advances = wait_queue_of(node, &advances, BYTES_NONE);
    testing->advances->users++;
    node->decoder.has_faults = true;
    if (node->options.clock != 0) {
        node->decoder.has_clock = true;
        manual_clock_open(node->engine, node->options.clock);
    }
    return testing;
}

static bool
changes_orders(enum wire_method method)
{
    return method == WIRE_ORDER_CREATE || method == WIRE_ORDER_TRANSITION ||
           method == WIRE_ORDER_TAKE || method == WIRE_ORDER_BATCH;
}

void
testing_dispatch(struct node *node, const struct arrival *arrival, const struct wire_request *wire)
{
    enum test_fault fault = FAULT_NONE;
    if (changes_orders(wire->method)) {
        fault = node->testing->fault;
        node->testing->fault = FAULT_NONE;
    }
    if (fault == FAULT_UNAVAILABLE) {
        const struct wire_failure failure = {.error = QO_UNAVAILABLE,
                                             .has_retry_after_ms = true,
                                             .retry_after_ms = QO_RETRY_AFTER_MS};
        dispatch_refuse(node, arrival, wire->msgid, &failure);
        return;
    }
    if (fault == FAULT_LOST_ANSWER) {
        session_lose_answer(node, arrival->session, wire->msgid);
    }
    dispatch_request(node, arrival, wire);
}
