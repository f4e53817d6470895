/* See blocker_watch() in skips.h. Thread: one at a time. */
#include "skips.h"

/* An item of `changed`, which is a binary heap. */
struct watched {
    uint64_t first; /* The blocker's first position when it was added. */
    struct blocker *blocker;
};

static struct watched *
heap_of(const struct filter *filter)
{
    return (struct watched *)(void *)filter->changed.data;
}

static size_t
heap_count(const struct filter *filter)
{
    return filter->changed.size / sizeof(struct watched);
}

static void
heap_set(struct watched *heap, size_t at, struct watched item)
{
    heap[at] = item;
    item.blocker->heap_index = (uint32_t)at;
}

/* Fills the hole at `at`, and restores the heap's order. */
static void
heap_fill(const struct filter *filter, size_t at, struct watched item)
{
    struct watched *heap = heap_of(filter);
    for (; at > 0 && heap[(at - 1) / 2].first > item.first; at = (at - 1) / 2) {
        heap_set(heap, at, heap[(at - 1) / 2]);
    }
    for (size_t child = 2 * at + 1; child < heap_count(filter); at = child, child = 2 * at + 1) {
        child += child + 1 < heap_count(filter) && heap[child + 1].first < heap[child].first;
        if (heap[child].first >= item.first) {
            break;
        }
        heap_set(heap, at, heap[child]);
    }
    heap_set(heap, at, item);
}

void
blocker_touch(struct blocker *blocker, uint64_t valid_index)
{
    if (!blocker->is_touched) {
        list_append(&blocker->filter->touched, &blocker->touched_link);
    }
    if (!blocker->is_touched || valid_index < blocker->valid_index) {
        blocker->valid_index = valid_index;
    }
    blocker->is_touched = true;
}

static struct list *
watch_list(struct filter *filter, enum watch watch)
{
    return watch == WATCH_DEFERRED ? &filter->deferred : &filter->contended;
}

void
blocker_watch(struct blocker *blocker, enum watch watch)
{
    struct filter *filter = blocker->filter;
    if (watch == WATCH_CHANGED && filter->defers_until_us != 0 &&
        (blocker->watch == WATCH_NONE || blocker->watch == WATCH_DEFERRED)) {
        watch = WATCH_DEFERRED;
    }
    if (blocker->watch == WATCH_CHANGED) {
        filter->changed.size -= sizeof(struct watched);
        if (blocker->heap_index < heap_count(filter)) {
            heap_fill(filter, blocker->heap_index, heap_of(filter)[heap_count(filter)]);
        }
    } else if (blocker->watch != WATCH_NONE) {
        list_remove(watch_list(filter, blocker->watch), &blocker->watch_link);
    }
    blocker->watch = watch;
    if (watch == WATCH_CHANGED) {
        const struct watched item = {ranges_first(&blocker->positions), blocker};
        buf_append(&filter->changed, &item, sizeof item);
        heap_fill(filter, heap_count(filter) - 1, item);
    } else if (watch != WATCH_NONE) {
        list_append(watch_list(filter, watch), &blocker->watch_link);
    }
}

struct blocker *
skips_first_changed(struct skips *skips, struct filter *filter)
{
    while (heap_count(filter) > 0) {
        const struct watched top = heap_of(filter)[0];
        if (top.blocker->positions.count == 0) {
            skips_unblock(skips, top.blocker);
        } else if (top.first != ranges_first(&top.blocker->positions)) {
            blocker_watch(top.blocker, WATCH_CHANGED);
        } else {
            return top.blocker;
        }
    }
    return NULL;
}
