/* Moves the cohorts (routes.h) through the queue. See scan.h. Thread: one at a time. */
#include "bounds.h"
#include "scan.h"

bool
cohort_lags(const struct scan *scan, const struct cohort *cohort)
{
    return cohort != NULL && cohort->seekers_count > 0 && cohort->position < scan->search->seq;
}

/* Merges the cohort with all others up to this position. None of them may have passed a row that
 * the cohort has not. */
static struct cohort *
merge_through(struct skips *skips, struct cohort *cohort, uint64_t position)
{
    struct cohort *ahead;
    while ((ahead = LIST_ITEM(cohort->link.previous, struct cohort, link)) != NULL &&
           ahead->position <= position) {
        cohort = routes_merge(skips, cohort, ahead);
    }
    cohort->position = position;
    return cohort;
}

static void
wake_stalled(struct skips *skips, struct cohort *cohort)
{
    LIST_EACH (struct filter, filter, &cohort->filters, route.link) {
        if (filter->is_stalled) {
            agenda_wake(&skips->agenda, filter);
        }
    }
    cohort->has_stalled = false;
}

uint32_t
cohort_advance(struct scan *scan, struct cohort *cohort, uint64_t work_end)
{
    struct skips *skips = &scan->search->skips;
    uint32_t rows = 0;
    QO_PRE(cohort != NULL);
    for (; cohort_lags(scan, cohort) && scan->work < work_end; rows++) {
        if (rows_move_to(scan, cohort->position + 1) && rows_load(scan)) {
            cohort = merge_through(skips, cohort, scan->row.range.last - 1);
            uint32_t count = routes_deliver(scan, cohort);
            skips->has_skipped |= count < cohort->filters.count;
        }
        cohort = merge_through(skips, cohort, scan->row.range.last);
    }
    cohort->is_behind = cohort_lags(scan, cohort);
    if (!cohort->is_behind && cohort->has_stalled) {
        wake_stalled(skips, cohort);
    }
    return rows;
}

struct cohort *
cohorts_find_lagging(const struct scan *scan, bool wants_first)
{
    struct cohort *found = NULL;
    LIST_EACH (struct cohort, cohort, &scan->search->skips.routes.cohorts, link) {
        if (cohort_lags(scan, cohort) && (found == NULL || !wants_first)) {
            found = cohort;
        }
    }
    return found;
}

/* Cohorts that are behind advance separately, so that a new worker's first scan delays no other
 * worker. In most slices the last of them catches up, so that they come to share one scan. The
 * other slices go to the first, so that newcomers cannot starve it. */
void
cohorts_advance(struct scan *scan)
{
    /* If filters have work, their walks would slow down a scan that advances in short steps. */
    bool is_busy = scan->search->skips.agenda.filters[FILTER_WOKEN].count > 0;
    uint64_t work_end = scan->work + SLICE_WORK;
    /* A merge frees only the current cohort or an earlier one. */
    LIST_EACH (struct cohort, cohort, &scan->search->skips.routes.cohorts, link) {
        if (!cohort->is_behind && cohort_lags(scan, cohort) && scan->work < work_end) {
            (void)cohort_advance(scan, cohort, work_end);
        }
    }
    struct cohort *lagging = cohorts_find_lagging(scan, scan->search->slices % FRONT_TURN == 0);
    if (lagging != NULL) {
        (void)cohort_advance(scan, lagging, scan->work + (is_busy ? SLICE_WORK : LONG_SCAN_WORK));
    }
}
