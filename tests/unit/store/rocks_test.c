/*
 * Goal: a checkpoint contains a write in all column families or in none, even if the checkpoint
 * begins during the write. Checkpoints do not make RocksDB rewrite old events.
 * Method: the write is so large that the checkpoint begins while RocksDB has rows of the first
 * family, but none of the last. The database in memory that the simulation uses behaves in the same
 * way. tests/simulation/media/media_test.c compares the rest of its behaviour with RocksDB.
 */
#include "support/test.h"

#include <pthread.h>

#include "rocks/directories.h"
#include "rocks/rocks_private.h"
#include "world.h"

enum { ROUNDS = 10, ROWS = 30000 };

static const struct rocks_options options = {.shards = WORLD_SHARDS};

struct writer {
    struct rocks *rocks;
    struct batch batch;
};

/* Appends ROWS rows of the family `meta`, then one row of each other family. */
static void
fill(struct batch *batch, uint32_t round)
{
    for (uint32_t i = 0; i < ROWS; i++) {
        struct key key = key_event(1 + (uint64_t)round * ROWS + i);
        batch_put(batch, FAMILY_META, &key, bytes_text("row"));
    }
    for (uint32_t family = FAMILY_META + 1; family < FAMILIES; family++) {
        struct key key = key_event(1 + round);
        batch_put(batch, (enum family)family, &key, bytes_text("last"));
    }
}

static void *
write_all(void *arg)
{
    struct writer *writer = arg;
    rocks_write(writer->rocks, &writer->batch);
    return NULL;
}

static uint64_t
new_rows(struct rocks *rocks, enum family family)
{
    uint64_t count = 0;
    assert_int_equal(rocksdb_property_int_cf(rocks->db, rocks->families[family],
                                             "rocksdb.num-entries-active-mem-table", &count),
                     0);
    return count;
}

/* The number of families of a checkpoint that contain the write of this round. */
static uint32_t
families_with(const char *path, uint32_t round)
{
    uint32_t count = 0;
    struct rocks_options read_only = options;
    read_only.read_only = true;
    struct rocks *rocks = rocks_open(path, &read_only);
    for (uint32_t family = 0; family < FAMILIES; family++) {
        struct key key = key_event(1 + (family == FAMILY_META ? (uint64_t)round * ROWS : round));
        struct buf value = {0};
        count += rocks_get(rocks, NULL, (enum family)family, &key, &value);
        buf_free(&value);
    }
    rocks_close(rocks);
    return count;
}

static void
a_checkpoint_has_a_write_in_all_families_or_none(void **state)
{
    char directory[256], database[300], checkpoint[300];
    uint32_t met = 0;
    (void)state;
    world_directory(directory);
    (void)snprintf(database, sizeof database, "%s/db", directory);
    (void)snprintf(checkpoint, sizeof checkpoint, "%s/checkpoint", directory);
    struct writer writer = {.rocks = rocks_open(database, &options)};
    for (uint32_t round = 0; round < ROUNDS; round++) {
        pthread_t thread;
        fill(&writer.batch, round);
        assert_int_equal(pthread_create(&thread, NULL, write_all, &writer), 0);
        while (new_rows(writer.rocks, FAMILY_META) == 0) {
        }
        met += new_rows(writer.rocks, FAMILY_INDEX) == 0;
        rocks_checkpoint(writer.rocks, checkpoint);
        assert_int_equal(pthread_join(thread, NULL), 0);
        uint32_t families = families_with(checkpoint, round);
        if (families != 0 && families != FAMILIES) {
            fail_msg("round %u: the write is in %u families of %u", round, families, FAMILIES);
        }
        directory_remove(checkpoint);
    }
    assert_true(met > 0); /* Otherwise no checkpoint began during a write. */
    batch_free(&writer.batch);
    rocks_close(writer.rocks);
    world_copy(directory, NULL);
}

/* Writes two events, `distance` apart, before each of two checkpoints. Returns whether the key
 * ranges of the two flushed files overlap, in which case a compaction would rewrite them. */
static bool
flushed_events_overlap(uint64_t distance)
{
    char directory[256], path[300];
    struct batch batch = {0};
    struct bytes first[2], last[2];
    uint32_t count = 0;
    world_directory(directory);
    (void)snprintf(path, sizeof path, "%s/db", directory);
    struct rocks *rocks = rocks_open(path, &options);
    for (uint64_t i = 0; i < 4; i++) {
        struct key key = key_event(1 + i * distance);
        batch_put(&batch, FAMILY_EVENTS, &key, bytes_text("event"));
        rocks_write(rocks, &batch);
        if (i % 2 == 1) {
            (void)snprintf(path, sizeof path, "%s/checkpoint-%u", directory, (unsigned)i);
            rocks_checkpoint(rocks, path);
        }
    }
    const rocksdb_livefiles_t *files = rocksdb_livefiles(rocks->db);
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        if (strcmp(rocksdb_livefiles_column_family_name(files, i), "events") == 0) {
            assert_true(count < 2);
            first[count].data =
                (const uint8_t *)rocksdb_livefiles_smallestkey(files, i, &first[count].size);
            last[count].data =
                (const uint8_t *)rocksdb_livefiles_largestkey(files, i, &last[count].size);
            count++;
        }
    }
    bool overlap = count == 2 && bytes_compare(first[0], last[1]) <= 0 &&
                   bytes_compare(first[1], last[0]) <= 0;
    assert_int_equal(count, 2);
    rocksdb_livefiles_destroy(files);
    batch_free(&batch);
    rocks_close(rocks);
    world_copy(directory, NULL);
    return overlap;
}

static void
only_small_files_of_events_are_merged(void **state)
{
    (void)state;
    assert_false(flushed_events_overlap(100000));
    assert_true(flushed_events_overlap(100));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_checkpoint_has_a_write_in_all_families_or_none),
        cmocka_unit_test(only_small_files_of_events_are_merged),
    };
    return cmocka_run_group_tests_name("store/rocks", tests, NULL, NULL);
}
