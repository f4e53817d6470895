/* Handles cluster.open. Thread: loop. */
#include "requests/closed.h"
#include "requests/handler.h"
#include "requests/writes.h"
#include "wire/response.h"

static void
write_open(struct node *node, struct request *request, const struct wire_request *wire)
{
    const struct engine_view *view = node->view;
    char id[CLOSURE_TEXT_SIZE];
    closure_to_text(view->closure.id, id);
    if (view->epoch == 0) { /* The entry that stops the consumers is still to come. */
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
    } else if (wire->name.data != NULL && !bytes_equal(wire->name, bytes_text(id))) {
        request_refuse_field(node, request, "closure",
                             "The report belongs to another restore or recovery. Check the "
                             "endpoints, and use lost.json of this cluster's first member.");
    } else if (wire->dry_run || !node_is_closed(node)) {
        request->recorded = true; /* It changes nothing, so it needs no audit record. */
        wire_put_upgrade(request_result_begin(node, request), view->level, node_is_closed(node));
        request_finish(node, request);
    } else {
        const struct command open = {
            .kind = COMMAND_LEVEL, .level = view->level, .ends_epoch = EPOCH_OPENS};
        write_commands(node, request, &open, 1);
    }
}

static void
put_opened(struct buf *out, const struct command_result *result)
{
    wire_put_upgrade(out, result->outcomes->level, result->outcomes->changed);
}

HANDLER(WIRE_CLUSTER_OPEN) = {
    .start = write_open, .put_result = put_opened, .logged = true, .all_machines = true};
