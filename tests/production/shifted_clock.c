/*
 * shifted_clock: a preloaded library that lets days pass. It adds the seconds in the file
 * QO_CLOCK_SHIFT to the wall clock, which keeps running. Thread: any.
 */
#define _GNU_SOURCE /* NOLINT: for pthread_cond_clockwait(). */
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { UPTIME_MAX_S = 1000000000 };

static const int64_t *shared_shift;

__attribute__((constructor)) static void
map_shift(void)
{
    const char *path = getenv("QO_CLOCK_SHIFT");
    int file = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    void *map = mmap(NULL, sizeof *shared_shift, PROT_READ, MAP_SHARED, file, 0);
    if (map == MAP_FAILED) {
        abort();
    }
    (void)close(file);
    shared_shift = map;
}

static int64_t
shift_s(void)
{
    return shared_shift == NULL ? 0 : __atomic_load_n(shared_shift, __ATOMIC_RELAXED);
}

int
clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    int result = (int)syscall(SYS_clock_gettime, clock_id, tp);
    if (result == 0 && clock_id == CLOCK_REALTIME) {
        tp->tv_sec += shift_s();
    }
    return result;
}

int
gettimeofday(struct timeval *restrict tv, void *restrict tz)
{
    int result = (int)syscall(SYS_gettimeofday, tv, tz);
    tv->tv_sec += shift_s();
    return result;
}

time_t
time(time_t *timer)
{
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (timer != NULL) {
        *timer = now.tv_sec;
    }
    return now.tv_sec;
}

/* RocksDB waits until a time of the wall clock, which the kernel would reach days later. A
 * condition does not reveal its clock, but the size of the time does. */
int
pthread_cond_timedwait(pthread_cond_t *restrict cond, pthread_mutex_t *restrict mutex,
                       const struct timespec *restrict abstime)
{
    if (abstime->tv_sec < UPTIME_MAX_S) {
        return pthread_cond_clockwait(cond, mutex, CLOCK_MONOTONIC, abstime);
    }
    struct timespec real = {abstime->tv_sec - shift_s(), abstime->tv_nsec};
    return pthread_cond_clockwait(cond, mutex, CLOCK_REALTIME, &real);
}
