/* See apply/take.h. Thread: any; pure. */
#include "apply/take.h"

#include "common/limits.h"

void
take_item_put(struct buf *list, const struct take_item *item)
{
    buf_put_u8(list, (uint8_t)item->kind);
    buf_put_bytes8(list, item->name);
    buf_put_le64(list, item->number);
    if (item->kind == TAKE_UNLESS_FREE) {
        buf_put_le16(list, item->resource_kind);
    }
}

bool
take_item_next(struct cursor *list, struct take_item *item_out)
{
    uint8_t kind = cursor_u8(list);
    if (kind < TAKE_ORDER || kind > TAKE_UNLESS_FREE) {
        return false;
    }
    item_out->kind = kind;
    item_out->name = cursor_bytes8(list);
    item_out->number = cursor_le64(list);
    item_out->resource_kind = kind == TAKE_UNLESS_FREE ? cursor_le16(list) : 0;
    static_assert(QO_RESOURCE_NAME_MAX == QO_ID_MAX, "one check serves both kinds of names");
    return !list->failed && item_out->name.size >= 1 && item_out->name.size <= QO_ID_MAX;
}

bool
take_items_valid(struct bytes list)
{
    struct cursor cursor = cursor_of(list);
    struct take_item item;
    for (uint32_t count = 0; !cursor_done(&cursor); count++) {
        if (count == QO_TAKE_MAX + TAKE_GUARDS_MAX || !take_item_next(&cursor, &item)) {
            return false;
        }
    }
    return true;
}
