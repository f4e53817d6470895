/*
 * Goal: the store merges the tiers of `orders` without changing any order, also if an earlier
 *     release has spread the orders over several levels.
 * Method: a real RocksDB is compared with a model. The linker's --wrap gives the store the leveled
 *     compaction of the releases 5fa66b4 and 1c09339 until the test reopens it.
 */
#include "support/test.h"

#include "rocks/rocks_private.h"
#include "store_state.h"
#include "world.h"

enum { LEVELS = 7, LEVEL_BYTES = 2048, FLUSHES_MAX = 400 };

static bool is_earlier_release;

rocksdb_options_t *__real_rocks_options_of(enum family family, const struct rocks_options *given,
                                           rocksdb_cache_t *cache);
rocksdb_options_t *__wrap_rocks_options_of(enum family family, const struct rocks_options *given,
                                           rocksdb_cache_t *cache);

/* The levels are tiny, so that a few orders fill several of them. */
rocksdb_options_t *
__wrap_rocks_options_of(enum family family, const struct rocks_options *given,
                        rocksdb_cache_t *cache)
{
    rocksdb_options_t *options = __real_rocks_options_of(family, given, cache);
    if (is_earlier_release && family == FAMILY_ORDERS) {
        rocksdb_options_set_compaction_style(options, rocksdb_level_compaction);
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
merges_the_levels_of_an_earlier_release(void **state)
{
    uint32_t flushes = 0;
    (void)state;
    is_earlier_release = true;
    struct world *world = world_open(seed_init(), 0);
    while (count_levels(world->store) < 3) {
        add_flush(world, &flushes);
    }
    store_close(world->store);
    is_earlier_release = false;
    world->store = world_store(world->directory, 0);
    world->registry = store_registry(world->store);
    world_check(world, world->store);

    /* Leveled compaction has left the last level empty. Only a merge of all tiers writes to it. */
    assert_int_equal(count_files(world->store, LEVELS - 1), 0);
    while (count_files(world->store, LEVELS - 1) == 0) {
        add_flush(world, &flushes);
    }
    world_check(world, world->store);
    world_close(world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(merges_the_levels_of_an_earlier_release),
    };
    return cmocka_run_group_tests_name("store/tiers", tests, NULL, NULL);
}
