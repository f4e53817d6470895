/*
 * Goal: the store keeps `orders` in levels, and continues with the tiers of an earlier release
 *     without changing any order. Such a release continues with the levels. The store merges no
 *     files while the disk has no room for that.
 * Method: a real RocksDB is compared with a model. The linker's --wrap gives the store the
 * universal compaction of the releases from 2556c6c0 to 0.7.0 when a test needs it.
 */
#include "support/test.h"

#include "rocks/rocks_private.h"
#include "store/room.h"
#include "store_state.h"
#include "world.h"

enum { LEVELS = ROCKS_LEVELS, LEVEL_BYTES = 2048, FLUSHES_MAX = 400 };

static enum { LEVELS_AS_SHIPPED, TINY_LEVELS, TIERS } layout;

rocksdb_options_t *__real_rocks_options_of(enum family family, const struct rocks_options *given,
                                           rocksdb_cache_t *cache);
rocksdb_options_t *__wrap_rocks_options_of(enum family family, const struct rocks_options *given,
                                           rocksdb_cache_t *cache);

/* Tiny levels let a few orders fill several of them. */
rocksdb_options_t *
__wrap_rocks_options_of(enum family family, const struct rocks_options *given,
                        rocksdb_cache_t *cache)
{
    rocksdb_options_t *options = __real_rocks_options_of(family, given, cache);
    if (layout == TIERS && family == FAMILY_ORDERS) {
        rocksdb_options_set_compaction_style(options, rocksdb_universal_compaction);
        rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 0);
        rocksdb_options_set_level0_file_num_compaction_trigger(options, 6);
    }
    if (layout == TINY_LEVELS && family == FAMILY_ORDERS) {
        rocksdb_options_set_level0_file_num_compaction_trigger(options, 2);
        rocksdb_options_set_max_bytes_for_level_base(options, 2 * LEVEL_BYTES);
        rocksdb_options_set_max_bytes_for_level_multiplier(options, 2);
        rocksdb_options_set_target_file_size_base(options, LEVEL_BYTES);
        rocksdb_options_set_target_file_size_multiplier(options, 1);
    }
    return options;
}

static uint32_t
count_files(struct store *store, uint32_t level)
{
    char name[32];
    (void)snprintf(name, sizeof name, "rocksdb.num-files-at-level%u", level);
    char *files =
        rocksdb_property_value_cf(store->rocks->db, store->rocks->families[FAMILY_ORDERS], name);
    uint32_t count = (uint32_t)strtoul(files, NULL, 10);
    rocksdb_free(files);
    return count;
}

/* The number of levels with files, without level 0. */
static uint32_t
count_levels(struct store *store)
{
    uint32_t count = 0;
    for (uint32_t level = 1; level < LEVELS; level++) {
        count += count_files(store, level) > 0 ? 1 : 0;
    }
    return count;
}

static void
add_flush(struct world *world, uint32_t *flushes)
{
    assert_true(++*flushes < FLUSHES_MAX);
    for (uint32_t i = 0; i < 4; i++) {
        world_entry(world);
    }
    store_flush(world->store);
}

static void
reopen(struct world *world, bool checks_room)
{
    const struct store_options options = {.directory = world->directory,
                                          .cluster_id = "test-cluster",
                                          .shards = WORLD_SHARDS,
                                          .checks_room = checks_room};
    store_close(world->store);
    world->store = store_open(&options);
    world->registry = store_registry(world->store);
    world_check(world, world->store);
}

/* Adds flushes until a compaction has reduced the number of files in level 0. */
static void
await_merge(struct world *world, uint32_t *flushes)
{
    uint32_t before;
    do {
        before = count_files(world->store, 0);
        add_flush(world, flushes);
    } while (count_files(world->store, 0) > before);
    world_check(world, world->store);
}

static void
merges_the_tiers_of_an_earlier_release(void **state)
{
    uint32_t flushes = 0;
    (void)state;
    layout = TIERS;
    struct world *world = world_open(seed_init(), 0);
    while (count_levels(world->store) < 2 || count_files(world->store, 0) == 0) {
        add_flush(world, &flushes);
    }
    layout = LEVELS_AS_SHIPPED;
    reopen(world, false);
    await_merge(world, &flushes);
    world_close(world);
}

/* After a rollback, or when a member with an earlier release fetches the state of a newer one. */
static void
an_earlier_release_continues_with_levels(void **state)
{
    uint32_t flushes = 0;
    (void)state;
    layout = TINY_LEVELS;
    struct world *world = world_open(seed_init(), 0);
    while (count_levels(world->store) < 3) {
        add_flush(world, &flushes);
    }
    layout = TIERS;
    reopen(world, false);
    await_merge(world, &flushes);
    layout = LEVELS_AS_SHIPPED;
    world_close(world);
}

/* The flushes exceed the number at which RocksDB would stop writes if it waited for a compaction.
 */
static void
compacts_orders_only_with_room(void **state)
{
    enum { MANY = 70, MARGIN = 100 };
    uint32_t flushes = 0;
    (void)state;
    struct world *world = world_open(seed_init(), 0);
    world_entry(world);
    reopen(world, true);
    struct store *store = world->store;
    while (flushes < MANY) {
        if (flushes == MANY / 2) {
            assert_false(store_lacks_room(store));
            store_check_room(store, 2 * MARGIN, MARGIN);
            assert_true(store_lacks_room(store));
        }
        add_flush(world, &flushes);
    }
    assert_int_equal(count_levels(store), 0);
    assert_false(store_stalls(store));
    world_check(world, store);

    store_check_room(store, UINT32_MAX, MARGIN);
    assert_false(store_lacks_room(store));
    while (count_levels(store) == 0) {
        add_flush(world, &flushes);
    }
    world_check(world, store);
    store_check_room(store, 0, UINT32_MAX); /* The margin covers a copy of these few orders. */
    assert_false(store_lacks_room(store));
    world_close(world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(merges_the_tiers_of_an_earlier_release),
        cmocka_unit_test(an_earlier_release_continues_with_levels),
        cmocka_unit_test(compacts_orders_only_with_room),
    };
    return cmocka_run_group_tests_name("store/tiers", tests, NULL, NULL);
}
