/* See nodes.h. Thread: main. */
#include "nodes.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { PATH_SIZE = 4096, FILE_SIZE = 2048 };

/* Reads a small file. Returns false if it is missing or empty. */
static bool
read_proc_file(const char *path, char out[FILE_SIZE])
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    size_t size = fread(out, 1, FILE_SIZE - 1, file);
    out[size] = '\0';
    fclose(file);
    return size > 0;
}

/* Returns the number at the beginning of a string, or -1. */
static int64_t
read_proc_number(const char *text, const char **end_out)
{
    char *end = NULL;
    long long value = strtoll(text, &end, 10);
    *end_out = end;
    return end == text ? -1 : value;
}

bool
nodes_parse(struct nodes *nodes_out, const char *pids)
{
    const char *at = pids;
    *nodes_out = (struct nodes){.count = 0};
    while (nodes_out->count < NODES_MAX) {
        int64_t pid = read_proc_number(at, &at);
        if (pid <= 0 || pid > INT32_MAX || (*at != ',' && *at != '\0')) {
            break;
        }
        nodes_out->pids[nodes_out->count++] = (int32_t)pid;
        if (*at++ == '\0') {
            return true;
        }
    }
    fprintf(stderr, "--pids must be a comma-separated list of at most %d process ids, not '%s'.\n",
            (int)NODES_MAX, pids);
    return false;
}

bool
nodes_read_directory(struct nodes *nodes_out, const char *directory)
{
    char path[PATH_SIZE];
    char text[FILE_SIZE];
    *nodes_out = (struct nodes){.count = 0};
    for (int node = 1; node <= NODES_MAX; node++) {
        const char *end = text;
        (void)snprintf(path, sizeof path, "%s/node-%d.pid", directory, node);
        int64_t pid = read_proc_file(path, text) ? read_proc_number(text, &end) : -1;
        if (pid > 0 && pid <= INT32_MAX) {
            nodes_out->pids[nodes_out->count++] = (int32_t)pid;
        }
    }
    if (nodes_out->count == 0) {
        fprintf(
            stderr,
            "--data: '%s' has no file node-N.pid; use the directory of cluster/local, or --pids.\n",
            directory);
    }
    return nodes_out->count > 0;
}

static int64_t
read_cpu_us(int32_t pid)
{
    clockid_t clock;
    struct timespec used;
    if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0) {
        return -1;
    }
    return (int64_t)used.tv_sec * 1000000 + used.tv_nsec / 1000;
}

enum stat_field { STAT_USER = 14, STAT_SYSTEM = 15 };

/* Returns a time from the contents of a file `stat` in /proc. The 2nd field is in parentheses and
 * can contain spaces, so counting starts after the last ')'. */
static int64_t
stat_time_us(const char *text, enum stat_field wanted)
{
    const char *at = strrchr(text, ')');
    for (int field = 3; at != NULL && field <= (int)wanted; field++) {
        at = strchr(at + 1, ' ');
    }
    long ticks = sysconf(_SC_CLK_TCK);
    int64_t value = at != NULL ? read_proc_number(at, &at) : -1;
    return value >= 0 && ticks > 0 ? value * 1000000 / ticks : -1;
}

static int64_t
read_system_us(int32_t pid)
{
    char path[64];
    char text[FILE_SIZE];
    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    return read_proc_file(path, text) ? stat_time_us(text, STAT_SYSTEM) : -1;
}

static int64_t
read_state_thread_us(int32_t pid)
{
    char path[PATH_SIZE];
    char text[FILE_SIZE];
    int64_t total = -1;
    (void)snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
    DIR *threads = opendir(path);
    if (threads == NULL) {
        return -1;
    }
    for (const struct dirent *thread; total < 0 && (thread = readdir(threads)) != NULL;) {
        (void)snprintf(path, sizeof path, "/proc/%d/task/%s/stat", (int)pid, thread->d_name);
        if (read_proc_file(path, text) && strstr(text, "(qo-state)") != NULL) {
            total = stat_time_us(text, STAT_USER) + stat_time_us(text, STAT_SYSTEM);
        }
    }
    closedir(threads);
    return total;
}

static int64_t
read_written_bytes(int32_t pid)
{
    static const char key[] = "\nwrite_bytes: ";
    char path[64];
    char text[FILE_SIZE];
    (void)snprintf(path, sizeof path, "/proc/%d/io", (int)pid);
    const char *at = read_proc_file(path, text) ? strstr(text, key) : NULL;
    return at != NULL ? read_proc_number(at + sizeof key - 1, &at) : -1;
}

struct nodes_usage
nodes_usage(const struct nodes *nodes)
{
    struct nodes_usage usage;
    memset(&usage, 0, sizeof usage);
    for (uint32_t i = 0; i < nodes->count; i++) {
        usage.cpu_us[i] = read_cpu_us(nodes->pids[i]);
        usage.system_us[i] = read_system_us(nodes->pids[i]);
        usage.state_us[i] = read_state_thread_us(nodes->pids[i]);
        usage.written_bytes[i] = read_written_bytes(nodes->pids[i]);
    }
    return usage;
}

static int64_t
counters_difference(int64_t before, int64_t after)
{
    return before < 0 || after < before ? -1 : after - before;
}

struct nodes_usage
nodes_usage_between(const struct nodes_usage *before, const struct nodes_usage *after)
{
    struct nodes_usage usage;
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        usage.cpu_us[i] = counters_difference(before->cpu_us[i], after->cpu_us[i]);
        usage.system_us[i] = counters_difference(before->system_us[i], after->system_us[i]);
        usage.state_us[i] = counters_difference(before->state_us[i], after->state_us[i]);
        usage.written_bytes[i] =
            counters_difference(before->written_bytes[i], after->written_bytes[i]);
    }
    return usage;
}
