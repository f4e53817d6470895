/* See polling.h. Thread: one at a time. */
#include "polling.h"

#include "bounds.h"
#include "skips.h"

static bool
is_pending(const struct pass *pass)
{
    return pass->positions.count > 0;
}

void
polling_add(struct polling *polling, struct range range, uint64_t untracked_index,
            struct quota *quota)
{
    struct pass *next = &polling->next;
    next->positions.ignores_quota = true;
    ranges_add(&next->positions, range, quota);
    next->rows++;
    if (next->untracked_index == 0) {
        next->untracked_index = untracked_index;
    }
}

void
polling_flush(struct filter *filter, struct quota *quota)
{
    struct polling *polling = &filter->polling;
    ranges_move(&filter->unexamined, &polling->current.positions, quota);
    ranges_move(&filter->unexamined, &polling->next.positions, quota);
    polling->current = polling->next = (struct pass){0};
}

static bool
pass_covers(const struct pass *pass, uint64_t index)
{
    return !is_pending(pass) || pass->untracked_index == 0 || pass->untracked_index >= index;
}

bool
polling_covers(const struct polling *polling, uint64_t index)
{
    return pass_covers(&polling->current, index) && pass_covers(&polling->next, index);
}

/* Reports whether the takes should wait for a whole pass: if it is short, if a manual clock has
 * moved, or if it is overdue because passes pause while no take waits. */
static bool
needs_flush(const struct filter *filter, const struct slice *slice)
{
    const struct polling *polling = &filter->polling;
    uint64_t rows = is_pending(&polling->current) ? polling->current.rows : 0;
    rows = rows > polling->next.rows ? rows : polling->next.rows;
    if (slice->event_times != NULL && slice->now != polling->begun) {
        return true;
    }
    if (filter->is_behind || !filter->needs_proof) {
        return false;
    }
    return rows <= (filter->is_impatient ? SLICE_ROWS_TO_FILL : POLL_EXACT_ROWS) ||
           slice->now_us - polling->begun_us > POLL_INTERVAL_US + 4 * (int64_t)rows * POLL_ROW_US;
}

void
polling_begin_slice(struct filter *filter, const struct slice *slice, struct quota *quota)
{
    struct polling *polling = &filter->polling;
    bool is_urgent = filter->needs_proof && !polling_covers(polling, filter->proof_index);
    if (needs_flush(filter, slice)) {
        polling_flush(filter, quota);
        polling->begun = slice->now;
        polling->begun_us = slice->now_us;
    } else if (!filter->is_behind && !is_pending(&polling->current) &&
               (is_urgent || slice->now_us - polling->begun_us >= POLL_INTERVAL_US)) {
        ranges_clear(&polling->current.positions, quota);
        polling->current = polling->next;
        polling->next = (struct pass){0};
        polling->begun_us = slice->now_us;
    }
    /* The other half of a slice is for the remaining orders. */
    int64_t credit = polling->credit + (slice->now_us - polling->credited_us) / POLL_ROW_US;
    polling->credit = is_urgent || credit > SLICE_ROWS / 2 ? SLICE_ROWS / 2 : credit;
    polling->credit = filter->is_behind ? 0 : polling->credit;
    polling->credited_us = slice->now_us;
}

void
polling_end_slice(struct filter *filter, const struct slice *slice)
{
    const struct polling *polling = &filter->polling;
    int64_t due_us = is_pending(&polling->current) ? slice->now_us
                     : is_pending(&polling->next)  ? polling->begun_us + POLL_INTERVAL_US
                                                   : INT64_MAX;
    filter->due.us = due_us < filter->due.us ? due_us : filter->due.us;
    if (due_us != INT64_MAX && slice->event_times != NULL) {
        filter->due.time = slice->now + 1; /* See needs_flush(). */
    }
}
