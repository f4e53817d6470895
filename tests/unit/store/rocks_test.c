/*
 * Goal: a checkpoint contains a write in all column families or in none, even if the checkpoint
 * begins during the write. Checkpoints do not make RocksDB rewrite old events. The rows that a
 * crash would lose are few, and the filters of orders stay within their limit. A walk never skips
 * a damaged file.
 * Method: the write is so large that the checkpoint begins while RocksDB has rows of the first
 * family, but none of the last. The database in memory that the simulation uses behaves in the same
 * way. tests/simulation/media/media_test.c compares the rest of its behaviour with RocksDB.
 */
#include "support/test.h"

#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <sys/wait.h>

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

/* The number of the last write that a crash would not lose. */
static uint64_t
count_durable(struct rocks *rocks, const struct key *counter)
{
    struct buf value = {0};
    uint64_t count =
        rocks_get_durable(rocks, FAMILY_META, counter, &value) ? get_le64(value.data) : 0;
    buf_free(&value);
    return count;
}

/* A node executes the lost writes again when it starts. The limit of the rate makes the flushes
 * slower than the writes, as under full load. */
static void
a_crash_loses_at_most_48_mib_of_a_family(void **state)
{
    enum { ROW_BYTES = 1024 * 1024, WRITES = 100, LOST_MAX = 48 };
    const struct rocks_options slow = {.shards = 1, .compaction_bytes_per_s = 64 * ROW_BYTES};
    const struct key counter = key_event(0);
    uint8_t *row = mem_zalloc(ROW_BYTES);
    char directory[256], path[300];
    struct batch batch = {0};
    (void)state;
    world_directory(directory);
    (void)snprintf(path, sizeof path, "%s/db", directory);
    struct rocks *rocks = rocks_open(path, &slow);
    for (uint64_t written = 1; written <= WRITES; written++) {
        struct key key = key_event(written);
        put_le64(row, written);
        batch_put(&batch, FAMILY_META, &counter, bytes_make(row, sizeof written));
        batch_put(&batch, FAMILY_EVENTS, &key, bytes_make(row, ROW_BYTES));
        rocks_write(rocks, &batch);
        /* The write that fills the last memtable may be followed by one more. */
        assert_in_range(written - count_durable(rocks, &counter), 0, LOST_MAX + 1);
    }
    mem_free(row);
    batch_free(&batch);
    rocks_close(rocks);
    world_copy(directory, NULL);
}

/* Returns the most rows in a compacted file, and checks that none has a deletion marker. */
static uint64_t
most_compacted_rows(struct rocks *rocks)
{
    const rocksdb_livefiles_t *files = rocksdb_livefiles(rocks->db);
    uint64_t most = 0;
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        size_t size = 0;
        if (rocksdb_livefiles_level(files, i) > 0) {
            uint64_t first =
                get_be64((const uint8_t *)rocksdb_livefiles_smallestkey(files, i, &size));
            uint64_t last =
                get_be64((const uint8_t *)rocksdb_livefiles_largestkey(files, i, &size));
            assert_int_not_equal(last, UINT64_MAX);
            most = last - first + 1 > most ? last - first + 1 : most;
        }
    }
    rocksdb_livefiles_destroy(files);
    return most;
}

static void
flushed_files_of_events_are_compacted_together(void **state)
{
    enum { ROW_BYTES = 4096, MEMTABLE_ROWS = 256 };
    static const uint8_t row[ROW_BYTES];
    const struct rocks_options small = {.shards = 1,
                                        .memtable_bytes = (uint64_t)MEMTABLE_ROWS * ROW_BYTES};
    char directory[256], path[300];
    struct batch batch = {0};
    (void)state;
    world_directory(directory);
    (void)snprintf(path, sizeof path, "%s/db", directory);
    struct rocks *rocks = rocks_open(path, &small);
    for (uint32_t seq = 1; seq <= 16 * MEMTABLE_ROWS; seq++) {
        struct key key = key_event(seq);
        batch_put(&batch, FAMILY_EVENTS, &key, bytes_make(row, ROW_BYTES));
        rocks_write(rocks, &batch);
    }
    while (most_compacted_rows(rocks) == 0) {
        sched_yield();
    }
    assert_in_range(most_compacted_rows(rocks), MEMTABLES_MAX * MEMTABLE_ROWS, 16 * MEMTABLE_ROWS);
    batch_free(&batch);
    rocks_close(rocks);
    world_copy(directory, NULL);
}

enum { ORDERS = 40000 };

static struct key
order_key(uint64_t number)
{
    return key_order(0, bytes_make(&number, sizeof number));
}

static void
add_orders(const char *path, const struct rocks_options *given, uint64_t first)
{
    struct rocks *rocks = rocks_open(path, given);
    struct batch batch = {0};
    for (uint64_t number = first; number < first + ORDERS; number++) {
        struct key key = order_key(number);
        batch_put(&batch, FAMILY_ORDERS, &key, bytes_make(&number, sizeof number));
    }
    rocks_write(rocks, &batch);
    batch_free(&batch);
    rocks_close(rocks);
}

/* Checks that the database has exactly the first `count` orders. Returns the memory that its files
 * of orders then take outside the block cache. */
static uint64_t
read_orders(const char *path, const struct rocks_options *given, uint64_t count)
{
    struct rocks *rocks = rocks_open(path, given);
    struct key keys[ROCKS_GET_ORDERS_MAX];
    struct bytes values[ROCKS_GET_ORDERS_MAX];
    struct arena arena = {0};
    uint64_t bytes = 0;
    for (uint64_t first = 0; first < count + ROCKS_GET_ORDERS_MAX; first += ROCKS_GET_ORDERS_MAX) {
        for (uint32_t i = 0; i < ROCKS_GET_ORDERS_MAX; i++) {
            keys[i] = order_key(first + i);
        }
        rocks_get_orders(rocks, keys, ROCKS_GET_ORDERS_MAX, &arena, values);
        for (uint32_t i = 0; i < ROCKS_GET_ORDERS_MAX; i++) {
            assert_int_equal(values[i].size, first + i < count ? sizeof first : 0);
        }
    }
    assert_int_equal(rocksdb_property_int_cf(rocks->db, rocks->families[FAMILY_ORDERS],
                                             "rocksdb.estimate-table-readers-mem", &bytes),
                     0);
    arena_free(&arena);
    rocks_close(rocks);
    return bytes;
}

/* A filter takes more than a byte for each order. */
static void
filters_that_may_not_fit_are_in_the_block_cache(void **state)
{
    const struct rocks_options roomy = {.shards = 1, .filter_bytes = QO_MIB(64ull)};
    const struct rocks_options small = {.shards = 1, .filter_bytes = QO_MIB(1ull)};
    const struct rocks_options read_only = {.shards = 1, .read_only = true};
    char directory[256], path[300], large[320];
    (void)state;
    world_directory(directory);
    (void)snprintf(path, sizeof path, "%s/db", directory);
    add_orders(path, &roomy, 0);
    add_orders(path, &small, ORDERS);
    assert_true(read_orders(path, &roomy, 2 * ORDERS) > ORDERS);
    assert_true(read_orders(path, &small, 2 * ORDERS) < ORDERS / 4);
    assert_true(read_orders(path, &read_only, 2 * ORDERS) < ORDERS / 4);

    /* A sparse file lets the store look too large for `roomy`. */
    (void)snprintf(large, sizeof large, "%s/large", path);
    FILE *file = fopen(large, "we");
    assert_non_null(file);
    assert_int_equal(ftruncate(fileno(file), (off_t)QO_MIB(4097ull)), 0);
    assert_int_equal(fclose(file), 0);
    assert_false(rocks_holds_filters(path, roomy.filter_bytes));
    world_copy(directory, NULL);
}

/* Writes a level of `index` with several files. Returns the path of one in the middle. */
static void
write_level(const char *directory, char path_out[512])
{
    enum { LEVEL_ROWS = 40000, LEVEL_MEMTABLE_BYTES = 256 * 1024 };
    const struct key none = {0}, middle = key_list(0, 0, LEVEL_ROWS / 2);
    const struct bytes wanted = bytes_make(middle.bytes, middle.size);
    struct batch batch = {0};
    struct rocks *rocks =
        rocks_open(directory, &(struct rocks_options){.shards = WORLD_SHARDS,
                                                      .memtable_bytes = LEVEL_MEMTABLE_BYTES});
    for (uint64_t seq = 0; seq < LEVEL_ROWS; seq++) {
        const struct key key = key_list(0, 0, seq);
        const struct sha256 value = hash_sha256(bytes_make(&seq, sizeof seq));
        batch_put(&batch, FAMILY_INDEX, &key, bytes_make(&value, sizeof value));
    }
    rocks_write(rocks, &batch);
    batch_free(&batch);
    assert_true(rocks_compact(rocks, FAMILY_INDEX, &none, &none));
    const rocksdb_livefiles_t *files = rocksdb_livefiles(rocks->db);
    path_out[0] = '\0';
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        struct bytes first = BYTES_NONE;
        first.data = (const uint8_t *)rocksdb_livefiles_smallestkey(files, i, &first.size);
        if (strcmp(rocksdb_livefiles_column_family_name(files, i), "index") == 0 &&
            bytes_compare(first, wanted) > 0 && path_out[0] == '\0') {
            snprintf(path_out, 512, "%s%s", directory, rocksdb_livefiles_name(files, i));
        }
    }
    rocksdb_livefiles_destroy(files);
    rocks_close(rocks);
}

/* RocksDB before 8.5.1 can drop an error in the first block that it reads from the next file. */
static void
a_walk_stops_the_node_at_a_damaged_file(void **state)
{
    char directory[256], path[512];
    uint8_t byte;
    int status;
    (void)state;
    world_directory(directory);
    write_level(directory, path);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_int_equal(pread(fd, &byte, 1, 100), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, 100), 1);
    assert_int_equal(close(fd), 0);

    pid_t child = fork();
    if (child == 0) { /* Read-only, because the child has none of RocksDB's threads. */
        struct rocks *rocks = rocks_open(
            directory, &(struct rocks_options){.shards = WORLD_SHARDS, .read_only = true});
        struct rocks_walk *walk = rocks_walk(rocks, &(struct rocks_range){.family = FAMILY_INDEX});
        for (bool at_row = rocks_seek(walk, &(struct key){0}); at_row; at_row = rocks_next(walk)) {
        }
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), FATAL_CORRUPT);
    world_copy(directory, NULL);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_checkpoint_has_a_write_in_all_families_or_none),
        cmocka_unit_test(only_small_files_of_events_are_merged),
        cmocka_unit_test(a_crash_loses_at_most_48_mib_of_a_family),
        cmocka_unit_test(flushed_files_of_events_are_compacted_together),
        cmocka_unit_test(filters_that_may_not_fit_are_in_the_block_cache),
        cmocka_unit_test(a_walk_stops_the_node_at_a_damaged_file),
    };
    return cmocka_run_group_tests_name("store/rocks", tests, NULL, NULL);
}
