/* See policy.h. Thread: one at a time. */
#include "backup/policy.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/directory.h"
#include "common/file.h"
#include "common/limits.h"
#include "tools/options.h"

#define KEEP_FILE "keep.txt"
#define KEEP_DEFAULT "14d"
#define PERIOD_FILE "full-every.txt"
#define PERIOD_DEFAULT "1d"
#define DAY_MS UINT64_C(86400000)

enum {
    STATES_MAX = 10000,
    /* How long an ended epoch stays if --keep is a number. */
    ENDED_EPOCH_DAYS = 14,
    /* The service must be able to read a record that root has written. */
    RECORD_MODE = 0644,
};

/* Sets the limits of `scrub`. If `value` is invalid, prints a message that begins with `what`. */
static bool
parse_limit(const char *what, const char *value, struct scrub *scrub)
{
    uint64_t ms = ENDED_EPOCH_DAYS * DAY_MS;
    bool is_valid = true;
    scrub->count = 0;
    if (value[strspn(value, "0123456789")] == '\0') {
        is_valid = parse_natural(what, value, 1, STATES_MAX, &scrub->count);
    } else if (!duration_to_ms(value, STATES_MAX * DAY_MS, &ms)) {
        fprintf(stderr,
                "%s must be a number of full backups, or a duration up to %dd, such as 36h or 90d, "
                "not '%s'.\n",
                what, STATES_MAX, value);
        is_valid = false;
    }
    scrub->period_us = (int64_t)ms * 1000;
    return is_valid;
}

static bool
parse_period(const char *what, const char *value, int64_t *period_us_out)
{
    uint64_t ms;
    if (!duration_to_ms(value, QO_FULL_PERIOD_MS_MAX, &ms) || ms < QO_FULL_PERIOD_MS_DEFAULT) {
        fprintf(stderr, "%s must be a duration from 1d to 7d, such as 36h or 3d, not '%s'.\n", what,
                value);
        return false;
    }
    *period_us_out = (int64_t)ms * 1000;
    return true;
}

bool
policy_parse_period(const char *value, int64_t *period_us_out)
{
    return parse_period("--full-every", value != NULL ? value : PERIOD_DEFAULT, period_us_out);
}

/* The default period fits every window, so that --keep can be shorter than a day. */
static bool
fits_window(const struct scrub *scrub, int64_t full_period_us)
{
    return scrub->count > 0 || full_period_us <= scrub->period_us ||
           full_period_us == QO_FULL_PERIOD_MS_DEFAULT * INT64_C(1000);
}

static void
make_record_path(const char *directory, const char *file, char out[SERIES_PATH_MAX])
{
    (void)snprintf(out, SERIES_PATH_MAX, "%s/%s", directory, file);
}

/* Returns 0 or an errno. */
static int
read_policy_record(const char *path, char out[POLICY_VALUE_SIZE])
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return errno;
    }
    size_t size = fread(out, 1, POLICY_VALUE_SIZE, file);
    int error = ferror(file) != 0 ? errno : 0;
    (void)fclose(file);
    /* Without the newline, "1" could be the start of "14d". */
    if (error == 0 && (size == 0 || out[size - 1] != '\n' || memchr(out, '\0', size) != NULL)) {
        error = EBADMSG;
    }
    out[error == 0 ? size - 1 : 0] = '\0';
    return error;
}

static bool
is_in_minutes(const char *value)
{
    return value[strlen(value) - 1] == 'm';
}

/* A directory can have minutes from an earlier release. Its service still passes them, and must not
 * stop backing up. */
static bool
is_recorded(const char *directory, const char *value)
{
    char path[SERIES_PATH_MAX], recorded[POLICY_VALUE_SIZE] = "";
    make_record_path(directory, KEEP_FILE, path);
    return read_policy_record(path, recorded) == 0 && strcmp(recorded, value) == 0;
}

bool
policy_parse(const char *value, struct scrub *scrub)
{
    if (!parse_limit("--keep", value, scrub)) {
        return false;
    }
    if (is_in_minutes(value) && !is_recorded(scrub->directory, value)) {
        fprintf(stderr,
                "--keep %s could mean minutes or months. Give months in days, such as 90d, or "
                "minutes in seconds, here %llds.\n",
                value, (long long)(scrub->period_us / 1000000));
        return false;
    }
    return true;
}

/* Reports whether the directory is new. If it has several full backups but no record, they were
 * kept under an unknown value, which may be longer or shorter than the default. */
static bool
is_new_directory(const char *directory)
{
    struct series series;
    char ignored[ARCHIVE_WHY_MAX]; /* The scrub reports it. */
    bool is_new = series_open_with_omitted(directory, &series, ignored) && series.states_count <= 1;
    series_close(&series);
    return is_new;
}

static void
print_read_error(const char *path, int error)
{
    fprintf(stderr, "quorderctl: cannot read %s: %s.\n", path,
            error == EBADMSG ? "it must have one line, such as 7d" : strerror(error));
}

/* A damaged record gives the default period, which is the safest. */
static void
choose_period(struct policy_option *period, const char *given, const char *directory,
              int64_t *period_us_in_out)
{
    char path[SERIES_PATH_MAX];
    make_record_path(directory, PERIOD_FILE, path);
    int error = read_policy_record(path, period->recorded);
    period->value = given != NULL ? given : PERIOD_DEFAULT;
    if (given == NULL && error == 0 && parse_period(path, period->recorded, period_us_in_out)) {
        period->value = period->recorded;
        fprintf(stderr, "quorderctl: using --full-every %s, as recorded in " PERIOD_FILE ".\n",
                period->value);
    } else if (given == NULL && error != 0 && error != ENOENT) {
        print_read_error(path, error);
    }
    period->needs_record =
        strcmp(period->value, error == ENOENT ? PERIOD_DEFAULT : period->recorded) != 0;
}

static void
print_choice(const struct policy_option *keep, const char *source, const struct scrub *scrub)
{
    const char *value = keep->value;
    if (is_in_minutes(value)) {
        fprintf(stderr,
                "quorderctl: warning: --keep %s is in minutes, not months. For months, use days, "
                "such as 90d. To silence this warning, write %llds.\n",
                value, (long long)(scrub->period_us / 1000000));
    }
    if (keep->needs_record && keep->recorded[0] != '\0') {
        fprintf(stderr, "quorderctl: pruning %s with --keep %s; it was --keep %s.\n",
                scrub->directory, value, keep->recorded);
    } else {
        fprintf(stderr, "quorderctl: pruning %s with --keep %s%s.\n", scrub->directory, value,
                source);
    }
}

bool
policy_choose(struct policy *policy, const struct ctl *ctl, int64_t *period_us_in_out,
              struct scrub *scrub)
{
    char path[SERIES_PATH_MAX];
    struct policy_option *keep = &policy->keep;
    const char *value = ctl->keep, *source = "";
    *policy = (struct policy){0};
    choose_period(&policy->period, ctl->full_every, scrub->directory, period_us_in_out);
    make_record_path(scrub->directory, KEEP_FILE, path);
    int error = read_policy_record(path, keep->recorded);
    if (value == NULL && error == 0) {
        value = keep->recorded;
        source = ", as recorded in " KEEP_FILE;
    } else if (value == NULL && error == ENOENT) {
        value = is_new_directory(scrub->directory) ? KEEP_DEFAULT : NULL;
        source = ", the default";
    } else if (value == NULL) {
        print_read_error(path, error);
    }
    scrub->keeps_all = value == NULL || !parse_limit(path, value, scrub);
    if (scrub->keeps_all) {
        policy_warn_of_suspension(scrub->directory);
        return true;
    }
    if (!fits_window(scrub, *period_us_in_out)) {
        fprintf(
            stderr,
            "quorderctl: --full-every exceeds --keep %s%s; lower --full-every, or raise --keep.\n",
            value, source);
        return false;
    }
    keep->value = value;
    keep->needs_record = strcmp(value, keep->recorded) != 0;
    print_choice(keep, source, scrub);
    return true;
}

/* The oldest moment of the window needs a full backup that is up to one period older. One more day
 * allows for a late one. */
void
policy_print_lifecycle(const struct scrub *scrub, int64_t full_period_us)
{
    const int64_t day_us = DAY_MS * 1000;
    int64_t window_us =
        scrub->count > 0 ? (int64_t)scrub->count * full_period_us : scrub->period_us;
    int64_t days = (window_us + full_period_us + day_us - 1) / day_us + 1;
    if (!scrub->keeps_all) {
        fprintf(
            stderr,
            "quorderctl: the bucket's lifecycle rule must keep objects for %lld days; with fewer, "
            "it deletes full backups that a restore needs.\n",
            (long long)days);
    }
}

static void
record_option(struct policy_option *option, const char *name, const char *directory,
              const char *file)
{
    char path[SERIES_PATH_MAX];
    struct buf line = {0};
    if (!option->needs_record) {
        return;
    }
    make_record_path(directory, file, path);
    buf_format(&line, "%s\n", option->value);
    if (file_replace(path, NULL, buf_bytes(&line), RECORD_MODE) && directory_sync(directory)) {
        option->needs_record = false;
    } else if (!option->is_failure_reported) {
        option->is_failure_reported = true;
        fprintf(stderr, "quorderctl: cannot record %s in %s: %s; retrying.\n", name, path,
                strerror(errno));
        (void)unlink(path); /* An outdated record could make the next run keep too little. */
    }
    buf_free(&line);
}

void
policy_record(struct policy *policy, const char *directory)
{
    record_option(&policy->keep, "--keep", directory, KEEP_FILE);
    record_option(&policy->period, "--full-every", directory, PERIOD_FILE);
}

void
policy_warn_of_suspension(const char *directory)
{
    fprintf(
        stderr,
        "quorderctl: warning: not pruning %s, because its last --keep is unknown. It will grow, "
        "and keep erased data. To resume pruning, restart with --keep, such as --keep 14d.\n",
        directory);
}
