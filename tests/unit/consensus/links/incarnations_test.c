/*
 * Goal: if a member loses its directory and returns with a new one, the other members recognise
 * this, also after their own restart. They compare its *incarnation*, the number that identifies a
 * data directory (links/incarnations.h).
 *
 * Method: a real directory. Each start reads the file of the previous start.
 */
#include "support/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/assert.h"
#include "links/incarnations.h"

static struct incarnations incarnations;
static char directory[] = "incarnations-XXXXXX";
static char path[64];

static int
create_directory(void **state)
{
    (void)state;
    if (mkdtemp(directory) == NULL) {
        return -1;
    }
    (void)snprintf(path, sizeof path, "%s/incarnations", directory);
    return 0;
}

static int
remove_directory(void **state)
{
    (void)state;
    (void)unlink(path);
    return rmdir(directory);
}

static void
recognises_other_directories(void **state)
{
    (void)state;
    for (uint64_t start = 0; start < 3; start++) {
        incarnations_open(&incarnations, directory);
        assert_int_equal(incarnations.count, start == 0 ? 0 : QO_MEMBERS_MAX);
        for (uint32_t id = 1; id <= QO_MEMBERS_MAX; id++) {
            assert_int_equal(incarnations_differ(&incarnations, id, start), start > 0);
            incarnations_add(&incarnations, id, UINT64_MAX - id);
            assert_true(incarnations_differ(&incarnations, id, start));
            assert_false(incarnations_differ(&incarnations, id, UINT64_MAX - id));
        }
    }
}

/* A flipped bit in the file, or a wrong file size, must be detected. */
static void
does_not_start_with_a_damaged_file(void **state)
{
    uint8_t file[256];
    (void)state;
    incarnations_open(&incarnations, directory);
    incarnations_add(&incarnations, 1, UINT64_MAX - 1);
    int fd = open(path, O_RDWR);
    ssize_t size = read(fd, file, sizeof file);
    assert_in_range(size, 9, sizeof file - 1);
    for (ssize_t place = 0; place <= size; place += 5) {
        uint8_t flipped = place == size ? 0 : (uint8_t)(file[place] ^ 0x10);
        /* If `place` is the end of the file, this makes the file longer. */
        assert_int_equal(pwrite(fd, &flipped, 1, place), 1);
        pid_t child = fork();
        if (child == 0) {
            incarnations_open(&incarnations, directory);
            _exit(0);
        }
        int status;
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(WIFEXITED(status));
        assert_int_equal(WEXITSTATUS(status), FATAL_CORRUPT);
        assert_int_equal(pwrite(fd, file, (size_t)size, 0), size);
        assert_int_equal(ftruncate(fd, size), 0);
    }
    assert_int_equal(close(fd), 0);
    incarnations_open(&incarnations, directory);
    assert_int_equal(incarnations.count, QO_MEMBERS_MAX);
}

/* The ids of removed members are never used again, so the file can drop them. This makes room for
 * new members. */
static void
drops_removed_members(void **state)
{
    const struct transport_member left[] = {{.id = 1}, {.id = 3}};
    (void)state;
    incarnations_open(&incarnations, directory);
    assert_int_equal(incarnations.count, QO_MEMBERS_MAX);
    incarnations_keep(&incarnations, left, 2);
    incarnations_add(&incarnations, 50, 500);
    incarnations_open(&incarnations, directory);
    assert_int_equal(incarnations.count, 3);
    assert_true(incarnations_differ(&incarnations, 50, 501));
    assert_false(incarnations_differ(&incarnations, 2, 12345));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(recognises_other_directories),
        cmocka_unit_test(does_not_start_with_a_damaged_file),
        cmocka_unit_test(drops_removed_members),
    };
    return cmocka_run_group_tests_name("consensus/links/incarnations", tests, create_directory,
                                       remove_directory);
}
