/* See program.h. Thread: main. */
#include "program.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "children.h"
#include "common/limits.h"

static int
spawn_and_wait(const struct ctl *ctl, char *const words[], FILE *in, FILE *out, FILE *messages,
               int *status_out)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none, ignored;
    pid_t child = 0;
    int error = posix_spawn_file_actions_init(&actions);
    if (error != 0) {
        return error;
    }
    (void)posix_spawnattr_init(&attributes);
    /* `order take` and `consumer run` block SIGINT and SIGTERM. The child must not inherit that
     * signal mask. */
    (void)sigemptyset(&none);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    /* main() ignores SIGPIPE. If the program inherited that, the writers in its pipelines, such as
     * `yes | head`, would report an error or never end. */
    (void)sigemptyset(&ignored);
    (void)sigaddset(&ignored, SIGPIPE);
    (void)posix_spawnattr_setsigdefault(&attributes, &ignored);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    error = posix_spawn_file_actions_adddup2(&actions, fileno(in), STDIN_FILENO);
    if (error == 0 && out != NULL) {
        error = posix_spawn_file_actions_adddup2(&actions, fileno(out), STDOUT_FILENO);
    }
    if (error == 0 && messages != NULL) {
        error = posix_spawn_file_actions_adddup2(&actions, fileno(messages), STDERR_FILENO);
    }
    if (error == 0) {
        struct arena arena = {0};
        error = posix_spawnp(&child, words[0], &actions, &attributes, words,
                             children_make_environment(ctl, &arena));
        arena_free(&arena);
    }
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    while (error == 0 && waitpid(child, status_out, 0) != child) {
        error = errno == EINTR ? 0 : errno;
    }
    return error;
}

int
program_run(const struct ctl *ctl, char *const words[], FILE *in, FILE *out, int *status_out)
{
    return spawn_and_wait(ctl, words, in, out, NULL, status_out);
}

int
program_run_with_stderr(const struct ctl *ctl, char *const words[], FILE *in, FILE *messages,
                        int *status_out)
{
    return spawn_and_wait(ctl, words, in, NULL, messages, status_out);
}

int
program_check(const char *program)
{
    const char *at = getenv("PATH");
    if (strchr(program, '/') != NULL) {
        return access(program, X_OK) == 0 ? 0 : errno;
    }
    for (; at != NULL; at++) {
        char path[QO_PATH_MAX];
        int size = (int)strcspn(at, ":");
        (void)snprintf(path, sizeof path, "%.*s%s%s", size, at, size > 0 ? "/" : "", program);
        if (access(path, X_OK) == 0) {
            return 0;
        }
        at += size;
        if (*at == '\0') {
            return ENOENT;
        }
    }
    return 0; /* Without PATH, posix_spawnp() searches a default path. */
}

FILE *
program_make_input(struct bytes bytes)
{
    FILE *file = tmpfile();
    if (file != NULL && (fwrite(bytes.data, 1, bytes.size, file) != bytes.size ||
                         fflush(file) != 0 || fseek(file, 0, SEEK_SET) != 0)) {
        int error = errno;
        (void)fclose(file);
        errno = error;
        return NULL;
    }
    return file;
}
