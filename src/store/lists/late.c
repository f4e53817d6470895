/* Collects the rows of attribute indexes, and writes them later than other rows. See late.h.
 * Thread: late.h and store/index.h name it for each function. */
#include "late.h"

#include <stdlib.h>

#include "common/assert.h"
#include "common/attributes.h"
#include "machine/machine.h"
#include "machine/match.h"
#include "rows.h"
#include "store_state.h"

void
store_put_indexed(struct store *store, const struct store_indexed *row)
{
    static const uint8_t format = KEY_FORMAT;
    struct key key = key_indexed(row);
    batch_put(&store->late, FAMILY_INDEX, &key, bytes_make(&format, 1));
    store->counters.puts++;
    store->counters.bytes += key.size + 1;
}

void
store_delete_indexed(struct store *store, const struct store_indexed *row)
{
    struct key key = key_indexed(row);
#if !defined(QO_MUTANT_DELETION_DELAYED)
    row_delete(store, &key);
#endif
    batch_delete(&store->late, FAMILY_INDEX, &key); /* Only cancels a delayed put. */
}

/* Calls `change` with each index row of the order. */
static void
change_rows(struct store *store, const struct definition *definition, struct bytes id,
            const struct order_record *record,
            void (*change)(struct store *store, const struct store_indexed *row))
{
    const struct machine_indexes *indexes = definition->indexes;
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_acquire);
    for (uint32_t i = 0; i < count; i++) {
        struct match_values values;
        match_values_read(indexes->items[i].form, record->attributes, indexes->items[i].name,
                          &values);
        for (uint32_t v = 0; v < values.count; v++) {
            const struct store_indexed row = {.machine = definition->machine_number,
                                              .attribute = indexes->items[i].number,
                                              .value = values.of[v],
                                              .created_at = record->created_at,
                                              .id = id};
            change(store, &row);
        }
        match_values_free(&values);
    }
}

void
store_delete_indexes(struct store *store, const struct definition *definition, struct bytes id,
                     const struct order_record *record)
{
    change_rows(store, definition, id, record, store_delete_indexed);
}

bool
late_due(const struct store *store)
{
    return batch_count(&store->late) > 0 && (store->applied.seq + 1) % CENSUS_EVERY == 0;
}

static bool
has_deletions(const struct batch *late)
{
    uint32_t count = batch_count(late), at = 0;
    while (at < count && batch_row(late, at).kind == BATCH_PUT) {
        at++;
    }
    return at < count;
}

void
late_commit(struct store *store, bool counted)
{
#if defined(QO_MUTANT_DELETION_DELAYED)
    counted = counted || store->erases;
#endif
    if (!counted) {
        return;
    }
    struct batch *late = &store->late;
    uint32_t count = batch_count(late);
#if defined(QO_MUTANT_DELETION_DELAYED) || defined(QO_MUTANT_DELETION_REPEATED)
    for (uint32_t i = 0; i < count; i++) {
        struct key key = key_copy(batch_row(late, i).key);
        batch_delete(&store->batch, FAMILY_INDEX, &key);
    }
#endif
    /* The commit sorts all rows. So they are sorted here only to find the cancelled ones. */
    if (has_deletions(late)) {
        batch_sort(late);
    }
    for (uint32_t i = 0; i < count; i++) {
        struct batch_row row = batch_row(late, i);
        bool is_last = i + 1 == count || !bytes_equal(row.key, batch_row(late, i + 1).key);
        if (is_last && row.kind == BATCH_PUT) {
            struct key key = key_copy(row.key);
            batch_put(&store->batch, FAMILY_INDEX, &key, row.value);
        }
    }
    batch_clear(late);
}

/* -- After a restart ----------------------------------------------------------------------- */

/* Returns the events since the view's last census, the periodic count of the orders in each state
 * (census.h). The index rows of these events may not be written yet. */
static struct store_events *
events_since_census(struct store_view *view)
{
    return store_events_begin(view, census_seq(view) + 1, false);
}

static const struct definition *
definition_of(const struct store_view *view, const struct event_record *event)
{
    const struct definition *definition =
        registry_get(view->store->registry, REGISTRY_PUBLISHED, event->definition);
    QO_ASSERT(definition != NULL);
    return definition;
}

static bool
has_indexes(const struct registry *registry)
{
    uint32_t machines = registry_machines_count(registry, REGISTRY_PUBLISHED);
    for (uint32_t i = 0; i < machines; i++) {
        const struct machine_indexes *indexes =
            registry_indexes(registry, REGISTRY_PUBLISHED, (uint16_t)i);
        if (atomic_load_explicit(&indexes->count, memory_order_acquire) > 0) {
            return true;
        }
    }
    return false;
}

void
late_open(struct store *store)
{
    if (!has_indexes(store->registry)) {
        return;
    }
    struct store_view *view = store_view_begin(store);
    struct store_events *events = events_since_census(view);
    struct event_record event;
    struct order_record record;
    struct buf encoded = {0};
    while (view_next_event(events, &event)) {
        const struct definition *definition = definition_of(view, &event);
        if (atomic_load_explicit(&definition->indexes->count, memory_order_acquire) > 0) {
            view_read_order(view, event.id, "has an event", &encoded, &record);
            change_rows(store, definition, event.id, &record, store_put_indexed);
        }
    }
    buf_free(&encoded);
    store_events_end(events);
    store_view_end(view);
}

/* -- Finding rows -------------------------------------------------------------------------- */

int
late_compare(const struct late_place *a, const struct late_place *b)
{
    return a->created_at != b->created_at ? (a->created_at < b->created_at ? -1 : 1)
                                          : bytes_compare(a->id, b->id);
}

static int
compare_late_places(const void *a, const void *b)
{
    return late_compare(a, b);
}

struct late_places
late_find(struct store_view *view, const struct store_indexed *of,
          const struct machine_index *index, struct arena *arena)
{
    struct late_places places = {NULL, 0};
    struct store_events *events = events_since_census(view);
    struct event_record event;
    struct order_record record;
    struct buf found = {0}, encoded = {0};
    while (view_next_event(events, &event)) {
        if (definition_of(view, &event)->machine_number == of->machine &&
            match_finds(index->form, event.attributes, index->name, of->value)) {
            view_read_order(view, event.id, "has an event", &encoded, &record);
            const struct late_place place = {record.created_at, arena_copy(arena, event.id)};
            buf_append(&found, &place, sizeof place);
            places.count++;
        }
    }
    store_events_end(events);
    if (places.count > 0) {
        places.list = arena_alloc(arena, found.size);
        memcpy(places.list, found.data, found.size);
        qsort(places.list, places.count, sizeof places.list[0], compare_late_places);
    }
    buf_free(&found);
    buf_free(&encoded);
    return places;
}
