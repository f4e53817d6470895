/*
 * table: the newest records of recently used resources, in memory.
 *
 * The table is a cache for the state thread, and holds the changes that the journal (journal.h) has
 * not merged into the resources' rows yet. Such a record is *dirty*, and is never evicted. The key
 * of a record is that of its row (keys.h). An empty record means that the resource has no row.
 *
 * Thread: only the state thread changes the table. Other threads call resource_table_read().
 */
#ifndef STORE_RESOURCES_TABLE_H
#define STORE_RESOURCES_TABLE_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"

struct cached_resource {
    struct cached_resource *next_dirty, *next_changed;
    uint64_t since;               /* The record is valid from this log index on. */
    uint64_t journal_row;         /* If it is dirty: the number of its newest row in the journal. */
    uint8_t *record;              /* Follows the key, unless it has outgrown that place. */
    struct cached_resource *next; /* In its bucket. */
    uint32_t hash;
    uint16_t record_size, record_capacity;
    bool is_dirty;
    bool is_changed; /* The record has changed since the last commit. */
    uint8_t key_size;
    uint8_t key[];
};

struct resource_table {
    /* Held for each change of `buckets`, `evicted_index` and the records, and by other threads. */
    pthread_mutex_t lock;
    struct arena arena;
    struct cached_resource **buckets;
    uint32_t buckets_count, count;           /* A power of two, and the number of records. */
    struct cached_resource *dirty, *changed; /* Lists. */
    uint32_t dirty_count;
    uint64_t bytes;         /* The memory of all records and buckets. */
    uint64_t merged_index;  /* The log index of the last merge. */
    uint64_t evicted_index; /* The same at the time of the last eviction. */
};

static inline struct bytes
cached_key(const struct cached_resource *resource)
{
    return bytes_make(resource->key, resource->key_size);
}

static inline struct bytes
cached_record(const struct cached_resource *resource)
{
    return bytes_make(resource->record, resource->record_size);
}

/* `index` is the last log index that the store has. */
void resource_table_open(struct resource_table *table, uint64_t index);
void resource_table_close(struct resource_table *table);

/* Returns NULL if the table does not have the resource. */
struct cached_resource *resource_table_find(const struct resource_table *table, struct bytes key);
/* Adds or replaces a record, which is valid from the log index `since` on. */
struct cached_resource *resource_table_put(struct resource_table *table, struct bytes key,
                                           struct bytes record, uint64_t since);
void resource_table_mark_dirty(struct resource_table *table, struct cached_resource *resource);
/* Calls `write` for each dirty record whose `journal_row` is below `end`, and makes it clean.
 * `index` is the log index of the commit that will write them. */
void resource_table_merge(struct resource_table *table, uint64_t end, uint64_t index,
                          void (*write)(void *context, const struct cached_resource *resource),
                          void *context);
/* If the table exceeds RESOURCE_CACHE_BYTES, evicts all records that are not dirty. */
void resource_table_trim(struct resource_table *table);

enum resource_place {
    RESOURCE_IN_TABLE,
    RESOURCE_IN_ROW, /* The resource's row is up to date, or rightly absent. */
    RESOURCE_UNKNOWN /* The table has changed since. The journal of the view may have the record. */
};
/* Returns where a view at the log index `index` finds the resource. For RESOURCE_IN_TABLE, appends
 * the record to `out`. Thread: any. */
enum resource_place resource_table_read(struct resource_table *table, struct bytes key,
                                        uint64_t index, struct buf *out);

#endif
