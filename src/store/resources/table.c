/* See table.h. Thread: state, except resource_table_read(). */
#include "table.h"

#include "bounds.h"
#include "common/assert.h"
#include "common/hash.h"

/* An estimate of the memory that malloc() adds to the two allocations of a resource. */
enum { ALLOCATION_OVERHEAD = 48 };

void
resource_table_open(struct resource_table *table, uint64_t index)
{
    *table = (struct resource_table){
        .buckets = mem_zalloc(RESOURCE_CACHE_BUCKETS * sizeof(struct cached_resource *)),
        .merged_index = index};
    int failed = pthread_mutex_init(&table->lock, NULL);
    QO_ASSERT(failed == 0);
}

static void
free_cached(struct resource_table *table, struct cached_resource *resource)
{
    table->bytes -=
        sizeof *resource + ALLOCATION_OVERHEAD + resource->key_size + resource->record_capacity;
    mem_free(resource->record);
    mem_free(resource);
}

void
resource_table_close(struct resource_table *table)
{
    for (uint32_t i = 0; table->bytes > 0 && i < RESOURCE_CACHE_BUCKETS; i++) {
        while (table->buckets[i] != NULL) {
            struct cached_resource *resource = table->buckets[i];
            table->buckets[i] = resource->next;
            free_cached(table, resource);
        }
    }
    mem_free(table->buckets);
    pthread_mutex_destroy(&table->lock);
}

static struct cached_resource *
find_cached(const struct resource_table *table, struct bytes key, uint64_t hash)
{
    struct cached_resource *resource = table->buckets[hash % RESOURCE_CACHE_BUCKETS];
    while (resource != NULL &&
           (resource->hash != hash || !bytes_equal(cached_key(resource), key))) {
        resource = resource->next;
    }
    return resource;
}

struct cached_resource *
resource_table_find(const struct resource_table *table, struct bytes key)
{
    return find_cached(table, key, hash_xxh64(key));
}

static struct cached_resource *
add_cached(struct resource_table *table, struct bytes key, uint64_t hash)
{
    QO_PRE(key.size <= UINT8_MAX);
    struct cached_resource **bucket = &table->buckets[hash % RESOURCE_CACHE_BUCKETS];
    struct cached_resource *resource = mem_alloc(sizeof *resource + key.size);
    *resource =
        (struct cached_resource){.next = *bucket, .hash = hash, .key_size = (uint8_t)key.size};
    memcpy(resource->key, key.data, key.size);
    table->bytes += sizeof *resource + ALLOCATION_OVERHEAD + key.size;
    *bucket = resource;
    return resource;
}

struct cached_resource *
resource_table_put(struct resource_table *table, struct bytes key, struct bytes record,
                   uint64_t since)
{
    QO_PRE(record.size <= UINT16_MAX);
    uint64_t hash = hash_xxh64(key);
    struct cached_resource *resource = find_cached(table, key, hash);
    pthread_mutex_lock(&table->lock);
    if (resource == NULL) {
        resource = add_cached(table, key, hash);
    }
    if (record.size > resource->record_capacity) {
        table->bytes += record.size - resource->record_capacity;
        resource->record = mem_realloc(resource->record, record.size);
        resource->record_capacity = (uint16_t)record.size;
    }
    if (record.size > 0) {
        memcpy(resource->record, record.data, record.size);
    }
    resource->record_size = (uint16_t)record.size;
    resource->since = since;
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
resource_table_merged(struct resource_table *table, uint64_t index)
{
    for (; table->dirty != NULL; table->dirty = table->dirty->next_dirty) {
        table->dirty->is_dirty = false;
    }
    table->dirty_count = 0;
    pthread_mutex_lock(&table->lock);
    table->merged_index = index;
    pthread_mutex_unlock(&table->lock);
}

/* Evicts at random. A frequently used resource is usually dirty, and otherwise costs one read. */
void
resource_table_trim(struct resource_table *table)
{
    QO_PRE(table->changed == NULL);
    for (uint32_t i = 0; table->bytes > RESOURCE_CACHE_BYTES && i < RESOURCE_CACHE_BUCKETS; i++) {
        struct cached_resource **link = &table->buckets[table->hand];
        table->hand = (table->hand + 1) % RESOURCE_CACHE_BUCKETS;
        pthread_mutex_lock(&table->lock);
        while (*link != NULL) {
            struct cached_resource *resource = *link;
            if (resource->is_dirty) {
                link = &resource->next;
            } else {
                *link = resource->next;
                free_cached(table, resource);
            }
        }
        pthread_mutex_unlock(&table->lock);
    }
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
    } else if (resource == NULL && table->merged_index <= index) {
        /* The table has every resource of the present journal, which includes that of the view. */
        place = RESOURCE_IN_ROW;
    }
    pthread_mutex_unlock(&table->lock);
    return place;
}
