/* See repair.h. Thread: the header names it for each function.
 *
 * Rows of the family `meta`, each a number:
 *   'O'   1 while deletions of index rows are missing from the last commit
 *   'P'   1 while a repair is due
 *   'Q'   the log index of the last commit below LEVEL_6 that this release has written
 */
#include "repair.h"

#include "common/assert.h"
#include "common/level.h"
#include "common/log.h"
#include "lists/balance.h"
#include "lists/late.h"
#include "rows.h"
#include "store/forget.h"
#include "store_state.h"

/* The number of index rows that one iterator reads. An iterator keeps old files on the disk. */
enum { ROWS_PER_WALK = 4096 };

static uint64_t
read_number(struct store *store, enum meta_key kind)
{
    struct key key = key_meta(kind);
    return row_get_number(store->rocks, NULL, &key);
}

static void
write_due(struct store *store, bool due)
{
    struct key key = key_meta(META_REPAIR_DUE);
    struct batch batch = {0};
    batch_put_number(&batch, &key, due);
    rocks_write(store->rocks, &batch);
    batch_free(&batch);
}

/* Reports whether any key begins with the first `size` bytes of `first`. */
static bool
has_rows(struct store *store, enum family family, struct key first, size_t size)
{
    struct key end = key_behind_prefix(&first, size);
    const struct rocks_range range = {.family = family, .end = &end};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    bool found = rocks_seek(rows, &first);
    rocks_walk_end(rows);
    return found;
}

/* Selects the rows of the indexes that are being filled. */
static void
select_interrupted(struct store *store)
{
    const struct key first = key_filling(0, 0), end = key_behind_prefix(&first, 1);
    const struct rocks_range range = {.family = FAMILY_META, .end = &end};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    for (bool found = rocks_seek(rows, &first); found; found = rocks_next(rows)) {
        const struct key filling = key_copy(rocks_row(rows).key);
        const struct key prefix =
            key_values('V', get_be16(filling.bytes + 1), get_be16(filling.bytes + 3));
        buf_append(&store->repair.checked, &prefix, sizeof prefix);
    }
    rocks_walk_end(rows);
}

void
repair_open(struct store *store)
{
    struct repair *repair = &store->repair;
    const struct applied_point *applied = &store->applied;
    int failed = pthread_mutex_init(&repair->writing, NULL);
    QO_ASSERT(failed == 0);
    bool due = read_number(store, META_REPAIR_DUE) != 0;
    if (!due && applied->level < FEATURE_REPAIRS &&
        read_number(store, META_TRUSTED) != applied->index) {
        due = true;
        write_due(store, true); /* It is durable before any later commit. */
    }
    if (read_number(store, META_OVERFLOW) != 0) {
        due = true;
        write_due(store, true);
        repair_put_overflow(store, false);
        rocks_write(store->rocks, &store->batch);
    }
    if (due) {
        const struct key all = key_copy(bytes_text("V"));
        buf_append(&repair->checked, &all, sizeof all);
    } else {
        select_interrupted(store);
    }
    repair->checks_indexes = repair->checked.size > 0;
    if (due &&
        (store_first_kept(store, UINT16_MAX) > 0 ||
         has_rows(store, FAMILY_INDEX, key_forget(STORE_FORGOTTEN, BYTES_NONE), KEY_FORGET_ID))) {
        atomic_store(&repair->cleans, true);
        (void)erasures_note(&store->erased, applied->time);
    }
}

void
repair_close(struct store *store)
{
    pthread_mutex_destroy(&store->repair.writing);
    buf_free(&store->repair.checked);
}

void
repair_commit(struct store *store, const struct applied_point *applied)
{
    if (applied->level < FEATURE_REPAIRS) {
        struct key key = key_meta(META_TRUSTED);
        batch_put_number(&store->batch, &key, applied->index);
    }
}

void
repair_put_overflow(struct store *store, bool follows)
{
    struct key key = key_meta(META_OVERFLOW);
    batch_put_number(&store->batch, &key, follows);
}

/* -- Stale index rows ---------------------------------------------------------------------- */

/* Reports whether the order of an index row has the row's value, as of the last commit. */
static bool
is_current_row(struct store *store, struct bytes key, struct buf *encoded)
{
    struct store_indexed row;
    struct order_record record;
    if (!key_indexed_decode(key, &row)) {
        qo_fatal(FATAL_CORRUPT, "store: the key of an index row does not decode");
    }
    struct key order = key_order(hash_shard(row.id, store->shards), row.id);
    buf_clear(encoded);
    if (!rocks_get(store->rocks, NULL, FAMILY_ORDERS, &order, encoded)) {
        return false;
    }
    if (!order_record_decode(buf_bytes(encoded), &record)) {
        qo_fatal(FATAL_CORRUPT, "store: order '%.*s' does not decode", BYTES_FORMAT(row.id));
    }
    return index_has_key(store, row, &record, key);
}

/* Returns whether the row was deleted. The first check needs no lock, so commits wait only for the
 * few stale rows, whose orders are then in the block cache. */
static bool
delete_if_stale(struct store *store, struct bytes key, struct buf *encoded)
{
    if (is_current_row(store, key, encoded)) {
        return false;
    }
    pthread_mutex_lock(&store->repair.writing);
    bool stale = !is_current_row(store, key, encoded);
    if (stale) {
        struct key row = key_copy(key);
        struct batch batch = {0};
        batch_delete(&batch, FAMILY_INDEX, &row);
        rocks_write(store->rocks, &batch);
        batch_free(&batch);
    }
    pthread_mutex_unlock(&store->repair.writing);
    return stale;
}

/* Returns the number of deleted rows. */
static uint64_t
delete_stale_rows(struct store *store, const struct key *prefix)
{
    struct key next = *prefix, end = key_behind_prefix(prefix, prefix->size);
    const struct rocks_range range = {.family = FAMILY_INDEX, .end = &end, .passing = true};
    struct buf encoded = {0};
    struct balance balance = {0};
    uint64_t deleted = 0;
    for (bool more = true; more;) {
        struct rocks_walk *rows = rocks_walk(store->rocks, &range);
        more = rocks_seek(rows, &next);
        for (uint32_t i = 0; more && i < ROWS_PER_WALK; i++) {
            const struct bytes key = rocks_row(rows).key;
            deleted +=
                balance_suspects(&balance, store, key) && delete_if_stale(store, key, &encoded);
            more = rocks_next(rows);
        }
        if (more) {
            next = key_copy(rocks_row(rows).key);
        }
        rocks_walk_end(rows);
    }
    balance_free(&balance);
    buf_free(&encoded);
    return deleted;
}

void
repair_indexes(struct store *store)
{
    struct repair *repair = &store->repair;
    if (!repair->checks_indexes) {
        return;
    }
    uint64_t deleted = 0;
    for (size_t at = 0; at < repair->checked.size; at += sizeof(struct key)) {
        struct key prefix;
        memcpy(&prefix, repair->checked.data + at, sizeof prefix);
        deleted += delete_stale_rows(store, &prefix);
    }
    bool cleans = atomic_load(&repair->cleans);
    repair->checks_indexes = false;
    write_due(store, cleans);
    log_line(LOG_INFO, "indexes_checked", "stale_rows=%llu cleaning_follows=%s",
             (unsigned long long)deleted, cleans ? "yes" : "no");
}

void
repair_cleaned(struct store *store)
{
    if (atomic_exchange(&store->repair.cleans, false)) {
        QO_PRE(!store->repair.checks_indexes);
        write_due(store, false);
    }
}
