/* See pending.h. Thread: loop. */
#include "pending.h"

#include "common/assert.h"
#include "common/limits.h"
#include "doubt.h"

enum {
    OWN_QUEUE = QO_CONNECTION_QUEUES,
    /* Between the queues of two members. It exceeds the number of a member's connections. */
    MEMBER_DISTANCE = 4201,
    KEPT_BYTES_MAX = 2048, /* An empty queue frees a larger buffer. */
};

struct pending_queue {
    /* For each part, its struct pending_part and then its commands. The first `taken` bytes belong
     * to removed parts. */
    struct buf parts;
    size_t taken;
    uint32_t added, removed; /* Parts so far. Both wrap around. */
    uint32_t credit;         /* Operations that the queue may propose before its turn ends. */
    enum pending_class kind; /* The list that has `link`, if the queue is not empty. */
    struct list_link link;
};

uint32_t
engine_queue_of(const struct engine_request *request)
{
    return (request->origin.member * MEMBER_DISTANCE + request->connection) % QO_CONNECTION_QUEUES;
}

static struct pending_queue *
queue_of(const struct pending *pending, struct proposer proposer)
{
    return &pending
                ->queues[proposer.request != NULL ? engine_queue_of(proposer.request) : OWN_QUEUE];
}

void
pending_open(struct pending *pending)
{
    *pending = (struct pending){.queues = mem_zalloc(sizeof *pending->queues * (OWN_QUEUE + 1))};
}

void
pending_close(struct pending *pending)
{
    for (uint32_t i = 0; i <= OWN_QUEUE; i++) {
        buf_free(&pending->queues[i].parts);
    }
    mem_free(pending->queues);
}

/* -- Adding ------------------------------------------------------------------------------------ */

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
pending_is_light(const struct pending *pending, const struct engine_request *request,
                 uint32_t operations)
{
    return operations <= QO_LIGHT_OPERATIONS_MAX &&
           pending->queues[engine_queue_of(request)].parts.size == 0;
}

/* Gives a turn to a queue that was empty. */
static void
activate_queue(struct pending *pending, struct pending_queue *queue)
{
    queue->kind = PENDING_LIGHT;
    if (queue == &pending->queues[OWN_QUEUE]) {
        /* The command that sets the level of a new cluster must precede all requests. */
        queue->credit = UINT32_MAX;
        list_prepend(&pending->turns[PENDING_LIGHT], &queue->link);
    } else {
        queue->credit = QO_LIGHT_OPERATIONS_MAX;
        list_append(&pending->turns[PENDING_LIGHT], &queue->link);
    }
}

bool
pending_add(struct pending *pending, struct proposer proposer, const struct command *commands,
            uint32_t count)
{
    QO_PRE(count >= 1 && count <= QO_ENTRY_COMMANDS_MAX);
    struct pending_queue *queue = queue_of(pending, proposer);
    struct pending_part part = {.proposer = proposer, .commands = count, .level = 1};
    size_t before = queue->parts.size;
    buf_append(&queue->parts, &part, sizeof part);
    for (uint32_t i = 0; i < count; i++) {
        part.operations += operations_of(&commands[i]);
        part.level = commands[i].kind == COMMAND_LEVEL ? commands[i].level : part.level;
        part.needs_time |= !doubt_lets_pass(&commands[i]);
        entry_add(&queue->parts, &commands[i]);
        part.size = queue->parts.size - before - sizeof part;
        if (part.size > QO_REQUEST_ENTRY_BYTES_MAX) {
            queue->parts.size = before;
            if (before == 0) {
                buf_free(&queue->parts);
            }
            return false;
        }
    }
    memcpy(queue->parts.data + before, &part, sizeof part);
    if (before == 0) {
        activate_queue(pending, queue);
    }
    queue->added++;
    pending->count++;
    pending->operations += part.operations;
    pending->bytes += part.size;
    return true;
}

uint32_t
pending_mark(const struct pending *pending, uint32_t queue)
{
    return pending->queues[queue].added;
}

bool
pending_has_passed(const struct pending *pending, uint32_t queue, uint32_t mark)
{
    return pending->queues[queue].removed - mark <= INT32_MAX;
}

/* -- Taking turns ------------------------------------------------------------------------------ */

static struct pending_queue *
first_queue(const struct pending *pending, enum pending_class kind)
{
    return LIST_ITEM(pending->turns[kind].first, struct pending_queue, link);
}

static struct pending_part
first_part(const struct pending_queue *queue)
{
    struct pending_part part;
    memcpy(&part, queue->parts.data + queue->taken, sizeof part); /* It may be unaligned. */
    return part;
}

static void
end_turn(struct pending *pending, struct pending_queue *queue)
{
    list_remove(&pending->turns[queue->kind], &queue->link);
    queue->kind = PENDING_BULK;
    list_append(&pending->turns[PENDING_BULK], &queue->link);
}

bool
pending_next(struct pending *pending, enum pending_class kind, struct pending_part *part_out)
{
    struct pending_queue *queue;
    while ((queue = first_queue(pending, kind)) != NULL) {
        *part_out = first_part(queue);
        if (part_out->operations <= queue->credit) {
            return true;
        }
        queue->credit += QO_BULK_TURN_OPERATIONS;
        end_turn(pending, queue);
    }
    return false;
}

static void
deactivate_queue(struct pending *pending, enum pending_class kind, struct pending_queue *queue)
{
    list_remove(&pending->turns[kind], &queue->link);
    pending->light_served += kind == PENDING_LIGHT && queue != &pending->queues[OWN_QUEUE];
    queue->taken = 0;
    buf_clear(&queue->parts);
    if (queue->parts.capacity > KEPT_BYTES_MAX) {
        buf_free(&queue->parts);
    }
}

void
pending_take(struct pending *pending, enum pending_class kind, struct buf *out)
{
    struct pending_queue *queue = first_queue(pending, kind);
    QO_PRE(queue != NULL);
    struct pending_part part = first_part(queue);
    QO_PRE(part.operations <= queue->credit);
    if (out != NULL) {
        buf_append(out, queue->parts.data + queue->taken + sizeof part, part.size);
    }
    queue->credit -= part.operations;
    queue->taken += sizeof part + part.size;
    queue->removed++;
    pending->count--;
    pending->operations -= part.operations;
    pending->bytes -= part.size;
    if (queue->taken == queue->parts.size) {
        deactivate_queue(pending, kind, queue);
    } else if (queue->taken > queue->parts.size / 2) {
        queue->parts.size -= queue->taken;
        memmove(queue->parts.data, queue->parts.data + queue->taken, queue->parts.size);
        queue->taken = 0;
    }
}

/* -- After a cut ------------------------------------------------------------------------------- */

/* Removes the first `count` commands from a part. Returns the bytes of the others. */
static const uint8_t *
skip_commands(struct pending_part *part, const uint8_t *commands, uint32_t count)
{
    struct cursor cursor = cursor_of(bytes_make(commands, part->size));
    struct arena arena = {0};
    for (uint32_t i = 0; i < count; i++) {
        struct command command;
        bool decoded = entry_next(&cursor, &arena, &command);
        QO_ASSERT(decoded);
        part->operations -= operations_of(&command);
    }
    arena_free(&arena);
    part->commands -= count;
    part->size = (size_t)(cursor.end - cursor.at);
    return cursor.at;
}

/* Returns `size` new bytes before the first part. Makes more room than that, because thousands of
 * parts may follow. */
static uint8_t *
grow_front(struct pending_queue *queue, size_t size)
{
    if (queue->taken < size) {
        size_t more = size + queue->parts.size / 4;
        (void)buf_reserve(&queue->parts, more);
        memmove(queue->parts.data + more, queue->parts.data, queue->parts.size);
        queue->parts.size += more;
        queue->taken += more;
    }
    queue->taken -= size;
    return queue->parts.data + queue->taken;
}

void
pending_put_back(struct pending *pending, struct pending_part part, const uint8_t *commands,
                 uint32_t executed)
{
    QO_PRE(executed < part.commands);
    struct pending_queue *queue = queue_of(pending, part.proposer);
    commands = skip_commands(&part, commands, executed);
    if (queue->parts.size > 0) {
        list_remove(&pending->turns[queue->kind], &queue->link);
    }
    queue->kind = PENDING_LIGHT;
    list_prepend(&pending->turns[PENDING_LIGHT], &queue->link);
    queue->credit = part.proposer.request == NULL ? UINT32_MAX : queue->credit + part.operations;
    uint8_t *front = grow_front(queue, sizeof part + part.size);
    memcpy(front, &part, sizeof part);
    memcpy(front + sizeof part, commands, part.size);
    queue->removed--;
    pending->count++;
    pending->operations += part.operations;
    pending->bytes += part.size;
}

void
pending_postpone(struct pending *pending, struct proposer proposer)
{
    struct pending_queue *queue = queue_of(pending, proposer);
    if (queue->parts.size > 0) {
        end_turn(pending, queue);
    }
}
