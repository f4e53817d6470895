/* See writes.h. Thread: loop. */
#include "orders/writes.h"

#include "common/assert.h"
#include "common/hash.h"
#include "common/limits.h"
#include "orders/preview.h"
#include "requests/handler.h"
#include "requests/writes.h"
#include "sessions/identity.h"
#include "wire/response.h"
#include "wire/writer.h"

/* Returns the request id that the cluster stores for an owner's command. Owners choose their
 * request ids freely. Without this, one could use up the id that a service or another owner sends
 * next. */
static struct bytes
owners_request_id(const struct identity *identity, const struct wire_operation *operation,
                  struct arena *arena)
{
    enum { DIGITS = 48 };
    char id[sizeof "owner-" + DIGITS] = "owner-";
    static_assert(sizeof id <= QO_REQUEST_ID_MAX, "the result is a valid request id");
    struct buf parts = {0};
    wire_put_text(&parts, identity != NULL ? bytes_text(identity->name) : BYTES_NONE);
    wire_put_text(&parts, operation->actor);
    wire_put_text(&parts, operation->id);
    wire_put_text(&parts, operation->request_id);
    struct sha256 hash = hash_sha256(buf_bytes(&parts));
    buf_free(&parts);
    hash_hex(bytes_make(hash.bytes, DIGITS / 2), id + strlen(id));
    return arena_copy(arena, bytes_text(id));
}

/* Writes each operation as a command of its own. */
static void
write_operations(struct node *node, struct request *request, const struct wire_request *wire)
{
    uint32_t count = wire->operations_count;
    QO_PRE(count > 0 && count <= QO_OPERATIONS_MAX);
    QO_PRE(QO_IMPLIES(wire->dry_run, count == 1)); /* The answer to a dry run is one order. */
    struct operation *operations = arena_alloc(&node->arena, sizeof *operations * count);
    struct command *commands = arena_alloc(&node->arena, sizeof *commands * count);
    for (uint32_t i = 0; i < count; i++) {
        operations[i] = render_operation(&wire->operations[i]);
        commands[i] = (struct command){
            .kind = COMMAND_GROUP,
            .dry_run = wire->dry_run,
            .as_owner = wire->as_owner,
            .request_id = wire->dry_run ? BYTES_NONE : wire->operations[i].request_id,
            .trace = wire->trace,
            .operations_count = 1,
            .operations = &operations[i],
        };
        memcpy(&commands[i].content, &wire->operations[i].content, sizeof commands[i].content);
    }
    if (wire->as_owner && commands->request_id.data != NULL) {
        commands->request_id = owners_request_id(request->identity, wire->operations, &node->arena);
    }
    write_commands(node, request, commands, count);
}

void
orders_append_outcome(struct buf *out, const struct outcome *outcome, struct arena *arena)
{
    struct order_record record;
    bool decoded = order_record_decode(outcome->record, &record);
    QO_ASSERT(decoded);
    struct wire_order order =
        render_order(outcome->receipt.id, &record, outcome->receipt.definition, arena);
    wire_put_order(out, &order);
}

static void
operation_decided(struct node *node, struct request *request, const struct command_result *result,
                  uint32_t count)
{
    QO_PRE(count == 1);
    if (result->failed) {
        write_refused(node, request, result, RENDER_ALONE);
        return;
    }
    struct buf *out = request_result_begin(node, request);
    if (result->dry_run && request->method == WIRE_ORDER_AMEND) {
        orders_append_outcome(out, result->outcomes, &node->arena);
    } else {
        struct wire_receipt receipt = render_receipt(&result->outcomes->receipt);
        receipt.preview =
            result->dry_run ? preview_render(result->outcomes, &node->arena) : BYTES_NONE;
        wire_put_receipt(out, &receipt);
    }
    request_answer_end(node, request);
}

HANDLER(WIRE_ORDER_CREATE) = {.start = write_operations, .decided = operation_decided};
HANDLER(WIRE_ORDER_TRANSITION) = {.start = write_operations, .decided = operation_decided};
HANDLER(WIRE_ORDER_AMEND) = {.start = write_operations, .decided = operation_decided};

/* -- order.batch ------------------------------------------------------------------------------- */

/* Answers with one item for each operation: its receipt, or the error of its command. */
static void
batch_decided(struct node *node, struct request *request, const struct command_result *results,
              uint32_t count)
{
    struct buf *out = request_result_begin(node, request);
    struct wire_list list = wire_begin_list(out, WIRE_LIST_BATCH);
    for (uint32_t i = 0; i < count; i++) {
        if (results[i].failed) {
            struct wire_failure failure = render_failure(&results[i], (int)i, &node->arena);
            wire_put_batch_error(out, &failure);
            wire_list_added(&list);
            continue;
        }
        for (uint32_t k = 0; k < results[i].outcomes_count; k++) {
            struct wire_receipt receipt = render_receipt(&results[i].outcomes[k].receipt);
            wire_put_batch_receipt(out, &receipt);
            wire_list_added(&list);
        }
    }
    wire_end_list(&list, (struct wire_page){0});
    request_answer_end(node, request);
}

static void
atomic_batch_decided(struct node *node, struct request *request,
                     const struct command_result *result, uint32_t count)
{
    QO_PRE(count == 1);
    if (result->failed) {
        write_refused(node, request, result, RENDER_ATOMIC);
    } else {
        batch_decided(node, request, result, count);
    }
}

/* An atomic batch is one command with all operations. */
static void
write_batch(struct node *node, struct request *request, const struct wire_request *wire)
{
    static const struct handler atomic = {.decided = atomic_batch_decided};
    if (!wire->atomic) {
        write_operations(node, request, wire);
        return;
    }
    struct command command = {.kind = COMMAND_GROUP,
                              .atomic = true,
                              .request_id = wire->request_id,
                              .trace = wire->trace};
    write_operations_into(&command, wire, &node->arena);
    request->handler = &atomic;
    write_commands(node, request, &command, 1);
}

HANDLER(WIRE_ORDER_BATCH) = {.start = write_batch, .decided = batch_decided};
