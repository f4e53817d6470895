/*
 * room: prevents RocksDB's own compactions of orders from filling the disk.
 *
 * A compaction deletes its old files only after it has written the new ones. If the disk has no
 * room for the largest one (rocks/room.c), the files of orders are not compacted. Reads and
 * writes continue, but reads become slower with each flush. A compaction that has already started
 * continues. When the disk has room again, writes continue while RocksDB merges the files that have
 * piled up. A cleaning checks the room for each of its steps instead (store/clean.h).
 *
 * This applies only to a store that was opened with `checks_room`. Such a store does not compact
 * orders before the first check.
 */
#ifndef STORE_ROOM_H
#define STORE_ROOM_H

#include <stdbool.h>
#include <stdint.h>

struct store;

/* Stops or resumes the compaction of orders. `margin_bytes` of the `free_bytes` must remain during
 * a compaction. One that needs less than the margin always runs, since the margin is meant for such
 * work. Below half of the margin, and during a backup or a transfer, store_clean_events() pauses
 * too. Call it about once per second. Blocks on disk. Thread: background, one at a time. */
void store_check_room(struct store *store, uint64_t free_bytes, uint64_t margin_bytes);

/* Returns whether the last check has found too little room. Thread: any. */
bool store_lacks_room(const struct store *store);

#endif
