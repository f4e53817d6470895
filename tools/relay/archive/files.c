/* See files.h. Thread: the worker. */
#include "archive/files.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/record.h"
#include "common/directory.h"
#include "relay.h"
#include "tools/times.h"

#define PARTIAL_NAME ".partial"
#define EPOCH_NAME ".epoch"
#define NEW_EPOCH_NAME ".epoch.new"
#define OLDER_NAME ".older"
#define DAY_PATTERN "[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]"
#define DIGITS "0123456789"
/* The fastest level. Events repeat so much that its files are little larger. */
#define GZIP_MODE "wb1"

enum { SEQ_DIGITS = 20, DAY_SIZE = sizeof "YYYY-MM-DD", NAME_SIZE = 80 };

static bool
report_errno(const struct files *files, const char *action, const char *name)
{
    relay_log("cannot %s %s/%s: %s", action, files->path, name, strerror(errno));
    return false;
}

static bool
sync_directory(int parent, const char *name)
{
    int directory = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_synced = directory >= 0 && fsync(directory) == 0;
    if (directory >= 0) {
        (void)close(directory);
    }
    return is_synced;
}

/* -- Opening --------------------------------------------------------------------------------- */

/* Like `mkdir -p`, and syncs each new entry. */
static bool
make_directories(const char *path)
{
    char part[ADDRESS_SIZE + sizeof "/.."];
    for (int size = 1; path[size - 1] != '\0'; size++) {
        if (path[size] != '/' && path[size] != '\0') {
            continue;
        }
        (void)snprintf(part, sizeof part, "%.*s", size, path);
        if (mkdir(part, 0777) == 0) {
            (void)snprintf(part, sizeof part, "%.*s/..", size, path);
            if (!sync_directory(AT_FDCWD, part)) {
                return false;
            }
        } else if (errno != EEXIST) {
            return false;
        }
    }
    return true;
}

/* Returns LAST of a name FIRST-LAST.jsonl.gz, or 0 for any other name. */
static uint64_t
last_seq_of(const char *name)
{
    if (strspn(name, DIGITS) != SEQ_DIGITS || name[SEQ_DIGITS] != '-') {
        return 0;
    }
    const char *last = name + SEQ_DIGITS + 1;
    bool matches =
        strspn(last, DIGITS) == SEQ_DIGITS && strcmp(last + SEQ_DIGITS, ".jsonl.gz") == 0;
    return matches ? strtoull(last, NULL, 10) : 0;
}

static DIR *
open_listing(const struct files *files, const char *name)
{
    int directory = openat(files->directory, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return directory >= 0 ? fdopendir(directory) : NULL;
}

static bool
scan_day(struct files *files, const char *day, char newest[NAME_SIZE])
{
    DIR *listing = open_listing(files, day);
    if (listing == NULL) { /* Another program may be moving old days away. */
        return errno == ENOENT || report_errno(files, "read", day);
    }
    int error = 0;
    const char *name = NULL;
    while ((name = directory_next(listing, &error)) != NULL) {
        if (last_seq_of(name) > files->archived_seq) {
            files->archived_seq = last_seq_of(name);
            (void)snprintf(newest, NAME_SIZE, "%.10s/%.60s", day, name);
        }
    }
    (void)closedir(listing);
    errno = error;
    return error == 0 || report_errno(files, "read", day);
}

/* Sets `archived_seq`, and `newest` to the path of the file that ends with it. */
static bool
scan_days(struct files *files, char newest[NAME_SIZE])
{
    DIR *listing = open_listing(files, ".");
    if (listing == NULL) {
        return report_errno(files, "read", "");
    }
    int error = 0;
    bool is_read = true;
    const char *name = NULL;
    while (is_read && (name = directory_next(listing, &error)) != NULL) {
        is_read = fnmatch(DAY_PATTERN, name, 0) != 0 || scan_day(files, name, newest);
    }
    (void)closedir(listing);
    errno = error;
    return is_read && (error == 0 || report_errno(files, "read", ""));
}

/* Leaves `record` unchanged if the file does not exist. */
static bool
read_record(const struct files *files, const char *name, struct record *record)
{
    int file = openat(files->directory, name, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return errno == ENOENT || report_errno(files, "read", name);
    }
    *record = record_read_last(file);
    return true;
}

/* Sets `epoch` and `last`. An older relay records no event in .epoch, so the newest file can have a
 * later one. That file can also end with an event from before a restore, with an earlier epoch. */
static bool
read_records(struct files *files, const char *newest)
{
    struct record stored = {0}, archived = {0};
    if (!read_record(files, EPOCH_NAME, &stored) ||
        (stored.event.seq < files->archived_seq && !read_record(files, newest, &archived))) {
        return false;
    }
    files->personal = stored.personal;
    files->epoch = stored.epoch != 0 ? stored.epoch : archived.epoch;
    files->last = archived.epoch == files->epoch && archived.event.seq > stored.event.seq
                      ? archived.event
                      : stored.event;
    if (files->epoch == 0 && (stored.is_damaged || archived.is_damaged)) {
        relay_log("%s/%s is damaged: it has no epoch", files->path,
                  archived.is_damaged ? newest : EPOCH_NAME);
        return false;
    }
    return true;
}

/* An empty file means that no event is archived yet. */
static bool
read_older(struct files *files)
{
    char digits[SEQ_DIGITS + 1] = "";
    files->older = openat(files->directory, OLDER_NAME, O_RDWR | O_CLOEXEC);
    if (files->older < 0 || read(files->older, digits, SEQ_DIGITS) < 0) {
        return errno == ENOENT || report_errno(files, "read", OLDER_NAME);
    }
    uint64_t seq = strtoull(digits, NULL, 10);
    files->archived_seq = seq > files->archived_seq ? seq : files->archived_seq;
    return true;
}

bool
files_open(struct files *files, const char *path)
{
    char newest[NAME_SIZE] = "";
    *files = (struct files){.path = path, .directory = -1, .older = -1, .partial = -1};
    if (make_directories(path)) {
        files->directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    if (files->directory < 0) {
        return report_errno(files, "open", "");
    }
    if (flock(files->directory, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK) {
            return report_errno(files, "lock", "");
        }
        relay_log("another relay uses %s", path);
        return false;
    }
    if (unlinkat(files->directory, PARTIAL_NAME, 0) != 0 && errno != ENOENT) {
        return report_errno(files, "remove", PARTIAL_NAME);
    }
    if (!scan_days(files, newest) || !read_records(files, newest) || !read_older(files)) {
        return false;
    }
    /* The last relay may have been killed before it synced the name of the newest file. */
    newest[DAY_SIZE - 1] = '\0';
    return newest[0] == '\0' || sync_directory(files->directory, newest) ||
           report_errno(files, "sync", newest);
}

static void
close_partial(struct files *files)
{
    if (files->stream != NULL) {
        (void)gzclose(files->stream);
    }
    if (files->partial >= 0) {
        (void)close(files->partial);
    }
    files->stream = NULL;
    files->partial = -1;
    files->size = 0;
}

void
files_close(struct files *files)
{
    close_partial(files);
    if (files->older >= 0) {
        (void)close(files->older);
    }
    if (files->directory >= 0) {
        (void)close(files->directory);
    }
}

/* -- Writing --------------------------------------------------------------------------------- */

static bool
open_partial(struct files *files)
{
    files->partial =
        openat(files->directory, PARTIAL_NAME, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    return files->partial >= 0;
}

/* Syncs the partial file and renames it to `name`, which is in the directory `parent`. */
static bool
rename_partial(const struct files *files, const char *parent, const char *name)
{
    return fsync(files->partial) == 0 &&
           renameat(files->directory, PARTIAL_NAME, files->directory, name) == 0 &&
           sync_directory(files->directory, parent);
}

bool
files_set_epoch(struct files *files, uint64_t epoch)
{
    int directory = files->directory;
    int file = openat(directory, NEW_EPOCH_NAME, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    bool is_set =
        (file >= 0 && record_write(file, epoch, files->last, files->personal == PERSONAL_WITH) &&
         fsync(file) == 0 && renameat(directory, NEW_EPOCH_NAME, directory, EPOCH_NAME) == 0 &&
         fsync(directory) == 0) ||
        report_errno(files, "write", EPOCH_NAME);
    if (file >= 0) {
        (void)close(file);
    }
    files->epoch = epoch;
    return is_set;
}

bool
files_begin_older(struct files *files)
{
    if (files->older < 0) {
        files->older = openat(files->directory, OLDER_NAME, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    }
    return (files->older >= 0 && fsync(files->directory) == 0) ||
           report_errno(files, "write", OLDER_NAME);
}

bool
files_end_older(struct files *files)
{
    (void)close(files->older);
    files->older = -1;
    return (unlinkat(files->directory, OLDER_NAME, 0) == 0 && fsync(files->directory) == 0) ||
           report_errno(files, "remove", OLDER_NAME);
}

static bool
save_older(const struct files *files)
{
    char digits[SEQ_DIGITS + 1];
    (void)snprintf(digits, sizeof digits, "%020llu", (unsigned long long)files->archived_seq);
    return (pwrite(files->older, digits, SEQ_DIGITS, 0) == SEQ_DIGITS &&
            fsync(files->older) == 0) ||
           report_errno(files, "write", OLDER_NAME);
}

bool
files_append(struct files *files, const struct qo_event *event, struct bytes line)
{
    if (files->size == 0 && open_partial(files)) {
        /* gzclose() closes its descriptor, and the file must be synced after that. */
        files->stream = gzdopen(dup(files->partial), GZIP_MODE);
        files->first_seq = event->seq;
        files->first_at_us = event->at_us;
    }
    if (files->stream == NULL || gzfwrite(line.data, 1, line.size, files->stream) != line.size ||
        gzputc(files->stream, '\n') < 0) {
        (void)report_errno(files, "write", PARTIAL_NAME);
        close_partial(files);
        return false;
    }
    files->size += line.size + 1;
    files->last_seq = event->seq;
    if (event->epoch == files->epoch) {
        files->last = (struct event_mark){.seq = event->seq, .at_us = event->at_us};
    }
    return true;
}

bool
files_finish_open(struct files *files)
{
    char day[TIME_TEXT_SIZE], name[NAME_SIZE];
    if (files->size == 0) {
        return true;
    }
    time_to_text(files->first_at_us, day);
    day[DAY_SIZE - 1] = '\0';
    (void)snprintf(name, sizeof name, "%.10s/%020llu-%020llu.jsonl.gz", day,
                   (unsigned long long)files->first_seq, (unsigned long long)files->last_seq);
    /* First, so that the record covers every file that can be moved away. If the relay crashes in
     * between, the record still names an event that the cluster must have. */
    bool is_recorded = files_set_epoch(files, files->epoch);
    bool is_flushed = gzclose(files->stream) == Z_OK;
    files->stream = NULL;
    bool is_finished =
        (is_flushed && (mkdirat(files->directory, day, 0777) == 0 || errno == EEXIST) &&
         fsync(files->directory) == 0 && rename_partial(files, day, name)) ||
        report_errno(files, "write", name);
    close_partial(files);
    if (is_finished) {
        files->archived_seq = files->last_seq;
    }
    return is_recorded && is_finished && (files->older < 0 || save_older(files));
}
