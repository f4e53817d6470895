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

/* Reads the orders into the cache. Returns the size of their records. */
static uint64_t
read_expected(struct apply *apply, const struct expected *orders, size_t count)
{
    uint64_t bytes = 0;
    uint32_t keys_count = 0;
    arena_reset(&apply->scratch);
    struct store_order_key *keys = arena_alloc(&apply->scratch, count * sizeof keys[0]);
    struct bytes *records = arena_alloc(&apply->scratch, count * sizeof records[0]);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || !bytes_equal(orders[i].id, orders[i - 1].id)) {
            uint32_t shard = order_prepare(apply, orders[i].id).shard;
            keys[keys_count++] = (struct store_order_key){orders[i].id, shard};
        }
    }
    store_get_orders(apply->store, keys, keys_count, &apply->scratch, records);
    for (uint32_t i = 0; i < keys_count; i++) {
        if (records[i].data != NULL) {
            apply->orders_read++;
            apply->counters.cache_misses++;
            bytes += records[i].size;
            cache_put(apply->cache, keys[i].id, hash_xxh64(keys[i].id), records[i]);
        }
    }
    cache_trim(apply->cache);
    return bytes;
}

void
apply_read_ahead(struct apply *apply)
{
    QO_PRE(thread_is(THREAD_STATE) && apply->applied.index == store_applied(apply->store)->index);
    union {
        uint8_t *bytes;
        struct expected *orders;
    } all = {.bytes = apply->expected.data};
    size_t count = apply->expected.size / sizeof(struct expected);
    uint64_t bytes = 0, bytes_max = cache_bytes_max(apply->cache) / QO_READ_AHEAD_CACHE_SHARE;
    if (count > 1) {
        qsort(all.orders, count, sizeof all.orders[0], compare_positions);
    }
    /* Each step needs no more memory than the orders of one entry. */
    for (size_t from = 0, some; from < count && bytes < bytes_max; from += some) {
        some = count - from < QO_ENTRY_OPERATIONS_MAX ? count - from : QO_ENTRY_OPERATIONS_MAX;
        bytes += read_expected(apply, all.orders + from, some);
    }
    buf_free(&apply->expected);
}
