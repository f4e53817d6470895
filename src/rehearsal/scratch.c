/* See scratch.h. Thread: one at a time. */
#include "scratch.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/directory.h"

/* A child process, the sweeper, removes the temporary directories. The parent sends their paths
 * over this socket. When the parent ends, even by a crash, the socket is closed, and the sweeper
 * starts to remove them. */
static int to_sweeper = -1;
static pid_t sweeper;

/* Runs in the sweeper process. Collects paths until the parent process has ended, then removes the
 * directories. */
static _Noreturn void
run_sweeper(int from_maker)
{
    struct buf paths = {0};
    struct scratch scratch;
    sigset_t signals;
    /* Signals that end the parent, such as Ctrl-C, must not end the sweeper. The standard streams
     * are closed, because a program that reads the output of the parent would otherwise wait until
     * the sweeper ends too. */
    (void)setsid();
    (void)sigfillset(&signals);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    for (int stream = 0; stream <= STDERR_FILENO; stream++) {
        (void)close(stream);
    }
    ssize_t size;
    while ((size = recv(from_maker, scratch.path, sizeof scratch.path, 0)) > 0) {
        buf_append(&paths, scratch.path, (size_t)size);
    }
    for (size_t at = 0; at < paths.size;) {
        char *path = (char *)paths.data + at;
        at += strlen(path) + 1;
        (void)tree_remove(path);
    }
    _exit(0);
}

/* Waits for the sweeper, so that the directories are gone when this process has ended normally. */
static void
end_sweeper(void)
{
    (void)close(to_sweeper);
    (void)waitpid(sweeper, NULL, 0);
}

static bool
start_sweeper(void)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    sweeper = fork();
    if (sweeper == 0) {
        (void)close(ends[0]);
        run_sweeper(ends[1]);
    }
    int error = errno;
    (void)close(ends[1]);
    if (sweeper < 0) {
        (void)close(ends[0]);
        errno = error;
        return false;
    }
    to_sweeper = ends[0];
    (void)atexit(end_sweeper);
    return true;
}

/* Prefers a directory in memory: creating a store syncs files, which takes ten times as long on a
 * disk. */
static const char *
base_directory(void)
{
    static const char in_memory[] = "/dev/shm";
    const char *chosen = getenv("TMPDIR");
    if (chosen != NULL && chosen[0] != '\0') {
        return chosen;
    }
    return access(in_memory, W_OK | X_OK) == 0 ? in_memory : "/tmp";
}

bool
scratch_make(struct scratch *scratch_out)
{
    int length = snprintf(scratch_out->path, sizeof scratch_out->path, "%s/quorder-XXXXXX",
                          base_directory());
    if (length < 0 || (size_t)length >= sizeof scratch_out->path) {
        errno = ENAMETOOLONG;
        return false;
    }
    if ((to_sweeper < 0 && !start_sweeper()) || mkdtemp(scratch_out->path) == NULL) {
        return false;
    }
    if (send(to_sweeper, scratch_out->path, (size_t)length + 1, MSG_NOSIGNAL) < 0) {
        int error = errno;
        scratch_remove(scratch_out);
        errno = error;
        return false;
    }
    return true;
}

void
scratch_remove(const struct scratch *scratch)
{
    (void)tree_remove(scratch->path);
}
