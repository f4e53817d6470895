/* Writes, reads and deletes the rows that list when timeouts expire. A row has one item for each
 * order. deadlines.h explains the counters that show when a row can be deleted. Thread: state,
 * except deadlines_sweep() (the sweeping thread) and store_scan_deadlines() (any). */
#include "deadlines.h"

#include <stdlib.h>

#include "common/assert.h"
#include "common/probing.h"
#include "common/thread.h"
#include "rows.h"
#include "runs.h"
#include "store_state.h"

void
deadlines_open(struct store *store)
{
    store->deadlines.slots = mem_zalloc(sizeof *store->deadlines.slots * DEADLINE_SLOTS);
}

void
deadlines_close(struct store *store)
{
    mem_free(store->deadlines.slots);
    buf_free(&store->deadlines.items);
    buf_free(&store->deadlines.ids);
    buf_free(&store->deadlines.left);
    buf_free(&store->deadlines.run);
}

bool
deadlines_empty(const struct store *store)
{
    return store->deadlines.items.size == 0 && store->deadlines.left.size == 0;
}

/* -- Counters ------------------------------------------------------------------------------ */

static uint64_t
hash_deadline(const void *deadline)
{
    return probing_spread(*(const uint64_t *)deadline);
}

static const struct probing probing = {sizeof(struct deadline_counter), sizeof(int64_t),
                                       hash_deadline};

/* The counter of the deadline, or the free slot where it would go. */
static struct deadline_counter *
find_counter(struct deadlines *deadlines, int64_t deadline)
{
    return probing_find(&probing, deadlines->slots, DEADLINE_SLOTS, &deadline);
}

static void
remove_counter(struct deadlines *deadlines, struct deadline_counter *counter)
{
    probing_remove(&probing, deadlines->slots, DEADLINE_SLOTS, counter);
    deadlines->count--;
}

/* Adds `orders` to the deadline's counter. This is the number of orders to which the log entry
 * `index` gave the deadline. `after` is the timestamp of the previous log entry. */
static void
count_orders(struct deadlines *deadlines, int64_t deadline, uint64_t index, int64_t after,
             uint32_t orders)
{
    struct deadline_counter *counter = find_counter(deadlines, deadline);
    if (counter->deadline == deadline) {
        counter->put += orders;
        /* The deadline has several rows now. The counter can identify only one row, so all of them
         * stay until the deadline has passed. */
        counter->index = 0;
    } else if (deadlines->count < DEADLINE_COUNTERS_MAX) {
        *counter = (struct deadline_counter){
            .deadline = deadline, .index = index, .after = after, .put = orders};
        deadlines->count++;
    }
}

/* -- Writing: the state thread ------------------------------------------------------------- */

void
store_put_deadline(struct store *store, int64_t deadline, struct bytes id, uint32_t shard,
                   uint64_t entered_version)
{
    struct deadlines *deadlines = &store->deadlines;
    QO_PRE(thread_is(THREAD_STATE));
    QO_PRE(deadline > 0 && shard < store->shards); /* In a record, 0 means no deadline. */
    QO_PRE(id.size >= 1 && id.size <= QO_ID_MAX);
    struct deadline_item item = {
        .deadline = deadline,
        .entered_version = entered_version,
        .id_at = (uint32_t)deadlines->ids.size,
        .id_size = (uint32_t)id.size,
        .shard = shard,
        .place = (uint32_t)(deadlines->items.size / sizeof item),
    };
    buf_append(&deadlines->ids, id.data, id.size);
    buf_append(&deadlines->items, &item, sizeof item);
}

void
store_leave_deadline(struct store *store, int64_t deadline, int64_t given_at)
{
    QO_PRE(thread_is(THREAD_STATE));
    QO_PRE(deadline > 0);
    struct deadline_left left = {.deadline = deadline, .given_at = given_at};
    buf_append(&store->deadlines.left, &left, sizeof left);
}

static int
compare_items(const void *left, const void *right)
{
    const struct deadline_item *a = left, *b = right;
    if (a->deadline != b->deadline) {
        return a->deadline < b->deadline ? -1 : 1;
    }
    return a->place < b->place ? -1 : 1;
}

/* Adds one row for each distinct deadline that store_put_deadline() got since the last commit. */
static void
put_rows_of_batch(struct store *store, uint64_t index)
{
    struct deadlines *deadlines = &store->deadlines;
    size_t count = deadlines->items.size / sizeof(struct deadline_item);
    union {
        uint8_t *bytes;
        struct deadline_item *items;
    } sorted = {.bytes = deadlines->items.data};
    if (count > 1) {
        qsort(sorted.items, count, sizeof *sorted.items, compare_items);
    }
    for (size_t first = 0, next; first < count; first = next) {
        int64_t deadline = sorted.items[first].deadline;
        run_begin(&deadlines->run);
        for (next = first; next < count && sorted.items[next].deadline == deadline; next++) {
            const struct deadline_item *item = &sorted.items[next];
            run_add_due(&deadlines->run, item->entered_version, (uint8_t)item->shard,
                        bytes_make(deadlines->ids.data + item->id_at, item->id_size));
        }
        struct key key = key_deadline(deadline, index);
        row_put(store, FAMILY_INDEX, &key, buf_bytes(&deadlines->run));
        count_orders(deadlines, deadline, index, store->applied.time, (uint32_t)(next - first));
    }
    buf_clear(&deadlines->items);
    buf_clear(&deadlines->ids);
}

/* Removes some of the counters whose deadline has passed, since no order can get such a deadline
 * any more. */
static void
remove_passed_counters(struct deadlines *deadlines, int64_t time)
{
    for (uint32_t i = 0; i < DEADLINE_SLOTS_PER_COMMIT; i++) {
        struct deadline_counter *counter = &deadlines->slots[deadlines->hand];
        if (counter->deadline != 0 && counter->deadline < time) {
            remove_counter(deadlines, counter); /* Another counter may have moved into this slot. */
        } else {
            deadlines->hand = (deadlines->hand + 1) % DEADLINE_SLOTS;
        }
    }
}

void
deadlines_commit(struct store *store, const struct applied_point *applied)
{
    struct deadlines *deadlines = &store->deadlines;
    put_rows_of_batch(store, applied->index);
    for (size_t at = 0; at < deadlines->left.size; at += sizeof(struct deadline_left)) {
        struct deadline_left left;
        memcpy(&left, deadlines->left.data + at, sizeof left);
        struct deadline_counter *counter = find_counter(deadlines, left.deadline);
        if (counter->deadline == 0 || left.given_at <= counter->after) {
            continue;
        }
        counter->left++;
        if (counter->left == counter->put) {
            if (counter->index != 0) {
                struct key key = key_deadline(left.deadline, counter->index);
                row_delete(store, &key);
            }
            remove_counter(deadlines, counter);
        }
    }
    buf_clear(&deadlines->left);
    remove_passed_counters(deadlines, applied->time);
}

/* -- Reading ------------------------------------------------------------------------------- */

/* Reports whether the item is not stale: the order still has this deadline, and has not left its
 * state since the item was written. */
static bool
has_deadline(struct store_view *view, int64_t deadline, const struct due_item *item,
             struct buf *scratch)
{
    struct order_record record;
    return view_find_order(view, item->id, "has a deadline", scratch, &record) &&
           record.deadline == deadline && record.entered_version == item->entered_version;
}

static struct deadline_place
place_of_key(struct bytes key)
{
    struct deadline_place place;
    if (!key_deadline_decode(key, &place.deadline, &place.index)) {
        qo_fatal(FATAL_CORRUPT, "store: a deadline's key does not decode");
    }
    return place;
}

bool
deadline_place_before(struct deadline_place a, struct deadline_place b)
{
    return a.deadline != b.deadline ? a.deadline < b.deadline : a.index < b.index;
}

/* Returns the first scan position after all deadlines up to `to`. */
static struct deadline_place
place_after(int64_t to)
{
    return to == INT64_MAX ? (struct deadline_place){INT64_MAX, UINT64_MAX}
                           : (struct deadline_place){to + 1, 0};
}

uint32_t
store_scan_deadlines(struct store *store, struct deadline_place from, int64_t to,
                     struct arena *arena, struct store_deadline *rows_out, uint32_t max,
                     struct deadline_place *next_out)
{
    uint32_t count = 0, looked = 0;
    *next_out = from;
    if (to < from.deadline || to < 0) {
        return 0;
    }
    struct key first =
        from.deadline > 0 ? key_deadline(from.deadline, from.index) : key_deadline_from(0);
    struct key bound = to == INT64_MAX ? key_behind_prefix(&first, 1) : key_deadline_from(to + 1);
    struct buf scratch = {0};
    struct store_view now = {.store = store};
    const struct rocks_range range = {.family = FAMILY_INDEX, .end = &bound};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    bool at_row = rocks_seek(rows, &first);
    while (count < max && at_row) {
        struct due_item item;
        struct rocks_row row = rocks_row(rows);
        struct deadline_place place = place_of_key(row.key);
        struct cursor run = run_open(row.value);
        *next_out = place; /* If `max` is reached within this row, the next scan reads it again. */
        if (looked >= QO_DEADLINE_LOOK_MAX) {
            break;
        }
        while (count < max && run_next_due(&run, &item)) {
            looked++;
            if (has_deadline(&now, place.deadline, &item, &scratch)) {
                rows_out[count++] = (struct store_deadline){
                    place.deadline, arena_copy(arena, item.id), item.shard, item.entered_version};
            }
        }
        at_row = rocks_next(rows);
    }
    if (!at_row && count < max) {
        *next_out = place_after(to);
    }
    rocks_walk_end(rows);
    buf_free(&scratch);
    return count;
}

uint64_t
deadlines_sweep(struct store_view *view, struct batch *batch, int64_t *from, uint64_t *looks_left)
{
    struct store *store = view->store;
    struct key first = key_deadline_from(*from), bound = key_deadline_from(view->applied.time);
    const struct rocks_range range = {
        .family = FAMILY_INDEX, .snapshot = view->snapshot, .end = &bound};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    struct buf scratch = {0};
    uint64_t removed = 0;
    *from = 0; /* If this call reaches the end, the next one starts from the beginning. */
    for (bool at_row = rocks_seek(rows, &first); at_row; at_row = rocks_next(rows)) {
        struct rocks_row row = rocks_row(rows);
        struct cursor run = run_open(row.value);
        struct due_item item;
        struct deadline_place place = place_of_key(row.key);
        uint64_t stale = 0;
        bool due = false;
        if (*looks_left == 0) {
            *from = place.deadline;
            break;
        }
        while (!due && run_next_due(&run, &item)) {
            due = has_deadline(view, place.deadline, &item, &scratch);
            stale++;
            *looks_left -= *looks_left > 0 ? 1 : 0;
        }
        if (!due) {
            struct key key = key_deadline(place.deadline, place.index);
            batch_delete(batch, FAMILY_INDEX, &key);
            removed += stale;
        }
    }
    rocks_walk_end(rows);
    buf_free(&scratch);
    return removed;
}
