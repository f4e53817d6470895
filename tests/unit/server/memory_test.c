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

struct host {
    uint64_t physical, cgroup_v1;
    const char *container, *service; /* The file memory.max of each group. NULL: it is missing. */
    uint64_t limit;                  /* The expected result. */
};

static const struct host *host;

FILE *__real_fopen(const char *path, const char *mode);
FILE *__wrap_fopen(const char *path, const char *mode);
uint64_t __wrap_uv_get_total_memory(void);
uint64_t __wrap_uv_get_constrained_memory(void);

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
    if (strcmp(path, "/proc/self/cgroup") == 0) {
        return file_with("1:name=systemd:/other\n0::/system.slice/quorderd.service\n");
    }
    if (strcmp(path, "/sys/fs/cgroup/memory.max") == 0) {
        return file_with(host->container);
    }
    if (strcmp(path, "/sys/fs/cgroup/system.slice/quorderd.service/memory.max") == 0) {
        return file_with(host->service);
    }
    return __real_fopen(path, mode);
}

uint64_t
__wrap_uv_get_total_memory(void)
{
    return host->physical;
}

uint64_t
__wrap_uv_get_constrained_memory(void)
{
    return host->cgroup_v1;
}

static void
the_lowest_limit_counts(void **state)
{
    static const struct host hosts[] = {
        {64 * GIB, 0, NULL, NULL, 64 * GIB},
        {64 * GIB, 0, "max\n", "max\n", 64 * GIB},
        {64 * GIB, 0, "8589934592\n", NULL, 8 * GIB},
        {64 * GIB, 0, "8589934592\n", "4294967296\n", 4 * GIB},
        {64 * GIB, 0, "4294967296\n", "8589934592\n", 4 * GIB},
        {64 * GIB, 16 * GIB, NULL, NULL, 16 * GIB},
        {4 * GIB, 16 * GIB, "8589934592\n", NULL, 4 * GIB},
        {1 * GIB, 0, NULL, NULL, 1 * GIB},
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
