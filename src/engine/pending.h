/*
 * pending: a queue of encoded commands that wait to be proposed.
 *
 * The queue consists of *parts*. A part has the commands of one request, or a group of commands
 * that the engine itself has added, such as those for time-outs.
 *
 * Limits: QO_REQUESTS_MAX parts of requests, and 5 parts of the engine. writes.h limits the number
 * of bytes. Thread: loop.
 */
#ifndef ENGINE_PENDING_H
#define ENGINE_PENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "apply/entry.h"
#include "engine/engine.h"

/* Called when the engine's own commands were executed, or have failed. `executed` is false if their
 * outcome is unknown, or if they were never proposed. */
typedef void (*own_done_fn)(struct engine *engine, bool executed);

/* The source of some commands: a request, or the engine itself. */
struct proposer {
    struct engine_request *request; /* NULL for the engine's own commands. */
    own_done_fn done;               /* For the engine's own commands only. */
};

/* The commands of one proposer. They stay together in one entry. */
struct pending_part {
    struct proposer proposer;
    size_t size; /* The size of the encoded commands. */
    uint32_t commands;
    /* The number of operations in these commands. An order.take counts as the maximum number of
     * orders that it may take. */
    uint32_t operations;
    /* The minimum level (common/level.h) of the entry that will contain these commands. It is 1,
     * unless one of them is a COMMAND_LEVEL, which raises the cluster to this level. */
    uint8_t level;
};

struct pending {
    struct pending_part *parts; /* A ring buffer. */
    uint32_t first, count;
    uint32_t operations; /* The total over all parts. */
    /* The encoded commands of all parts. The first `taken` bytes belong to parts that
     * pending_take() has removed. */
    struct buf encoded;
    size_t taken;
};

void pending_open(struct pending *pending);

/* Returns false, and adds nothing, if the commands are too large for one entry. */
bool pending_add(struct pending *pending, struct proposer proposer, const struct command *commands,
                 uint32_t count);

uint64_t pending_bytes(const struct pending *pending);
/* Returns the first part. The queue must not be empty. */
const struct pending_part *pending_first(const struct pending *pending);
/* Removes the first part. `commands_out` gets its encoded commands, which are valid until
 * pending_taken(). */
struct pending_part pending_take(struct pending *pending, struct bytes *commands_out);
/* Releases the memory of removed parts. */
void pending_taken(struct pending *pending);

#endif
