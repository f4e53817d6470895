/* See store/store.h. Thread: state, except store_open() and store_sizes(). */
#include "store/store.h"

#include <stdlib.h>

#include "checkpoint.h"
#include "common/assert.h"
#include "common/level.h"
#include "common/log.h"
#include "common/thread.h"
#include "fetchers.h"
#include "forget_commit.h"
#include "lists/late.h"
#include "lists/runs.h"
#include "machine/machine.h"
#include "rocks/directories.h"
#include "rows.h"
#include "store/damage.h"
#include "store/members.h"
#include "store/registry.h"
#include "store_state.h"

/* -- Opening ------------------------------------------------------------------------------- */

/* Writes the row 'I' of the column family `meta` (keys.h). Its value is format:u8 shards:le32
 * cluster_id. */
static void
put_identity(struct store *store, const char *cluster_id)
{
    struct key key = key_meta(META_IDENTITY);
    struct buf value = {0};
    buf_put_u8(&value, KEY_FORMAT);
    buf_put_le32(&value, store->shards);
    buf_append(&value, cluster_id, strlen(cluster_id));
    batch_put(&store->batch, FAMILY_META, &key, buf_bytes(&value));
    rocks_write(store->rocks, &store->batch);
    buf_free(&value);
}

/* Checks the identity of an existing store, or writes it into a new one. */
static void
identity_check(struct store *store, const struct store_options *options)
{
    struct key key = key_meta(META_IDENTITY);
    struct buf value = {0};
    if (row_get(store->rocks, NULL, FAMILY_META, &key, &value)) {
        struct cursor cursor = cursor_of(buf_bytes(&value));
        uint32_t shards = cursor_le32(&cursor);
        struct bytes cluster_id = cursor_bytes(&cursor, (size_t)(cursor.end - cursor.at));
        if (cursor.failed) {
            qo_fatal(FATAL_CORRUPT, "store %s: its identity does not decode", store->directory);
        }
        if (!options->renames && !bytes_equal(cluster_id, bytes_text(options->cluster_id))) {
            qo_fatal(FATAL_DIRECTORY, "store %s belongs to cluster '%.*s', not to '%s'",
                     store->directory, BYTES_FORMAT(cluster_id), options->cluster_id);
        }
        if (shards != options->shards) {
            qo_fatal(FATAL_DIRECTORY,
                     "store %s has %u shards, not %u: the number cannot be changed",
                     store->directory, (unsigned)shards, (unsigned)options->shards);
        }
        if (options->renames) {
            put_identity(store, options->cluster_id);
        }
    } else {
        struct applied_point applied;
        row_get_applied(store->rocks, NULL, options->shards, &applied);
        if (applied.index != 0) {
            qo_fatal(FATAL_CORRUPT, "store %s has data, but no identity", store->directory);
        }
        /* The identity becomes durable with the first flush, together with the first entries. */
        put_identity(store, options->cluster_id);
    }
    buf_free(&value);
}

/* Reads all definitions, the rows 'M' of the family `meta`. Each value is format:u8 at:le64
 * compiled:bytes32 source:bytes32. */
static void
registry_load(struct store *store)
{
    struct buf value = {0};
    for (uint32_t number = 0; number < QO_DEFINITIONS_MAX; number++) {
        struct key key = key_definition(number);
        buf_clear(&value);
        if (!row_get(store->rocks, NULL, FAMILY_META, &key, &value)) {
            break; /* The numbers of definitions have no gaps. */
        }
        struct cursor cursor = cursor_of(buf_bytes(&value));
        int64_t at = (int64_t)cursor_le64(&cursor);
        struct bytes compiled = cursor_bytes32(&cursor);
        struct bytes source = cursor_bytes32(&cursor);
        if (!cursor_done(&cursor)) {
            qo_fatal(FATAL_CORRUPT, "store %s: definition %u does not decode", store->directory,
                     (unsigned)number);
        }
        registry_add(store->registry, compiled, source, at);
    }
    registry_publish(store->registry);
    buf_free(&value);
}

struct store *
store_open(const struct store_options *options)
{
    QO_PRE(options->shards >= 1 && options->shards <= QO_SHARDS_MAX);
    QO_PRE(strnlen(options->cluster_id, sizeof options->cluster_id) < sizeof options->cluster_id);
    struct store *store = mem_zalloc(sizeof *store);
    size_t length = strlen(options->directory);
    store->directory = mem_alloc(length + 1);
    memcpy(store->directory, options->directory, length + 1);
    store->shards = options->shards;

    directory_make(store->directory);
    checkpoint_prepare(store->directory);
    char database[CHECKPOINT_PATH_MAX];
    checkpoint_path(database, store->directory, STORE_DATABASE);
    uint64_t cache_bytes =
        options->block_cache_bytes != 0 ? options->block_cache_bytes : BLOCK_CACHE_DEFAULT_BYTES;
    uint64_t by_id_bytes = cache_bytes / READ_CACHE_BY_ID_SHARE;
    uint64_t search_bytes = cache_bytes / READ_CACHE_SEARCH_SHARE;
    store->read_cache = read_cache_open(by_id_bytes, search_bytes);
    store->options =
        (struct rocks_options){.shards = options->shards,
                               .block_cache_bytes = cache_bytes - by_id_bytes - search_bytes,
                               .memtable_bytes = options->memtable_bytes,
                               .filter_bytes = options->filter_bytes,
                               .compaction_bytes_per_s = options->compaction_bytes_per_s,
                               .checks_room = options->checks_room,
                               .filter = removal_filter,
                               .filter_context = store};
    store->rocks = rocks_open(database, &store->options);
    store_review_damage(store);
    store->fetchers = fetchers_open(store->rocks, options->fetchers);

    identity_check(store, options);
    /* Checks the level before rows of a newer format can be mistaken for damage. */
    row_get_applied(store->rocks, NULL, store->shards, &store->applied);
    store->registry = registry_open();
    registry_load(store);
    principals_open(store);
    closure_load(store);
    removal_open(store);
    repair_open(store);
    sweep_open(store);
    deadlines_open(store);
    resource_journal_open(store);
    bool many_rows = late_open(store);
    if (census_open(store) || many_rows) {
        late_write_all(store, store->applied.seq);
    }
    log_line(LOG_INFO, "store_opened", "directory=%s applied_index=%llu seq=%llu definitions=%u",
             store->directory, (unsigned long long)store->applied.index,
             (unsigned long long)store->applied.seq,
             (unsigned)registry_count(store->registry, REGISTRY_PUBLISHED));
    return store;
}

void
store_adopt(struct store *store, const char *cluster_id)
{
    const struct store_members nobody = {0};
    store_put_members(store, &nobody);
    put_identity(store, cluster_id);
}

void
store_close(struct store *store)
{
    QO_PRE(atomic_load(&store->removal.views[0]) == 0 &&
           atomic_load(&store->removal.views[1]) == 0);
    QO_PRE(batch_count(&store->batch) == 0 && store->event_run_count == 0 &&
           store->listed.size == 0 && deadlines_empty(store)); /* Everything is committed. */
    sweep_close(store);
    deadlines_close(store);
    census_close(store);
    resource_journal_close(store);
    fetchers_close(store->fetchers);
    rocks_close(store->rocks);
    read_cache_close(store->read_cache);
    principals_close(store);
    removal_close(store);
    repair_close(store);
    keep_free(&store->clean_keep);
    registry_close(store->registry);
    buf_free(&store->scratch);
    buf_free(&store->replaced);
    buf_free(&store->replaced_bytes);
    batch_free(&store->batch);
    batch_free(&store->late);
    buf_free(&store->event_run);
    buf_free(&store->listed);
    buf_free(&store->listed_ids);
    buf_free(&store->imported);
    buf_free(&store->list_run);
    mem_free(store->directory);
    mem_free(store);
}

struct registry *
store_registry(struct store *store)
{
    return store->registry;
}

uint32_t
store_shards(const struct store *store)
{
    return store->shards;
}

const struct applied_point *
store_applied(const struct store *store)
{
    return &store->applied;
}

struct store_counters
store_counters(const struct store *store)
{
    return store->counters;
}

/* -- Writing ------------------------------------------------------------------------------- */

void
store_put_order(struct store *store, struct bytes id, uint64_t hash, struct bytes record)
{
    struct key key = key_order_hashed((uint32_t)(hash % store->shards), hash, id);
    read_cache_changes(store->read_cache, hash, store->applied.index + 1);
    row_put(store, FAMILY_ORDERS, &key, record);
}

static void
close_event_run(struct store *store)
{
    if (store->event_run_count > 0) {
        struct key key = key_event(store->event_run_seq);
        row_put(store, FAMILY_EVENTS, &key, buf_bytes(&store->event_run));
        store->event_run_count = 0;
    }
}

void
store_put_event(struct store *store, uint64_t seq, struct bytes event)
{
    QO_PRE(thread_is(THREAD_STATE));
    QO_PRE(seq > store->applied.seq);
    QO_PRE(store->event_run_count == 0 || seq == store->event_run_seq + store->event_run_count);
    if (store->event_run_count > 0 && store->event_run.size + event.size > RUN_BYTES) {
        close_event_run(store);
    }
    if (store->event_run_count == 0) {
        run_begin(&store->event_run);
        store->event_run_seq = seq;
    }
    run_add_event(&store->event_run, event);
    store->event_run_count++;
    store->late_event_bytes += event.size;
}

void
store_put_list(struct store *store, uint16_t machine, uint16_t state, uint64_t entered_seq,
               struct bytes id)
{
    QO_PRE(entered_seq > store->applied.seq);
    QO_PRE(id.size >= 1 && id.size <= QO_ID_MAX);
    struct listed_row row = {.machine = machine,
                             .state = registry_list_of(store->registry, machine, state),
                             .id_at = (uint32_t)store->listed_ids.size,
                             .id_size = (uint32_t)id.size,
                             .entered_seq = entered_seq};
    buf_append(&store->listed_ids, id.data, id.size);
    buf_append(&store->listed, &row, sizeof row);
    sweep_put(store, machine, row.state, entered_seq);
    census_add(store, machine, state, 1);
}

void
store_leave_list(struct store *store, uint16_t machine, uint16_t state, uint64_t entered_seq)
{
    QO_PRE(thread_is(THREAD_STATE));
    sweep_leave(store, machine, registry_list_of(store->registry, machine, state), entered_seq);
    census_add(store, machine, state, -1);
}

void
store_rename_listed(struct store *store, uint16_t machine, uint16_t from, uint16_t to, uint64_t seq)
{
    QO_PRE(registry_list_of(store->registry, machine, from) ==
           registry_list_of(store->registry, machine, to));
    census_add(store, machine, from, -1);
    census_add(store, machine, to, 1);
    atomic_store_explicit(&store->last_renamed, seq, memory_order_relaxed);
}

uint64_t
store_last_renamed(const struct store *store)
{
    return atomic_load_explicit(&store->last_renamed, memory_order_relaxed);
}

void
store_remove_listed(struct store *store, uint16_t machine, uint16_t state, uint64_t entered_seq)
{
    if (registry_state_ends(store->registry, REGISTRY_STATE, machine,
                            registry_list_of(store->registry, machine, state))) {
        census_add(store, machine, state, -1);
    } else {
        store_leave_list(store, machine, state, entered_seq);
    }
}

void
store_put_unique(struct store *store, uint16_t machine, uint16_t attribute, struct bytes value,
                 struct bytes id)
{
    QO_PRE(id.size >= 1 && id.size <= QO_ID_MAX);
    struct key key = key_unique(machine, attribute, value);
    row_put_value(store, FAMILY_INDEX, &key, id);
}

void
store_delete_unique(struct store *store, uint16_t machine, uint16_t attribute, struct bytes value)
{
    struct key key = key_unique(machine, attribute, value);
    row_delete(store, &key);
}

void
store_put_spilled(struct store *store, struct bytes id, uint32_t shard, uint64_t fingerprint,
                  const uint64_t *versions, uint32_t count)
{
    QO_PRE(count > 0);
    struct key key = key_spilled(shard, id, fingerprint);
    buf_clear(&store->scratch);
    buf_put_u8(&store->scratch, KEY_FORMAT);
    for (uint32_t i = 0; i < count; i++) {
        QO_PRE(i == 0 || versions[i] > versions[i - 1]);
        buf_put_le64(&store->scratch, versions[i]);
    }
    row_put(store, FAMILY_INDEX, &key, buf_bytes(&store->scratch));
}

void
store_put_page(struct store *store, struct bytes id, uint32_t shard, uint8_t place,
               struct bytes page)
{
    struct key key = key_page(shard, id, place);
    row_put_value(store, FAMILY_INDEX, &key, page);
}

void
store_put_definition(struct store *store, const struct definition *definition)
{
    struct key key = key_definition(definition->number);
    buf_clear(&store->scratch);
    buf_put_u8(&store->scratch, KEY_FORMAT);
    buf_put_le64(&store->scratch, (uint64_t)definition->at);
    buf_put_bytes32(&store->scratch, machine_compiled(definition->machine));
    buf_put_bytes32(&store->scratch, definition->source);
    row_put(store, FAMILY_META, &key, buf_bytes(&store->scratch));
    index_defined(store, definition);
    store->definitions_put = true;
}

void
store_put_cuts(struct store *store, uint64_t cuts)
{
    struct key key = key_meta(META_CUTS);
    batch_put_number(&store->batch, &key, cuts);
}

uint64_t
store_cuts(struct store *store)
{
    struct key key = key_meta(META_CUTS);
    return row_get_number(store->rocks, NULL, &key);
}

void
store_put_pause(struct store *store, uint64_t term)
{
    struct key key = key_meta(META_PAUSE);
    batch_put_number(&store->batch, &key, term);
}

uint64_t
store_pause(struct store *store)
{
    struct key key = key_meta(META_PAUSE);
    return row_get_number(store->rocks, NULL, &key);
}

/* Puts the row 'A' of the family `meta`. Its value is format:u8 index:le64 term:le64
 * entry_index:le64 seq:le64 time:le64 epoch:le32 digest:16, then a digest of 16 bytes for each
 * shard. If the level is above 1, level:u8 follows. From level 8 on, APPLIED_CHECKS_LEVEL follows,
 * which stops the releases that do not compare the level with their own. If the store has a journal
 * of resources, the byte APPLIED_HAS_JOURNAL follows, so that releases that would ignore the
 * journal do not start. A closed store has LEVEL_10 and APPLIED_IS_CLOSED before its real level,
 * which stops the releases that would serve its clients. */
void
store_put_applied(struct store *store, const struct applied_point *applied)
{
    struct key key = key_meta(META_APPLIED);
    struct buf *value = &store->scratch;
    buf_clear(value);
    buf_put_u8(value, KEY_FORMAT);
    buf_put_le64(value, applied->index);
    buf_put_le64(value, applied->term);
    buf_put_le64(value, applied->entry_index);
    buf_put_le64(value, applied->seq);
    buf_put_le64(value, (uint64_t)applied->time);
    buf_put_le32(value, applied->epoch);
    buf_append(value, &applied->digest, sizeof applied->digest);
    buf_append(value, applied->shards, store->shards * sizeof applied->shards[0]);
    if (store->closure.term != 0) {
        buf_put_u8(value, LEVEL_10);
        buf_put_u8(value, APPLIED_IS_CLOSED);
    }
    if (applied->level > LEVEL_1) {
        buf_put_u8(value, applied->level);
    }
    if (applied->level >= FEATURE_GUARDED_STORE) {
        buf_put_u8(value, APPLIED_CHECKS_LEVEL);
    }
    if (resource_journal_exists(&store->journal)) {
        QO_ASSERT(applied->level >= FEATURE_RESOURCE_JOURNAL);
        buf_put_u8(value, APPLIED_HAS_JOURNAL);
    }
    row_put(store, FAMILY_META, &key, buf_bytes(value));
}

static void
copy_applied(struct applied_point *to, const struct applied_point *from, uint32_t shards)
{
    memcpy(to, from, offsetof(struct applied_point, shards) + shards * sizeof from->shards[0]);
}

static int
compare_listed(const void *left, const void *right)
{
    const struct listed_row *a = left, *b = right;
    if (a->machine != b->machine) {
        return a->machine < b->machine ? -1 : 1;
    }
    if (a->state != b->state) {
        return a->state < b->state ? -1 : 1;
    }
    return a->entered_seq < b->entered_seq ? -1 : a->entered_seq > b->entered_seq;
}

static void
close_list_run(struct store *store, const struct listed_row *first)
{
    struct key key = key_list(first->machine, first->state, first->entered_seq);
    row_put(store, FAMILY_INDEX, &key, buf_bytes(&store->list_run));
}

/* Each state has a list of its orders. Puts the list items that store_put_list() has collected into
 * the write batch. Neighbouring items share one RocksDB row, called a run (lists/runs.h). */
static void
put_listed(struct store *store)
{
    size_t count = store->listed.size / sizeof(struct listed_row);
    union {
        uint8_t *bytes;
        struct listed_row *rows;
    } listed = {.bytes = store->listed.data};
    const struct listed_row *first = NULL;
    if (count > 1) {
        qsort(listed.rows, count, sizeof *listed.rows, compare_listed);
    }
    for (size_t i = 0; i < count; i++) {
        const struct listed_row *row = &listed.rows[i];
        bool joins =
            first != NULL && first->machine == row->machine && first->state == row->state &&
            first->entered_seq >> SWEEP_BLOCK_SHIFT == row->entered_seq >> SWEEP_BLOCK_SHIFT &&
            store->list_run.size + row->id_size < RUN_BYTES;
        if (!joins) {
            if (first != NULL) {
                close_list_run(store, first);
            }
            first = row;
            run_begin(&store->list_run);
        }
        run_add_listed(&store->list_run, (uint32_t)(row->entered_seq - first->entered_seq),
                       bytes_make(store->listed_ids.data + row->id_at, row->id_size));
    }
    if (first != NULL) {
        close_list_run(store, first);
    }
    buf_clear(&store->listed);
    buf_clear(&store->listed_ids);
}

bool
store_stalls(struct store *store)
{
    return late_due(store) || rocks_write_waits(store->rocks);
}

/* Puts the time of a removal into its own write, so that no crash keeps the removal and loses the
 * need for a cleaning. note_erasures() writes the time again, in case a cleaning ends meanwhile. */
static void
put_removal_time(struct store *store, int64_t at)
{
    if (store->removes_more && atomic_load(&store->removed.since) == 0) {
        struct key key = key_meta(META_REMOVED);
        batch_put_number(&store->batch, &key, (uint64_t)at);
    }
}

static void
note_erasures(struct store *store, int64_t at)
{
    if (store->erases) {
        (void)erasures_note(&store->erased, at);
    }
    if (store->removes_more && erasures_note(&store->removed, at)) {
        removal_put_time(store, at);
    }
    store->erases = store->removes_more = false;
}

void
store_commit(struct store *store, const struct applied_point *applied)
{
    QO_PRE(thread_is(THREAD_STATE));
    QO_PRE(applied->index > store->applied.index);
    QO_PRE(applied->seq >= store->applied.seq && applied->time >= store->applied.time);
    QO_PRE(store->event_run_count == 0 ||
           store->event_run_seq + store->event_run_count - 1 == applied->seq);
    close_event_run(store);
    if (store->replaced.size > 0) {
        replaced_events_commit(store);
    }
    put_listed(store);
    imports_commit(store);
    deadlines_commit(store, applied);
    late_commit(store, applied->seq);
    resource_journal_commit(store, applied);
    store_put_applied(store, applied);
    store->keep_put = false;
    if (store->definitions_put) {
        /* New definitions become visible to other threads before the write, so that a reader that
         * sees an order also finds its definition. This is safe, because the definitions are
         * already committed in the log. */
        registry_publish(store->registry);
        store->definitions_put = false;
    }
    put_removal_time(store, applied->time);
    repair_commit(store, applied);
    batch_sort(&store->batch);
    pthread_mutex_lock(&store->repair.writing);
    rocks_write(store->rocks, &store->batch);
    if (!overflow_empty(&store->overflow)) {
        late_write_all(store, applied->seq);
    }
    pthread_mutex_unlock(&store->repair.writing);
    store->counters.commits++;
    note_erasures(store, applied->time);
    /* A new cluster needs no flush: an older release ends at the first entry of its log. */
    bool is_upgrade = applied->level > store->applied.level &&
                      applied->level >= FEATURE_GUARDED_STORE && store->applied.entry_index != 0;
    bool is_new_epoch = applied->epoch != store->applied.epoch && store->applied.entry_index != 0;
    copy_applied(&store->applied, applied, store->shards);
    sweep_committed(store);
    /* `quorderd recover` reads the epoch and the closure without executing the log. An older
     * release must also find an opened store open. */
    if (is_upgrade || is_new_epoch || store->opens) {
        store->opens = false;
        checkpoint_flush_upgrade(store);
    }
}

/* -- Reading the newest committed state ---------------------------------------------------- */

bool
store_get_order(struct store *store, struct bytes id, uint32_t shard, struct buf *out)
{
    struct key key = key_order(shard, id);
    return rocks_get(store->rocks, NULL, FAMILY_ORDERS, &key, out);
}

bool
store_get_event(struct store *store, uint64_t seq, struct buf *out)
{
    /* Creating an iterator for each call is acceptable, because the state thread rarely reads old
     * events: for a request id that may be a repeat, for order.forget, and for some commands of
     * consumers. */
    struct rocks_walk *events =
        rocks_walk(store->rocks, &(struct rocks_range){.family = FAMILY_EVENTS});
    bool found = seq > 0 && row_find_event(events, seq, out);
    rocks_walk_end(events);
    return found;
}

bool
store_get_unique(struct store *store, uint16_t machine, uint16_t attribute, struct bytes value,
                 struct buf *id_out)
{
    struct key key = key_unique(machine, attribute, value);
    return row_get(store->rocks, NULL, FAMILY_INDEX, &key, id_out);
}

bool
store_lacks_order(struct store *store, struct bytes id, uint32_t shard)
{
    struct key key = key_order(shard, id);
    return rocks_lacks(store->rocks, FAMILY_ORDERS, &key);
}

bool
store_lacks_unique(struct store *store, uint16_t machine, uint16_t attribute, struct bytes value)
{
    struct key key = key_unique(machine, attribute, value);
    return rocks_lacks(store->rocks, FAMILY_INDEX, &key);
}

uint32_t
store_get_spilled(struct store *store, struct bytes id, uint32_t shard, uint64_t fingerprint,
                  uint64_t *versions_out, uint32_t max)
{
    struct key key = key_spilled(shard, id, fingerprint);
    struct buf *value = &store->scratch;
    buf_clear(value);
    if (!row_get(store->rocks, NULL, FAMILY_INDEX, &key, value)) {
        return 0;
    }
    if (value->size % 8 != 0) {
        qo_fatal(FATAL_CORRUPT, "store: versions with the same fingerprint of '%.*s' do not decode",
                 BYTES_FORMAT(id));
    }
    uint32_t count = (uint32_t)(value->size / 8);
    for (uint32_t i = 0; i < count && i < max; i++) {
        versions_out[i] = get_le64(value->data + (size_t)8 * i);
    }
    return count < max ? count : max;
}

bool
store_get_page(struct store *store, struct bytes id, uint32_t shard, uint8_t place, struct buf *out)
{
    struct key key = key_page(shard, id, place);
    return row_get(store->rocks, NULL, FAMILY_INDEX, &key, out);
}

uint32_t
store_get_orders(struct store *store, const struct store_order_key *keys, uint32_t count,
                 struct arena *arena, struct bytes *records_out)
{
    return fetchers_read(store->fetchers, keys, count, arena, records_out);
}

uint64_t
store_order_position(uint32_t shard, uint64_t hash)
{
    return key_order_start(shard, hash);
}

void
store_each_order(struct store *store, store_each_order_fn *each, void *context)
{
    const struct rocks_range range = {.family = FAMILY_ORDERS, .passing = true};
    const struct key first = {.size = 0};
    struct rocks_walk *walk = rocks_walk(store->rocks, &range);
    for (bool found = rocks_seek(walk, &first); found; found = rocks_next(walk)) {
        struct rocks_row row = rocks_row(walk);
        if (!each(context, key_order_id(row.key), row.value)) {
            break;
        }
    }
    rocks_walk_end(walk);
}

void
store_sizes(struct store *store, void (*each)(void *context, const char *name, uint64_t bytes),
            void *context)
{
    rocks_sizes(store->rocks, each, context);
    each(context, "sweep_backlog", sweep_backlog_count(store));
    each(context, "checkpoints", atomic_load(&store->checkpoints));
}
