/* See store/room.h. The simulator has no disk space to run out of, so it does not use this file.
 * Thread: each function of the header names its own. */
#include "store/room.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"
#include "common/log.h"
#include "rewrite.h"
#include "rocks_private.h"
#include "store_state.h"
#include "tables.h"

/* Returns the number of flushed files of orders, or 0 if they have not piled up. */
static uint32_t
count_extra_flushes(struct rocks *rocks)
{
    char *files = rocksdb_property_value_cf(rocks->db, rocks->families[FAMILY_ORDERS],
                                            "rocksdb.num-files-at-level0");
    QO_ASSERT(files != NULL);
    uint32_t count = (uint32_t)strtoul(files, NULL, 10);
    rocksdb_free(files);
    return count > ORDERS_FLUSHES_MERGED ? count : 0;
}

static void
set_family_options(struct rocks *rocks, enum family family, int count, const char *const *options,
                   const char *const *values)
{
    char *error = NULL;
    rocksdb_set_options_cf(rocks->db, rocks->families[family], count, options, values, &error);
    if (error != NULL) {
        qo_fatal(FATAL_STORAGE, "changing an option of the store: %s", error);
    }
}

/* Turns the compaction of orders on or off, according to `room` and `is_suspended`, and raises the
 * limits of flushed files by `extra_flushes`.
 *
 * RocksDB ignores these limits while compactions are off, and applies them as soon as they are on
 * again. It would then stop all writes until it has merged the files that have piled up. So the
 * limits are raised in the same call. */
static void
compact_orders(struct rocks *rocks, uint32_t extra_flushes)
{
    static const char *const options[] = {
        "disable_auto_compactions", "level0_slowdown_writes_trigger", "level0_stop_writes_trigger"};
    char slowed[16], stopped[16];
    bool on = atomic_load(&rocks->room) == ROOM_ENOUGH &&
              !atomic_load(&rocks->is_suspended[FAMILY_ORDERS]);
#if defined(QO_MUTANT_FLUSHES_STOP_WRITES)
    extra_flushes = 0;
#endif
    (void)snprintf(slowed, sizeof slowed, "%u", (unsigned)(ORDERS_FLUSHES_SLOWED + extra_flushes));
    (void)snprintf(stopped, sizeof stopped, "%u",
                   (unsigned)(ORDERS_FLUSHES_STOPPED + extra_flushes));
    const char *const values[] = {on ? "false" : "true", slowed, stopped};
    set_family_options(rocks, FAMILY_ORDERS, sizeof options / sizeof options[0], options, values);
    rocks->extra_flushes = extra_flushes;
}

void
rocks_suspend_compactions(struct rocks *rocks, enum family family, bool suspends)
{
    const char *const option = "disable_auto_compactions", *value = suspends ? "true" : "false";
    if (atomic_exchange(&rocks->is_suspended[family], suspends) == suspends) {
        return;
    }
    if (family == FAMILY_ORDERS) {
        compact_orders(rocks, count_extra_flushes(rocks));
    } else {
        set_family_options(rocks, family, 1, &option, &value);
    }
}

/* Estimates the output of the largest automatic compaction of orders. The first level can be a tier
 * of 0.7.0. */
static uint64_t
largest_compaction_bytes(struct rocks *rocks)
{
    struct tables tables = tables_open(rocks, FAMILY_ORDERS);
    uint64_t flushed = tables_first_level_bytes(&tables);
    uint64_t widest = tables_widest_merge_bytes(&tables);
    uint64_t usual = rocks_file_scale(rocks->memtable_bytes) * COMPACTION_MEMTABLES;
    tables_close(&tables);
    return flushed + (widest > usual ? widest : usual);
}

/* Returns the space for the largest compaction of orders. Lists their files only if a whole copy
 * would not fit into `spare_bytes`. */
static uint64_t
compaction_room(struct rocks *rocks, uint64_t spare_bytes)
{
    uint64_t orders = rocks_family_bytes(rocks, FAMILY_ORDERS);
    uint64_t largest = orders > spare_bytes ? largest_compaction_bytes(rocks) : orders;
    return largest < orders ? largest : orders;
}

/* The need grows with each flush. So the logged one is an eighth higher, and is logged again once
 * it is too low. */
static void
log_room(struct rocks *rocks, bool lacks, uint64_t free_bytes, uint64_t needed_bytes)
{
    if (lacks ? needed_bytes > rocks->logged_need : rocks->logged_need > 0) {
        rocks->logged_need = lacks ? needed_bytes + needed_bytes / 8 : 0;
        log_line(lacks ? LOG_WARN : LOG_INFO, lacks ? "compaction_waits" : "compaction_resumes",
                 "free_bytes=%llu needed_bytes=%llu", (unsigned long long)free_bytes,
                 (unsigned long long)(lacks ? rocks->logged_need : needed_bytes));
    }
}

void
store_check_room(struct store *store, uint64_t free_bytes, uint64_t margin_bytes)
{
    struct rocks *rocks = store->rocks;
    uint64_t compaction_bytes =
        compaction_room(rocks, free_bytes > margin_bytes ? free_bytes - margin_bytes : 0);
    uint64_t needed_bytes = compaction_bytes + margin_bytes;
    bool lacks = compaction_bytes > margin_bytes && free_bytes < needed_bytes;
    /* While a copy keeps the old files, dropping events frees nothing. */
    atomic_store(&store->removal.waits,
                 free_bytes < margin_bytes / 2 || rewrite_has_any_copy(store));
    enum room now = lacks ? ROOM_LACKING : ROOM_ENOUGH;
    pthread_mutex_lock(&rocks->switching);
    enum room before = atomic_exchange(&rocks->room, now);
    uint32_t extra_flushes = count_extra_flushes(rocks);
    bool caught_up = !lacks && rocks->extra_flushes > 0 && extra_flushes == 0;
    if ((now == ROOM_ENOUGH) != (before == ROOM_ENOUGH) || caught_up) {
        compact_orders(rocks, extra_flushes);
    }
    pthread_mutex_unlock(&rocks->switching);
    log_room(rocks, lacks, free_bytes, needed_bytes);
}

bool
store_lacks_room(const struct store *store)
{
    return atomic_load(&store->rocks->room) == ROOM_LACKING;
}
