/* Decides whether a take can get one order, and makes the order a candidate or a skip. See scan.h.
 * Thread: one at a time. */
#include "apply/take.h"
#include "attempts.h"
#include "bounds.h"
#include "scan.h"
#include "store/resource.h"

/* Each candidate is guarded against this many blockers, besides those of its own resources. */
enum { OLDEST_GUARDS = 16 };

static void
predict(struct scan *scan, const struct take_query *query, bool assumes,
        struct prediction *prediction_out)
{
    const struct forecast_question question = {&query->take, query->principal, scan->row.id,
                                               &scan->row.record, assumes};
    forecast_take(scan->forecast, &question, prediction_out);
}

/* -- Reservations ------------------------------------------------------------------------------ */

/* `scan->reservations` is an array of these, sorted by position. */
struct reservation {
    uint64_t position;
    const struct seeker *holder;
    uint32_t candidate;
};

static struct reservation *
reservations_of(const struct scan *scan)
{
    return (struct reservation *)(void *)scan->reservations.data;
}

static uint32_t
count_reserved_before(const struct scan *scan, uint64_t position)
{
    uint32_t low = 0, high = scan->reserved_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (reservations_of(scan)[middle].position < position) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static const struct reservation *
find_reservation(const struct scan *scan, uint64_t position)
{
    uint32_t at = count_reserved_before(scan, position);
    return at < scan->reserved_count && reservations_of(scan)[at].position == position
               ? &reservations_of(scan)[at]
               : NULL;
}

static void
reserve(struct scan *scan, const struct seeker *holder, uint32_t candidate)
{
    const struct reservation reservation = {seeker_candidate(holder, candidate)->position, holder,
                                            candidate};
    uint32_t at = count_reserved_before(scan, reservation.position);
    buf_append(&scan->reservations, &reservation, sizeof reservation);
    struct reservation *all = reservations_of(scan);
    memmove(&all[at + 1], &all[at], (scan->reserved_count++ - at) * sizeof reservation);
    all[at] = reservation;
}

void
examine_holders(struct scan *scan)
{
    for (uint32_t i = 0; i < scan->slice->holders_count; i++) {
        const struct seeker *holder = scan->slice->holders[i];
        for (uint32_t number = 0; number < seeker_count(holder); number++) {
            const struct candidate *candidate = seeker_candidate(holder, number);
            struct prediction prediction;
            reserve(scan, holder, number);
            if (candidate->competes &&
                rows_load_order(scan, bytes_make(candidate->id, candidate->id_size),
                                candidate->position)) {
                predict(scan, &holder->query, true, &prediction);
            }
        }
    }
}

/* Leaves the row unexamined, because its fate depends on a take in flight. */
static void
keep_row(struct scan *scan, struct filter *filter)
{
    ranges_add(&filter->kept, scan->row.range, &scan->search->skips.quota);
    filter->is_contended = true;
}

/* -- Candidates -------------------------------------------------------------------------------- */

static void
put_guard(struct seeker *seeker, const struct take_item *guard)
{
    if (seeker->guards_count < TAKE_GUARDS_MAX) {
        seeker->guards_count++;
        take_item_put(&seeker->items, guard);
    }
}

static void
replace_guard(struct seeker *seeker, size_t offset, const struct take_item *guard)
{
    size_t end = seeker->items.size;
    take_item_put(&seeker->items, guard);
    memcpy(seeker->items.data + offset, seeker->items.data + end, seeker->items.size - end);
    seeker->items.size = end;
}

/* The guard fails only if enough units are free for one of the blocker's orders. */
static void
guard_blocker(const struct scan *scan, struct seeker *seeker, struct blocker *blocker)
{
    const struct blocker_key *key = &blocker->key;
    const struct take_item guard = {TAKE_UNLESS_FREE, key->name,
                                    (uint64_t)key->value + (uint64_t)blocker->shortfall - 1,
                                    key->resource_kind};
    if (blocker->guarded == seeker && blocker->guarded_slice == scan->search->slices) {
        /* A smaller claim may have joined the blocker since the previous candidate. */
        replace_guard(seeker, blocker->guard_offset, &guard);
    } else if (seeker->guards_count < TAKE_GUARDS_MAX && blocker->watch != WATCH_DEFERRED &&
               ranges_first(&blocker->positions) < scan->row.range.last) {
        blocker->guarded = seeker;
        blocker->guarded_slice = scan->search->slices;
        blocker->guard_offset = seeker->items.size;
        put_guard(seeker, &guard);
    }
}

/* Keeps a claim from overtaking older ones if units arrive before its entry is executed. */
static void
guard_older_claims(const struct scan *scan, const struct filter *filter, struct seeker *seeker,
                   const struct prediction *prediction)
{
    const struct candidate *rival = &filter->last_competitor;
    uint32_t left = OLDEST_GUARDS;
    if (filter->competing_seeker != NULL && filter->competing_seeker != seeker) {
        put_guard(seeker, &(struct take_item){.kind = TAKE_UNLESS_WAITING,
                                              .name = bytes_make(rival->id, rival->id_size),
                                              .number = rival->position});
    }
    for (uint32_t i = 0; i < prediction->claims_count; i++) {
        uint64_t hash = prediction->claims[i];
        LIST_EACH (struct blocker, blocker, skips_bucket(&scan->search->skips, hash), bucket_link) {
            if (blocker->filter == filter && blocker->key.kind == BLOCKER_RESOURCE &&
                blocker->key.hash == hash) {
                guard_blocker(scan, seeker, blocker);
            }
        }
    }
    LIST_EACH (struct blocker, blocker, &filter->blockers[BLOCKER_RESOURCE], link) {
        if (left-- == 0) {
            break;
        }
        guard_blocker(scan, seeker, blocker);
    }
}

static void
note_competitor(struct filter *filter, const struct seeker *holder,
                const struct candidate *candidate)
{
    if (candidate->competes) {
        filter->last_competitor = *candidate;
        filter->competing_seeker = holder;
    }
}

static void
add_candidate(struct scan *scan, struct filter *filter, struct seeker *seeker, uint32_t attempt,
              const struct prediction *prediction)
{
    const struct row *row = &scan->row;
    struct candidate candidate = {.position = row->range.last,
                                  .attempt = attempt,
                                  .competes = prediction->competes,
                                  .id_size = (uint8_t)row->id.size};
    memcpy(candidate.id, row->id.data, row->id.size);
    if (prediction->claims_count > 0) {
        guard_older_claims(scan, filter, seeker, prediction);
    }
    note_competitor(filter, seeker, &candidate);
    take_item_put(
        &seeker->items,
        &(struct take_item){.kind = TAKE_ORDER, .name = row->id, .number = candidate.position});
    buf_append(&seeker->candidates, &candidate, sizeof candidate);
    reserve(scan, seeker, seeker_count(seeker) - 1);
    seekers_report(scan, seeker, SEARCH_FOUND);
    if (filter->route.cohort != NULL) {
        filter->route.cohort->is_behind = false;
    }
    scan->partly_served += seeker_count(seeker) == 1;
    if (seeker_count(seeker) == seeker->query.take.limit) {
        search_withdraw(scan->search, seeker, scan->slice->now_us);
        scan->partly_served--;
    }
}

/* -- Skips ------------------------------------------------------------------------------------- */

static void
skip_untracked(struct scan *scan, struct filter *filter)
{
    polling_add(&filter->polling, scan->row.range, scan->search->index, &scan->search->skips.quota);
}

/* Also ends the examination of the blocker's other orders. Returns NULL if the cache is full. */
static struct blocker *
skip_blocked(struct scan *scan, struct filter *filter, const struct blocker_key *key,
             bool is_assumed)
{
    struct blocker *blocker = skips_block(&scan->search->skips, filter, key, scan->row.range);
    if (blocker != NULL) {
        blocker_watch(blocker, is_assumed ? WATCH_CONTENDED : WATCH_NONE);
    } else if (is_assumed) {
        keep_row(scan, filter);
    } else {
        skip_untracked(scan, filter);
    }
    return blocker;
}

/* Rounds the time down, as a hierarchical timing wheel does: a distant order shares its blocker
 * with many others, and is examined a few more times as its time approaches. */
static void
skip_until(struct scan *scan, struct filter *filter, enum blocker_kind kind, int64_t due,
           int64_t now)
{
    int64_t step = 1;
    while (step <= (due - now) / 32) {
        step *= 2;
    }
    struct blocker_key key = {.kind = kind, .value = due - due % step};
    key.hash = hash_xxh64(bytes_make(&key.value, sizeof key.value)) ^ get_le64(filter->key.bytes);
    (void)skip_blocked(scan, filter, &key, false);
}

static bool
skip_in_backoff(struct scan *scan, struct filter *filter, const struct take_query *query,
                const struct failures *failures)
{
    const struct slice *slice = scan->slice;
    int64_t delay_us = attempts_backoff_us(query, &scan->row.record, failures);
    if (delay_us == 0 || failures->last_at + delay_us <= slice->now) {
        return false;
    }
    if (slice->event_times != NULL) {
        int64_t due_us = event_times_find(slice->event_times, failures->last_seq) + delay_us;
        if (due_us <= slice->now_us) {
            return false;
        }
        skip_until(scan, filter, BLOCKER_REAL_TIME, due_us, slice->now_us);
    }
    skip_until(scan, filter, BLOCKER_TIME, failures->last_at + delay_us, slice->now);
    return true;
}

static void
skip_for_resource(struct scan *scan, struct filter *filter, const struct prediction *prediction)
{
    uint16_t kind = prediction->resource_kind;
    struct bytes name = prediction->name;
    const struct free_units units = forecast_free_units(scan->forecast, kind, name);
    const struct blocker_key key = {BLOCKER_RESOURCE, kind, name, resource_hash(kind, name),
                                    units.count};
    struct blocker *blocker = skip_blocked(scan, filter, &key, units.is_assumed);
    if (blocker != NULL && prediction->shortfall < blocker->shortfall) {
        blocker->shortfall = prediction->shortfall;
    }
}

static void
skip_for_order(struct scan *scan, struct filter *filter, const struct prediction *prediction)
{
    const struct blocker_key key = {.kind = BLOCKER_ORDER,
                                    .hash = hash_xxh64(prediction->name),
                                    .value = (int64_t)(prediction->need >> 1)};
    struct blocker *blocker = skip_blocked(scan, filter, &key, prediction->is_assumed);
    struct blocker *source = filter->source;
    if (blocker != NULL && key.value == 0 && prediction->is_assumed) {
        blocker_touch(blocker, 0);
    }
    if (blocker != NULL && key.value != 0 && source != NULL && source != blocker &&
        source->key.kind == BLOCKER_ORDER && source->key.value == key.value) {
        /* A unique value has a new holder. */
        ranges_move(&blocker->positions, &source->positions, &scan->search->skips.quota);
        skips_unblock(&scan->search->skips, source);
    }
}

static void
skip_refused(struct scan *scan, struct filter *filter, const struct prediction *prediction)
{
    if (prediction->may_lapse) {
        polling_add(&filter->polling, scan->row.range, 0, &scan->search->skips.quota);
    }
    if (prediction->obstacle == OBSTACLE_RESOURCE) {
        skip_for_resource(scan, filter, prediction);
    } else if (prediction->obstacle == OBSTACLE_ORDER) {
        skip_for_order(scan, filter, prediction);
    } else if (prediction->obstacle == OBSTACLE_UNKNOWN) {
        skip_untracked(scan, filter);
    }
}

/* -- One order --------------------------------------------------------------------------------- */

static bool
matches(struct scan *scan, const struct take_query *query)
{
    const struct order_record *record = &scan->row.record;
    const struct definition *definition =
        registry_get(scan->registry, REGISTRY_PUBLISHED, record->definition);
    scan->work += WORK_OF_MATCH;
    return (query->take.covers_aliases ||
            definition->state_numbers[record->state] == query->state) &&
           indexes_match(definition->indexes, QO_DEFINITIONS_MAX, record->attributes,
                         query->take.match);
}

/* Returns false if the order is skipped. */
static bool
offer_order(struct scan *scan, struct filter *filter, bool is_reserved)
{
    struct seeker *seeker = filter_first_seeker(filter);
    struct prediction prediction;
    if (!matches(scan, &seeker->query)) {
        return false;
    }
    const struct failures failures = attempts_read(scan->view, &seeker->query, &scan->row.record);
    scan->work += (uint64_t)failures.events_read * WORK_OF_READ;
    if (skip_in_backoff(scan, filter, &seeker->query, &failures)) {
        return false;
    }
    predict(scan, &seeker->query, !is_reserved, &prediction);
    if (prediction.obstacle != OBSTACLE_NONE && prediction.obstacle != OBSTACLE_ASSUMPTION) {
        skip_refused(scan, filter, &prediction);
        return false;
    }
    if (prediction.obstacle == OBSTACLE_NONE && !is_reserved) {
        add_candidate(scan, filter, seeker, failures.count + 1, &prediction);
    }
    keep_row(scan, filter);
    return true;
}

bool
examine_row(struct scan *scan, struct filter *filter)
{
    const struct reservation *reserved = find_reservation(scan, scan->row.range.last);
    bool is_own = reserved != NULL &&
                  memcmp(&reserved->holder->query.key, &filter->key, sizeof filter->key) == 0;
    if (is_own) {
        note_competitor(filter, reserved->holder,
                        seeker_candidate(reserved->holder, reserved->candidate));
    }
    /* An empty response must not wait for other workers' orders, so those are examined. */
    if (is_own || (reserved != NULL && (filter->is_contended || !filter->needs_proof))) {
        keep_row(scan, filter);
        return true;
    }
    if (!rows_load(scan)) {
        return false;
    }
    bool is_kept = offer_order(scan, filter, reserved != NULL);
    scan->search->skips.has_skipped |= !is_kept;
    return is_kept;
}
