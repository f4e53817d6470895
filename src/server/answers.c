/* See answers.h. Thread: loop. */
#include "answers.h"

#include "common/assert.h"
#include "common/limits.h"
#include "consumers/commands.h"
#include "render/render.h"
#include "wire/response.h"
#include "wire/writer.h"

void
answer_failed(struct node *node, struct request *request, const struct engine_failure *failure)
{
    const struct wire_failure wire = {
        .error = failure->error,
        .message =
            failure->error == QO_TIMEOUT && request->method == WIRE_KEEP_CLEAN
                ? bytes_text("The time limit has expired, but the cleaning continues. Repeat "
                             "the request to wait for it.")
                : BYTES_NONE,
        .has_retry_after_ms = failure->retry_after_ms > 0,
        .retry_after_ms = failure->retry_after_ms,
        .leader = failure->error == QO_NOT_LEADER ? node_leader_address(node) : BYTES_NONE,
        .reason = failure->reason == NULL ? BYTES_NONE : bytes_text(failure->reason),
    };
    request_fail(node, request, &wire);
}

static void
append_command(struct buf *out, const struct command_result *result, int operation,
               struct arena *arena)
{
    QO_PRE(result->outcomes_count == 1);
    if (result->failed) {
        struct wire_failure failure = render_failure(result, operation, arena);
        wire_put_batch_error(out, &failure);
        return;
    }
    struct wire_receipt receipt = render_receipt(&result->outcomes[0].receipt);
    wire_put_batch_receipt(out, &receipt);
}

/* Appends the order as it is after the command or, for a dry run, as it would be after the command.
 */
static void
append_order(struct buf *out, const struct outcome *outcome, struct arena *arena)
{
    struct order_record record;
    bool decoded = order_record_decode(outcome->record, &record);
    QO_ASSERT(decoded);
    struct wire_order order =
        render_order(outcome->receipt.id, &record, outcome->receipt.definition, arena);
    wire_put_order(out, &order);
}

/* Appends the answer to order.take: the orders that a worker has taken from a work queue, in their
 * new states. Orders that do not fit in the message are omitted. Those orders have been taken all
 * the same, but the worker never learns of them, just as if the answer had been lost. */
static void
append_taken(struct buf *out, const struct command_result *result, struct arena *arena)
{
    struct wire_list list = wire_begin_list(out, WIRE_LIST_TAKEN);
    for (uint32_t i = 0; i < result->outcomes_count; i++) {
        size_t before = out->size;
        append_order(out, &result->outcomes[i], arena);
        if (out->size - list.opened + WIRE_LIST_END_MAX > QO_MESSAGE_MAX) {
            out->size = before;
            break;
        }
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){0});
}

/* Appends the answer to order.batch. An atomic batch is one command with all operations, so
 * `results` has one element. Any other batch has one command, and one result, for each
 * operation. */
static void
append_batch(struct buf *out, const struct request *request, const struct command_result *results,
             uint32_t count, struct arena *arena)
{
    struct wire_list list = wire_begin_list(out, WIRE_LIST_BATCH);
    if (request->atomic) {
        QO_ASSERT(count == 1);
        for (uint32_t i = 0; i < results[0].outcomes_count; i++) {
            struct wire_receipt receipt = render_receipt(&results[0].outcomes[i].receipt);
            wire_put_batch_receipt(out, &receipt);
            wire_list_added(&list);
        }
    } else {
        for (uint32_t i = 0; i < count; i++) {
            append_command(out, &results[i], (int)i, arena);
            wire_list_added(&list);
        }
    }
    wire_end_list(&list, (struct wire_page){0});
}

void
answer_decided(struct node *node, struct request *request, const struct command_result *results,
               uint32_t count)
{
    struct arena *arena = &node->arena;
    QO_PRE(count > 0 && !request->core.answered);
    arena_reset(arena);
    if (results[0].kind == COMMAND_CONSUMER) {
        consumer_answer(node, request, &results[0]);
        return;
    }
    bool batch = request->method == WIRE_ORDER_BATCH;
    if (results[0].failed && (!batch || request->atomic)) {
        struct wire_failure failure =
            render_failure(&results[0], batch ? RENDER_ATOMIC : RENDER_ALONE, arena);
        request_fail(node, request, &failure);
        return;
    }
    struct buf *out = request_result_begin(node, request);
    if (batch) {
        append_batch(out, request, results, count, arena);
    } else if (request->method == WIRE_CLUSTER_UPGRADE) {
        const struct outcome *outcome = &results[0].outcomes[0];
        wire_put_upgrade(out, outcome->level, outcome->changed);
    } else if (results[0].kind == COMMAND_ACCESS) {
        wire_put_map(out, 1);
        wire_put_key(out, "changed");
        wire_put_boolean(out, results[0].outcomes[0].changed);
    } else if (request->method == WIRE_ORDER_TAKE) {
        append_taken(out, &results[0], arena);
    } else if (results[0].dry_run) {
        append_order(out, &results[0].outcomes[0], arena);
    } else if (request->method == WIRE_RESOURCE_PUT) {
        const struct outcome *outcome = &results[0].outcomes[0];
        wire_put_capacity(out, outcome->capacity, outcome->held);
    } else if (request->method == WIRE_KEEP_HOLD) {
        wire_put_held(out, results[0].outcomes[0].seq);
    } else if (request->method == WIRE_KEEP_RELEASE) {
        wire_put_map(out, 0);
    } else if (request->method == WIRE_MACHINE_PUT) {
        const struct definition *definition = results[0].outcomes[0].definition;
        const struct wire_machine put = {
            .machine = machine_name(definition->machine),
            .version = machine_version(definition->machine),
            .checksum = bytes_text(machine_checksum(definition->machine)),
            .changed = results[0].outcomes[0].changed,
            .warnings = buf_bytes(&request->warnings),
        };
        wire_put_machine_put(out, &put);
    } else {
        struct wire_receipt receipt = render_receipt(&results[0].outcomes[0].receipt);
        wire_put_receipt(out, &receipt);
    }
    request_answer_end(node, request);
}
