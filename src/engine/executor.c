/* See executor.h. Thread: loop, and the state thread in executor_execute(). */
#include "executor.h"

#include <stdatomic.h>

#include "common/assert.h"
#include "common/limits.h"
#include "common/ring.h"
#include "common/thread.h"

struct item {
    uint64_t index, term;
    struct buf entry; /* Empty for one of Raft's own entries. */
    int64_t committed_us;
    bool is_begun; /* The loop has tried the entry, and the state thread must execute the rest. */
    /* Valid after the execution. */
    struct apply_results results; /* In `arena`. */
    struct arena arena;
    struct executed executed;
    struct item *next; /* In the pool, which belongs to the loop. */
};

struct executor {
    struct executor_options options;
    struct apply *apply;
    bool warm;                          /* apply_warm() need not try to fill the cache again. */
    uint32_t read_ahead;                /* Waiting entries whose orders have been read ahead. */
    _Atomic(uint32_t) wake_for_entries; /* 1: the state thread wakes the loop after each entry. */

    struct ring to_state, to_loop;
    void *to_state_slots[QO_APPLY_QUEUE_ENTRIES_MAX];
    void *to_loop_slots[QO_APPLY_QUEUE_ENTRIES_MAX];

    uint32_t items_count;   /* Items pushed and not yet taken back from `to_loop`. */
    uint64_t bytes;         /* The size of their entries. */
    uint32_t held;          /* Items pushed without waking the state thread. */
    uint32_t executed_here; /* Items that the loop has executed and not yet taken back. */
    bool uncommitted;       /* The loop has executed an item but not written it to the store. */
    uint64_t taken_index;   /* The log index of the last item that was taken back. */
    /* The log index of the last item that was taken back and written to the store. */
    uint64_t applied_index;
    struct item *free; /* The pool of unused items, which keep their buffers. */
    uint32_t free_count;
};

/* -- The state thread ------------------------------------------------------------------------- */

static void
describe_execution(struct executor *executor, struct item *item)
{
    const struct applied_point *applied = apply_applied(executor->apply);
    item->executed = (struct executed){
        .index = item->index,
        .seq = applied->seq,
        .time = applied->time,
        .epoch = applied->epoch,
        .level = applied->level,
        .is_paused = apply_is_paused(executor->apply),
        .closure = store_closure(executor->options.store),
        .lineage = store_lineage(executor->options.store),
        .cut_tag = apply_cut_tag(executor->apply),
        .results = &item->results,
        .digest = applied->digest,
        .whole = apply_digest(executor->apply),
        .counters = apply_counters(executor->apply),
        .committed_us = item->committed_us,
    };
}

static void
execute_item(struct executor *executor, struct item *item)
{
    if (item->entry.size == 0) {
        apply_advance(executor->apply, item->index, item->term);
        return;
    }
    if (item->is_begun) {
        apply_resume(executor->apply, &item->results);
    } else {
        arena_reset(&item->arena);
        apply_execute(executor->apply, item->index, item->term, buf_bytes(&item->entry),
                      &item->arena, &item->results);
    }
    describe_execution(executor, item);
}

/* If many entries wait, loads their orders into the cache in bulk. */
static void
fill_cache(struct executor *executor)
{
    uint32_t waiting = ring_count(&executor->to_state);
    if (!executor->warm && waiting >= QO_WARM_ENTRIES_MIN) {
        executor->warm = apply_warm(executor->apply);
    }
    if (waiting >= QO_READ_AHEAD_ENTRIES_MIN && apply_has_missed(executor->apply)) {
        const struct item *item;
        bool more = true;
        while (more && (item = ring_peek(&executor->to_state, executor->read_ahead)) != NULL) {
            more = apply_expect(executor->apply, buf_bytes(&item->entry));
            executor->read_ahead++;
        }
        apply_read_ahead(executor->apply);
    }
}

void
executor_execute(struct executor *executor)
{
    const struct item *next = ring_peek(&executor->to_state, 0);
    QO_ASSERT(next != NULL);
    if (executor->read_ahead == 0 && !next->is_begun) {
        fill_cache(executor);
    }
    executor->read_ahead -= executor->read_ahead > 0 ? 1 : 0;
    struct item *item = ring_pop(&executor->to_state);
    execute_item(executor, item);
    apply_commit(executor->apply);
    bool pushed = ring_push(&executor->to_loop, item);
    QO_ASSERT(pushed); /* Each ring has room for QO_APPLY_QUEUE_ENTRIES_MAX items. */
    /* The loop may be setting the flag right now, with the exchange in executor_wake_for_entries().
     * The flag is read with a read-modify-write operation, because a plain atomic load would not be
     * ordered with that exchange. If the exchange comes first, this thread wakes the loop. If the
     * exchange comes later, the loop finds the item when it looks into the ring afterwards. */
    if (atomic_fetch_or(&executor->wake_for_entries, 0) != 0) {
        executor->options.worker.wake_loop(executor->options.worker.context);
    }
}

/* -- Results ----------------------------------------------------------------------------------- */

/* Puts an item into the pool for reuse. Frees large buffers, and frees the whole item if the pool
 * is full, so that a rare large entry or burst does not hold memory forever. */
static void
recycle_item(struct executor *executor, struct item *item)
{
    bool keeps = executor->free_count < QO_APPLY_POOL_ITEMS;
    buf_clear(&item->entry);
    if (!keeps || item->entry.capacity > QO_APPLY_POOL_BUFFER_BYTES) {
        buf_free(&item->entry);
    }
    if (!keeps || arena_capacity(&item->arena) > QO_APPLY_POOL_BUFFER_BYTES) {
        arena_free(&item->arena);
    }
    if (!keeps) {
        mem_free(item);
        return;
    }
    item->next = executor->free;
    executor->free = item;
    executor->free_count++;
}

void
executor_take_back(struct executor *executor)
{
    struct item *item;
    executor->executed_here = 0;
    while ((item = ring_pop(&executor->to_loop)) != NULL) {
        QO_ASSERT(executor->items_count > 0 && executor->bytes >= item->entry.size);
        QO_ASSERT(item->index > executor->taken_index);
        executor->items_count--;
        executor->bytes -= item->entry.size;
        executor->taken_index = item->index;
        if (item->entry.size > 0) {
            executor->options.executed(executor->options.context, &item->executed);
        }
        recycle_item(executor, item);
    }
    if (!executor->uncommitted) {
        executor->applied_index = executor->taken_index;
    }
}

uint64_t
executor_pool_bytes(const struct executor *executor)
{
    uint64_t bytes = 0;
    for (const struct item *item = executor->free; item != NULL; item = item->next) {
        bytes += item->entry.capacity + arena_capacity(&item->arena);
    }
    return bytes;
}

static bool
wakes_for_entries(const struct executor *executor)
{
    return atomic_load_explicit(&executor->wake_for_entries, memory_order_relaxed) != 0;
}

void
executor_hurry(struct executor *executor)
{
    if (executor->held > 0) {
        uint32_t count = executor->held;
        executor->held = 0;
        executor->options.worker.wake(executor->options.worker.context, count);
    }
}

void
executor_stay_awake(struct executor *executor)
{
    if (executor->executed_here > 0) {
        executor->options.worker.wake_loop(executor->options.worker.context);
    }
}

void
executor_wake_for_entries(struct executor *executor, bool wake)
{
    if (wake) {
        executor_hurry(executor);
    }
    if (wake != wakes_for_entries(executor)) { /* See executor_execute(). */
        (void)atomic_exchange(&executor->wake_for_entries, wake ? 1 : 0);
    }
}

bool
executor_committed(const struct executor *executor)
{
    return !executor->uncommitted;
}

void
executor_commit(struct executor *executor)
{
    if (!executor->uncommitted) {
        return;
    }
    enum thread_role role = thread_act(THREAD_STATE);
    executor->uncommitted = false;
    apply_commit(executor->apply);
    (void)thread_act(role);
    executor->applied_index = executor->taken_index;
}

uint64_t
executor_applied_index(const struct executor *executor)
{
    return executor->applied_index;
}

bool
executor_is_idle(const struct executor *executor)
{
    return executor->items_count == 0 && executor->applied_index == executor->taken_index;
}

/* -- Entries ----------------------------------------------------------------------------------- */

static struct item *
new_item(struct executor *executor)
{
    struct item *item = executor->free;
    if (item == NULL) {
        return mem_zalloc(sizeof *item);
    }
    executor->free = item->next;
    executor->free_count--;
    return item;
}

/* Executes the entry on the loop if that is allowed, and returns whether it finished. The state
 * thread must be idle. It is idle if every item that is still in the rings was executed by the loop
 * itself. The loop has then popped the state thread's last item from `to_loop`, which makes all
 * memory writes of that thread visible to the loop. */
static bool
execute_here(struct executor *executor, struct item *item)
{
    if (executor->items_count > executor->executed_here ||
        executor->executed_here == QO_LIGHT_ENTRIES_MAX || item->entry.size == 0 ||
        !wakes_for_entries(executor)) {
        return false;
    }
    enum thread_role role = thread_act(THREAD_STATE);
    bool light = apply_light(executor->apply, buf_bytes(&item->entry));
    if (light) {
        arena_reset(&item->arena);
        light = apply_try(executor->apply, item->index, item->term, buf_bytes(&item->entry),
                          &item->arena, &item->results);
        item->is_begun = !light;
    }
    if (light) {
        describe_execution(executor, item);
    }
    (void)thread_act(role);
    executor->uncommitted = light;
    executor->executed_here += light ? 1 : 0;
    return light;
}

bool
executor_room(const struct executor *executor, size_t size)
{
    return executor->items_count < executor->options.entries_max &&
           (executor->bytes == 0 || executor->bytes + size <= executor->options.bytes_max);
}

bool
executor_roomy(const struct executor *executor)
{
    return executor->items_count < executor->options.entries_max / 2 &&
           executor->bytes < executor->options.bytes_max / 2;
}

void
executor_push(struct executor *executor, uint64_t index, uint64_t term, struct bytes entry,
              int64_t committed_us)
{
    QO_PRE(executor_room(executor, entry.size));
    struct item *item = new_item(executor);
    item->index = index;
    item->term = term;
    item->committed_us = committed_us;
    item->is_begun = false;
    buf_append(&item->entry, entry.data, entry.size);
    executor_commit(executor);
    bool here = execute_here(executor, item);
    executor->items_count++;
    executor->bytes += item->entry.size;
    executor->held += here ? 0 : 1;
    bool pushed = ring_push(here ? &executor->to_loop : &executor->to_state, item);
    QO_ASSERT(pushed);
    if (wakes_for_entries(executor) || executor->held >= QO_APPLY_GROUP_ENTRIES) {
        executor_hurry(executor);
    }
}

/* -- Start ------------------------------------------------------------------------------------- */

struct executor *
executor_open(const struct executor_options *options)
{
    struct executor *executor = mem_zalloc(sizeof *executor);
    const struct apply_options apply_options = {.cache_bytes = options->cache_bytes};
    executor->options = *options;
    if (options->entries_max == 0) {
        executor->options.entries_max = QO_APPLY_QUEUE_ENTRIES_MAX;
    }
    if (options->bytes_max == 0) {
        executor->options.bytes_max = QO_APPLY_QUEUE_BYTES_MAX;
    }
    QO_PRE(executor->options.entries_max <= QO_APPLY_QUEUE_ENTRIES_MAX);
    executor->apply = apply_open(options->store, &apply_options);
    executor->taken_index = executor->applied_index = store_applied(options->store)->index;
    atomic_init(&executor->wake_for_entries, 1);
    ring_init(&executor->to_state, executor->to_state_slots, QO_APPLY_QUEUE_ENTRIES_MAX);
    ring_init(&executor->to_loop, executor->to_loop_slots, QO_APPLY_QUEUE_ENTRIES_MAX);
    return executor;
}

uint16_t
executor_first_cut_tag(const struct executor *executor)
{
    return apply_cut_tag(executor->apply);
}
