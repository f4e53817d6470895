/* Stores audit records by number: see store/principals.h. Thread: the header names it for each
 * function. */
#include "bounds.h"
#include "common/assert.h"
#include "rows.h"
#include "store/principals.h"
#include "store_state.h"

void
store_put_audit(struct store *store, uint64_t number, struct bytes record)
{
    QO_PRE(number > 0); /* store_last_audit() returns 0 if there are no records. */
    struct key key = key_audit(number);
    row_put_value(store, FAMILY_INDEX, &key, record);
    if (number > AUDIT_MAX) {
        key = key_audit(number - AUDIT_MAX);
        row_delete(store, &key);
    }
}

/* If a row was found and is an audit record, appends the record to `out` and returns true. */
static bool
read_record(struct rocks_walk *rows, bool found, uint64_t *number_out, struct buf *out)
{
    struct key key = key_audit(0);
    if (!found || rocks_row(rows).key.size != key.size ||
        rocks_row(rows).key.data[0] != key.bytes[0]) {
        return false;
    }
    struct rocks_row row = rocks_row(rows);
    *number_out = get_be64(row.key.data + 1);
    if (row.value.size < 1 || row.value.data[0] != KEY_FORMAT) {
        qo_fatal(FATAL_CORRUPT, "store: audit record %llu does not decode",
                 (unsigned long long)*number_out);
    }
    buf_append(out, row.value.data + 1, row.value.size - 1);
    return true;
}

uint64_t
store_last_audit(struct store *store)
{
    uint64_t number = 0;
    struct buf record = {0};
    struct key last = key_audit(UINT64_MAX);
    const struct rocks_range range = {.family = FAMILY_INDEX};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    (void)read_record(rows, rocks_seek_back(rows, &last), &number, &record);
    rocks_walk_end(rows);
    buf_free(&record);
    return number;
}

bool
store_view_get_audit(struct store_view *view, uint64_t from, uint64_t *number_out, struct buf *out)
{
    struct key first = key_audit(from);
    const struct rocks_range range = {.family = FAMILY_INDEX, .snapshot = view->snapshot};
    struct rocks_walk *rows = rocks_walk(view->store->rocks, &range);
    bool found = read_record(rows, rocks_seek(rows, &first), number_out, out);
    rocks_walk_end(rows);
    return found;
}
