/* See queues/search.h. A slice walks the queue for all active filters, and visits only the
 * positions that one of them needs. Thread: any, one at a time. */
#include "queues/search.h"

#include <stdlib.h>

#include "bounds.h"
#include "scan.h"

struct search *
search_open(uint16_t machine, uint16_t list)
{
    struct search *search = mem_zalloc(sizeof *search);
    search->machine = machine;
    search->list = list;
    return search;
}

void
search_close(struct search *search)
{
    skips_clear(&search->skips);
    mem_free(search);
}

/* -- The next position of a filter ------------------------------------------------------------- */

/* Reports whether enough units may be free for one of the blocker's orders. If not, stops watching
 * them. */
static bool
is_lifted(struct scan *scan, struct blocker *blocker)
{
    const struct blocker_key *key = &blocker->key;
    const struct free_units units =
        forecast_free_units(scan->forecast, key->resource_kind, key->name);
    if (units.count - key->value >= blocker->shortfall) {
        return true;
    }
    if (units.count > key->value) {
        blocker = skips_raise(&scan->search->skips, blocker, units.count);
    }
    blocker_watch(blocker, units.is_assumed ? WATCH_CONTENDED : WATCH_NONE);
    return false;
}

/* Returns the set with the first position that the filter must examine. */
static struct ranges *
next_source(struct scan *scan, struct filter *filter)
{
    struct ranges *source = &filter->unexamined, *polled = &filter->polling.current.positions;
    if (filter->polling.credit > 0 && ranges_first(polled) < ranges_first(source)) {
        source = polled;
    }
    struct blocker *blocker;
    while ((blocker = skips_first_changed(&scan->search->skips, filter)) != NULL &&
           ranges_first(&blocker->positions) < ranges_first(source)) {
        if (blocker->key.kind == BLOCKER_ORDER || is_lifted(scan, blocker)) {
            return &blocker->positions;
        }
    }
    return source;
}

/* Returns POSITION_END if the filter has finished, or if its seekers are served. */
static uint64_t
next_position(struct scan *scan, struct filter *filter)
{
    uint64_t position =
        filter->seekers.count > 0 ? ranges_first(next_source(scan, filter)) : POSITION_END;
    return position <= scan->search->seq ? position : POSITION_END;
}

/* -- Walking ----------------------------------------------------------------------------------- */

/* Advances the filter past the current row, and examines the row if one of its sets has it. */
static void
visit_row(struct scan *scan, struct filter *filter, bool exists)
{
    uint64_t position = scan->row.range.last;
    bool is_due = false, is_polled = false;
    for (struct ranges *source = next_source(scan, filter); ranges_first(source) <= position;
         source = next_source(scan, filter)) {
        is_due |= ranges_pop_through(source, position);
        if (source != &filter->unexamined && source != &filter->polling.current.positions) {
            filter->source = (struct blocker *)(void *)source;
            filter->rechecked_rows++;
        }
        is_polled |= source == &filter->polling.current.positions;
        filter->has_examined = true;
    }
    if (exists && is_due && !examine_row(scan, filter)) {
        filter->polling.credit -= is_polled;
    }
}

static bool
is_saturated(const struct scan *scan)
{
    return scan->reserved_count >= RESERVED_MAX ||
           forecast_assumed_cost(scan->forecast) > QO_ENTRY_COST_MAX;
}

static uint64_t
work_done(const struct scan *scan)
{
    return scan->work + forecast_cost(scan->forecast);
}

static bool
may_continue(const struct scan *scan, uint64_t work_before, uint64_t work_max, uint32_t rows)
{
    uint64_t work = work_done(scan) - work_before;
    bool fills =
        scan->partly_served > 0 && rows < SLICE_ROWS_TO_FILL && work < QO_TAKE_SKIPPED_COST_MAX;
    return (work < work_max || fills) && !is_saturated(scan);
}

struct walker {
    struct filter *filter;
    /* At most its next_position(): another filter's candidate may have taken the free units. */
    uint64_t position;
};

static uint64_t
first_position(struct scan *scan, struct walker *walkers, uint32_t count)
{
    for (;;) {
        const struct walker *first = &walkers[0];
        for (uint32_t i = 1; i < count; i++) {
            first = walkers[i].position < first->position ? &walkers[i] : first;
        }
        if (first->position == next_position(scan, first->filter)) {
            return first->position;
        }
        for (uint32_t i = 0; i < count; i++) {
            walkers[i].position = next_position(scan, walkers[i].filter);
        }
    }
}

/* Walks the queue until these filters have finished, or have done `work_max` after `free_rows`. */
static void
walk(struct scan *scan, struct walker *walkers, uint32_t count, uint64_t work_max,
     uint64_t free_rows)
{
    uint64_t work_before = work_done(scan);
    for (uint32_t rows = 0; may_continue(scan, work_before, work_max, rows); rows++) {
        uint64_t first = first_position(scan, walkers, count);
        if (first == POSITION_END) {
            return;
        }
        bool exists = rows_move_to(scan, first);
        for (uint32_t i = 0; i < count; i++) {
            if (walkers[i].position <= scan->row.range.last) {
                visit_row(scan, walkers[i].filter, exists);
                walkers[i].position = next_position(scan, walkers[i].filter);
            }
        }
        work_before = rows < free_rows ? work_done(scan) : work_before;
    }
}

/* Rows that changes have returned do not count as work. Otherwise a stream of changes could keep a
 * filter from ever reaching the end of the queue. */
static void
walk_alone(struct scan *scan, struct filter *filter, uint64_t work_max)
{
    uint64_t rows = filter->is_behind ? filter->returned_rows : 0;
    filter->returned_rows = 0;
    filter->alone_slice = scan->search->slices;
    walk(scan, &(struct walker){filter, next_position(scan, filter)}, 1, work_max,
         rows < SLICE_EVENTS ? rows : SLICE_EVENTS);
}

static int
compare_alone_slices(const void *a, const void *b)
{
    uint64_t left = ((const struct walker *)a)->filter->alone_slice,
             right = ((const struct walker *)b)->filter->alone_slice;
    return (left > right) - (left < right);
}

/* The filter that has been behind longest also walks in each slice. Otherwise a long scan would get
 * only one short step for each rotation of all others. */
static void
walk_in_rotation(struct scan *scan, struct walker *walkers, uint32_t count)
{
    struct filter *slowest = NULL;
    uint64_t work_end = work_done(scan) + SLICE_WORK;
    qsort(walkers, count, sizeof *walkers, compare_alone_slices);
    for (uint32_t i = 0; i < count; i++) {
        struct filter *filter = walkers[i].filter;
        if (work_done(scan) < work_end) {
            walk_alone(scan, filter, LONG_SCAN_WORK);
        }
        if (filter->is_behind &&
            (slowest == NULL || filter->behind_slice < slowest->behind_slice)) {
            slowest = filter;
        }
    }
    if (slowest != NULL) {
        walk_alone(scan, slowest, SLICE_WORK);
    }
}

/* The filters first walk together, so that scarce units go to the oldest order. That walk may never
 * reach a newer order, because of a long scan or a busy blocker. So they also walk alone. */
static void
walk_all(struct scan *scan)
{
    struct walker *walkers = mem_alloc(scan->filters->count * sizeof *walkers);
    uint32_t count = 0;
    LIST_EACH (struct filter, filter, scan->filters, state_link) {
        walkers[count] = (struct walker){filter, next_position(scan, filter)};
        count += walkers[count].position != POSITION_END;
    }
    if (count == 1) {
        walk_alone(scan, walkers->filter, walkers->filter->is_behind ? LONG_SCAN_WORK : SLICE_WORK);
    } else if (count > 1) {
        walk(scan, walkers, count, SLICE_WORK, 0);
        walk_in_rotation(scan, walkers, count);
    }
    mem_free(walkers);
}

static bool
needs_routed_rows(struct scan *scan, struct filter *filter)
{
    return filter->seekers.count > 0 && seeker_count(filter_first_seeker(filter)) > 0 &&
           cohort_lags(scan, filter->route.cohort) && next_position(scan, filter) == POSITION_END;
}

/* Routes further rows for takes that have fewer orders than their limit: see SLICE_ROWS_TO_FILL. */
static void
fill_routed(struct scan *scan)
{
    uint64_t work_before = work_done(scan);
    uint32_t rows = 0;
    LIST_EACH (struct filter, filter, scan->filters, state_link) {
        while (needs_routed_rows(scan, filter) && may_continue(scan, work_before, 0, rows)) {
            rows += cohort_advance(scan, filter->route.cohort, scan->work + LONG_SCAN_WORK);
            walk_alone(scan, filter, LONG_SCAN_WORK);
        }
    }
}

static bool
is_at_end(struct scan *scan, struct filter *filter)
{
    return filter->seekers.count == 0 || (next_position(scan, filter) == POSITION_END &&
                                          !cohort_lags(scan, filter->route.cohort));
}

/* -- Orders that block many others ------------------------------------------------------------- */

/* A token bucket, which limits rescans to the rate of polling. */
static bool
admit_rescan(struct filter *filter, uint64_t rows, int64_t now_us)
{
    int64_t full_us = now_us - (int64_t)SLICE_ROWS_TO_FILL * POLL_ROW_US;
    if (now_us < filter->next_rescan_us) {
        return false;
    }
    filter->next_rescan_us = filter->next_rescan_us > full_us ? filter->next_rescan_us : full_us;
    filter->next_rescan_us += (int64_t)rows * POLL_ROW_US;
    return true;
}

/* Postpones large rescans, because busy orders would restart the scan again and again, or keep a
 * reader busy. Meanwhile, WATCH_CHANGED still serves the oldest orders. */
static void
expire_touched(struct scan *scan, struct filter *filter)
{
    uint64_t allowance = SLICE_ROWS / 4;
    LIST_EACH (struct blocker, blocker, &filter->touched, touched_link) {
        if (blocker->rows <= allowance) {
            allowance -= blocker->rows;
            filter->returned_rows += blocker->rows;
        } else if (filter->is_behind || !admit_rescan(filter, blocker->rows, scan->slice->now_us)) {
            continue;
        }
        skips_unblock(&scan->search->skips, blocker);
    }
}

/* Starts the postponed rescans that an empty response must wait for. */
static void
force_rescans(struct scan *scan, struct filter *filter, uint64_t index)
{
    LIST_EACH (struct blocker, blocker, &filter->touched, touched_link) {
        if (blocker->valid_index < index) {
            skips_unblock(&scan->search->skips, blocker);
        }
    }
}

/* Orders can move between two blockers faster than the walk, which would then never get past them.
 * So once a filter has rechecked more orders than the queue has, without serving its takes, it
 * defers further changes until it has reached the end. The time limit is for a queue that never
 * runs empty. */
static void
update_deferral(struct scan *scan, struct filter *filter)
{
    const struct slice *slice = scan->slice;
    uint64_t rows_max = slice->orders + RECHECKED_ROWS_MIN;
    bool has_ended = filter->seekers.count > 0 && is_at_end(scan, filter);
    if (has_ended || (filter->defers_until_us != 0 && slice->now_us >= filter->defers_until_us)) {
        filter->defers_until_us = 0;
        filter->rechecked_rows = 0;
        LIST_EACH (struct blocker, blocker, &filter->deferred, watch_link) {
            blocker_watch(blocker, WATCH_CHANGED);
        }
    } else if (!filter->is_behind) {
        filter->rechecked_rows = 0;
    } else if (filter->defers_until_us == 0 && filter->rechecked_rows > rows_max) {
        filter->defers_until_us = slice->now_us + (int64_t)rows_max * POLL_ROW_US;
        filter->deferred_index = scan->search->index;
    }
}

/* Reports whether each skip of the filter has held at this log index or a later one. */
static bool
skips_cover(const struct filter *filter, uint64_t index)
{
    LIST_EACH (const struct blocker, blocker, &filter->touched, touched_link) {
        if (blocker->valid_index < index) {
            return false;
        }
    }
    return polling_covers(&filter->polling, index);
}

/* -- Slices ------------------------------------------------------------------------------------ */

/* Ends the backoffs that are due, and lowers `*due` to the time of the next one. */
static void
expire_blockers(struct scan *scan, struct list *blockers, int64_t now, int64_t *due)
{
    LIST_EACH (struct blocker, blocker, blockers, link) {
        if (blocker->key.value <= now) {
            skips_unblock(&scan->search->skips, blocker);
        } else if (blocker->key.value < *due) {
            *due = blocker->key.value;
        }
    }
}

static void
expire_backoffs(struct scan *scan, struct filter *filter)
{
    const struct slice *slice = scan->slice;
    filter->due = DUE_NEVER;
    expire_blockers(scan, &filter->blockers[BLOCKER_TIME], slice->now, &filter->due.time);
    expire_blockers(scan, &filter->blockers[BLOCKER_REAL_TIME], slice->now_us, &filter->due.us);
}

static void
begin_filter(struct scan *scan, struct filter *filter)
{
    filter->needs_proof = filter->provers.count > 0;
    filter->is_impatient = filter->is_contended = filter->has_examined = false;
    filter->proof_index = 0;
    filter->competing_seeker = NULL;
    LIST_EACH (const struct seeker, seeker, &filter->provers, prover_link) {
        filter->is_impatient |= seeker->is_impatient;
        if (seeker->since_index > filter->proof_index) {
            filter->proof_index = seeker->since_index;
        }
    }
    scan->work += WORK_OF_MATCH;
    expire_backoffs(scan, filter);
    expire_touched(scan, filter);
    polling_begin_slice(filter, scan->slice, &scan->search->skips.quota);
}

static enum search_result
result_without_orders(const struct scan *scan, const struct filter *filter, bool is_finished)
{
    if (!is_finished) {
        return is_saturated(scan) ? SEARCH_CONTENDED : SEARCH_UNFINISHED;
    }
    return filter->is_contended ? SEARCH_CONTENDED : SEARCH_NONE;
}

/* Reports the results of the takes that need a proof and have no candidates. Returns the highest
 * `since_index` that the skips do not cover although the walk has ended, or 0. */
static uint64_t
report_proofs(struct scan *scan, struct filter *filter, bool has_reached_end)
{
    uint64_t uncovered = 0;
    LIST_EACH (struct seeker, seeker, &filter->provers, prover_link) {
        if (seeker->result == SEARCH_FOUND) {
            continue;
        }
        /* Despite deferred changes, each order was blocked at some time during this take. */
        bool has_proof = has_reached_end && seeker->since_index <= filter->deferred_index;
        enum search_result result =
            has_proof ? result_without_orders(scan, filter, true) : filter->result;
        if (result == SEARCH_NONE && !skips_cover(filter, seeker->since_index)) {
            uncovered = seeker->since_index > uncovered ? seeker->since_index : uncovered;
        } else if (result != SEARCH_UNFINISHED) {
            seekers_report(scan, seeker, result);
        }
    }
    return uncovered;
}

/* Decides when a slice visits the filter again. */
static void
schedule_filter(struct scan *scan, struct filter *filter, bool has_work)
{
    struct agenda *agenda = &scan->search->skips.agenda;
    struct cohort *cohort = filter->route.cohort;
    expire_backoffs(scan, filter);
    filter->is_stalled = cohort_lags(scan, cohort);
    if (filter->is_stalled) {
        cohort->has_stalled = true;
    } else {
        filter->due.us = filter->touched.count > 0 ? scan->slice->now_us : filter->due.us;
        polling_end_slice(filter, scan->slice);
    }
    if (filter->seekers.count == 0) {
        agenda_move(agenda, filter, FILTER_UNUSED);
    } else if (has_work) {
        agenda_move(agenda, filter, FILTER_WOKEN);
    } else if (cohort == NULL || filter->unexamined.count > 0 || filter->changed.size > 0) {
        agenda_move(agenda, filter, FILTER_STANDING);
    } else {
        agenda_rest(agenda, filter, scan->slice);
    }
}

static void
end_filter(struct scan *scan, struct filter *filter)
{
    bool has_reached_end = is_at_end(scan, filter);
    update_deferral(scan, filter);
    bool is_finished = is_at_end(scan, filter);
    bool has_work = next_position(scan, filter) != POSITION_END && !is_saturated(scan);
    filter->behind_slice = filter->is_behind ? filter->behind_slice : scan->search->slices;
    filter->is_behind = !is_finished && (filter->is_behind || filter->has_examined);
    LIST_EACH (struct blocker, blocker, &filter->contended, watch_link) {
        const struct blocker_key *key = &blocker->key;
        filter->is_contended |=
            key->kind == BLOCKER_ORDER ||
            forecast_stored_units(scan->forecast, key->resource_kind, key->name) > key->value;
        blocker_watch(blocker, WATCH_CHANGED);
    }
    filter->result = result_without_orders(scan, filter, is_finished);
    uint64_t uncovered = report_proofs(scan, filter, has_reached_end);
    if (is_finished) {
        filter->alone_slice = scan->search->slices;
        filter->returned_rows = 0;
        force_rescans(scan, filter, uncovered);
    }
    if (filter->unexamined.count == 0) { /* Frees the memory that a rescan has needed. */
        ranges_clear(&filter->unexamined, &scan->search->skips.quota);
    }
    ranges_move(&filter->unexamined, &filter->kept, &scan->search->skips.quota);
    schedule_filter(scan, filter, has_work || uncovered != 0);
}

static void
serve_seekers(struct scan *scan)
{
    scan->forecast = forecast_begin(scan->view, scan->slice->now);
    examine_holders(scan);
    cohorts_advance(scan);
    agenda_begin_slice(&scan->search->skips.agenda, scan->slice);
    LIST_EACH (struct filter, filter, scan->filters, state_link) {
        begin_filter(scan, filter);
    }
    if (scan->filters->count > 0) {
        walk_all(scan);
        fill_routed(scan);
    }
    LIST_EACH (struct filter, filter, scan->filters, state_link) {
        end_filter(scan, filter);
    }
    scan->slice->is_unfinished |= cohorts_find_lagging(scan, true) != NULL;
    if (scan->list != NULL) {
        store_list_end(scan->list);
    }
    scan->work += forecast_cost(scan->forecast);
    forecast_end(scan->forecast);
    buf_free(&scan->reservations);
}

void
search_run(struct search *search, struct store_view *view, struct slice *slice)
{
    struct skips *skips = &search->skips;
    struct scan scan = {.search = search,
                        .slice = slice,
                        .view = view,
                        .registry = store_registry(store_view_store(view)),
                        .filters = &skips->agenda.filters[FILTER_ACTIVE]};
    search->slices++;
    skips->quota.limit = slice->bytes_max;
    slice->is_unfinished = !changes_follow(&scan);
    seekers_begin_slice(&scan);
    if (!slice->is_unfinished) {
        skips_trim(skips, slice);
        if (skips->filters.count > skips->agenda.filters[FILTER_UNUSED].count) {
            serve_seekers(&scan);
        }
    }
    agenda_end_slice(&skips->agenda, slice);
    seekers_end_slice(&scan);
    buf_free(&scan.encoded);
    slice->bytes = skips->quota.used;
    slice->work = scan.work;
}
