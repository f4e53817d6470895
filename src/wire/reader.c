/* See wire/reader.h. Thread: any, one at a time per reader. */
#include "wire/reader.h"

#include "common/assert.h"
#include "common/limits.h"
#include "token.h"

static bool
fail_reader(struct wire_reader *reader)
{
    reader->failed = true;
    return false;
}

bool
wire_next(struct wire_reader *reader, struct wire_token *token_out)
{
    uint64_t size;
    if (reader->failed || token_read(bytes_make(reader->at, (size_t)(reader->end - reader->at)),
                                     token_out, &size) != TOKEN_WHOLE) {
        return fail_reader(reader);
    }
    reader->at += size;
    return true;
}

/* A client skips a large order several times, and a call for each token would dominate. */
__attribute__((flatten)) bool
wire_skip(struct wire_reader *reader, struct bytes *object_out)
{
    const uint8_t *start = reader->at;
    for (uint64_t owed = 1; owed > 0;) {
        struct wire_token token;
        if (!wire_next(reader, &token)) {
            return false;
        }
        owed += token_children(&token) - 1;
        /* `owed` objects are still to be skipped, and each needs at least one byte. This check also
         * prevents an overflow of `owed`. */
        if (owed > (size_t)(reader->end - reader->at)) {
            return fail_reader(reader);
        }
    }
    if (object_out != NULL) {
        *object_out = bytes_make(start, (size_t)(reader->at - start));
    }
    return true;
}

bool
wire_peek(const struct wire_reader *reader, enum wire_kind *kind_out)
{
    struct wire_reader ahead = *reader;
    struct wire_token token;
    if (!wire_next(&ahead, &token)) {
        return false;
    }
    *kind_out = token.kind;
    return true;
}

bool
wire_read_nil(struct wire_reader *reader)
{
    if (reader->failed || reader->at == reader->end || *reader->at != 0xc0) {
        return false;
    }
    reader->at++;
    return true;
}

/* Reads a token of `kind`. Returns false if the token is nil or has another kind. In the second
 * case, also sets `failed`. */
static bool
read_kind(struct wire_reader *reader, enum wire_kind kind, struct wire_token *token)
{
    if (!wire_next(reader, token) || token->kind == WIRE_NIL) {
        return false;
    }
    return token->kind == kind || fail_reader(reader);
}

struct bytes
wire_read_text(struct wire_reader *reader)
{
    /* Every key is a short string, so this case avoids the cost of a token. */
    size_t left = reader->failed ? 0 : (size_t)(reader->end - reader->at);
    if (left > 0 && (*reader->at & 0xe0) == 0xa0 && (*reader->at & 0x1fu) < left) {
        struct bytes text = bytes_make(reader->at + 1, *reader->at & 0x1fu);
        reader->at += text.size + 1;
        return text;
    }
    struct wire_token token;
    if (!wire_next(reader, &token) || token.kind == WIRE_NIL) {
        return BYTES_NONE;
    }
    if (token.kind != WIRE_STR && token.kind != WIRE_BIN) {
        (void)fail_reader(reader);
        return BYTES_NONE;
    }
    return token.bytes;
}

int64_t
wire_read_integer(struct wire_reader *reader)
{
    struct wire_token token;
    return read_kind(reader, WIRE_INTEGER, &token) ? token.integer : 0;
}

uint64_t
wire_read_natural(struct wire_reader *reader)
{
    struct wire_token token;
    if (!wire_next(reader, &token) || token.kind == WIRE_NIL) {
        return 0;
    }
    if (token.kind == WIRE_UNSIGNED) {
        return token.natural;
    }
    if (token.kind != WIRE_INTEGER || token.integer < 0) {
        (void)fail_reader(reader);
        return 0;
    }
    return (uint64_t)token.integer;
}

bool
wire_read_boolean(struct wire_reader *reader)
{
    struct wire_token token;
    return read_kind(reader, WIRE_BOOLEAN, &token) && token.boolean;
}

uint32_t
wire_read_array(struct wire_reader *reader)
{
    struct wire_token token;
    return read_kind(reader, WIRE_ARRAY, &token) ? token.count : 0;
}

uint32_t
wire_read_map(struct wire_reader *reader)
{
    struct wire_token token;
    return read_kind(reader, WIRE_MAP, &token) ? token.count : 0;
}
