/*
 * rocks: everything that the store needs from RocksDB: sorted rows in a few column families. An
 * iterator is called a walk.
 *
 * The simulator replaces these functions (tests/simulation/media/media.c). All code that calls them
 * runs there unchanged, also through simulated crashes.
 *
 *   open, close       rocks_open()       rocks_close()
 *   write             rocks_write()      rocks_write_waits()
 *   read a row        rocks_get()        rocks_get_orders()      rocks_get_durable()
 *   ask only memory   rocks_lacks()
 *   read a past state rocks_snapshot()   rocks_snapshot_end()
 *   iterate           rocks_walk()       rocks_seek(), rocks_seek_back(), rocks_next(), rocks_row()
 *   make durable      rocks_checkpoint()
 *   drop events       rocks_compact()
 *   report sizes      rocks_sizes()
 *
 * Atomic    Reads, snapshots, checkpoints and a restart after a crash show a write completely or
 *           not at all, in all families.
 * Durable   A write is not durable when it returns, because RocksDB's write-ahead log is turned
 *           off. After a crash, the database has all writes up to a certain one, and no later
 *           write, in all families. It has at least the writes before the last checkpoint.
 *           It loses at most MEMTABLES_MAX memtables of each family.
 *           rocks_close() makes everything durable.
 * Snapshot  Shows the database as it was when the snapshot was created, between two writes.
 * Failure   A disk error or a damaged file ends the node here (FATAL_STORAGE, FATAL_CORRUPT).
 *
 * Thread: any, many at a time; a walk belongs to one thread.
 */
#ifndef STORE_ROCKS_ROCKS_H
#define STORE_ROCKS_ROCKS_H

#include <stdbool.h>
#include <stdint.h>

#include "batch.h"
#include "common/arena.h"
#include "common/bytes.h"
#include "keys.h"

/* RocksDB passes each row of the family `events` to a filter when it compacts the row, which can
 * happen at any time. The filter keeps the row, changes its value or drops it. Existing snapshots
 * show the change too; existing checkpoints do not. */
enum rocks_verdict { ROCKS_KEEP, ROCKS_CHANGE, ROCKS_DROP };
enum { ROCKS_CHANGED_MAX = 8 * 1024 };
struct rocks_changed {
    uint8_t bytes[ROCKS_CHANGED_MAX];
    size_t size;
};
typedef enum rocks_verdict (*rocks_filter_fn)(void *context, struct bytes key, struct bytes value,
                                              struct rocks_changed *changed_out);

enum { BLOCK_CACHE_DEFAULT_BYTES = 256 * 1024 * 1024 };
/* Writes stop while a family has this many memtables that are not flushed. That bounds the memory,
 * and the work that a node repeats after a crash. With more than three, RocksDB would already slow
 * writes down one memtable earlier. */
enum { MEMTABLES_MAX = 3 };

struct rocks_options {
    uint32_t shards;            /* The first byte of the keys of `orders` is below this. */
    uint64_t block_cache_bytes; /* 0: the default. */
    uint64_t memtable_bytes;    /* For each family except `meta`. 0: the default. */
    /* Memory for the indexes and filters of the files of `orders`; 0: no limit. If it may not be
     * enough for all of them, it is added to the block cache, which holds those in use. */
    uint64_t filter_bytes;
    uint64_t compaction_bytes_per_s; /* 0: the default. */
    bool read_only;                  /* Leaves the files unchanged. Writes are not allowed. */
    bool checks_room;                /* See store/room.h. */
    rocks_filter_fn filter;          /* May be NULL. Any thread may call it. */
    void *filter_context;
};

/* Opens the database in `directory`, or creates one unless `read_only`. */
struct rocks *rocks_open(const char *directory, const struct rocks_options *options);
/* All walks and snapshots must have ended. */
void rocks_close(struct rocks *rocks);

/* Writes the rows of the batch in their order, and empties it. */
void rocks_write(struct rocks *rocks, struct batch *batch);
/* Reports whether a write would wait for flushes or compactions. */
bool rocks_write_waits(struct rocks *rocks);

/* All walks through a snapshot must end before the snapshot. */
struct rocks_snapshot;
const struct rocks_snapshot *rocks_snapshot(struct rocks *rocks);
void rocks_snapshot_end(struct rocks *rocks, const struct rocks_snapshot *snapshot);

/* Appends the value of `key` to `out`, as the snapshot shows it. If `snapshot` is NULL, reads the
 * current value. Returns false if the key does not exist. */
bool rocks_get(struct rocks *rocks, const struct rocks_snapshot *snapshot, enum family family,
               const struct key *key, struct buf *out);
/* The same as rocks_get(), but reads only what is on disk: the state that would remain after a
 * crash. */
bool rocks_get_durable(struct rocks *rocks, enum family family, const struct key *key,
                       struct buf *out);
/* Returns true if the memtables, filters and cached blocks prove that the key does not exist now.
 * Never reads the disk, so it may also return false for a missing key. */
bool rocks_lacks(struct rocks *rocks, enum family family, const struct key *key);
/* Reads many keys of `orders` in one call. The values are allocated in `arena`. The value of a
 * missing key is BYTES_NONE. The blocks that it reads are not added to the block cache, because
 * the state thread has its own cache of orders, unless the filters are in the block cache too. */
enum { ROCKS_GET_ORDERS_MAX = 64 };
void rocks_get_orders(struct rocks *rocks, const struct key *keys, uint32_t count,
                      struct arena *arena, struct bytes *values_out);

/* The rows of one family that a walk visits, in key order. A walk through `orders` first sorts the
 * rows that are still in memtables, which can take a second. */
struct rocks_range {
    enum family family;
    const struct rocks_snapshot *snapshot; /* If NULL, the walk shows the state at its start. */
    /* The first key of the range and the first key after it, or NULL for no limit. The walk copies
     * them. Without a limit, a move steps over all deleted rows until it finds any other row. */
    const struct key *begin, *end;
    bool passing; /* If set, the blocks that the walk reads are not added to the block cache. */
};
struct rocks_walk;
struct rocks_walk *rocks_walk(struct rocks *rocks, const struct rocks_range *range);
void rocks_walk_end(struct rocks_walk *walk);
/* rocks_seek() moves the walk to the first row at or after `key`, rocks_seek_back() to the last row
 * at or before `key`, and the other two by one row. They return false if there is no such row. */
bool rocks_seek(struct rocks_walk *walk, const struct key *key);
bool rocks_seek_back(struct rocks_walk *walk, const struct key *key);
bool rocks_next(struct rocks_walk *walk);
bool rocks_previous(struct rocks_walk *walk);
/* The current row. Valid until the walk moves. */
struct rocks_row {
    struct bytes key, value;
};
struct rocks_row rocks_row(const struct rocks_walk *walk);

/* Makes everything written so far durable, and creates a copy of the database in `directory`, which
 * must not exist. Writes continue meanwhile. The copy shows the state between two writes. */
void rocks_checkpoint(struct rocks *rocks, const char *directory);

/* Compacts the files with keys from `from` up to `end`, exclusive. In the family `events`, the
 * filter sees all their rows. Afterwards the files contain no deleted or overwritten rows, except
 * those that an open snapshot shows. An empty key means no limit. Returns false if a compaction has
 * failed, for example on a full disk: the old rows may then remain. Blocks; writes continue
 * meanwhile. */
bool rocks_compact(struct rocks *rocks, enum family family, const struct key *from,
                   const struct key *end);
/* Returns the key up to which a compaction from `from` rewrites only one file of the deepest level,
 * or an empty key if that is the last file. */
struct key rocks_step_end(struct rocks *rocks, enum family family, const struct key *from);

/* Calls `each` with the name and value of each statistic. The statistics are sizes in bytes (of
 * files, memtables, the cache and pending compactions), estimated numbers of rows, and the number
 * of flushes. */
void rocks_sizes(struct rocks *rocks, void (*each)(void *context, const char *name, uint64_t bytes),
                 void *context);

#endif
