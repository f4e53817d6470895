/* Handles clock.advance, one request at a time. If a request times out or its client leaves, the
 * time stays at the stop that it has reached (engine/manual_clock.h). Thread: loop. */
#include "common/assert.h"
#include "engine/manual_clock.h"
#include "process/temporary.h"
#include "requests/handler.h"
#include "requests/wait.h"
#include "testing/testing.h"
#include "wire/writer.h"

struct advance {
    bool is_relative;
    int64_t us; /* A duration if `is_relative`, otherwise a time. */
};

static void
start_advance(struct node *node, struct request *request, const struct wire_request *wire)
{
    QO_PRE(node->testing != NULL);
    if (wire->has_by_ms == wire->has_until) {
        request_refuse_field(node, request, "by_ms", "Send either `by_ms` or `to`.");
        return;
    }
    struct advance *advance = mem_zalloc(sizeof *advance);
    advance->is_relative = wire->has_by_ms;
    advance->us = wire->until;
    if (wire->has_by_ms) {
        advance->us = wire->by_ms < TEMPORARY_CLOCK_MAX / 1000 ? (int64_t)wire->by_ms * 1000
                                                               : TEMPORARY_CLOCK_MAX;
    }
    request->state = advance;
    wait_park(node->testing->advances, request, WAIT_FOREVER);
}

HANDLER(WIRE_CLOCK_ADVANCE) = {.start = start_advance, .all_machines = true};

/* Returns false if it has rejected and released the request. */
static bool
begin_advance(struct node *node, struct request *request)
{
    const struct advance *advance = request->state;
    int64_t now = engine_time(node->engine);
    int64_t target = advance->us + (advance->is_relative ? now : 0);
    if (target < now || target > TEMPORARY_CLOCK_MAX) {
        wait_unpark(request);
        request_refuse_field(node, request, advance->is_relative ? "by_ms" : "to",
                             target < now ? "`to` is before the node's time, which never goes back."
                                          : "The clock cannot move beyond the year 9999.");
        return false;
    }
    /* The time may move from here on, so a timeout is `unknown_outcome`. */
    request->core.proposed = true;
    manual_clock_begin(node->engine, target);
    return true;
}

static void
answer_advance(struct node *node, struct request *request)
{
    wait_unpark(request);
    struct buf *out = request_result_begin(node, request);
    wire_put_map(out, 2);
    wire_put_key(out, "at");
    wire_put_integer(out, node->view->time);
    wire_put_key(out, "fired");
    wire_put_integer(out, (int64_t)manual_clock_fired(node->engine));
    request_finish(node, request);
}

bool
testing_advance_clock(struct node *node)
{
    for (struct request *request; (request = wait_first(node->testing->advances)) != NULL;) {
        if (!request_awaited(node, request)) {
            wait_unpark(request);
            request_release(node, request);
        } else if (request->core.proposed || begin_advance(node, request)) {
            if (!manual_clock_continue(node->engine)) {
                return true;
            }
            answer_advance(node, request);
        }
    }
    return false;
}
