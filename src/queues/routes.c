/* See routes.h, and scan.h for routes_deliver(). Thread: one at a time. */
#include "routes.h"

#include "bounds.h"
#include "machine/match.h"
#include "scan.h"

/* A filter can have this many ranges even if the cache is full. */
enum { ROUTED_RANGES_MIN = 8 };

static uint64_t
hash_value(struct bytes name, struct bytes value)
{
    return 31 * hash_xxh64(name) + hash_xxh64(value);
}

static struct list *
bucket_of_value(const struct skips *skips, uint64_t hash)
{
    return &skips_filter_bucket(skips, hash)->by_value;
}

/* -- Filters and cohorts ----------------------------------------------------------------------- */

static void
add_name(struct routes *routes, struct bytes name)
{
    for (struct cursor names = cursor_of(buf_bytes(&routes->names)); !cursor_done(&names);) {
        if (bytes_equal(cursor_bytes8(&names), name)) {
            return;
        }
    }
    buf_put_bytes8(&routes->names, name);
}

/* Chooses the value with the shortest bucket, such as the kitchen rather than its country. */
static void
add_to_table(struct skips *skips, struct route *route)
{
    struct attributes_iterator match = attributes_begin(route->match);
    struct attribute wanted;
    struct bytes name = BYTES_NONE;
    struct buf memory = {0};
    uint32_t shortest = UINT32_MAX;
    while (attributes_next(&match, &wanted)) {
        uint64_t hash = hash_value(wanted.name, match_key(MATCH_LOOSE, &wanted, &memory));
        if (bucket_of_value(skips, hash)->count < shortest) {
            shortest = bucket_of_value(skips, hash)->count;
            route->hash = hash;
            name = wanted.name;
        }
    }
    buf_free(&memory);
    add_name(&skips->routes, name);
    list_append(bucket_of_value(skips, route->hash), &route->bucket_link);
}

void
routes_add(struct skips *skips, struct filter *filter)
{
    struct route *route = &filter->route;
    if (attributes_count(route->match) == 0) {
        ranges_add(&filter->unexamined, (struct range){1, POSITION_END}, &skips->quota);
        list_append(&skips->routes.unrouted, &route->link);
        return;
    }
    route->cohort = LIST_ITEM(skips->routes.cohorts.last, struct cohort, link);
    if (route->cohort == NULL || route->cohort->position > 0) {
        route->cohort = mem_zalloc(sizeof *route->cohort);
        skips->quota.used += sizeof *route->cohort;
        list_append(&skips->routes.cohorts, &route->cohort->link);
    }
    list_append(&route->cohort->filters, &route->link);
    add_to_table(skips, route);
}

static void
free_cohort(struct skips *skips, struct cohort *cohort)
{
    list_remove(&skips->routes.cohorts, &cohort->link);
    skips->quota.used -= sizeof *cohort;
    mem_free(cohort);
}

void
routes_remove(struct skips *skips, struct filter *filter)
{
    struct route *route = &filter->route;
    if (route->cohort == NULL) {
        list_remove(&skips->routes.unrouted, &route->link);
        return;
    }
    list_remove(bucket_of_value(skips, route->hash), &route->bucket_link);
    list_remove(&route->cohort->filters, &route->link);
    if (route->cohort->filters.count == 0) {
        free_cohort(skips, route->cohort);
    }
}

struct cohort *
routes_merge(struct skips *skips, struct cohort *cohort, struct cohort *ahead)
{
    struct cohort *larger = cohort->filters.count > ahead->filters.count ? cohort : ahead;
    struct cohort *smaller = larger == cohort ? ahead : cohort;
    LIST_EACH (struct route, route, &smaller->filters, link) {
        route->cohort = larger;
    }
    list_move(&larger->filters, &smaller->filters);
    larger->position = ahead->position;
    larger->seekers_count += smaller->seekers_count;
    larger->has_stalled |= smaller->has_stalled;
    free_cohort(skips, smaller);
    return larger;
}

/* -- Orders ------------------------------------------------------------------------------------ */

static void
add_position(struct skips *skips, struct filter *filter, struct range range)
{
    /* Unlike its other positions, these grow with the queue. They must leave room for blockers. */
    struct quota quota = {skips->quota.used, skips->quota.limit / 2};
    filter->unexamined.ignores_quota = filter->unexamined.capacity < ROUTED_RANGES_MIN;
    ranges_add(&filter->unexamined, range, &quota);
    skips->quota.used = quota.used;
    filter->unexamined.ignores_quota = true;
    agenda_wake(&skips->agenda, filter);
}

/* Searches the shorter list. If every take brings its own tote, thousands of idle filters share a
 * value, but each new one has its own cohort at first. */
static uint32_t
deliver_by_hash(struct scan *scan, const struct cohort *cohort,
                const struct machine_indexes *indexes, uint64_t hash)
{
    struct skips *skips = &scan->search->skips;
    const struct row *row = &scan->row;
    uint32_t count = 0;
    struct bytes matched = BYTES_NONE; /* Most filters with this value have the same `match`. */
    const struct list *bucket = bucket_of_value(skips, hash);
    bool uses_bucket = cohort == NULL || bucket->count <= cohort->filters.count;
    for (struct list_link *at = uses_bucket ? bucket->first : cohort->filters.first; at != NULL;
         at = at->next) {
        struct filter *filter = uses_bucket ? LIST_ITEM(at, struct filter, route.bucket_link)
                                            : LIST_ITEM(at, struct filter, route.link);
        const struct route *route = &filter->route;
        scan->work += WORK_OF_VISIT;
        if (route->hash != hash || (cohort != NULL ? route->cohort != cohort
                                                   : route->cohort->position < row->range.last)) {
            continue;
        }
        scan->work += WORK_OF_MATCH;
        if (bytes_equal(route->match, matched) ||
            indexes_match(indexes, QO_DEFINITIONS_MAX, row->record.attributes, route->match)) {
            matched = route->match;
            add_position(skips, filter, row->range);
            filter->returned_rows += cohort == NULL;
            filter->alone_slice = cohort != NULL && !cohort->is_behind ? 0 : filter->alone_slice;
            count++;
        }
    }
    return count;
}

uint32_t
routes_deliver(struct scan *scan, const struct cohort *cohort)
{
    const struct order_record *record = &scan->row.record;
    const struct machine_indexes *indexes =
        registry_get(scan->registry, REGISTRY_PUBLISHED, record->definition)->indexes;
    struct cursor names = cursor_of(buf_bytes(&scan->search->skips.routes.names));
    uint32_t count = 0;
    while (!cursor_done(&names)) {
        struct bytes name = cursor_bytes8(&names);
        struct attribute held;
        struct match_values values;
        if (!indexes_find_value(indexes, record->attributes, name, &held)) {
            continue;
        }
        match_values_read(MATCH_ITEMS | MATCH_NAMES | MATCH_LOOSE, record->attributes, held.name,
                          &values);
        for (uint32_t i = 0; i < values.count; i++) {
            count += deliver_by_hash(scan, cohort, indexes, hash_value(name, values.of[i]));
        }
        match_values_free(&values);
        /* A take can also match the whole value. */
        if (held.type == VALUE_LIST || held.type == VALUE_MAP || held.type == VALUE_NIL) {
            count += deliver_by_hash(scan, cohort, indexes, hash_value(name, held.value));
        }
    }
    return count;
}
