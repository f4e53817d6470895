/*
 * See cache.h. Thread: state.
 *
 * The cache is a hash table with a linked list for each bucket. The table grows with the number of
 * records, so that the table of a small cache stays in the CPU's caches. Moving millions of records
 * to a larger table would stop the thread for seconds. Therefore the table grows by one list at a
 * time, which takes over a part of the records of one older list (linear hashing). The limit in
 * bytes determines the largest number of lists. The lists become longer if the records are small.
 */
#include "cache/cache.h"

#include "common/assert.h"
#include "common/hash.h"
#include "common/limits.h"

enum {
    LISTS_MIN = 1024, /* A power of two. */
    LISTS_MAX = 1 << 30,
    LISTS_PER_ITEM = 2, /* Until the table has its largest size. */
    /* The largest number of lists is the cache's limit divided by this size. A typical record with
     * its id has about this size, so most lists of a full cache have one record. */
    BYTES_PER_LIST = 192,
    /* malloc() rounds sizes up to a multiple of ALLOCATION_STEP, and uses ALLOCATION_EXTRA bytes of
     * each block itself. */
    ALLOCATION_STEP = 16,
    ALLOCATION_EXTRA = 8,
    RECORD_BITS = 20,
    USES_MAX = 3,
    TURNS = 4,
};

/* Kept small, since the cache has millions of items. */
struct item {
    struct item *next; /* In the same list. */
    uint32_t record_size : RECORD_BITS;
    uint32_t id_size : 8;
    uint32_t uses : 2; /* Counts uses up to USES_MAX. cache_trim() lowers it. */
    uint32_t turn : 2; /* The value of `cache->turn` at the last use. */
    uint16_t steps;    /* The size of the allocated block, in units of ALLOCATION_STEP. */
    uint8_t data[];    /* The id, then the record. */
};

struct cache {
    struct item **lists; /* Has room for `lists_max`. Unused pages take no memory. */
    uint32_t lists_count, lists_max;
    uint32_t mask; /* The lowest 2^n - 1 that is at least `lists_count` - 1. */
    uint32_t hand; /* The next list that cache_trim() examines. */
    uint32_t turn; /* Counts cache_trim() calls modulo TURNS. Each log entry makes one. */
    uint64_t count;
    uint64_t items_bytes, bytes_max;
};

static_assert(CACHE_KEY_MAX <= UINT8_MAX, "the size of an id is one byte");
static_assert(2 * QO_ATTRIBUTES_MAX < (1 << RECORD_BITS) / 4, "every record fits");

static uint64_t
item_bytes(const struct item *item)
{
    return (uint64_t)item->steps * ALLOCATION_STEP;
}

struct cache *
cache_open(uint64_t bytes_max)
{
    struct cache *cache = mem_zalloc(sizeof *cache);
    uint64_t lists = bytes_max / BYTES_PER_LIST;
    cache->bytes_max = bytes_max;
    cache->lists_max = lists < LISTS_MIN   ? LISTS_MIN
                       : lists > LISTS_MAX ? LISTS_MAX
                                           : (uint32_t)lists;
    cache->lists = mem_zalloc(cache->lists_max * sizeof cache->lists[0]);
    cache->lists_count = LISTS_MIN;
    cache->mask = LISTS_MIN - 1;
    return cache;
}

void
cache_close(struct cache *cache)
{
    if (cache == NULL) {
        return;
    }
    for (uint32_t i = 0; i < cache->lists_count; i++) {
        for (struct item *item = cache->lists[i], *next; item != NULL; item = next) {
            next = item->next;
            mem_free(item);
        }
    }
    mem_free(cache->lists);
    mem_free(cache);
}

/* The high half of the hash selects the list. If this list does not exist yet, its items are in the
 * list whose number differs only in the highest bit. */
static struct item **
list_of(const struct cache *cache, uint64_t hash)
{
    uint32_t number = (uint32_t)(hash >> 32) & cache->mask;
    return &cache->lists[number < cache->lists_count ? number : number & cache->mask >> 1];
}

/* Adds a list to the table, and moves the items that now belong to this list. */
static void
add_list(struct cache *cache)
{
    uint32_t number = cache->lists_count++;
    if (number > cache->mask) {
        cache->mask = 2 * cache->mask + 1;
    }
    struct item **older = &cache->lists[number & cache->mask >> 1], *item = *older;
    *older = NULL;
    __builtin_prefetch(older[1]); /* For the next call. */
    while (item != NULL) {
        struct item *next = item->next;
        struct item **list = list_of(cache, hash_xxh64(bytes_make(item->data, item->id_size)));
        item->next = *list;
        *list = item;
        item = next;
    }
}

/* Returns where the pointer to the order's item is stored. If the order has no item, returns the
 * end of the list, where its pointer would be stored. */
static struct item **
find_place(const struct cache *cache, struct bytes id, uint64_t hash)
{
    struct item **place = list_of(cache, hash);
    while (*place != NULL &&
           ((*place)->id_size != id.size || memcmp((*place)->data, id.data, id.size) != 0)) {
        place = &(*place)->next;
    }
    return place;
}

void
cache_expect(const struct cache *cache, uint64_t hash)
{
    __builtin_prefetch(list_of(cache, hash));
}

void
cache_expect_record(const struct cache *cache, uint64_t hash)
{
    const struct item *item = *list_of(cache, hash);
    if (item != NULL) {
        __builtin_prefetch(item);
        __builtin_prefetch((const uint8_t *)item + QO_CACHE_LINE);
        __builtin_prefetch((const uint8_t *)item + 2 * (size_t)QO_CACHE_LINE);
    }
}

/* Counts a use of the item. If a log entry uses it several times, that counts once. */
static void
note_use(const struct cache *cache, struct item *item)
{
    if (item->turn != cache->turn) {
        item->turn = cache->turn & (TURNS - 1);
        item->uses = (item->uses < USES_MAX ? item->uses + 1u : USES_MAX) & USES_MAX;
    }
}

bool
cache_get(struct cache *cache, struct bytes id, uint64_t hash, struct bytes *record_out)
{
    struct item *item = *find_place(cache, id, hash);
    if (item == NULL) {
        return false;
    }
    note_use(cache, item);
    *record_out = bytes_make(item->data + item->id_size, item->record_size);
    return true;
}

/* The size of the allocated block for an item, in units of ALLOCATION_STEP. */
static size_t
item_steps(struct bytes id, struct bytes record)
{
    size_t size = offsetof(struct item, data) + id.size + record.size + ALLOCATION_EXTRA;
    return (size + ALLOCATION_STEP - 1) / ALLOCATION_STEP;
}

static struct item *
item_make(const struct cache *cache, struct bytes id, size_t steps)
{
    struct item *item = mem_alloc(steps * ALLOCATION_STEP - ALLOCATION_EXTRA);
    item->steps = (uint16_t)steps;
    item->id_size = (uint8_t)id.size;
    item->uses = 1;
    item->turn = cache->turn & (TURNS - 1);
    memcpy(item->data, id.data, id.size);
    return item;
}

void
cache_put(struct cache *cache, struct bytes id, uint64_t hash, struct bytes record)
{
    QO_PRE(id.size >= 1 && id.size <= CACHE_KEY_MAX && record.size >= 1);
    QO_PRE(record.size < 1 << RECORD_BITS);
    QO_VERIFY(hash == hash_xxh64(id));
    struct item **place = find_place(cache, id, hash), *item = *place;
    size_t steps = item_steps(id, record);
    if (item == NULL || item->steps < steps) {
        struct item *larger = item_make(cache, id, steps);
        larger->next = NULL;
        if (item == NULL) {
            cache->count++;
        } else {
            larger->next = item->next;
            larger->uses = item->uses;
            larger->turn = item->turn;
            cache->items_bytes -= item_bytes(item);
            mem_free(item);
        }
        *place = item = larger;
        cache->items_bytes += item_bytes(item);
    }
    memcpy(item->data + id.size, record.data, record.size);
    item->record_size = record.size & ((1u << RECORD_BITS) - 1);
    note_use(cache, item);
    while (cache->lists_count < cache->count * LISTS_PER_ITEM &&
           cache->lists_count < cache->lists_max) {
        add_list(cache);
    }
}

static void
remove_item(struct cache *cache, struct item **place)
{
    struct item *item = *place;
    QO_ASSERT(cache->count > 0 && cache->items_bytes >= item_bytes(item));
    cache->items_bytes -= item_bytes(item);
    cache->count--;
    *place = item->next;
    mem_free(item);
}

void
cache_drop(struct cache *cache, struct bytes id, uint64_t hash)
{
    struct item **place = find_place(cache, id, hash);
    if (*place != NULL) {
        remove_item(cache, place);
    }
}

/* Removes the list's items whose `uses` is 0, and lowers the `uses` of the others. Returns the
 * number of items that it examined. */
static uint32_t
trim_list(struct cache *cache, struct item **place)
{
    uint32_t count = 0;
    for (; *place != NULL; count++) {
        if ((*place)->uses == 0) {
            remove_item(cache, place);
        } else {
            (*place)->uses--;
            place = &(*place)->next;
        }
    }
    return count;
}

void
cache_trim(struct cache *cache)
{
    uint64_t too_much = cache->bytes_max + cache->bytes_max / QO_CACHE_OVER_SHARE;
    uint32_t steps = 0;
    cache->turn = (cache->turn + 1) % TURNS;
    /* The loop ends because each pass through the table lowers `uses` of all items, and removes
     * those with 0. */
    while (cache_bytes(cache) > cache->bytes_max && cache->count > 0 &&
           (steps < QO_CACHE_TRIM_STEPS || cache_bytes(cache) > too_much)) {
        steps += 1 + trim_list(cache, &cache->lists[cache->hand]);
        cache->hand = cache->hand + 1 == cache->lists_count ? 0 : cache->hand + 1;
    }
}

bool
cache_full(const struct cache *cache)
{
    return cache_bytes(cache) >= cache->bytes_max;
}

uint64_t
cache_bytes(const struct cache *cache)
{
    return cache->items_bytes + cache->lists_count * sizeof cache->lists[0];
}

uint64_t
cache_bytes_max(const struct cache *cache)
{
    return cache->bytes_max;
}

uint64_t
cache_count(const struct cache *cache)
{
    return cache->count;
}

uint64_t
cache_usual_count(const struct cache *cache)
{
    return cache->bytes_max / BYTES_PER_LIST;
}
