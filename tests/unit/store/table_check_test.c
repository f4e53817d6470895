/*
 * Goal: the check passes every kind of table that a store writes, and finds a flipped bit in any of
 *     its blocks. The scrub records a finding, which ends with the damage or with the table.
 *     Until then, its family is not compacted, and writes do not stall.
 * Method: flush and compact a real RocksDB, with whole and with partitioned filters. Flip random
 *     bits, at shorter distances than the size of any block.
 */
#include "support/test.h"

#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "rocks/rocks_private.h"
#include "store/damage.h"
#include "store/files.h"
#include "store/room.h"
#include "store_state.h"
#include "support/seed.h"
#include "world.h"

enum { ROWS = 2500, ROW_BYTES = 1000, PATH_BYTES = 300 };
/* The blocks are smallest at the end of a table. A part includes the start of any block. */
enum { TAIL_BYTES = 1500, TAIL_STEP = 11, STEP = 3000, PART_BYTES = 16 * 1024 };
enum { FOOTER_PADDING_FROM = 52, FOOTER_PADDING_UNTIL = 12 }; /* From the end of the table. */

static char directory[256], checkpoint[PATH_BYTES];
static uint64_t seed;

static void
flush_all(struct rocks *rocks)
{
    (void)snprintf(checkpoint, sizeof checkpoint, "%s/flushed", directory);
    rocks_checkpoint(rocks, checkpoint);
    assert_true(files_remove_all(checkpoint));
}

static void
write_rows(struct rocks *rocks, enum family family)
{
    static const uint8_t value[ROW_BYTES];
    struct batch batch = {0};
    for (uint64_t seq = 1; seq <= ROWS; seq++) {
        struct key key = key_event(seq);
        batch_put(&batch, family, &key, bytes_make(value, sizeof value));
    }
    rocks_write(rocks, &batch);
    batch_free(&batch);
}

static void
toggle(int fd, uint64_t at, uint8_t bit)
{
    uint8_t byte;
    assert_int_equal(pread(fd, &byte, 1, (off_t)at), 1);
    byte ^= bit;
    assert_int_equal(pwrite(fd, &byte, 1, (off_t)at), 1);
}

static void
check_table(const char *path)
{
    struct table_check check = {0};
    int fd = open(path, O_RDWR);
    const struct table_file file = {.fd = fd, .size = (uint64_t)lseek(fd, 0, SEEK_END)};
    assert_int_equal(table_check_part(&check, 1, file, 0, file.size), TABLE_INTACT);
    for (uint64_t at = 0, rest = file.size; at < file.size; rest = file.size - at) {
        uint8_t bit = (uint8_t)(1u << seed_below(&seed, 8));
        uint64_t from = at > PART_BYTES ? at - PART_BYTES : 0;
        bool is_padding = rest <= FOOTER_PADDING_FROM && rest > FOOTER_PADDING_UNTIL;
        toggle(fd, at, bit);
        table_check_free(&check);
        enum table_verdict verdict = table_check_part(&check, 1, file, from, at + 1 - from);
        toggle(fd, at, bit);
        if (verdict != TABLE_DAMAGED && !is_padding) {
            fail_msg("%s: byte %" PRIu64 " of %" PRIu64 " is not checked", path, at, file.size);
        }
        at += 1 + seed_below(&seed, rest > TAIL_BYTES + STEP ? STEP : TAIL_STEP);
    }
    for (uint64_t cut = 1; cut <= file.size; cut *= 2) {
        table_check_free(&check);
        const struct table_file shorter = {.fd = fd, .size = file.size - cut};
        assert_int_equal(table_check_part(&check, 1, shorter, 0, 1), TABLE_DAMAGED);
    }
    table_check_free(&check);
    assert_int_equal(close(fd), 0);
}

/* Checks the tables that are newer than `*newest`. */
static void
check_new_tables(struct rocks *rocks, uint64_t *newest)
{
    char path[PATH_BYTES];
    uint64_t before = *newest;
    const rocksdb_livefiles_t *files = rocksdb_livefiles(rocks->db);
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        (void)snprintf(path, sizeof path, "%s%s", directory, rocksdb_livefiles_name(files, i));
        if (table_number(path) > before) {
            *newest = table_number(path) > *newest ? table_number(path) : *newest;
            check_table(path);
        }
    }
    rocksdb_livefiles_destroy(files);
    assert_true(*newest > before);
}

/* Without compactions, no thread of RocksDB reads a table while it has a flipped bit. */
static struct rocks *
open_rocks(uint64_t filter_bytes)
{
    const char *const keys[] = {"disable_auto_compactions"}, *const values[] = {"true"};
    world_directory(directory);
    struct rocks *rocks = rocks_open(
        directory, &(struct rocks_options){.shards = WORLD_SHARDS, .filter_bytes = filter_bytes});
    for (uint32_t family = 0; family < FAMILIES; family++) {
        char *error = NULL;
        rocksdb_set_options_cf(rocks->db, rocks->families[family], 1, keys, values, &error);
        assert_null(error);
    }
    return rocks;
}

static void
finds_flips_in_all_families(void **state)
{
    uint64_t newest = 0;
    (void)state;
    struct rocks *rocks = open_rocks(0);
    for (uint32_t family = 0; family < FAMILIES; family++) {
        write_rows(rocks, (enum family)family);
    }
    flush_all(rocks);
    check_new_tables(rocks, &newest);
    rocks_close(rocks);
    world_copy(directory, NULL);
}

static void
finds_flips_in_compressed_tables(void **state)
{
    const struct key all = {0};
    (void)state;
    for (uint64_t filter_bytes = 0; filter_bytes <= 1; filter_bytes++) {
        uint64_t newest = 0;
        struct rocks *rocks = open_rocks(filter_bytes);
        write_rows(rocks, FAMILY_ORDERS);
        assert_true(rocks_compact(rocks, FAMILY_ORDERS, &all, &all));
        assert_true(rocks_family_bytes(rocks, FAMILY_ORDERS) < ROWS * ROW_BYTES / 10);
        check_new_tables(rocks, &newest);
        rocks_close(rocks);
        world_copy(directory, NULL);
    }
}

/* Release 0.9.0 deleted ranges. */
static void
finds_flips_in_a_table_without_data_blocks(void **state)
{
    uint64_t newest = 0;
    char *error = NULL;
    (void)state;
    struct rocks *rocks = open_rocks(0);
    rocksdb_flushoptions_t *flush = rocksdb_flushoptions_create();
    rocksdb_delete_range_cf(rocks->db, rocks->write, rocks->families[FAMILY_INDEX], "a", 1, "b", 1,
                            &error);
    rocksdb_flush_cf(rocks->db, flush, rocks->families[FAMILY_INDEX], &error);
    assert_null(error);
    check_new_tables(rocks, &newest);
    rocksdb_flushoptions_destroy(flush);
    rocks_close(rocks);
    world_copy(directory, NULL);
}

/* Returns store_damage() after a scrub of one table. */
static uint64_t
scrub_table(struct store *store, uint64_t number)
{
    struct table_check check = {0};
    uint64_t offset = 0;
    do {
        assert_true(store_scrub_part(store, &check, number, &offset, PART_BYTES));
    } while (offset != 0);
    table_check_free(&check);
    store_review_damage(store);
    return store_damage(store);
}

static void
a_finding_ends_with_the_damage_or_the_table(void **state)
{
    enum { COPY = 999999 }; /* RocksDB does not read this table. */
    char table[PATH_BYTES], copy[PATH_BYTES];
    struct buf tables = {0}, bytes = {0};
    struct table_check check = {0};
    uint64_t first, offset = 0;
    (void)state;
    world_directory(directory);
    struct store *store = store_open(
        &(struct store_options){.directory = directory, .shards = WORLD_SHARDS, .cluster_id = "c"});
    write_rows(store->rocks, FAMILY_ORDERS);
    store_flush(store);
    store_list_tables(store, &tables);
    (void)snprintf(copy, sizeof copy, "%s/db/" STORE_TABLE_FORMAT, directory, (uint64_t)COPY);
    int fd = open(copy, O_RDWR | O_CREAT, 0600);
    for (size_t at = 0; at < tables.size && bytes.size == 0; at += sizeof first) {
        memcpy(&first, tables.data + at, sizeof first);
        assert_int_equal(scrub_table(store, first), 0);
        (void)snprintf(table, sizeof table, "%s/db/" STORE_TABLE_FORMAT, directory, first);
        int from = open(table, O_RDONLY);
        off_t size = lseek(from, 0, SEEK_END);
        if (size > (off_t)ROWS * ROW_BYTES) {
            bytes.size = (size_t)pread(from, buf_reserve(&bytes, (size_t)size), (size_t)size, 0);
        }
        assert_int_equal(close(from), 0);
    }
    assert_int_equal(write(fd, bytes.data, bytes.size), bytes.size);
    toggle(fd, bytes.size / 2, 1);
    assert_int_equal(scrub_table(store, COPY), COPY);
    toggle(fd, bytes.size / 2, 1);
    assert_int_equal(scrub_table(store, COPY), 0);
    toggle(fd, bytes.size / 2, 1);
    assert_int_equal(scrub_table(store, COPY), COPY);

    /* A compaction deletes the table in the middle of its scrub. */
    assert_true(store_scrub_part(store, &check, COPY, &offset, PART_BYTES) && offset > 0);
    assert_int_equal(unlink(copy), 0);
    assert_true(store_scrub_part(store, &check, COPY, &offset, PART_BYTES) && offset == 0);
    store_review_damage(store);
    assert_int_equal(store_damage(store), 0);
    assert_int_equal(close(fd), 0);
    table_check_free(&check);
    buf_free(&tables);
    buf_free(&bytes);
    store_close(store);
    world_copy(directory, NULL);
}

static uint64_t
count_flushed(struct store *store, enum family family)
{
    char *text = rocksdb_property_value_cf(store->rocks->db, store->rocks->families[family],
                                           "rocksdb.num-files-at-level0");
    uint64_t count = strtoull(text, NULL, 10);
    rocksdb_free(text);
    return count;
}

static void
await_compaction(struct store *store, enum family family, uint64_t flushed)
{
    while (count_flushed(store, family) >= flushed) {
        (void)sched_yield();
    }
}

static void
flush_rows(struct store *store, enum family family, uint32_t flushes)
{
    const struct key key = key_event(1);
    struct batch batch = {0};
    for (uint32_t i = 0; i < flushes; i++) {
        batch_put(&batch, family, &key, bytes_text("row"));
        rocks_write(store->rocks, &batch);
        store_flush(store);
        assert_false(rocks_write_waits(store->rocks));
    }
    batch_free(&batch);
}

/* Writes a finding for a table of a family, which stays intact. */
static void
mark_family(struct store *store, enum family family, char finding_out[PATH_BYTES])
{
    const rocksdb_livefiles_t *files = rocksdb_livefiles(store->rocks->db);
    int i = 0;
    while (strcmp(rocksdb_livefiles_column_family_name(files, i), rocks_family_names[family]) !=
           0) {
        i++;
    }
    (void)snprintf(finding_out, PATH_BYTES, "%s/db%s.damaged", directory,
                   rocksdb_livefiles_name(files, i));
    rocksdb_livefiles_destroy(files);
    assert_int_equal(close(open(finding_out, O_WRONLY | O_CREAT, 0600)), 0);
    store_review_damage(store);
}

static void
a_finding_suspends_the_compactions_of_its_family(void **state)
{
    enum { FLUSHES = 130 }; /* Above the limit at which any family stops writes. */
    const struct store_options options = {
        .directory = directory, .shards = WORLD_SHARDS, .cluster_id = "c", .checks_room = true};
    const struct key all = {0};
    char finding[PATH_BYTES];
    (void)state;
    for (enum family family = FAMILY_ORDERS; family <= FAMILY_EVENTS; family++) {
        world_directory(directory);
        struct store *store = store_open(&options);
        flush_rows(store, family, 1);
        mark_family(store, family, finding);
        store_check_room(store, UINT64_MAX, 0);
        flush_rows(store, family, FLUSHES);
        store_close(store);

        store = store_open(&options);
        store_check_room(store, UINT64_MAX, 0);
        assert_false(rocks_compact(store->rocks, family, &all, &all));
        assert_true(rocks_compact(store->rocks, FAMILY_INDEX, &all, &all));
        assert_true(count_flushed(store, family) > FLUSHES);
        assert_int_equal(unlink(finding), 0);
        store_review_damage(store);
        await_compaction(store, family, FLUSHES);
        store_close(store);
        world_copy(directory, NULL);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_flips_in_all_families),
        cmocka_unit_test(finds_flips_in_compressed_tables),
        cmocka_unit_test(finds_flips_in_a_table_without_data_blocks),
        cmocka_unit_test(a_finding_ends_with_the_damage_or_the_table),
        cmocka_unit_test(a_finding_suspends_the_compactions_of_its_family),
    };
    seed = seed_init();
    return cmocka_run_group_tests_name("store/table_check", tests, NULL, NULL);
}
