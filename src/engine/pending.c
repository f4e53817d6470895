/* See pending.h. Thread: loop. */
#include "pending.h"

#include "common/assert.h"
#include "common/limits.h"

enum {
    /* A part of the queue holds the commands of one request, or commands that the engine adds
     * itself with writes_add_own(). The engine adds five kinds: a change of the level, a change of
     * a member, a no-op, timers, and erasures for order.forget. At most one part of each kind waits
     * at a time. */
    OWN_PARTS_MAX = 5,
    PARTS_MAX = QO_REQUESTS_MAX + OWN_PARTS_MAX,
};

void
pending_open(struct pending *pending)
{
    *pending = (struct pending){.parts = mem_zalloc(sizeof *pending->parts * PARTS_MAX)};
}

static bool
changes_a_hold(const struct command *command)
{
    return command->kind == COMMAND_KEEP &&
           (command->keep->action == KEEP_HOLD || command->keep->action == KEEP_RELEASE);
}

/* Returns the number of operations in a command. An order.take counts as one operation for each
 * order that it may take. A command without operations counts as one. Effects that an operation
 * triggers in other orders are not counted. A hold counts like a removal, because the store must
 * write all index rows of its entry at once (store/lists/late.c). */
static uint32_t
operations_of(const struct command *command)
{
    return command->kind == COMMAND_TAKE   ? command->take->limit
           : changes_a_hold(command)       ? QO_KEEP_ORDERS_MAX
           : command->operations_count > 0 ? command->operations_count
                                           : 1;
}

bool
pending_add(struct pending *pending, struct proposer proposer, const struct command *commands,
            uint32_t count)
{
    QO_PRE(count >= 1 && count <= QO_ENTRY_COMMANDS_MAX);
    QO_ASSERT(pending->count < PARTS_MAX);
    size_t before = pending->encoded.size;
    uint32_t operations = 0;
    uint8_t level = 1;
    for (uint32_t i = 0; i < count; i++) {
        operations += operations_of(&commands[i]);
        level = commands[i].kind == COMMAND_LEVEL ? commands[i].level : level;
        entry_add(&pending->encoded, &commands[i]);
        if (pending->encoded.size - before > QO_REQUEST_ENTRY_BYTES_MAX) {
            pending->encoded.size = before;
            return false;
        }
    }
    pending->parts[(pending->first + pending->count) % PARTS_MAX] =
        (struct pending_part){proposer, pending->encoded.size - before, count, operations, level};
    pending->count++;
    pending->operations += operations;
    return true;
}

uint64_t
pending_bytes(const struct pending *pending)
{
    return pending->encoded.size - pending->taken;
}

const struct pending_part *
pending_first(const struct pending *pending)
{
    QO_PRE(pending->count > 0);
    return &pending->parts[pending->first];
}

struct pending_part
pending_take(struct pending *pending, struct bytes *commands_out)
{
    struct pending_part part = *pending_first(pending);
    QO_ASSERT(pending->operations >= part.operations && pending_bytes(pending) >= part.size);
    pending->first = (pending->first + 1) % PARTS_MAX;
    pending->count--;
    pending->operations -= part.operations;
    *commands_out = bytes_make(pending->encoded.data + pending->taken, part.size);
    pending->taken += part.size;
    return part;
}

void
pending_taken(struct pending *pending)
{
    if (pending->taken == pending->encoded.size) {
        QO_ASSERT(pending->count == 0 && pending->operations == 0);
        buf_clear(&pending->encoded);
        pending->taken = 0;
        if (pending->encoded.capacity > 2 * QO_ENTRY_BYTES_MAX) { /* After a rare burst. */
            buf_free(&pending->encoded);
        }
    } else if (pending->taken > pending->encoded.size / 2) {
        pending->encoded.size -= pending->taken;
        memmove(pending->encoded.data, pending->encoded.data + pending->taken,
                pending->encoded.size);
        pending->taken = 0;
    }
}
