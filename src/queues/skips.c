/* See skips.h. Thread: one at a time. */
#include "skips.h"

#include "bounds.h"

enum { BUCKETS_MIN = 4, BLOCKERS_PER_BUCKET = 2 };

/* -- Blockers ---------------------------------------------------------------------------------- */

const struct list *
skips_bucket(const struct skips *skips, uint64_t hash)
{
    static const struct list empty;
    return skips->buckets_count > 0 ? &skips->buckets[hash % skips->buckets_count] : &empty;
}

static void
grow_buckets(struct skips *skips)
{
    uint32_t count = skips->buckets_count > 0 ? 2 * skips->buckets_count : BUCKETS_MIN;
    struct list *buckets = mem_zalloc(count * sizeof *buckets);
    for (uint32_t i = 0; i < skips->buckets_count; i++) {
        LIST_EACH (struct blocker, blocker, &skips->buckets[i], bucket_link) {
            list_append(&buckets[blocker->key.hash % count], &blocker->bucket_link);
        }
    }
    skips->quota.used += (count - skips->buckets_count) * sizeof *buckets;
    mem_free(skips->buckets);
    skips->buckets = buckets;
    skips->buckets_count = count;
}

/* Resources get more room than orders, because untracked claims can lose their turn. The last
 * quarter is for filters and for times, of which rounding leaves a filter a few hundred at most. */
static bool
has_room(const struct quota *quota, enum blocker_kind kind)
{
    return kind == BLOCKER_TIME || kind == BLOCKER_REAL_TIME ||
           quota->used < quota->limit / 4 * (kind == BLOCKER_ORDER ? 2 : 3);
}

static struct blocker *
new_blocker(struct skips *skips, struct filter *filter, const struct blocker_key *key)
{
    struct blocker *blocker = mem_alloc(sizeof *blocker + key->name.size);
    *blocker = (struct blocker){.key = *key, .filter = filter};
    if (key->name.size > 0) {
        blocker->key.name.data = memcpy(blocker + 1, key->name.data, key->name.size);
    }
    if (skips->blockers_count++ >= BLOCKERS_PER_BUCKET * skips->buckets_count) {
        grow_buckets(skips);
    }
    list_append(&skips->buckets[key->hash % skips->buckets_count], &blocker->bucket_link);
    list_append(&filter->blockers[key->kind], &blocker->link);
    skips->quota.used += sizeof *blocker + key->name.size;
    return blocker;
}

static struct blocker *
find_blocker(const struct skips *skips, const struct filter *filter, const struct blocker_key *key)
{
    LIST_EACH (struct blocker, blocker, skips_bucket(skips, key->hash), bucket_link) {
        const struct blocker_key *own = &blocker->key;
        if (blocker->filter == filter && own->hash == key->hash && own->kind == key->kind &&
            own->value == key->value && bytes_equal(own->name, key->name)) {
            return blocker;
        }
    }
    return NULL;
}

struct blocker *
skips_block(struct skips *skips, struct filter *filter, const struct blocker_key *key,
            struct range range)
{
    struct blocker *blocker = find_blocker(skips, filter, key);
    if (blocker == NULL && has_room(&skips->quota, key->kind)) {
        blocker = new_blocker(skips, filter, key);
    }
    if (blocker != NULL) {
        ranges_add(&blocker->positions, range, &skips->quota);
        blocker->rows++;
    }
    return blocker;
}

static void
free_blocker(struct skips *skips, struct blocker *blocker)
{
    blocker_watch(blocker, WATCH_NONE);
    if (blocker->is_touched) {
        list_remove(&blocker->filter->touched, &blocker->touched_link);
    }
    if (blocker->filter->source == blocker) {
        blocker->filter->source = NULL;
    }
    list_remove(&skips->buckets[blocker->key.hash % skips->buckets_count], &blocker->bucket_link);
    list_remove(&blocker->filter->blockers[blocker->key.kind], &blocker->link);
    ranges_clear(&blocker->positions, &skips->quota);
    skips->blockers_count--;
    skips->quota.used -= sizeof *blocker + blocker->key.name.size;
    mem_free(blocker);
}

void
skips_unblock(struct skips *skips, struct blocker *blocker)
{
#if !defined(QO_MUTANT_SKIPPED_ORDER_FORGOTTEN)
    ranges_move(&blocker->filter->unexamined, &blocker->positions, &skips->quota);
#endif
    free_blocker(skips, blocker);
}

/* -- Filters ----------------------------------------------------------------------------------- */

static struct list *
bucket_of_filter(struct skips *skips, const struct sha256 *key)
{
    return &skips->filter_buckets[key->bytes[0] % FILTER_BUCKETS];
}

static struct filter *
find_or_add_filter(struct skips *skips, const struct sha256 *key)
{
    LIST_EACH (struct filter, filter, bucket_of_filter(skips, key), bucket_link) {
        if (memcmp(&filter->key, key, sizeof *key) == 0) {
            return filter;
        }
    }
    struct filter *filter = mem_zalloc(sizeof *filter);
    filter->key = *key;
    filter->unexamined.ignores_quota = filter->kept.ignores_quota = true;
    ranges_add(&filter->unexamined, (struct range){1, POSITION_END}, &skips->quota);
    list_append(bucket_of_filter(skips, key), &filter->bucket_link);
    list_append(&skips->filters, &filter->link);
    skips->quota.used += sizeof *filter;
    return filter;
}

struct filter *
skips_use(struct skips *skips, const struct sha256 *key, int64_t now_us)
{
    struct filter *filter = find_or_add_filter(skips, key);
    filter->used_us = now_us;
    list_remove(&skips->filters, &filter->link);
    list_append(&skips->filters, &filter->link);
    return filter;
}

static void
free_filter(struct skips *skips, struct filter *filter)
{
    for (enum blocker_kind kind = 0; kind < BLOCKER_KINDS; kind++) {
        LIST_EACH (struct blocker, blocker, &filter->blockers[kind], link) {
            free_blocker(skips, blocker);
        }
    }
    buf_free(&filter->changed);
    polling_flush(filter, &skips->quota);
    ranges_clear(&filter->unexamined, &skips->quota);
    list_remove(bucket_of_filter(skips, &filter->key), &filter->bucket_link);
    list_remove(&skips->filters, &filter->link);
    skips->quota.used -= sizeof *filter;
    mem_free(filter);
}

/* A blocker does not notice that its orders leave the queue, for example by a cancellation. */
static void
drop_stale_blockers(struct skips *skips, struct filter *filter, uint64_t orders)
{
    for (enum blocker_kind kind = BLOCKER_ORDER; kind <= BLOCKER_RESOURCE; kind++) {
        if (filter->blockers[kind].count > 2 * orders + SLICE_ROWS) {
            LIST_EACH (struct blocker, blocker, &filter->blockers[kind], link) {
                skips_unblock(skips, blocker);
            }
        }
    }
}

void
skips_trim(struct skips *skips, const struct slice *slice)
{
    LIST_EACH (struct filter, filter, &skips->filters, link) {
        bool is_surplus = skips->quota.used > skips->quota.limit ||
                          skips->filters.count > slice->seekers_count + IDLE_FILTERS_MAX ||
                          slice->now_us - filter->used_us > SEARCH_IDLE_US;
        if (is_surplus && !filter->is_active) {
            free_filter(skips, filter);
        } else {
            drop_stale_blockers(skips, filter, slice->orders);
        }
    }
}

void
skips_clear(struct skips *skips)
{
    LIST_EACH (struct filter, filter, &skips->filters, link) {
        free_filter(skips, filter);
    }
    QO_ASSERT(skips->quota.used == skips->buckets_count * sizeof *skips->buckets);
    mem_free(skips->buckets);
    *skips = (struct skips){.quota.limit = skips->quota.limit};
}
