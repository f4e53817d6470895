/* See keep.h. Thread: main. */
#include "backup/keep.h"

#include <dirent.h>
#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/digest_file.h"
#include "children.h"
#include "common/assert.h"
#include "common/clock.h"

/* A continuous backup consists of *states*, which are snapshots of the cluster's data, and the log
 * between them (keep.h). A new state is due when the log since the newest state has more bytes than
 * LOG_BYTES_MAX and more than the file of that state. It is also due when the newest state is a day
 * old and the log has grown. These rules limit the time for a restore, which loads a state and then
 * executes the log after it. Executing LOG_BYTES_MAX of log takes seconds.
 *
 * The daily state also lets erased data leave the backup. A state has such data until its member
 * has cleaned its files. But each cleaning adds entries to the log, so a clean state follows even
 * in an idle cluster. */
#define LOG_BYTES_MAX (INT64_C(256) * 1024 * 1024)
#define DAY_US (INT64_C(24) * 3600 * 1000000)
enum { STATES_DEFAULT = 2, STATES_MAX = 10000, RETRY_US = 10000000, UNFINISHED_S = 3600 };
/* If the cluster's clock is far behind, as in tests, each new state is already a day old. */
enum { DAILY_PAUSE_US = 5000000 };

extern char **environ;

bool
keep_open(struct keep *keep, struct ctl *ctl)
{
    uint64_t ms = 0;
    *keep = (struct keep){.ctl = ctl, .count = ctl->keep == NULL ? STATES_DEFAULT : 0};
    if (ctl->keep == NULL) {
        return true;
    }
    if (strspn(ctl->keep, "0123456789") == strlen(ctl->keep)) {
        return parse_natural("--keep", ctl->keep, 1, STATES_MAX, &keep->count);
    }
    bool is_valid = parse_duration_ms("--keep", ctl->keep, STATES_MAX * UINT64_C(86400000), &ms);
    keep->span_us = (int64_t)ms * 1000;
    return is_valid;
}

/* -- Creating states ------------------------------------------------------------------------- */

static int64_t
file_size(const struct series *series, const char *name)
{
    char path[SERIES_PATH_MAX];
    struct stat found;
    series_path(series, name, path);
    return stat(path, &found) == 0 ? (int64_t)found.st_size : 0;
}

/* Returns whether the log continues from this state without a gap. */
static bool
is_continued(const struct series *series, const struct series_state *state,
             const struct segment *segment)
{
    uint64_t next = segment->first;
    for (uint32_t i = series->segments_count; i > 0; i--) {
        const struct series_segment *before = &series->segments[i - 1];
        bool is_adjacent = before->epoch == segment->epoch && before->last + 1 == next;
        next = is_adjacent && before->last != 0 ? before->first : next;
    }
    return state->manifest.epoch == segment->epoch && state->manifest.index + 1 >= next;
}

static bool
is_due(const struct keep *keep, const struct series *series, const struct segment *segment)
{
    const struct series_state *newest =
        series->states_count == 0 ? NULL : &series->states[series->states_count - 1];
    int64_t log_bytes = 0;
    if (newest == NULL || !is_continued(series, newest, segment)) {
        return true;
    }
    for (uint32_t i = 0; i < series->segments_count; i++) {
        const struct series_segment *one = &series->segments[i];
        bool is_newer = one->epoch == segment->epoch && one->first > newest->manifest.index;
        log_bytes += is_newer ? file_size(series, one->name) : 0;
    }
    int64_t state_bytes = file_size(series, newest->name);
    bool is_outdated = segment->next - 1 > newest->manifest.index &&
                       clock_wall_us() - newest->manifest.at > DAY_US;
    return log_bytes > (state_bytes > LOG_BYTES_MAX ? state_bytes : LOG_BYTES_MAX) ||
           (is_outdated && clock_monotonic_us() >= keep->next_daily_us);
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
        /* The new process makes its own tokens, because it may outlive this one (root.h). */
        (void)snprintf(secret, sizeof secret, "%s", ctl->secret_file);
        words[count++] = secret_option;
        words[count++] = secret;
    }
    (void)snprintf(path, sizeof path, "%s", directory);
    words[count++] = noun;
    words[count++] = verb;
    words[count++] = end_of_options;
    words[count++] = path;
    int error = posix_spawn(&keep->creator, "/proc/self/exe", NULL, NULL, words, environ);
    if (error != 0) {
        fprintf(stderr, "quorderctl: cannot start the next backup: %s.\n", strerror(error));
        keep->creator = 0;
        keep->next_us = clock_monotonic_us() + RETRY_US;
    }
}

bool
keep_has_new_state(struct keep *keep)
{
    int status;
    if (keep->creator == 0 || waitpid(keep->creator, &status, WNOHANG) != keep->creator) {
        return false;
    }
    bool is_created = WIFEXITED(status) && WEXITSTATUS(status) == EXIT_OK;
    keep->creator = 0;
    keep->next_us = is_created ? 0 : clock_monotonic_us() + RETRY_US;
    keep->next_daily_us = clock_monotonic_us() + DAILY_PAUSE_US;
    return is_created;
}

/* -- Removing files -------------------------------------------------------------------------- */

static void
remove_file(const struct series *series, const char *name)
{
    char path[SERIES_PATH_MAX];
    series_path(series, name, path);
    if (unlink(path) != 0 && errno != ENOENT) {
        fprintf(stderr, "quorderctl: cannot remove %s: %s.\n", path, strerror(errno));
    }
}

/* Returns how many of the oldest states are no longer needed. */
static uint32_t
count_obsolete(const struct keep *keep, const struct series *series)
{
    uint32_t count = 0;
    if (keep->count > 0) {
        return series->states_count > keep->count ? series->states_count - (uint32_t)keep->count
                                                  : 0;
    }
    int64_t until = clock_wall_us() - keep->span_us;
    while (count + 1 < series->states_count && series->states[count + 1].manifest.at <= until) {
        count++; /* The next state is at least `span_us` old, so this one is not needed. */
    }
    return count;
}

/* Skips files that have changed recently, because another process may be writing them. */
void
keep_remove_unfinished(const char *directory)
{
    DIR *listing = opendir(directory);
    const struct dirent *entry;
    while (listing != NULL && (entry = readdir(listing)) != NULL) {
        struct stat found;
        if (strncmp(entry->d_name, ".quorder-", 9) == 0 &&
            fstatat(dirfd(listing), entry->d_name, &found, 0) == 0 &&
            clock_wall_us() / 1000000 - found.st_mtime > UNFINISHED_S) {
            (void)unlinkat(dirfd(listing), entry->d_name, 0);
        }
    }
    if (listing != NULL) {
        (void)closedir(listing);
    }
}

static void
remove_obsolete(const struct keep *keep, const struct series *series)
{
    uint32_t obsolete = count_obsolete(keep, series);
    QO_ASSERT(obsolete == 0 || obsolete < series->states_count); /* The newest state stays. */
    keep_remove_unfinished(series->directory);
    for (uint32_t i = 0; i < obsolete; i++) {
        remove_file(series, series->states[i].name);
    }
    if (series->states_count == 0) {
        return;
    }
    const struct manifest *oldest = &series->states[obsolete].manifest;
    for (uint32_t i = 0; i < series->segments_count; i++) {
        const struct series_segment *segment = &series->segments[i];
        if (segment->last != 0 &&
            (segment->epoch < oldest->epoch ||
             (segment->epoch == oldest->epoch && segment->last <= oldest->index))) {
            digest_file_remove(series, segment);
            remove_file(series, segment->name);
        }
    }
}

void
keep_update(struct keep *keep, const struct segment *segment)
{
    QO_PRE(keep->count > 0 || keep->span_us > 0);
    struct series series;
    char why[ARCHIVE_WHY_MAX];
    if (!series_open(segment->directory, &series, why)) {
        fprintf(stderr, "quorderctl: %s.\n", why);
        return;
    }
    keep->is_restorable = series.states_count > 0 &&
                          is_continued(&series, &series.states[series.states_count - 1], segment);
    keep->state_index =
        keep->is_restorable ? series.states[series.states_count - 1].manifest.index : 0;
    if (keep->creator == 0 && clock_monotonic_us() >= keep->next_us &&
        is_due(keep, &series, segment)) {
        start_creator(keep, segment->directory);
    }
    remove_obsolete(keep, &series);
    series_close(&series);
}
