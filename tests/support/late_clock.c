/*
 * late_clock: a preloaded library that sets clock_monotonic_us() a minute ahead, once the file
 * QO_MINUTE_FILE exists. Thread: any.
 */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { MINUTE_S = 60 };

int
clock_gettime(clockid_t clock, struct timespec *now) /* NOLINT: glibc has reserved names. */
{
    const char *path = getenv("QO_MINUTE_FILE");
    int failed = (int)syscall(SYS_clock_gettime, clock, now);
    if (failed == 0 && clock == CLOCK_BOOTTIME && path != NULL && access(path, F_OK) == 0) {
        now->tv_sec += MINUTE_S;
    }
    return failed;
}
