/*
 * jumping_clock: a preloaded library that shifts the wall clock and the host's uptime, which both
 * keep running. The file QO_CLOCK_SHIFTS holds the two shifts in seconds, as 64-bit integers. A
 * test changes them while the process runs. Thread: any.
 */
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const struct shifts {
    _Atomic int64_t wall_s, uptime_s;
} * shifts;

__attribute__((constructor)) static void
map_shifts(void)
{
    const char *path = getenv("QO_CLOCK_SHIFTS");
    int file = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    void *map = mmap(NULL, sizeof *shifts, PROT_READ, MAP_SHARED, file, 0);
    if (map == MAP_FAILED) {
        abort();
    }
    (void)close(file);
    shifts = map;
}

int
clock_gettime(clockid_t clock, struct timespec *now) /* NOLINT: glibc has reserved names. */
{
    int failed = (int)syscall(SYS_clock_gettime, clock, now);
    if (failed == 0 && shifts != NULL) {
        now->tv_sec += clock == CLOCK_REALTIME ? atomic_load(&shifts->wall_s) : 0;
        now->tv_sec += clock == CLOCK_BOOTTIME ? atomic_load(&shifts->uptime_s) : 0;
    }
    return failed;
}

/* OpenSSL checks certificates with this clock. */
time_t
time(time_t *now_out) /* NOLINT: glibc has reserved names. */
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (now_out != NULL) {
        *now_out = now.tv_sec;
    }
    return now.tv_sec;
}
