/* See table.h. Thread: state, except resource_table_read(). */
#include "table.h"

#include "bounds.h"
#include "common/assert.h"
#include "common/hash.h"

/* A lookup mostly waits for memory. So there are few buckets, the resources lie close together in
 * an arena, and each has room for a record without holders right after its key, including a
 * typical history. */
enum { BUCKETS_MIN = 4, RECORD_CAPACITY_MIN = 8 + 8 + 1 + 10 };

static uint32_t
hash_of_key(struct bytes key)
{
    return (uint32_t)hash_xxh64(key);
}

static struct cached_resource **
bucket_of(const struct resource_table *table, uint32_t hash)
{
    return &table->buckets[hash & (table->buckets_count - 1)];
}

static void
resize_buckets(struct resource_table *table, uint32_t count)
{
    struct cached_resource **old = table->buckets;
    uint32_t old_count = table->buckets_count;
    table->buckets = mem_zalloc(count * sizeof(struct cached_resource *));
    table->buckets_count = count;
    table->bytes += (count - old_count) * sizeof(struct cached_resource *);
    for (uint32_t i = 0; i < old_count; i++) {
        while (old[i] != NULL) {
            struct cached_resource *resource = old[i], **bucket = bucket_of(table, resource->hash);
            old[i] = resource->next;
            resource->next = *bucket;
            *bucket = resource;
        }
    }
    mem_free(old);
}

void
resource_table_open(struct resource_table *table, uint64_t index)
{
    *table = (struct resource_table){.merged_index = index, .evicted_index = index};
    resize_buckets(table, BUCKETS_MIN);
    int failed = pthread_mutex_init(&table->lock, NULL);
    QO_ASSERT(failed == 0);
}

void
resource_table_close(struct resource_table *table)
{
    arena_free(&table->arena);
    mem_free(table->buckets);
    pthread_mutex_destroy(&table->lock);
}

static struct cached_resource *
find_cached(const struct resource_table *table, struct bytes key, uint32_t hash)
{
    struct cached_resource *resource = *bucket_of(table, hash);
    while (resource != NULL &&
           (resource->hash != hash || !bytes_equal(cached_key(resource), key))) {
        resource = resource->next;
    }
    return resource;
}

struct cached_resource *
resource_table_find(const struct resource_table *table, struct bytes key)
{
    return find_cached(table, key, hash_of_key(key));
}

static void *
allocate_in_table(struct resource_table *table, size_t size)
{
    table->bytes += size + sizeof(uint64_t) - 1; /* The arena aligns each allocation. */
    return arena_alloc(&table->arena, size);
}

static struct cached_resource *
add_cached(struct resource_table *table, struct bytes key, uint32_t hash)
{
    QO_PRE(key.size <= UINT8_MAX);
    if (++table->count > table->buckets_count / 2 &&
        table->buckets_count < RESOURCE_CACHE_BUCKETS_MAX) {
        resize_buckets(table, 2 * table->buckets_count);
    }
    struct cached_resource **bucket = bucket_of(table, hash);
    struct cached_resource *resource =
        allocate_in_table(table, sizeof *resource + key.size + RECORD_CAPACITY_MIN);
    *resource = (struct cached_resource){.next = *bucket,
                                         .hash = hash,
                                         .record_capacity = RECORD_CAPACITY_MIN,
                                         .key_size = (uint8_t)key.size};
    memcpy(resource->key, key.data, key.size);
    resource->record = resource->key + key.size;
    *bucket = resource;
    return resource;
}

static void
set_cached_record(struct resource_table *table, struct cached_resource *resource,
                  struct bytes record, uint64_t since)
{
    QO_PRE(record.size <= UINT16_MAX);
    if (record.size > resource->record_capacity) {
        resource->record = allocate_in_table(table, record.size);
        resource->record_capacity = (uint16_t)record.size;
    }
    if (record.size > 0) {
        memcpy(resource->record, record.data, record.size);
    }
    resource->record_size = (uint16_t)record.size;
    resource->since = since;
}

struct cached_resource *
resource_table_put(struct resource_table *table, struct bytes key, struct bytes record,
                   uint64_t since)
{
    uint32_t hash = hash_of_key(key);
    struct cached_resource *resource = find_cached(table, key, hash);
    pthread_mutex_lock(&table->lock);
    if (resource == NULL) {
        resource = add_cached(table, key, hash);
    }
    set_cached_record(table, resource, record, since);
    pthread_mutex_unlock(&table->lock);
    return resource;
}

void
resource_table_mark_dirty(struct resource_table *table, struct cached_resource *resource)
{
    if (!resource->is_dirty) {
        resource->is_dirty = true;
        resource->next_dirty = table->dirty;
        table->dirty = resource;
        table->dirty_count++;
    }
}

void
resource_table_merge(struct resource_table *table, uint64_t end, uint64_t index,
                     void (*write)(void *context, const struct cached_resource *resource),
                     void *context)
{
    for (struct cached_resource **at = &table->dirty; *at != NULL;) {
        struct cached_resource *resource = *at;
        if (resource->journal_row >= end) {
            at = &resource->next_dirty;
            continue;
        }
        write(context, resource);
        resource->is_dirty = false;
        *at = resource->next_dirty;
        table->dirty_count--;
    }
    table->merged_index = index;
}

/* A frequently used resource is usually dirty, and otherwise costs one read to load again. */
void
resource_table_trim(struct resource_table *table)
{
    QO_PRE(table->changed == NULL);
    if (table->bytes <= RESOURCE_CACHE_BYTES) {
        return;
    }
    struct arena old = table->arena;
    const struct cached_resource *dirty = table->dirty;
    pthread_mutex_lock(&table->lock);
    table->arena = (struct arena){0};
    table->evicted_index = table->merged_index;
    table->dirty = NULL;
    table->count = table->dirty_count = 0;
    table->bytes = table->buckets_count * sizeof(struct cached_resource *);
    memset(table->buckets, 0, table->bytes);
    for (; dirty != NULL; dirty = dirty->next_dirty) {
        struct cached_resource *copy = add_cached(table, cached_key(dirty), dirty->hash);
        set_cached_record(table, copy, cached_record(dirty), dirty->since);
        copy->journal_row = dirty->journal_row;
        resource_table_mark_dirty(table, copy);
    }
    pthread_mutex_unlock(&table->lock);
    arena_free(&old);
}

enum resource_place
resource_table_read(struct resource_table *table, struct bytes key, uint64_t index, struct buf *out)
{
    enum resource_place place = RESOURCE_UNKNOWN;
    pthread_mutex_lock(&table->lock);
    const struct cached_resource *resource = resource_table_find(table, key);
    if (resource != NULL && resource->since <= index) {
        buf_append(out, resource->record, resource->record_size);
        place = RESOURCE_IN_TABLE;
    } else if (resource == NULL && table->evicted_index <= index) {
        /* No resource of the view's journal has been evicted. */
        place = RESOURCE_IN_ROW;
    }
    pthread_mutex_unlock(&table->lock);
    return place;
}
