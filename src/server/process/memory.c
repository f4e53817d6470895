/* See memory.h. Thread: main. */
#include "memory.h"

#include <errno.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "common/limits.h"

/* Reads the memory limit from a cgroup v2 file, which contains a number or "max". Returns
 * UINT64_MAX if there is no limit. */
static uint64_t
read_limit(const char *path)
{
    char line[32];
    uint64_t limit = UINT64_MAX;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return limit;
    }
    if (fgets(line, sizeof line, file) != NULL && line[0] >= '0' && line[0] <= '9') {
        errno = 0;
        unsigned long long value = strtoull(line, NULL, 10);
        limit = errno == 0 && value > 0 ? value : UINT64_MAX;
    }
    (void)fclose(file);
    return limit;
}

/* Returns the limit of this process's control group. Inside a container, this group appears as the
 * root of the tree of groups. */
static uint64_t
group_limit(void)
{
    char line[QO_PATH_MAX], path[2 * QO_PATH_MAX];
    uint64_t limit = read_limit("/sys/fs/cgroup/memory.max");
    FILE *file = fopen("/proc/self/cgroup", "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (strncmp(line, "0::/", 4) == 0) {
            (void)snprintf(path, sizeof path, "/sys/fs/cgroup%s/memory.max", line + 3);
            uint64_t own = read_limit(path);
            limit = own < limit ? own : limit;
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    return limit;
}

uint64_t
memory_limit(void)
{
    uint64_t physical = uv_get_total_memory(), group = group_limit();
    uint64_t constrained = uv_get_constrained_memory(); /* The limit under cgroup v1. */
    uint64_t limit = physical < group ? physical : group;
    return constrained > 0 && constrained < limit ? constrained : limit;
}

/* By default, glibc gives nearly every thread its own malloc arena, whose free memory other threads
 * cannot use. Caches and memtables are filled by one thread and freed by another. With one arena
 * per thread, the process would keep growing as orders pass through the caches, although the number
 * of allocated bytes stays the same. */
void
memory_share_arenas(void)
{
    enum { ARENAS = 2 };
    (void)mallopt(M_ARENA_MAX, ARENAS); /* Has no effect on the allocators of sanitizers. */
}
