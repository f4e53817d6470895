/* See temporary.h. Thread: main; wait_for_end() has its own. */
#include "process/temporary.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/limits.h"
#include "consensus/consensus.h"

static char directory[QO_PATH_MAX];
static int signals; /* A signalfd. */

static void
remove_directory(void)
{
    (void)tree_remove(directory);
}

/* The threads of the log and of RocksDB may create files at any moment, and treat a missing
 * directory as fatal. Replacing the program ends all of them before the first file is removed. */
static _Noreturn void
end_process(void)
{
    (void)execl("/bin/rm", "rm", "-rf", "--", directory, (char *)NULL);
    remove_directory(); /* A minimal container may have no `rm`. */
    _exit(0);
}

static void *
wait_for_end(void *unused)
{
    struct pollfd waits[] = {{.fd = signals, .events = POLLIN},
                             {.fd = STDIN_FILENO, .events = POLLIN}};
    char ignored[256];
    (void)unused;
    for (;;) {
        if (poll(waits, 2, -1) < 0) {
            continue;
        }
        ssize_t size = waits[0].revents != 0 ? 0 : read(STDIN_FILENO, ignored, sizeof ignored);
        if (size == 0 || (size < 0 && errno != EINTR && errno != EAGAIN)) {
            end_process();
        }
    }
}

/* All later threads, and `rm`, inherit the mask. So the signals reach only wait_for_end(). */
static void
redirect_signals(void)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP};
    sigset_t set;
    (void)sigemptyset(&set);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        struct sigaction before;
        if (sigaction(numbers[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN) {
            (void)sigaddset(&set, numbers[i]);
        }
    }
    (void)sigprocmask(SIG_BLOCK, &set, NULL);
    signals = signalfd(-1, &set, SFD_CLOEXEC);
    if (signals < 0) {
        qo_fatal(FATAL_CONFIG, "cannot wait for signals: %s", strerror(errno));
    }
}

/* Lets the kernel skip this process's syncs and report success. RocksDB has no option for that. If
 * the kernel has no seccomp, the node is only slower. */
static void
skip_syncs(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_sync_file_range, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO), /* With errno 0, the call returns 0. */
    };
    const struct sock_fprog program = {.len = sizeof rules / sizeof rules[0], .filter = rules};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL) == 0) {
        (void)prctl(PR_SET_SECCOMP, (unsigned long)SECCOMP_MODE_FILTER, &program);
    }
}

const char *
temporary_begin(void)
{
    const char *parent = getenv("TMPDIR");
    pthread_t thread;
    redirect_signals();
    (void)snprintf(directory, sizeof directory, "%s/quorder-XXXXXX",
                   parent == NULL || parent[0] == '\0' ? "/tmp" : parent);
    if (mkdtemp(directory) == NULL) {
        return NULL;
    }
    (void)atexit(remove_directory); /* For invalid settings. A running node never calls exit(). */
    consensus_skip_syncs();
    skip_syncs();
    int failed = pthread_create(&thread, NULL, wait_for_end, NULL);
    if (failed != 0) {
        errno = failed;
        return NULL;
    }
    (void)pthread_detach(thread);
    return directory;
}
