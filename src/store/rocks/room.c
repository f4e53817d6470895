/* See store/room.h. The simulator has no disk space to run out of, so it does not use this file.
 * Thread: each function of the header names its own. */
#include "store/room.h"

#include "common/assert.h"
#include "common/log.h"
#include "rocks_private.h"
#include "store_state.h"

static void
compact_orders(struct rocks *rocks, bool on)
{
    const char *option = "disable_auto_compactions", *value = on ? "false" : "true";
    char *error = NULL;
    rocksdb_set_options_cf(rocks->db, rocks->families[FAMILY_ORDERS], 1, &option, &value, &error);
    if (error != NULL) {
        qo_fatal(FATAL_STORAGE, "changing an option of the store: %s", error);
    }
}

void
store_check_room(struct store *store, uint64_t free_bytes, uint64_t margin_bytes)
{
    struct rocks *rocks = store->rocks;
    uint64_t orders_bytes = 0;
    (void)rocksdb_property_int_cf(rocks->db, rocks->families[FAMILY_ORDERS],
                                  "rocksdb.live-sst-files-size", &orders_bytes);
    uint64_t needed_bytes = orders_bytes + margin_bytes;
    bool lacks = orders_bytes > margin_bytes && free_bytes < needed_bytes;
    enum room now = lacks ? ROOM_LACKING : ROOM_ENOUGH;
    enum room before = atomic_exchange(&rocks->room, now);
    if (now == before) {
        return;
    }
    if (now == ROOM_ENOUGH || before == ROOM_ENOUGH) {
        compact_orders(rocks, !lacks);
    }
    if (now == ROOM_LACKING || before == ROOM_LACKING) {
        log_line(lacks ? LOG_WARN : LOG_INFO, lacks ? "compaction_waits" : "compaction_resumes",
                 "free_bytes=%llu needed_bytes=%llu", (unsigned long long)free_bytes,
                 (unsigned long long)needed_bytes);
    }
}

bool
store_lacks_room(const struct store *store)
{
    return atomic_load(&store->rocks->room) == ROOM_LACKING;
}
