/*
 * Goal: a secret is the content of its file without one newline. A file that is unsuitable, or that
 * others may read, is rejected with a message that does not contain the secret.
 * Method: files of every kind, and of sizes around the limits.
 */
#include "support/test.h"

#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "process/secret.h"
#include "support/folder.h"

static char directory[] = "/tmp/quorder-secret-XXXXXX";
static char path[64];

/* Writes `size` bytes 's'. If `newline`, the last byte is a newline instead. */
static void
write_secret(size_t size, bool newline, mode_t mode)
{
    char data[QO_SECRET_BYTES_MAX + 8];
    assert_true(size <= sizeof data);
    memset(data, 's', sizeof data);
    if (newline) {
        data[size - 1] = '\n';
    }
    (void)unlink(path);
    int file = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    assert_true(file >= 0);
    assert_int_equal(write(file, data, size), (ssize_t)size);
    assert_int_equal(fchmod(file, mode), 0);
    assert_int_equal(close(file), 0);
}

static void
assert_rejected(const char *name, const char *sentence)
{
    struct secret secret = {.size = 0};
    char why[SECRET_WHY_MAX] = "";
    if (secret_read(path, &secret, why) || strstr(why, sentence) == NULL ||
        strstr(why, path) == NULL || strstr(why, "ssss") != NULL || secret.size != 0) {
        fail_msg("%s: %s", name, why);
    }
}

static void
accepts_sizes_within_the_limits(void **state)
{
    static const struct {
        size_t size;
        bool newline;
        size_t want; /* The size of the secret, or 0 if the file is rejected. */
    } cases[] = {
        {0, false, 0},      {1, true, 0},     {15, false, 0},     {16, true, 0},
        {16, false, 16},    {17, true, 16},   {1023, true, 1022}, {1024, false, 1024},
        {1025, true, 1024}, {1025, false, 0}, {1026, true, 0},    {1032, true, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct secret secret = {.size = 0};
        char why[SECRET_WHY_MAX] = "", name[32];
        write_secret(cases[i].size, cases[i].newline, 0600);
        (void)snprintf(name, sizeof name, "%zu bytes", cases[i].size);
        if (cases[i].want == 0) {
            assert_rejected(name, cases[i].size < 100 ? "too short" : "too long");
            continue;
        }
        if (!secret_read(path, &secret, why) || secret_bytes(&secret).size != cases[i].want) {
            fail_msg("%s: %u bytes; %s", name, secret.size, why);
        }
        for (uint32_t at = 0; at < secret.size; at++) {
            assert_int_equal(secret.data[at], 's');
        }
    }
}

static void
removes_one_newline_only(void **state)
{
    struct secret secret;
    char why[SECRET_WHY_MAX];
    (void)state;
    write_secret(20, true, 0600);
    int file = open(path, O_WRONLY | O_APPEND);
    assert_int_equal(write(file, "\n", 1), 1);
    assert_int_equal(close(file), 0);
    assert_true(secret_read(path, &secret, why));
    assert_int_equal(secret.size, 20);
    assert_int_equal(secret.data[19], '\n');
}

static void
rejects_a_file_that_others_can_use(void **state)
{
    static const mode_t modes[] = {0640, 0620, 0610, 0604, 0602, 0601, 0644, 0666, 0660};
    char sentence[64];
    (void)state;
    for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
        write_secret(32, true, modes[i]);
        (void)snprintf(sentence, sizeof sentence, "other than its owner (mode %04o)",
                       (unsigned)modes[i]);
        assert_rejected(sentence, sentence);
    }
    write_secret(32, true, 0400);
    struct secret secret;
    char why[SECRET_WHY_MAX];
    assert_true(secret_read(path, &secret, why));
}

enum { NODE = 7401, OTHER = 7402 };

/* Returns whether a process of user and group NODE accepts the file. */
static bool
is_accepted(void)
{
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        struct secret secret;
        char why[SECRET_WHY_MAX];
        const gid_t groups[] = {NODE, NODE + 10};
        bool is_node = setgroups(2, groups) == 0 && setgid(NODE) == 0 && setuid(NODE) == 0;
        _exit(!is_node ? 2 : secret_read(path, &secret, why) ? 0 : 1);
    }
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) != 2);
    return WEXITSTATUS(status) == 0;
}

/* Returns whether a process of user and group NODE accepts a file of root with this group and
 * mode. */
static bool
is_accepted_by_node(gid_t group, mode_t mode)
{
    write_secret(32, true, mode);
    assert_int_equal(chown(path, 0, group), 0);
    return is_accepted();
}

/* An access control list lets the user NODE read the file, as with systemd's LoadCredential=. */
static void
accepts_a_file_of_root_with_an_acl_for_the_node(void **state)
{
    /* The version of the format, then an entry for each of the owner, NODE, the group, the mask and
     * all others. An entry is tag:le16 permissions:le16 id:le32. */
    static const uint8_t list[] = {2,  0, 0, 0,                                   /* */
                                   1,  0, 4, 0, 255,         255,       255, 255, /* */
                                   2,  0, 4, 0, NODE & 0xff, NODE >> 8, 0,   0,   /* */
                                   4,  0, 0, 0, 255,         255,       255, 255, /* */
                                   16, 0, 4, 0, 255,         255,       255, 255, /* */
                                   32, 0, 0, 0, 255,         255,       255, 255};
    (void)state;
    write_secret(32, true, 0400);
    if (geteuid() != 0 || setxattr(path, "system.posix_acl_access", list, sizeof list, 0) != 0) {
        skip(); /* Only root can do this, and not on every file system. */
    }
    struct stat found;
    assert_int_equal(stat(path, &found), 0);
    assert_int_equal(found.st_mode & 07777, 0440);
    assert_int_equal(chmod(directory, 0711), 0);
    assert_true(is_accepted());
    assert_int_equal(chmod(directory, 0700), 0);
}

static void
accepts_a_file_of_root_that_a_group_of_the_node_can_read(void **state)
{
    (void)state;
    if (geteuid() != 0) {
        skip(); /* Only root can change users. */
    }
    assert_int_equal(chmod(directory, 0711), 0);
    assert_true(is_accepted_by_node(NODE, 0440));
    assert_true(is_accepted_by_node(NODE, 0640));
    assert_true(is_accepted_by_node(NODE + 10, 0440));
    assert_false(is_accepted_by_node(NODE, 0460));
    assert_false(is_accepted_by_node(NODE, 0444));
    assert_false(is_accepted_by_node(OTHER, 0444));
    assert_int_equal(chmod(directory, 0700), 0);
}

static void
rejects_everything_but_regular_files(void **state)
{
    (void)state;
    (void)unlink(path);
    assert_rejected("absent", "No such file");
    assert_int_equal(mkdir(path, 0700), 0);
    assert_rejected("a directory", "is not a regular file");
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_rejected("a pipe, which would keep the reader waiting", "is not a regular file");
    assert_int_equal(unlink(path), 0);
}

static void
has_no_bytes_without_a_secret(void **state)
{
    const struct secret none = {.size = 0};
    (void)state;
    assert_null(secret_bytes(&none).data);
}

static int
make_directory(void **state)
{
    (void)state;
    folder_make(directory);
    (void)snprintf(path, sizeof path, "%s/secret", directory);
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
        cmocka_unit_test(accepts_sizes_within_the_limits),
        cmocka_unit_test(removes_one_newline_only),
        cmocka_unit_test(rejects_a_file_that_others_can_use),
        cmocka_unit_test(accepts_a_file_of_root_that_a_group_of_the_node_can_read),
        cmocka_unit_test(accepts_a_file_of_root_with_an_acl_for_the_node),
        cmocka_unit_test(rejects_everything_but_regular_files),
        cmocka_unit_test(has_no_bytes_without_a_secret),
    };
    return cmocka_run_group_tests_name("server/secret", tests, make_directory, remove_directory);
}
