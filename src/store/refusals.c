/* Stores refusals, the records of refused operations, under consecutive numbers. Thread: see each
 * function in store/store.h. */
#include "bounds.h"
#include "common/assert.h"
#include "rows.h"
#include "store_state.h"

void
store_put_refusal(struct store *store, uint64_t number, struct bytes refusal)
{
    QO_PRE(number > 0); /* store_last_refusal() returns 0 if there are no refusals. */
    struct key key = key_refusal(number);
    row_put_value(store, FAMILY_INDEX, &key, refusal);
    if (number > REFUSALS_MAX) {
        key = key_refusal(number - REFUSALS_MAX);
        row_delete(store, &key);
    }
}

/* Finds the newest refusal with a number below `before`. A refusal that was erased (rocks/clean.c)
 * keeps its row, with an empty value. Such refusals are skipped unless `out` is NULL. */
static bool
find_refusal(struct store *store, const struct rocks_snapshot *snapshot, uint64_t before,
             uint64_t *number_out, struct buf *out)
{
    QO_PRE(before > 0);
    const struct key first = key_refusal(0);
    const struct rocks_range range = {
        .family = FAMILY_INDEX, .snapshot = snapshot, .begin = &first};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    bool found = false, more = true;
    while (!found && more) {
        struct key key = key_refusal(before - 1);
        more = rocks_seek_back(rows, &key);
        if (more) {
            struct rocks_row row = rocks_row(rows);
            before = *number_out = get_be64(row.key.data + 1);
            if (row.value.size < 1 || row.value.data[0] != KEY_FORMAT) {
                qo_fatal(FATAL_CORRUPT, "store: refusal %llu does not decode",
                         (unsigned long long)*number_out);
            }
            found = out == NULL || row.value.size > 1;
            if (out != NULL) {
                buf_append(out, row.value.data + 1, row.value.size - 1);
            }
        }
    }
    rocks_walk_end(rows);
    return found;
}

uint64_t
store_last_refusal(struct store *store)
{
    uint64_t number = 0;
    (void)find_refusal(store, NULL, UINT64_MAX, &number, NULL);
    return number;
}

void
store_each_refusal(struct store *store, store_refusal_fn *each, void *context)
{
    struct key first = key_refusal(0), end = key_refusal(UINT64_MAX);
    const struct rocks_range range = {.family = FAMILY_INDEX, .end = &end};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    for (bool more = rocks_seek(rows, &first); more; more = rocks_next(rows)) {
        struct rocks_row row = rocks_row(rows);
        if (row.value.size > 1) {
            each(context, get_be64(row.key.data + 1),
                 bytes_make(row.value.data + 1, row.value.size - 1));
        }
    }
    rocks_walk_end(rows);
}

bool
store_view_get_refusal(struct store_view *view, uint64_t before, uint64_t *number_out,
                       struct buf *out)
{
    return before > 0 && find_refusal(view->store, view->snapshot, before, number_out, out);
}
