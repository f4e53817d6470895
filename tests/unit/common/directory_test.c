/*
 * Goal: the end of a directory can be distinguished from an error, and a removal stays in its tree.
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

static void
a_removal_follows_no_link(void **state)
{
    char removed[] = "/tmp/quorder-directory-XXXXXX", kept[] = "/tmp/quorder-directory-XXXXXX";
    (void)state;
    assert_true(mkdtemp(removed) != NULL && mkdtemp(kept) != NULL);
    int inside = open(removed, O_RDONLY), outside = open(kept, O_RDONLY);
    assert_int_equal(mkdirat(outside, "data", 0700), 0);
    assert_int_equal(mkdirat(inside, "store", 0700), 0);
    assert_int_equal(symlinkat(kept, inside, "store/link"), 0);
    assert_true(tree_remove(removed));
    assert_int_equal(access(removed, F_OK), -1);
    assert_true(tree_remove(removed)); /* A missing tree counts as removed. */
    assert_int_equal(faccessat(outside, "data", F_OK, 0), 0);
    assert_true(tree_remove(kept));
    assert_true(close(inside) == 0 && close(outside) == 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(returns_each_name_and_no_error_at_the_end),
        cmocka_unit_test(reports_an_error),
        cmocka_unit_test(a_removal_follows_no_link),
    };
    return cmocka_run_group_tests_name("common/directory", tests, NULL, NULL);
}
