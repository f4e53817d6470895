/* Converts the requests of simulated clients to commands of the log. See commands.h. Thread: the
 * simulator has only one. */
#include "commands.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checks/lines.h"
#include "common/arena.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "common/hash.h"
#include "common/level.h"
#include "common/right.h"
#include "machine/machine.h"
#include "story.h"
#include "wire/writer.h"

enum { COPY_DIGITS = 8 };

static struct arena arena; /* Contains the data of the last command. */

static struct bytes
large_prices(void)
{
    static struct buf prices;
    if (prices.size == 0) {
        wire_put_map(&prices, QO_COUNTS_MAX);
        for (uint32_t i = 0; i < QO_COUNTS_MAX; i++) {
            char name[16];
            (void)snprintf(name, sizeof name, "sku-%04u", i);
            wire_put_text(&prices, bytes_text(name));
            wire_put_integer(&prices, i);
        }
    }
    return buf_bytes(&prices);
}

static void
attributes_of(const struct wish *wish, struct buf *out)
{
    struct attributes_builder builder = attributes_build(out);
    if (wish->create && model_goods(wish->key) > 0) {
        const uint8_t goods[] = {0x81, 0xa3, 'm', 'u', 'g', (uint8_t)model_goods(wish->key)};
        attributes_append(&builder, bytes_text("goods"), VALUE_MAP,
                          bytes_make(goods, sizeof goods));
    }
    if (wish->key != 0) {
        char text[16];
        (void)snprintf(text + 1, sizeof text - 1, "key-%u", wish->key);
        size_t size = strlen(text + 1);
        text[0] = (char)(0xa0 | size);
        attributes_append(&builder, bytes_text("key"), VALUE_TEXT, bytes_make(text, size + 1));
    }
    if (wish->note != 0 && model_has_lines()) {
        lines_append(&builder, wish->note);
    }
    if (wish->note != 0) {
        uint8_t note = (uint8_t)wish->note;
        attributes_append(&builder, bytes_text("note"), VALUE_INTEGER, bytes_make(&note, 1));
    }
    if (wish->create && model_goods(wish->key) > 0 && wish->key % 8 == 1) {
        attributes_append(&builder, bytes_text("prices"), VALUE_MAP, large_prices());
    }
    if (wish->create && model_has_lines()) {
        lines_append_rates(&builder);
    }
    (void)attributes_built(&builder);
}

/* Hashes the content of the request without its request id, as src/wire/content.c does. */
static void
seal(struct command *command)
{
    static struct buf buf;
    struct command bare = *command;
    bare.request_id = BYTES_NONE;
    entry_begin(&buf);
    entry_add(&buf, &bare);
    struct sha256 hash = hash_sha256(buf_bytes(&buf));
    memcpy(command->content.bytes, hash.bytes, sizeof command->content.bytes);
    buf_clear(&buf);
}

/* The source and the compiled form of the machine that a client defines at the start of the
 * simulation. */
static const char *source;
static struct buf compiled;

void
commands_start(uint64_t seed)
{
    struct machine_error error;
    source = model_source(seed);
    buf_clear(&compiled);
    enum qo_error status = machine_compile(bytes_text(source), &compiled, &error);
    EXPECT(status == QO_OK, "the machine does not compile: line %u: %s", error.line, error.why);
    if (model_needs_level_14(seed)) {
        buf_format(&compiled, MODEL_ZONE " 0 - %d\n", MODEL_ZONE_OFFSET);
    }
}

static struct command
definition_command(void)
{
    return (struct command){
        .kind = COMMAND_DEFINITION, .compiled = buf_bytes(&compiled), .source = bytes_text(source)};
}

static struct operation
operation_of(const struct wish *wish)
{
    struct buf attributes = {0};
    char id[16];
    model_order_id(wish->order, id);
    attributes_of(wish, &attributes);
    const struct operation operation = {
        .kind = wish->create ? OPERATION_CREATE : OPERATION_TRANSITION,
        .id = arena_copy(&arena, bytes_text(id)),
        .machine = wish->create ? bytes_text("shop") : BYTES_NONE,
        .event = wish->create ? BYTES_NONE : bytes_text(model_event_name(wish->event)),
        .has_expect_version = wish->expects,
        .expect_version = wish->expect_version,
        .attributes = arena_copy(&arena, buf_bytes(&attributes)),
    };
    buf_free(&attributes);
    return operation;
}

/* Returns a value for the parameter `trace`, which the log stores with the command. A client may
 * send a request several times, and `copy` numbers these attempts. The value begins with that
 * number. It is padded, so that the entries of one disk write often need more than one block. */
static struct bytes
trace_of(const struct request *request, uint32_t copy)
{
    char trace[QO_TRACE_MAX + 1];
    size_t size = COPY_DIGITS + request->number * 37 % (QO_TRACE_MAX - COPY_DIGITS);
    (void)snprintf(trace, sizeof trace, "%08x", copy);
    memset(trace + COPY_DIGITS, 'a' + (int)(request->number % 26), size - COPY_DIGITS);
    return arena_copy(&arena, bytes_make(trace, size));
}

static struct command
access_command(enum model_access wanted)
{
    static struct access access;
    static const struct caller root = {.principal = {(const uint8_t *)ACCESS_ROOT, 4},
                                       .right = RIGHT_ADMIN,
                                       .method = {(const uint8_t *)"access", 6}};
    bool of_guest = wanted == ACCESS_ADD_GUEST || wanted == ACCESS_REMOVE_GUEST;
    access = (struct access){.change = wanted == ACCESS_ADD_GUEST      ? ACCESS_PUT
                                       : wanted == ACCESS_REMOVE_GUEST ? ACCESS_REMOVE
                                                                       : ACCESS_SET,
                             .on = wanted == ACCESS_ON,
                             .name = of_guest ? bytes_text(MODEL_GUEST) : BYTES_NONE,
                             .has_rights = wanted == ACCESS_ADD_GUEST,
                             .rights = wanted == ACCESS_ADD_GUEST ? RIGHT_WRITE : 0};
    return (struct command){.kind = COMMAND_ACCESS, .caller = &root, .access = &access};
}

const struct caller *
commands_caller(void)
{
    static const struct caller guest = {.principal = {(const uint8_t *)MODEL_GUEST, 5},
                                        .right = RIGHT_WRITE};
    return &guest;
}

struct command
commands_of(const struct request *request, uint32_t copy)
{
    static struct operation operations[MODEL_GROUP_MAX];
    char request_id[16];
    arena_reset(&arena);
    if (request->kind == REQUEST_COMMAND) {
        return *request->command;
    }
    if (request->kind == REQUEST_DEFINE) {
        return definition_command();
    }
    if (request->kind == REQUEST_UPGRADE) {
        return (struct command){.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    }
    if (request->kind == REQUEST_FORGET) {
        static struct forget forget;
        char id[16];
        model_order_id(request->wishes[0].order, id);
        forget = (struct forget){.id = arena_copy(&arena, bytes_text(id)),
                                 .reason = bytes_text("by request")};
        return (struct command){.kind = COMMAND_FORGET, .forget = &forget};
    }
    if (request->kind == REQUEST_ACCESS) {
        return access_command((enum model_access)request->wishes[0].note);
    }
    for (uint32_t i = 0; i < request->count; i++) {
        operations[i] = operation_of(&request->wishes[i]);
    }
    struct command command = {.kind = COMMAND_GROUP,
                              .atomic = request->count > 1,
                              .operations_count = request->count,
                              .operations = operations};
    seal(&command);
    model_request_id(request->number, request_id);
    command.request_id = arena_copy(&arena, bytes_text(request_id));
    command.trace = trace_of(request, copy);
    return command;
}

uint32_t
commands_copy(const struct command *command)
{
    char digits[COPY_DIGITS + 1] = {0};
    if (command->kind != COMMAND_GROUP || command->trace.size < COPY_DIGITS) {
        return 0;
    }
    memcpy(digits, command->trace.data, COPY_DIGITS);
    return (uint32_t)strtoul(digits, NULL, 16);
}
