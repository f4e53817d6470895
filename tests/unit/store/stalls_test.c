/*
 * Goal: store_stalls() returns true exactly while a write would wait for RocksDB.
 *
 * Method: a real RocksDB without a thread for compactions, so that the files of flushes stay at
 * level 0. RocksDB delays or stops writes if a family has too many of these files. The test adds
 * some files and lowers the limit to their number. Later it lets compactions run. A write that must
 * not wait (no_slowdown) fails as long as RocksDB would delay it. Each limit is tested with a new
 * store: in an old one, a compaction may still be running, even if there is no thread for new ones.
 */
#include "support/test.h"

#include "rocks/rocks_private.h"
#include "store_state.h"
#include "world.h"

/* While RocksDB delays writes, the size of the last write determines how long the next one waits.
 * After a write of MUCH bytes, the next one always waits. */
enum { FILES = 4, MUCH = 1024 * 1024, ENTRIES_MAX = 1000 };

struct bound {
    const char *option, *lowered, *usual;
};

/* `lowered` is FILES, `usual` is RocksDB's default. */
static const struct bound bounds[] = {
    {"level0_slowdown_writes_trigger", "4", "20"},
    {"level0_stop_writes_trigger", "4", "36"},
};

/* RocksDB asserts that no bound is below the number of files that starts a compaction. */
static const struct bound compaction_trigger = {"level0_file_num_compaction_trigger", "4", "4"};

static bool
write_would_wait(struct store *store)
{
    rocksdb_writeoptions_t *at_once = rocksdb_writeoptions_create();
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    char *value = mem_zalloc(MUCH), *error = NULL;
    rocksdb_writeoptions_disable_WAL(at_once, 1);
    rocksdb_writeoptions_set_no_slowdown(at_once, 1);
    rocksdb_writebatch_put_cf(batch, store->rocks->families[FAMILY_META], "much", 4, value, MUCH);
    rocksdb_write(store->rocks->db, at_once, batch, &error);
    bool waits = error != NULL;
    if (waits && strstr(error, "Write stall") == NULL) {
        fail_msg("%s", error);
    }
    mem_free(value);
    rocksdb_free(error);
    rocksdb_writebatch_destroy(batch);
    rocksdb_writeoptions_destroy(at_once);
    return waits;
}

static void
set_bound(struct store *store, enum family family, const struct bound *bound, bool lowered)
{
    const char *value = lowered ? bound->lowered : bound->usual;
    char *error = NULL;
    rocksdb_set_options_cf(store->rocks->db, store->rocks->families[family], 1, &bound->option,
                           &value, &error);
    assert_null(error);
}

static void
flush(struct store *store, enum family family)
{
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    char *error = NULL;
    rocksdb_flush_cf(store->rocks->db, options, store->rocks->families[family], &error);
    assert_null(error);
    rocksdb_flushoptions_destroy(options);
}

static uint64_t
files_at_level_0(struct store *store, enum family family)
{
    char *files = rocksdb_property_value_cf(store->rocks->db, store->rocks->families[family],
                                            "rocksdb.num-files-at-level0");
    assert_non_null(files);
    uint64_t count = strtoull(files, NULL, 10);
    rocksdb_free(files);
    return count;
}

/* Executes entries until a flush has added a file. Not every entry has rows for every family, and a
 * flush without rows writes no file. */
static void
add_file(struct store *store, struct world *world, enum family family)
{
    uint64_t before = files_at_level_0(store, family);
    for (uint32_t entries = 0; files_at_level_0(store, family) == before; entries++) {
        assert_true(entries < ENTRIES_MAX);
        world_entry(world);
        flush(store, family);
    }
}

static void
stalls_at_a_bound_until_compactions_have_caught_up(struct store *store, struct world *world,
                                                   enum family family, const struct bound *bound)
{
    rocksdb_env_t *env = rocksdb_create_default_env(); /* All databases of a process share it. */
    rocksdb_env_set_background_threads(env, 0);
    set_bound(store, family, &compaction_trigger, true);
    for (uint32_t file = 0; file < FILES; file++) {
        assert_false(store_stalls(store));
        add_file(store, world, family);
    }
    assert_false(store_stalls(store));
    assert_false(write_would_wait(store));
    set_bound(store, family, bound, true);
    assert_true(store_stalls(store));
    assert_true(write_would_wait(store));
    rocksdb_env_set_background_threads(env, 1);
    rocksdb_env_destroy(env);
    rocksdb_compact_range_cf(store->rocks->db, store->rocks->families[family], NULL, 0, NULL, 0);
    assert_false(store_stalls(store));
    assert_false(write_would_wait(store));
    set_bound(store, family, bound, false);
}

static void
stalls_while_a_commit_would_wait(void **state)
{
    (void)state;
    for (uint32_t family = 0; family < FAMILIES; family++) {
        for (size_t i = 0; i < sizeof bounds / sizeof bounds[0]; i++) {
            struct world *world = world_open(seed_init(), 0);
            struct store *store = world->store;
            stalls_at_a_bound_until_compactions_have_caught_up(store, world, (enum family)family,
                                                               &bounds[i]);
            world_entry(world);
            world_check(world, store);
            world_close(world);
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stalls_while_a_commit_would_wait),
    };
    return cmocka_run_group_tests_name("store/stalls", tests, NULL, NULL);
}
