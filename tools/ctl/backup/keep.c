/* See keep.h. Thread: main. */
#include "backup/keep.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/copy.h"
#include "children.h"
#include "common/clock.h"
#include "common/clock_guard.h"
#include "tools/results.h"

/* A continuous backup consists of *states*, which are snapshots of the cluster's data, and the log
 * between them (keep.h). A new state is due when the log since the newest state has more bytes than
 * LOG_BYTES_MAX and more than the file of that state. It is also due when the newest state is older
 * than --full-every and the log has grown. These rules limit the time for a restore, which loads a
 * state and then executes the log after it. Executing LOG_BYTES_MAX of log takes seconds.
 *
 * The periodic state also lets erased data leave the backup. A state has such data until its member
 * has cleaned its files. But each cleaning adds entries to the log, so a clean state follows even
 * in an idle cluster. */
#define LOG_BYTES_MAX (INT64_C(256) * 1024 * 1024)
enum { RETRY_US = 10000000, UNFINISHED_S = 3600, STATUS_DEADLINE_MS = 2000 };
/* If the cluster's clock is far behind, as in tests, each new state is already too old. */
enum { PERIODIC_PAUSE_US = 5000000 };
enum { SCRUB_US = 10000000 };
/* A disk that damages every file must not fill up with replacements. */
#define REPLACEMENT_PAUSE_US (INT64_C(3600) * 1000000)

extern char **environ;

/* Thread: any. */
static void
log_deletion(const char *path)
{
    fprintf(stderr, "quorderctl: deleted %s.\n", path);
}

bool
keep_open(struct keep *keep, struct ctl *ctl)
{
    *keep = (struct keep){.ctl = ctl,
                          .scrub = {.directory = ctl->arguments[0], .on_deleted = log_deletion}};
    return (ctl->keep == NULL || policy_parse(ctl->keep, &keep->scrub)) &&
           policy_parse_period(ctl->full_every, &keep->period_us);
}

bool
keep_choose_policy(struct keep *keep)
{
    if (!policy_choose(&keep->policy, keep->ctl, &keep->period_us, &keep->scrub)) {
        return false;
    }
    if (copy_is_enabled(keep->ctl->copy)) {
        policy_print_lifecycle(&keep->scrub, keep->period_us);
    }
    return true;
}

/* -- Creating states ------------------------------------------------------------------------- */

/* During a doubt of the time, each new state would have the same old time, and be due again. */
static bool
leader_doubts_time(const struct keep *keep)
{
    struct qo_request request = {.method = QO_METHOD_STATUS, .deadline_ms = STATUS_DEADLINE_MS};
    struct qo_result *status = qo_call(keep->ctl->client, &request);
    bool doubts = status != NULL && integer_of_key(status, "doubted_time") != 0;
    qo_result_free(status);
    return doubts;
}

static bool
is_period_over(const struct keep *keep, const struct segment *segment)
{
    const struct scrub_result *result = &keep->scrub.result;
    int64_t now_us = clock_guarded_us();
    bool is_old =
        segment->next - 1 > result->state_index && now_us - result->state_time > keep->period_us;
    /* A bucket expires files by age, so it needs new ones even from an idle cluster. If a file
     * server's clock is behind, a file can look old as soon as it is written. After the clock
     * has been set back, both times are in the future. */
    bool may_expire = copy_is_enabled(keep->ctl->copy) &&
                      llabs(now_us - result->state_written_us) > keep->period_us &&
                      llabs(now_us - keep->created_us) > keep->period_us;
    return (is_old && !leader_doubts_time(keep)) || may_expire;
}

static bool
is_due(const struct keep *keep)
{
    const struct scrub_result *result = &keep->scrub.result;
    /* With --keep N, a state that is due only to a wrong clock would push out a good one. Its name
     * would also have the wrong time, because the creator has not seen the clock before. */
    if (clock_guard_poll() != CLOCK_STEADY) {
        return !result->is_restorable;
    }
    bool is_long = result->log_bytes > LOG_BYTES_MAX && result->log_bytes > result->state_bytes;
    return !result->is_restorable || is_long ||
           (result->has_damaged && clock_monotonic_us() >= keep->next_replacement_us) ||
           (keep->is_period_over && clock_monotonic_us() >= keep->next_periodic_us);
}

/* Runs this program in a process that does not outlive this one. Returns -1 and sets errno if
 * there is no such process. */
static pid_t
spawn_dependent(char *const *words)
{
    static const char failure[] = "quorderctl: cannot execute /proc/self/exe for a full backup.\n";
    pid_t parent = getpid(), child = fork();
    if (child != 0) {
        return child;
    }
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent) {
        (void)execve("/proc/self/exe", words, environ);
        [[maybe_unused]] ssize_t written = write(STDERR_FILENO, failure, sizeof failure - 1);
    }
    _exit(EXIT_ERROR);
}

/* Starts this program again, as `quorderctl backup create DIR`. */
static void
start_creator(struct keep *keep, const char *directory)
{
    struct ctl *ctl = keep->ctl;
    char endpoints[ENDPOINTS_MAX * ENDPOINT_SIZE], *words[12] = {NULL};
    size_t count = 0;
    children_list_endpoints(ctl, endpoints, sizeof endpoints);
    char program[] = "quorderctl", endpoints_option[] = "--endpoints", node_option[] = "--node",
         noun[] = "backup", verb[] = "create", end_of_options[] = "--";
    char node[ENDPOINT_SIZE], path[QO_PATH_MAX + 1];
    char secret_option[] = "--secret-file", secret[QO_PATH_MAX + 1];
    words[count++] = program;
    words[count++] = endpoints_option;
    words[count++] = endpoints;
    if (ctl->node != NULL) {
        (void)snprintf(node, sizeof node, "%s", ctl->node);
        words[count++] = node_option;
        words[count++] = node;
    }
    if (ctl->secret_file != NULL) {
        /* The new process makes its own tokens, because each one expires (root.h). */
        (void)snprintf(secret, sizeof secret, "%s", ctl->secret_file);
        words[count++] = secret_option;
        words[count++] = secret;
    }
    (void)snprintf(path, sizeof path, "%s", directory);
    words[count++] = noun;
    words[count++] = verb;
    words[count++] = end_of_options;
    words[count++] = path;
    keep->creator = spawn_dependent(words);
    if (keep->creator < 0) {
        fprintf(stderr, "quorderctl: cannot start the next full backup: %s.\n", strerror(errno));
        keep->creator = 0;
        keep->next_us = clock_monotonic_us() + RETRY_US;
    }
}

static bool
reap_creator(struct keep *keep)
{
    int status;
    if (keep->creator == 0 || waitpid(keep->creator, &status, WNOHANG) != keep->creator) {
        return false;
    }
    bool is_created = WIFEXITED(status) &&
                      (WEXITSTATUS(status) == EXIT_OK || WEXITSTATUS(status) == EXIT_DAMAGED);
    keep->creator = 0;
    keep->next_us = is_created ? 0 : clock_monotonic_us() + RETRY_US;
    keep->next_periodic_us = clock_monotonic_us() + PERIODIC_PAUSE_US;
    keep->is_period_over = keep->is_period_over && !is_created;
    keep->created_us = is_created ? clock_guarded_us() : keep->created_us;
    return is_created;
}

/* -- Removing files -------------------------------------------------------------------------- */

/* Reports whether no process is writing the file. After a jump of the clock, its age can be
 * negative or too high, so the writer's lock counts too. */
static bool
is_abandoned(int directory, const char *name)
{
    struct stat found;
    if (fstatat(directory, name, &found, 0) != 0 ||
        llabs(clock_wall_us() / 1000000 - found.st_mtime) <= UNFINISHED_S) {
        return false;
    }
    int fd = openat(directory, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return true;
    }
    bool is_locked = flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    (void)close(fd);
    return !is_locked;
}

void
keep_remove_unfinished(const char *directory)
{
    DIR *listing = opendir(directory);
    const struct dirent *entry;
    while (listing != NULL && (entry = readdir(listing)) != NULL) {
        if (strncmp(entry->d_name, ".quorder-", 9) == 0 &&
            is_abandoned(dirfd(listing), entry->d_name) &&
            unlinkat(dirfd(listing), entry->d_name, 0) == 0) {
            char path[SERIES_PATH_MAX];
            (void)snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);
            log_deletion(path);
        }
    }
    if (listing != NULL) {
        (void)closedir(listing);
    }
}

/* Thread: its own. */
static void *
run_scrub(void *context)
{
    struct keep *keep = context;
    keep_remove_unfinished(keep->scrub.directory);
    /* Not at startup, so that a run against the wrong cluster leaves the record unchanged. */
    policy_record(&keep->policy, keep->scrub.directory);
    scrub_run(&keep->scrub);
    atomic_store(&keep->has_result, true);
    return NULL;
}

static void
start_scrub(struct keep *keep, const struct segment *segment)
{
    keep->scrub.epoch = segment->epoch;
    keep->scrub.first = segment->first;
    keep->scrub.now_us = clock_guarded_us();
    keep->scrub.has_replacement = keep->has_created;
    keep->has_created = keep->is_outdated = false;
    keep->next_scrub_us = clock_monotonic_us() + SCRUB_US;
    atomic_store(&keep->has_result, false);
    int error = pthread_create(&keep->thread, NULL, run_scrub, keep);
    keep->is_scrubbing = error == 0;
    if (error != 0) {
        fprintf(stderr, "quorderctl: cannot check the backup: %s.\n", strerror(error));
        keep->is_restorable = false;
    }
}

static bool
finish_scrub(struct keep *keep, const struct segment *segment)
{
    const struct scrub_result *result = &keep->scrub.result;
    (void)pthread_join(keep->thread, NULL);
    keep->is_scrubbing = false;
    if (result->why[0] != '\0' && strcmp(result->why, keep->reported) != 0) {
        fprintf(stderr, "quorderctl: %s.\n", result->why);
    }
    memcpy(keep->reported, result->why, sizeof keep->reported);
    if (keep->scrub.keeps_all && keep->scrub.has_replacement) {
        policy_warn_of_suspension(keep->scrub.directory);
    }
    if (keep->is_outdated) {
        return false;
    }
    keep->is_restorable = result->is_restorable;
    keep->state_index = result->is_restorable ? result->state_index : 0;
    if (keep->scrub.has_replacement && !result->is_restorable) {
        keep->next_us = clock_monotonic_us() + RETRY_US;
    }
    keep->is_period_over =
        result->is_restorable && !keep->has_created && is_period_over(keep, segment);
    if (result->is_listed && keep->creator == 0 && !keep->has_created &&
        clock_monotonic_us() >= keep->next_us && is_due(keep)) {
        start_creator(keep, segment->directory);
    }
    return keep->scrub.has_replacement && result->is_restorable;
}

bool
keep_update(struct keep *keep, const struct segment *segment)
{
    bool has_new_state =
        keep->is_scrubbing && atomic_load(&keep->has_result) && finish_scrub(keep, segment);
    keep->has_created = reap_creator(keep) || keep->has_created;
    if (keep->is_scrubbing) {
        return has_new_state;
    }
    if (keep->has_created && keep->scrub.result.has_damaged) {
        keep->next_replacement_us = clock_monotonic_us() + REPLACEMENT_PAUSE_US;
    }
    if (keep->has_created || clock_monotonic_us() >= keep->next_scrub_us) {
        start_scrub(keep, segment);
    }
    return has_new_state;
}

void
keep_restart(struct keep *keep)
{
    keep->is_restorable = false;
    keep->is_outdated = true;
    keep->state_index = 0;
    keep->next_scrub_us = keep->next_us = 0;
}

void
keep_close(struct keep *keep)
{
    if (keep->is_scrubbing) {
        (void)pthread_join(keep->thread, NULL);
    }
    scrub_free(&keep->scrub);
}
