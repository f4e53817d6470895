/*
 * Goal: a new member gets its role, voter or standby, only some time after it has joined. If it
 * restarts before that, it still knows which role it should get.
 * Method: the role is stored in a file. The test covers a valid, a missing and a damaged file, a
 * failed write, and a directory that does not exist.
 */
#include "support/test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "members/join_role.h"
#include "support/folder.h"

static char directory[] = "/tmp/quorder-role-XXXXXX";
static char path[64];

static void
reads_the_role_that_was_written_last(void **state)
{
    static const enum join_role roles[] = {JOIN_ROLE_VOTER, JOIN_ROLE_STANDBY, JOIN_ROLE_REACHED,
                                           JOIN_ROLE_STANDBY};
    (void)state;
    for (size_t i = 0; i < sizeof roles / sizeof roles[0]; i++) {
        assert_true(join_role_write(directory, roles[i]));
        assert_int_equal(join_role_read(directory), roles[i]);
    }
}

static void
is_a_voter_without_a_valid_file(void **state)
{
    static const char *const contents[] = {"", "standby", "done", "standby \n", "STANDBY\n"};
    (void)state;
    (void)unlink(path);
    assert_int_equal(join_role_read(directory), JOIN_ROLE_VOTER);
    for (size_t i = 0; i < sizeof contents / sizeof contents[0]; i++) {
        FILE *file = fopen(path, "w");
        assert_non_null(file);
        assert_true(fputs(contents[i], file) >= 0);
        assert_int_equal(fclose(file), 0);
        if (join_role_read(directory) != JOIN_ROLE_VOTER) {
            fail_msg("'%s'", contents[i]);
        }
    }
}

static void
a_failed_write_keeps_the_previous_role(void **state)
{
    struct rlimit limit;
    (void)state;
    assert_true(join_role_write(directory, JOIN_ROLE_STANDBY));
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    const struct rlimit no_bytes = {.rlim_cur = 0, .rlim_max = limit.rlim_max};
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &no_bytes), 0);
    bool written = join_role_write(directory, JOIN_ROLE_REACHED);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_false(written);
    assert_int_equal(join_role_read(directory), JOIN_ROLE_STANDBY);
}

static void
reports_a_directory_that_cannot_be_written(void **state)
{
    (void)state;
    assert_false(join_role_write("/nowhere/node", JOIN_ROLE_STANDBY));
}

static int
make_directory(void **state)
{
    (void)state;
    folder_make(directory);
    (void)snprintf(path, sizeof path, "%s/joins", directory);
    return 0;
}

static int
remove_directory(void **state)
{
    (void)state;
    folder_remove(directory);
    return 0;
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_the_role_that_was_written_last),
        cmocka_unit_test(is_a_voter_without_a_valid_file),
        cmocka_unit_test(a_failed_write_keeps_the_previous_role),
        cmocka_unit_test(reports_a_directory_that_cannot_be_written),
    };
    return cmocka_run_group_tests_name("server/join_role", tests, make_directory, remove_directory);
}
