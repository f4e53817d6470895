/* Reads the resources of a view, from their rows and from the journal (journal.h). See
 * store/resource.h. Thread: the one that began the view. */
#include <stdlib.h>

#include "common/assert.h"
#include "journal.h"
#include "rows.h"
#include "store/resource.h"
#include "store_state.h"

bool
store_view_get_resource(struct store_view *view, uint16_t kind, struct bytes name, struct buf *out)
{
    const struct key key = key_resource(kind, name);
    const struct bytes wanted = bytes_make(key.bytes, key.size);
    size_t size_before = out->size, at = 0;
    struct resource_change item;
    enum resource_place place =
        resource_table_read(&view->store->journal.table, wanted, view->applied.index, out);
    if (place == RESOURCE_IN_TABLE) {
        return out->size > size_before;
    }
    while (place == RESOURCE_UNKNOWN && resource_journal_next(view, &at, &item)) {
        if (bytes_equal(item.key, wanted)) {
            buf_append(out, item.record.data, item.record.size);
            return item.record.size > 0;
        }
    }
    return row_get(view->store->rocks, view->snapshot, FAMILY_INDEX, &key, out);
}

struct store_resources {
    struct rocks_walk *rows;
    bool at_row; /* The iterator `rows` is at a row. */
    bool passed; /* This row was returned, or the journal has replaced it. */
    /* The journal's items in the range, sorted by key. Among equal keys, the newest comes first. */
    struct resource_change *items;
    size_t items_count, items_taken;
};

static int
compare_journal_items(const void *left, const void *right)
{
    const struct resource_change *a = left, *b = right;
    int order = bytes_compare(a->key, b->key);
    return order != 0 ? order : (a->key.data > b->key.data) - (a->key.data < b->key.data);
}

/* Reports whether `key` has the same kind as `after`, and a higher name. */
static bool
is_later_of_kind(struct bytes key, const struct key *after)
{
    return memcmp(key.data, after->bytes, KEY_RESOURCE_NAME) == 0 &&
           bytes_compare(key, bytes_make(after->bytes, after->size)) > 0;
}

static void
collect_journal_items(struct store_resources *resources, struct store_view *view,
                      const struct key *after)
{
    struct resource_change item;
    size_t count = 0;
    for (size_t at = 0; resource_journal_next(view, &at, &item);) {
        count++;
    }
    if (count == 0) {
        return;
    }
    /* The whole journal is in memory now, so its items stay valid. */
    resources->items = mem_alloc(count * sizeof item);
    for (size_t at = 0; resource_journal_next(view, &at, &item);) {
        if (is_later_of_kind(item.key, after)) {
            resources->items[resources->items_count++] = item;
        }
    }
    qsort(resources->items, resources->items_count, sizeof item, compare_journal_items);
}

struct store_resources *
store_resources_begin(struct store_view *view, uint16_t kind, struct bytes after)
{
    struct store_resources *resources = mem_zalloc(sizeof *resources);
    struct key first = key_resource(kind, after),
               end = key_resource((uint16_t)(kind + 1), BYTES_NONE);
    const struct rocks_range range = {
        .family = FAMILY_INDEX, .snapshot = view->snapshot, .end = &end};
    resources->rows = rocks_walk(view->store->rocks, &range);
    resources->at_row = rocks_seek(resources->rows, &first);
    resources->passed = resources->at_row && bytes_equal(rocks_row(resources->rows).key,
                                                         bytes_make(first.bytes, first.size));
    collect_journal_items(resources, view, &first);
    return resources;
}

static struct resource_change
take_resource_row(struct store_resources *resources)
{
    struct rocks_row row = rocks_row(resources->rows);
    if (row.value.size < 2 || row.value.data[0] != KEY_FORMAT) {
        qo_fatal(FATAL_CORRUPT, "store: the row of a resource does not decode");
    }
    resources->passed = true;
    return (struct resource_change){row.key, bytes_make(row.value.data + 1, row.value.size - 1)};
}

/* Returns the next item, and skips the older items of its resource. */
static struct resource_change
take_journal_item(struct store_resources *resources)
{
    const struct resource_change item = resources->items[resources->items_taken];
    while (resources->items_taken < resources->items_count &&
           bytes_equal(resources->items[resources->items_taken].key, item.key)) {
        resources->items_taken++;
    }
    return item;
}

/* Finds the newest record of the next resource, which is empty if the journal has deleted it.
 * Returns false at the end. */
static bool
next_resource(struct store_resources *resources, struct resource_change *item_out)
{
    /* The previous call did not advance the iterator, so that its results stayed valid. */
    if (resources->passed) {
        resources->at_row = rocks_next(resources->rows);
        resources->passed = false;
    }
    if (resources->items_taken == resources->items_count) {
        if (resources->at_row) {
            *item_out = take_resource_row(resources);
        }
        return resources->at_row;
    }
    int order = resources->at_row ? bytes_compare(rocks_row(resources->rows).key,
                                                  resources->items[resources->items_taken].key)
                                  : 1;
    resources->passed = order == 0;
    *item_out = order < 0 ? take_resource_row(resources) : take_journal_item(resources);
    return true;
}

bool
store_resources_next(struct store_resources *resources, struct bytes *name_out,
                     struct bytes *record_out)
{
    struct resource_change item;
    do {
        if (!next_resource(resources, &item)) {
            return false;
        }
    } while (item.record.size == 0);
    if (!key_resource_decode(item.key, name_out)) {
        qo_fatal(FATAL_CORRUPT, "store: the key of a resource does not decode");
    }
    *record_out = item.record;
    return true;
}

void
store_resources_end(struct store_resources *resources)
{
    rocks_walk_end(resources->rows);
    mem_free(resources->items);
    mem_free(resources);
}
