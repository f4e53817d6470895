/* See read_cache.h. Thread: any, except read_cache_changes(). */
#include "read_cache.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "common/assert.h"

enum {
    RINGS = 16, /* Each has its own lock. */
    WAYS = 3,   /* Records in a bucket. */
    BYTES_PER_BUCKET = 512,
    RING_RECORDS_MIN = 8, /* A record that is too large for this is not cached. */
    TAG_BITS = 8,
    TAG_MASK = (1 << TAG_BITS) - 1,
};

/* A way is 0, or has the position of an entry in its upper bits, and a part of the hash in its
 * lowest TAG_BITS. The ways are protected by the lock of the bucket's ring. */
struct bucket {
    uint64_t ways[WAYS];
};

/* In a ring, this is followed by the id and the record. */
struct entry {
    uint64_t index;
    uint32_t id_size, record_size;
};

/* A position counts the bytes that were appended to the ring. An entry is never split. */
struct ring {
    pthread_mutex_t lock;
    uint8_t *bytes; /* NULL until the first entry. */
    uint64_t end;   /* The position after the newest entry. */
};

struct mark {
    _Atomic uint64_t changed; /* The index of read_cache_changes(). */
};

struct partition {
    struct bucket *buckets;
    uint64_t buckets_count, ring_size;
    struct ring *rings;
};

struct read_cache {
    struct mark *marks;
    uint64_t marks_count;
    struct partition partitions[READ_CACHE_USES];
};

static uint64_t
count_buckets(uint64_t bytes)
{
    uint64_t count = bytes / BYTES_PER_BUCKET;
    QO_PRE(count > 0);
    return count < UINT32_MAX ? count : UINT32_MAX;
}

static void
open_partition(struct partition *partition, uint64_t bytes)
{
    partition->buckets_count = count_buckets(bytes);
    partition->buckets = mem_zalloc(partition->buckets_count * sizeof *partition->buckets);
    partition->ring_size = (bytes - partition->buckets_count * sizeof *partition->buckets) / RINGS;
    partition->rings = mem_zalloc(RINGS * sizeof *partition->rings);
    for (uint32_t i = 0; i < RINGS; i++) {
        pthread_mutex_init(&partition->rings[i].lock, NULL);
        /* Position 0, which an unused way has, then counts as overwritten. */
        partition->rings[i].end = 2 * partition->ring_size;
    }
}

static void
close_partition(struct partition *partition)
{
    for (uint32_t i = 0; i < RINGS; i++) {
        pthread_mutex_destroy(&partition->rings[i].lock);
        mem_free(partition->rings[i].bytes);
    }
    mem_free(partition->rings);
    mem_free(partition->buckets);
}

struct read_cache *
read_cache_open(uint64_t by_id_bytes, uint64_t search_bytes)
{
    struct read_cache *cache = mem_zalloc(sizeof *cache);
    cache->marks_count = count_buckets(by_id_bytes);
    uint64_t marks_bytes = cache->marks_count * sizeof *cache->marks;
    cache->marks = mem_zalloc(marks_bytes);
    open_partition(&cache->partitions[READ_CACHE_BY_ID], by_id_bytes - marks_bytes);
    open_partition(&cache->partitions[READ_CACHE_SEARCH], search_bytes);
    return cache;
}

void
read_cache_close(struct read_cache *cache)
{
    close_partition(&cache->partitions[READ_CACHE_BY_ID]);
    close_partition(&cache->partitions[READ_CACHE_SEARCH]);
    mem_free(cache->marks);
    mem_free(cache);
}

/* Maps a hash to a number below `count`. */
static uint64_t
slot_of(uint64_t hash, uint64_t count)
{
    return ((hash >> 32) * count) >> 32;
}

static _Atomic uint64_t *
mark_of(struct read_cache *cache, uint64_t hash)
{
    return &cache->marks[slot_of(hash, cache->marks_count)].changed;
}

void
read_cache_changes(struct read_cache *cache, uint64_t hash, uint64_t index)
{
    atomic_store_explicit(mark_of(cache, hash), index, memory_order_release);
}

/* Returns the bytes of a way's entry and reads its head, if the entry has the key's id. Otherwise
 * returns NULL. */
static const uint8_t *
find_entry(const struct partition *partition, const struct ring *ring, uint64_t way,
           const struct read_cache_key *key, struct entry *entry_out)
{
    uint64_t position = way >> TAG_BITS;
    if (((way ^ key->hash) & TAG_MASK) != 0 || ring->end - position > partition->ring_size) {
        return NULL;
    }
    const uint8_t *at = ring->bytes + (position % partition->ring_size);
    memcpy(entry_out, at, sizeof *entry_out);
    return bytes_equal(bytes_make(at + sizeof *entry_out, entry_out->id_size), key->id) ? at : NULL;
}

bool
read_cache_get(struct read_cache *cache, const struct read_cache_key *key, struct buf *out)
{
    const struct partition *partition = &cache->partitions[key->use];
    uint64_t number = slot_of(key->hash, partition->buckets_count);
    struct bucket *bucket = &partition->buckets[number];
    struct ring *ring = &partition->rings[number % RINGS];
    struct entry entry = {0};
    const uint8_t *at = NULL;
    pthread_mutex_lock(&ring->lock);
    for (uint32_t i = 0; i < WAYS && at == NULL; i++) {
        at = find_entry(partition, ring, bucket->ways[i], key, &entry);
    }
    /* The mark must be read under the lock. The entry may be from a newer snapshot than the
     * caller's, and only now is it certain that the mark covers the changes of that snapshot. */
    uint64_t changed = atomic_load_explicit(mark_of(cache, key->hash), memory_order_acquire);
    bool is_hit = at != NULL && changed <= entry.index && changed <= key->index;
    if (is_hit) {
        buf_append(out, at + sizeof entry + entry.id_size, entry.record_size);
    }
    pthread_mutex_unlock(&ring->lock);
    return is_hit;
}

/* Returns the way that has the key's id, or else the one with the oldest entry. */
static uint64_t *
choose_way(const struct partition *partition, const struct ring *ring, struct bucket *bucket,
           const struct read_cache_key *key)
{
    uint64_t *oldest = &bucket->ways[0];
    for (uint32_t i = 0; i < WAYS; i++) {
        struct entry entry;
        if (find_entry(partition, ring, bucket->ways[i], key, &entry) != NULL) {
            return &bucket->ways[i];
        }
        oldest = bucket->ways[i] < *oldest ? &bucket->ways[i] : oldest;
    }
    return oldest;
}

void
read_cache_put(struct read_cache *cache, const struct read_cache_key *key, struct bytes record)
{
    const struct partition *partition = &cache->partitions[key->use];
    uint64_t number = slot_of(key->hash, partition->buckets_count);
    struct bucket *bucket = &partition->buckets[number];
    struct ring *ring = &partition->rings[number % RINGS];
    const struct entry entry = {key->index, (uint32_t)key->id.size, (uint32_t)record.size};
    uint64_t size = sizeof entry + key->id.size + record.size;
    QO_PRE(key->id.size > 0 && record.size > 0);
    if (size > partition->ring_size / RING_RECORDS_MIN ||
        atomic_load_explicit(mark_of(cache, key->hash), memory_order_acquire) > key->index) {
        return;
    }
    pthread_mutex_lock(&ring->lock);
    if (ring->bytes == NULL) {
        ring->bytes = mem_alloc(partition->ring_size);
    }
    uint64_t *way = choose_way(partition, ring, bucket, key);
    uint64_t room = partition->ring_size - (ring->end % partition->ring_size);
    uint64_t position = ring->end + (size > room ? room : 0);
    QO_ASSERT(position >> (64 - TAG_BITS) == 0); /* 20 years at 100 MB/s into one ring. */
    uint8_t *at = ring->bytes + (position % partition->ring_size);
    memcpy(at, &entry, sizeof entry);
    memcpy(at + sizeof entry, key->id.data, key->id.size);
    memcpy(at + sizeof entry + key->id.size, record.data, record.size);
    ring->end = position + size;
    *way = position << TAG_BITS | (key->hash & TAG_MASK);
    pthread_mutex_unlock(&ring->lock);
}
