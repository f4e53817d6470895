/*
 * Goal: `backup follow` writes log entries to files, which are called segments. It never reports an
 * entry as durable if the disk has lost it, and it can continue after any failed sync.
 *
 * Method: the linker (--wrap) replaces fdatasync(), fsync() and pwrite() by functions of this test.
 * They behave like the kernel: a failed sync loses all data that was not synced yet, and the error
 * is reported only once, so the next sync succeeds.
 */
#include "support/test.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/types.h>
#include <unistd.h>

#include "backup/series.h"
#include "support/folder.h"

enum { EPOCH = 7, FIRST = 100 };

static char directory[64];
static struct {
    bool fail_data;       /* The next sync of a segment fails. */
    unsigned fail_fsync;  /* The n-th fsync() from now on fails. If 0, none fails. */
    uint64_t synced_size; /* The size of the segment at its last successful sync. */
    uint64_t written_from, written_to;
} disk;

int __wrap_fdatasync(int fd);
int
__wrap_fdatasync(int fd)
{
    off_t size = lseek(fd, 0, SEEK_END);
    if (disk.fail_data) {
        disk.fail_data = false;
        assert_int_equal(ftruncate(fd, (off_t)disk.synced_size), 0);
        assert_int_equal(ftruncate(fd, size), 0); /* Zeros instead of the lost data. */
        errno = EDQUOT;
        return -1;
    }
    disk.synced_size = (uint64_t)size;
    return 0;
}

int __real_fsync(int fd);
int __wrap_fsync(int fd);
int
__wrap_fsync(int fd)
{
    if (disk.fail_fsync > 0 && --disk.fail_fsync == 0) {
        errno = EIO;
        return -1;
    }
    return __real_fsync(fd);
}

ssize_t __real_pwrite(int fd, const void *data, size_t size, off_t offset);
ssize_t __wrap_pwrite(int fd, const void *data, size_t size, off_t offset);
ssize_t
__wrap_pwrite(int fd, const void *data, size_t size, off_t offset)
{
    uint64_t from = (uint64_t)offset, to = from + size;
    disk.written_from = from < disk.written_from ? from : disk.written_from;
    disk.written_to = to > disk.written_to ? to : disk.written_to;
    return __real_pwrite(fd, data, size, offset);
}

static int
make_directory(void **state)
{
    (void)state;
    memset(&disk, 0, sizeof disk);
    (void)snprintf(directory, sizeof directory, "/tmp/quorder-segment-XXXXXX");
    folder_make(directory);
    return 0;
}

static int
remove_directory(void **state)
{
    (void)state;
    folder_remove(directory);
    return 0;
}

static void
begin(struct segment *segment)
{
    segment_place(segment, directory, "orders", EPOCH, FIRST);
    assert_true(segment_begin(segment));
}

static void
append(struct segment *segment, uint64_t count)
{
    struct buf bytes = {0};
    for (uint64_t i = 0; i < count; i++) {
        journal_put(&bytes, &(struct journal_entry){segment->next + i, 2, bytes_text("an entry")});
    }
    assert_true(segment_append(segment, buf_bytes(&bytes), segment->next + count - 1));
    buf_free(&bytes);
}

static bool
count_entry(void *context, const struct journal_entry *entry)
{
    uint64_t *next = context;
    assert_int_equal(entry->index, (*next)++);
    return true;
}

/* Checks that the entries from FIRST to `next` - 1 can be read. Also checks that the mark names
 * entry `marked` - 1. The mark is a file that records the last durable entry (backup/series.h). */
static void
check_series(uint64_t next, uint64_t marked)
{
    struct series series;
    uint64_t at = FIRST;
    char why[ARCHIVE_WHY_MAX] = "";
    assert_true(series_open(directory, &series, why));
    if (!series_walk(&series, EPOCH, FIRST, count_entry, &at, why)) {
        fail_msg("%s", why);
    }
    assert_int_equal(at, next);
    assert_int_equal(series.index, marked - 1);
    series_close(&series);
}

static void
lost_entries_are_appended_again(void **state)
{
    struct segment segment;
    (void)state;
    begin(&segment);
    append(&segment, 10);
    assert_true(segment_mark(&segment, 1000000));
    append(&segment, 5);
    disk.fail_data = true;
    assert_false(segment_mark(&segment, 2000000));
    assert_int_equal(errno, EDQUOT);
    assert_int_equal(segment.next, FIRST + 10);
    check_series(FIRST + 10, FIRST + 10);
    append(&segment, 5);
    assert_true(segment_mark(&segment, 2000000));
    check_series(FIRST + 15, FIRST + 15);

    append(&segment, 5);
    disk.fail_data = true;
    /* If the sync at the end of a segment fails, the entries must be appended again, too. */
    assert_false(segment_end(&segment));
    assert_int_equal(segment.next, FIRST + 15);
    append(&segment, 5);
    assert_true(segment_end(&segment));
    check_series(FIRST + 20, FIRST + 15);
}

static void
a_segment_ends_although_its_directory_cannot_be_synced(void **state)
{
    struct segment segment;
    (void)state;
    begin(&segment);
    append(&segment, 10);
    disk.fail_fsync = 1;
    assert_false(segment_end(&segment));
    assert_int_equal(errno, EIO);
    assert_int_equal(segment.fd, -1);
    assert_int_equal(segment.next, FIRST + 10);
    disk.fail_fsync = 1;
    /* A new segment must not be used if the sync of its directory fails, because a crash could then
     * remove the file. */
    assert_false(segment_begin(&segment));
    assert_int_equal(segment.fd, -1);
    assert_true(segment_begin(&segment));
    append(&segment, 5);
    assert_true(segment_mark(&segment, 1000000));
    check_series(FIRST + 15, FIRST + 15);
    assert_true(segment_end(&segment));
}

/* A new mark replaces the previous one by a rename, which is durable only after the directory is
 * synced. */
static void
a_mark_needs_a_synced_directory(void **state)
{
    struct segment segment;
    (void)state;
    begin(&segment);
    append(&segment, 10);
    disk.fail_fsync = 2; /* The first fsync() syncs the mark, the second its directory. */
    assert_false(segment_mark(&segment, 1000000));
    assert_int_equal(errno, EIO);
    assert_int_equal(segment.next, FIRST + 10); /* The entries are durable. */
    assert_true(segment_mark(&segment, 1000000));
    assert_true(segment_end(&segment));
}

/* If a process ends after a failed sync, the next process can still read the unsynced entries from
 * the page cache, although the disk does not have them. So it must write all entries after the mark
 * again. */
static void
entries_after_the_mark_are_written_again_by_the_next_process(void **state)
{
    struct segment segment;
    struct series series;
    char why[ARCHIVE_WHY_MAX];
    (void)state;
    begin(&segment);
    append(&segment, 10);
    assert_true(segment_mark(&segment, 1000000));
    uint64_t marked_size = segment.size;
    append(&segment, 5);
    uint64_t size = segment.size;
    assert_int_equal(close(segment.fd), 0);
    assert_true(series_open(directory, &series, why));
    disk.written_from = UINT64_MAX;
    disk.written_to = 0;
    assert_true(segment_resume(&segment, &series));
    series_close(&series);
    assert_int_equal(segment.next, FIRST + 15);
    assert_int_equal(disk.written_from, marked_size);
    assert_int_equal(disk.written_to, size);
    disk.fail_data = true;
    assert_false(segment_mark(&segment, 2000000));
    assert_int_equal(segment.next, FIRST + 10);
    assert_int_equal(close(segment.fd), 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(lost_entries_are_appended_again, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(a_segment_ends_although_its_directory_cannot_be_synced,
                                        make_directory, remove_directory),
        cmocka_unit_test_setup_teardown(a_mark_needs_a_synced_directory, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(
            entries_after_the_mark_are_written_again_by_the_next_process, make_directory,
            remove_directory),
    };
    return cmocka_run_group_tests_name("backup/segment", tests, NULL, NULL);
}
