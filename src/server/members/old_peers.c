/* See old_peers.h. Thread: loop. */
#include "members/old_peers.h"

#include "common/assert.h"
#include "common/level.h"
#include "common/limits.h"
#include "requests/dispatch.h"
#include "requests/handler.h"
#include "wire/response.h"
#include "wire/writer.h"

bool
old_peer_greets(const struct node *node, const struct wire_request *wire)
{
    return wire->method == WIRE_PEER_HELLO && node->view->level < LEVEL_4 &&
           bytes_equal(wire->cluster_id, bytes_text(node->identity->cluster_id));
}

static void
answer_hello(struct node *node, const struct arrival *arrival, const struct wire_request *wire)
{
    struct buf *out = session_output(node, arrival->session);
    if (out != NULL) {
        wire_put_result(out, wire->msgid);
        wire_put_map(out, 1);
        wire_put_key(out, "clock_us");
        wire_put_natural(out, uv_hrtime() / 1000);
    }
    session_request_answered(node, arrival->session, wire->msgid);
}

static void
handle_forwarded(struct node *node, const struct arrival *arrival,
                 const struct wire_request *carrier)
{
    QO_PRE(arrival->peer && carrier->method == WIRE_PEER_FORWARD);
    struct request *request = request_new(node, arrival->session);
    if (request == NULL) {
        dispatch_refuse_full(node, arrival, carrier->msgid);
        return;
    }
    request->peer = true;
    request->old_peer_msgid = carrier->msgid;
    dispatch_forwarded(node, request, (int64_t)carrier->deadline_us, carrier->message);
}

static void
receive_peer(struct node *node, const struct arrival *arrival, const struct wire_request *wire)
{
    if (old_peer_greets(node, wire)) {
        answer_hello(node, arrival, wire);
    } else if (wire->method == WIRE_PEER_FORWARD && arrival->peer) {
        handle_forwarded(node, arrival, wire);
    } else {
        const struct wire_failure failure = {.error = QO_UNKNOWN_METHOD,
                                             .method = wire_method_name(wire->method)};
        dispatch_refuse(node, arrival, wire->msgid, &failure);
    }
}

HANDLER(WIRE_PEER_HELLO) = {.receive = receive_peer};
HANDLER(WIRE_PEER_FORWARD) = {.receive = receive_peer};
