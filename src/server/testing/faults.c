/* Handles test.fault. See testing.h. Thread: loop. */
#include "common/assert.h"
#include "requests/handler.h"
#include "testing/testing.h"
#include "wire/writer.h"

static void
set_fault(struct node *node, struct request *request, const struct wire_request *wire)
{
    QO_PRE(node->testing != NULL);
    node->testing->fault = bytes_equal(wire->action, bytes_text("unavailable")) ? FAULT_UNAVAILABLE
                                                                                : FAULT_LOST_ANSWER;
    wire_put_map(request_result_begin(node, request), 0);
    request_finish(node, request);
}

HANDLER(WIRE_TEST_FAULT) = {.start = set_fault, .all_machines = true};
