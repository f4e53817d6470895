/* See agenda.h. Thread: one at a time. */
#include "agenda.h"

#include <stdlib.h>

#include "bounds.h"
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

struct ranked_filter {
    uint64_t position, arrival;
    struct filter *filter;
};

static int
compare_ranks(const void *a, const void *b)
{
    const struct ranked_filter *left = a, *right = b;
    if (left->position != right->position) {
        return left->position < right->position ? -1 : 1;
    }
    return (left->arrival > right->arrival) - (left->arrival < right->arrival);
}

/* Sorts by the oldest take, which gets an order that several filters accept. Woken filters are
 * first sorted by their oldest order. */
static void
move_sorted(struct agenda *agenda, enum filter_state from, enum filter_state to)
{
    const struct list *filters = &agenda->filters[from];
    if (filters->count == 0) {
        return;
    }
    struct ranked_filter *ranked = mem_alloc(filters->count * sizeof *ranked);
    uint32_t count = 0;
    LIST_EACH (struct filter, filter, filters, state_link) {
        uint64_t position = from == FILTER_WOKEN ? ranges_first(&filter->unexamined) : 0;
        ranked[count++] =
            (struct ranked_filter){position, filter_first_seeker(filter)->arrival, filter};
    }
    qsort(ranked, count, sizeof *ranked, compare_ranks);
    for (uint32_t i = 0; i < count; i++) {
        agenda_move(agenda, ranked[i].filter, to);
    }
    mem_free(ranked);
}

static void
activate_first(struct agenda *agenda, enum filter_state state, uint32_t count)
{
    LIST_EACH (struct filter, filter, &agenda->filters[state], state_link) {
        if (count-- == 0) {
            break;
        }
        agenda_move(agenda, filter, FILTER_ACTIVE);
    }
    agenda->next_turn[state] = agenda->filters[state].first;
}

/* Filters that a blocker has woken may compete for its units. Only a shared walk finds the
 * oldest order that these suffice for. */
static void
activate_competitors(struct agenda *agenda)
{
    LIST_EACH (struct filter, filter, &agenda->filters[FILTER_WOKEN], state_link) {
        if (filter->changed.size > 0) {
            agenda_move(agenda, filter, FILTER_ACTIVE);
        }
    }
}

void
agenda_begin_slice(struct agenda *agenda, const struct slice *slice)
{
    if (has_come(agenda->due, slice)) {
        wake_timed(agenda, slice);
    }
    if (agenda->filters[FILTER_READY].count == 0) { /* No woken filter may overtake a ready one. */
        activate_competitors(agenda);
    }
    move_sorted(agenda, FILTER_WOKEN, FILTER_READY);
    activate_first(agenda, FILTER_STANDING, UINT32_MAX);
    activate_first(agenda, FILTER_READY, SLICE_FILTERS);
    activate_first(agenda, FILTER_BEHIND, SLICE_FILTERS);
    move_sorted(agenda, FILTER_ACTIVE, FILTER_ACTIVE);
}

void
agenda_requeue(struct agenda *agenda, struct filter *filter)
{
    enum filter_state state = filter->is_behind ? FILTER_BEHIND : FILTER_READY;
    agenda_move(agenda, filter, state);
    if (!filter->has_examined) {
        list_remove(&agenda->filters[state], &filter->state_link);
        list_insert(&agenda->filters[state], &filter->state_link, agenda->next_turn[state]);
    }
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
    slice->is_unfinished |= agenda->filters[FILTER_WOKEN].count > 0 ||
                            agenda->filters[FILTER_READY].count > 0 ||
                            agenda->filters[FILTER_BEHIND].count > 0;
}
