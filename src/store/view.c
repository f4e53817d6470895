/* See store/store.h. Thread: the one that began the view. */
#include "store/store.h"

#include "common/assert.h"
#include "lists/runs.h"
#include "rows.h"
#include "store_state.h"

struct store_view *
store_view_begin(struct store *store)
{
    struct store_view *view = mem_alloc(sizeof *view);
    view->generation = removal_view_begins(&store->removal);
    view->store = store;
    view->events = NULL;
    view->keep_known = false;
    view->journal = (struct resource_journal_reader){.rows = NULL};
    view->snapshot = rocks_snapshot(store->rocks);
    /* Reads the last applied log position from the snapshot, so that it matches the view's data. */
    row_get_applied(store->rocks, view->snapshot, store->shards, &view->applied);
    return view;
}

void
store_view_end(struct store_view *view)
{
    struct store *store = view->store;
    if (view->events != NULL) {
        rocks_walk_end(view->events);
    }
    resource_journal_reader_end(&view->journal);
    rocks_snapshot_end(store->rocks, view->snapshot);
    if (view->keep_known) {
        keep_free(&view->keep);
    }
    removal_view_ends(&store->removal, view->generation);
    mem_free(view);
}

const struct applied_point *
store_view_applied(const struct store_view *view)
{
    return &view->applied;
}

struct store *
store_view_store(const struct store_view *view)
{
    return view->store;
}

bool
store_view_get_order(struct store_view *view, struct bytes id, struct buf *out)
{
    struct key key = key_order(hash_shard(id, view->store->shards), id);
    return rocks_get(view->store->rocks, view->snapshot, FAMILY_ORDERS, &key, out);
}

bool
view_get_order_cached(struct store_view *view, enum read_cache_use use, struct bytes id,
                      struct buf *out)
{
    struct read_cache *cache = view->store->read_cache;
    const struct read_cache_key key = {id, hash_xxh64(id), view->applied.index, use};
    size_t before = out->size;
    if (read_cache_get(cache, &key, out)) {
        return true;
    }
    if (!store_view_get_order(view, id, out)) {
        return false;
    }
    read_cache_put(cache, &key, bytes_make(out->data + before, out->size - before));
    return true;
}

bool
store_view_get_order_cached(struct store_view *view, struct bytes id, struct buf *out)
{
    return view_get_order_cached(view, READ_CACHE_BY_ID, id, out);
}

bool
store_get_order_if_cached(struct store *store, struct bytes id, struct buf *out)
{
    const struct read_cache_key key = {id, hash_xxh64(id), store->applied.index, READ_CACHE_BY_ID};
    return read_cache_get(store->read_cache, &key, out);
}

bool
view_find_order(struct store_view *view, struct bytes id, const char *referenced, struct buf *bytes,
                struct order_record *record)
{
    buf_clear(bytes);
    bool found = store_view_get_order(view, id, bytes);
    if (found ? !order_record_decode(buf_bytes(bytes), record)
              : !atomic_load(&view->store->removes)) {
        qo_fatal(FATAL_CORRUPT, "store: order '%.*s' %s, but is missing or does not decode",
                 BYTES_FORMAT(id), referenced);
    }
    return found;
}

void
view_read_order(struct store_view *view, struct bytes id, const char *referenced, struct buf *bytes,
                struct order_record *record)
{
    if (!view_find_order(view, id, referenced, bytes, record)) {
        qo_fatal(FATAL_CORRUPT, "store: order '%.*s' %s, but is missing", BYTES_FORMAT(id),
                 referenced);
    }
}

static struct rocks_walk *
walk_events(const struct store_view *view, bool passing)
{
    const struct rocks_range range = {
        .family = FAMILY_EVENTS, .snapshot = view->snapshot, .passing = passing};
    return rocks_walk(view->store->rocks, &range);
}

bool
store_view_get_event(struct store_view *view, uint64_t seq, struct buf *out)
{
    if (view->events == NULL) {
        view->events = walk_events(view, false);
    }
    return seq > 0 && row_find_event(view->events, seq, out);
}

bool
store_view_get_unique(struct store_view *view, uint16_t machine, uint16_t attribute,
                      struct bytes value, struct buf *id_out)
{
    struct key key = key_unique(machine, attribute, value);
    return row_get(view->store->rocks, view->snapshot, FAMILY_INDEX, &key, id_out);
}

/* -- Events in seq order ------------------------------------------------------------------- */

struct store_events {
    struct store_view *view;
    struct rocks_walk *runs;
    struct cursor run; /* The rest of the current run. */
    uint64_t next;     /* The seq of the next event in the run. */
    bool ended;
};

/* Opens the run (a row with several events, see lists/runs.h) at the current position of
 * `events->runs`. `at_row` is false if the position is after the last run. */
static void
run_load(struct store_events *events, bool at_row)
{
    events->ended = !at_row;
    if (events->ended) {
        return;
    }
    struct rocks_row row = rocks_row(events->runs);
    if (!key_event_decode(row.key, &events->next)) {
        qo_fatal(FATAL_CORRUPT, "store: an event's key does not decode");
    }
    events->run = run_open(row.value);
}

struct store_events *
store_events_begin(struct store_view *view, uint64_t from, bool passing)
{
    struct store_events *events = mem_zalloc(sizeof *events);
    events->view = view;
    events->runs = walk_events(view, passing);
    view_seek_event(events, from);
    return events;
}

void
view_seek_event(struct store_events *events, uint64_t from)
{
    struct key first = key_event(from);
    struct bytes passed;
    run_load(events, rocks_seek_back(events->runs, &first) || rocks_seek(events->runs, &first));
    while (!events->ended && events->next < from && run_next_event(&events->run, &passed)) {
        events->next++;
    }
}

bool
store_events_next(struct store_events *events, uint64_t *seq_out, struct bytes *event_out)
{
    while (!events->ended) {
        while (run_next_event(&events->run, event_out)) {
            *seq_out = events->next++;
            QO_ASSERT(*seq_out <= events->view->applied.seq);
            if (event_out->size > 0) { /* Otherwise the event was removed. */
                return true;
            }
        }
        run_load(events, rocks_next(events->runs));
    }
    return false;
}

bool
view_next_event(struct store_events *events, struct event_record *event)
{
    uint64_t seq;
    struct bytes encoded;
    if (!store_events_next(events, &seq, &encoded)) {
        return false;
    }
    if (!event_record_decode(seq, encoded, event)) {
        qo_fatal(FATAL_CORRUPT, "event %llu does not decode", (unsigned long long)seq);
    }
    return true;
}

void
store_events_end(struct store_events *events)
{
    rocks_walk_end(events->runs);
    mem_free(events);
}
