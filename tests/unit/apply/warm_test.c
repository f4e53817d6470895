/*
 * Goal: the cache, which is empty after a restart, is filled in one scan. After enough cache
 *     misses, apply_warm() loads all orders, provided that they fit in the cache. The cache then
 *     has the newest record of each order.
 * Method: a store with a few dozen orders is reopened, and some of them are changed before
 *     apply_warm() is called.
 */
#include "support/test.h"

#include "support.h"

enum { ORDERS = 5 * QO_WARM_SHARE };

static const char *
id_of(uint32_t order, char id[16])
{
    (void)snprintf(id, 16, "o-%u", order);
    return id;
}

/* Returns a node that has restarted with ORDERS orders in its store. */
static struct world
restarted_world(uint64_t cache_bytes)
{
    struct world world = world_with_machines();
    char id[16];
    for (uint32_t order = 0; order < ORDERS; order++) {
        assert_applied(world_create(&world, id_of(order, id), "loop", "", NULL));
    }
    world.cache_bytes = cache_bytes;
    world_reopen(&world);
    return world;
}

static void
send_to_each(struct world *world, uint32_t from, uint32_t end, const char *event)
{
    char id[16];
    for (uint32_t order = from; order < end; order++) {
        assert_applied(world_send(world, id_of(order, id), event, "", NULL));
    }
}

static void
loads_all_orders_if_many_were_missing(void **state)
{
    enum { ENOUGH = ORDERS / QO_WARM_SHARE };
    struct world world = restarted_world(1024 * 1024);
    (void)state;
    send_to_each(&world, 0, ENOUGH - 1, "go");
    assert_false(apply_warm(world.apply));
    send_to_each(&world, ENOUGH - 1, ENOUGH, "go");
    assert_int_equal(apply_counters(world.apply).cache_misses, ENOUGH);
    assert_true(apply_warm(world.apply));

    /* These events would be refused if the cache had loaded outdated records. */
    send_to_each(&world, 0, ENOUGH, "back");
    send_to_each(&world, ENOUGH, ORDERS, "go");
    assert_int_equal(apply_counters(world.apply).cache_misses, ENOUGH);
    world_close(&world);
}

static void
loads_no_orders_if_not_all_fit(void **state)
{
    struct world world = restarted_world(ORDERS * 100);
    (void)state;
    send_to_each(&world, 0, ORDERS / 2, "go");
    assert_true(apply_warm(world.apply));
    uint64_t misses = apply_counters(world.apply).cache_misses;
    send_to_each(&world, ORDERS / 2, ORDERS, "go");
    assert_int_equal(apply_counters(world.apply).cache_misses, misses + ORDERS - ORDERS / 2);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(loads_all_orders_if_many_were_missing),
        cmocka_unit_test(loads_no_orders_if_not_all_fit),
    };
    return cmocka_run_group_tests_name("apply/warm", tests, NULL, NULL);
}
