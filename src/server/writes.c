/* See writes.h. Thread: loop. */
#include "writes.h"

#include "access/changes.h"
#include "access/guard.h"
#include "common/assert.h"
#include "common/level.h"
#include "common/limits.h"
#include "render/render.h"

static struct content_digest
content_of(const struct wire_content *wire)
{
    struct content_digest content;
    static_assert(sizeof content == sizeof *wire, "both are 16 bytes of SHA-256");
    memcpy(&content, wire, sizeof content);
    return content;
}

/* Returns a copy of the commands with `caller` set. That field holds the authenticated identity of
 * the client and the data for the audit log (access/guard.h). If the log entry needs neither,
 * returns `commands` itself. */
static const struct command *
name_caller(struct node *node, struct request *request, const struct command *commands,
            uint32_t count)
{
    struct caller *storage = arena_alloc(&node->arena, sizeof *storage);
    const struct caller *caller = guard_caller(node, request, &commands[0], storage);
    if (caller == NULL) {
        return commands;
    }
    struct command *named = arena_alloc(&node->arena, count * sizeof named[0]);
    for (uint32_t i = 0; i < count; i++) {
        named[i] = commands[i];
        named[i].caller = caller;
    }
    return named;
}

void
write_commands(struct node *node, struct request *request, const struct command *commands,
               uint32_t count)
{
    QO_PRE(request->core.write && count > 0);
    commands = name_caller(node, request, commands, count);
    if (!engine_write(node->engine, &request->core, commands, count)) {
        const struct wire_failure failure = {
            .error = QO_BAD_REQUEST,
            .field = bytes_text("operations"),
            .has_limit = true,
            .limit = QO_REQUEST_ENTRY_BYTES_MAX,
            .message = bytes_text(
                "The batch is too large (`trace` counts once for each operation): split it."),
        };
        request_refuse(node, request, &failure);
    }
}

/* An atomic batch is one command with all operations. */
static void
write_atomic_batch(struct node *node, struct request *request, const struct wire_request *wire,
                   struct operation *operations)
{
    const struct command command = {
        .kind = COMMAND_GROUP,
        .atomic = true,
        .request_id = wire->request_id,
        .trace = wire->trace,
        .content = content_of(&wire->content),
        .operations_count = wire->operations_count,
        .operations = operations,
    };
    QO_PRE(!wire->dry_run);
    request->atomic = true;
    write_commands(node, request, &command, 1);
}

/* Writes each operation as a command of its own. */
static void
write_operations(struct node *node, struct request *request, const struct wire_request *wire,
                 struct operation *operations)
{
    uint32_t count = wire->operations_count;
    QO_PRE(QO_IMPLIES(wire->dry_run, count == 1)); /* The answer to a dry run is one order. */
    struct command *commands = arena_alloc(&node->arena, sizeof *commands * count);
    for (uint32_t i = 0; i < count; i++) {
        commands[i] = (struct command){
            .kind = COMMAND_GROUP,
            .dry_run = wire->dry_run,
            .request_id = wire->dry_run ? BYTES_NONE : wire->operations[i].request_id,
            .trace = wire->trace,
            .content = content_of(&wire->operations[i].content),
            .operations_count = 1,
            .operations = &operations[i],
        };
    }
    write_commands(node, request, commands, count);
}

void
write_request(struct node *node, struct request *request, const struct wire_request *wire)
{
    if (wire->method == WIRE_CLUSTER_UPGRADE) {
        const struct command command = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
        write_commands(node, request, &command, 1);
        return;
    }
    if (wire->method == WIRE_ACCESS_PUT || wire->method == WIRE_ACCESS_REMOVE ||
        wire->method == WIRE_ACCESS_SET) {
        access_write(node, request, wire);
        return;
    }
    if (wire->method == WIRE_RESOURCE_PUT) {
        const struct command command = render_capacity(wire);
        write_commands(node, request, &command, 1);
        return;
    }
    if (wire->method == WIRE_KEEP_HOLD || wire->method == WIRE_KEEP_RELEASE) {
        const struct keep keep = {
            .action = wire->method == WIRE_KEEP_HOLD ? KEEP_HOLD : KEEP_RELEASE,
            .name = wire->name,
            .machine = wire->machine,
            .has_seq = wire->has_seq,
            .seq = wire->seq,
        };
        const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
        write_commands(node, request, &command, 1);
        return;
    }
    uint32_t count = wire->operations_count;
    QO_PRE(count > 0 && count <= QO_OPERATIONS_MAX);
    struct operation *operations = arena_alloc(&node->arena, sizeof *operations * count);
    for (uint32_t i = 0; i < count; i++) {
        operations[i] = render_operation(&wire->operations[i]);
    }
    if (wire->atomic) {
        write_atomic_batch(node, request, wire, operations);
    } else {
        write_operations(node, request, wire, operations);
    }
}
