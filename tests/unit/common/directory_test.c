/*
 * Goal: the end of a directory can be distinguished from an error.
 * Method: a temporary directory. For the error, its descriptor is replaced by that of a device.
 */
#include "support/test.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/directory.h"

static void
returns_each_name_and_no_error_at_the_end(void **state)
{
    char directory[] = "/tmp/quorder-directory-XXXXXX";
    int error = -1;
    (void)state;
    assert_non_null(mkdtemp(directory));
    DIR *listing = opendir(directory);
    assert_non_null(listing);
    assert_int_equal(mkdirat(dirfd(listing), ".hidden", 0700), 0);
    rewinddir(listing);
    assert_string_equal(directory_next(listing, &error), ".hidden");
    errno = ERANGE; /* The caller's work between two names may set errno. */
    assert_null(directory_next(listing, &error));
    assert_int_equal(error, 0);
    assert_int_equal(unlinkat(dirfd(listing), ".hidden", AT_REMOVEDIR), 0);
    assert_int_equal(closedir(listing), 0);
    assert_int_equal(rmdir(directory), 0);
}

static void
reports_an_error(void **state)
{
    int error = 0, device = open("/dev/null", O_RDONLY);
    DIR *listing = opendir(".");
    (void)state;
    assert_non_null(listing);
    assert_true(device >= 0 && dup2(device, dirfd(listing)) >= 0);
    assert_null(directory_next(listing, &error));
    assert_int_equal(error, ENOTDIR);
    assert_int_equal(closedir(listing), 0);
    assert_int_equal(close(device), 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(returns_each_name_and_no_error_at_the_end),
        cmocka_unit_test(reports_an_error),
    };
    return cmocka_run_group_tests_name("common/directory", tests, NULL, NULL);
}
