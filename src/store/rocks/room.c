/* See store/room.h. The simulator has no disk space to run out of, so it does not use this file.
 * Thread: each function of the header names its own. */
#include "store/room.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"
#include "common/log.h"
#include "rocks_private.h"
#include "store_state.h"

/* Each file of level 0 is a tier. The other levels add at most six tiers. */
static uint32_t
count_flushed_tiers(struct rocks *rocks)
{
    char *files = rocksdb_property_value_cf(rocks->db, rocks->families[FAMILY_ORDERS],
                                            "rocksdb.num-files-at-level0");
    QO_ASSERT(files != NULL);
    uint32_t count = (uint32_t)strtoul(files, NULL, 10);
    rocksdb_free(files);
    return count;
}

/* Turns the compaction of orders on or off, and raises the limits of tiers by `extra_tiers`.
 *
 * RocksDB ignores these limits while compactions are off, and applies them as soon as they are on
 * again. It would then stop all writes until it has merged the tiers that have piled up. So the
 * limits are raised in the same call. */
static void
compact_orders(struct rocks *rocks, bool on, uint32_t extra_tiers)
{
    static const char *const options[] = {
        "disable_auto_compactions", "level0_slowdown_writes_trigger", "level0_stop_writes_trigger"};
    char slowed[16], stopped[16], *error = NULL;
#if defined(QO_MUTANT_TIERS_STOP_WRITES)
    extra_tiers = 0;
#endif
    (void)snprintf(slowed, sizeof slowed, "%u", (unsigned)(ORDERS_TIERS_SLOWED + extra_tiers));
    (void)snprintf(stopped, sizeof stopped, "%u", (unsigned)(ORDERS_TIERS_STOPPED + extra_tiers));
    const char *const values[] = {on ? "false" : "true", slowed, stopped};
    rocksdb_set_options_cf(rocks->db, rocks->families[FAMILY_ORDERS],
                           sizeof options / sizeof options[0], options, values, &error);
    if (error != NULL) {
        qo_fatal(FATAL_STORAGE, "changing an option of the store: %s", error);
    }
    rocks->extra_tiers = extra_tiers;
}

static uint64_t
family_bytes(struct rocks *rocks, enum family family)
{
    uint64_t bytes = 0;
    (void)rocksdb_property_int_cf(rocks->db, rocks->families[family], "rocksdb.live-sst-files-size",
                                  &bytes);
    return bytes;
}

void
store_check_room(struct store *store, uint64_t free_bytes, uint64_t margin_bytes)
{
    struct rocks *rocks = store->rocks;
    uint64_t orders_bytes = family_bytes(rocks, FAMILY_ORDERS);
    uint64_t needed_bytes = orders_bytes + margin_bytes;
    bool lacks = orders_bytes > margin_bytes && free_bytes < needed_bytes;
    uint64_t copy_bytes = orders_bytes + family_bytes(rocks, FAMILY_INDEX) + margin_bytes / 2;
    bool orders_need_more = orders_bytes > margin_bytes && needed_bytes > copy_bytes;
    atomic_store(&store->removal.cleaning_bytes, orders_need_more ? needed_bytes : copy_bytes);
    atomic_store(&store->removal.lacks_room, free_bytes < margin_bytes / 2);
    enum room now = lacks ? ROOM_LACKING : ROOM_ENOUGH;
    enum room before = atomic_exchange(&rocks->room, now);
    uint32_t tiers = count_flushed_tiers(rocks);
    uint32_t extra_tiers = tiers > ORDERS_TIERS_MERGED ? tiers : 0;
    bool caught_up = !lacks && rocks->extra_tiers > 0 && extra_tiers == 0;
    if ((now == ROOM_ENOUGH) != (before == ROOM_ENOUGH) || caught_up) {
        compact_orders(rocks, !lacks, extra_tiers);
    }
    if (lacks != (before == ROOM_LACKING)) {
        log_line(lacks ? LOG_WARN : LOG_INFO, lacks ? "compaction_waits" : "compaction_resumes",
                 "free_bytes=%llu needed_bytes=%llu", (unsigned long long)free_bytes,
                 (unsigned long long)needed_bytes);
    }
}

uint64_t
store_room_for_cleaning(const struct store *store)
{
    return atomic_load(&store->removal.cleaning_bytes);
}

bool
store_lacks_room(const struct store *store)
{
    return atomic_load(&store->rocks->room) == ROOM_LACKING;
}
