/*
 * wrong_clock: a preloaded library that sets the wall clock of a process QO_CLOCK_AHEAD_S seconds
 * ahead. If QO_CLOCK_FILE names a file, the number of seconds is read from the first four
 * characters of that file instead, such as "+004", or "+03h" and "+01y" for hours and years.
 * Overwriting them changes the clock while the process runs. Thread: any.
 */
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static time_t ahead_s;
static const _Atomic uint32_t *changing; /* The mapped characters of the file, or NULL. */

__attribute__((constructor)) static void
begin(void)
{
    const char *text = getenv("QO_CLOCK_AHEAD_S");
    const char *path = getenv("QO_CLOCK_FILE");
    ahead_s = text == NULL ? 0 : strtol(text, NULL, 10);
    if (path != NULL) {
        int fd = open(path, O_RDONLY | O_CLOEXEC);
        void *mapped = fd < 0 ? MAP_FAILED : mmap(NULL, 4, PROT_READ, MAP_SHARED, fd, 0);
        if (mapped == MAP_FAILED) {
            abort();
        }
        changing = mapped;
        close(fd);
    }
}

static time_t
seconds_ahead(void)
{
    char text[5] = "";
    if (changing == NULL) {
        return ahead_s;
    }
    uint32_t now = atomic_load(changing);
    memcpy(text, &now, sizeof now);
    return strtol(text, NULL, 10) * (text[3] == 'y' ? 365 * 86400 : text[3] == 'h' ? 3600 : 1);
}

int
clock_gettime(clockid_t clock, struct timespec *now)
{
    int failed = (int)syscall(SYS_clock_gettime, clock, now);
    now->tv_sec += failed == 0 && clock == CLOCK_REALTIME ? seconds_ahead() : 0;
    return failed;
}
