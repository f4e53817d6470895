/* Reads and writes the rows in which consumers keep their state. See store/consumer.h.
 * Thread: depends on the function, as stated in that header. */
#include "common/assert.h"
#include "rows.h"
#include "store/consumer.h"
#include "store_state.h"

void
store_put_consumer_row(struct store *store, const struct consumer_key *key, struct bytes value)
{
    struct key row = key_consumer(key);
    row_put_value(store, FAMILY_INDEX, &row, value);
    activity_note_consumer_row(store, key);
}

void
store_delete_consumer_row(struct store *store, const struct consumer_key *key)
{
    struct key row = key_consumer(key);
    row_delete(store, &row);
    activity_note_consumer_row(store, key);
}

bool
store_get_consumer_row(struct store *store, const struct consumer_key *key, struct buf *out)
{
    struct key row = key_consumer(key);
    return row_get(store->rocks, NULL, FAMILY_INDEX, &row, out);
}

bool
store_view_get_consumer_row(struct store_view *view, const struct consumer_key *key,
                            struct buf *out)
{
    struct key row = key_consumer(key);
    return row_get(view->store->rocks, view->snapshot, FAMILY_INDEX, &row, out);
}

struct consumer_rows {
    struct rocks_walk *walk;
    size_t prefix_size; /* The length of the prefix that is cut off each returned key. */
    bool at_row;        /* The iterator `walk` is at a row. */
    bool given;         /* The caller already has this row. */
};

struct consumer_rows *
store_consumer_rows_begin(struct store *store, struct store_view *view,
                          const struct consumer_key *prefix, const struct consumer_key *from)
{
    struct consumer_rows *rows = mem_zalloc(sizeof *rows);
    struct key all = key_consumer(prefix), first = from == NULL ? all : key_consumer(from);
    struct key end = key_behind_prefix(&all, all.size);
    const struct rocks_range range = {
        .family = FAMILY_INDEX, .snapshot = view == NULL ? NULL : view->snapshot, .end = &end};
    rows->walk = rocks_walk(store->rocks, &range);
    rows->prefix_size = all.size;
    rows->at_row = rocks_seek(rows->walk, &first);
    return rows;
}

bool
store_consumer_rows_next(struct consumer_rows *rows, struct bytes *key_out, struct bytes *value_out)
{
    /* The previous call did not advance the iterator, because the row that it returned had to stay
     * valid until now. */
    if (rows->given) {
        rows->at_row = rocks_next(rows->walk);
    }
    rows->given = rows->at_row;
    if (!rows->at_row) {
        return false;
    }
    struct rocks_row row = rocks_row(rows->walk);
    if (row.value.size < 1 || row.value.data[0] != KEY_FORMAT) {
        qo_fatal(FATAL_CORRUPT, "store: the row of a consumer does not decode");
    }
    *key_out = bytes_make(row.key.data + rows->prefix_size, row.key.size - rows->prefix_size);
    *value_out = bytes_make(row.value.data + 1, row.value.size - 1);
    return true;
}

void
store_consumer_rows_end(struct consumer_rows *rows)
{
    rocks_walk_end(rows->walk);
    mem_free(rows);
}
