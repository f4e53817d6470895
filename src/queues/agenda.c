/* See agenda.h. Thread: one at a time. */
#include "agenda.h"

#include <stdlib.h>

#include "skips.h"

void
agenda_move(struct agenda *agenda, struct filter *filter, enum filter_state state)
{
    list_remove(&agenda->filters[filter->state], &filter->state_link);
    list_append(&agenda->filters[state], &filter->state_link);
    filter->state = state;
}

void
agenda_wake(struct agenda *agenda, struct filter *filter)
{
    if (filter->state == FILTER_ASLEEP || filter->state == FILTER_TIMED) {
        agenda_move(agenda, filter, FILTER_WOKEN);
    }
}

static bool
has_come(struct due due, const struct slice *slice)
{
    return due.time <= slice->now || due.us <= slice->now_us;
}

static struct due
earlier_due(struct due a, struct due b)
{
    return (struct due){a.time < b.time ? a.time : b.time, a.us < b.us ? a.us : b.us};
}

static void
wake_timed(struct agenda *agenda, const struct slice *slice)
{
    agenda->due = DUE_NEVER;
    LIST_EACH (struct filter, filter, &agenda->filters[FILTER_TIMED], state_link) {
        if (has_come(filter->due, slice)) {
            agenda_wake(agenda, filter);
        } else {
            agenda->due = earlier_due(agenda->due, filter->due);
        }
    }
}

static int
compare_arrivals(const void *a, const void *b)
{
    uint64_t left = filter_first_seeker(*(struct filter *const *)a)->arrival,
             right = filter_first_seeker(*(struct filter *const *)b)->arrival;
    return (left > right) - (left < right);
}

void
agenda_begin_slice(struct agenda *agenda, const struct slice *slice)
{
    struct buf list = {0};
    if (has_come(agenda->due, slice)) {
        wake_timed(agenda, slice);
    }
    for (enum filter_state state = FILTER_WOKEN; state <= FILTER_ACTIVE; state++) {
        LIST_EACH (struct filter, filter, &agenda->filters[state], state_link) {
            buf_append(&list, &filter, sizeof(struct filter *));
        }
    }
    struct filter **sorted = (void *)list.data;
    size_t count = list.size / sizeof(struct filter *);
    if (count > 1) {
        qsort(sorted, count, sizeof(struct filter *), compare_arrivals);
    }
    for (size_t i = 0; i < count; i++) {
        agenda_move(agenda, sorted[i], FILTER_ACTIVE);
    }
    buf_free(&list);
}

void
agenda_rest(struct agenda *agenda, struct filter *filter, const struct slice *slice)
{
    if (has_come(filter->due, slice)) {
        agenda_move(agenda, filter,
                    FILTER_STANDING); /* Paced work must not start a slice at once. */
    } else if (filter->due.time == INT64_MAX && filter->due.us == INT64_MAX) {
        agenda_move(agenda, filter, FILTER_ASLEEP);
    } else {
        agenda_move(agenda, filter, FILTER_TIMED);
        agenda->due = earlier_due(agenda->due, filter->due);
    }
}

void
agenda_end_slice(const struct agenda *agenda, struct slice *slice)
{
    struct due due = agenda->filters[FILTER_TIMED].count > 0 ? agenda->due : DUE_NEVER;
    LIST_EACH (const struct filter, filter, &agenda->filters[FILTER_STANDING], state_link) {
        due = earlier_due(due, filter->due);
    }
    slice->due = due.time;
    slice->due_us = due.us;
    slice->is_unfinished |= agenda->filters[FILTER_WOKEN].count > 0;
}
