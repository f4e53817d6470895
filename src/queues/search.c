/* See queues/search.h. A slice walks the queue once for all active filters, and visits only the
 * positions that one of them needs. Thread: any, one at a time. */
#include "queues/search.h"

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

static bool
may_continue(const struct scan *scan, uint64_t work_before, uint64_t work_max, uint32_t rows)
{
    uint64_t work = scan->work + forecast_cost(scan->forecast) - work_before;
    bool fills =
        scan->partly_served > 0 && rows < SLICE_ROWS_TO_FILL && work < QO_TAKE_SKIPPED_COST_MAX;
    return (work < work_max || fills) && !is_saturated(scan);
}

/* Returns how many rows do not count as the slice's work. If those that changes have returned did,
 * a stream of changes could keep a filter from ever reaching the end of the queue. */
static uint64_t
count_extra_rows(struct filter **filters, uint32_t count)
{
    uint64_t shared = 0, routed = 0; /* Filters with `match` usually have different orders. */
    for (uint32_t i = 0; i < count; i++) {
        uint64_t returned = filters[i]->is_behind ? filters[i]->returned_rows : 0;
        if (filters[i]->route.cohort != NULL) {
            routed += returned;
        } else if (returned > shared) {
            shared = returned;
        }
    }
    uint64_t rows = shared + routed;
    return rows < SLICE_EVENTS ? rows : SLICE_EVENTS;
}

/* Walks the queue for these filters, until they have finished or have used up a slice's work. */
static void
walk(struct scan *scan, struct filter **filters, uint32_t count, uint64_t work_max)
{
    uint64_t work_before = scan->work + forecast_cost(scan->forecast);
    uint64_t extra_rows = count_extra_rows(filters, count);
    for (uint32_t rows = 0; may_continue(scan, work_before, work_max, rows); rows++) {
        uint64_t first = POSITION_END;
        for (uint32_t i = 0; i < count; i++) {
            uint64_t position = next_position(scan, filters[i]);
            first = position < first ? position : first;
        }
        if (first == POSITION_END) {
            return;
        }
        bool exists = rows_move_to(scan, first);
        for (uint32_t i = 0; i < count; i++) {
            if (filters[i]->seekers.count > 0) {
                visit_row(scan, filters[i], exists);
            }
        }
        if (rows < extra_rows) {
            work_before = scan->work + forecast_cost(scan->forecast);
        }
    }
}

/* Returns the position of the filter that is least behind. */
static uint64_t
front_of_those_behind(struct scan *scan)
{
    uint64_t front = 0;
    LIST_EACH (struct filter, filter, scan->filters, state_link) {
        uint64_t position = filter->is_behind ? next_position(scan, filter) : 0;
        front = position > front && position != POSITION_END ? position : front;
    }
    return front;
}

/* Filters that are behind walk separately, so that a new worker's first scan delays no other
 * worker. In most slices the last of them catches up, so that they come to share one scan. The
 * other slices go to the first, so that newcomers cannot starve it. */
static void
walk_all(struct scan *scan)
{
    struct filter **group = mem_alloc(scan->filters->count * sizeof(struct filter *));
    for (int behind = 0; behind <= 1; behind++) {
        uint64_t from =
            behind && scan->search->slices % FRONT_TURN == 0 ? front_of_those_behind(scan) : 0;
        uint32_t count = 0;
        LIST_EACH (struct filter, filter, scan->filters, state_link) {
            uint64_t position =
                filter->is_behind == behind ? next_position(scan, filter) : POSITION_END;
            if (position >= from && position != POSITION_END) {
                group[count++] = filter;
            }
        }
        walk(scan, group, count,
             (behind ? LONG_SCAN_WORK : SLICE_WORK) + (uint64_t)scan->routed_rows * WORK_OF_ROUTED);
    }
    mem_free(group);
}

/* A busy blocker keeps returning old orders, so the shared walk may never reach a newer one. Routed
 * filters that are behind therefore also take turns walking alone, first those with new orders. */
static void
walk_one_alone(struct scan *scan)
{
    struct filter *next = NULL;
    LIST_EACH (struct filter, filter, scan->filters, state_link) {
        if (filter->is_behind && filter->route.cohort != NULL &&
            (next == NULL || filter->alone_slice < next->alone_slice) &&
            next_position(scan, filter) != POSITION_END) {
            next = filter;
        }
    }
    if (next != NULL) {
        next->alone_slice = scan->search->slices;
        walk(scan, &next, 1, LONG_SCAN_WORK);
    }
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
    uint64_t work_before = scan->work + forecast_cost(scan->forecast);
    uint32_t rows = 0;
    LIST_EACH (struct filter, filter, scan->filters, state_link) {
        while (needs_routed_rows(scan, filter) && may_continue(scan, work_before, 0, rows)) {
            rows += cohort_advance(scan, filter->route.cohort, scan->work + LONG_SCAN_WORK);
            walk(scan, &filter, 1, LONG_SCAN_WORK);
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
    } else if (has_work && cohort != NULL) {
        agenda_requeue(agenda, filter);
    } else if (cohort == NULL || filter->unexamined.count > 0 || filter->changed.size > 0) {
        agenda_move(agenda, filter, FILTER_STANDING);
        scan->slice->is_unfinished |= has_work;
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
        force_rescans(scan, filter, uncovered);
    }
    if (filter->unexamined.count == 0) { /* Frees the memory that a rescan has needed. */
        ranges_clear(&filter->unexamined, &scan->search->skips.quota);
    }
    ranges_move(&filter->unexamined, &filter->kept, &scan->search->skips.quota);
    filter->returned_rows = 0;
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
        walk_one_alone(scan);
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
