/* wait.cancel. The waiting request takes nothing more, and is answered at the next tick
 * (requests/wait.h). Thread: loop. */
#include "requests/handler.h"
#include "wire/writer.h"

static void
cancel_wait(struct node *node, struct request *request, const struct wire_request *wire)
{
    session_cancel_wait(node, request->session, wire->cancelled);
    wire_put_map(request_result_begin(node, request), 0);
    request_finish(node, request);
}

HANDLER(WIRE_WAIT_CANCEL) = {.start = cancel_wait};
