/* Adds takes to their filters, and removes them. See scan.h. Thread: one at a time. */
#include <stdlib.h>

#include "scan.h"

static int
compare_arrivals(const void *a, const void *b)
{
    const struct seeker *const *left = a, *const *right = b;
    return ((*left)->arrival > (*right)->arrival) - ((*left)->arrival < (*right)->arrival);
}

static void
sort_by_arrival(void *seekers, uint32_t count)
{
    if (count > 1) {
        qsort(seekers, count, sizeof(struct seeker *), compare_arrivals);
    }
}

static void
join_filter(struct skips *skips, struct seeker *seeker)
{
    struct filter *filter = skips_use(skips, &seeker->query);
    struct list_link *next = NULL;
    for (struct list_link *link = filter->seekers.last;
         link != NULL && LIST_ITEM(link, struct seeker, link)->arrival > seeker->arrival;
         link = link->previous) {
        next = link;
    }
    list_insert(&filter->seekers, &seeker->link, next);
    if (seeker->needs_proof) {
        list_append(&filter->provers, &seeker->prover_link);
    }
    if (filter->route.cohort != NULL) {
        filter->route.cohort->seekers_count++;
    }
    seeker->filter = filter;
    agenda_move(&skips->agenda, filter, FILTER_ACTIVE);
}

void
search_withdraw(struct search *search, struct seeker *seeker, int64_t now_us)
{
    struct filter *filter = seeker->filter;
    if (filter == NULL) {
        return;
    }
    seeker->filter = NULL;
    list_remove(&filter->seekers, &seeker->link);
    if (seeker->needs_proof) {
        list_remove(&filter->provers, &seeker->prover_link);
    }
    if (filter->route.cohort != NULL) {
        filter->route.cohort->seekers_count--;
    }
    filter->used_us = now_us;
    if (filter->seekers.count == 0 && filter->state != FILTER_ACTIVE) {
        agenda_move(&search->skips.agenda, filter, FILTER_UNUSED);
    }
}

void
seekers_report(struct scan *scan, struct seeker *seeker, enum search_result result)
{
    seeker->result = result;
    if (!seeker->is_listed) {
        seeker->is_listed = true;
        scan->slice->seekers[scan->slice->seekers_count++] = seeker;
    }
}

void
seekers_recall(struct scan *scan)
{
    LIST_EACH (struct filter, filter, &scan->search->skips.filters, link) {
        LIST_EACH (struct seeker, seeker, &filter->seekers, link) {
            seekers_report(scan, seeker, SEARCH_UNFINISHED);
            search_withdraw(scan->search, seeker, scan->slice->now_us);
        }
    }
}

void
seekers_begin_slice(struct scan *scan)
{
    struct slice *slice = scan->slice;
    sort_by_arrival(slice->holders, slice->holders_count);
    sort_by_arrival(slice->seekers, slice->seekers_count);
    for (uint32_t i = 0; i < slice->seekers_count; i++) {
        struct seeker *seeker = slice->seekers[i];
        QO_PRE(!seeker_stays(seeker));
        seeker->result = SEARCH_UNFINISHED;
        seeker->is_listed = true;
        seeker->guards_count = 0;
        buf_clear(&seeker->candidates);
        buf_clear(&seeker->items);
        if (!slice->is_unfinished) {
            join_filter(&scan->search->skips, seeker);
        }
    }
}

void
seekers_end_slice(struct scan *scan)
{
    struct slice *slice = scan->slice;
    sort_by_arrival(slice->seekers, slice->seekers_count);
    for (uint32_t i = 0; i < slice->seekers_count; i++) {
        struct seeker *seeker = slice->seekers[i];
        seeker->is_listed = false;
        if (seeker->filter != NULL && !seeker->needs_proof && seeker->result != SEARCH_FOUND) {
            seeker->result = seeker->filter->result;
        }
        if (!seeker->may_stay || seeker->result == SEARCH_FOUND ||
            (seeker->needs_proof && seeker->result != SEARCH_UNFINISHED)) {
            search_withdraw(scan->search, seeker, slice->now_us);
        }
    }
}
