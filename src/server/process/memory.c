/* See memory.h. Thread: main. */
#include "memory.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "common/limits.h"

/* A limit in a control group: the number that follows `key` at the start of a line of `file`. */
struct limit_source {
    const char *controller; /* As in /proc/self/cgroup: empty for cgroup v2. */
    const char *file, *key;
};

static const struct limit_source sources[] = {
    {"", "memory.max", ""},
    {"", "memory.high", ""}, /* Above it, the kernel throttles the process. */
    {"memory", "memory.limit_in_bytes", ""},
    /* Includes the parents that a container cannot see. */
    {"memory", "memory.stat", "hierarchical_memory_limit "},
};

/* Lowers `*limit` to the limit of one group. A missing file and "max" mean no limit. */
static void
apply_limit(const struct limit_source *source, const char *group, uint64_t *limit)
{
    char line[128], path[2 * QO_PATH_MAX];
    size_t key_size = strlen(source->key);
    (void)snprintf(path, sizeof path, "/sys/fs/cgroup%s%s%s/%s",
                   source->controller[0] != '\0' ? "/" : "", source->controller, group,
                   source->file);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, source->key, key_size) == 0) {
            uint64_t value = strtoull(line + key_size, NULL, 10);
            *limit = value > 0 && value < *limit ? value : *limit;
        }
    }
    (void)fclose(file);
}

/* Writes the path of this process's group, or an empty string if it is unknown. */
static void
find_group(const char *controller, char group_out[QO_PATH_MAX])
{
    char line[QO_PATH_MAX];
    group_out[0] = '\0';
    FILE *file = fopen("/proc/self/cgroup", "re");
    if (file == NULL) {
        return;
    }
    while (fgets(line, sizeof line, file) != NULL) { /* ID:CONTROLLERS:PATH */
        char *rest = line;
        (void)strsep(&rest, ":");
        char *names = strsep(&rest, ":");
        while (rest != NULL && names != NULL) {
            if (strcmp(strsep(&names, ","), controller) == 0) {
                (void)snprintf(group_out, QO_PATH_MAX, "%.*s", (int)strcspn(rest, "\n"), rest);
            }
        }
    }
    (void)fclose(file);
}

uint64_t
memory_limit(void)
{
    uint64_t limit = uv_get_total_memory();
    for (size_t i = 0; i < sizeof sources / sizeof sources[0]; i++) {
        char group[QO_PATH_MAX];
        find_group(sources[i].controller, group);
        apply_limit(&sources[i], group, &limit);
        /* The root counts too: inside a container, it is the container's group. */
        for (char *slash = strrchr(group, '/'); slash != NULL; slash = strrchr(group, '/')) {
            *slash = '\0';
            apply_limit(&sources[i], group, &limit);
        }
    }
    return limit;
}

/* These settings have no effect on the allocators of sanitizers. */
void
memory_configure_allocator(void)
{
    enum { MAPPED_BYTES_MIN = 256 * 1024, TRIMMED_BYTES_MIN = 32 * 1024 * 1024 };
    /* Threads cannot use the free memory of other arenas. The loop fills the caches while entries
     * are small, and the state thread while they are large, so each arena could hold all caches. */
    (void)mallopt(M_ARENA_MAX, 1);
    /* Long-lived cache items split the gaps that log entries and memtables leave in the heap, which
     * would then grow for each new large block. By default, glibc raises this threshold to 32 MiB.
     */
    (void)mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES_MIN);
    /* That setting also fixes this one, at only 128 KiB. */
    (void)mallopt(M_TRIM_THRESHOLD, TRIMMED_BYTES_MIN);
}
