/* Compares a command with an earlier command that had the same request id. Thread: state.
 *
 * Actor and reason do not count as content: a payment remains the same payment if another client
 * reports it or gives another reason. The events of a command record its digest, a hash of the
 * command. This digest includes actor and reason nevertheless, because they did count as content in
 * clusters of level 1 (common/level.h). So if the digests differ, the new command is hashed again
 * with the actors and reasons of the earlier command, which are stored in its events.
 *
 * From level 5 on, an event of a batch records a digest of only its own operation, without actor
 * and reason. A digest of the whole batch would leak personal values that order.forget has erased
 * from another order of the batch: an attacker could guess a value and check the guess against the
 * digest.
 *
 * Retention may have removed some events of a batch, because each machine has its own period. A
 * removed event matches no operation. */
#include "common/assert.h"
#include "common/level.h"
#include "orders/orders.h"
#include "request_ids/request_ids.h"
#include "state.h"
#include "wire/request.h"

/* The operation in the form that wire/request.h hashes. */
static struct wire_operation
wire_operation_of(const struct operation *operation)
{
    return (struct wire_operation){
        .kind = operation->kind == OPERATION_CREATE       ? WIRE_CREATE
                : operation->kind == OPERATION_TRANSITION ? WIRE_TRANSITION
                                                          : WIRE_AMEND,
        .migration = operation->is_migration,
        .undoes = operation->undoes,
        .id = operation->id,
        .machine = operation->machine,
        .has_machine_version = operation->machine_version != 0,
        .machine_version = operation->machine_version,
        .event = operation->event,
        .state = operation->state,
        .since = (uint64_t)operation->since,
        .created = (uint64_t)operation->created,
        .has_expect_version = operation->has_expect_version,
        .expect_version = operation->expect_version,
        .expect_state = operation->expect_state,
        .attributes = operation->attributes,
        .actor = operation->actor,
        .reason = operation->reason,
        .first_of = operation->first_of,
        .expect_capacity = operation->expect_capacity,
    };
}

static struct content_digest
content_of(struct wire_content wire)
{
    struct content_digest content;
    static_assert(sizeof content == sizeof wire, "both are 16 bytes of SHA-256");
    memcpy(&content, &wire, sizeof content);
    return content;
}

static struct content_digest
command_content(struct apply *apply, const struct command *command,
                const struct wire_operation *operations)
{
    return content_of(command->atomic ? wire_content_of_batch(&apply->encoded, operations,
                                                              command->operations_count)
                                      : wire_content_of_operation(&apply->encoded, operations));
}

static bool
same_content(const struct content_digest *a, const struct content_digest *b)
{
    return memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

static bool
is_erased(const struct content_digest *content)
{
    static const struct content_digest erased = {{0}};
    return same_content(content, &erased);
}

struct content_digest
request_event_content(struct apply *apply, const struct command *command,
                      const struct operation *operation)
{
    if (apply->applied.level < FEATURE_CONTENT_BY_OPERATION) {
        return command->content;
    }
    if (command->request_id.data == NULL) {
        return (struct content_digest){{0}};
    }
    struct wire_operation wire = wire_operation_of(operation);
    wire.actor = wire.reason = BYTES_NONE;
    return content_of(wire_content_of_operation(&apply->encoded, &wire));
}

/* Compares each operation of a batch with the event of the same operation in the earlier batch. If
 * that batch was executed before level 5, its events have the digest of the whole batch, so that
 * digest matches too. An event whose personal data was erased has no digest any more, and matches
 * any operation. */
static bool
equal_operations(struct apply *apply, const struct command *command, uint64_t first)
{
    for (uint32_t i = 0; i < command->operations_count; i++) {
        struct content_digest content =
            request_event_content(apply, command, &command->operations[i]);
        struct event_record event;
        if (!event_find(apply, first + i, &event)) {
            return false;
        }
        if (!is_erased(&event.content) && !same_content(&event.content, &content) &&
            !same_content(&event.content, &command->content)) {
            return false;
        }
    }
    return true;
}

/* Hashes the command with the actors and reasons in the events of the earlier command, and compares
 * the result with the digest of that command. */
static bool
equal_with_recorded(struct apply *apply, const struct command *command,
                    const struct request_use *hit)
{
    struct wire_operation *operations =
        arena_alloc(&apply->scratch, command->operations_count * sizeof operations[0]);
    for (uint32_t i = 0; i < command->operations_count; i++) {
        struct event_record event;
        if (!event_find(apply, hit->first + i, &event)) {
            return false;
        }
        operations[i] = wire_operation_of(&command->operations[i]);
        operations[i].actor = arena_copy(&apply->scratch, event.actor);
        operations[i].reason = arena_copy(&apply->scratch, event.reason);
    }
    struct content_digest content = command_content(apply, command, operations);
    return same_content(&hit->content, &content);
}

bool
request_content_equal(struct apply *apply, const struct command *command,
                      const struct request_use *hit)
{
    QO_PRE(hit->operations == command->operations_count);
    if (same_content(&hit->content, &command->content)) {
        return true;
    }
    if (command->operations_count == 1 && is_erased(&hit->content)) {
        return true;
    }
    if (apply->applied.level >= FEATURE_CONTENT_BY_OPERATION && command->operations_count > 1 &&
        equal_operations(apply, command, hit->first)) {
        return true;
    }
    return apply->applied.level >= FEATURE_REPEATS_BY_OTHERS &&
           equal_with_recorded(apply, command, hit);
}
