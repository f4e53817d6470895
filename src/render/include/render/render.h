/*
 * render: translates between the internal structs and those of the protocol (wire/types.h). The log
 * and the store identify definitions, states and events by numbers, while the protocol uses names.
 * Thread: any; pure. Memory: the functions put lists of names and composed strings into the arena.
 * All other strings still point to the memory of the arguments.
 */
#ifndef RENDER_RENDER_H
#define RENDER_RENDER_H

#include "apply/apply.h"
#include "common/arena.h"
#include "store/record.h"
#include "store/registry.h"
#include "wire/request.h"
#include "wire/types.h"

/* These two functions convert a client's request to the operation or command for the log. */
struct operation render_operation(const struct wire_operation *wire);
struct command render_capacity(const struct wire_request *wire); /* resource.put */

struct wire_receipt render_receipt(const struct receipt *receipt);

/* `definition` must be the definition with the number `record->definition`. */
struct wire_order render_order(struct bytes id, const struct order_record *record,
                               const struct definition *definition, struct arena *arena);

/* `definition` is the order's definition after the event, and `left` is its definition before the
 * event. They differ only if the event is a manual correction that moved the order to another
 * definition. Overwrites `maps`, into which `resources` and `levels` of the result may point. */
struct wire_event render_event(const struct event_record *event,
                               const struct definition *definition, const struct definition *left,
                               struct buf *maps);
/* An event has no key `levels` if it would be larger than this, so that it fits into a message.
 * That takes thousands of resources, and so many kinds. */
enum { RENDER_LEVELS_MAX = 384 * 1024 };
/* Omits further keys if the complete event is still too large for a message. */
void render_shorten_event(struct wire_event *event);

/* render_failure() returns the error of a failed command. Its parameter `operation` is RENDER_ALONE
 * for a single request, and RENDER_ATOMIC for an atomic order.batch, whose error names the failed
 * operation. In a batch that is not atomic, each operation is a command of its own, and `operation`
 * is its index in the batch. */
enum { RENDER_ALONE = -1, RENDER_ATOMIC = -2 };
struct wire_failure render_failure(const struct command_result *result, int operation,
                                   struct arena *arena);

#endif
