/* See sequence.h. Thread: main. */
#include "send/sequence.h"

#include <stdlib.h>

#include "common/assert.h"

struct sorted_row {
    struct row row;
    int64_t key_us;
    size_t rank; /* Breaks ties. */
};

/* Counts the pairs of successive dated rows whose second row is certainly later, or earlier. */
struct trend {
    uint64_t rises, falls;
};

/* `previous` may be NULL. Returns the next value of `previous`. */
static const struct row *
observe_trend(struct trend *trend, const struct row *previous, const struct row *row)
{
    if (!row_is_dated(row)) {
        return previous;
    }
    trend->rises += previous != NULL && previous->until_us <= row->id.time_us;
    trend->falls += previous != NULL && row->until_us <= previous->id.time_us;
    return row;
}

/* The rows within orders decide, because a file may list its orders in any sequence. A file of
 * refused rows already has each order's rows oldest first. */
static bool
is_descending(const struct rows *rows)
{
    struct trend orders = {0}, file = {0};
    const struct row *above = NULL;
    for (const struct row *first = rows->list; first < rows->list + rows->count; first++) {
        const struct row *previous = NULL;
        for (const struct row *row = first; first->is_first && row != NULL; row = row->next) {
            previous = observe_trend(&orders, previous, row);
        }
        above = observe_trend(&file, above, first);
    }
    return rows->carried.count == 0 &&
           (orders.falls != orders.rises ? orders.falls > orders.rises
                                         : file.falls > 0 && file.rises == 0);
}

static int
compare_keys(const void *left, const void *right)
{
    const struct sorted_row *a = left, *b = right;
    if (a->key_us != b->key_us) {
        return a->key_us < b->key_us ? -1 : 1;
    }
    return (a->rank > b->rank) - (a->rank < b->rank);
}

/* A row can stand for a period, such as a day. Its key is the moment of that period which is
 * nearest to the latest row before it, so that it passes only rows that are certainly later. */
static void
set_keys(struct sorted_row *list, size_t count, bool is_reversed)
{
    int64_t latest_us = INT64_MIN;
    for (size_t rank = 0; rank < count; rank++) {
        struct sorted_row *one = &list[is_reversed ? count - 1 - rank : rank];
        latest_us = one->row.id.time_us > latest_us ? one->row.id.time_us : latest_us;
        one->key_us = latest_us < one->row.until_us ? latest_us : one->row.until_us - 1;
        one->rank = rank;
    }
}

static void
sort_order(struct row *first, bool is_reversed)
{
    size_t count = 0, next = 0;
    for (const struct row *row = first; row != NULL; row = row->next) {
        count += row_is_dated(row);
    }
    if (count < 2) {
        return;
    }
    struct sorted_row *list = mem_alloc(count * sizeof *list);
    for (const struct row *row = first; row != NULL; row = row->next) {
        if (row_is_dated(row)) {
            list[next++].row = *row;
        }
    }
    set_keys(list, count, is_reversed);
    qsort(list, count, sizeof *list, compare_keys);
    next = 0;
    for (struct row *place = first; place != NULL; place = place->next) {
        if (row_is_dated(place)) {
            struct row *row = &list[next++].row;
            row->next = place->next;
            row->is_first = place->is_first;
            *place = *row;
        }
    }
    mem_free(list);
}

void
sequence_sort(struct rows *rows)
{
    bool is_reversed = is_descending(rows);
    for (size_t i = 0; i < rows->count; i++) {
        if (rows->list[i].is_first) {
            sort_order(&rows->list[i], is_reversed);
        }
    }
}
