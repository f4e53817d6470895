/* See apply/consumer.h. Thread: any; pure.
 *
 * The encoding of a command, and of its two lists `moves` and `failed`:
 *
 *   command  action:u8 name:bytes8, then the fields that the action has, in the order of
 *            struct consumer_command, except that `lease` is the last field of CONSUMER_DONE
 *            If the action has the bit ACTION_LEVEL_6, the command ends with
 *            options:bytes32 again:u8 pause_ms:le32
 *   moves    (id:bytes8 after:le64 seq:le64 version:le64 resumes:u8)*
 *   failed   (seq:le64 flags:u8 [retry_ms:le32] [error:bytes16])*
 *   bytesN   a length of N bits, then that many bytes
 *
 * A new release may add actions, but must not add fields to existing actions. */
#include "apply/consumer.h"

#include "common/assert.h"

enum { FAILURE_FINAL = 1, FAILURE_RETRY = 2, FAILURE_ERROR = 4 };
enum { ACTION_LEVEL_6 = 0x80 };

/* -- Lists --------------------------------------------------------------------------------- */

void
consumer_move_put(struct buf *out, const struct consumer_move *move)
{
    buf_put_bytes8(out, move->id);
    buf_put_le64(out, move->after);
    buf_put_le64(out, move->seq);
    buf_put_le64(out, move->version);
    buf_put_u8(out, move->resumes);
}

bool
consumer_move_next(struct cursor *moves, struct consumer_move *move)
{
    if (moves->at == moves->end) {
        return false;
    }
    move->id = cursor_bytes8(moves);
    move->after = cursor_le64(moves);
    move->seq = cursor_le64(moves);
    move->version = cursor_le64(moves);
    move->resumes = cursor_u8(moves) != 0;
    moves->failed = moves->failed || move->id.size < 1 || move->id.size > QO_ID_MAX;
    return !moves->failed;
}

void
consumer_failure_put(struct buf *out, const struct consumer_failure *failure)
{
    bool error = failure->error.data != NULL;
    buf_put_le64(out, failure->seq);
    buf_put_u8(out, (uint8_t)((failure->final ? FAILURE_FINAL : 0) |
                              (failure->has_retry_ms ? FAILURE_RETRY : 0) |
                              (error ? FAILURE_ERROR : 0)));
    if (failure->has_retry_ms) {
        buf_put_le32(out, failure->retry_ms);
    }
    if (error) {
        buf_put_bytes16(out, failure->error);
    }
}

bool
consumer_failure_next(struct cursor *failed, struct consumer_failure *failure)
{
    if (failed->at == failed->end) {
        return false;
    }
    *failure = (struct consumer_failure){.seq = cursor_le64(failed)};
    uint8_t flags = cursor_u8(failed);
    failure->final = (flags & FAILURE_FINAL) != 0;
    failure->has_retry_ms = (flags & FAILURE_RETRY) != 0;
    failure->retry_ms = failure->has_retry_ms ? cursor_le32(failed) : 0;
    failure->error = (flags & FAILURE_ERROR) != 0 ? cursor_bytes16(failed) : BYTES_NONE;
    failed->failed = failed->failed || failure->error.size > QO_CONSUMER_ERROR_MAX;
    return !failed->failed;
}

/* Reports whether the lists of the command consist of valid elements. */
static bool
is_list_valid(const struct consumer_command *command)
{
    struct cursor moves = cursor_of(command->moves), failed = cursor_of(command->failed);
    struct consumer_move move;
    struct consumer_failure failure;
    while (consumer_move_next(&moves, &move)) {
    }
    while (consumer_failure_next(&failed, &failure)) {
    }
    return moves.at == moves.end && !moves.failed && failed.at == failed.end && !failed.failed &&
           command->seqs.size % 8 == 0;
}

static bool
are_seqs_valid(const struct consumer_command *command)
{
    struct cursor events = cursor_of(command->events);
    uint64_t seq = 0;
    for (uint32_t i = 0; i < command->events_count && !events.failed; i++) {
        seq = consumer_seq_next(&events, seq);
    }
    return command->events_count <= QO_LIMIT_MAX && command->parked <= command->events_count &&
           (command->events_count == 0 ? command->events.size == 0 : cursor_done(&events));
}

static bool
is_valid(const struct consumer_command *command)
{
    return command->name.size >= 1 && command->name.size <= QO_NAME_MAX &&
           command->request_id.size <= QO_REQUEST_ID_MAX && command->actor.size <= QO_ACTOR_MAX &&
           command->reason.size <= QO_CONSUMER_REASON_MAX && is_list_valid(command) &&
           are_seqs_valid(command);
}

/* -- Commands ------------------------------------------------------------------------------ */

static void
put_lease(const struct consumer_command *command, struct buf *out)
{
    buf_put_le64(out, command->next);
    buf_put_le32(out, command->parked);
    buf_put_le32(out, command->events_count);
    buf_put_bytes16(out, command->events);
    buf_put_bytes32(out, command->moves);
    buf_put_bytes8(out, command->request_id);
    buf_put_bytes16(out, command->actor);
}

static void
read_lease(struct cursor *cursor, struct consumer_command *command)
{
    command->next = cursor_le64(cursor);
    command->parked = cursor_le32(cursor);
    command->events_count = cursor_le32(cursor);
    command->events = cursor_bytes16(cursor);
    command->moves = cursor_bytes32(cursor);
    command->request_id = cursor_bytes8(cursor);
    command->actor = cursor_bytes16(cursor);
}

void
consumer_command_encode(const struct consumer_command *command, struct buf *out)
{
    QO_PRE(is_valid(command));
    bool has_more = command->options.size > 0 || command->again || command->pause_ms != 0;
    buf_put_u8(out, (uint8_t)((uint8_t)command->action | (has_more ? ACTION_LEVEL_6 : 0)));
    buf_put_bytes8(out, command->name);
    switch (command->action) {
    case CONSUMER_PUT:
        consumer_definition_encode(&command->definition, out);
        buf_put_bytes32(out, command->filters);
        buf_put_u8(out, command->has_from_seq);
        buf_put_le64(out, command->from_seq);
        break;
    case CONSUMER_RESET:
        buf_put_le64(out, command->from_seq);
        break;
    case CONSUMER_STOP:
        buf_put_bytes16(out, command->reason);
        break;
    case CONSUMER_RETRY:
    case CONSUMER_SKIP:
        buf_put_u8(out, command->all);
        buf_put_bytes32(out, command->seqs);
        break;
    case CONSUMER_LEASE:
    case CONSUMER_EXPIRE:
        buf_put_le32(out, command->consumer);
        buf_put_u8(out, command->shard);
        buf_put_le64(out, command->changes);
        if (command->action == CONSUMER_LEASE) {
            put_lease(command, out);
        }
        break;
    case CONSUMER_DONE:
        buf_put_u8(out, command->has_count);
        buf_put_le32(out, command->count);
        buf_put_bytes32(out, command->failed);
        buf_put_bytes8(out, command->lease);
        break;
    case CONSUMER_RENEW:
        buf_put_bytes8(out, command->lease);
        break;
    case CONSUMER_REMOVE:
    case CONSUMER_START:
        break;
    }
    if (has_more) {
        buf_put_bytes32(out, command->options);
        buf_put_u8(out, command->again);
        buf_put_le32(out, command->pause_ms);
    }
}

/* Reads the fields that the action has. Returns false if the action is unknown. */
static bool
read_fields(struct cursor *cursor, struct consumer_command *command)
{
    switch (command->action) {
    case CONSUMER_PUT:
        if (!consumer_definition_decode(cursor, &command->definition)) {
            return false;
        }
        command->filters = cursor_bytes32(cursor);
        command->has_from_seq = cursor_u8(cursor) != 0;
        command->from_seq = cursor_le64(cursor);
        return true;
    case CONSUMER_RESET:
        command->from_seq = cursor_le64(cursor);
        return true;
    case CONSUMER_STOP:
        command->reason = cursor_bytes16(cursor);
        return true;
    case CONSUMER_RETRY:
    case CONSUMER_SKIP:
        command->all = cursor_u8(cursor) != 0;
        command->seqs = cursor_bytes32(cursor);
        return true;
    case CONSUMER_LEASE:
    case CONSUMER_EXPIRE:
        command->consumer = cursor_le32(cursor);
        command->shard = cursor_u8(cursor);
        command->changes = cursor_le64(cursor);
        if (command->action == CONSUMER_LEASE) {
            read_lease(cursor, command);
        }
        return true;
    case CONSUMER_DONE:
        command->has_count = cursor_u8(cursor) != 0;
        command->count = cursor_le32(cursor);
        command->failed = cursor_bytes32(cursor);
        command->lease = cursor_bytes8(cursor);
        return true;
    case CONSUMER_RENEW:
        command->lease = cursor_bytes8(cursor);
        return true;
    case CONSUMER_REMOVE:
    case CONSUMER_START:
        return true;
    }
    return false;
}

bool
consumer_command_decode(struct bytes encoded, struct consumer_command *command)
{
    struct cursor cursor = cursor_of(encoded);
    uint8_t action = cursor_u8(&cursor);
    *command =
        (struct consumer_command){.action = (enum consumer_action)(action & ~ACTION_LEVEL_6)};
    command->name = cursor_bytes8(&cursor);
    if (!read_fields(&cursor, command)) {
        return false;
    }
    if ((action & ACTION_LEVEL_6) != 0) {
        command->options = cursor_bytes32(&cursor);
        command->again = cursor_u8(&cursor) != 0;
        command->pause_ms = cursor_le32(&cursor);
    }
    return cursor_done(&cursor) && is_valid(command);
}
