/*
 * Goal: a node finds out how much memory the process may use.
 * Method: a table of hosts with known sizes. The linker's --wrap replaces the answers of libuv and
 *     the files of the control groups.
 */
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#include "process/memory.h"

#define GIB (UINT64_C(1) << 30)

#define V2 "1:name=systemd:/other\n0::/shop.slice/node\n"
#define V1 "5:cpu:/other\n4:blkio,memory:/shop.slice/node\n0::/\n"

/* A host with 64 GiB. */
struct host {
    const char *groups;      /* /proc/self/cgroup, or NULL if it is missing. */
    const char *files[2][2]; /* Paths below /sys/fs/cgroup/, with their contents. */
    uint64_t limit;          /* The expected result. */
};

static const struct host *host;

FILE *__real_fopen(const char *path, const char *mode);
FILE *__wrap_fopen(const char *path, const char *mode);
uint64_t __wrap_uv_get_total_memory(void);

static FILE *
file_with(const char *content)
{
    FILE *file = content == NULL ? NULL : fmemopen(NULL, 256, "w+");
    if (file != NULL) {
        assert_true(fputs(content, file) >= 0);
        rewind(file);
    }
    return file;
}

FILE *
__wrap_fopen(const char *path, const char *mode)
{
    static const char root[] = "/sys/fs/cgroup/";
    if (strcmp(path, "/proc/self/cgroup") == 0) {
        return file_with(host->groups);
    }
    if (strncmp(path, root, strlen(root)) != 0) {
        return __real_fopen(path, mode);
    }
    for (size_t i = 0; i < 2 && host->files[i][0] != NULL; i++) {
        if (strcmp(path + strlen(root), host->files[i][0]) == 0) {
            return file_with(host->files[i][1]);
        }
    }
    return NULL;
}

uint64_t
__wrap_uv_get_total_memory(void)
{
    return 64 * GIB;
}

static void
the_lowest_limit_counts(void **state)
{
    static const struct host hosts[] = {
        {V2, {{NULL}}, 64 * GIB},
        {V2, {{"memory.max", "max\n"}, {"shop.slice/node/memory.high", "max\n"}}, 64 * GIB},
        {NULL, {{"memory.max", "8589934592\n"}}, 8 * GIB},
        {"0::/\n", {{"memory.high", "8\n"}}, 8},
        {V2, {{"memory.max", "8\n"}, {"shop.slice/node/memory.max", "4\n"}}, 4},
        {V2, {{"memory.max", "4\n"}, {"shop.slice/node/memory.max", "8\n"}}, 4},
        {V2, {{"shop.slice/memory.max", "4\n"}, {"other/memory.max", "2\n"}}, 4},
        {V2, {{"shop.slice/memory.high", "4\n"}, {"shop.slice/node/memory.max", "8\n"}}, 4},
        {V2, {{"shop.slice/node/memory.high", "4\n"}}, 4},
        {V1, {{"memory/memory.limit_in_bytes", "9223372036854771712\n"}}, 64 * GIB},
        {V1, {{"memory/memory.limit_in_bytes", "4\n"}}, 4},
        {V1, {{"memory/shop.slice/memory.limit_in_bytes", "4\n"}}, 4},
        {V1, {{"memory/other/memory.limit_in_bytes", "4\n"}}, 64 * GIB},
        {V1, {{"memory/memory.stat", "cache 1\nhierarchical_memory_limit 4\n"}}, 4},
    };
    (void)state;
    for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
        host = &hosts[i];
        assert_int_equal(memory_limit(), host->limit);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_lowest_limit_counts),
    };
    return cmocka_run_group_tests_name("server/memory", tests, NULL, NULL);
}
