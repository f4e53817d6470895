/*
 * Goal: reading a backup archive returns exactly the data that was written. Every damaged byte is
 * detected, and its position is reported.
 * Method: each byte in turn is changed, and the archive is truncated to each length.
 */
#include "support/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/archive.h"
#include "common/moment.h"

static const struct {
    const char *name;
    size_t size;
} files[] = {{"store/CURRENT", 16}, {"store/empty", 0}, {"store/000012.log", 1024}};
enum { FILES = sizeof files / sizeof files[0] };

static char path[] = "/tmp/quorder-archive-XXXXXX";

static const struct manifest facts = {
    .cluster_id = "orders-eu",
    .shards = 16,
    .index = 71823,
    .term = 4,
    .seq = 70012,
    .at = INT64_C(1769882400123456),
    .epoch = 1769875200,
    .level = 3,
    .digest = {{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15}},
    .members = {{1, "10.0.0.1:7401"}, {2, "[fd00::2]:7401"}},
    .members_count = 2,
};

static void
write_archive(void)
{
    struct archive archive;
    struct manifest manifest = facts;
    uint8_t bytes[1024];
    memset(bytes, 'x', sizeof bytes);
    int fd = open(path, O_WRONLY | O_TRUNC);
    archive_begin(&archive, fd, &manifest);
    for (size_t i = 0; i < FILES; i++) {
        assert_true(archive_add(&archive, files[i].name, files[i].size));
        assert_true(archive_put(&archive, bytes_make(bytes, files[i].size / 2)));
        assert_true(archive_put(&archive, bytes_make(bytes, files[i].size - files[i].size / 2)));
    }
    assert_true(archive_end(&archive));
    assert_int_equal(archive.size % 512, 0);
    assert_int_equal(close(fd), 0);
    manifest_free(&manifest);
}

static int
set_up(void **state)
{
    (void)state;
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    (void)close(fd);
    write_archive();
    return 0;
}

static int
tear_down(void **state)
{
    (void)state;
    return unlink(path);
}

/* -- Reading ----------------------------------------------------------------------------------- */

struct received {
    char names[FILES][MANIFEST_NAME_MAX + 1];
    size_t sizes[FILES], count;
};

static bool
begin_file(void *context, const char *name)
{
    struct received *received = context;
    (void)snprintf(received->names[received->count], sizeof received->names[0], "%s", name);
    return true;
}

static bool
put_bytes(void *context, struct bytes bytes)
{
    struct received *received = context;
    received->sizes[received->count] += bytes.size;
    return true;
}

static bool
end_file(void *context)
{
    struct received *received = context;
    received->count++;
    return true;
}

static void
is_read_as_written(void **state)
{
    struct received received = {.count = 0};
    const struct archive_sink sink = {&received, begin_file, put_bytes, end_file, NULL};
    struct manifest manifest;
    char why[ARCHIVE_WHY_MAX] = "";
    uint32_t count;
    (void)state;
    assert_true(archive_read(path, ARCHIVE_READ, &sink, &manifest, why));
    assert_int_equal(received.count, FILES);
    for (size_t i = 0; i < FILES; i++) {
        assert_string_equal(received.names[i], files[i].name);
        assert_int_equal(received.sizes[i], files[i].size);
    }
    (void)manifest_files(&manifest, &count);
    assert_int_equal(count, FILES);
    assert_string_equal(manifest.cluster_id, facts.cluster_id);
    assert_string_equal(manifest.members[1].address, facts.members[1].address);
    assert_int_equal(manifest.at, facts.at);
    assert_int_equal(manifest.seq, facts.seq);
    assert_memory_equal(&manifest.digest, &facts.digest, sizeof facts.digest);
    manifest_free(&manifest);
    assert_true(archive_read(path, ARCHIVE_SKIM, NULL, &manifest, why));
    manifest_free(&manifest);
}

/* -- Damage ------------------------------------------------------------------------------------ */

/* Returns the error message that describes the damage. Fails the test if the damage is not
 * detected. */
static const char *
find_damage(size_t place)
{
    static char why[ARCHIVE_WHY_MAX];
    struct manifest manifest;
    if (archive_read(path, ARCHIVE_READ, NULL, &manifest, why)) {
        fail_msg("damage at byte %zu was not detected", place);
    }
    assert_non_null(strstr(why, path));
    return why;
}

static void
each_changed_byte_is_detected(void **state)
{
    (void)state;
    int fd = open(path, O_RDWR);
    off_t size = lseek(fd, 0, SEEK_END);
    for (off_t place = 0; place < size; place++) {
        uint8_t byte, other;
        assert_int_equal(pread(fd, &byte, 1, place), 1);
        other = byte ^ (uint8_t)(1u << (unsigned)(place % 8));
        assert_int_equal(pwrite(fd, &other, 1, place), 1);
        (void)find_damage((size_t)place);
        assert_int_equal(pwrite(fd, &byte, 1, place), 1);
    }
    /* The message locates the damage: the first file has 16 bytes, after a header of 512. */
    assert_int_equal(pwrite(fd, "?", 1, 512), 1);
    assert_non_null(strstr(find_damage(512), "store/CURRENT is damaged: bytes 512 to 527"));
    assert_int_equal(pwrite(fd, "x", 1, 512), 1);
    (void)close(fd);
}

static void
each_shorter_length_is_detected(void **state)
{
    (void)state;
    int fd = open(path, O_RDWR);
    off_t size = lseek(fd, 0, SEEK_END);
    assert_int_equal(pwrite(fd, "", 1, size), 1);
    assert_non_null(strstr(find_damage((size_t)size), "has trailing data"));
    for (off_t left = size - 1; left >= 0; left--) {
        assert_int_equal(ftruncate(fd, left), 0);
        char end[64], why[ARCHIVE_WHY_MAX];
        struct manifest manifest;
        (void)snprintf(end, sizeof end, "truncated: it ends at byte %lld", (long long)left);
        assert_non_null(strstr(find_damage((size_t)left), end));
        assert_false(archive_read(path, ARCHIVE_SKIM, NULL, &manifest, why));
        assert_non_null(strstr(why, end));
    }
    (void)close(fd);
    write_archive();
}

static void
a_negative_time_in_a_header_is_detected(void **state)
{
    enum { TIME_AT = 136 };
    (void)state;
    int fd = open(path, O_WRONLY);
    assert_int_equal(pwrite(fd, "-1", 3, TIME_AT), 3);
    (void)close(fd);
    assert_non_null(strstr(find_damage(TIME_AT), "damaged at its beginning"));
    write_archive();
}

/* -- Manifest and times ------------------------------------------------------------------------ */

static void
a_later_format_version_is_reported(void **state)
{
    struct manifest manifest;
    const char *why;
    (void)state;
    assert_false(manifest_read(bytes_text("quorder-backup 3\nanything\n"), &manifest, &why));
    assert_non_null(strstr(why, "later version"));
    assert_false(manifest_read(bytes_text(""), &manifest, &why));
    assert_non_null(strstr(why, "damaged"));
}

static void
times_are_parsed(void **state)
{
    static const struct {
        const char *text;
        int64_t us;
    } right[] = {
        {"1970-01-01T00:00:01Z", 1000000},
        {"2026-01-31T18:00:00.123456Z", INT64_C(1769882400123456)},
        {"2026-01-31T20:00+02:00", INT64_C(1769882400000000)},
        {"2028-02-29T00:00+02:00", INT64_C(1835388000000000)},
        {"2026-01-31 18:00", INT64_C(1769882400000000)},
        {"2026-01-31T12:30:00.5-05:30", INT64_C(1769882400500000)},
    };
    static const char *const wrong[] = {"",
                                        "2026-01-31",
                                        "2026-01-31T",
                                        "x",
                                        "2026-01-31T18:00Zup",
                                        "2026-13-31T18:00Z",
                                        "2026-02-31T18:00Z",
                                        "2026-02-29T18:00Z",
                                        "2026-01-31T18:00:61Z"};
    char text[MOMENT_TEXT_SIZE];
    int64_t us;
    (void)state;
    for (size_t i = 0; i < sizeof right / sizeof right[0]; i++) {
        assert_true(moment_read(right[i].text, &us));
        assert_int_equal(us, right[i].us);
    }
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_false(moment_read(wrong[i], &us));
    }
    moment_to_text(right[1].us, text);
    assert_string_equal(text, right[1].text);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(is_read_as_written),
        cmocka_unit_test(each_changed_byte_is_detected),
        cmocka_unit_test(each_shorter_length_is_detected),
        cmocka_unit_test(a_negative_time_in_a_header_is_detected),
        cmocka_unit_test(a_later_format_version_is_reported),
        cmocka_unit_test(times_are_parsed),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
