/*
 * Goal: pruning keeps every moment within --keep, never relies on a damaged file, and includes
 *     sealed/. The work grows linearly with the number of segments.
 * Method: the test writes small full backups and segments, and scrubs them on chosen days.
 */
#include "support/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "backup/scrub.h"
#include "backup/sealed.h"
#include "support/folder.h"

#define DAY_US INT64_C(86400000000)
#define EPOCH_OF_DAY(day) (INT64_C(86400) * (day))
#define SEALED "sealed/c.lineage-0/"

static char directory[64];
static int directory_fd;
static struct scrub scrub;
static unsigned deletions;

static void
count_deletion(const char *path)
{
    assert_int_not_equal(access(path, F_OK), 0);
    deletions++;
}

static int
set_up(void **state)
{
    (void)state;
    (void)snprintf(directory, sizeof directory, "/tmp/quorder-scrub-XXXXXX");
    folder_make(directory);
    directory_fd = open(directory, O_RDONLY | O_DIRECTORY);
    scrub = (struct scrub){.directory = directory,
                           .period_us = 14 * DAY_US,
                           .epoch = EPOCH_OF_DAY(1),
                           .on_deleted = count_deletion};
    deletions = 0;
    return 0;
}

static int
tear_down(void **state)
{
    (void)state;
    scrub_free(&scrub);
    (void)close(directory_fd);
    folder_remove(directory);
    return 0;
}

static void
add_full_with(const char *name, uint64_t index, int day, const char *file)
{
    struct manifest manifest = {
        .cluster_id = "c", .epoch = (uint32_t)scrub.epoch, .index = index, .at = day * DAY_US};
    struct archive archive;
    int fd = openat(directory_fd, name, O_WRONLY | O_CREAT, 0600);
    archive_begin(&archive, fd, &manifest);
    assert_true(archive_add(&archive, file, 4) && archive_put(&archive, bytes_text("data")) &&
                archive_end(&archive));
    const struct timespec times[] = {{.tv_sec = EPOCH_OF_DAY(day)}, {.tv_sec = EPOCH_OF_DAY(day)}};
    assert_int_equal(futimens(fd, times), 0);
    (void)close(fd);
    manifest_free(&manifest);
    scrub.first = index + 1;
}

static void
add_full(const char *name, uint64_t index, int day)
{
    add_full_with(name, index, day, "store/a");
}

static void
add_log(unsigned first, unsigned last)
{
    char name[64];
    struct buf bytes = {0};
    for (uint64_t index = first; index <= last; index++) {
        journal_put(&bytes, &(struct journal_entry){index, 2, BYTES_NONE});
    }
    (void)snprintf(name, sizeof name, "c.%u.%u-%u.log", (unsigned)scrub.epoch, first, last);
    int fd = openat(directory_fd, name, O_WRONLY | O_CREAT, 0600);
    assert_int_equal(write(fd, bytes.data, bytes.size), bytes.size);
    (void)close(fd);
    buf_free(&bytes);
    scrub.first = last + 1;
}

/* Changes a byte as a failing disk does: the size and the times stay. */
static void
rot(const char *name, off_t at)
{
    struct stat before;
    int fd = openat(directory_fd, name, O_WRONLY);
    assert_int_equal(fstat(fd, &before), 0);
    assert_int_equal(pwrite(fd, "X", 1, at), 1);
    assert_int_equal(futimens(fd, (struct timespec[]){before.st_atim, before.st_mtim}), 0);
    (void)close(fd);
}

static bool
exists(const char *name)
{
    return faccessat(directory_fd, name, F_OK, 0) == 0;
}

static void
run_on(int day)
{
    struct series series;
    char why[ARCHIVE_WHY_MAX];
    struct buf added = {0};
    assert_true(series_open(directory, &series, why) && sealed_link(&series, 0, &added, why));
    buf_free(&added);
    series_close(&series);
    scrub.now_us = day * DAY_US;
    scrub_run(&scrub);
}

static void
add_two_days(void)
{
    add_full("a.tar", 10, 1);
    add_log(11, 20);
    add_full("b.tar", 20, 2);
    add_log(21, 30);
}

static void
a_period_keeps_the_full_backup_before_it(void **state)
{
    (void)state;
    add_two_days();
    run_on(15);
    assert_true(exists("a.tar") && exists(SEALED "a.tar") && exists(SEALED "c.86400.11-20.log"));
    run_on(16);
    assert_false(exists("a.tar") || exists(SEALED "a.tar") || exists(SEALED "c.86400.11-20.log"));
    run_on(100);
    assert_true(scrub.result.is_restorable && exists(SEALED "b.tar"));
}

static void
pruning_does_not_trust_an_earlier_check(void **state)
{
    (void)state;
    add_two_days();
    run_on(15);
    rot("b.tar", 512);
    run_on(16);
    assert_true(exists("a.tar") && exists("c.86400.11-20.log") && scrub.result.has_damaged);
}

static void
a_damaged_full_backup_is_not_counted_and_expires(void **state)
{
    (void)state;
    scrub.count = 2;
    add_two_days();
    add_full("c.tar", 30, 3);
    rot("b.tar", 512);
    scrub.has_replacement = true;
    run_on(3);
    assert_true(exists("a.tar") && exists("b.tar.damaged") && !exists(SEALED "b.tar"));
    run_on(17);
    assert_true(exists("a.tar") && !exists("b.tar.damaged"));
}

static void
damaged_tables_supersede_nothing_and_do_not_pile_up(void **state)
{
    (void)state;
    add_two_days();
    add_full_with("c.tar", 30, 3, "store/000001.sst");
    add_log(31, 40);
    run_on(100);
    assert_true(exists("b.tar") && exists("c.86400.21-30.log") && !exists("a.tar"));
    assert_true(scrub.result.is_restorable && !scrub.result.has_damaged);
    assert_int_equal(scrub.result.state_index, 30); /* The next one is due after a period. */
    scrub.epoch = EPOCH_OF_DAY(101);
    add_full_with("d.tar", 40, 101, "store/000001.sst");
    scrub.has_replacement = true;
    run_on(200);
    assert_true(scrub.result.is_restorable && exists("b.tar") && exists("d.tar"));
    assert_false(exists("c.tar"));
    add_full("e.tar", 50, 102);
    run_on(200);
    assert_false(exists("b.tar") || exists("d.tar"));
}

static void
an_ended_epoch_stays_for_the_period(void **state)
{
    (void)state;
    scrub.count = 1;
    add_two_days();
    scrub.epoch = EPOCH_OF_DAY(20);
    add_log(15, 16);
    run_on(100);
    assert_true(exists("a.tar") && !scrub.result.is_restorable);
    add_full("c.tar", 16, 20);
    add_full("d.tar", 17, 21);
    run_on(34);
    assert_true(exists("a.tar") && exists("c.86400.21-30.log") && !exists("c.tar"));
    run_on(35);
    assert_false(exists("a.tar") || exists("b.tar") || exists(SEALED "c.86400.21-30.log"));
    assert_true(exists("d.tar"));
}

static void
a_link_outlives_its_deleted_original_for_the_period(void **state)
{
    (void)state;
    add_two_days();
    run_on(2);
    assert_int_equal(unlinkat(directory_fd, "a.tar", 0), 0);
    run_on(15);
    assert_true(exists(SEALED "a.tar"));
    run_on(16);
    assert_false(exists(SEALED "a.tar"));
    assert_int_equal(deletions, 2); /* The link and the first segment. */
}

static void
suspended_pruning_keeps_ended_epochs_and_leftovers(void **state)
{
    (void)state;
    add_two_days();
    add_full("x.tar.damaged", 30, 2);
    scrub.epoch = EPOCH_OF_DAY(20);
    add_full("c.tar", 16, 20);
    scrub.keeps_all = true;
    run_on(100);
    assert_true(scrub.result.is_restorable && exists("a.tar") && exists("x.tar.damaged"));
    assert_int_equal(deletions, 0);
    scrub.keeps_all = false;
    run_on(100);
    assert_int_equal(deletions, 5);
}

static void
damage_in_the_log_matters_unless_another_segment_covers_it(void **state)
{
    (void)state;
    add_two_days();
    add_log(31, 40);
    rot("c.86400.21-30.log", 130);
    run_on(2);
    assert_false(scrub.result.is_restorable);
    add_log(23, 40);
    run_on(2);
    assert_true(scrub.result.is_restorable);
}

static double
time_round(void)
{
    clock_t start = clock();
    run_on(2);
    assert_true(scrub.result.is_restorable);
    return (double)(clock() - start) / CLOCKS_PER_SEC;
}

static void
work_grows_linearly(void **state)
{
    enum { FEW = 1000, MANY = 20000, TOLERANCE = 5 };
    double few_s = 0;
    (void)state;
    add_full("a.tar", 1, 1);
    for (unsigned i = 1; i <= MANY; i++) {
        add_log(i + 1, i + 1);
        few_s = i == FEW ? time_round() : few_s;
    }
    double many_s = time_round(), again_s = time_round();
    print_message("CPU: %.3f s for %d segments, %.3f s for %d, then %.3f s\n", few_s, FEW, many_s,
                  MANY, again_s);
    assert_true(many_s < few_s * TOLERANCE * MANY / FEW);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_period_keeps_the_full_backup_before_it, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(pruning_does_not_trust_an_earlier_check, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_damaged_full_backup_is_not_counted_and_expires, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(damaged_tables_supersede_nothing_and_do_not_pile_up, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_ended_epoch_stays_for_the_period, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_link_outlives_its_deleted_original_for_the_period, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(damage_in_the_log_matters_unless_another_segment_covers_it,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(suspended_pruning_keeps_ended_epochs_and_leftovers, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(work_grows_linearly, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
