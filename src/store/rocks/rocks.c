/* See rocks.h. Thread: any. */
#include "rocks_private.h"

#include <assert.h> /* __assert_fail() */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/clock.h"
#include "directories.h"
#include "store/damage.h"

const char *const rocks_family_names[FAMILIES] = {
    [FAMILY_META] = "default",
    [FAMILY_ORDERS] = "orders",
    [FAMILY_EVENTS] = "events",
    [FAMILY_INDEX] = "index",
};

/* Ends the process if RocksDB has returned an error. The text of the error names the file. */
static void
check_error(char *error, const char *doing)
{
    if (error != NULL && strncmp(error, "Corruption", strlen("Corruption")) == 0) {
        qo_fatal(FATAL_CORRUPT,
                 "%s: %s. If the other members are healthy, `quorderd rebuild` replaces this store "
                 "with a snapshot of theirs",
                 doing, error);
    }
    if (error != NULL) {
        bool is_full = strstr(error, "No space left on device") != NULL;
        qo_fatal(FATAL_STORAGE, "%s: %s%s", doing, is_full ? "the disk is full: " : "", error);
    }
}

/* Overrides the C library's handler for failed assertions, which RocksDB calls. One of RocksDB's
 * assertions fails if RocksDB writes to a file again after a failed write. This happens with LOG,
 * RocksDB's file of diagnostic messages, because RocksDB ignores write errors for this file. The
 * cause is then the storage, usually a full disk, and not a bug. So the function reports this
 * assertion as a storage failure. */
void
__assert_fail(const char *assertion, const char *file, unsigned int line, const char *function)
{
    if (strcmp(assertion, "sync_without_flush_called_") == 0) {
        qo_fatal(FATAL_STORAGE, "RocksDB cannot write to its files: the disk is full or damaged");
    }
    (void)fprintf(stderr, "%s:%u: %s: assertion failed: %s\n", file, line, function, assertion);
    abort();
}

/* -- The filter of events ------------------------------------------------------------------ */

static void
no_destructor(void *state)
{
    (void)state;
}

static const char *
filter_name(void *state)
{
    (void)state;
    return "quorder.removed_events";
}

static unsigned char
filter_event(void *state, int level, const char *key, size_t key_size, const char *value,
             size_t value_size, char **changed_out, size_t *changed_size_out,
             unsigned char *is_changed_out)
{
    static _Thread_local struct rocks_changed changed; /* RocksDB copies it after the return. */
    const struct rocks *rocks = state;
    (void)level;
    enum rocks_verdict verdict = rocks->judge(rocks->judge_context, bytes_make(key, key_size),
                                              bytes_make(value, value_size), &changed);
    *is_changed_out = verdict == ROCKS_CHANGE;
    if (verdict == ROCKS_CHANGE) {
        *changed_out = (char *)changed.bytes;
        *changed_size_out = changed.size;
    }
    return verdict == ROCKS_DROP;
}

/* -- Opening ------------------------------------------------------------------------------- */

static void
count_finding(void *context, const char *name)
{
    uint32_t *count = context;
    *count += strstr(name, STORE_FINDING_SUFFIX) != NULL;
}

/* Opening starts compactions, but only an open database knows the family of a table. So a finding
 * suspends all families, until store_review_damage(). */
static void
suspend_if_damaged(struct rocks *rocks, const char *directory,
                   rocksdb_options_t *families[FAMILIES])
{
    uint32_t findings = 0;
    if (access(directory, F_OK) == 0) {
        directory_names(directory, count_finding, &findings);
    }
    for (uint32_t family = 0; findings > 0 && family < FAMILIES; family++) {
        rocksdb_options_set_disable_auto_compactions(families[family], 1);
        atomic_store(&rocks->is_suspended[family], true);
    }
}

struct rocks *
rocks_open(const char *directory, const struct rocks_options *options)
{
    struct rocks_options chosen = *options;
    if (chosen.memtable_bytes == 0) {
        chosen.memtable_bytes = QO_MEMTABLE_BYTES_DEFAULT;
    }
    if (chosen.memtable_bytes > (uint64_t)MEMTABLE_MIB_MAX << 20) {
        chosen.memtable_bytes = (uint64_t)MEMTABLE_MIB_MAX << 20;
    }
    if (rocks_holds_filters(directory, options->filter_bytes)) {
        chosen.filter_bytes = 0;
    }
    struct rocks *rocks = mem_zalloc(sizeof *rocks);
    rocksdb_options_t *families[FAMILIES];
    const rocksdb_options_t *given[FAMILIES];
    char *error = NULL;
    rocks->cache = rocks_cache(&chosen);
    rocks->memtable_bytes = chosen.memtable_bytes;
    atomic_init(&rocks->room, options->checks_room ? ROOM_NOT_CHECKED : ROOM_ENOUGH);
    rocks->judge = options->filter;
    rocks->judge_context = options->filter_context;
    pthread_mutex_init(&rocks->switching, NULL);
    for (uint32_t family = 0; family < FAMILIES; family++) {
        families[family] = rocks_options_of((enum family)family, &chosen, rocks->cache);
        given[family] = families[family];
    }
    if (!options->read_only) {
        suspend_if_damaged(rocks, directory, families);
        rocks->limiter = limiter_open(families[FAMILY_META], options->compaction_bytes_per_s);
    }
    if (rocks->judge != NULL && !options->read_only) {
        rocks->filter =
            rocksdb_compactionfilter_create(rocks, no_destructor, filter_event, filter_name);
        rocksdb_options_set_compaction_filter(families[FAMILY_EVENTS], rocks->filter);
    }
    rocks->db =
        options->read_only
            ? rocksdb_open_for_read_only_column_families(given[FAMILY_META], directory, FAMILIES,
                                                         rocks_family_names, given, rocks->families,
                                                         0, &error)
            : rocksdb_open_column_families(given[FAMILY_META], directory, FAMILIES,
                                           rocks_family_names, given, rocks->families, &error);
    check_error(error, directory);
    QO_POST(rocks->db != NULL);
    for (uint32_t family = 0; family < FAMILIES; family++) {
        rocksdb_options_destroy(families[family]);
    }
    rocks->newest = rocksdb_readoptions_create();
    rocks->passing = rocksdb_readoptions_create();
    rocksdb_readoptions_set_fill_cache(rocks->passing, chosen.filter_bytes != 0);
    rocks->write = rocksdb_writeoptions_create();
    rocksdb_writeoptions_disable_WAL(rocks->write, 1);
    if (options->read_only) {
        size_t size = strlen(directory) + 1;
        rocks->read_only = memcpy(mem_alloc(size), directory, size);
    }
    return rocks;
}

/* Removes LOG, the file for messages, which RocksDB creates even in a read-only database. */
static void
remove_info_log(const char *directory)
{
    char path[QO_PATH_MAX + sizeof "/LOG"];
    (void)snprintf(path, sizeof path, "%s/LOG", directory);
    if (unlink(path) != 0 && errno != ENOENT) {
        qo_fatal(FATAL_STORAGE, "cannot remove %s: %s", path, strerror(errno));
    }
}

void
rocks_close(struct rocks *rocks)
{
    rocksdb_writebatch_t *spare = atomic_load(&rocks->spare);
    if (spare != NULL) {
        rocksdb_writebatch_destroy(spare);
    }
    /* RocksDB asserts that the handles are destroyed before the database is closed. */
    for (uint32_t family = 0; family < FAMILIES; family++) {
        rocksdb_column_family_handle_destroy(rocks->families[family]);
    }
    /* Flushes all families together, because no write-ahead log has the unflushed data. */
    rocksdb_close(rocks->db);
    if (rocks->limiter != NULL) {
        limiter_close(rocks->limiter);
    }
    if (rocks->filter != NULL) {
        rocksdb_compactionfilter_destroy(rocks->filter);
    }
    rocksdb_readoptions_destroy(rocks->newest);
    rocksdb_readoptions_destroy(rocks->passing);
    rocksdb_writeoptions_destroy(rocks->write);
    rocksdb_cache_destroy(rocks->cache);
    if (rocks->read_only != NULL) {
        remove_info_log(rocks->read_only);
        mem_free(rocks->read_only);
    }
    pthread_mutex_destroy(&rocks->switching);
    mem_free(rocks);
}

/* -- Writing ------------------------------------------------------------------------------- */

static void
add_to_writebatch(const struct rocks *rocks, rocksdb_writebatch_t *to, const struct batch_row *row)
{
    rocksdb_column_family_handle_t *family = rocks->families[row->family];
    const char *key = (const char *)row->key.data, *value = (const char *)row->value.data;
    switch (row->kind) {
    case BATCH_PUT:
        rocksdb_writebatch_put_cf(to, family, key, row->key.size, value, row->value.size);
        break;
    case BATCH_DELETE:
        rocksdb_writebatch_delete_cf(to, family, key, row->key.size);
        break;
    }
}

/* RocksDB compacts only those flushed files together that overlap, and files of events normally do
 * not. Each would wait for a compaction of its own, and stay as small as a memtable. So a few times
 * in each memtable, a key after all events is deleted. The first compaction drops that marker. */
static void
overlap_event_files(struct rocks *rocks, rocksdb_writebatch_t *rows, uint64_t event_bytes)
{
    enum { MARKERS_PER_MEMTABLE = 2 };
    uint64_t step = rocks->memtable_bytes / MARKERS_PER_MEMTABLE;
    if (atomic_fetch_add(&rocks->event_bytes, event_bytes) % step + event_bytes >= step) {
        struct key key = key_event(UINT64_MAX);
        key.bytes[key.size++] = 0;
        rocksdb_writebatch_delete_cf(rows, rocks->families[FAMILY_EVENTS], (const char *)key.bytes,
                                     key.size);
    }
}

void
rocks_write(struct rocks *rocks, struct batch *batch)
{
    QO_PRE(rocks->read_only == NULL);
    char *error = NULL;
    /* `spare` caches one write batch, so that its memory is reused, usually by the state thread. */
    rocksdb_writebatch_t *rows = atomic_exchange(&rocks->spare, NULL);
    if (rows == NULL) {
        rows = rocksdb_writebatch_create();
    }
    uint64_t event_bytes = 0;
    for (uint32_t i = 0; i < batch_count(batch); i++) {
        struct batch_row row = batch_row(batch, i);
        add_to_writebatch(rocks, rows, &row);
        event_bytes += row.family == FAMILY_EVENTS ? row.value.size : 0;
    }
    overlap_event_files(rocks, rows, event_bytes);
    /* Turns off RocksDB's performance counters, which would count each comparison of keys. */
    rocksdb_set_perf_level(rocksdb_disable);
    rocksdb_write(rocks->db, rocks->write, rows, &error);
    check_error(error, "writing to the store");
    batch_clear(batch);
    rocksdb_writebatch_clear(rows);
    rows = atomic_exchange(&rocks->spare, rows);
    if (rows != NULL) {
        rocksdb_writebatch_destroy(rows);
    }
}

bool
rocks_write_waits(struct rocks *rocks)
{
    static const char *const properties[] = {"rocksdb.is-write-stopped",
                                             "rocksdb.actual-delayed-write-rate"};
    bool waits = false;
    for (size_t i = 0; i < sizeof properties / sizeof properties[0]; i++) {
        uint64_t value = 0;
        int failed = rocksdb_property_int(rocks->db, properties[i], &value);
        waits = waits || failed != 0 || value != 0;
    }
    return waits;
}

/* -- Reading ------------------------------------------------------------------------------- */

struct rocks_snapshot {
    const rocksdb_snapshot_t *snapshot;
    rocksdb_readoptions_t *options; /* To read through the snapshot. */
};

const struct rocks_snapshot *
rocks_snapshot(struct rocks *rocks)
{
    struct rocks_snapshot *snapshot = mem_alloc(sizeof *snapshot);
    snapshot->snapshot = rocksdb_create_snapshot(rocks->db);
    snapshot->options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_snapshot(snapshot->options, snapshot->snapshot);
    return snapshot;
}

void
rocks_snapshot_end(struct rocks *rocks, const struct rocks_snapshot *snapshot)
{
    union {
        const struct rocks_snapshot *given;
        void *owned;
    } memory = {.given = snapshot};
    rocksdb_readoptions_destroy(snapshot->options);
    rocksdb_release_snapshot(rocks->db, snapshot->snapshot);
    mem_free(memory.owned);
}

static bool
get_row(struct rocks *rocks, const rocksdb_readoptions_t *options, enum family family,
        const struct key *key, struct buf *out)
{
    char *error = NULL;
    size_t size;
    rocksdb_pinnableslice_t *value = rocksdb_get_pinned_cf(
        rocks->db, options, rocks->families[family], (const char *)key->bytes, key->size, &error);
    check_error(error, "reading the store");
    if (value == NULL) {
        return false;
    }
    const char *data = rocksdb_pinnableslice_value(value, &size);
    buf_append(out, data, size);
    rocksdb_pinnableslice_destroy(value);
    return true;
}

bool
rocks_get(struct rocks *rocks, const struct rocks_snapshot *snapshot, enum family family,
          const struct key *key, struct buf *out)
{
    return get_row(rocks, snapshot == NULL ? rocks->newest : snapshot->options, family, key, out);
}

bool
rocks_get_durable(struct rocks *rocks, enum family family, const struct key *key, struct buf *out)
{
    enum { PERSISTED_TIER = 2 }; /* Skips memtables, since the write-ahead log is off. */
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_read_tier(options, PERSISTED_TIER);
    bool found = get_row(rocks, options, family, key, out);
    rocksdb_readoptions_destroy(options);
    return found;
}

bool
rocks_lacks(struct rocks *rocks, enum family family, const struct key *key)
{
    return rocksdb_key_may_exist_cf(rocks->db, rocks->newest, rocks->families[family],
                                    (const char *)key->bytes, key->size, NULL, NULL, NULL, 0,
                                    NULL) == 0;
}

void
rocks_get_orders(struct rocks *rocks, const struct key *keys, uint32_t count, struct arena *arena,
                 struct bytes *values_out)
{
    const char *data[ROCKS_GET_ORDERS_MAX] = {NULL};
    size_t sizes[ROCKS_GET_ORDERS_MAX] = {0};
    rocksdb_pinnableslice_t *values[ROCKS_GET_ORDERS_MAX];
    char *errors[ROCKS_GET_ORDERS_MAX];
    QO_PRE(count >= 1 && count <= ROCKS_GET_ORDERS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        data[i] = (const char *)keys[i].bytes;
        sizes[i] = keys[i].size;
    }
    rocksdb_batched_multi_get_cf(rocks->db, rocks->passing, rocks->families[FAMILY_ORDERS], count,
                                 data, sizes, values, errors, false);
    for (uint32_t i = 0; i < count; i++) {
        check_error(errors[i], "reading orders");
        values_out[i] = BYTES_NONE;
        if (values[i] != NULL) {
            size_t size;
            const char *value = rocksdb_pinnableslice_value(values[i], &size);
            values_out[i] = arena_copy(arena, bytes_make(value, size));
            rocksdb_pinnableslice_destroy(values[i]);
        }
    }
}

/* -- Walks --------------------------------------------------------------------------------- */

struct rocks_walk {
    rocksdb_readoptions_t *options;
    rocksdb_iterator_t *iterator;
    struct key begin, end; /* `options` has pointers to these bytes. */
};

struct rocks_walk *
rocks_walk(struct rocks *rocks, const struct rocks_range *range)
{
    struct rocks_walk *walk = mem_alloc(sizeof *walk);
    walk->options = rocksdb_readoptions_create();
    if (range->snapshot != NULL) {
        rocksdb_readoptions_set_snapshot(walk->options, range->snapshot->snapshot);
    }
    if (range->begin != NULL) {
        walk->begin = *range->begin;
        rocksdb_readoptions_set_iterate_lower_bound(walk->options, (const char *)walk->begin.bytes,
                                                    walk->begin.size);
    }
    if (range->end != NULL) {
        walk->end = *range->end;
        rocksdb_readoptions_set_iterate_upper_bound(walk->options, (const char *)walk->end.bytes,
                                                    walk->end.size);
    }
    rocksdb_readoptions_set_fill_cache(walk->options, !range->passing);
    /* Without this option, RocksDB could skip rows whose prefix differs from the prefix of the key
     * that was sought. */
    rocksdb_readoptions_set_total_order_seek(walk->options, 1);
    /* Without this option, RocksDB before 8.5.1 drops an error in the first block that it reads
     * from the next file, and skips the rest of that level (its pull request 11782). Only releases
     * up to 0.9.0 have deleted ranges, and only of stale list rows, which readers skip. */
    rocksdb_readoptions_set_ignore_range_deletions(walk->options, 1);
    walk->iterator =
        rocksdb_create_iterator_cf(rocks->db, walk->options, rocks->families[range->family]);
    return walk;
}

void
rocks_walk_end(struct rocks_walk *walk)
{
    rocksdb_iter_destroy(walk->iterator);
    rocksdb_readoptions_destroy(walk->options);
    mem_free(walk);
}

/* Reports whether the iterator is at a row. If an error has stopped it, ends the process. */
static bool
is_at_row(const struct rocks_walk *walk)
{
    char *error = NULL;
    if (rocksdb_iter_valid(walk->iterator)) {
        return true;
    }
    rocksdb_iter_get_error(walk->iterator, &error);
    check_error(error, "iterating over the store");
    return false;
}

bool
rocks_seek(struct rocks_walk *walk, const struct key *key)
{
    rocksdb_iter_seek(walk->iterator, (const char *)key->bytes, key->size);
    return is_at_row(walk);
}

bool
rocks_seek_back(struct rocks_walk *walk, const struct key *key)
{
    rocksdb_iter_seek_for_prev(walk->iterator, (const char *)key->bytes, key->size);
    return is_at_row(walk);
}

bool
rocks_next(struct rocks_walk *walk)
{
    rocksdb_iter_next(walk->iterator);
    return is_at_row(walk);
}

bool
rocks_previous(struct rocks_walk *walk)
{
    rocksdb_iter_prev(walk->iterator);
    return is_at_row(walk);
}

struct rocks_row
rocks_row(const struct rocks_walk *walk)
{
    QO_VERIFY(rocksdb_iter_valid(walk->iterator));
    size_t key_size, value_size;
    const char *key = rocksdb_iter_key(walk->iterator, &key_size);
    const char *value = rocksdb_iter_value(walk->iterator, &value_size);
    return (struct rocks_row){bytes_make(key, key_size), bytes_make(value, value_size)};
}

/* -- Checkpoints --------------------------------------------------------------------------- */

/* Returns a key of the family `events` that no row has, a little below the newest row.
 *
 * A flushed file of events normally overlaps no older file, so its compaction rewrites no older
 * events. The deletion of a low key would make the file overlap all older ones. The key is rounded
 * down to a multiple of MERGED_EVENTS, so that the small files of frequent checkpoints do overlap,
 * and are merged. */
static struct key
key_near_last_event(struct rocks *rocks)
{
    enum { MERGED_EVENTS = 16384 };
    const struct key highest = key_event(UINT64_MAX);
    uint64_t seq = 0;
    struct rocks_walk *walk = rocks_walk(rocks, &(struct rocks_range){.family = FAMILY_EVENTS});
    if (rocks_seek_back(walk, &highest)) {
        (void)key_event_decode(rocks_row(walk).key, &seq);
    }
    rocks_walk_end(walk);
    struct key key = key_event(seq - seq % MERGED_EVENTS);
    key.bytes[key.size++] = 0;
    return key;
}

/* Deletes a key that does not exist, so that every family has something to flush.
 *
 * RocksDB 7.8 chooses the families to flush before it stops writes, and skips families without new
 * rows. If a write is in progress at this moment, it may have reached only the first of its
 * families. The other families would be skipped, and their rows of this write would be neither in
 * the checkpoint nor on disk (RocksDB's pull request 11148). After touch_families(), every family
 * has a new row, unless another flush begins and ends before RocksDB chooses the families. Every
 * call that makes RocksDB flush needs this: checkpoints and manual compactions. */
static void
touch_families(struct rocks *rocks)
{
    const struct key zeros = {.size = 8}, near_end = key_near_last_event(rocks);
    struct batch batch = {0};
    for (uint32_t family = 0; family < FAMILIES; family++) {
        batch_delete(&batch, (enum family)family, family == FAMILY_EVENTS ? &near_end : &zeros);
    }
    rocks_write(rocks, &batch);
    batch_free(&batch);
}

void
rocks_checkpoint(struct rocks *rocks, const char *directory)
{
    char *error = NULL;
    touch_families(rocks);
    rocksdb_checkpoint_t *checkpoint = rocksdb_checkpoint_object_create(rocks->db, &error);
    check_error(error, "beginning a checkpoint");
    rocksdb_checkpoint_create(checkpoint, directory, 0, &error);
    check_error(error, directory);
    rocksdb_checkpoint_object_destroy(checkpoint);
}

/* -- Compacting ---------------------------------------------------------------------------- */

static uint64_t
background_errors(struct rocks *rocks)
{
    uint64_t errors = 0;
    int failed = rocksdb_property_int(rocks->db, "rocksdb.background-errors", &errors);
    QO_ASSERT(failed == 0);
    return errors;
}

bool
rocks_compaction_pauses(const struct rocks *rocks)
{
    return clock_monotonic_us() < atomic_load(&rocks->pause_end_us);
}

/* Compacts level by level, down to the deepest level that has a key of the range at the start.
 *
 * The C interface discards the status of a compaction, and a full disk does not stop later writes.
 * So only RocksDB's count of errors shows a failure. It also counts those of other compactions. */
static bool
compact_once(struct rocks *rocks, enum family family, struct bytes from, struct bytes end)
{
    /* Also rewrites the files that reach the last level meanwhile. An automatic compaction may have
     * written them, which began earlier, and kept rows for a snapshot that has ended since. */
    enum { FORCE_LAST_LEVEL = 2 };
    if (rocks_compaction_pauses(rocks) || atomic_load(&rocks->is_suspended[family])) {
        return false;
    }
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    /* Lets other compactions continue. Otherwise writes would soon have to wait for them. */
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    rocksdb_compactoptions_set_bottommost_level_compaction(options, FORCE_LAST_LEVEL);
    uint64_t errors = background_errors(rocks);
#if !defined(QO_MUTANT_FLUSH_OF_SOME_FAMILIES)
    touch_families(rocks);
#endif
    rocksdb_compact_range_cf_opt(rocks->db, rocks->families[family], options,
                                 (const char *)from.data, from.size, (const char *)end.data,
                                 end.size);
    rocksdb_compactoptions_destroy(options);
#if defined(QO_MUTANT_FAILED_COMPACTION_COUNTS)
    errors = background_errors(rocks);
#endif
    bool failed = background_errors(rocks) != errors;
    if (failed) {
        int64_t pause_us = (int64_t)COMPACTION_PAUSE_MS * 1000;
        atomic_store(&rocks->pause_end_us, clock_monotonic_us() + pause_us);
    }
    return !failed;
}

/* Returns the deepest level with a file that overlaps the range, or -1 if there is no such file.
 * `first_out` gets the first key of this file, or `from` if that is lower. An empty `end` means no
 * limit. */
static int
find_deepest_level(struct rocks *rocks, enum family family, struct bytes from, struct bytes end,
                   struct buf *first_out)
{
    const rocksdb_livefiles_t *files = rocksdb_livefiles(rocks->db);
    struct bytes lowest = from;
    int deepest = -1;
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        struct bytes first = BYTES_NONE, last = BYTES_NONE;
        first.data = (const uint8_t *)rocksdb_livefiles_smallestkey(files, i, &first.size);
        last.data = (const uint8_t *)rocksdb_livefiles_largestkey(files, i, &last.size);
        int level = rocksdb_livefiles_level(files, i);
        if (level < deepest ||
            strcmp(rocksdb_livefiles_column_family_name(files, i), rocks_family_names[family]) !=
                0 ||
            bytes_compare(last, from) < 0 || (end.size > 0 && bytes_compare(first, end) >= 0)) {
            continue;
        }
        lowest = level > deepest ? from : lowest;
        lowest = bytes_compare(first, lowest) < 0 ? first : lowest;
        deepest = level;
    }
#if defined(QO_MUTANT_MARKER_ABOVE_LAST_LEVEL)
    lowest = from;
#endif
    buf_clear(first_out);
    buf_append(first_out, lowest.data, lowest.size);
    rocksdb_livefiles_destroy(files);
    return deepest;
}

/* RocksDB stops at the deepest level that has a key of the range, but keeps a deletion marker as
 * long as any deeper file spans its key. So the range is extended to a key of the deepest such
 * file. Meanwhile, an automatic compaction can move an old row to a level that had no such file,
 * where the row would survive. Then the compaction is repeated, at most once for each level. */
static bool
compact_all_levels(struct rocks *rocks, enum family family, struct bytes from, struct bytes end)
{
    struct buf first = {0};
    int compacted, deepest = find_deepest_level(rocks, family, from, end, &first);
    bool succeeded;
    do {
        compacted = deepest;
        succeeded = compact_once(rocks, family, first.size > 0 ? buf_bytes(&first) : from, end);
        deepest = find_deepest_level(rocks, family, from, end, &first);
    } while (succeeded && deepest > compacted);
    buf_free(&first);
    return succeeded;
}

/* RocksDB takes a null pointer for a range without a limit. */
static struct bytes
limit_of(const struct key *key)
{
    return key->size > 0 ? bytes_make(key->bytes, key->size) : BYTES_NONE;
}

bool
rocks_compact(struct rocks *rocks, enum family family, const struct key *from,
              const struct key *end)
{
    return compact_all_levels(rocks, family, limit_of(from), limit_of(end));
}
