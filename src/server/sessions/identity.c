/* See identity.h. Thread: loop.
 *
 * The encoding of an identity in front of a forwarded message (bytes8 has a one-byte length):
 *   identity  IDENTITY_MARK:u8 flags:u8 (1 root, 2 token) name:bytes8 [SHA-256, if flag 2 is set]
 */
#include "sessions/identity.h"

#include <stdio.h>

#include "apply/entry.h"
#include "common/assert.h"

enum { FLAG_ROOT = 1, FLAG_TOKEN = 2 };

struct identity *
identity_new(struct bytes name, const struct sha256 *token)
{
    struct identity *identity = mem_zalloc(sizeof *identity);
    QO_PRE(name.size >= 1 && name.size < sizeof identity->name);
    identity->users = 1;
    memcpy(identity->name, name.data, name.size);
    identity->has_token = token != NULL;
    if (token != NULL) {
        identity->token = *token;
    }
    return identity;
}

struct identity *
identity_new_root(void)
{
    struct identity *identity = identity_new(bytes_text(ACCESS_ROOT), NULL);
    identity->is_root = true;
    return identity;
}

struct identity *
identity_share(struct identity *identity)
{
    if (identity != NULL) {
        identity->users++;
    }
    return identity;
}

void
identity_release(struct identity *identity)
{
    if (identity != NULL && --identity->users == 0) {
        mem_free(identity);
    }
}

void
identity_put(struct buf *out, const struct identity *identity)
{
    buf_put_u8(out, IDENTITY_MARK);
    buf_put_u8(out, (uint8_t)((identity->is_root ? FLAG_ROOT : 0) |
                              (identity->has_token ? FLAG_TOKEN : 0)));
    buf_put_bytes8(out, bytes_text(identity->name));
    if (identity->has_token) {
        buf_append(out, identity->token.bytes, sizeof identity->token.bytes);
    }
}

struct identity *
identity_take(struct bytes *message)
{
    struct cursor cursor = cursor_of(*message);
    struct sha256 token;
    if (message->size == 0 || cursor_u8(&cursor) != IDENTITY_MARK) {
        return NULL;
    }
    uint8_t flags = cursor_u8(&cursor);
    struct bytes name = cursor_bytes8(&cursor);
    bool has_token = (flags & FLAG_TOKEN) != 0;
    struct bytes hash = has_token ? cursor_bytes(&cursor, sizeof token.bytes) : BYTES_NONE;
    if (cursor.failed || name.size < 1 || name.size > QO_NAME_MAX) {
        /* No member of this release sends such a malformed identity. The message stays unchanged,
         * so the caller will fail to decode it and reject it. */
        return NULL;
    }
    if (hash.data != NULL) {
        memcpy(token.bytes, hash.data, sizeof token.bytes);
    }
    *message = bytes_make(cursor.at, (size_t)(cursor.end - cursor.at));
    struct identity *identity = identity_new(name, has_token ? &token : NULL);
    identity->is_root = (flags & FLAG_ROOT) != 0;
    return identity;
}
