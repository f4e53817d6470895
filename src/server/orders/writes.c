/* See writes.h. Thread: loop. */
#include "orders/writes.h"

#include "common/assert.h"
#include "common/hash.h"
#include "common/limits.h"
#include "orders/preview.h"
#include "render/hazard_report.h"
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
        operations[i] = write_operation(node, &wire->operations[i]);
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

struct wire_order
order_of_outcome(const struct outcome *outcome, struct arena *arena)
{
    struct order_record record;
    bool decoded = order_record_decode(outcome->record, &record);
    QO_ASSERT(decoded);
    return render_order(outcome->receipt.id, &record, outcome->receipt.definition, arena);
}

void
orders_append_outcome(struct buf *out, const struct outcome *outcome, struct arena *arena)
{
    struct wire_order order = order_of_outcome(outcome, arena);
    wire_put_order(out, &order);
}

/* The `action` of the handler for order.amend with `explain`. */
enum { ACTION_EXPLAIN = 1 };

static struct bytes
render_hazards(const struct outcome *outcome, struct arena *arena)
{
    struct hazard_report report = {0};
    struct buf list = {0};
    hazard_report_add(&report, outcome->receipt.id, outcome->hazards);
    hazard_report_put(&list, &report);
    struct bytes copy = arena_copy(arena, buf_bytes(&list));
    buf_free(&list);
    hazard_report_free(&report);
    return copy;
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
    bool explains =
        request->handler->action == ACTION_EXPLAIN && !result->outcomes->receipt.replayed;
    struct bytes hazards = explains ? render_hazards(result->outcomes, &node->arena) : BYTES_NONE;
    struct buf *out = request_result_begin(node, request);
    if (result->dry_run && request->method == WIRE_ORDER_AMEND) {
        struct wire_order order = order_of_outcome(result->outcomes, &node->arena);
        order.hazards = hazards;
        wire_put_order(out, &order);
    } else {
        struct wire_receipt receipt = render_receipt(&result->outcomes->receipt);
        receipt.preview =
            result->dry_run ? preview_render(result->outcomes, &node->arena) : BYTES_NONE;
        receipt.hazards = hazards;
        wire_put_receipt(out, &receipt);
    }
    request_answer_end(node, request);
}

static void
write_amendment(struct node *node, struct request *request, const struct wire_request *wire)
{
    static const struct handler explaining = {.decided = operation_decided,
                                              .action = ACTION_EXPLAIN};
    request->handler = wire->explain ? &explaining : request->handler;
    write_operations(node, request, wire);
}

HANDLER(WIRE_ORDER_CREATE) = {.start = write_operations, .decided = operation_decided};
HANDLER(WIRE_ORDER_TRANSITION) = {.start = write_operations, .decided = operation_decided};
HANDLER(WIRE_ORDER_AMEND) = {.start = write_amendment, .decided = operation_decided};

/* -- order.batch ------------------------------------------------------------------------------- */

/* The room that a response keeps for each later item: a receipt, or an error without details. */
enum { BATCH_ITEM_ROOM = 640 };

/* Appends an error. Omits its long details if they would displace the remaining items. */
static void
put_batch_error(struct wire_list *list, struct wire_failure failure, uint32_t remaining)
{
    struct buf *out = list->buf;
    size_t before = out->size;
    wire_put_batch_error(out, &failure);
    if (out->size - list->opened + (size_t)remaining * BATCH_ITEM_ROOM > QO_MESSAGE_MAX) {
        out->size = before;
        failure.when = BYTES_NONE;
        failure.allowed.count = failure.roles.count = 0;
        wire_put_batch_error(out, &failure);
    }
    wire_list_added(list);
}

/* Appends one item for each operation: its receipt, or the error of its command. */
static void
put_batch_items(struct node *node, const struct request *request, struct wire_list *list,
                const struct command_result *results, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (results[i].failed) {
            put_batch_error(list, render_failure(&results[i], (int)list->count, &node->arena),
                            request->operations - list->count);
            continue;
        }
        for (uint32_t k = 0; k < results[i].outcomes_count; k++) {
            struct wire_receipt receipt = render_receipt(&results[i].outcomes[k].receipt);
            wire_put_batch_receipt(list->buf, &receipt);
            wire_list_added(list);
        }
    }
}

/* The state of a batch that takes several entries: the items of its response so far. */
struct begun_batch {
    struct buf items;
    uint32_t count;
};

static void
free_begun_batch(struct node *node, void *state)
{
    struct begun_batch *begun = state;
    (void)node;
    buf_free(&begun->items);
    mem_free(begun);
}

static void
batch_progressed(struct node *node, struct request *request, const struct command_result *results,
                 uint32_t count)
{
    struct begun_batch *begun = request->state != NULL ? request->state : mem_zalloc(sizeof *begun);
    struct wire_list list = {.buf = &begun->items, .count = begun->count};
    put_batch_items(node, request, &list, results, count);
    begun->count = list.count;
    request->state = begun;
}

static void
batch_decided(struct node *node, struct request *request, const struct command_result *results,
              uint32_t count)
{
    const struct begun_batch *begun = request->state;
    struct wire_list list = wire_begin_list(request_result_begin(node, request), WIRE_LIST_BATCH);
    if (begun != NULL) {
        buf_append(list.buf, begun->items.data, begun->items.size);
        list.count = begun->count;
    }
    put_batch_items(node, request, &list, results, count);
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
    write_operations_into(node, &command, wire);
    request->handler = &atomic;
    write_commands(node, request, &command, 1);
}

HANDLER(WIRE_ORDER_BATCH) = {.start = write_batch,
                             .decided = batch_decided,
                             .progressed = batch_progressed,
                             .free_state = free_begun_batch};
