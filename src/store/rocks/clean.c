/* See store/clean.h. The simulator does not check whether files still contain erased data, so it
 * does not use this file. Thread: each function of the header names its own. */
#include "store/clean.h"

#include "checkpoint.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/log.h"
#include "rewrite.h"
#include "rocks_private.h"
#include "rows.h"
#include "store/files.h"
#include "store/forget.h"
#include "store_state.h"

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

bool
store_needs_repair(const struct store *store)
{
    return atomic_load(&store->repair.cleans);
}

/* Returns the seq up to which the files are clean (row 'E' of the family `meta`). Each order.forget
 * adds an event `@forget`. If the seq of that event is not above the result, the erased data is no
 * longer in any file. */
static uint64_t
read_clean_seq(const struct store_view *view)
{
    struct key key = key_meta(META_CLEAN);
    return store_needs_repair(view->store)
               ? 0
               : row_get_number(view->store->rocks, view->snapshot, &key);
}

/* The orders that were forgotten since the last cleaning. */
struct unclean {
    uint64_t orders;
    int64_t oldest; /* The time of the first of these erasures, or 0. */
};

static struct unclean
count_unclean(struct store *store)
{
    struct store_view *view = store_view_begin(store);
    uint64_t clean_seq = read_clean_seq(view);
    struct store_forgets *rows = store_forgets_begin(view, STORE_FORGOTTEN, BYTES_NONE);
    struct store_forgotten forgotten;
    struct unclean unclean = {0};
    struct bytes id;
    while (store_forgets_next(rows, &id)) {
        if (store_view_get_forgotten(view, id, &forgotten) && forgotten.seq > clean_seq) {
            bool is_oldest = unclean.orders++ == 0 || forgotten.at < unclean.oldest;
            unclean.oldest = is_oldest ? forgotten.at : unclean.oldest;
        }
    }
    store_forgets_end(rows);
    store_view_end(view);
    return unclean;
}

void
store_find_unclean(struct store *store)
{
    int64_t oldest = count_unclean(store).oldest;
    if (oldest != 0) {
        atomic_store(&store->erased.since, oldest);
    }
    repair_indexes(store);
}

/* -- Rewriting files ----------------------------------------------------------------------- */

/* Erases the refusals of forgotten and removed orders. The value of a refusal begins with at:le64
 * id:bytes8 (apply/orders/refusals.c). The rows are emptied instead of deleted, so that their
 * numbers are not used again: after a restart, the next refusal gets the number of the newest row
 * plus one. If the state thread deletes an old row while this function runs, the function may write
 * the row again, without content. */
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
    store->rewrite = (struct rewrite){.clean_seq = read_clean_seq(view),
                                      .all_events = store_needs_repair(store)};
    erase_refusals(store, view, is_of_removed);
    store_view_end(view);
    /* Waits for the deletions of index rows that may still follow the view's last commit. */
    pthread_mutex_lock(&store->repair.writing);
    pthread_mutex_unlock(&store->repair.writing);
    store->clean_begun_us = clock_wall_us();
    store->clean_forgotten = count_unclean(store).orders;
}

bool
store_clean(struct store *store, store_judge_refusal *is_of_removed, struct store_clean_room *room)
{
    room->needed_bytes = 0;
    room->waits_for_copy = false;
    if (store->clean_begun_us == 0) {
        begin_cleaning(store, is_of_removed);
    }
    /* After the clock was set back, all new snapshots would seem older than the cleaning. */
    int64_t now_us = clock_wall_us();
    store->clean_begun_us = now_us < store->clean_begun_us ? now_us : store->clean_begun_us;
    bool removes = atomic_load(&store->removed.since) != 0;
    if (rocks_compaction_pauses(store->rocks) ||
        has_snapshot_from(store, store->clean_begun_us / 1000000) ||
        (removes && !may_drop_removed(store))) {
        return false;
    }
    if (store->clean_forgotten > 0 || store_unclean_since(store) != 0) {
        if (!rewrite_continue(store, &store->rewrite, room)) {
            if (rocks_compaction_pauses(store->rocks)) { /* Only a failure causes this. */
                log_line(LOG_WARN, "cleaning_failed", "log=%s/%s/LOG", store->directory,
                         STORE_DATABASE);
            }
            return false;
        }
        log_line(LOG_INFO, "store_cleaned", "forgotten=%llu removed=%s took_ms=%lld",
                 (unsigned long long)store->clean_forgotten, removes ? "yes" : "no",
                 (long long)(clock_wall_us() - store->clean_begun_us) / 1000);
    }
    char database[CHECKPOINT_PATH_MAX];
    checkpoint_path(database, store->directory, STORE_DATABASE);
    store->clean_table = rocks_newest_table(database);
    store->clean_begun_us = 0;
    atomic_fetch_add(&store->rewrites, 1);
    return true;
}

/* -- Other copies -------------------------------------------------------------------------- */

/* Returns whether a member or a backup has a checkpoint, complete or not, that was begun before
 * store_clean() ended. */
static bool
has_older_copy(const struct store *store)
{
    bool older = false;
    for (enum store_receiver receiver = STORE_FOR_MEMBER; receiver <= STORE_FOR_BACKUP;
         receiver++) {
        uint64_t rewrites = atomic_load(&store->rewrites_of_copy[receiver]);
        older = older ||
                (rewrites < atomic_load(&store->rewrites) && rewrite_has_copy(store, receiver));
    }
    return older;
}

bool
store_cleaned(struct store *store)
{
    char database[CHECKPOINT_PATH_MAX];
    checkpoint_path(database, store->directory, STORE_DATABASE);
    if (has_older_copy(store) ||
        rocks_has_obsolete_tables(store->rocks, database, store->clean_table)) {
        return false;
    }
    struct batch batch = {0};
    struct key key = key_meta(META_CLEAN);
    batch_put_number(&batch, &key, store->clean_seq);
    rocks_write(store->rocks, &batch);
    batch_free(&batch);
    repair_cleaned(store);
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
