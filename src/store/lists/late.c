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

static void
add_row(struct batch *batch, enum batch_kind kind, const struct key *key)
{
    static const uint8_t format = KEY_FORMAT;
    if (kind == BATCH_PUT) {
        batch_put(batch, FAMILY_INDEX, key, bytes_make(&format, 1));
    } else {
        batch_delete(batch, FAMILY_INDEX, key);
    }
}

static void
collect_row(struct store *store, enum batch_kind kind, const struct key *key)
{
#if !defined(QO_MUTANT_DELETION_DELAYED)
    if (kind == BATCH_DELETE) {
        add_row(&store->batch, kind, key);
    }
#endif
    add_row(&store->late, kind, key); /* A deletion only cancels a delayed put. */
}

static void
change_row(struct store *store, enum batch_kind kind, const struct store_indexed *row)
{
    struct key key = key_indexed(row);
    if (batch_bytes(&store->late) < LATE_BYTES_MAX) {
        collect_row(store, kind, &key);
    } else {
        overflow_add(&store->overflow, kind, &key);
    }
    store->counters.puts += kind == BATCH_PUT;
    store->counters.deletes += kind == BATCH_DELETE;
    store->counters.bytes += key.size + (kind == BATCH_PUT);
}

void
store_put_indexed(struct store *store, const struct store_indexed *row)
{
    change_row(store, BATCH_PUT, row);
}

void
store_delete_indexed(struct store *store, const struct store_indexed *row)
{
    change_row(store, BATCH_DELETE, row);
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
        match_values_read(indexes->items[i].form, record->attributes,
                          index_name_in(&indexes->items[i], record->attributes), &values);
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
    /* The number of events in the next commit is not known. An entry on the loop has fewer than
     * EVENTS_AHEAD, and rows of QUICK_BYTES take about as long as such an entry. */
    enum { EVENTS_AHEAD = 128, QUICK_BYTES = 32 * 1024 };
    size_t bytes = batch_bytes(&store->late);
    bool may_write = store->late_commits + 1 >= LATE_COMMITS_MAX ||
                     store->late_event_bytes + QUICK_BYTES >= LATE_EVENT_BYTES ||
                     census_due(store, store->applied.seq + EVENTS_AHEAD);
    return bytes >= LATE_BYTES - LATE_BYTES / 8 || (bytes > QUICK_BYTES && may_write) ||
           (bytes > 0 && (store->applied.seq + 1) % CENSUS_EVERY == 0);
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

/* Moves the collected rows into the open batch. */
static void
move_to_batch(struct store *store)
{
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
    store->late_commits = 0;
    store->late_event_bytes = 0;
}

void
late_commit(struct store *store, uint64_t seq)
{
    struct overflow *overflow = &store->overflow;
    /* Readers bring the census up to date from later events, but the removal of old orders creates
     * no event. So this batch needs a census, and with it all new rows, however many there are. */
    while (store->keep_put && overflow->puts > 0) {
        struct key key;
        enum batch_kind kind = overflow_take(overflow, &key);
        collect_row(store, kind, &key);
    }
    if (overflow->deletions > 0) {
        repair_put_overflow(store, true);
    }
    store->late_commits++;
    bool due =
        store->keep_put || census_due(store, seq) || batch_bytes(&store->late) >= LATE_BYTES ||
        store->late_event_bytes >= LATE_EVENT_BYTES || store->late_commits >= LATE_COMMITS_MAX;
    if (due && overflow->puts == 0) {
        move_to_batch(store);
        census_put(store, seq);
    }
#if defined(QO_MUTANT_DELETION_DELAYED)
    if (store->erases) {
        move_to_batch(store);
    }
#endif
}

static void
write_batch(struct store *store)
{
    batch_sort(&store->batch);
    rocks_write(store->rocks, &store->batch);
}

void
late_write_all(struct store *store, uint64_t seq)
{
    bool deletes = store->overflow.deletions > 0;
    move_to_batch(store);
    while (!overflow_empty(&store->overflow)) {
        struct key key;
        enum batch_kind kind = overflow_take(&store->overflow, &key);
        add_row(&store->batch, kind, &key);
        if (batch_bytes(&store->batch) >= LATE_BYTES) {
            write_batch(store);
        }
    }
    if (deletes) {
        repair_put_overflow(store, false);
    }
    census_put(store, seq);
    write_batch(store);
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

static void
restore_event_bytes(struct store *store)
{
    struct store_view *view = store_view_begin(store);
    struct store_events *events = events_since_census(view);
    struct bytes event;
    uint64_t seq;
    while (store->late_event_bytes < LATE_EVENT_BYTES && store_events_next(events, &seq, &event)) {
        store->late_event_bytes += event.size;
    }
    store_events_end(events);
    store_view_end(view);
}

bool
late_open(struct store *store)
{
    if (registry_machines_count(store->registry, REGISTRY_PUBLISHED) > 0) {
        restore_event_bytes(store);
    }
    if (!has_indexes(store->registry)) {
        return false;
    }
    bool has_written = false;
    struct store_view *view = store_view_begin(store);
    struct store_events *events = events_since_census(view);
    struct event_record event;
    struct order_record record;
    struct buf encoded = {0};
    while (view_next_event(events, &event)) {
        const struct definition *definition = definition_of(view, &event);
        if (atomic_load_explicit(&definition->indexes->count, memory_order_acquire) > 0) {
            view_read_order(view, event.id, "has an event", &encoded, &record);
            if (record.seq == event.seq) { /* Once for each order. */
                change_rows(store, definition, event.id, &record, store_put_indexed);
            }
        }
        if (batch_bytes(&store->late) >= LATE_BYTES) {
            move_to_batch(store);
            write_batch(store);
            has_written = true;
        }
    }
    buf_free(&encoded);
    store_events_end(events);
    store_view_end(view);
    return has_written || !overflow_empty(&store->overflow);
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
            match_finds(index->form, event.attributes, index_name_in(index, event.attributes),
                        of->value)) {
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
