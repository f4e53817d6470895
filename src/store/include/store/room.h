/*
 * room: prevents the largest compaction from filling the disk.
 *
 * This compaction writes a new copy of all orders. Their old files are deleted only afterwards,
 * when no checkpoint has them any more. If the disk has no room for such a copy, the files of
 * orders are not compacted, and no cleaning starts (store/clean.h). Reads and writes continue, but
 * reads become slower with each flush. A compaction that has already started continues. When the
 * disk has room again, writes continue while RocksDB merges the files that have piled up.
 *
 * This applies only to a store that was opened with `checks_room`. Such a store does not compact
 * orders before the first check.
 */
#ifndef STORE_ROOM_H
#define STORE_ROOM_H

#include <stdbool.h>
#include <stdint.h>

struct store;

/* Stops or resumes the compaction of orders. `margin_bytes` of the `free_bytes` must remain after a
 * copy. Orders that need less than the margin are always compacted, since the margin is meant for
 * such work. Call it about once per second. Blocks on disk. Thread: background, one at a time. */
void store_check_room(struct store *store, uint64_t free_bytes, uint64_t margin_bytes);

/* Returns whether the last check has found too little room. Thread: any. */
bool store_lacks_room(const struct store *store);

/* Returns the free disk space that a cleaning needs, as of the last check: room for a copy of the
 * orders and the indexes, and half of the margin. The events that it rewrites cannot be estimated.
 * So their compaction, which proceeds in ranges, pauses while less than half of the margin is free.
 * Thread: any. */
uint64_t store_room_for_cleaning(const struct store *store);

#endif
