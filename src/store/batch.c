/* See batch.h. Thread: one at a time. */
#include "batch.h"

#include <stdlib.h>

#include "common/assert.h"

struct row {
    uint64_t prefix; /* The first eight bytes of the key, which decide most comparisons. */
    uint16_t family, kind;
    uint32_t place; /* Number of rows that were added before this one. */
    /* Position in `bytes`: the key, followed by the value. */
    uint32_t key_at, key_size, value_size;
};

static uint64_t
prefix_of(const struct key *key)
{
    uint8_t bytes[8] = {0};
    memcpy(bytes, key->bytes, key->size < sizeof bytes ? key->size : sizeof bytes);
    return get_be64(bytes);
}

static void
add_batch_row(struct batch *batch, enum batch_kind kind, enum family family, const struct key *key,
              struct bytes value)
{
    struct row row = {
        .prefix = prefix_of(key),
        .family = (uint16_t)family,
        .kind = (uint16_t)kind,
        .place = batch_count(batch),
        .key_at = (uint32_t)batch->bytes.size,
        .key_size = key->size,
        .value_size = (uint32_t)value.size,
    };
    buf_append(&batch->bytes, key->bytes, key->size);
    buf_append(&batch->bytes, value.data, value.size);
    QO_ASSERT(batch->bytes.size <= UINT32_MAX);
    buf_append(&batch->rows, &row, sizeof row);
}

void
batch_put(struct batch *batch, enum family family, const struct key *key, struct bytes value)
{
    add_batch_row(batch, BATCH_PUT, family, key, value);
}

void
batch_put_number(struct batch *batch, const struct key *key, uint64_t number)
{
    uint8_t value[1 + 8] = {KEY_FORMAT};
    put_le64(value + 1, number);
    batch_put(batch, FAMILY_META, key, bytes_make(value, sizeof value));
}

void
batch_delete(struct batch *batch, enum family family, const struct key *key)
{
    add_batch_row(batch, BATCH_DELETE, family, key, BYTES_NONE);
}

/* The bytes of the batch that is being sorted, for compare_batch_rows(): qsort() passes no context
 * to it. */
static _Thread_local const uint8_t *sorted_bytes;

static int
compare_batch_rows(const void *a, const void *b)
{
    const struct row *left = a, *right = b;
    if (left->family != right->family) {
        return left->family < right->family ? -1 : 1;
    }
    if (left->prefix != right->prefix) {
        return left->prefix < right->prefix ? -1 : 1;
    }
    int order = bytes_compare(bytes_make(sorted_bytes + left->key_at, left->key_size),
                              bytes_make(sorted_bytes + right->key_at, right->key_size));
    if (order != 0) {
        return order;
    }
    return left->place < right->place ? -1 : 1;
}

void
batch_sort(struct batch *batch)
{
    uint32_t count = batch_count(batch);
    union {
        uint8_t *bytes;
        struct row *rows;
    } all = {.bytes = batch->rows.data};
    /* Moves the rows of the column family `orders` to the front, in the sequence in which they were
     * added. Only the other rows are sorted. */
    uint32_t orders = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (all.rows[i].family == FAMILY_ORDERS) {
            struct row other = all.rows[orders];
            all.rows[orders++] = all.rows[i];
            all.rows[i] = other;
        }
    }
    sorted_bytes = batch->bytes.data;
    if (count - orders > 1) {
        qsort(all.rows + orders, count - orders, sizeof(struct row), compare_batch_rows);
    }
}

uint32_t
batch_count(const struct batch *batch)
{
    return (uint32_t)(batch->rows.size / sizeof(struct row));
}

size_t
batch_bytes(const struct batch *batch)
{
    return batch->rows.size + batch->bytes.size;
}

struct batch_row
batch_row(const struct batch *batch, uint32_t number)
{
    struct row row;
    QO_PRE(number < batch_count(batch));
    memcpy(&row, batch->rows.data + number * sizeof row, sizeof row);
    const uint8_t *key = batch->bytes.data + row.key_at;
    return (struct batch_row){
        .kind = (enum batch_kind)row.kind,
        .family = (enum family)row.family,
        .key = bytes_make(key, row.key_size),
        .value = bytes_make(key + row.key_size, row.value_size),
    };
}

void
batch_clear(struct batch *batch)
{
    buf_clear(&batch->rows);
    buf_clear(&batch->bytes);
}

void
batch_free(struct batch *batch)
{
    buf_free(&batch->rows);
    buf_free(&batch->bytes);
}
