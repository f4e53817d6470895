/*
 * Goal: every node decodes exactly the commands that a leader has encoded, and rejects everything
 *     that it does not understand.
 * Method: random log entries are encoded and decoded. Then entries with flipped bits, truncated
 *     entries and entries with unknown fields are decoded.
 */
#include "support/test.h"

#include "apply/entry.h"
#include "apply/take.h"
#include "common/arena.h"
#include "common/attributes.h"
#include "common/hash.h"
#include "common/right.h"
#include "support/seed.h"

enum { ENTRIES = 500, COMMANDS_MAX = 8, OPERATIONS_MAX = 5 };

static struct bytes
random_text(uint64_t *prng, struct arena *arena, uint64_t min, uint64_t max)
{
    size_t size = (size_t)(min + seed_below(prng, max - min + 1));
    uint8_t *text = arena_alloc(arena, size);
    for (size_t i = 0; i < size; i++) {
        text[i] = (uint8_t)('a' + seed_below(prng, 26));
    }
    return bytes_make(text, size);
}

static struct bytes
sometimes(uint64_t *prng, struct arena *arena, uint64_t max)
{
    return seed_below(prng, 2) == 0 ? BYTES_NONE : random_text(prng, arena, 1, max);
}

static struct operation
random_operation(uint64_t *prng, struct arena *arena)
{
    struct operation operation = {.id = random_text(prng, arena, 1, QO_ID_MAX),
                                  .actor = sometimes(prng, arena, QO_ACTOR_MAX),
                                  .reason = sometimes(prng, arena, QO_REASON_MAX)};
    operation.kind = (enum operation_kind)(1 + seed_below(prng, 3));
    bool amends = operation.kind == OPERATION_AMEND;
    if (operation.kind == OPERATION_TRANSITION) {
        operation.event = random_text(prng, arena, 1, QO_NAME_MAX);
        operation.expect_state = sometimes(prng, arena, QO_NAME_MAX);
    } else {
        operation.machine_version = (uint32_t)seed_below(prng, 3);
    }
    if (operation.kind == OPERATION_CREATE) {
        operation.machine = random_text(prng, arena, 1, QO_NAME_MAX);
    } else {
        operation.has_expect_version = seed_below(prng, 2) == 0;
        operation.expect_version = operation.has_expect_version ? seed_next(prng) : 0;
    }
    if (amends) {
        operation.reason = random_text(prng, arena, 1, QO_REASON_MAX);
        operation.state = sometimes(prng, arena, QO_NAME_MAX);
    } else {
        operation.since = (int64_t)seed_below(prng, 3);
    }
    if (seed_below(prng, 3) > 0) {
        struct buf buf = {0};
        struct attributes_builder builder = attributes_build(&buf);
        if (seed_below(prng, 2) == 0) {
            attributes_append(&builder, bytes_text("note"), VALUE_TEXT, bytes_text("\xa2ok"));
        }
        operation.attributes = arena_copy(arena, attributes_built(&builder));
        operation.first_of =
            !amends && seed_below(prng, 2) == 0 ? operation.attributes : BYTES_NONE;
        buf_free(&buf);
    }
    return operation;
}

static const struct take *
random_take(uint64_t *prng, struct arena *arena)
{
    struct take *take = arena_alloc(arena, sizeof *take);
    *take = (struct take){.machine = random_text(prng, arena, 1, QO_NAME_MAX),
                          .state = random_text(prng, arena, 1, QO_NAME_MAX),
                          .event = random_text(prng, arena, 1, QO_NAME_MAX),
                          .match = random_operation(prng, arena).attributes,
                          .attributes = random_operation(prng, arena).attributes,
                          .actor = sometimes(prng, arena, QO_ACTOR_MAX),
                          .trace = sometimes(prng, arena, QO_TRACE_MAX),
                          .limit = (uint32_t)(1 + seed_below(prng, QO_TAKE_MAX))};
    struct buf items = {0};
    for (uint64_t left = seed_below(prng, 4); left > 0; left--) {
        const struct take_item item = {TAKE_ORDER + (uint32_t)seed_below(prng, 3),
                                       random_text(prng, arena, 1, QO_ID_MAX), seed_next(prng), 7};
        take_item_put(&items, &item);
    }
    take->covers_aliases = items.size > 0;
    take->candidates = items.size > 0 ? arena_copy(arena, buf_bytes(&items)) : BYTES_NONE;
    buf_free(&items);
    return take;
}

/* Returns an encoded list of items that have `size` bytes each, in ascending order. */
static struct bytes
random_list(uint64_t *prng, struct arena *arena, uint8_t size)
{
    struct buf list = {0};
    if (seed_below(prng, 3) == 0) {
        return BYTES_NONE;
    }
    (void)buf_reserve(&list, 1); /* An empty list needs a pointer: NULL means no list. */
    for (uint32_t i = 0; i < seed_below(prng, 5); i++) {
        buf_put_u8(&list, size);
        memset(buf_reserve(&list, size), 'a' + (int)i, size);
        list.size += size;
    }
    struct bytes copy = arena_copy(arena, buf_bytes(&list));
    buf_free(&list);
    return copy;
}

static const struct access *
random_access(uint64_t *prng, struct arena *arena)
{
    struct access *access = arena_zalloc(arena, sizeof *access);
    access->change = (uint8_t)(ACCESS_PUT + seed_below(prng, 4));
    if (access->change <= ACCESS_REMOVE) {
        access->name = random_text(prng, arena, 1, QO_NAME_MAX);
    }
    if (access->change == ACCESS_PUT) {
        access->has_rights = seed_below(prng, 2) == 0;
        access->rights = access->has_rights ? seed_below(prng, RIGHTS_ALL + 1) : 0;
        access->roles = random_list(prng, arena, 3);
        access->machines = random_list(prng, arena, QO_NAME_MAX);
        access->tokens = random_list(prng, arena, sizeof(struct sha256));
    }
    access->on = access->change == ACCESS_SET && seed_below(prng, 2) == 0;
    return access;
}

static const struct caller *
random_caller(uint64_t *prng, struct arena *arena)
{
    struct caller *caller = arena_zalloc(arena, sizeof *caller);
    size_t hash = sizeof(struct sha256);
    caller->principal = sometimes(prng, arena, QO_NAME_MAX);
    caller->token = seed_below(prng, 2) == 0 ? BYTES_NONE : random_text(prng, arena, hash, hash);
    caller->right = (uint8_t)seed_below(prng, RIGHTS_ALL);
    caller->method = sometimes(prng, arena, QO_NAME_MAX);
    caller->target = sometimes(prng, arena, QO_ID_MAX);
    return caller;
}

static const struct forget *
random_forget(uint64_t *prng, struct arena *arena)
{
    struct forget *forget = arena_alloc(arena, sizeof *forget);
    *forget = (struct forget){.id = random_text(prng, arena, 1, QO_ID_MAX),
                              .actor = sometimes(prng, arena, QO_ACTOR_MAX),
                              .reason = sometimes(prng, arena, QO_REASON_MAX)};
    return forget;
}

static const struct keep *
random_keep(uint64_t *prng, struct arena *arena)
{
    struct keep *keep = arena_alloc(arena, sizeof *keep);
    *keep = (struct keep){.action = (uint8_t)(1 + seed_below(prng, 3)),
                          .machine = random_text(prng, arena, 1, QO_NAME_MAX),
                          .has_seq = true,
                          .seq = seed_below(prng, 3),
                          .definition = (uint32_t)seed_below(prng, 3)};
    keep->name =
        keep->action == KEEP_REMOVE ? BYTES_NONE : random_text(prng, arena, 1, QO_NAME_MAX);
    return keep;
}

static void
set_random_resource(uint64_t *prng, struct arena *arena, struct command *command)
{
    command->resource_kind = random_text(prng, arena, 1, QO_NAME_MAX);
    command->resource_name = random_text(prng, arena, 1, QO_RESOURCE_NAME_MAX);
    command->capacity = (int64_t)seed_below(prng, (uint64_t)QO_COUNT_MAX + 1);
    command->has_expect_capacity = seed_below(prng, 2) == 0;
    command->expect_capacity = command->has_expect_capacity ? (int64_t)seed_below(prng, 1000) : 0;
}

static struct command
random_command(uint64_t *prng, struct arena *arena)
{
    static const enum command_kind kinds[] = {COMMAND_GROUP, COMMAND_TIMER,    COMMAND_DEFINITION,
                                              COMMAND_LEVEL, COMMAND_MEMBER,   COMMAND_RESOURCE,
                                              COMMAND_TAKE,  COMMAND_ACCESS,   COMMAND_FORGET,
                                              COMMAND_KEEP,  COMMAND_CONSUMER, COMMAND_PAUSE};
    struct command command = {.kind = kinds[seed_below(prng, sizeof kinds / sizeof kinds[0])]};
    command.caller = seed_below(prng, 2) == 0 ? NULL : random_caller(prng, arena);
    switch (command.kind) {
    case COMMAND_GROUP:
        command.atomic = seed_below(prng, 2) == 0;
        command.dry_run = seed_below(prng, 4) == 0;
        command.request_id =
            command.dry_run ? BYTES_NONE : sometimes(prng, arena, QO_REQUEST_ID_MAX);
        command.trace = sometimes(prng, arena, QO_TRACE_MAX);
        for (size_t i = 0; i < sizeof command.content.bytes; i++) {
            command.content.bytes[i] = (uint8_t)seed_next(prng);
        }
        command.operations_count = (uint32_t)(1 + seed_below(prng, OPERATIONS_MAX));
        command.operations =
            arena_alloc(arena, command.operations_count * sizeof command.operations[0]);
        for (uint32_t i = 0; i < command.operations_count; i++) {
            command.operations[i] = random_operation(prng, arena);
        }
        break;
    case COMMAND_LEVEL:
        command.level = (uint8_t)(1 + seed_below(prng, UINT8_MAX));
        command.ends_epoch = (uint32_t)seed_below(prng, 3);
        command.secures = seed_below(prng, 2) == 0;
        break;
    case COMMAND_TIMER:
        command.timer_id = random_text(prng, arena, 1, QO_ID_MAX);
        command.timer_entered_version = 1 + seed_below(prng, 1000);
        command.timer_deadline = (int64_t)(1 + seed_below(prng, INT64_MAX));
        break;
    case COMMAND_DEFINITION:
        command.compiled = random_text(prng, arena, 1, 3000);
        command.source = random_text(prng, arena, 1, 3000);
        break;
    case COMMAND_MEMBER:
        command.member_change = (uint8_t)(1 + seed_below(prng, 3));
        command.member = (uint32_t)(1 + seed_below(prng, 1000));
        if (command.member_change == MEMBER_MOVED) {
            command.address = random_text(prng, arena, 1, QO_ADDRESS_MAX);
        }
        break;
    case COMMAND_TAKE:
        command.take = random_take(prng, arena);
        break;
    case COMMAND_CONSUMER: /* CONSUMER_START with the name `c`. */
        command.consumer = bytes_make("\4\1c", 3);
        command.trace = sometimes(prng, arena, QO_TRACE_MAX);
        break;
    case COMMAND_ACCESS:
        command.access = random_access(prng, arena);
        break;
    case COMMAND_FORGET:
        command.forget = random_forget(prng, arena);
        break;
    case COMMAND_PAUSE:
        command.resumes = seed_below(prng, 2) == 0;
        break;
    case COMMAND_KEEP:
        command.keep = random_keep(prng, arena);
        break;
    case COMMAND_RESOURCE:
        set_random_resource(prng, arena, &command);
        break;
    }
    return command;
}

static bool
same_text(struct bytes a, struct bytes b)
{
    return (a.data == NULL) == (b.data == NULL) && bytes_equal(a, b);
}

static bool
same_operation(const struct operation *a, const struct operation *b)
{
    return a->kind == b->kind && same_text(a->id, b->id) && same_text(a->machine, b->machine) &&
           a->machine_version == b->machine_version && same_text(a->event, b->event) &&
           a->has_expect_version == b->has_expect_version &&
           a->expect_version == b->expect_version && same_text(a->expect_state, b->expect_state) &&
           same_text(a->actor, b->actor) && same_text(a->reason, b->reason) &&
           same_text(a->attributes, b->attributes) && same_text(a->first_of, b->first_of) &&
           same_text(a->state, b->state) && a->since == b->since;
}

static bool
same_take(const struct take *a, const struct take *b)
{
    return (a == NULL) == (b == NULL) &&
           (a == NULL ||
            (same_text(a->machine, b->machine) && same_text(a->state, b->state) &&
             same_text(a->event, b->event) && same_text(a->match, b->match) &&
             same_text(a->attributes, b->attributes) && same_text(a->actor, b->actor) &&
             same_text(a->trace, b->trace) && a->limit == b->limit));
}

static bool
same_access(const struct access *a, const struct access *b)
{
    return (a == NULL) == (b == NULL) &&
           (a == NULL || (a->change == b->change && a->on == b->on && same_text(a->name, b->name) &&
                          a->has_rights == b->has_rights && a->rights == b->rights &&
                          same_text(a->roles, b->roles) && same_text(a->machines, b->machines) &&
                          same_text(a->tokens, b->tokens)));
}

static bool
same_caller(const struct caller *a, const struct caller *b)
{
    return (a == NULL) == (b == NULL) &&
           (a == NULL || (same_text(a->principal, b->principal) && same_text(a->token, b->token) &&
                          a->right == b->right && same_text(a->method, b->method) &&
                          same_text(a->target, b->target)));
}

static bool
same_forget(const struct forget *a, const struct forget *b)
{
    return (a == NULL) == (b == NULL) &&
           (a == NULL || (same_text(a->id, b->id) && same_text(a->actor, b->actor) &&
                          same_text(a->reason, b->reason)));
}

static bool
same_keep(const struct keep *a, const struct keep *b)
{
    return (a == NULL) == (b == NULL) &&
           (a == NULL || (a->action == b->action && same_text(a->name, b->name) &&
                          same_text(a->machine, b->machine) && a->has_seq == b->has_seq &&
                          a->seq == b->seq && a->definition == b->definition));
}

static bool
same_command(const struct command *a, const struct command *b)
{
    bool same = a->kind == b->kind && same_access(a->access, b->access) &&
                same_forget(a->forget, b->forget) && same_caller(a->caller, b->caller) &&
                a->atomic == b->atomic && a->dry_run == b->dry_run &&
                same_text(a->request_id, b->request_id) && same_text(a->trace, b->trace) &&
                memcmp(&a->content, &b->content, sizeof a->content) == 0 &&
                a->operations_count == b->operations_count && same_text(a->timer_id, b->timer_id) &&
                a->timer_entered_version == b->timer_entered_version &&
                a->timer_deadline == b->timer_deadline && same_text(a->compiled, b->compiled) &&
                same_take(a->take, b->take) && same_keep(a->keep, b->keep) &&
                same_text(a->resource_kind, b->resource_kind) &&
                same_text(a->resource_name, b->resource_name) && a->capacity == b->capacity &&
                a->has_expect_capacity == b->has_expect_capacity &&
                a->expect_capacity == b->expect_capacity && same_text(a->source, b->source) &&
                a->member_change == b->member_change && a->member == b->member &&
                same_text(a->address, b->address) && same_text(a->consumer, b->consumer) &&
                a->level == b->level && a->ends_epoch == b->ends_epoch &&
                a->secures == b->secures && a->resumes == b->resumes;
    for (uint32_t i = 0; same && i < a->operations_count; i++) {
        same = same_operation(&a->operations[i], &b->operations[i]);
    }
    return same;
}

static void
encode(struct buf *buf, const struct command *commands, uint32_t count)
{
    struct entry_header header = {
        .name = {3, UINT64_C(0x1122334455667788), 42}, .term = 9, .time = -5, .count = count};
    entry_begin(buf);
    for (uint32_t i = 0; i < count; i++) {
        entry_add(buf, &commands[i]);
    }
    entry_end(buf, &header);
    assert_int_equal(buf->size % 8, 0);
}

static void
decodes_what_was_encoded(void **state)
{
    uint64_t prng = seed_init();
    struct arena arena = {0};
    struct buf buf = {0}, again = {0};
    (void)state;
    for (uint32_t round = 0; round < ENTRIES; round++) {
        struct command commands[COMMANDS_MAX], decoded[COMMANDS_MAX];
        struct entry_header header;
        struct cursor cursor;
        uint32_t count = (uint32_t)seed_below(&prng, COMMANDS_MAX + 1);
        arena_reset(&arena);
        for (uint32_t i = 0; i < count; i++) {
            commands[i] = random_command(&prng, &arena);
        }
        encode(&buf, commands, count);
        assert_true(entry_open(buf_bytes(&buf), &header, &cursor));
        assert_true(header.name.node == 3 && header.name.counter == 42 && header.term == 9);
        assert_true(header.name.incarnation == UINT64_C(0x1122334455667788));
        assert_true(header.time == -5 && header.count == count && header.level == 1);
        for (uint32_t i = 0; i < count; i++) {
            assert_true(entry_next(&cursor, &arena, &decoded[i]));
            assert_true(same_command(&commands[i], &decoded[i]));
        }
        assert_true(cursor_done(&cursor));
        encode(&again, decoded, count); /* Encoding again must give the same bytes. */
        assert_true(bytes_equal(buf_bytes(&buf), buf_bytes(&again)));
    }
    buf_free(&buf);
    buf_free(&again);
    arena_free(&arena);
}

static struct command
small_command(struct operation *operation)
{
    *operation = (struct operation){
        .kind = OPERATION_TRANSITION, .id = bytes_text("o1"), .event = bytes_text("pay")};
    return (struct command){.kind = COMMAND_GROUP, .operations_count = 1, .operations = operation};
}

static void
detects_every_flipped_bit_and_every_truncation(void **state)
{
    struct operation operation;
    struct command command = small_command(&operation);
    struct buf buf = {0};
    struct entry_header header;
    struct cursor cursor;
    (void)state;
    encode(&buf, &command, 1);
    assert_true(entry_open(buf_bytes(&buf), &header, &cursor));
    for (size_t bit = 0; bit < buf.size * 8; bit++) {
        buf.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_false(entry_open(buf_bytes(&buf), &header, &cursor));
        buf.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    for (size_t size = 0; size < buf.size; size++) {
        assert_false(entry_open(bytes_make(buf.data, size), &header, &cursor));
    }
    buf_free(&buf);
}

/* Reports whether the bytes decode as exactly one command. */
static bool
understood(const char *bytes, size_t size)
{
    struct arena arena = {0};
    struct command command;
    struct cursor cursor = cursor_of(bytes_make(bytes, size));
    bool right = entry_next(&cursor, &arena, &command) && cursor_done(&cursor);
    arena_free(&arena);
    return right;
}

#define CONTENT "0123456789abcdef"
#define ZEROS "\0\0\0\0\0\0\0" /* The upper bytes of a 64-bit number. */
/* A command with one operation. `operation` has the operation's kind and fields. */
#define GROUP(operation) "\1\4" CONTENT "\5\1\0\0\0" operation "\0"
/* A list of one attribute, `x` or `y`, with the value nil. It begins with its size. */
#define LIST_X "\x08\0\0\0\1\0\1x\0\1\0\xc0"
#define LIST_Y "\x08\0\0\0\1\0\1y\0\1\0\xc0"
#define COMMAND_CASE(name, bytes, want)                                                            \
    {                                                                                              \
        name, bytes, sizeof(bytes) - 1, want                                                       \
    }

static struct bytes
list_of(struct arena *arena, const char *name)
{
    struct buf buf = {0};
    struct attributes_builder builder = attributes_build(&buf);
    attributes_append(&builder, bytes_text(name), VALUE_NIL, bytes_text("\xc0"));
    struct bytes list = arena_copy(arena, attributes_built(&builder));
    buf_free(&buf);
    return list;
}

static struct content_digest
digest_of(const char *bytes)
{
    struct content_digest digest;
    memcpy(digest.bytes, bytes, sizeof digest.bytes);
    return digest;
}

/* In an entry, each field is preceded by its tag, a number that identifies it. All releases must
 * use the same tags. If this release swapped the tags of two fields with the same type, its encoder
 * and decoder would still agree. Only this test, which compares with fixed bytes, would fail. */
static void
field_tags_never_change(void **state)
{
    struct arena arena = {0};
    struct operation operations[] = {
        {.kind = OPERATION_CREATE,
         .id = bytes_text("o"),
         .machine = bytes_text("m"),
         .machine_version = 2,
         .since = 3},
        {.kind = OPERATION_TRANSITION,
         .id = bytes_text("o"),
         .event = bytes_text("e"),
         .has_expect_version = true,
         .expect_version = 4,
         .expect_state = bytes_text("s"),
         .actor = bytes_text("a"),
         .reason = bytes_text("r"),
         .attributes = list_of(&arena, "x"),
         .first_of = list_of(&arena, "y")},
        {.kind = OPERATION_AMEND,
         .id = bytes_text("o"),
         .reason = bytes_text("r"),
         .state = bytes_text("s")},
    };
    const struct forget forget = {bytes_text("o"), bytes_text("a"), bytes_text("r")};
    const struct take take = {.machine = bytes_text("m"),
                              .state = bytes_text("s"),
                              .event = bytes_text("e"),
                              .match = list_of(&arena, "x"),
                              .attributes = list_of(&arena, "y"),
                              .actor = bytes_text("a"),
                              .trace = bytes_text("t"),
                              .limit = 5};
    const struct keep removal = {.action = KEEP_REMOVE,
                                 .machine = bytes_text("m"),
                                 .has_seq = true,
                                 .seq = 8,
                                 .definition = 2};
    const struct keep hold = {.action = KEEP_HOLD, .name = bytes_text("h")};
    const struct command commands[] = {
        {.kind = COMMAND_GROUP,
         .atomic = true,
         .request_id = bytes_text("q"),
         .trace = bytes_text("t"),
         .content = digest_of(CONTENT),
         .operations_count = 3,
         .operations = operations},
        {.kind = COMMAND_GROUP,
         .dry_run = true,
         .content = digest_of(CONTENT),
         .operations_count = 1,
         .operations = &operations[2]},
        {.kind = COMMAND_TIMER,
         .timer_id = bytes_text("o"),
         .timer_entered_version = 1,
         .timer_deadline = 2},
        {.kind = COMMAND_DEFINITION, .compiled = bytes_text("x"), .source = bytes_text("y")},
        {.kind = COMMAND_LEVEL, .level = 4, .ends_epoch = 7},
        {.kind = COMMAND_MEMBER,
         .member_change = MEMBER_MOVED,
         .member = 3,
         .address = bytes_text("a")},
        {.kind = COMMAND_RESOURCE,
         .resource_kind = bytes_text("k"),
         .resource_name = bytes_text("n"),
         .capacity = 8,
         .has_expect_capacity = true,
         .expect_capacity = 9},
        {.kind = COMMAND_TAKE, .take = &take},
        {.kind = COMMAND_FORGET, .forget = &forget},
        {.kind = COMMAND_KEEP, .keep = &removal},
        {.kind = COMMAND_KEEP, .keep = &hold},
    };
    static const char want[] =
        "\1\1\2\1q\3\1\0t\4" CONTENT "\5\3\0\0\0"
        "\1\1\1o\2\1m\3\2\0\0\0\x0c\3" ZEROS "\0"
        "\2\1\1o\4\1e\5\4" ZEROS "\6\1s\7\1\0a\x08\1\0r\x09" LIST_X "\x0a" LIST_Y "\0"
        "\3\1\1o\x08\1\0r\x0b\1s\0\0"
        "\1\4" CONTENT "\5\1\0\0\0\3\1\1o\x08\1\0r\x0b\1s\0\6\0"
        "\2\1\1o\2\1" ZEROS "\3\2" ZEROS "\0"
        "\3\1\1\0\0\0x\2\1\0\0\0y\0"
        "\4\1\4\2\7\0\0\0\0"
        "\5\1\2\2\3\0\0\0\3\1\0a\0"
        "\6\1\1k\2\1n\3\x08" ZEROS "\4\x09" ZEROS "\0"
        "\7\1\1m\2\1s\3\1e\4" LIST_X "\5" LIST_Y "\6\1\0a\7\5\0\0\0\x08\1\0t\0"
        "\x0b\1\1o\2\1\0a\3\1\0r\0"
        "\x0a\1\1\3\1m\4\x08" ZEROS "\5\2\0\0\0\0"
        "\x0a\1\2\2\1h\0";
    struct buf buf = {0};
    (void)state;
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        entry_add(&buf, &commands[i]);
    }
    assert_int_equal(buf.size, sizeof want - 1);
    assert_memory_equal(buf.data, want, sizeof want - 1);
    buf_free(&buf);
    arena_free(&arena);
}

static void
rejects_unknown_commands_and_fields(void **state)
{
    static const struct {
        const char *name, *bytes;
        size_t size;
        bool want;
    } cases[] = {
        COMMAND_CASE("a transition", GROUP("\2\1\1o\4\1e\0"), true),
        COMMAND_CASE("a creation", GROUP("\1\1\1o\2\1m\0"), true),
        COMMAND_CASE("unknown kind of command", "\x08\0", false),
        COMMAND_CASE("unknown kind of operation", GROUP("\4\1\1o\4\1e\0"), false),
        COMMAND_CASE("an owner's command", GROUP("\2\1\1o\4\1e\0\7"), true),
        COMMAND_CASE("an owner's dry run", GROUP("\2\1\1o\4\1e\0\6\7"), false),
        COMMAND_CASE("unknown tag of a group", GROUP("\2\1\1o\4\1e\0\10"), false),
        COMMAND_CASE("unknown tag of an operation", GROUP("\2\1\1o\4\1e\x0d\0"), false),
        COMMAND_CASE("a tag twice", GROUP("\2\1\1o\4\1e\4\1e\0"), false),
        COMMAND_CASE("tags out of order", GROUP("\2\4\1e\1\1o\0"), false),
        COMMAND_CASE("a creation with an event", GROUP("\1\1\1o\2\1m\4\1e\0"), false),
        COMMAND_CASE("a transition with a machine", GROUP("\2\1\1o\2\1m\4\1e\0"), false),
        COMMAND_CASE("no id", GROUP("\2\4\1e\0"), false),
        COMMAND_CASE("no event", GROUP("\2\1\1o\0"), false),
        COMMAND_CASE("no content", "\1\5\1\0\0\0\2\1\1o\4\1e\0\0", false),
        COMMAND_CASE("no operations", "\1\4" CONTENT "\0", false),
        COMMAND_CASE("more operations than bytes", "\1\4" CONTENT "\5\0\4\0\0\2\1\1o\4\1e\0\0",
                     false),
        COMMAND_CASE("more operations than there are", "\1\4" CONTENT "\5\2\0\0\0\2\1\1o\4\1e\0\0",
                     false),
        COMMAND_CASE("attributes that are no list", GROUP("\2\1\1o\4\1e\x09\1\0\0\0x\0"), false),
        COMMAND_CASE("an empty request id", "\1\2\0\4" CONTENT "\5\1\0\0\0\2\1\1o\4\1e\0\0", false),
        COMMAND_CASE("a timer", "\2\1\1o\2\1\0\0\0\0\0\0\0\3\1\0\0\0\0\0\0\0\0", true),
        COMMAND_CASE("a timer without deadline", "\2\1\1o\2\1\0\0\0\0\0\0\0\0", false),
        COMMAND_CASE("a definition", "\3\1\1\0\0\0x\2\1\0\0\0y\0", true),
        COMMAND_CASE("a definition without source", "\3\1\1\0\0\0x\0", false),
        COMMAND_CASE("no end", "\3\1\1\0\0\0x\2\1\0\0\0y", false),
        COMMAND_CASE("nothing", "", false),
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (understood(cases[i].bytes, cases[i].size) != cases[i].want) {
            fail_msg("%s", cases[i].name);
        }
    }
}

/* Even if the checksum of damaged bytes is correct, the decoder stays within the bytes and the
 * limits. */
static void
survives_any_bytes(void **state)
{
    uint64_t prng = seed_init();
    struct arena arena = {0};
    struct buf buf = {0};
    uint32_t read = 0, refused = 0;
    (void)state;
    for (uint32_t round = 0; round < 20 * ENTRIES; round++) {
        arena_reset(&arena);
        struct command command = random_command(&prng, &arena);
        encode(&buf, &command, 1);
        for (uint64_t flips = seed_below(&prng, 4); flips > 0; flips--) {
            buf.data[56 + seed_below(&prng, buf.size - 56)] = (uint8_t)seed_next(&prng);
        }
        struct cursor cursor = cursor_of(bytes_make(buf.data + 56, buf.size - 56));
        bool right = entry_next(&cursor, &arena, &command);
        read += right;
        refused += !right;
    }
    assert_true(read > 0 && refused > 0);
    buf_free(&buf);
    arena_free(&arena);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decodes_what_was_encoded),
        cmocka_unit_test(detects_every_flipped_bit_and_every_truncation),
        cmocka_unit_test(field_tags_never_change),
        cmocka_unit_test(rejects_unknown_commands_and_fields),
        cmocka_unit_test(survives_any_bytes),
    };
    return cmocka_run_group_tests_name("apply/entry", tests, NULL, NULL);
}
