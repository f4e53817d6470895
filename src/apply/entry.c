/* See apply/entry.h. Thread: any; pure.
 *
 * A command consists of its kind:u8 and its fields. An operation has the same form. A field
 * consists of a tag:u8 and a value. The tag is the field's position in its table below, counted
 * from 1, and determines the form of the value. If a command has a caller (the client that sent
 * it), the byte CALLER and the caller's fields precede the command. New fields are added at the end
 * of a table. Fields are written in ascending order of their tags, so a command has only one
 * encoding. Tag 0 ends the fields. Integers are little-endian. bytesN is a length of N bits, then
 * that many bytes. */
#include "apply/entry.h"

#include "apply/consumer.h"
#include "apply/take.h"
#include "common/arena.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "common/hash.h"
#include "common/level.h"
#include "common/right.h"

enum {
    HEADER_SIZE = 56,
    MAGIC = 0x31454f51, /* "QOE1" */
    FORMAT = 1,
    AT_FORMAT = 4,
    AT_LEVEL = 5,
    AT_CUT_TAG = 6,
    AT_LENGTH = 8,
    AT_CRC = 12,
    AT_NODE = 16,
    AT_COUNT = 20,
    AT_INCARNATION = 24,
    AT_COUNTER = 32,
    AT_TERM = 40,
    AT_TIME = 48,
    ALIGNMENT = 8,
};

/* The smallest operation: its kind, an id of one byte, and the end of its fields. */
enum { OPERATION_SIZE_MIN = 1 + 3 + 1, TAG_END = 0 };

enum { CALLER = 9 }; /* No kind of command has this number. */

/* -- Fields -------------------------------------------------------------------------------- */

/* How a value is encoded, and its type in the struct. Fields with their default value are omitted.
 */
enum form {
    FORM_BYTES8,     /* struct bytes; default: data NULL. */
    FORM_BYTES16,    /* the same */
    FORM_BYTES32,    /* the same */
    FORM_U8,         /* uint8_t. The default of all integers is 0. */
    FORM_LE32,       /* uint32_t */
    FORM_LE64,       /* uint64_t, int64_t */
    FORM_FLAG,       /* bool: a tag without a value. */
    FORM_CONTENT,    /* struct content_digest; omitted if the command has no operations. */
    FORM_OPERATIONS, /* The command's operations: count:le32, then each operation. */
};

struct field {
    enum form form;
    uint16_t offset;
    /* Determines when the field is omitted. If `has` is 0, the field is omitted if it has its
     * default value. If `has` is ALWAYS, the field is never omitted. Any other value is the offset
     * of a bool that reports whether the field is set. This is used for integers for which 0 is a
     * meaningful value. */
    uint16_t has;
};
enum { ALWAYS = UINT16_MAX }; /* A value of `has`. */

struct fields {
    const struct field *items;
    uint8_t count;
};

#define FIELD(type, form, member)                                                                  \
    {                                                                                              \
        FORM_##form, offsetof(struct type, member), 0                                              \
    }
#define FIELD_ALWAYS(type, form, member)                                                           \
    {                                                                                              \
        FORM_##form, offsetof(struct type, member), ALWAYS                                         \
    }
#define FIELD_HAS(type, form, member)                                                              \
    {                                                                                              \
        FORM_##form, offsetof(struct type, member), offsetof(struct type, has_##member)            \
    }
#define FIELDS(table)                                                                              \
    {                                                                                              \
        table, sizeof(table) / sizeof(table)[0]                                                    \
    }

static const struct field operation_table[] = {
    FIELD(operation, BYTES8, id),
    FIELD(operation, BYTES8, machine),
    FIELD(operation, LE32, machine_version),
    FIELD(operation, BYTES8, event),
    FIELD_HAS(operation, LE64, expect_version),
    FIELD(operation, BYTES8, expect_state),
    FIELD(operation, BYTES16, actor),
    FIELD(operation, BYTES16, reason),
    FIELD(operation, BYTES32, attributes),
    FIELD(operation, BYTES32, first_of),
    FIELD(operation, BYTES8, state),
    FIELD(operation, LE64, since),
    FIELD(operation, LE64, created),
    FIELD(operation, FLAG, is_migration),
    FIELD(operation, U8, accepted),
    FIELD(operation, BYTES32, expect_capacity),
    FIELD(operation, LE64, undoes),
    FIELD(operation, FLAG, refuses_hazard),
};
static const struct fields operation_fields = FIELDS(operation_table);

static const struct field group_table[] = {
    FIELD(command, FLAG, atomic),           FIELD(command, BYTES8, request_id),
    FIELD(command, BYTES16, trace),         FIELD(command, CONTENT, content),
    FIELD(command, OPERATIONS, operations), FIELD(command, FLAG, dry_run),
    FIELD(command, FLAG, as_owner),
};
static const struct field timer_table[] = {
    FIELD(command, BYTES8, timer_id),
    FIELD(command, LE64, timer_entered_version),
    FIELD(command, LE64, timer_deadline),
};
static const struct field definition_table[] = {
    FIELD(command, BYTES32, compiled),
    FIELD(command, BYTES32, source),
};
static const struct field level_table[] = {
    FIELD(command, U8, level),
    FIELD(command, LE32, ends_epoch),
    FIELD(command, FLAG, secures),
};
static const struct field pause_table[] = {
    FIELD(command, FLAG, resumes),
};
static const struct field member_table[] = {
    FIELD(command, U8, member_change),
    FIELD(command, LE32, member),
    FIELD(command, BYTES16, address),
};
static const struct field resource_table[] = {
    FIELD(command, BYTES8, resource_kind),
    FIELD(command, BYTES8, resource_name),
    FIELD_ALWAYS(command, LE64, capacity),
    FIELD_HAS(command, LE64, expect_capacity),
};
static const struct field take_table[] = {
    FIELD(take, BYTES8, machine),     FIELD(take, BYTES8, state),
    FIELD(take, BYTES8, event),       FIELD(take, BYTES32, match),
    FIELD(take, BYTES32, attributes), FIELD(take, BYTES16, actor),
    FIELD(take, LE32, limit),         FIELD(take, BYTES16, trace),
    FIELD(take, BYTES32, candidates), FIELD(take, FLAG, covers_aliases),
};
static const struct field forget_table[] = {
    FIELD(forget, BYTES8, id),
    FIELD(forget, BYTES16, actor),
    FIELD(forget, BYTES16, reason),
};

/* A command has content and operations only if its action is CONSUMER_DONE. */
static const struct field consumer_table[] = {
    FIELD(command, BYTES32, consumer),    FIELD(command, BYTES16, trace),
    FIELD(command, CONTENT, content),     FIELD(command, OPERATIONS, operations),
    FIELD(command, FLAG, refuses_hazard),
};
static const struct field access_table[] = {
    FIELD(access, U8, change),      FIELD(access, FLAG, on),
    FIELD(access, BYTES8, name),    FIELD_HAS(access, LE64, rights),
    FIELD(access, BYTES32, roles),  FIELD(access, BYTES32, machines),
    FIELD(access, BYTES32, tokens),
};
static const struct field caller_table[] = {
    FIELD(caller, BYTES8, principal), FIELD(caller, BYTES8, token),  FIELD(caller, U8, right),
    FIELD(caller, BYTES8, method),    FIELD(caller, BYTES8, target),
};
static const struct fields caller_fields = FIELDS(caller_table);

static const struct field keep_table[] = {
    FIELD(keep, U8, action),           FIELD(keep, BYTES8, name),     FIELD(keep, BYTES8, machine),
    FIELD_HAS(keep, LE64, seq),        FIELD(keep, LE32, definition), FIELD(keep, LE64, from),
    FIELD(keep, FLAG, refuses_hazard),
};

/* The fields of each kind of command. A kind without fields is unknown. */
static const struct fields command_fields[] = {
    [COMMAND_GROUP] = FIELDS(group_table),
    [COMMAND_TIMER] = FIELDS(timer_table),
    [COMMAND_DEFINITION] = FIELDS(definition_table),
    [COMMAND_LEVEL] = FIELDS(level_table),
    [COMMAND_MEMBER] = FIELDS(member_table),
    [COMMAND_RESOURCE] = FIELDS(resource_table),
    [COMMAND_TAKE] = FIELDS(take_table),
    [COMMAND_ACCESS] = FIELDS(access_table),
    [COMMAND_FORGET] = FIELDS(forget_table),
    [COMMAND_KEEP] = FIELDS(keep_table),
    [COMMAND_CONSUMER] = FIELDS(consumer_table),
    [COMMAND_PAUSE] = FIELDS(pause_table),
};

/* -- Validity: encoders assert it, decoders check it --------------------------------------- */

/* Checks that the operation has the fields that its kind requires, and no fields that belong only
 * to other kinds. */
static bool
operation_shape_valid(const struct operation *operation)
{
    bool expects = operation->has_expect_version || operation->expect_state.data != NULL;
    bool places = operation->kind == OPERATION_CREATE && operation->state.data != NULL;
    if (operation->created < 0 || (operation->created != 0 && !places) ||
        ((operation->is_migration || operation->undoes != 0 || operation->refuses_hazard) &&
         operation->kind != OPERATION_AMEND) ||
        (operation->expect_capacity.data != NULL && operation->kind != OPERATION_CREATE) ||
        (operation->accepted != 0 && operation->kind != OPERATION_MIGRATE)) {
        return false;
    }
    switch (operation->kind) {
    case OPERATION_CREATE:
        return operation->machine.size >= 1 && operation->event.data == NULL && !expects &&
               (!places || operation->first_of.data == NULL);
    case OPERATION_TRANSITION:
        return operation->event.size >= 1 && operation->machine.data == NULL &&
               operation->machine_version == 0 && operation->state.data == NULL;
    case OPERATION_AMEND:
        return operation->event.data == NULL && operation->machine.data == NULL &&
               operation->expect_state.data == NULL && operation->first_of.data == NULL &&
               operation->reason.size >= 1 && operation->since == 0;
    case OPERATION_MIGRATE:
        return operation->machine.size >= 1 && operation->machine_version != 0 && !expects &&
               operation->event.data == NULL && operation->state.data == NULL &&
               operation->attributes.data == NULL && operation->first_of.data == NULL &&
               operation->since == 0;
    }
    return false;
}

static bool
operation_valid(const struct operation *operation)
{
    return operation_shape_valid(operation) && operation->id.size >= 1 &&
           operation->id.size <= QO_ID_MAX && operation->machine.size <= QO_NAME_MAX &&
           operation->event.size <= QO_NAME_MAX && operation->state.size <= QO_NAME_MAX &&
           operation->actor.size <= QO_ACTOR_MAX && operation->reason.size <= QO_REASON_MAX &&
           operation->since >= 0 && attributes_valid(operation->attributes) &&
           attributes_valid(operation->expect_capacity) &&
           (operation->first_of.data == NULL || attributes_valid(operation->first_of));
}

static bool
resource_valid(const struct command *command)
{
    return command->resource_kind.size >= 1 && command->resource_kind.size <= QO_NAME_MAX &&
           command->resource_name.size >= 1 &&
           command->resource_name.size <= QO_RESOURCE_NAME_MAX && command->capacity >= 0 &&
           command->capacity <= QO_COUNT_MAX;
}

static bool
group_valid(const struct command *command)
{
    return command->operations_count >= 1 && command->operations_count <= QO_OPERATIONS_MAX &&
           QO_IMPLIES(command->request_id.data != NULL,
                      command->request_id.size >= 1 &&
                          command->request_id.size <= QO_REQUEST_ID_MAX) &&
           command->trace.size <= QO_TRACE_MAX &&
           QO_IMPLIES(command->dry_run, command->request_id.data == NULL) &&
           QO_IMPLIES(command->as_owner, !command->dry_run && command->operations_count == 1 &&
                                             command->operations->kind == OPERATION_TRANSITION);
}

static bool
timer_valid(const struct command *command)
{
    return command->timer_id.size >= 1 && command->timer_id.size <= QO_ID_MAX &&
           command->timer_entered_version >= 1 && command->timer_deadline > 0;
}

static bool
member_valid(const struct command *command)
{
    bool moved = command->member_change == MEMBER_MOVED;
    return command->member_change >= MEMBER_GIVEN && command->member_change <= MEMBER_GONE &&
           command->member != 0 && moved == (command->address.size > 0) &&
           command->address.size <= QO_ADDRESS_MAX;
}

static bool
definition_valid(const struct command *command)
{
    return command->compiled.size >= 1 && command->compiled.size <= QO_COMPILED_MAX &&
           command->source.data != NULL && command->source.size <= QO_DEFINITION_SOURCE_MAX;
}

static bool
is_valid_name(struct bytes name)
{
    return name.size >= 1 && name.size <= QO_NAME_MAX;
}

static bool
take_valid(const struct take *take)
{
    return is_valid_name(take->machine) && is_valid_name(take->state) &&
           is_valid_name(take->event) && attributes_valid(take->match) &&
           attributes_valid(take->attributes) && take->actor.size <= QO_ACTOR_MAX &&
           take->trace.size <= QO_TRACE_MAX && take->limit >= 1 && take->limit <= QO_TAKE_MAX &&
           (take->candidates.size == 0 || take_items_valid(take->candidates));
}

/* Reports whether the list has at most `max` items of `least` to `most` bytes each, sorted and
 * without duplicates. */
static bool
list_valid(struct bytes list, uint32_t max, size_t least, size_t most)
{
    struct cursor cursor = cursor_of(list);
    struct bytes last = BYTES_NONE;
    uint32_t count = 0;
    while (list.data != NULL && !cursor_done(&cursor)) {
        struct bytes item = cursor_bytes8(&cursor);
        if (cursor.failed || item.size < least || item.size > most || ++count > max ||
            (last.data != NULL && bytes_compare(last, item) >= 0)) {
            return false;
        }
        last = item;
    }
    return true;
}

static bool
access_valid(const struct access *access)
{
    bool named = access->change == ACCESS_PUT || access->change == ACCESS_REMOVE;
    size_t hash = sizeof(struct sha256);
    return access->change >= ACCESS_PUT && access->change <= ACCESS_RECORD &&
           (named ? is_valid_name(access->name) : access->name.data == NULL) &&
           access->rights <= RIGHTS_ALL &&
           list_valid(access->roles, QO_PRINCIPAL_NAMES_MAX, 1, QO_NAME_MAX) &&
           list_valid(access->machines, QO_PRINCIPAL_NAMES_MAX, 1, QO_NAME_MAX) &&
           list_valid(access->tokens, QO_PRINCIPAL_TOKENS_MAX, hash, hash);
}

static bool
caller_valid(const struct caller *caller)
{
    return caller->principal.size <= QO_NAME_MAX &&
           (caller->token.data == NULL || caller->token.size == sizeof(struct sha256)) &&
           caller->method.size <= QO_NAME_MAX;
}

static bool
forget_valid(const struct forget *forget)
{
    return forget->id.size >= 1 && forget->id.size <= QO_ID_MAX &&
           forget->actor.size <= QO_ACTOR_MAX && forget->reason.size <= QO_REASON_MAX;
}

static bool
consumer_valid(const struct command *command)
{
    struct consumer_command consumer;
    return consumer_command_decode(command->consumer, &consumer) &&
           command->trace.size <= QO_TRACE_MAX &&
           QO_IMPLIES(command->operations_count > 0, consumer.action == CONSUMER_DONE);
}

static bool
keep_valid(const struct keep *keep)
{
    bool of_hold = keep->action == KEEP_HOLD || keep->action == KEEP_RELEASE;
    bool of_machine =
        keep->action == KEEP_REMOVE || keep->action == KEEP_LOWER || keep->action == KEEP_FORGET;
    return keep->action >= KEEP_REMOVE && keep->action <= KEEP_FORGET &&
           (of_hold ? is_valid_name(keep->name) : keep->name.data == NULL && keep->has_seq) &&
           (!of_machine || keep->machine.data != NULL) &&
           (keep->machine.data == NULL || is_valid_name(keep->machine));
}

static bool
command_valid(const struct command *command)
{
    switch (command->kind) {
    case COMMAND_GROUP:
        return group_valid(command);
    case COMMAND_TIMER:
        return timer_valid(command);
    case COMMAND_DEFINITION:
        return definition_valid(command);
    case COMMAND_LEVEL:
        return command->level >= 1;
    case COMMAND_MEMBER:
        return member_valid(command);
    case COMMAND_RESOURCE:
        return resource_valid(command);
    case COMMAND_TAKE:
        return take_valid(command->take);
    case COMMAND_ACCESS:
        return access_valid(command->access);
    case COMMAND_FORGET:
        return forget_valid(command->forget);
    case COMMAND_CONSUMER:
        return consumer_valid(command);
    case COMMAND_KEEP:
        return keep_valid(command->keep);
    case COMMAND_PAUSE:
        return true;
    }
    return false;
}

/* -- Encoding ------------------------------------------------------------------------------ */

static bool
is_field_set(const struct field *field, const uint8_t *from)
{
    const void *at = from + field->offset;
    if (field->has != 0) {
        return field->has == ALWAYS || from[field->has] != 0;
    }
    switch (field->form) {
    case FORM_U8:
    case FORM_FLAG:
        return *(const uint8_t *)at != 0;
    case FORM_LE32:
        return *(const uint32_t *)at != 0;
    case FORM_LE64:
        return *(const uint64_t *)at != 0;
    case FORM_BYTES8:
    case FORM_BYTES16:
    case FORM_BYTES32:
        return ((const struct bytes *)at)->data != NULL;
    case FORM_CONTENT:
    case FORM_OPERATIONS:
        break;
    }
    return ((const struct command *)(const void *)from)->operations_count > 0;
}

static void operations_put(struct buf *buf, const struct command *command);

static void
fields_put(struct buf *buf, struct fields fields, const void *from)
{
    for (uint8_t tag = 1; tag <= fields.count; tag++) {
        const struct field *field = &fields.items[tag - 1];
        const void *at = (const uint8_t *)from + field->offset;
        if (!is_field_set(field, from)) {
            continue;
        }
        buf_put_u8(buf, tag);
        switch (field->form) {
        case FORM_BYTES8:
            buf_put_bytes8(buf, *(const struct bytes *)at);
            break;
        case FORM_BYTES16:
            buf_put_bytes16(buf, *(const struct bytes *)at);
            break;
        case FORM_BYTES32:
            buf_put_bytes32(buf, *(const struct bytes *)at);
            break;
        case FORM_U8:
            buf_put_u8(buf, *(const uint8_t *)at);
            break;
        case FORM_LE32:
            buf_put_le32(buf, *(const uint32_t *)at);
            break;
        case FORM_LE64:
            buf_put_le64(buf, *(const uint64_t *)at);
            break;
        case FORM_CONTENT:
            buf_append(buf, at, sizeof(struct content_digest));
            break;
        case FORM_OPERATIONS:
            operations_put(buf, from);
            break;
        case FORM_FLAG:
            break;
        }
    }
    buf_put_u8(buf, TAG_END);
}

static void
operations_put(struct buf *buf, const struct command *command)
{
    buf_put_le32(buf, command->operations_count);
    for (uint32_t i = 0; i < command->operations_count; i++) {
        const struct operation *operation = &command->operations[i];
        QO_PRE(operation_valid(operation));
        buf_put_u8(buf, (uint8_t)operation->kind);
        fields_put(buf, operation_fields, operation);
    }
}

/* Returns the struct to which the offsets in the command's table of fields refer. */
static const void *
fields_of(const struct command *command)
{
    return command->kind == COMMAND_TAKE     ? (const void *)command->take
           : command->kind == COMMAND_ACCESS ? (const void *)command->access
           : command->kind == COMMAND_FORGET ? (const void *)command->forget
           : command->kind == COMMAND_KEEP   ? (const void *)command->keep
                                             : command;
}

void
entry_add(struct buf *buf, const struct command *command)
{
    const void *from = fields_of(command);
    QO_PRE(command_valid(command));
    if (command->caller != NULL) {
        QO_PRE(caller_valid(command->caller));
        buf_put_u8(buf, CALLER);
        fields_put(buf, caller_fields, command->caller);
    }
    buf_put_u8(buf, (uint8_t)command->kind);
    fields_put(buf, command_fields[command->kind], from);
}

static uint32_t
entry_crc(struct bytes entry)
{
    uint32_t crc = hash_crc32c(bytes_make(entry.data, AT_CRC));
    return hash_crc32c_more(crc, bytes_make(entry.data + AT_NODE, entry.size - AT_NODE));
}

static size_t
padded(size_t size)
{
    return (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

void
entry_begin(struct buf *buf)
{
    buf_clear(buf);
    memset(buf_reserve(buf, HEADER_SIZE), 0, HEADER_SIZE);
    buf->size = HEADER_SIZE;
}

void
entry_end(struct buf *buf, const struct entry_header *header)
{
    QO_PRE(buf->size >= HEADER_SIZE && buf->size <= QO_ENTRY_BYTES_MAX);
    size_t length = buf->size;
    size_t padding = padded(length) - length;
    memset(buf_reserve(buf, ALIGNMENT), 0, ALIGNMENT);
    buf->size += padding;
    put_le32(buf->data, MAGIC);
    buf->data[AT_FORMAT] = FORMAT;
    buf->data[AT_LEVEL] = header->level == 0 ? LEVEL_1 : header->level;
    put_le16(buf->data + AT_CUT_TAG, header->cut_tag);
    put_le32(buf->data + AT_LENGTH, (uint32_t)length);
    put_le32(buf->data + AT_NODE, header->name.node);
    put_le32(buf->data + AT_COUNT, header->count);
    put_le64(buf->data + AT_INCARNATION, header->name.incarnation);
    put_le64(buf->data + AT_COUNTER, header->name.counter);
    put_le64(buf->data + AT_TERM, header->term);
    put_le64(buf->data + AT_TIME, (uint64_t)header->time);
    put_le32(buf->data + AT_CRC, entry_crc(bytes_make(buf->data, length)));
}

bool
entry_peek(struct bytes entry, struct entry_header *header_out)
{
    if (entry.size < HEADER_SIZE || get_le32(entry.data) != MAGIC ||
        entry.data[AT_FORMAT] != FORMAT) {
        return false;
    }
    *header_out = (struct entry_header){
        .name = {.node = get_le32(entry.data + AT_NODE),
                 .incarnation = get_le64(entry.data + AT_INCARNATION),
                 .counter = get_le64(entry.data + AT_COUNTER)},
        .term = get_le64(entry.data + AT_TERM),
        .time = (int64_t)get_le64(entry.data + AT_TIME),
        .count = get_le32(entry.data + AT_COUNT),
        .level = entry.data[AT_LEVEL],
        .cut_tag = get_le16(entry.data + AT_CUT_TAG),
    };
    return true;
}

bool
entry_open(struct bytes entry, struct entry_header *header_out, struct cursor *commands_out)
{
    if (!entry_peek(entry, header_out)) {
        return false;
    }
    uint32_t length = get_le32(entry.data + AT_LENGTH);
    if (length < HEADER_SIZE || padded(length) != entry.size ||
        get_le32(entry.data + AT_CRC) != entry_crc(bytes_make(entry.data, length))) {
        return false;
    }
    for (size_t i = length; i < entry.size; i++) {
        if (entry.data[i] != 0) {
            return false;
        }
    }
    *commands_out = cursor_of(bytes_make(entry.data + HEADER_SIZE, length - HEADER_SIZE));
    return true;
}

/* -- Decoding ------------------------------------------------------------------------------ */

static bool
content_read(struct cursor *cursor, struct content_digest *content)
{
    struct bytes bytes = cursor_bytes(cursor, sizeof content->bytes);
    if (bytes.data == NULL) {
        return false;
    }
    memcpy(content->bytes, bytes.data, sizeof content->bytes);
    return true;
}

static bool operations_read(struct cursor *cursor, struct arena *arena, struct command *command);

/* Reads fields into `to`. Rejects unknown fields, which come from a newer build, because skipping
 * them would change the meaning of the command. */
static bool
fields_read(struct cursor *cursor, struct fields fields, struct arena *arena, void *to)
{
    uint8_t last = 0, tag;
    for (; (tag = cursor_u8(cursor)) != TAG_END; last = tag) {
        if (tag <= last || tag > fields.count) {
            return false;
        }
        const struct field *field = &fields.items[tag - 1];
        void *at = (uint8_t *)to + field->offset;
        switch (field->form) {
        case FORM_BYTES8:
            *(struct bytes *)at = cursor_bytes8(cursor);
            break;
        case FORM_BYTES16:
            *(struct bytes *)at = cursor_bytes16(cursor);
            break;
        case FORM_BYTES32:
            *(struct bytes *)at = cursor_bytes32(cursor);
            break;
        case FORM_U8:
            *(uint8_t *)at = cursor_u8(cursor);
            break;
        case FORM_LE32:
            *(uint32_t *)at = cursor_le32(cursor);
            break;
        case FORM_LE64:
            *(uint64_t *)at = cursor_le64(cursor);
            if (field->has != 0 && field->has != ALWAYS) {
                *(bool *)((uint8_t *)to + field->has) = true;
            }
            break;
        case FORM_FLAG:
            *(bool *)at = true;
            break;
        case FORM_CONTENT:
            if (!content_read(cursor, at)) {
                return false;
            }
            break;
        case FORM_OPERATIONS: /* The content digest must directly precede the operations. */
            if (last != tag - 1 || !operations_read(cursor, arena, to)) {
                return false;
            }
            break;
        }
    }
    return !cursor->failed;
}

static bool
operations_read(struct cursor *cursor, struct arena *arena, struct command *command)
{
    uint32_t count = cursor_le32(cursor);
    if (cursor->failed || count < 1 || count > QO_OPERATIONS_MAX ||
        (size_t)(cursor->end - cursor->at) / OPERATION_SIZE_MIN < count) {
        return false;
    }
    command->operations_count = count;
    command->operations = arena_alloc(arena, count * sizeof command->operations[0]);
    for (uint32_t i = 0; i < count; i++) {
        struct operation *operation = &command->operations[i];
        *operation = (struct operation){.kind = (enum operation_kind)cursor_u8(cursor)};
        if (!fields_read(cursor, operation_fields, arena, operation) ||
            !operation_valid(operation)) {
            return false;
        }
    }
    return true;
}

bool
entry_next(struct cursor *commands, struct arena *arena, struct command *command)
{
    uint8_t kind = cursor_u8(commands);
    struct caller *caller = NULL;
    if (kind == CALLER) {
        caller = arena_zalloc(arena, sizeof *caller);
        if (!fields_read(commands, caller_fields, arena, caller) || !caller_valid(caller)) {
            return false;
        }
        kind = cursor_u8(commands);
    }
    *command = (struct command){.kind = (enum command_kind)kind, .caller = caller};
    if (kind >= sizeof command_fields / sizeof command_fields[0] ||
        command_fields[kind].count == 0) {
        return false; /* The kind is from a newer build, or the entry has ended. */
    }
    void *to = command;
    if (kind == COMMAND_TAKE) {
        command->take = to = arena_zalloc(arena, sizeof *command->take);
    } else if (kind == COMMAND_ACCESS) {
        command->access = to = arena_zalloc(arena, sizeof *command->access);
    } else if (kind == COMMAND_FORGET) {
        command->forget = to = arena_zalloc(arena, sizeof *command->forget);
    } else if (kind == COMMAND_KEEP) {
        command->keep = to = arena_zalloc(arena, sizeof *command->keep);
    }
    return fields_read(commands, command_fields[kind], arena, to) && command_valid(command);
}
