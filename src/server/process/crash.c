/* See crash.h. Thread: loop; on_fault() runs on the thread that has failed. */
#include "crash.h"

#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/limits.h"
#include "common/log.h"

enum { FAULTS = 4, LOGGING_S_MAX = 2 };

static const char file_name[] = "executing";
static const int faults[FAULTS] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL};
static struct sigaction former_actions[FAULTS]; /* The defaults, or those of a sanitizer. */
static struct log_position *mapped;             /* NULL if the file cannot be used. */

/* A write to the mapping raises SIGBUS if the disk is full or has become read-only. The node then
 * continues with ordinary memory in its place. Returns false for any other address. */
static bool
detach_file(const void *address)
{
    return mapped != NULL && (uintptr_t)address - (uintptr_t)mapped < sizeof *mapped &&
           mmap(mapped, sizeof *mapped, PROT_READ | PROT_WRITE,
                MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) != MAP_FAILED;
}

static void
on_fault(int number, siginfo_t *info, void *context)
{
    (void)context;
    bool was_sent = info->si_code <= 0; /* By kill(), and not by an instruction. */
    if (number == SIGBUS && !was_sent && detach_file(info->si_addr)) {
        return;
    }
    for (size_t i = 0; i < FAULTS; i++) {
        (void)sigaction(faults[i], &former_actions[i], NULL);
    }
    /* log_line() takes locks. If this thread holds one already, SIGALRM ends the process. */
    (void)alarm(LOGGING_S_MAX);
    struct log_position position = assert_position();
    log_line(LOG_ERROR, "crashed", "signal=%d log_index=%llu command=%u", number, position.index,
             position.command);
    (void)alarm(0);
    if (was_sent) { /* Otherwise the instruction fails again, and the core file shows it. */
        (void)raise(number);
    }
}

/* Ignores errors: the node can run without the file. */
static void
map_file(const char *directory)
{
    static const struct log_position nowhere;
    struct log_position last;
    char path[QO_PATH_MAX + 16];
    (void)snprintf(path, sizeof path, "%s/%s", directory, file_name);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return;
    }
    if (read(fd, &last, sizeof last) == (ssize_t)sizeof last && last.index != 0) {
        log_line(LOG_WARN, "entry_interrupted",
                 "log_index=%llu command=%u text=\"the previous process crashed or was killed "
                 "during this entry. "
                 "If every start names the same one, see docs/operate/runbooks/fatal-entry.md\"",
                 last.index, last.command);
    }
    if (pwrite(fd, &nowhere, sizeof nowhere, 0) == (ssize_t)sizeof nowhere) {
        void *memory = mmap(NULL, sizeof *mapped, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        mapped = memory != MAP_FAILED ? memory : NULL;
    }
    (void)close(fd);
}

void
crash_open(const char *directory)
{
    struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    (void)sigemptyset(&action.sa_mask);
    map_file(directory);
    for (size_t i = 0; i < FAULTS; i++) {
        (void)sigaction(faults[i], &action, &former_actions[i]);
    }
}

void
crash_forget(const char *directory)
{
    char path[QO_PATH_MAX + 16];
    (void)snprintf(path, sizeof path, "%s/%s", directory, file_name);
    (void)unlink(path);
}

void
crash_record_thread(void)
{
    assert_mirror_position(mapped);
}
