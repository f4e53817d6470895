/* See writes.h. Thread: loop. */
#include "requests/writes.h"

#include "common/assert.h"
#include "common/limits.h"
#include "requests/guard.h"
#include "wire/writer.h"

/* Returns a copy of the commands with `caller` set. That field holds the authenticated identity of
 * the client and the data for the audit log (requests/guard.h). If the log entry needs neither,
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

void
write_refused(struct node *node, struct request *request, const struct command_result *result,
              int operation)
{
    const struct wire_failure failure = render_failure(result, operation, &node->arena);
    request_fail(node, request, &failure);
}

void
write_put_changed(struct buf *out, const struct command_result *result)
{
    wire_put_map(out, 1);
    wire_put_key(out, "changed");
    wire_put_boolean(out, result->outcomes->changed);
}

void
write_operations_into(struct command *command, const struct wire_request *wire, struct arena *arena)
{
    struct operation *operations = arena_alloc(arena, sizeof *operations * wire->operations_count);
    for (uint32_t i = 0; i < wire->operations_count; i++) {
        operations[i] = render_operation(&wire->operations[i]);
    }
    static_assert(sizeof command->content == sizeof wire->content, "both are 16 bytes of SHA-256");
    memcpy(&command->content, &wire->content, sizeof command->content);
    command->operations = operations;
    command->operations_count = wire->operations_count;
}
