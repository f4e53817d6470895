/* The bytes from another member are rejected, or decoded to something that can be encoded again.
 * Each layer is a separate variant, because a fuzzer cannot guess the checksums between them. */
#include "apply/entry.h"
#include "common/arena.h"
#include "fuzz.h"
#include "links/frame.h"
#include "links/link_hello.h"
#include "links/message.h"
#include "raft/configuration.h"
#include "raft/io_manifest.h"

enum { FRAME, HELLO, MESSAGE, ENTRY, COMMAND, CONFIGURATION, MANIFEST, VARIANTS };

static void
check_frame(struct bytes input, struct buf *again)
{
    struct frame frame;
    if (frame_read(input, &frame) == FRAME_WHOLE) {
        frame_put(again, (enum frame_type)frame.type, frame.payload);
        /* A reader ignores the spare bytes of the header, so only the content must be the same. */
        struct frame copy;
        QO_POST(again->size <= input.size && frame_read(buf_bytes(again), &copy) == FRAME_WHOLE);
        QO_POST(copy.type == frame.type && bytes_equal(copy.payload, frame.payload));
    }
}

static void
check_hello(struct bytes input, struct buf *again)
{
    const struct hello own = {.version = HELLO_VERSION, .from = 1, .to = 2, .cluster_id = "c"};
    struct hello hello;
    char text[HELLO_TEXT_MAX + 1];
    hello_clean(input, text);
    if (!hello_read(input, &hello)) {
        return;
    }
    enum hello_refusal refusal = hello_check(&own, &hello, hello.from == own.to);
    if (refusal != REFUSED_NOT) {
        hello_explain(refusal, &own, &hello, NULL, text);
    }
    if (hello.version == HELLO_VERSION) {
        uint8_t *written = buf_reserve(again, HELLO_BYTES);
        hello_write(&hello, written);
        QO_POST(bytes_equal(bytes_make(written, HELLO_BYTES), input));
    }
}

static void
check_message(struct bytes input, struct buf *again)
{
    struct raft_message message;
    if (message_decode(input, NULL, &message) == MESSAGE_BAD) {
        return;
    }
    message_put_head(&message, again);
    QO_POST(message_bytes(&message) == input.size);
    QO_POST(memcmp(again->data, input.data, again->size) == 0);
    size_t at = again->size;
    for (unsigned i = 0; at < input.size; i++) {
        const struct raft_buffer *data = &message.append_entries.entries[i].buf;
        QO_POST(
            bytes_equal(bytes_make(data->base, data->len), bytes_make(input.data + at, data->len)));
        at += data->len + message_padding(data->len);
    }
    message_drop(&message);
}

static void
check_command(struct bytes input, struct buf *again)
{
    struct cursor cursor = cursor_of(input);
    struct arena arena = {0};
    struct command command;
    if (entry_next(&cursor, &arena, &command)) {
        entry_add(again, &command);
        cursor = cursor_of(buf_bytes(again));
        bool is_valid = entry_next(&cursor, &arena, &command);
        QO_POST(is_valid && cursor_done(&cursor));
    }
    arena_free(&arena);
}

static void
check_entry(struct bytes input, struct buf *again)
{
    struct entry_header header;
    struct cursor commands;
    if (entry_open(input, &header, &commands)) {
        check_command(bytes_make(commands.at, (size_t)(commands.end - commands.at)), again);
    }
}

static void
check_configuration(struct bytes input, struct buf *copy)
{
    struct raft_configuration members, again;
    buf_append(copy, input.data, input.size);
    const struct raft_entry entry = {.type = RAFT_CHANGE, .buf = {copy->data, copy->size}};
    if (configuration_read(&entry, &members)) {
        configuration_copy(&members, &again);
        QO_POST(again.n == members.n);
        raft_configuration_close(&members);
        raft_configuration_close(&again);
    }
}

static void
check_manifest(struct bytes input, struct buf *again)
{
    struct raft_snapshot *snapshot = io_manifest_decode(input, 1, 1);
    if (snapshot != NULL) {
        io_manifest_encode(snapshot, again);
        QO_POST(again->size <= input.size); /* An address ends at its first zero byte. */
        raft_configuration_close(&snapshot->configuration);
        raft_free(snapshot->bufs[0].base);
        raft_free(snapshot->bufs);
        raft_free(snapshot);
    }
}

void
fuzz_one(uint8_t variant, struct bytes input)
{
    static void (*const checks[VARIANTS])(struct bytes, struct buf *) = {
        [FRAME] = check_frame,      [HELLO] = check_hello,
        [MESSAGE] = check_message,  [ENTRY] = check_entry,
        [COMMAND] = check_command,  [CONFIGURATION] = check_configuration,
        [MANIFEST] = check_manifest};
    struct buf scratch = {0};
    checks[variant % VARIANTS](input, &scratch);
    buf_free(&scratch);
}

/* The unit tests damage each byte of each sample, so only accepted inputs are recorded. */

FUZZ_WRAP(frame_read);

enum frame_reading
__wrap_frame_read(struct bytes from, struct frame *frame_out)
{
    enum frame_reading result = __real_frame_read(from, frame_out);
    fuzz_record(FRAME, result == FRAME_WHOLE ? from : BYTES_NONE);
    return result;
}

FUZZ_WRAP(hello_read);

bool
__wrap_hello_read(struct bytes bytes, struct hello *hello_out)
{
    bool is_valid = __real_hello_read(bytes, hello_out);
    fuzz_record(HELLO, is_valid ? bytes : BYTES_NONE);
    return is_valid;
}

FUZZ_WRAP(message_decode);

enum message_reading
__wrap_message_decode(struct bytes whole, void *batch, struct raft_message *message_out)
{
    enum message_reading result = __real_message_decode(whole, batch, message_out);
    fuzz_record(MESSAGE, result != MESSAGE_BAD ? whole : BYTES_NONE);
    return result;
}

FUZZ_WRAP(entry_open);

bool
__wrap_entry_open(struct bytes entry, struct entry_header *header_out, struct cursor *commands_out)
{
    bool is_valid = __real_entry_open(entry, header_out, commands_out);
    fuzz_record(ENTRY, is_valid ? entry : BYTES_NONE);
    return is_valid;
}

FUZZ_WRAP(entry_next);

bool
__wrap_entry_next(struct cursor *commands, struct arena *arena, struct command *command_out)
{
    const uint8_t *start = commands->at;
    bool is_valid = __real_entry_next(commands, arena, command_out);
    fuzz_record(COMMAND, is_valid ? bytes_make(start, (size_t)(commands->at - start)) : BYTES_NONE);
    return is_valid;
}
