/*
 * Goal: the fetchers, threads that read orders in parallel, return the same orders as a single
 *     thread does. They are woken only for reads that take long.
 * Method: a store with random entries, compared with a model in memory (world.h). Each call asks
 *     for so many orders that it needs all fetchers, even on a fast host.
 */
#include "support/test.h"

#include "common/log.h"
#include "fetchers.h"
#include "store_state.h"
#include "world.h"

enum { KEYS_MAX = 20000, ABSENT_EVERY = 5 };

static void
check_read(struct world *world, struct fetchers *fetchers, uint32_t count)
{
    static struct store_order_key keys[KEYS_MAX];
    static struct bytes records[KEYS_MAX];
    struct arena arena = {0};
    for (uint32_t i = 0; i < count; i++) {
        const struct world_order *order = &world->orders[i % world->orders_count];
        keys[i] = (struct store_order_key){.id = i % ABSENT_EVERY == 0 ? bytes_text("absent")
                                                                       : world_id(order),
                                           .shard = order->shard};
        records[i] = bytes_text("not read");
    }
    assert_int_equal(fetchers_read(fetchers, keys, count, &arena, records), count);
    for (uint32_t i = 0; i < count; i++) {
        const struct world_order *order = &world->orders[i % world->orders_count];
        if (i % ABSENT_EVERY == 0) {
            assert_null(records[i].data);
        } else {
            world_same(order->id, records[i], buf_bytes(&order->record_bytes));
        }
    }
    arena_free(&arena);
}

static void
read_the_newest_records(void **state)
{
    static const uint32_t counts[] = {KEYS_MAX, 0, 1, 2, 3, 4, 65, KEYS_MAX - 1};
    (void)state;
    struct world *world = world_open(seed_init(), 0);
    struct fetchers *fetchers = fetchers_open(world->store->rocks, QO_FETCHERS_MAX);
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        for (uint32_t entries = 0; entries < 10 || world->orders_count == 0; entries++) {
            world_entry(world);
        }
        check_read(world, fetchers, counts[i]);
    }
    fetchers_close(fetchers);
    world_close(world);
}

static void
are_woken_for_slow_reads_only(void **state)
{
    const int64_t from_memory_us = 3 * QO_FETCH_SAMPLE_ORDERS;
    const int64_t from_disk_us = 150 * QO_FETCH_SAMPLE_ORDERS;
    (void)state;
    assert_int_equal(fetchers_needed(7, from_memory_us, 64), 0);
    assert_int_equal(fetchers_needed(7, from_memory_us, 1000), 6);
    assert_int_equal(fetchers_needed(7, from_disk_us, 15), 4);
    assert_int_equal(fetchers_needed(7, from_disk_us, 1000), 7);
    assert_int_equal(fetchers_needed(7, 1000 * from_disk_us, 3), 2);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(read_the_newest_records),
        cmocka_unit_test(are_woken_for_slow_reads_only),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/fetchers", tests, NULL, NULL);
}
