/*
 * Goal: the command of --copy runs hourly when idle, is retried after a failure, is killed when it
 *     hangs, and counts only if the backup is restorable. Its lists omit no file. On request, the
 *     log passes a full backup, but never leaves a gap in the bucket.
 * Method: real shell commands run, while the test supplies the time.
 */
#include "support/test.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/archive.h"
#include "backup/copy.h"
#include "support/folder.h"

#define MINUTE_US INT64_C(60000000)
#define IS_FULL "test -z \"${QUORDER_COPY_LIST+set}\""
#define LISTS(paths) "list=$(cat \"$QUORDER_COPY_LIST\") && test \"$list\" = '" paths "'"

static char directory[64];
static struct copy copy;

static void
add_backup_at(const char *name, uint32_t epoch, uint64_t index)
{
    char path[320];
    struct manifest manifest = {.cluster_id = "c", .epoch = epoch, .index = index};
    struct archive archive;
    (void)snprintf(path, sizeof path, "%s/%s.tar", directory, name);
    int fd = open(path, O_WRONLY | O_CREAT, 0600);
    archive_begin(&archive, fd, &manifest);
    assert_true(archive_end(&archive));
    assert_int_equal(close(fd), 0);
}

static void
add_backup(const char *name)
{
    add_backup_at(name, 1, 1);
}

static int
set_up(void **state)
{
    (void)state;
    (void)snprintf(directory, sizeof directory, "/tmp/quorder copy-XXXXXX");
    folder_make(directory);
    add_backup("a");
    assert_int_equal(unsetenv("QUORDER_COPY_CONCURRENT"), 0);
    return 0;
}

static int
tear_down(void **state)
{
    (void)state;
    copy_close(&copy);
    folder_remove(directory);
    return 0;
}

/* Returns whether a command is running after the round. */
static bool
start_at(int minute, bool is_restorable)
{
    copy_round(&copy, 7, is_restorable, minute * MINUTE_US);
    assert_false(copy_poll(&copy, minute * MINUTE_US));
    return copy.main.process != 0;
}

/* Waits for the command, and returns whether it counts. */
static bool
finish(void)
{
    siginfo_t info;
    assert_int_equal(waitid(P_PID, (id_t)copy.main.process, &info, WEXITED | WNOWAIT), 0);
    return copy_poll(&copy, copy.main.started_us);
}

static void
an_idle_backup_is_copied_hourly(void **state)
{
    (void)state;
    assert_int_equal(setenv("QUORDER_TOKEN", "secret", 1), 0);
    copy_open(&copy, "test -f \"$1/c.lineage-7/a.tar\" && test -z \"$QUORDER_TOKEN\"", directory,
              0);
    for (int minute = 0; minute <= 120; minute++) {
        assert_int_equal(start_at(minute, true) && finish(), minute % 60 == 0);
    }
}

static void
a_copy_is_retried_until_it_counts(void **state)
{
    (void)state;
    copy_open(&copy, "false", directory, 0);
    assert_true(start_at(0, true) && !finish());
    copy.command = "true";
    assert_true(start_at(1, false) && !finish());
    assert_true(start_at(2, true) && finish());
    assert_false(start_at(3, true));
}

static void
a_hung_command_is_killed_and_then_gets_more_time(void **state)
{
    (void)state;
    copy_open(&copy, "sleep 600 | cat", directory, 0);
    for (int start = 0, limit = 60; limit <= 120; start += limit + 2, limit *= 2) {
        assert_true(start_at(start, true));
        pid_t process = copy.main.process;
        assert_true(start_at(start + limit, true) && copy.main.process == process &&
                    !copy.main.is_killed);
        assert_true(start_at(start + limit + 1, true) && !finish());
    }
}

static bool
succeeds_at(int minute, const char *command)
{
    copy.command = command;
    assert_true(start_at(minute, true));
    return finish();
}

static void
only_new_files_are_listed_between_daily_full_copies(void **state)
{
    (void)state;
    assert_int_equal(setenv("QUORDER_COPY_LIST", "inherited", 1), 0);
    copy_open(&copy, IS_FULL, directory, 0);
    assert_true(start_at(0, true));
    add_backup("b");
    copy_round(&copy, 7, true, MINUTE_US); /* The first copy may miss this file. */
    assert_true(finish());
    add_backup("c");
    assert_true(succeeds_at(2, LISTS("c.lineage-7/b.tar\nc.lineage-7/c.tar")));
    assert_true(succeeds_at(23 * 60, LISTS("") " && test -f \"$1/c.lineage-7/a.tar\""));
    assert_true(succeeds_at(24 * 60, IS_FULL));
    assert_true(succeeds_at(25 * 60, LISTS("")));
}

static void
any_doubt_causes_a_full_copy(void **state)
{
    (void)state;
    copy_open(&copy, "", directory, 0);
    assert_true(succeeds_at(0, IS_FULL));
    assert_false(succeeds_at(60, "false"));
    assert_true(succeeds_at(61, IS_FULL));
    assert_false(succeeds_at(180, "kill -KILL $$"));
    assert_true(succeeds_at(181, IS_FULL));
    for (int i = 0; i < 320; i++) { /* Exceeds the limit of a list. */
        char name[201];
        (void)snprintf(name, sizeof name, "%0200d", i);
        add_backup(name);
    }
    assert_true(succeeds_at(182, IS_FULL));
    assert_true(succeeds_at(300, "ln -sf missing/list \"$QUORDER_COPY_LIST\""));
    assert_true(succeeds_at(360, IS_FULL));
}

/* -- Concurrent runs --------------------------------------------------------------------------- */

#define LOG(range) "c.lineage-7/c.1." range ".log"
#define HANGS "exec sleep 600"

static void
add_segment(const char *epoch_and_range)
{
    char path[320];
    (void)snprintf(path, sizeof path, "%s/c.%s.log", directory, epoch_and_range);
    assert_int_equal(close(open(path, O_WRONLY | O_CREAT, 0600)), 0);
}

/* Waits for the log run, and returns whether it counts. */
static bool
finish_log(void)
{
    siginfo_t info;
    assert_int_not_equal(copy.log.process, 0);
    assert_int_equal(waitid(P_PID, (id_t)copy.log.process, &info, WEXITED | WNOWAIT), 0);
    return copy_poll(&copy, copy.log.started_us);
}

/* Returns whether the round starts a log run. */
static bool
starts_log_at(int minute, const char *command)
{
    copy.command = command;
    (void)start_at(minute, true);
    return copy.log.process != 0;
}

static void
fail_upload(void)
{
    assert_int_equal(kill(copy.main.process, SIGKILL), 0);
    assert_false(finish());
}

static void
open_concurrent(void)
{
    assert_int_equal(setenv("QUORDER_COPY_CONCURRENT", "1", 1), 0);
    copy_open(&copy, "", directory, 0);
}

/* Copies the first full backup, and starts an upload of the second one that never ends. */
static void
begin_second_upload(uint32_t epoch)
{
    assert_true(succeeds_at(0, IS_FULL));
    add_backup_at("b", epoch, 3);
    assert_false(starts_log_at(1, HANGS));
}

static void
the_log_waits_by_default(void **state)
{
    (void)state;
    copy_open(&copy, "", directory, 0);
    begin_second_upload(1);
    add_segment("1.2-3");
    assert_false(starts_log_at(2, "true"));
    fail_upload();
}

static void
the_log_precedes_and_passes_a_full_backup(void **state)
{
    (void)state;
    open_concurrent();
    assert_true(succeeds_at(0, IS_FULL));
    add_segment("1.2-3");
    add_backup_at("b", 1, 3);
    assert_true(starts_log_at(1, LISTS(LOG("2-3"))) && copy.main.process == 0 && finish_log());
    copy.command = LISTS("c.lineage-7/b.tar") " && until test -e \"$1/done\"; do sleep 0.01; done";
    assert_false(copy_poll(&copy, MINUTE_US));
    add_segment("1.4-4");
    assert_true(starts_log_at(2, "false") && !finish_log());
    add_segment("1.5-6");
    assert_true(starts_log_at(3, LISTS(LOG("4-4") "\n" LOG("5-6"))) && finish_log());
    assert_false(starts_log_at(4, "true"));
    assert_true(starts_log_at(200, LISTS("")) && finish_log() && !copy.main.is_killed);
    char path[320];
    (void)snprintf(path, sizeof path, "%s/sealed/done", directory);
    assert_int_equal(close(open(path, O_WRONLY | O_CREAT, 0600)), 0);
    assert_true(finish());
    add_segment("1.7-7");
    assert_true(succeeds_at(201, LISTS(LOG("7-7"))));
}

static void
the_log_never_leaves_a_gap(void **state)
{
    (void)state;
    open_concurrent();
    begin_second_upload(2);
    add_segment("2.4-4");
    add_segment("1.3-3");
    assert_false(starts_log_at(2, "true"));
    add_segment("1.2-2");
    /* Pruning removes a listed file before the command has read it. */
    assert_true(starts_log_at(3, "rm \"$1/" LOG("2-2") "\" \"$1/../c.1.2-2.log\"") &&
                !finish_log());
    add_segment("1.4-4");
    assert_false(starts_log_at(4, "true"));
    add_segment("1.2-2");
    /* This run succeeds, but the latest writes are in the next epoch. */
    assert_true(starts_log_at(5, LISTS(LOG("2-2") "\n" LOG("3-3") "\n" LOG("4-4"))) &&
                !finish_log());
    assert_int_equal(copy.copied.next, 5);
    fail_upload();
}

static void
the_log_does_not_hide_a_failing_upload(void **state)
{
    (void)state;
    open_concurrent();
    begin_second_upload(1);
    fail_upload();
    add_segment("1.2-3");
    assert_true(starts_log_at(2, LISTS(LOG("2-3"))) && !finish_log());
    assert_int_equal(copy.copied.next, 4);
    copy.command = IS_FULL;
    assert_false(copy_poll(&copy, 2 * MINUTE_US));
    assert_true(finish());
}

static void
the_log_passes_after_a_restart(void **state)
{
    (void)state;
    add_segment("1.2-3");
    add_backup_at("b", 1, 3);
    open_concurrent();
    assert_int_equal(chdir(directory), 0);
    copy.directory = ".";
    assert_false(starts_log_at(0, HANGS));
    add_segment("1.4-4");
    /* It does not count, because no run has shown that the bucket has a full backup. */
    assert_true(starts_log_at(1, "cd / && " LISTS(LOG("2-3") "\n" LOG("4-4"))) && !finish_log());
    assert_int_equal(copy.copied.next, 5);
    fail_upload();
    assert_int_equal(chdir("/"), 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_idle_backup_is_copied_hourly, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_copy_is_retried_until_it_counts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_hung_command_is_killed_and_then_gets_more_time, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(only_new_files_are_listed_between_daily_full_copies, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(any_doubt_causes_a_full_copy, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_log_waits_by_default, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_log_precedes_and_passes_a_full_backup, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_log_never_leaves_a_gap, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_log_does_not_hide_a_failing_upload, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_log_passes_after_a_restart, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
