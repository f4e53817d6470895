/* See token.h. Thread: any; pure.
 *
 * msgpack-c's parser is a template: a header that is customised with macros. Normally it parses a
 * whole object and passes each part to one of the macros below. Here it parses only one token,
 * which is a scalar or the head of an array or map. After a scalar, the parser stops by itself.
 * After a head, the macro stops it. So no tree is built, and the parser's stack, which would limit
 * the nesting, stays empty. */
#include "token.h"

#define MSGPACK_EMBED_STACK_SIZE 1
#include <msgpack/unpack.h> /* For the results MSGPACK_UNPACK_... */
#include <msgpack/unpack_define.h>

enum { STOPPED_AT_CONTAINER = -100 };

/* The callbacks of the template. `token` is the output. `object` is not used, but the template
 * requires a value. If a callback returns 0, the parser continues; a negative result stops it. */
/* NOLINTBEGIN(readability-identifier-naming) */
#define PUT(token, kind_of, member, value)                                                         \
    (*(token))->kind = (kind_of), (*(token))->member = (value)
#define TAKE(token, kind, member, value, object) (PUT(token, kind, member, value), *(object) = 0)
#define take_nil(token, object) TAKE(token, WIRE_NIL, boolean, false, object)
#define take_true(token, object) TAKE(token, WIRE_BOOLEAN, boolean, true, object)
#define take_false(token, object) TAKE(token, WIRE_BOOLEAN, boolean, false, object)
#define take_int8(token, value, object) TAKE(token, WIRE_INTEGER, integer, value, object)
#define take_int16 take_int8
#define take_int32 take_int8
#define take_int64 take_int8
#define take_uint8 take_int8
#define take_uint16 take_int8
#define take_uint32 take_int8
#define take_uint64(token, value, object)                                                          \
    TAKE(token, (value) > INT64_MAX ? WIRE_UNSIGNED : WIRE_INTEGER, natural, value, object)
#define take_double(token, value, object) TAKE(token, WIRE_FLOAT, number, value, object)
#define take_float take_double
/* For some empty strings, the template passes NULL in `at`. In struct bytes, NULL means nil. So an
 * empty string gets the address `start`, which is never NULL. */
#define take_str(token, start, at, size, object)                                                   \
    TAKE(token, WIRE_STR, bytes, bytes_make((size) == 0 ? (start) : (at), size), object)
#define take_bin(token, start, at, size, object)                                                   \
    TAKE(token, WIRE_BIN, bytes, bytes_make((size) == 0 ? (start) : (at), size), object)
/* `size` is the size of the extension's data plus one byte for its type, so it overflows to 0 if
 * the data has 2^32-1 bytes. token_parse() then returns TOKEN_CUT_OFF with a huge size. */
#define take_ext(token, start, at, size, object)                                                   \
    ((size) == 0 ? MSGPACK_UNPACK_NOMEM_ERROR                                                      \
                 : TAKE(token, WIRE_EXTENSION, bytes, BYTES_NONE, object))
#define take_array(token, size, object) (PUT(token, WIRE_ARRAY, count, size), STOPPED_AT_CONTAINER)
#define take_map(token, size, object) (PUT(token, WIRE_MAP, count, size), STOPPED_AT_CONTAINER)
#define take_root(token) 0
#define take_array_item(token, array, item) 0
#define take_map_item(token, map, key, value) 0

#define msgpack_unpack_struct(name) struct token##name
#define msgpack_unpack_func(type, name) static inline type token##name
#define msgpack_unpack_callback(name) take##name
#define msgpack_unpack_object char
#define msgpack_unpack_user struct wire_token *
#include <msgpack/unpack_template.h>
/* NOLINTEND(readability-identifier-naming) */

enum token_end
token_parse(struct bytes bytes, struct wire_token *token_out, uint64_t *size_out)
{
    struct token_context context;
    size_t size = 0;
    token_init(&context);
    context.user = token_out;
    int result = token_execute(&context, (const char *)bytes.data, bytes.size, &size);
    switch (result) {
    /* The token is incomplete. The parser has consumed `size` bytes, and needs `trail` bytes after
     * them. */
    case MSGPACK_UNPACK_CONTINUE:
        *size_out = (uint64_t)size + context.trail;
        return TOKEN_CUT_OFF;
    case MSGPACK_UNPACK_NOMEM_ERROR:
        *size_out = UINT32_MAX;
        return TOKEN_CUT_OFF;
    case MSGPACK_UNPACK_PARSE_ERROR:
        return TOKEN_WRONG;
    case STOPPED_AT_CONTAINER: /* `size` is the offset of the last byte of the head. */
        size++;
        break;
    }
    *size_out = size;
    return TOKEN_WHOLE;
}
