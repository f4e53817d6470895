/*
 * Goal: every version of RocksDB writes tables in the format of 7.8, so that members and backups of
 *     all builds can exchange them. No version continues a manifest, which would keep erased keys.
 *     None compacts a file for its age, or writes one that is too large for a backup.
 * Method: flush a real RocksDB, and read the footers of its tables, the name of its manifest, and
 *     the options that it has saved.
 */
#include "support/test.h"

#include <glob.h>

#include "backup/tar.h"
#include "common/limits.h"
#include "rocks/rocks_private.h"
#include "world.h"

/* A table ends with a footer. Its first byte is the type of checksum, and its last 12 bytes are the
 * format (4 bytes, little-endian) and a magic number. */
enum { FOOTER_BYTES = 53, FORMAT_AT = FOOTER_BYTES - 12, FORMAT = 5, CHECKSUM_XXH3 = 4 };
enum { FLUSHES = 3, NAME_BYTES = 64, PATH_BYTES = 300 };

static const struct rocks_options options = {.shards = WORLD_SHARDS};

/* Adds one table to each family. */
static void
write_and_flush(struct rocks *rocks, uint64_t seq)
{
    struct batch batch = {0};
    struct key key = key_event(seq);
    rocksdb_flushoptions_t *flush = rocksdb_flushoptions_create();
    for (uint32_t family = 0; family < FAMILIES; family++) {
        batch_put(&batch, (enum family)family, &key, bytes_text("row"));
    }
    rocks_write(rocks, &batch);
    for (uint32_t family = 0; family < FAMILIES; family++) {
        char *error = NULL;
        rocksdb_flush_cf(rocks->db, flush, rocks->families[family], &error);
        assert_null(error);
    }
    rocksdb_flushoptions_destroy(flush);
    batch_free(&batch);
}

static void
check_footer(const char *path)
{
    static const uint8_t format[] = {FORMAT, 0, 0, 0};
    uint8_t footer[FOOTER_BYTES];
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    assert_int_equal(fseek(file, -FOOTER_BYTES, SEEK_END), 0);
    assert_int_equal(fread(footer, 1, sizeof footer, file), sizeof footer);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(footer[0], CHECKSUM_XXH3);
    assert_memory_equal(footer + FORMAT_AT, format, sizeof format);
}

static void
tables_have_the_format_of_the_oldest_version(void **state)
{
    char directory[256];
    char pattern[PATH_BYTES];
    glob_t tables;
    (void)state;
    world_directory(directory);
    struct rocks *rocks = rocks_open(directory, &options);
    write_and_flush(rocks, 1);
    rocks_close(rocks);
    (void)snprintf(pattern, sizeof pattern, "%s/*.sst", directory);
    assert_int_equal(glob(pattern, 0, NULL, &tables), 0);
    assert_int_equal(tables.gl_pathc, FAMILIES);
    for (size_t i = 0; i < tables.gl_pathc; i++) {
        check_footer(tables.gl_pathv[i]);
    }
    globfree(&tables);
    world_copy(directory, NULL);
}

static void
read_manifest_name(const char *directory, char name[static NAME_BYTES])
{
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/CURRENT", directory);
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    assert_non_null(fgets(name, NAME_BYTES, file));
    assert_int_equal(fclose(file), 0);
}

static void
each_flush_starts_a_new_manifest(void **state)
{
    char directory[256];
    char before[NAME_BYTES];
    char after[NAME_BYTES];
    (void)state;
    world_directory(directory);
    struct rocks *rocks = rocks_open(directory, &options);
    for (uint64_t seq = 1; seq <= FLUSHES; seq++) {
        read_manifest_name(directory, before);
        write_and_flush(rocks, seq);
        read_manifest_name(directory, after);
        assert_string_not_equal(before, after);
    }
    rocks_close(rocks);
    world_copy(directory, NULL);
}

/* Returns the highest value that a family has for an option. */
static uint64_t
read_highest_option(const char *directory, const char *name)
{
    char pattern[PATH_BYTES], line[1024], start[NAME_BYTES];
    uint64_t highest = 0;
    uint32_t families = 0;
    glob_t files;
    (void)snprintf(pattern, sizeof pattern, "%s/OPTIONS-*", directory);
    size_t start_size = (size_t)snprintf(start, sizeof start, "  %s=", name);
    assert_int_equal(glob(pattern, 0, NULL, &files), 0);
    FILE *file = fopen(files.gl_pathv[files.gl_pathc - 1], "r");
    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, start, start_size) == 0) {
            uint64_t value = strtoull(line + start_size, NULL, 10);
            highest = value > highest ? value : highest;
            families++;
        }
    }
    assert_int_equal(families, FAMILIES);
    assert_int_equal(fclose(file), 0);
    globfree(&files);
    return highest;
}

static void
files_do_not_age_and_fit_into_a_backup(void **state)
{
    enum { LAST_LEVEL_FACTOR = 16, EXCESS_FACTOR = 2 };
    const struct rocks_options largest = {.shards = WORLD_SHARDS,
                                          .memtable_bytes = UINT64_C(1) << 36};
    char directory[256];
    (void)state;
    world_directory(directory);
    rocks_close(rocks_open(directory, &largest));
    assert_int_equal(read_highest_option(directory, "ttl"), 0);
    assert_int_equal(read_highest_option(directory, "periodic_compaction_seconds"), 0);
    assert_true(MEMTABLES_MAX * read_highest_option(directory, "write_buffer_size") < TAR_SIZE_MAX);
    assert_true(read_highest_option(directory, "max_compaction_bytes") < TAR_SIZE_MAX / 2);
    /* Events have the largest base, but only the files of the other families grow with the level.
     */
    uint64_t base = read_highest_option(directory, "target_file_size_base") / 2;
    assert_true(base * LAST_LEVEL_FACTOR * EXCESS_FACTOR < TAR_SIZE_MAX);
    world_copy(directory, NULL);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tables_have_the_format_of_the_oldest_version),
        cmocka_unit_test(each_flush_starts_a_new_manifest),
        cmocka_unit_test(files_do_not_age_and_fit_into_a_backup),
    };
    return cmocka_run_group_tests_name("store/formats", tests, NULL, NULL);
}
