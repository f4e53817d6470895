/* Handles clock.accept, which ends the leader's doubt of the time (engine/doubt.h). Thread: loop.
 */
#include <stdio.h>

#include "common/clock_guard.h"
#include "common/limits.h"
#include "common/times.h"
#include "requests/handler.h"
#include "requests/writes.h"
#include "wire/writer.h"

static void
put_changed(struct buf *out, bool changed)
{
    wire_put_map(out, 1);
    wire_put_key(out, "changed");
    wire_put_boolean(out, changed);
}

/* The request names the time, so that neither a retry nor a script accepts a later jump. */
static void
write_accept(struct node *node, struct request *request, const struct wire_request *wire)
{
    const int64_t doubted_time = engine_doubted_time(node->engine);
    if (doubted_time == 0) {
        request->recorded = true; /* It changes nothing, so it needs no audit record. */
        put_changed(request_result_begin(node, request), false);
        request_finish(node, request);
    } else if (wire->until < doubted_time - CLOCK_JUMP_US ||
               wire->until > doubted_time + CLOCK_JUMP_US) {
        char message[QO_ERROR_MESSAGE_MAX + 1], shown[TIME_TEXT_SIZE];
        time_to_short_text(doubted_time - doubted_time % 1000000, shown);
        (void)snprintf(message, sizeof message,
                       "The members' clocks show %s, which is more than an hour from your time. If "
                       "they are wrong, correct them instead.",
                       shown);
        request_refuse_field(node, request, "time", message);
    } else {
        engine_accept_time(node->engine, doubted_time);
        const struct command empty = {.kind = COMMAND_LEVEL, .level = node->view->level};
        write_commands(node, request, &empty, 1);
    }
}

static void
put_accepted(struct buf *out, const struct command_result *result)
{
    (void)result;
    put_changed(out, true);
}

HANDLER(WIRE_CLOCK_ACCEPT) = {
    .start = write_accept, .put_result = put_accepted, .logged = true, .all_machines = true};
