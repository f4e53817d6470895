/* See store/members.h. Thread: the state thread, or any thread before the state thread starts. */
#include "store/members.h"

#include "batch.h"
#include "common/assert.h"
#include "rows.h"
#include "store_state.h"

/* The value of row META_MEMBERS, in which bytes16 is a string preceded by its 16-bit length:
 *   format:u8 last_id:le32 count:le32 { id:le32 address:bytes16 }*. */
void
store_put_members(struct store *store, const struct store_members *members)
{
    QO_PRE(members->count <= QO_MEMBERS_MAX);
    struct key key = key_meta(META_MEMBERS);
    struct buf *value = &store->scratch;
    buf_clear(value);
    buf_put_u8(value, KEY_FORMAT);
    buf_put_le32(value, members->last_id);
    buf_put_le32(value, members->count);
    for (uint32_t i = 0; i < members->count; i++) {
        buf_put_le32(value, members->moved[i].id);
        buf_put_bytes16(value, bytes_text(members->moved[i].address));
    }
    row_put(store, FAMILY_META, &key, buf_bytes(value));
}

static bool
read_place(struct cursor *cursor, struct store_place *place)
{
    place->id = cursor_le32(cursor);
    struct bytes address = cursor_bytes16(cursor);
    if (cursor->failed || address.size > QO_ADDRESS_MAX) {
        return false;
    }
    memcpy(place->address, address.data, address.size);
    place->address[address.size] = '\0';
    return true;
}

void
store_get_members(struct store *store, struct store_members *members)
{
    struct key key = key_meta(META_MEMBERS);
    struct buf value = {0};
    *members = (struct store_members){0};
    if (row_get(store->rocks, NULL, FAMILY_META, &key, &value)) {
        struct cursor cursor = cursor_of(buf_bytes(&value));
        members->last_id = cursor_le32(&cursor);
        members->count = cursor_le32(&cursor);
        bool right = !cursor.failed && members->count <= QO_MEMBERS_MAX;
        for (uint32_t i = 0; right && i < members->count; i++) {
            right = read_place(&cursor, &members->moved[i]);
        }
        if (!right || !cursor_done(&cursor)) {
            qo_fatal(FATAL_CORRUPT, "store %s: its members do not decode", store->directory);
        }
    }
    buf_free(&value);
}
