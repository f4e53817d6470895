/* Reads the orders of many waiting entries into the cache before the first of them is executed. See
 * apply_expect() in apply/apply.h. Thread: state.
 *
 * This happens between two entries, when the store has every change. So the records are current,
 * and from then on the cache keeps them current. */
#include <stdlib.h>

#include "common/assert.h"
#include "common/thread.h"
#include "orders/orders.h"
#include "state.h"

struct expected {
    uint64_t position; /* store_order_position() */
    struct bytes id;   /* Points into the entry. */
};

bool
apply_has_missed(const struct apply *apply)
{
    return apply->has_missed;
}

static void
expect_orders(struct apply *apply, const struct command *command)
{
    for (uint32_t i = 0; i < command_orders_count(command); i++) {
        struct bytes id = command_order_id(command, i), record;
        bool creates =
            command->kind != COMMAND_TIMER && command->operations[i].kind == OPERATION_CREATE;
        const struct prepared_operation order = order_prepare(apply, id);
        if (!creates && !cache_get(apply->cache, id, order.hash, &record)) {
            const struct expected expected = {store_order_position(order.shard, order.hash), id};
            buf_append(&apply->expected, &expected, sizeof expected);
        }
    }
}

bool
apply_expect(struct apply *apply, struct bytes entry)
{
    struct entry_header header;
    struct cursor cursor;
    struct command command;
    QO_PRE(thread_is(THREAD_STATE));
    arena_reset(&apply->scratch);
    /* apply_execute() reports an entry that cannot be read. */
    if (entry.size > 0 && entry_open(entry, &header, &cursor)) {
        for (uint32_t i = 0; i < header.count && entry_next(&cursor, &apply->scratch, &command);
             i++) {
            expect_orders(apply, &command);
        }
    }
    size_t count = apply->expected.size / sizeof(struct expected);
    return count < QO_READ_AHEAD_ORDERS_MAX &&
           count < cache_usual_count(apply->cache) / QO_READ_AHEAD_CACHE_SHARE;
}

static int
compare_positions(const void *left, const void *right)
{
    const struct expected *a = left, *b = right;
    return (a->position > b->position) - (a->position < b->position);
}

/* Sorts the orders, and removes duplicates. Returns the number of remaining orders. */
static size_t
sort_expected(struct expected *orders, size_t count)
{
    size_t distinct = 0;
    if (count > 1) {
        qsort(orders, count, sizeof orders[0], compare_positions);
    }
    for (size_t i = 0; i < count; i++) {
        if (distinct == 0 || !bytes_equal(orders[i].id, orders[distinct - 1].id)) {
            orders[distinct++] = orders[i];
        }
    }
    return distinct;
}

/* Reads the first orders into the cache, and adds the size of their records to `*bytes`. Returns
 * their number. Needs no more memory than the orders of one entry. */
static uint32_t
read_expected(struct apply *apply, const struct expected *orders, size_t left, uint64_t *bytes)
{
    uint32_t count = left < QO_ENTRY_OPERATIONS_MAX ? (uint32_t)left : QO_ENTRY_OPERATIONS_MAX;
    arena_reset(&apply->scratch);
    struct store_order_key *keys = arena_alloc(&apply->scratch, count * sizeof keys[0]);
    struct bytes *records = arena_alloc(&apply->scratch, count * sizeof records[0]);
    for (uint32_t i = 0; i < count; i++) {
        keys[i] = (struct store_order_key){orders[i].id, order_prepare(apply, orders[i].id).shard};
    }
    count = store_get_orders(apply->store, keys, count, &apply->scratch, records);
    for (uint32_t i = 0; i < count; i++) {
        if (records[i].data != NULL) {
            apply->orders_read++;
            apply->counters.cache_misses++;
            *bytes += records[i].size;
            cache_put(apply->cache, keys[i].id, hash_xxh64(keys[i].id), records[i]);
        }
    }
    cache_trim(apply->cache);
    return count;
}

void
apply_read_ahead(struct apply *apply)
{
    QO_PRE(thread_is(THREAD_STATE) && apply->applied.index == store_applied(apply->store)->index);
    union {
        uint8_t *bytes;
        struct expected *orders;
    } all = {.bytes = apply->expected.data};
    size_t count = sort_expected(all.orders, apply->expected.size / sizeof(struct expected));
    uint64_t bytes = 0, bytes_max = cache_bytes_max(apply->cache) / QO_READ_AHEAD_CACHE_SHARE;
    for (size_t from = 0; from < count && bytes < bytes_max;) {
        from += read_expected(apply, all.orders + from, count - from, &bytes);
    }
    buf_free(&apply->expected);
}
