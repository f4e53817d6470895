/*
 * simulated_clock: a preloaded library that replaces the wall clock of a process with a value from
 * a file. The environment variable QO_CLOCK names the file, which holds the time in microseconds
 * since the Unix epoch. A test sets the clocks of all nodes by changing the file. Thread: any.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { SECOND_US = 1000000 };

static const int64_t *clock_us;

__attribute__((constructor)) static void
begin(void)
{
    const char *path = getenv("QO_CLOCK");
    int file = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    void *map = mmap(NULL, sizeof *clock_us, PROT_READ, MAP_SHARED, file, 0);
    if (map == MAP_FAILED) {
        /* Without the file, the process would use the real clock, and the test would wait for real
         * time to pass. */
        abort();
    }
    (void)close(file);
    clock_us = map;
}

int
clock_gettime(clockid_t clock, struct timespec *now)
{
    if (clock != CLOCK_REALTIME || clock_us == NULL) {
        return (int)syscall(SYS_clock_gettime, clock, now);
    }
    int64_t us = __atomic_load_n(clock_us, __ATOMIC_RELAXED);
    *now = (struct timespec){us / SECOND_US, us % SECOND_US * 1000};
    return 0;
}
