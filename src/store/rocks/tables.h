/*
 * tables: the table files of one family at one moment, and how to divide their compaction into
 * steps. Thread: any; a list belongs to one thread.
 */
#ifndef STORE_ROCKS_TABLES_H
#define STORE_ROCKS_TABLES_H

#include "rocks_private.h"

struct table {
    struct bytes first, last; /* Its lowest and its highest key. */
    uint64_t bytes;
    int level;
};

struct tables {
    struct table *list; /* Sorted by `first`, and then with the deepest level first. */
    uint32_t count;
    int first_level;                  /* The level into which flushed files are compacted. */
    const rocksdb_livefiles_t *files; /* Owns the keys. */
};

struct tables tables_open(struct rocks *rocks, enum family family);
void tables_close(struct tables *tables);

/* Returns the size of the flushed files and of the first level. One compaction can take them all,
 * whatever its limit. */
uint64_t tables_first_level_bytes(const struct tables *tables);

/* Returns the size of the largest merge of one file with the files that it overlaps in the next
 * level. RocksDB cannot divide such a merge, whatever its limit. It normally writes narrow files,
 * but one in a tier of 0.7.0 can overlap all orders. */
uint64_t tables_widest_merge_bytes(const struct tables *tables);

struct tables_step {
    struct key next; /* The first key after the step; empty if the step includes the last file. */
    uint64_t bytes;  /* The size of the files that overlap the step. */
};

/* Returns the first step of a compaction from `from` up to `end`, exclusive. An empty key means no
 * limit. The step has about `bytes_max`, but at least one file. A compaction rewrites whole files,
 * so a step ends only between two files of the deepest level there, even if that is after `end`. */
struct tables_step tables_step(const struct tables *tables, struct bytes from, struct bytes end,
                               uint64_t bytes_max);

#endif
