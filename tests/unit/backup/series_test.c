/*
 * Goal: the log that `quorderctl backup follow` writes can be read up to its last complete entry
 *     after any crash. A small file, the mark, names the last durable entry (series.h). Damage up
 *     to this entry is detected.
 * Method: the test writes the log's files, which are called segments. Then it truncates and changes
 *     them, as a crash, a full disk or a broken disk would leave them.
 */
#include "support/test.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/series.h"
#include "support/folder.h"

enum { EPOCH = 7, FIRST = 100, ENTRIES = 20 };

static char directory[64];

static int
set_up(void **state)
{
    (void)state;
    (void)snprintf(directory, sizeof directory, "/tmp/quorder-series-XXXXXX");
    folder_make(directory);
    return 0;
}

static int
tear_down(void **state)
{
    (void)state;
    folder_remove(directory);
    return 0;
}

static void
begin(struct segment *segment, uint64_t first)
{
    segment_place(segment, directory, "orders", EPOCH, first);
    assert_true(segment_begin(segment));
}

/* Appends `count` entries. Every third one is an internal entry of Raft, which has no bytes. */
static void
append(struct segment *segment, uint64_t count)
{
    struct buf bytes = {0};
    for (uint64_t i = 0; i < count; i++) {
        uint64_t index = segment->next + i;
        struct bytes text = index % 3 == 0 ? BYTES_NONE : bytes_text("an entry");
        journal_put(&bytes, &(struct journal_entry){index, 2, text});
    }
    assert_true(segment_append(segment, buf_bytes(&bytes), segment->next + count - 1));
    buf_free(&bytes);
}

static bool
count_entry(void *context, const struct journal_entry *entry)
{
    uint64_t *next = context;
    assert_int_equal(entry->index, *next);
    assert_true((entry->bytes.data == NULL) == (entry->index % 3 == 0));
    (*next)++;
    return true;
}

/* Reads all entries starting at `from`. Returns the index after the last one, or 0 on damage. */
static uint64_t
read_from(uint64_t from)
{
    struct series series;
    char why[ARCHIVE_WHY_MAX] = "";
    assert_true(series_open(directory, &series, why));
    bool right = series_walk(&series, EPOCH, from, count_entry, &from, why);
    assert_true(right == (why[0] == '\0'));
    assert_true(right == series_verify(&series, why));
    series_close(&series);
    return right ? from : 0;
}

/* Checks that reading the entries from `from` on fails with the message `sentence`. */
static void
check_failure(uint64_t from, const char *sentence)
{
    struct series series;
    char why[ARCHIVE_WHY_MAX] = "";
    assert_true(series_open(directory, &series, why));
    assert_false(series_walk(&series, EPOCH, from, count_entry, &from, why));
    assert_non_null(strstr(why, sentence));
    series_close(&series);
}

static void
resume(struct segment *segment)
{
    struct series series;
    char why[ARCHIVE_WHY_MAX];
    assert_true(series_open(directory, &series, why));
    assert_true(segment_resume(segment, &series));
    series_close(&series);
}

static void
an_incomplete_entry_is_ignored(void **state)
{
    struct segment segment;
    (void)state;
    begin(&segment, FIRST);
    append(&segment, ENTRIES);
    assert_true(segment_mark(&segment, 1000000));
    append(&segment, 1);
    uint64_t size = segment.size;
    assert_int_equal(ftruncate(segment.fd, (off_t)size - 3), 0);
    assert_int_equal(close(segment.fd), 0);
    assert_int_equal(read_from(FIRST), FIRST + ENTRIES);
    assert_int_equal(read_from(FIRST + 5), FIRST + ENTRIES);

    resume(&segment);
    assert_int_equal(segment.next, FIRST + ENTRIES);
    append(&segment, 2);
    assert_true(segment_end(&segment));
    resume(&segment); /* As if the process was killed between two segments. */
    assert_int_equal(segment.next, FIRST + ENTRIES + 2);
    assert_true(segment_begin(&segment));
    append(&segment, 1);
    assert_int_equal(close(segment.fd), 0);
    assert_int_equal(read_from(FIRST + 1), FIRST + ENTRIES + 3);
}

static void
damage_before_the_mark_is_detected(void **state)
{
    struct segment segment;
    uint8_t byte;
    (void)state;
    begin(&segment, FIRST);
    append(&segment, ENTRIES);
    assert_true(segment_mark(&segment, 1000000));
    int fd = open(directory, O_RDONLY | O_DIRECTORY);
    int log = openat(fd, "orders.7.0000000000000100.log", O_RDWR);
    assert_true(log >= 0);
    for (off_t place = 0; place < (off_t)segment.size; place++) {
        assert_int_equal(pread(log, &byte, 1, place), 1);
        uint8_t other = byte ^ 4;
        assert_int_equal(pwrite(log, &other, 1, place), 1);
        assert_int_equal(read_from(FIRST), 0);
        assert_int_equal(pwrite(log, &byte, 1, place), 1);
    }
    assert_int_equal(read_from(FIRST), FIRST + ENTRIES);
    assert_int_equal(ftruncate(log, (off_t)segment.size - 1), 0);
    check_failure(FIRST, "is damaged, or was copied while it grew, from byte");
    (void)close(log);
    (void)close(fd);
    (void)close(segment.fd);
}

static void
a_gap_is_detected(void **state)
{
    struct segment segment;
    (void)state;
    begin(&segment, FIRST);
    append(&segment, 2);
    assert_true(segment_end(&segment));
    begin(&segment, FIRST + 10);
    append(&segment, 2);
    check_failure(FIRST, "has no entries 102 to 109 of the log");
    assert_int_equal(read_from(FIRST + 10), FIRST + 12);

    assert_true(segment_mark(&segment, 1000000));
    assert_true(segment_end(&segment));
    int fd = open(directory, O_RDONLY | O_DIRECTORY);
    assert_int_equal(unlinkat(fd, "orders.7.0000000000000110-0000000000000111.log", 0), 0);
    (void)close(fd);
    check_failure(FIRST, "has no entries 102 to 111 of the log");
}

static void
a_segment_may_end_while_it_is_read(void **state)
{
    struct segment segment;
    struct series series;
    uint64_t next = FIRST;
    char why[ARCHIVE_WHY_MAX];
    (void)state;
    begin(&segment, FIRST);
    append(&segment, ENTRIES);
    assert_true(series_open(directory, &series, why));
    assert_true(segment_end(&segment));
    assert_true(series_walk(&series, EPOCH, FIRST, count_entry, &next, why));
    assert_int_equal(next, FIRST + ENTRIES);
    series_close(&series);
}

/* Simulates a concurrent writer, unless it is NULL. Whenever readdir() reaches the end of the
 * directory, this segment is ended, a new one is written, and the mark moves to the new one. */
static struct segment *racing;

struct dirent *__real_readdir(DIR *listing);
struct dirent *__wrap_readdir(DIR *listing);
struct dirent *
__wrap_readdir(DIR *listing)
{
    struct dirent *entry = __real_readdir(listing);
    if (entry == NULL && racing != NULL) {
        assert_true(segment_end(racing) && segment_begin(racing));
        append(racing, 2);
        assert_true(segment_mark(racing, 1000000));
    }
    return entry;
}

static void
a_segment_may_begin_while_the_directory_is_opened(void **state)
{
    struct segment segment;
    (void)state;
    begin(&segment, FIRST);
    append(&segment, ENTRIES);
    racing = &segment;
    uint64_t next = read_from(FIRST);
    racing = NULL;
    assert_true(segment.first > FIRST);
    assert_true(next >= FIRST + ENTRIES);
    (void)close(segment.fd);
}

static void
a_segment_may_be_removed_during_verification(void **state)
{
    struct segment segment;
    struct series series;
    char why[ARCHIVE_WHY_MAX] = "";
    (void)state;
    begin(&segment, FIRST);
    append(&segment, 2);
    assert_true(segment_end(&segment));
    begin(&segment, FIRST + 2);
    append(&segment, 2);
    assert_true(series_open(directory, &series, why));
    int fd = open(directory, O_RDONLY | O_DIRECTORY);
    assert_int_equal(unlinkat(fd, "orders.7.0000000000000100-0000000000000101.log", 0), 0);
    (void)close(fd);
    /* The directory has no saved state of the store (*.tar), so no restore needs the removed
     * segment. */
    assert_true(series_verify(&series, why));
    series_close(&series);
    (void)close(segment.fd);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_incomplete_entry_is_ignored, set_up, tear_down),
        cmocka_unit_test_setup_teardown(damage_before_the_mark_is_detected, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_gap_is_detected, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_segment_may_end_while_it_is_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_segment_may_begin_while_the_directory_is_opened, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_segment_may_be_removed_during_verification, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
