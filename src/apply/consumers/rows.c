/* Reads and writes rows of consumers while an entry is executed: see consumers.h. Thread: state. */
#include "common/assert.h"
#include "consumers/consumers.h"
#include "cost.h"

static struct bytes
key_bytes(const struct consumer_key *key)
{
    return bytes_make(key->bytes, key->size);
}

struct bytes
consumer_row_get(struct apply *apply, const struct consumer_key *key)
{
    struct bytes value;
    if (!overlay_get(&apply->consumer_rows, key_bytes(key), &value)) {
        buf_clear(&apply->encoded);
        value = store_get_consumer_row(apply->store, key, &apply->encoded)
                    ? arena_copy(&apply->scratch, buf_bytes(&apply->encoded))
                    : BYTES_NONE;
    }
    cost_add(apply, COST_ROW + value.size);
    return value;
}

/* Adds the row to the overlay, an in-memory map of written rows, so that later reads during the
 * same log entry see it. Also adds it to the hash with which members compare their states
 * (digest.c). */
static void
note_written(struct apply *apply, const struct consumer_key *key, struct bytes value)
{
    struct bytes earlier, copy = arena_copy(&apply->scratch, key_bytes(key));
    if (!overlay_get(&apply->consumer_rows, copy, &earlier)) {
        struct consumer_written *written = arena_alloc(&apply->scratch, sizeof *written);
        *written = (struct consumer_written){apply->consumer_written, copy};
        apply->consumer_written = written;
    }
    cost_add(apply, COST_ROW + COST_ATTRIBUTE_BYTE * value.size);
    overlay_put(&apply->consumer_rows, copy, value);
    apply->consumer_digest = (apply->consumer_digest << 7 | apply->consumer_digest >> 57) ^
                             hash_xxh64(copy) ^ (value.data == NULL ? 0 : hash_xxh64(value));
}

void
consumer_row_put(struct apply *apply, const struct consumer_key *key, struct bytes value)
{
    QO_PRE(value.data != NULL);
    value = arena_copy(&apply->scratch, value);
    note_written(apply, key, value);
    store_put_consumer_row(apply->store, key, value);
}

void
consumer_row_delete(struct apply *apply, const struct consumer_key *key)
{
    note_written(apply, key, BYTES_NONE);
    store_delete_consumer_row(apply->store, key);
}

static void
list_row(struct apply *apply, struct consumer_listed ***end, struct bytes key, struct bytes value)
{
    struct consumer_listed *row = arena_alloc(&apply->scratch, sizeof *row);
    *row = (struct consumer_listed){NULL, arena_copy(&apply->scratch, key),
                                    arena_copy(&apply->scratch, value)};
    cost_add(apply, COST_ROW + value.size);
    **end = row;
    *end = &row->next;
}

/* Lists the rows whose keys begin with `prefix`: first the stored rows that the current log entry
 * has not changed, then the rows that it has written. */
struct consumer_listed *
consumer_rows_list(struct apply *apply, const struct consumer_key *prefix)
{
    struct consumer_listed *first = NULL, **end = &first;
    struct bytes key, value, newer;
    struct consumer_key whole = *prefix;
    struct consumer_rows *rows = store_consumer_rows_begin(apply->store, NULL, prefix, NULL);
    while (store_consumer_rows_next(rows, &key, &value)) {
        QO_ASSERT(prefix->size + key.size <= sizeof whole.bytes);
        memcpy(whole.bytes + prefix->size, key.data, key.size);
        whole.size = prefix->size + (uint32_t)key.size;
        if (!overlay_get(&apply->consumer_rows, key_bytes(&whole), &newer)) {
            list_row(apply, &end, key, value);
        }
    }
    store_consumer_rows_end(rows);
    for (const struct consumer_written *written = apply->consumer_written; written != NULL;
         written = written->next) {
        if (written->key.size >= prefix->size &&
            memcmp(written->key.data, prefix->bytes, prefix->size) == 0 &&
            overlay_get(&apply->consumer_rows, written->key, &value) && value.data != NULL) {
            list_row(apply, &end,
                     bytes_make(written->key.data + prefix->size, written->key.size - prefix->size),
                     value);
        }
    }
    return first;
}
