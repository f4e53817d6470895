/* See store/clean.h. The simulator does not check whether files still contain erased data, so it
 * does not use this file. Thread: each function of the header names its own. */
#include "store/clean.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "checkpoint.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/log.h"
#include "machine/machine.h"
#include "rocks_private.h"
#include "rows.h"
#include "store/forget.h"
#include "store_state.h"

enum {
    /* If the seqs of two events differ by at most this, one compaction covers both. A file has
     * about 300,000 events. */
    EVENTS_APART = 65536,
    /* An upper bound for the number of events in a run. A run is one row that stores several events
     * (lists/runs.h). */
    RUN_EVENTS_MAX = 256,
};

/* -- What is unclean ----------------------------------------------------------------------- */

int64_t
store_unclean_since(const struct store *store)
{
    int64_t erased = atomic_load(&store->erased.since),
            removed = atomic_load(&store->removed.since);
    return erased == 0 || (removed != 0 && removed < erased) ? removed : erased;
}

bool
store_erased_since_clean(const struct store *store)
{
    return atomic_load(&store->erased.later) != 0 || atomic_load(&store->removed.later) != 0;
}

/* Returns the seq up to which the files are clean (row 'E' of the family `meta`). Each order.forget
 * adds an event `@forget`. If the seq of that event is not above the result, the erased data is no
 * longer in any file. */
static uint64_t
read_clean_seq(const struct store_view *view)
{
    struct key key = key_meta(META_CLEAN);
    return row_get_number(view->store->rocks, view->snapshot, &key);
}

/* Calls `each` for all orders that were forgotten since the last cleaning. */
static void
walk_unclean(struct store_view *view,
             void (*each)(void *context, struct store_view *view, struct bytes id,
                          const struct store_forgotten *forgotten),
             void *context)
{
    uint64_t clean_seq = read_clean_seq(view);
    struct store_forgets *rows = store_forgets_begin(view, STORE_FORGOTTEN, BYTES_NONE);
    struct store_forgotten forgotten;
    struct bytes id;
    while (store_forgets_next(rows, &id)) {
        if (store_view_get_forgotten(view, id, &forgotten) && forgotten.seq > clean_seq) {
            each(context, view, id, &forgotten);
        }
    }
    store_forgets_end(rows);
}

static void
keep_oldest(void *context, struct store_view *view, struct bytes id,
            const struct store_forgotten *forgotten)
{
    int64_t *oldest = context;
    (void)view;
    (void)id;
    *oldest = *oldest == 0 || forgotten->at < *oldest ? forgotten->at : *oldest;
}

void
store_find_unclean(struct store *store)
{
    struct store_view *view = store_view_begin(store);
    int64_t oldest = 0;
    walk_unclean(view, keep_oldest, &oldest);
    store_view_end(view);
    if (oldest != 0) {
        atomic_store(&store->erased.since, oldest);
    }
}

/* -- Rewriting files ----------------------------------------------------------------------- */

/* Rows whose old versions may still be in files. */
struct unclean {
    struct buf seqs;                   /* uint64_t: the seqs of events. */
    bool machines[QO_DEFINITIONS_MAX]; /* Set for each machine that has one of the events. */
    uint64_t orders;                   /* The number of forgotten orders. */
};

static void
add_unclean(void *context, struct store_view *view, struct bytes id,
            const struct store_forgotten *forgotten)
{
    struct unclean *unclean = context;
    struct buf bytes = {0};
    struct event_record event = {.prev = forgotten->seq};
    (void)id;
    unclean->orders++;
    /* Visits the events of the order, from the last to the first. If the order was removed after it
     * was forgotten, its events are missing, and the loop ends. If its id was then reused for a new
     * order that was forgotten too, the loop visits the events of the new order. */
    for (uint64_t seq = event.prev; seq != 0; seq = event.prev) {
        buf_clear(&bytes);
        if (!store_view_get_event(view, seq, &bytes) || bytes.size == 0 ||
            !event_record_decode(seq, buf_bytes(&bytes), &event)) {
            break;
        }
        buf_append(&unclean->seqs, &seq, sizeof seq);
        unclean->machines[registry_get(view->store->registry, REGISTRY_PUBLISHED, event.definition)
                              ->machine_number] = true;
    }
    buf_free(&bytes);
}

static int
compare_seqs(const void *left, const void *right)
{
    uint64_t a, b;
    memcpy(&a, left, sizeof a);
    memcpy(&b, right, sizeof b);
    return (a > b) - (a < b);
}

static void
compact_events(struct store *store, struct unclean *unclean)
{
    size_t count = unclean->seqs.size / sizeof(uint64_t);
    uint64_t first = 0, last = 0;
    qsort(unclean->seqs.data, count, sizeof(uint64_t), compare_seqs);
    for (size_t i = 0; i <= count; i++) {
        uint64_t seq = UINT64_MAX;
        if (i < count) {
            memcpy(&seq, unclean->seqs.data + i * sizeof seq, sizeof seq);
        }
        if (first != 0 && seq - last > EVENTS_APART) {
            struct key from = key_event(first > RUN_EVENTS_MAX ? first - RUN_EVENTS_MAX : 0);
            struct key end = key_event(last + 1);
            rocks_compact(store->rocks, FAMILY_EVENTS, &from, &end);
            first = 0;
        }
        first = first == 0 ? seq : first;
        last = seq;
    }
}

static void
compact_prefix(struct store *store, const struct key *prefix)
{
    struct key end = key_behind_prefix(prefix, prefix->size);
    rocks_compact(store->rocks, FAMILY_INDEX, prefix, &end);
}

/* Compacts the rows that contained erased values: indexes, unique values and refusals, which are
 * the rejected operations that order.refusals returns. */
static void
compact_indexes(struct store *store, const struct unclean *unclean)
{
    uint32_t definitions = registry_count(store->registry, REGISTRY_PUBLISHED);
    struct key refusals = key_refusal(0);
    refusals.size = 1;
    compact_prefix(store, &refusals);
    for (uint32_t i = 0; i < definitions; i++) {
        const struct definition *definition = registry_get(store->registry, REGISTRY_PUBLISHED, i);
        uint16_t attributes = machine_attribute_count(definition->machine);
        for (uint16_t n = 0; n < attributes; n++) {
            uint16_t number = definition->attribute_numbers[n];
            if (unclean->machines[definition->machine_number] && number != RECORD_NONE &&
                machine_attribute_personal(definition->machine, n)) {
                struct key indexed = key_values('V', definition->machine_number, number);
                struct key unique = key_values('U', definition->machine_number, number);
                compact_prefix(store, &indexed);
                compact_prefix(store, &unique);
            }
        }
    }
}

/* Erases the refusals of forgotten and removed orders. The value of a refusal begins with at:le64
 * id:bytes8 (apply/refusals.c). The rows are emptied instead of deleted, so that their numbers are
 * not used again: after a restart, the next refusal gets the number of the newest row plus one. If
 * the state thread deletes an old row while this function runs, the function may write the row
 * again, without content. */
static void
erase_refusals(struct store *store, struct store_view *view, store_judge_refusal *is_of_removed)
{
    struct key first = key_refusal(0), end = key_refusal(UINT64_MAX);
    const struct rocks_range range = {
        .family = FAMILY_INDEX, .snapshot = view->snapshot, .end = &end};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    struct store_forgotten forgotten;
    struct batch batch = {0};
    for (bool more = rocks_seek(rows, &first); more; more = rocks_next(rows)) {
        struct rocks_row row = rocks_row(rows);
        uint64_t number = get_be64(row.key.data + 1);
        struct bytes encoded = bytes_make(row.value.data + 1, row.value.size - 1);
        struct cursor cursor = cursor_of(encoded);
        (void)cursor_le64(&cursor);
        struct bytes id = cursor_bytes8(&cursor);
        if (id.size > 0 &&
            ((store_view_get_forgotten(view, id, &forgotten) && number <= forgotten.refusals) ||
             is_of_removed(view, encoded))) {
            static const uint8_t empty = KEY_FORMAT;
            struct key key = key_refusal(number);
            batch_put(&batch, FAMILY_INDEX, &key, bytes_make(&empty, 1));
        }
    }
    rocks_walk_end(rows);
    if (batch_count(&batch) > 0) {
        rocks_write(store->rocks, &batch);
    }
    batch_free(&batch);
}

/* Reports whether a snapshot is still open that was taken at or before the Unix time `second`. A
 * compaction would keep the old rows that such a snapshot can see. */
static bool
has_snapshot_from(const struct store *store, int64_t second)
{
    uint64_t oldest = 0;
    (void)rocksdb_property_int(store->rocks->db, "rocksdb.oldest-snapshot-time", &oldest);
    return oldest != 0 && (int64_t)oldest <= second;
}

/* Reports whether removed events may be deleted from the files, see removal_may_drop(). If
 * the removal is not durable yet, flushes the store first. */
static bool
may_drop_removed(struct store *store)
{
    if (removal_may_drop(store, &store->clean_keep)) {
        return true;
    }
    checkpoint_flush(store);
    return removal_may_drop(store, &store->clean_keep);
}

/* Rewrites the files that may contain forgotten orders and, if `removes` is set, removed ones. */
static void
compact_unclean(struct store *store, struct unclean *unclean, bool removes)
{
    if (unclean->orders > 0) {
        compact_events(store, unclean);
        compact_indexes(store, unclean);
    }
    if (removes) {
        removal_clean(store);
        /* Every file of this family may have rows of removed orders. */
        rocks_compact_family(store->rocks, FAMILY_INDEX);
    }
    /* RocksDB can only compact all orders together, even if only one was erased. */
    rocks_compact_family(store->rocks, FAMILY_ORDERS);
}

/* Determines which erasures this cleaning covers. Later erasures need another cleaning. */
static void
begin_cleaning(struct store *store, store_judge_refusal *is_of_removed)
{
    atomic_store(&store->erased.later, 0);
    atomic_store(&store->removed.later, 0);
    keep_free(&store->clean_keep);
    store_get_keep(store, &store->clean_keep);
    struct store_view *view = store_view_begin(store);
    store->clean_seq = store_view_applied(view)->seq;
    erase_refusals(store, view, is_of_removed);
    store_view_end(view);
    store->clean_begun_s = clock_wall_us() / 1000000;
}

bool
store_clean(struct store *store, store_judge_refusal *is_of_removed)
{
    int64_t begun_us = clock_wall_us();
    if (store->clean_begun_s == 0) {
        begin_cleaning(store, is_of_removed);
    }
    bool removes = atomic_load(&store->removed.since) != 0;
    if (atomic_load(&store->rocks->room) != ROOM_ENOUGH ||
        has_snapshot_from(store, store->clean_begun_s) || (removes && !may_drop_removed(store))) {
        return false;
    }
    struct unclean *unclean = mem_zalloc(sizeof *unclean);
    struct store_view *view = store_view_begin(store);
    walk_unclean(view, add_unclean, unclean);
    store_view_end(view);
    if (removes || unclean->orders > 0) {
        compact_unclean(store, unclean, removes);
        log_line(LOG_INFO, "store_cleaned", "forgotten=%llu removed=%s took_ms=%lld",
                 (unsigned long long)unclean->orders, removes ? "yes" : "no",
                 (long long)(clock_wall_us() - begun_us) / 1000);
    }
    store->clean_begun_s = 0;
    store->clean_ended_s = clock_wall_us() / 1000000;
    buf_free(&unclean->seqs);
    mem_free(unclean);
    return true;
}

/* -- Other copies -------------------------------------------------------------------------- */

void
store_replace_checkpoints(struct store *store, bool on)
{
    atomic_store(&store->replaces_checkpoints, on);
}

/* Returns whether a member or a backup reads a checkpoint that was created before the cleaning
 * ended. */
static bool
has_older_copy(const struct store *store)
{
    static const char *const names[] = {CHECKPOINT_FOR_MEMBER, CHECKPOINT_FOR_BACKUP};
    char path[CHECKPOINT_PATH_MAX];
    struct stat status;
    bool older = false;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        checkpoint_path(path, store->directory, names[i]);
        older = older || (stat(path, &status) == 0 && status.st_ctime <= store->clean_ended_s);
    }
    return older;
}

bool
store_cleaned(struct store *store)
{
    if (has_older_copy(store)) {
        return false;
    }
    struct batch batch = {0};
    struct key key = key_meta(META_CLEAN);
    uint8_t value[1 + 8] = {KEY_FORMAT};
    put_le64(value + 1, store->clean_seq);
    batch_put(&batch, FAMILY_META, &key, bytes_make(value, sizeof value));
    rocks_write(store->rocks, &batch);
    batch_free(&batch);
    (void)erasures_cleaned(&store->erased);
    if (atomic_load(&store->removed.since) != 0) {
        removal_put_time(store, atomic_load(&store->removed.later));
        int64_t later = erasures_cleaned(&store->removed);
        if (later != 0) {
            removal_put_time(store, later);
        }
    }
    return true;
}
