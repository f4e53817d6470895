/* See journal.h and store/resource.h. Thread: the headers name it for each function. */
#include "journal.h"

#include "common/assert.h"
#include "common/level.h"
#include "common/thread.h"
#include "rows.h"
#include "store/resource.h"
#include "store_state.h"

/* -- Reading rows -------------------------------------------------------------------------- */

/* Returns a walk at the newest row, or NULL if there is no journal. */
static struct rocks_walk *
walk_journal(struct rocks *rocks, const struct rocks_snapshot *snapshot)
{
    const struct key first = key_journal(UINT64_MAX), end = key_behind_prefix(&first, 1);
    const struct rocks_range range = {.family = FAMILY_INDEX, .snapshot = snapshot, .end = &end};
    struct rocks_walk *rows = rocks_walk(rocks, &range);
    if (!rocks_seek(rows, &first)) {
        rocks_walk_end(rows);
        return NULL;
    }
    return rows;
}

static _Noreturn void
end_for_journal(void)
{
    qo_fatal(FATAL_CORRUPT, "store: the journal of resources does not decode");
}

static struct bytes
journal_row_items(struct rocks_row row)
{
    if (row.value.size < 1 || row.value.data[0] != KEY_FORMAT) {
        end_for_journal();
    }
    return bytes_make(row.value.data + 1, row.value.size - 1);
}

static struct resource_change
read_journal_item(struct cursor *items)
{
    struct resource_change item;
    item.key = cursor_bytes8(items);
    item.record = cursor_bytes16(items);
    if (items->failed || item.key.size < KEY_RESOURCE_NAME || item.key.size > KEY_MAX) {
        end_for_journal();
    }
    return item;
}

/* Appends the items of the view's next row to `reader->items`, or completes the reader. */
static void
read_journal_row(struct store_view *view, struct resource_journal_reader *reader)
{
    bool at_row;
    if (reader->rows == NULL) {
        reader->rows = walk_journal(view->store->rocks, view->snapshot);
        at_row = reader->rows != NULL;
    } else {
        at_row = rocks_next(reader->rows);
    }
    struct bytes items = at_row ? journal_row_items(rocks_row(reader->rows)) : BYTES_NONE;
    buf_append(&reader->items, items.data, items.size);
    reader->is_complete = items.size == 0;
}

bool
resource_journal_next(struct store_view *view, size_t *at, struct resource_change *item_out)
{
    struct resource_journal_reader *reader = &view->journal;
    if (*at == reader->items.size && !reader->is_complete) {
        read_journal_row(view, reader);
    }
    if (*at == reader->items.size) {
        return false;
    }
    struct cursor items = cursor_of(bytes_make(reader->items.data + *at, reader->items.size - *at));
    *item_out = read_journal_item(&items);
    *at = (size_t)(items.at - reader->items.data);
    return true;
}

void
resource_journal_reader_end(struct resource_journal_reader *reader)
{
    if (reader->rows != NULL) {
        rocks_walk_end(reader->rows);
    }
    buf_free(&reader->items);
}

/* -- Opening ------------------------------------------------------------------------------- */

static uint32_t *
bytes_of_row(struct resource_journal *journal, uint64_t number)
{
    return &journal->row_bytes[number % (JOURNAL_ROWS_MAX + 1)];
}

/* Adds the items of a row to the table, except for resources that a newer row has added. */
static void
load_journal_items(struct store *store, uint64_t number, struct bytes encoded)
{
    struct resource_table *table = &store->journal.table;
#if defined(QO_MUTANT_JOURNAL_IGNORED)
    encoded = BYTES_NONE; /* After a restart, each resource is as of the last merge. */
#endif
    struct cursor items = cursor_of(encoded);
    while (!cursor_done(&items)) {
        struct resource_change item = read_journal_item(&items);
        if (resource_table_find(table, item.key) == NULL) {
            struct cached_resource *resource =
                resource_table_put(table, item.key, item.record, store->applied.index);
            resource->journal_row = number;
            resource_table_mark_dirty(table, resource);
        }
    }
}

void
resource_journal_open(struct store *store)
{
    struct resource_journal *journal = &store->journal;
    resource_table_open(&journal->table, store->applied.index);
    struct rocks_walk *rows = walk_journal(store->rocks, NULL);
    if (rows == NULL) {
        return;
    }
    struct bytes items;
    do {
        uint64_t number = 0;
        bool is_newest = !resource_journal_exists(journal);
        if (!key_journal_decode(rocks_row(rows).key, &number) ||
            (!is_newest &&
             (number != journal->oldest - 1 || journal->next - number > JOURNAL_ROWS_MAX))) {
            end_for_journal();
        }
        journal->next = is_newest ? number + 1 : journal->next;
        journal->oldest = number;
        items = journal_row_items(rocks_row(rows));
        journal->bytes += items.size;
        *bytes_of_row(journal, number) = (uint32_t)items.size;
        load_journal_items(store, number, items);
    } while (items.size > 0 && rocks_next(rows));
    rocks_walk_end(rows);
}

void
resource_journal_close(struct store *store)
{
    resource_table_close(&store->journal.table);
}

/* -- The state thread ---------------------------------------------------------------------- */

static void
change_resource(struct store *store, uint16_t kind, struct bytes name, struct bytes record)
{
    QO_PRE(thread_is(THREAD_STATE));
    struct resource_table *table = &store->journal.table;
    struct key key = key_resource(kind, name);
    /* The next commit may have a higher index, but no view has one in between. */
    struct cached_resource *resource = resource_table_put(table, bytes_make(key.bytes, key.size),
                                                          record, store->applied.index + 1);
    resource->journal_row = store->journal.next;
    resource_table_mark_dirty(table, resource);
    if (!resource->is_changed) {
        resource->is_changed = true;
        resource->next_changed = table->changed;
        table->changed = resource;
    }
}

void
store_put_resource(struct store *store, uint16_t kind, struct bytes name, struct bytes record)
{
    QO_PRE(record.size > 0);
    change_resource(store, kind, name, record);
}

void
store_delete_resource(struct store *store, uint16_t kind, struct bytes name)
{
    change_resource(store, kind, name, BYTES_NONE);
}

bool
store_get_resource(struct store *store, uint16_t kind, struct bytes name, struct buf *out)
{
    struct resource_table *table = &store->journal.table;
    struct key key = key_resource(kind, name);
    const struct cached_resource *resource =
        resource_table_find(table, bytes_make(key.bytes, key.size));
    if (resource != NULL) {
        buf_append(out, resource->record, resource->record_size);
        return resource->record_size > 0;
    }
    size_t from = out->size;
    bool found = row_get(store->rocks, NULL, FAMILY_INDEX, &key, out);
    struct bytes record = found ? bytes_make(out->data + from, out->size - from) : BYTES_NONE;
    (void)resource_table_put(table, bytes_make(key.bytes, key.size), record, store->applied.index);
    return found;
}

bool
store_knows_resource(struct store *store, uint16_t kind, struct bytes name)
{
    struct resource_table *table = &store->journal.table;
    const struct key key = key_resource(kind, name);
    const struct bytes bytes = bytes_make(key.bytes, key.size);
    if (resource_table_find(table, bytes) != NULL) {
        return true;
    }
    if (!rocks_lacks(store->rocks, FAMILY_INDEX, &key)) {
        return false;
    }
    (void)resource_table_put(table, bytes, BYTES_NONE, store->applied.index);
    return true;
}

/* Encodes the changes since the last commit as a row of the journal, and clears their list. */
static void
take_changes(struct resource_table *table, struct buf *row)
{
    buf_clear(row);
    buf_put_u8(row, KEY_FORMAT);
    for (; table->changed != NULL; table->changed = table->changed->next_changed) {
        table->changed->is_changed = false;
        buf_put_bytes8(row, cached_key(table->changed));
        buf_put_bytes16(row, cached_record(table->changed));
    }
}

static void
write_resource_row(void *store, const struct cached_resource *resource)
{
    struct key key = key_copy(cached_key(resource));
    if (resource->record_size == 0) {
        row_delete(store, &key);
    } else {
        row_put_value(store, FAMILY_INDEX, &key, cached_record(resource));
    }
}

/* Merges the rows below the number `end`. The last of them stays, without items. */
static void
merge_rows(struct store *store, uint64_t end, uint64_t index)
{
    struct resource_journal *journal = &store->journal;
    resource_table_merge(&journal->table, end, index, write_resource_row, store);
    for (uint64_t number = journal->oldest; number < end; number++) {
        struct key key = key_journal(number);
        journal->bytes -= *bytes_of_row(journal, number);
        *bytes_of_row(journal, number) = 0;
        if (number < end - 1) {
            row_delete(store, &key);
        } else {
            row_put_value(store, FAMILY_INDEX, &key, BYTES_NONE);
        }
    }
    journal->oldest = end - 1;
}

/* Merges the journal and the changes of the open batch. */
static void
merge_all(struct store *store, uint64_t index)
{
    struct resource_journal *journal = &store->journal;
    if (journal->bytes == 0) {
        resource_table_merge(&journal->table, UINT64_MAX, index, write_resource_row, store);
    } else {
        merge_rows(store, ++journal->next, index);
    }
}

static bool
is_journal_full(const struct resource_journal *journal)
{
    return journal->bytes > JOURNAL_BYTES_MAX ||
           journal->next - journal->oldest > JOURNAL_ROWS_MAX ||
           journal->table.dirty_count > JOURNAL_RESOURCES_MAX;
}

static void
append_row(struct store *store, struct bytes row, uint64_t index)
{
    struct resource_journal *journal = &store->journal;
    struct key key = key_journal(journal->next);
    row_put(store, FAMILY_INDEX, &key, row);
    *bytes_of_row(journal, journal->next++) = (uint32_t)row.size - 1;
    journal->bytes += row.size - 1;
    while (is_journal_full(journal)) {
        /* The oldest row is usually the one without items. */
        uint64_t end =
            journal->oldest + 2 + (journal->next - journal->oldest) / JOURNAL_MERGE_PARTS;
        merge_rows(store, end < journal->next ? end : journal->next, index);
    }
}

/* Reports whether the commit must merge everything, instead of adding a row of this size. */
static bool
must_merge_all(const struct store *store, const struct applied_point *applied, size_t size)
{
#if !defined(QO_MUTANT_JOURNAL_OUTLIVES_ERASURE)
    if (store->erases || store->removes_more) {
        return true;
    }
#else
    (void)store;
#endif
    return applied->level < FEATURE_RESOURCE_JOURNAL || size > JOURNAL_BYTES_MAX;
}

void
resource_journal_commit(struct store *store, const struct applied_point *applied)
{
    struct resource_journal *journal = &store->journal;
    if (journal->table.dirty != NULL) {
        bool has_changes = journal->table.changed != NULL;
        take_changes(&journal->table, &store->scratch);
        if (must_merge_all(store, applied, store->scratch.size)) {
            merge_all(store, applied->index);
        } else if (has_changes) {
            append_row(store, buf_bytes(&store->scratch), applied->index);
        }
    }
    resource_table_trim(&journal->table);
}
