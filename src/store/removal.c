/* After retention has removed old events, they are still in RocksDB's files. This code deletes them
 * from there. removal.h explains when events become *droppable*, and how open views of the store
 * are counted in two generations. Thread: any; removal.h describes the locks. */
#include "removal.h"

#include "bounds.h"
#include "common/assert.h"
#include "lists/runs.h"
#include "rows.h"
#include "store_state.h"

static_assert((int)ROCKS_CHANGED_MAX >= (int)RUN_BYTES, "a run with several events fits");

/* -- Which events may be dropped ----------------------------------------------------------- */

static void
publish_droppable(struct removal *removal, const struct store_keep *keep)
{
    uint64_t highest = 0;
    for (uint32_t i = 0; i < keep->machines_count; i++) {
        uint64_t droppable = atomic_load(&removal->droppable[i]); /* See keep_lower_first(). */
        droppable = keep->first[i] > droppable ? keep->first[i] : droppable;
        atomic_store(&removal->droppable[i], droppable);
        highest = droppable > highest ? droppable : highest;
    }
    atomic_store(&removal->highest, highest);
}

static void
read_cleaned(struct store *store, uint32_t machines)
{
    for (uint32_t i = 0; i < machines; i++) {
        struct key key = key_cleaned((uint16_t)i);
        uint64_t cleaned = row_get_number(store->rocks, NULL, &key);
        uint64_t droppable =
            atomic_load(&store->removal.droppable[i]); /* See keep_lower_first(). */
        store->removal.cleaned[i] = cleaned < droppable ? cleaned : droppable;
    }
}

void
removal_put_time(struct store *store, int64_t at)
{
    struct key key = key_meta(META_REMOVED);
    struct batch batch = {0};
    batch_put_number(&batch, &key, (uint64_t)at);
    rocks_write(store->rocks, &batch);
    batch_free(&batch);
}

static void
read_time(struct store *store)
{
    struct key key = key_meta(META_REMOVED);
    int64_t at = (int64_t)row_get_number(store->rocks, NULL, &key);
    atomic_store(&store->removed.later, at);
    atomic_store(&store->removed.since, at);
}

void
removal_open(struct store *store)
{
    struct store_keep keep;
    int failed = pthread_mutex_init(&store->removal.lock, NULL) +
                 pthread_mutex_init(&store->removal.cleaning, NULL);
    QO_ASSERT(failed == 0);
    store_get_keep(store, &keep); /* At the start, all rows are on disk, and no view is open. */
    keep_publish(store, &keep);
    publish_droppable(&store->removal, &keep);
    read_cleaned(store, keep.machines_count);
    read_time(store);
    keep_free(&keep);
}

void
removal_close(struct store *store)
{
    pthread_mutex_destroy(&store->removal.lock);
    pthread_mutex_destroy(&store->removal.cleaning);
    keep_free(&store->removal.awaited);
}

uint32_t
removal_view_begins(struct removal *removal)
{
    uint32_t generation = atomic_load(&removal->generation) & 1;
    atomic_fetch_add(&removal->views[generation], 1);
    return generation;
}

void
removal_view_ends(struct removal *removal, uint32_t generation)
{
    uint32_t before = atomic_fetch_sub(&removal->views[generation], 1);
    QO_POST(before > 0);
}

static bool
removes_more(const struct removal *removal, const struct store_keep *keep)
{
    bool more = false;
    for (uint32_t i = 0; i < keep->machines_count; i++) {
        more = more || keep->first[i] > atomic_load(&removal->droppable[i]);
    }
    return more;
}

/* Makes removed events droppable when the removal is on disk and all earlier views have ended
 * (removal.h). removal_view_begins() reads the current generation before it counts the view. If the
 * generation changes in between, the view is counted in the earlier generation. So the count of the
 * earlier generation can still rise. There are only two counters, which are used in turn. So this
 * function begins a new generation only if the count of the earlier one is 0. */
static void
advance_droppable(struct store *store)
{
    struct removal *removal = &store->removal;
    pthread_mutex_lock(&removal->lock);
    uint32_t current = atomic_load(&removal->generation) & 1;
    if (!removal->is_awaited && atomic_load(&store->removes) &&
        atomic_load(&removal->views[1 - current]) == 0) {
        keep_free(&removal->awaited);
        keep_get_durable(store, &removal->awaited);
        removal->is_awaited = removes_more(removal, &removal->awaited);
        current = removal->is_awaited ? 1 - current : current;
        atomic_store(&removal->generation, current);
    }
    if (removal->is_awaited && atomic_load(&removal->views[1 - current]) == 0) {
        publish_droppable(removal, &removal->awaited);
        removal->is_awaited = false;
    }
    pthread_mutex_unlock(&removal->lock);
}

/* -- The filter ---------------------------------------------------------------------------- */

static bool
is_droppable(const struct store *store, uint64_t seq, struct bytes event)
{
    const struct definition *definition =
        registry_get(store->registry, REGISTRY_PUBLISHED, event_record_definition(event));
#if defined(QO_MUTANT_DROPPED_BEFORE_DURABLE)
    return definition != NULL && seq < store_first_kept(store, definition->machine_number);
#endif
    return definition != NULL &&
           seq < atomic_load(&store->removal.droppable[definition->machine_number]);
}

enum rocks_verdict
removal_filter(void *context, struct bytes key, struct bytes value, struct rocks_changed *changed)
{
    const struct store *store = context;
    uint64_t seq, highest = atomic_load(&store->removal.highest);
#if defined(QO_MUTANT_DROPPED_BEFORE_DURABLE)
    highest = store_first_kept(store, UINT16_MAX);
#endif
    if (highest == 0 || !key_event_decode(key, &seq) || seq >= highest) {
        return ROCKS_KEEP;
    }
    struct cursor run = run_open(value);
    struct bytes event;
    uint32_t kept = 0, dropped = 0;
    size_t size = 0;
    changed->bytes[size++] = value.data[0];
    while (run_next_event(&run, &event)) {
        bool drops = event.size > 0 && is_droppable(store, seq, event);
        dropped += drops;
        kept += event.size > 0 && !drops;
        seq++;
        size_t left = drops ? 0 : event.size;
        /* A run is a row with one or more events. The filtered run can be too large for `changed`
         * only if it has a single event, or if none of its events is dropped. Such a run is kept or
         * dropped as a whole, so `changed` is not used. */
        if (size + 4 + left <= sizeof changed->bytes) {
            put_le32(changed->bytes + size, (uint32_t)left);
            memcpy(changed->bytes + size + 4, event.data, left);
        }
        size += 4 + left;
    }
    if (kept == 0) {
        return ROCKS_DROP;
    }
    QO_ASSERT(QO_IMPLIES(dropped > 0, size <= sizeof changed->bytes));
    changed->size = size;
    return dropped > 0 ? ROCKS_CHANGE : ROCKS_KEEP;
}

/* -- Cleaning ------------------------------------------------------------------------------ */

/* Records that the events from `from` up to `end`, exclusive, were compacted. Advances `cleaned` of
 * every machine whose next events to clean are in this range. */
static void
note_cleaned(struct store *store, uint64_t from, uint64_t end, const uint64_t *droppable)
{
    struct removal *removal = &store->removal;
    struct batch batch = {0};
    for (uint32_t i = 0; i < QO_DEFINITIONS_MAX; i++) {
        uint64_t to = droppable[i] < end ? droppable[i] : end;
        if (removal->cleaned[i] >= from && removal->cleaned[i] < to) {
            struct key key = key_cleaned((uint16_t)i);
            removal->cleaned[i] = to;
            batch_put_number(&batch, &key, to);
        }
    }
    if (batch_count(&batch) > 0) {
        rocks_write(store->rocks, &batch);
    }
    batch_free(&batch);
}

enum progress { PROGRESS_DONE, PROGRESS_MADE, PROGRESS_FAILED };

/* Compacts one file at a time. Otherwise RocksDB would join two small files with erasures, and all
 * files between them, into one compaction, which might not fit on the disk. */
static bool
compact_events(struct store *store, struct key from, const struct key *end,
               removal_has_room *has_room, void *context)
{
    for (bool is_last = false; !is_last;) {
        const struct key next = rocks_step_end(store->rocks, FAMILY_EVENTS, &from);
        is_last = next.size == 0 || bytes_compare(bytes_make(next.bytes, next.size),
                                                  bytes_make(end->bytes, end->size)) >= 0;
        /* RocksDB includes the end of a range, and would also rewrite the next step's file. */
        const struct key last = is_last ? *end : key_before(&next);
        if (!has_room(context, &from, end) ||
            !rocks_compact(store->rocks, FAMILY_EVENTS, &from, &last)) {
            return false;
        }
        from = next;
    }
    return true;
}

/* Each machine has a range of seqs whose events are droppable but not compacted yet. This function
 * picks the longest range, and compacts up to CLEAN_EVENTS seqs at its start. It skips a range with
 * fewer than CLEAN_EVENTS seqs, unless `all` is set. */
static enum progress
clean_some(struct store *store, bool all, removal_has_room *has_room, void *context)
{
    struct removal *removal = &store->removal;
    if (atomic_load(&removal->highest) == 0) {
        return PROGRESS_DONE;
    }
    uint64_t *droppable = mem_alloc(QO_DEFINITIONS_MAX * sizeof droppable[0]);
    uint64_t from = UINT64_MAX, end = 0, most = 0;
    for (uint32_t i = 0; i < QO_DEFINITIONS_MAX; i++) {
        droppable[i] = atomic_load(&removal->droppable[i]);
        uint64_t waiting = droppable[i] - removal->cleaned[i];
        if (waiting > most) {
            most = waiting;
            from = removal->cleaned[i];
            end = waiting < CLEAN_EVENTS ? droppable[i] : from + CLEAN_EVENTS;
        }
    }
    enum progress progress = PROGRESS_DONE;
    if (most >= CLEAN_EVENTS || (all && most > 0)) {
        /* The run with event `from` may begin earlier. */
        struct key first = key_event(from > RUN_EVENTS_MAX ? from - RUN_EVENTS_MAX : 0);
        struct key behind = key_event(end);
        progress = PROGRESS_FAILED;
        if (compact_events(store, first, &behind, has_room, context)) {
            note_cleaned(store, from, end, droppable);
            progress = PROGRESS_MADE;
        }
    }
    mem_free(droppable);
    return progress;
}

static bool
is_not_paused(void *context, const struct key *first, const struct key *end)
{
    const struct removal *removal = context;
    (void)first, (void)end;
    return !atomic_load(&removal->waits);
}

bool
store_clean_events(struct store *store, bool all)
{
    advance_droppable(store);
    if (pthread_mutex_trylock(&store->removal.cleaning) != 0) {
        return false;
    }
    bool done = clean_some(store, all, is_not_paused, &store->removal) == PROGRESS_DONE;
    pthread_mutex_unlock(&store->removal.cleaning);
    return done;
}

bool
removal_may_drop(struct store *store, const struct store_keep *keep)
{
    advance_droppable(store); /* Completes an earlier removal that waited for views to end. */
    advance_droppable(store);
    bool may = true;
    for (uint32_t i = 0; i < keep->machines_count; i++) {
        may = may && atomic_load(&store->removal.droppable[i]) >= keep->first[i];
    }
    return may;
}

bool
removal_clean(struct store *store, removal_has_room *has_room, void *context)
{
    enum progress progress = PROGRESS_MADE;
    pthread_mutex_lock(&store->removal.cleaning);
    while (progress == PROGRESS_MADE) {
        progress = clean_some(store, true, has_room, context);
    }
    pthread_mutex_unlock(&store->removal.cleaning);
    return progress == PROGRESS_DONE;
}
