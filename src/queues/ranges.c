/* See ranges.h. Thread: one at a time. */
#include "ranges.h"

#include <string.h>

#include "bounds.h"
#include "common/assert.h"
#include "common/bytes.h"

static void
remove_ranges(struct ranges *set, uint32_t from, uint32_t end)
{
    if (from < end) {
        memmove(&set->items[from], &set->items[end], (set->count - end) * sizeof set->items[0]);
        set->count -= end - from;
    }
}

/* Returns the binary logarithm of the gap between two ranges. */
static int
gap_class(struct range before, struct range after)
{
    return 63 - __builtin_clzll(after.first - before.last);
}

/* Closes an eighth of the gaps, the narrowest ones, so that the cost per addition is constant. */
static void
join_closest(struct ranges *set)
{
    uint32_t closed[64] = {0}, left = set->count / 8 + 1, last = 0;
    for (uint32_t i = 1; i < set->count; i++) {
        closed[gap_class(set->items[i - 1], set->items[i])]++;
    }
    for (size_t i = 0; i < sizeof closed / sizeof closed[0]; i++) {
        closed[i] = closed[i] < left ? closed[i] : left;
        left -= closed[i];
    }
    for (uint32_t i = 1; i < set->count; i++) {
        uint32_t *remaining = &closed[gap_class(set->items[last], set->items[i])];
        if (*remaining > 0) {
            --*remaining;
            set->items[last].last = set->items[i].last;
        } else {
            set->items[++last] = set->items[i];
        }
    }
    set->count = last + 1;
}

/* A set always has room for one more range, so that a new range can be one of the closest. */
static void
keep_room(struct ranges *set, struct quota *quota)
{
    if (set->count < set->capacity) {
        return;
    }
    bool is_affordable = set->ignores_quota || quota->used < quota->limit / 2;
    if (set->capacity == 0 || (set->capacity < RANGES_MAX && is_affordable)) {
        uint32_t more = set->capacity == 0 ? 2 : set->capacity;
        set->capacity += more;
        set->items = mem_realloc(set->items, set->capacity * sizeof set->items[0]);
        quota->used += more * sizeof set->items[0];
    } else {
        join_closest(set);
    }
}

/* Returns the number of ranges that end before the position, without touching it. */
static uint32_t
count_before(const struct ranges *set, uint64_t position)
{
    uint32_t low = 0, high = set->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (set->items[middle].last + 1 < position) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void
ranges_add(struct ranges *set, struct range range, struct quota *quota)
{
    QO_PRE(range.first >= 1 && range.first <= range.last && range.last <= POSITION_END);
    keep_room(set, quota);
    uint32_t at = count_before(set, range.first), end = at;
    for (; end < set->count && set->items[end].first <= range.last + 1; end++) {
        range.first = set->items[end].first < range.first ? set->items[end].first : range.first;
        range.last = set->items[end].last > range.last ? set->items[end].last : range.last;
    }
    if (end == at) {
        memmove(&set->items[at + 1], &set->items[at], (set->count - at) * sizeof range);
        set->count++;
    }
    set->items[at] = range;
    remove_ranges(set, at + 1, end);
    keep_room(set, quota);
}

void
ranges_move(struct ranges *to, struct ranges *from, struct quota *quota)
{
    for (uint32_t i = 0; i < from->count; i++) {
        ranges_add(to, from->items[i], quota);
    }
    ranges_clear(from, quota);
}

bool
ranges_pop_through(struct ranges *set, uint64_t position)
{
    remove_ranges(set, 0, count_before(set, position + 1));
    if (ranges_first(set) > position) {
        return false;
    }
    set->items[0].first = position + 1;
    remove_ranges(set, 0, set->items[0].last == position ? 1 : 0);
    return true;
}

void
ranges_clear(struct ranges *set, struct quota *quota)
{
    quota->used -= set->capacity * sizeof set->items[0];
    mem_free(set->items);
    *set = (struct ranges){.ignores_quota = set->ignores_quota};
}
