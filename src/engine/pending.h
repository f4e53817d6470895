/*
 * pending: encoded commands that wait to be proposed, and the order in which they are proposed.
 *
 * A *part* has the commands of one request, or a group of commands that the engine itself has
 * added, such as those for time-outs. Each connection has a queue of parts, so its writes keep
 * their order. The queues are served by deficit round robin with a priority for sparse flows, as in
 * the packet scheduler FQ-CoDel (RFC 8290):
 *
 *   light   A queue that was empty starts here, and may propose QO_LIGHT_OPERATIONS_MAX operations.
 *           The engine's own queue starts as the first light one.
 *   bulk    A queue with more work moves here until it is empty. Bulk queues take turns, and each
 *           turn adds QO_BULK_TURN_OPERATIONS to the queue's credit.
 *
 * writes.h decides how much of each class an entry gets, and limits the number of bytes.
 * Thread: loop.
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

/* The commands of one proposer. They are proposed in one entry. */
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
    bool needs_time; /* They must not be proposed while the time is in doubt (doubt.h). */
};

enum pending_class { PENDING_LIGHT, PENDING_BULK, PENDING_CLASSES };

struct pending {
    struct pending_queue *queues;       /* QO_CONNECTION_QUEUES, then the engine's own. */
    struct list turns[PENDING_CLASSES]; /* The queues that are not empty. */
    /* Totals over all parts. */
    uint32_t count, operations;
    uint64_t bytes;
    /* Counts the queues of connections that were emptied without becoming bulk. */
    uint64_t light_served;
};

void pending_open(struct pending *pending);
void pending_close(struct pending *pending);

/* Returns whether a request with this number of operations would be proposed as a light one. */
bool pending_is_light(const struct pending *pending, const struct engine_request *request,
                      uint32_t operations);
/* Returns false, and adds nothing, if the commands are too large for one entry. */
bool pending_add(struct pending *pending, struct proposer proposer, const struct command *commands,
                 uint32_t count);

/* Marks the end of a queue (engine_queue_of()), and reports whether all parts before a mark have
 * left it. */
uint32_t pending_mark(const struct pending *pending, uint32_t queue);
bool pending_has_passed(const struct pending *pending, uint32_t queue, uint32_t mark);

/* Finds the part of a class whose turn it is. Returns false if the class has none. */
bool pending_next(struct pending *pending, enum pending_class kind, struct pending_part *part_out);
/* Removes the part that pending_next() has just found. Appends its encoded commands to `out`,
 * unless that is NULL. */
void pending_take(struct pending *pending, enum pending_class kind, struct buf *out);

/* Puts a taken part back at the front of its queue, without its first `executed` commands, and
 * gives the queue the next turn. `commands` are the bytes that pending_take() has appended. */
void pending_put_back(struct pending *pending, struct pending_part part, const uint8_t *commands,
                      uint32_t executed);
/* Gives the proposer's queue the last turn. */
void pending_postpone(struct pending *pending, struct proposer proposer);

#endif
