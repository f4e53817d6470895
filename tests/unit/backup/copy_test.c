/*
 * Goal: the command of --copy runs hourly when idle, is retried after a failure, is killed when it
 *     hangs, and counts only if the backup is restorable.
 * Method: real shell commands run, while the test supplies the time.
 */
#include "support/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/archive.h"
#include "backup/copy.h"
#include "support/folder.h"

#define MINUTE_US INT64_C(60000000)

static char directory[64];
static struct copy copy;

static int
set_up(void **state)
{
    char path[80];
    struct manifest manifest = {.cluster_id = "c", .epoch = 1, .index = 1};
    struct archive archive;
    (void)state;
    (void)snprintf(directory, sizeof directory, "/tmp/quorder copy-XXXXXX");
    folder_make(directory);
    (void)snprintf(path, sizeof path, "%s/a.tar", directory);
    int fd = open(path, O_WRONLY | O_CREAT, 0600);
    archive_begin(&archive, fd, &manifest);
    assert_true(archive_end(&archive));
    return close(fd);
}

static int
tear_down(void **state)
{
    (void)state;
    folder_remove(directory);
    return 0;
}

/* Returns whether a command is running after the round. */
static bool
start_at(int minute, bool is_restorable)
{
    copy_round(&copy, 7, is_restorable, minute * MINUTE_US);
    assert_false(copy_poll(&copy, minute * MINUTE_US));
    return copy.process != 0;
}

/* Waits for the command, and returns whether it counts. */
static bool
finish(void)
{
    siginfo_t info;
    assert_int_equal(waitid(P_PID, (id_t)copy.process, &info, WEXITED | WNOWAIT), 0);
    return copy_poll(&copy, copy.started_us);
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
        pid_t process = copy.process;
        assert_true(start_at(start + limit, true) && copy.process == process && !copy.is_killed);
        assert_true(start_at(start + limit + 1, true) && !finish());
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_idle_backup_is_copied_hourly, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_copy_is_retried_until_it_counts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_hung_command_is_killed_and_then_gets_more_time, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
