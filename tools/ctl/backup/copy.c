/* See copy.h. Thread: main. */
#include "backup/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define ROUND_US INT64_C(60000000)
#define HOUR_US (60 * ROUND_US)
/* A command that exceeds its timeout may be a slow upload of a large file. So the timeout doubles
 * each time, up to a limit. */
#define TIMEOUT_US_MIN HOUR_US
#define TIMEOUT_US_MAX (16 * HOUR_US)
#define FULL_COPY_US (24 * HOUR_US)
#define LIST_VARIABLE "QUORDER_COPY_LIST="
#define LIST_FILE "copy.list" /* Not in sealed/, which a command may copy as a whole. */
#define LOG_LIST_FILE "copy-log.list"

/* A listed file costs a request, so a full copy is cheaper than a long list. */
enum { LIST_BYTES_MAX = 64 * 1024 };

extern char **environ;

void
copy_open(struct copy *copy, const char *command, const char *directory, int64_t now_us)
{
    const char *concurrent = getenv("QUORDER_COPY_CONCURRENT");
    concurrent = concurrent != NULL && concurrent[0] != '\0' ? concurrent : "0";
    *copy = (struct copy){.command = command,
                          .directory = directory,
                          .next_round_us = now_us + ROUND_US,
                          .main.timeout_us = TIMEOUT_US_MIN,
                          .log.timeout_us = TIMEOUT_US_MIN,
                          .needs_run = true,
                          .is_concurrent = strcmp(concurrent, "1") == 0};
    if (!copy->is_concurrent && strcmp(concurrent, "0") != 0) {
        fprintf(stderr,
                "quorderctl: warning: ignoring QUORDER_COPY_CONCURRENT, which must be 0 or 1.\n");
    }
}

void
copy_close(struct copy *copy)
{
    buf_free(&copy->added);
    buf_free(&copy->log_list);
}

/* -- Rounds ------------------------------------------------------------------------------------ */

static struct sealed_position
position_after(const struct series_state *state)
{
    return (struct sealed_position){state->manifest.epoch, state->manifest.index + 1};
}

static bool
is_before(struct sealed_position one, struct sealed_position other)
{
    return one.epoch != other.epoch ? one.epoch < other.epoch : one.next < other.next;
}

/* The series must have a full backup. */
static void
plan_log_run(struct copy *copy, const struct series *series, uint64_t lineage)
{
    struct buf ignored = {0};
    copy->lineage = lineage;
    copy->sealed = position_after(&series->states[series->states_count - 1]);
    sealed_list_log(series, lineage, SIZE_MAX, &copy->sealed, &ignored);
    buf_free(&ignored);
    /* A restart may have interrupted the upload of the newest full backup. The log then continues
     * from the one before it. */
    if (copy->copied.next == 0 && series->states_count > 1) {
        copy->copied = position_after(&series->states[series->states_count - 2]);
    }
    copy->is_log_pending = true;
}

void
copy_round(struct copy *copy, uint64_t lineage, bool is_restorable, int64_t now_us)
{
    char why[ARCHIVE_WHY_MAX];
    struct series series;
    size_t listed = copy->added.size;
    bool is_linked = series_open(copy->directory, &series, why) &&
                     sealed_link(&series, lineage, &copy->added, why);
    if (!is_linked) {
        fprintf(stderr, "quorderctl: cannot prepare the off-site copy: %s.\n", why);
    }
    bool is_due = copy->needs_run || now_us + ROUND_US - copy->main.started_us > HOUR_US;
    copy->is_pending |=
        copy->added.size > listed || (is_due && is_linked && series.states_count > 0);
    copy->is_complete = is_linked && is_restorable;
    copy->next_round_us = now_us + ROUND_US;
    if (copy->is_concurrent && is_linked && series.states_count > 0) {
        plan_log_run(copy, &series, lineage);
    }
    series_close(&series);
    if (copy->added.size > LIST_BYTES_MAX) {
        buf_clear(&copy->added);
        copy->next_full_us = 0;
    }
}

/* -- Processes --------------------------------------------------------------------------------- */

enum { ASSIGNMENT_SIZE = sizeof LIST_VARIABLE + PATH_MAX + sizeof LOG_LIST_FILE };

/* Writes `list` to the file `name`, and the assignment of LIST_VARIABLE to `assignment_out`. */
static bool
write_list(const struct copy *copy, const char *name, const struct buf *list,
           char assignment_out[ASSIGNMENT_SIZE])
{
    /* A command that changes its directory must still find the list. Otherwise it may copy all
     * files, including the full backup that the other run is uploading. */
    char absolute[PATH_MAX];
    bool is_resolved = copy->is_concurrent && realpath(copy->directory, absolute) != NULL;
    (void)snprintf(assignment_out, ASSIGNMENT_SIZE, LIST_VARIABLE "%s/%s",
                   is_resolved ? absolute : copy->directory, name);
    FILE *file = fopen(assignment_out + strlen(LIST_VARIABLE), "we");
    if (file == NULL) {
        return false;
    }
    bool is_written = list->size == 0 || fwrite(list->data, list->size, 1, file) == 1;
    return fclose(file) == 0 && is_written;
}

/* Appends the environment to `out`, without the token, which a copy tool does not need. `list` is
 * the assignment of LIST_VARIABLE, or NULL. */
static char **
build_environment(const char *list, struct buf *out)
{
    static const char token[] = "QUORDER_TOKEN";
    char **at = environ;
    if (list != NULL) {
        buf_append(out, &list, sizeof list);
    }
    do {
        if (*at == NULL || (strncmp(*at, token, sizeof token - 1) != 0 &&
                            strncmp(*at, LIST_VARIABLE, strlen(LIST_VARIABLE)) != 0)) {
            buf_append(out, at, sizeof *at);
        }
    } while (*at++ != NULL);
    return (char **)(void *)out->data;
}

/* Starts a shell in the process group `group`, or in a new one if that is 0. It reads `input`, or
 * nothing if that is -1. Returns 0 or an errno. */
static int
spawn_shell(const struct copy *copy, const char *script, const char *list, pid_t group, int input,
            pid_t *pid_out)
{
    char shell[] = "sh", option[] = "-c", path[SERIES_PATH_MAX];
    struct buf line = {0}, environment = {0};
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t actions;
    sigset_t ignored;
    buf_append(&line, script, strlen(script) + 1);
    (void)snprintf(path, sizeof path, "%s/" SEALED_DIRECTORY, copy->directory);
    char *const words[] = {shell, option, (char *)line.data, shell, path, NULL};
    (void)sigemptyset(&ignored);
    (void)sigaddset(&ignored, SIGPIPE);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF);
    (void)posix_spawnattr_setsigdefault(&attributes, &ignored);
    (void)posix_spawnattr_setpgroup(&attributes, group);
    (void)posix_spawn_file_actions_init(&actions);
    int error = input >= 0 ? posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO)
                           : posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null",
                                                              O_RDONLY, 0);
    if (error == 0) {
        error = posix_spawn(pid_out, "/bin/sh", &actions, &attributes, words,
                            build_environment(list, &environment));
    }
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    buf_free(&environment);
    buf_free(&line);
    return error;
}

static void
stop_guard(struct copy_run *run)
{
    (void)kill(run->guard, SIGKILL);
    (void)waitpid(run->guard, NULL, 0);
    (void)close(run->guard_fd);
    run->process = run->guard = 0;
}

/* The command has its own process group, so that a timeout can kill a whole pipeline. That group
 * would outlive this process, so a guard terminates it when `guard_fd` closes. */
static int
spawn_copy(const struct copy *copy, struct copy_run *run, const char *list)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return errno;
    }
    int error = spawn_shell(copy, "read -r _; kill -TERM 0", NULL, 0, ends[0], &run->guard);
    (void)close(ends[0]);
    if (error != 0) {
        (void)close(ends[1]);
        return error;
    }
    run->guard_fd = ends[1];
    error = spawn_shell(copy, copy->command, list, run->guard, -1, &run->process);
    if (error != 0) {
        stop_guard(run);
    }
    return error;
}

static bool
start_run(const struct copy *copy, struct copy_run *run, const char *list, int64_t now_us)
{
    int error = spawn_copy(copy, run, list);
    if (error != 0) {
        fprintf(stderr, "quorderctl: cannot start the --copy command: %s.\n", strerror(error));
    }
    run->is_killed = false;
    run->started_us = now_us;
    return error == 0;
}

enum run_result { RUN_NONE, RUN_SUCCEEDED, RUN_FAILED };

static enum run_result
end_run(struct copy_run *run, int status)
{
    bool is_copied = WIFEXITED(status) && WEXITSTATUS(status) == 0;
    stop_guard(run);
    if (!is_copied && !run->is_killed) {
        fprintf(stderr,
                "quorderctl: the --copy command failed with %s %d; retrying within a minute.\n",
                WIFEXITED(status) ? "status" : "signal",
                WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
    }
    return is_copied ? RUN_SUCCEEDED : RUN_FAILED;
}

/* Reaps the command, or kills it after `timeout_us`. Returns RUN_NONE unless it has just ended. */
static enum run_result
poll_run(struct copy_run *run, int64_t timeout_us, int64_t now_us)
{
    int status;
    if (run->process == 0) {
        return RUN_NONE;
    }
    if (waitpid(run->process, &status, WNOHANG) == run->process) {
        return end_run(run, status);
    }
    if (!run->is_killed && now_us - run->started_us > timeout_us) {
        fprintf(stderr, "quorderctl: the --copy command has run for %d h; restarting it.\n",
                (int)(timeout_us / HOUR_US));
        (void)kill(-run->guard, SIGKILL);
        (void)kill(run->process, SIGKILL); /* It may have left the group. */
        run->is_killed = true;
        run->timeout_us *= run->timeout_us < TIMEOUT_US_MAX ? 2 : 1;
    }
    return RUN_NONE;
}

/* -- The main run ------------------------------------------------------------------------------ */

/* Returns the first line of `rest` with its newline, and removes it from there. */
static struct bytes
take_line(struct bytes *rest)
{
    const uint8_t *end = memchr(rest->data, '\n', rest->size);
    struct bytes line =
        bytes_make(rest->data, end != NULL ? (size_t)(end - rest->data) + 1 : rest->size);
    *rest = bytes_make(rest->data + line.size, rest->size - line.size);
    return line;
}

static bool
has_line_ending_with(const struct buf *list, struct bytes end)
{
    for (struct bytes rest = buf_bytes(list); rest.size > 0;) {
        struct bytes line = take_line(&rest);
        if (line.size >= end.size &&
            bytes_equal(bytes_make(line.data + line.size - end.size, end.size), end)) {
            return true;
        }
    }
    return false;
}

/* Reports whether the next main run may upload a full backup. */
static bool
has_long_work(const struct copy *copy, int64_t now_us)
{
    return now_us >= copy->next_full_us || has_line_ending_with(&copy->added, bytes_text(".tar\n"));
}

static void
advance_copied(struct copy *copy, struct sealed_position end)
{
    copy->copied = is_before(copy->copied, end) ? end : copy->copied;
}

static void
start_main_run(struct copy *copy, int64_t now_us)
{
    char list[ASSIGNMENT_SIZE];
    bool is_full = now_us >= copy->next_full_us || !write_list(copy, LIST_FILE, &copy->added, list);
    copy->may_be_long = copy->is_concurrent && (is_full || has_long_work(copy, now_us));
    if (is_full) {
        copy->next_full_us = now_us + FULL_COPY_US;
    }
    buf_clear(&copy->added);
    copy->main.end = copy->sealed;
    copy->main.was_complete = copy->is_complete;
    copy->needs_run = !start_run(copy, &copy->main, is_full ? NULL : list, now_us);
    if (copy->needs_run) {
        copy->next_full_us = 0;
    }
    copy->is_pending = copy->is_log_pending = copy->has_preceded = false;
}

static bool
finish_main_run(struct copy *copy, bool is_copied)
{
    if (!is_copied) {
        copy->next_full_us = 0;
    }
    copy->has_failed = !is_copied;
    copy->needs_run = !is_copied || !copy->main.was_complete;
    if (!copy->needs_run) {
        advance_copied(copy, copy->main.end);
        copy->is_confirmed = true;
    }
    return !copy->needs_run;
}

/* -- Log runs ---------------------------------------------------------------------------------- */

/* Returns false if no run has started, for example because there is nothing to copy. */
static bool
start_log_run(struct copy *copy, int64_t now_us)
{
    char list[ASSIGNMENT_SIZE], ignored[ARCHIVE_WHY_MAX];
    struct series series;
    struct copy_run *run = &copy->log;
    copy->is_log_pending = false;
    copy->has_preceded = copy->main.process == 0;
    run->end = copy->copied;
    buf_clear(&copy->log_list);
    if (series_open(copy->directory, &series, ignored)) { /* copy_round() reports a failure. */
        sealed_list_log(&series, copy->lineage, LIST_BYTES_MAX, &run->end, &copy->log_list);
        series_close(&series);
    }
    /* The alerts expect an hourly copy even from an idle cluster. */
    int64_t last_us =
        run->started_us > copy->main.started_us ? run->started_us : copy->main.started_us;
    bool is_due = copy->main.process != 0 && now_us + ROUND_US - last_us > HOUR_US;
    bool is_started = (copy->log_list.size > 0 || is_due) &&
                      write_list(copy, LOG_LIST_FILE, &copy->log_list, list) &&
                      start_run(copy, run, list, now_us);
    run->was_complete = copy->is_complete && !is_before(run->end, copy->sealed);
    return is_started;
}

/* A command may silently skip a listed file that pruning has removed in the meantime. */
static bool
are_listed_files_present(const struct copy *copy)
{
    char path[2 * SERIES_PATH_MAX];
    for (struct bytes rest = buf_bytes(&copy->log_list); rest.size > 0;) {
        struct bytes line = take_line(&rest);
        (void)snprintf(path, sizeof path, "%s/" SEALED_DIRECTORY "/%.*s", copy->directory,
                       (int)line.size - 1, (const char *)line.data);
        if (access(path, F_OK) != 0) {
            return false;
        }
    }
    return true;
}

static void
remove_copied_from_next_list(struct copy *copy)
{
    struct buf kept = {0};
    for (struct bytes rest = buf_bytes(&copy->added); rest.size > 0;) {
        struct bytes line = take_line(&rest);
        if (!has_line_ending_with(&copy->log_list, line)) {
            buf_append(&kept, line.data, line.size);
        }
    }
    buf_free(&copy->added);
    copy->added = kept;
}

/* After a failure, the next log run lists the same files. A success does not count while main runs
 * fail, because the bucket's last full backup would then expire without an alert. */
static bool
finish_log_run(struct copy *copy, bool is_copied)
{
    if (!is_copied || !are_listed_files_present(copy)) {
        return false;
    }
    advance_copied(copy, copy->log.end);
    remove_copied_from_next_list(copy);
    copy->is_log_pending |= copy->log_list.size >= LIST_BYTES_MAX;
    return copy->is_confirmed && !copy->has_failed && copy->log.was_complete;
}

/* -- Scheduling -------------------------------------------------------------------------------- */

static void
start_next_run(struct copy *copy, int64_t now_us)
{
    if (copy->log.process != 0) {
        return; /* A main run would upload the same files. */
    }
    if (copy->main.process != 0) {
        if (copy->may_be_long && copy->is_log_pending) {
            (void)start_log_run(copy, now_us);
        }
    } else if (copy->is_pending) {
        /* If the log goes first, it cannot get stuck behind the full backup in one list. */
        bool is_log_first = copy->is_log_pending && copy->is_confirmed && !copy->has_preceded &&
                            has_long_work(copy, now_us);
        if (!is_log_first || !start_log_run(copy, now_us)) {
            start_main_run(copy, now_us);
        }
    }
}

bool
copy_poll(struct copy *copy, int64_t now_us)
{
    enum run_result result = poll_run(&copy->log, copy->log.timeout_us, now_us);
    if (result != RUN_NONE) {
        return finish_log_run(copy, result == RUN_SUCCEEDED);
    }
    /* A kill would only repeat the upload, and log runs do not wait for it. */
    result =
        poll_run(&copy->main, copy->may_be_long ? TIMEOUT_US_MAX : copy->main.timeout_us, now_us);
    if (result != RUN_NONE) {
        return finish_main_run(copy, result == RUN_SUCCEEDED);
    }
    start_next_run(copy, now_us);
    return false;
}

bool
copy_is_busy(const struct copy *copy)
{
    return copy->main.process != 0 || copy->log.process != 0 || copy->is_pending;
}
