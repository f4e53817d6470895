/* See drill_scratch.h. Thread: main. */
#include "backup/drill_scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/directory.h"

#define MARKER "created-by-quorderctl-backup-drill"
#define MESSAGES "messages"

enum { WATCH_MS = 20, STOP_MS = 10000 };

extern char **environ;

/* -- Files ------------------------------------------------------------------------------------- */

void
drill_scratch_path(const struct drill_scratch *scratch, const char *name, char out[SERIES_PATH_MAX])
{
    (void)snprintf(out, SERIES_PATH_MAX, "%s/%s", scratch->path, name);
}

void
drill_scratch_remove(const struct drill_scratch *scratch, const char *name)
{
    char path[SERIES_PATH_MAX];
    drill_scratch_path(scratch, name, path);
    (void)tree_remove(path);
}

/* Calls `each`, if it is not NULL, for every name but the marker. Returns whether there is none. */
static bool
visit_contents(const struct drill_scratch *scratch,
               void (*each)(const struct drill_scratch *scratch, const char *name))
{
    int error = 0;
    bool is_empty = true;
    DIR *listing = opendir(scratch->path);
    if (listing == NULL) {
        return false;
    }
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        if (strcmp(name, MARKER) != 0) {
            is_empty = false;
            if (each != NULL) {
                each(scratch, name);
            }
        }
    }
    (void)closedir(listing);
    return is_empty && error == 0;
}

/* Returns whether the path still names the locked directory. */
static bool
is_in_place(const struct drill_scratch *scratch)
{
    struct stat held, named;
    return fstat(scratch->lock_fd, &held) == 0 && lstat(scratch->path, &named) == 0 &&
           held.st_dev == named.st_dev && held.st_ino == named.st_ino;
}

static bool
clear_directory(const struct drill_scratch *scratch)
{
    return is_in_place(scratch) &&
           (visit_contents(scratch, drill_scratch_remove) || visit_contents(scratch, NULL));
}

/* The marker goes last, so that the next drill can finish an interrupted removal. */
static bool
remove_directory(const struct drill_scratch *scratch)
{
    return clear_directory(scratch) && unlinkat(scratch->lock_fd, MARKER, 0) == 0 &&
           rmdir(scratch->path) == 0;
}

uint64_t
drill_scratch_free_bytes(const struct drill_scratch *scratch)
{
    struct statvfs disk;
    return fstatvfs(scratch->lock_fd, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize : 0;
}

static bool
is_from_a_drill(const struct drill_scratch *scratch)
{
    struct stat found;
    return fstat(scratch->lock_fd, &found) == 0 && found.st_uid == geteuid() &&
           (found.st_mode & 077) == 0 &&
           (faccessat(scratch->lock_fd, MARKER, F_OK, 0) == 0 || visit_contents(scratch, NULL));
}

static bool
write_marker(const struct drill_scratch *scratch)
{
    int fd = openat(scratch->lock_fd, MARKER, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    return fd >= 0 && close(fd) == 0 && fsync(scratch->lock_fd) == 0;
}

/* Creates and locks the directory, or takes over that of a drill that has crashed. */
static bool
claim_directory(struct drill_scratch *scratch, char *why_out)
{
    const char *path = scratch->path;
    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "cannot create %.400s: %s", path, strerror(errno));
        return false;
    }
    scratch->lock_fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (scratch->lock_fd >= 0 &&
        (flock(scratch->lock_fd, LOCK_EX | LOCK_NB) != 0 || !is_in_place(scratch))) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "another drill is using %.400s", path);
    } else if (scratch->lock_fd < 0 || !is_from_a_drill(scratch)) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.400s exists, but is not from a drill of this user; move it away", path);
    } else if (!write_marker(scratch) || !clear_directory(scratch)) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "cannot prepare %.400s: %s", path,
                       strerror(errno));
    } else {
        return true;
    }
    if (scratch->lock_fd >= 0) {
        (void)close(scratch->lock_fd);
    }
    return false;
}

/* -- The sweeper ------------------------------------------------------------------------------- */

/* Nothing is ever written to these sockets. */
static bool
await_close(int fd, int timeout_ms)
{
    struct pollfd socket = {.fd = fd, .events = POLLIN};
    int count;
    while ((count = poll(&socket, 1, timeout_ms)) < 0 && errno == EINTR) {
    }
    return count > 0;
}

/* Runs with all signals blocked. */
static _Noreturn void
sweep_after_drill(const struct drill_scratch *scratch, int drill_fd, int programs_fd)
{
    (void)prctl(PR_SET_NAME, "drill-sweeper"); /* Survives `killall -9 quorderctl`. */
    if (setpgid(0, 0) != 0) {
        _exit(EXIT_FAILURE);
    }
    (void)await_close(drill_fd, -1);
    (void)kill(0, SIGTERM);
    (void)kill(0, SIGCONT);
    bool have_exited = await_close(programs_fd, STOP_MS);
    bool is_removed = remove_directory(scratch);
    if (!have_exited) {
        (void)kill(0, SIGKILL);
    }
    _exit(is_removed ? EXIT_SUCCESS : EXIT_FAILURE);
}

static bool
start_sweeper(struct drill_scratch *scratch)
{
    int drill[2], programs[2];
    sigset_t all, previous;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, drill) != 0 ||
        socketpair(AF_UNIX, SOCK_STREAM, 0, programs) != 0) {
        return false;
    }
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_BLOCK, &all, &previous);
    pid_t sweeper = fork();
    if (sweeper == 0) {
        (void)close(drill[0]);
        (void)close(programs[0]);
        sweep_after_drill(scratch, drill[1], programs[1]);
    }
    (void)sigprocmask(SIG_SETMASK, &previous, NULL);
    if (sweeper < 0) {
        return false;
    }
    (void)setpgid(sweeper, sweeper); /* A program may start before the sweeper has run. */
    (void)close(drill[1]);
    (void)close(programs[1]);
    scratch->sweeper = sweeper;
    scratch->drill_fd = drill[0];
    scratch->programs_fd = programs[0];
    return true;
}

static atomic_int received_signal;

static void
note_signal(int number)
{
    received_signal = number;
}

int
drill_signal(void)
{
    return received_signal;
}

/* A second signal ends the process at once, even while it reads a large file. */
static void
catch_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    const struct sigaction action = {.sa_handler = note_signal,
                                     .sa_flags = (int)(SA_RESETHAND | SA_RESTART)};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        struct sigaction previous;
        if (sigaction(numbers[i], NULL, &previous) == 0 && previous.sa_handler != SIG_IGN) {
            (void)sigaction(numbers[i], &action, NULL);
        }
    }
}

bool
drill_scratch_open(struct drill_scratch *scratch, const char *parent, char *why_out)
{
    *scratch = (struct drill_scratch){0};
    int size = snprintf(scratch->path, sizeof scratch->path, "%s/" DRILL_SCRATCH_NAME, parent);
    if (size < 0 || (size_t)size >= sizeof scratch->path) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "the path of DIR is too long");
        return false;
    }
    (void)umask(077);
    catch_signals();
    if (!claim_directory(scratch, why_out)) {
        return false;
    }
    if (!start_sweeper(scratch)) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "cannot start a process: %s", strerror(errno));
        (void)remove_directory(scratch);
        (void)close(scratch->lock_fd);
        return false;
    }
    return true;
}

bool
drill_scratch_close(struct drill_scratch *scratch)
{
    if (scratch->sweeper == 0) {
        return true;
    }
    int status;
    (void)close(scratch->programs_fd);
    (void)close(scratch->drill_fd);
    bool is_removed = (waitpid(scratch->sweeper, &status, 0) == scratch->sweeper && status == 0) ||
                      !is_in_place(scratch) || remove_directory(scratch);
    (void)close(scratch->lock_fd);
    scratch->sweeper = 0;
    return is_removed;
}

/* -- Programs ---------------------------------------------------------------------------------- */

/* Returns 0 or an errno. */
static int
spawn_in_group(const struct drill_scratch *scratch, const char *program, const char *const *words,
               pid_t *pid_out)
{
    char output[SERIES_PATH_MAX], messages[SERIES_PATH_MAX], *const *line;
    const int flags = O_WRONLY | O_CREAT | O_TRUNC;
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t actions;
    sigset_t defaults;
    memcpy(&line, &words, sizeof line); /* posix_spawnp() does not change them. */
    drill_scratch_path(scratch, DRILL_SCRATCH_OUTPUT, output);
    drill_scratch_path(scratch, MESSAGES, messages);
    (void)sigemptyset(&defaults);
    (void)sigaddset(&defaults, SIGPIPE);
    (void)sigaddset(&defaults, SIGTERM);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF);
    (void)posix_spawnattr_setsigdefault(&attributes, &defaults);
    (void)posix_spawnattr_setpgroup(&attributes, scratch->sweeper);
    (void)posix_spawn_file_actions_init(&actions);
    bool is_prepared =
        posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0) == 0 &&
        posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, output, flags, 0600) == 0 &&
        posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, messages, flags, 0600) == 0;
    int error =
        is_prepared ? posix_spawnp(pid_out, program, &actions, &attributes, line, environ) : ENOMEM;
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    return error;
}

/* Copies the last line to `last_out`, if there is one. */
static void
forward_messages(const struct drill_scratch *scratch, char *last_out)
{
    char path[SERIES_PATH_MAX], *line = NULL;
    size_t capacity = 0;
    drill_scratch_path(scratch, MESSAGES, path);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return;
    }
    while (getline(&line, &capacity, file) > 0) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] != '\0') {
            fprintf(stderr, "%s\n", line);
            (void)snprintf(last_out, ARCHIVE_WHY_MAX, "%s", line);
        }
    }
    free(line);
    (void)fclose(file);
}

int
drill_scratch_run(struct drill_scratch *scratch, const char *program, const char *const *words,
                  char *why_out)
{
    pid_t pid = 0, ended;
    int status = 0, error = spawn_in_group(scratch, program, words, &pid);
    if (error != 0) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "cannot run %s: %s", words[0], strerror(error));
        return DRILL_RUN_FAILED;
    }
    while ((ended = waitpid(pid, &status, WNOHANG)) == 0) {
        bool is_full = drill_scratch_free_bytes(scratch) < scratch->reserve;
        if (is_full || drill_signal() != 0) {
            (void)kill(-scratch->sweeper, SIGTERM);
            (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%s was stopped", words[0]);
            return is_full ? DRILL_RUN_NO_SPACE : DRILL_RUN_FAILED;
        }
        (void)poll(NULL, 0, WATCH_MS);
    }
    (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%s has failed", words[0]);
    forward_messages(scratch, why_out);
    if (WIFSIGNALED(status)) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%s was killed by signal %d", words[0],
                       WTERMSIG(status));
    }
    return ended == pid && WIFEXITED(status) ? WEXITSTATUS(status) : DRILL_RUN_FAILED;
}
