/* See overflow.h. Thread: state. */
#include "overflow.h"

#include "common/assert.h"

static_assert(KEY_MAX <= UINT8_MAX, "the size of a key fits in a byte");

/* Returns the number of equal bytes at the end of two keys. */
static uint32_t
shared_suffix(const struct key *a, const struct key *b)
{
    uint32_t size = 0;
    while (size < a->size && size < b->size &&
           a->bytes[a->size - size - 1] == b->bytes[b->size - size - 1]) {
        size++;
    }
    return size;
}

void
overflow_add(struct overflow *overflow, enum batch_kind kind, const struct key *key)
{
    QO_PRE(kind == BATCH_PUT || kind == BATCH_DELETE);
    uint32_t shared = shared_suffix(key, &overflow->last_added);
    buf_put_u8(&overflow->rows, (uint8_t)kind);
    buf_put_u8(&overflow->rows, (uint8_t)shared);
    buf_put_bytes8(&overflow->rows, bytes_make(key->bytes, key->size - shared));
    overflow->last_added = *key;
    overflow->puts += kind == BATCH_PUT;
    overflow->deletions += kind == BATCH_DELETE;
}

enum batch_kind
overflow_take(struct overflow *overflow, struct key *key_out)
{
    QO_PRE(!overflow_empty(overflow));
    const struct key *last = &overflow->last_taken;
    struct cursor cursor = cursor_of(
        bytes_make(overflow->rows.data + overflow->taken, overflow->rows.size - overflow->taken));
    enum batch_kind kind = (enum batch_kind)cursor_u8(&cursor);
    uint32_t shared = cursor_u8(&cursor);
    struct bytes rest = cursor_bytes8(&cursor);
    QO_ASSERT(!cursor.failed && shared <= last->size && rest.size + shared <= KEY_MAX);
    memcpy(key_out->bytes, rest.data, rest.size);
    memcpy(key_out->bytes + rest.size, last->bytes + last->size - shared, shared);
    key_out->size = (uint32_t)rest.size + shared;
    overflow->last_taken = *key_out;
    overflow->taken = (size_t)(cursor.at - overflow->rows.data);
    overflow->puts -= kind == BATCH_PUT;
    overflow->deletions -= kind == BATCH_DELETE;
    if (cursor_done(&cursor)) {
        buf_free(&overflow->rows);
        *overflow = (struct overflow){.taken = 0};
    }
    return kind;
}
