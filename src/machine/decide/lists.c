/* See lists.h. Thread: any; pure. */
#include "lists.h"

#include "common/assert.h"
#include "wire/writer.h"

struct list_items
list_items_begin(struct bytes list)
{
    struct list_items items = {.reader = wire_reader_of(list)};
    if (list.data != NULL) {
        items.left = wire_read_array(&items.reader);
        QO_ASSERT(!items.reader.failed);
    }
    return items;
}

bool
list_items_next(struct list_items *items)
{
    if (items->left == 0) {
        return false;
    }
    struct wire_reader start = items->reader;
    struct wire_token token;
    bool read = wire_next(&start, &token) && wire_skip(&items->reader, &items->encoded);
    QO_ASSERT(read);
    items->text = token.kind == WIRE_STR ? token.bytes : BYTES_NONE;
    items->left--;
    return true;
}

static bool
is_text(const struct list_items *items, struct bytes text)
{
    return items->text.data != NULL && bytes_equal(items->text, text);
}

bool
list_has_text(struct bytes list, struct bytes text)
{
    struct list_items items = list_items_begin(list);
    while (list_items_next(&items)) {
        if (is_text(&items, text)) {
            return true;
        }
    }
    return false;
}

/* Returns the list of `count` encoded items, and frees `items`. */
static struct bytes
finish_list(struct buf *items, uint32_t count, struct arena *arena)
{
    struct buf list = {0};
    wire_put_array(&list, count);
    if (count > 0) {
        buf_append(&list, items->data, items->size);
    }
    struct bytes copy = arena_copy(arena, buf_bytes(&list));
    buf_free(&list);
    buf_free(items);
    return copy;
}

struct bytes
list_append_text(struct bytes list, struct bytes text, struct arena *arena)
{
    struct list_items items = list_items_begin(list);
    uint32_t count = items.left + 1;
    struct buf kept = {0};
    while (list_items_next(&items)) {
        buf_append(&kept, items.encoded.data, items.encoded.size);
    }
    wire_put_text(&kept, text);
    return finish_list(&kept, count, arena);
}

struct bytes
list_remove_text(struct bytes list, struct bytes text, struct arena *arena)
{
    struct list_items items = list_items_begin(list);
    uint32_t count = 0;
    struct buf kept = {0};
    while (list_items_next(&items)) {
        if (!is_text(&items, text)) {
            buf_append(&kept, items.encoded.data, items.encoded.size);
            count++;
        }
    }
    return finish_list(&kept, count, arena);
}
