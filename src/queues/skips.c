/* See skips.h. Thread: one at a time. */
#include "skips.h"

#include "bounds.h"

enum { BUCKETS_MIN = 4, BLOCKERS_PER_BUCKET = 2, FILTERS_PER_BUCKET = 2 };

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
    *blocker = (struct blocker){.key = *key, .filter = filter, .shortfall = INT64_MAX};
    if (key->name.size > 0) {
        blocker->key.name.data = memcpy(blocker + 1, key->name.data, key->name.size);
    }
    if (skips->blockers_count++ >= BLOCKERS_PER_BUCKET * skips->buckets_count) {
        grow_buckets(skips);
    }
    list_append(&skips->buckets[key->hash % skips->buckets_count], &blocker->bucket_link);
    list_append(&filter->blockers[key->kind], &blocker->link);
    if (key->kind == BLOCKER_RESOURCE) {
        list_append(&skips->resources, &blocker->resource_link);
    }
    skips->quota.used += sizeof *blocker + key->name.size;
    return blocker;
}

/* Searches the shorter list: a filter can have many blockers, and a cause can block many filters.
 */
static struct blocker *
find_blocker(const struct skips *skips, const struct filter *filter, const struct blocker_key *key)
{
    const struct list *bucket = skips_bucket(skips, key->hash),
                      *kind = &filter->blockers[key->kind];
    bool uses_bucket = bucket->count < kind->count;
    for (struct list_link *at = (uses_bucket ? bucket : kind)->first; at != NULL; at = at->next) {
        struct blocker *blocker = uses_bucket ? LIST_ITEM(at, struct blocker, bucket_link)
                                              : LIST_ITEM(at, struct blocker, link);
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
    if (blocker->key.kind == BLOCKER_RESOURCE) {
        list_remove(&skips->resources, &blocker->resource_link);
    }
    ranges_clear(&blocker->positions, &skips->quota);
    skips->blockers_count--;
    skips->quota.used -= sizeof *blocker + blocker->key.name.size;
    mem_free(blocker);
}

struct blocker *
skips_raise(struct skips *skips, struct blocker *blocker, int64_t units)
{
    struct blocker_key key = blocker->key;
    QO_PRE(units > key.value && units - key.value < blocker->shortfall);
    blocker->shortfall -= units - key.value;
    key.value = units;
    struct blocker *same = find_blocker(skips, blocker->filter, &key);
    if (same == NULL) {
        blocker->key.value = units;
        return blocker;
    }
    same->shortfall = blocker->shortfall < same->shortfall ? blocker->shortfall : same->shortfall;
    same->rows += blocker->rows;
    ranges_move(&same->positions, &blocker->positions, &skips->quota);
    free_blocker(skips, blocker);
    return same;
}

void
skips_unblock(struct skips *skips, struct blocker *blocker)
{
#if !defined(QO_MUTANT_SKIPPED_ORDER_FORGOTTEN)
    ranges_move(&blocker->filter->unexamined, &blocker->positions, &skips->quota);
#endif
    agenda_wake(&skips->agenda, blocker->filter);
    free_blocker(skips, blocker);
}

/* -- Filters ----------------------------------------------------------------------------------- */

struct filter_bucket *
skips_filter_bucket(const struct skips *skips, uint64_t hash)
{
    return &skips->filter_buckets[hash % skips->filter_buckets_count];
}

static struct list *
bucket_of_filter(struct skips *skips, const struct sha256 *key)
{
    return &skips_filter_bucket(skips, get_le64(key->bytes))->by_key;
}

static void
grow_filter_buckets(struct skips *skips)
{
    uint32_t more = skips->filter_buckets_count > 0 ? skips->filter_buckets_count : 1;
    skips->filter_buckets_count += more;
    skips->quota.used += more * sizeof(struct filter_bucket);
    mem_free(skips->filter_buckets);
    skips->filter_buckets = mem_zalloc(skips->filter_buckets_count * sizeof(struct filter_bucket));
    LIST_EACH (struct filter, filter, &skips->filters, link) {
        struct route *route = &filter->route;
        list_append(bucket_of_filter(skips, &filter->key), &filter->bucket_link);
        if (route->cohort != NULL) {
            list_append(&skips_filter_bucket(skips, route->hash)->by_value, &route->bucket_link);
        }
    }
}

struct filter *
skips_use(struct skips *skips, const struct take_query *query)
{
    struct bytes match = query->take.match;
    if (skips->filters.count >= FILTERS_PER_BUCKET * skips->filter_buckets_count) {
        grow_filter_buckets(skips);
    }
    LIST_EACH (struct filter, filter, bucket_of_filter(skips, &query->key), bucket_link) {
        if (memcmp(&filter->key, &query->key, sizeof filter->key) == 0) {
            return filter;
        }
    }
    struct filter *filter = mem_zalloc(sizeof *filter + match.size);
    filter->key = query->key;
    filter->unexamined.ignores_quota = filter->kept.ignores_quota = true;
    if (match.size > 0) {
        filter->route.match = bytes_make(memcpy(filter + 1, match.data, match.size), match.size);
    }
    routes_add(skips, filter);
    list_append(bucket_of_filter(skips, &filter->key), &filter->bucket_link);
    list_append(&skips->filters, &filter->link);
    list_append(&skips->agenda.filters[FILTER_UNUSED], &filter->state_link);
    skips->quota.used += sizeof *filter + match.size;
    return filter;
}

static void
free_filter(struct skips *skips, struct filter *filter)
{
    QO_PRE(filter->state == FILTER_UNUSED);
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
    list_remove(&skips->agenda.filters[FILTER_UNUSED], &filter->state_link);
    routes_remove(skips, filter);
    skips->quota.used -= sizeof *filter + filter->route.match.size;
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
    const struct list *unused = &skips->agenda.filters[FILTER_UNUSED];
    LIST_EACH (struct filter, filter, unused, state_link) {
        if (skips->quota.used <= skips->quota.limit && unused->count <= IDLE_FILTERS_MAX &&
            slice->now_us - filter->used_us <= SEARCH_IDLE_US) {
            break;
        }
        free_filter(skips, filter);
    }
    /* The filters take turns, one in each slice. */
    struct filter *next = LIST_ITEM(list_pop(&skips->filters), struct filter, link);
    if (next != NULL) {
        list_append(&skips->filters, &next->link);
        drop_stale_blockers(skips, next, slice->orders);
    }
}

void
skips_clear(struct skips *skips)
{
    LIST_EACH (struct filter, filter, &skips->filters, link) {
        free_filter(skips, filter);
    }
    QO_ASSERT(skips->quota.used == skips->buckets_count * sizeof *skips->buckets +
                                       skips->filter_buckets_count * sizeof *skips->filter_buckets);
    buf_free(&skips->routes.names);
    mem_free(skips->filter_buckets);
    mem_free(skips->buckets);
    *skips = (struct skips){.quota.limit = skips->quota.limit};
}
