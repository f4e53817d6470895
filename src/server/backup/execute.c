/* See execute.h. Thread: main. */
#include "execute.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apply/apply.h"
#include "backup/digest_file.h"
#include "common/arena.h"
#include "common/assert.h"
#include "common/moment.h"
#include "common/progress.h"
#include "common/times.h"
#include "store/files.h"

/* In --until, a number below this one is the seq of an event. Any other number is a time in
 * microseconds since 1970; as a time, TIMES_BEGIN is in 1973. */
#define TIMES_BEGIN UINT64_C(100000000000000)

bool
restore_until_read(const char *text, struct restore_until *until)
{
    char *end, ignored[TIME_WHY_SIZE];
    *until = (struct restore_until){0};
    if (moment_read(text, &until->time) || time_read(bytes_text(text), &until->time, ignored)) {
        return until->time > 0; /* 0 would restore everything. */
    }
    until->time = 0;
    errno = 0;
    bool is_index = text[0] == '@';
    text += is_index ? 1 : 0;
    uint64_t number = text[0] >= '0' && text[0] <= '9' ? strtoull(text, &end, 10) : 0;
    if (number == 0 || *end != '\0' || errno != 0 || number > INT64_MAX) {
        return false;
    }
    if (is_index) {
        until->index = number;
        return true;
    }
    until->seq = number < TIMES_BEGIN ? number : 0;
    until->time = number < TIMES_BEGIN ? 0 : (int64_t)number;
    return true;
}

/* Limits the work of look_ahead(). `backup follow` records a digest about every second, but has
 * none for the time in which it was not running, or was of an earlier release. */
enum { LOOK_AHEAD_ENTRIES_MAX = 100000 };

enum fault { FAULT_NONE, FAULT_DAMAGED, FAULT_OTHER_DIGEST };

struct execution {
    const struct series *series;
    struct restore_until until;
    struct store *store;
    uint64_t cache_bytes;
    struct apply *apply;
    struct arena results;
    uint64_t epoch; /* That of the snapshot. */
    uint64_t index; /* The last entry that was executed, or was one of Raft's own. */
    /* The cluster's digests after the entries that follow `index`. */
    const struct digest_record *digests;
    size_t digests_count;
    uint64_t confirmed_seq; /* The events up to this one are known to be the cluster's. */
    int64_t time;           /* The latest time of the snapshot and of the entries that were read. */
    int64_t first_time;
    struct progress progress; /* Measured in the cluster's time. */
    bool has_looked_ahead;
    enum fault fault;
};

static bool execute_entry(void *context, const struct journal_entry *entry);

static uint64_t
last_seq(const struct execution *execution)
{
    return store_applied(execution->store)->seq;
}

static bool
has_event(const struct execution *execution)
{
    return execution->until.seq > 0 && last_seq(execution) >= execution->until.seq;
}

/* Reports whether the log has reached the requested entry or time. Later damage is then irrelevant.
 */
static bool
has_moment(const struct execution *execution)
{
    const struct restore_until *until = &execution->until;
    return (until->index > 0 && execution->index >= until->index) ||
           (until->time > 0 && execution->time >= until->time);
}

/* Executes the entries up to `until`. Returns false if the log is incomplete before that. */
static bool
execute_entries(struct execution *execution, char *why_out)
{
    const struct apply_options options = {.cache_bytes = execution->cache_bytes,
                                          .last_seq = execution->until.seq};
    execution->apply = apply_open(execution->store, &options);
    bool is_complete = has_event(execution) ||
                       series_walk(execution->series, execution->epoch, execution->index + 1,
                                   execute_entry, execution, why_out) ||
                       has_moment(execution);
    apply_close(execution->apply);
    arena_free(&execution->results);
    return is_complete;
}

static bool
can_look_ahead(const struct execution *execution)
{
    return execution->fault == FAULT_NONE && !execution->has_looked_ahead &&
           execution->digests_count > 0 &&
           execution->digests->index - execution->index <= LOOK_AHEAD_ENTRIES_MAX;
}

/* Compares the next digest although it is after the end of the restore, by executing the entries up
 * to there on a copy of the store. If one of them is missing or damaged, the events stay
 * unconfirmed. */
static void
look_ahead(struct execution *execution)
{
    char ignored[ARCHIVE_WHY_MAX];
    struct execution ahead = {
        .series = execution->series,
        .until = {.index = execution->digests->index},
        .store = store_open_copy(execution->store, execution->series->cluster_id),
        .cache_bytes = execution->cache_bytes,
        .epoch = execution->epoch,
        .index = execution->index,
        .digests = execution->digests,
        .digests_count = 1,
        .confirmed_seq = execution->confirmed_seq,
    };
    (void)execute_entries(&ahead, ignored);
    store_remove_copy(ahead.store);
    execution->has_looked_ahead = true;
    execution->confirmed_seq = ahead.confirmed_seq;
    if (ahead.fault == FAULT_OTHER_DIGEST) {
        execution->fault = FAULT_OTHER_DIGEST;
    }
}

/* Compares the state with the cluster's, if the backup has the digest after the last entry. */
static void
compare_digest(struct execution *execution)
{
    if (execution->digests_count == 0 || execution->digests->index != execution->index) {
        return;
    }
    struct digest own = apply_digest(execution->apply);
    if (memcmp(&own, &execution->digests->digest, sizeof own) != 0) {
        execution->fault = FAULT_OTHER_DIGEST;
        return;
    }
    execution->confirmed_seq = last_seq(execution);
    execution->digests++;
    execution->digests_count--;
}

static void
execute_commands(struct execution *execution, const struct journal_entry *entry)
{
    struct apply_results results;
    /* The entry with the requested event may be executed only in part, and then has another digest.
     * So the look-ahead must begin before that entry. */
    if (execution->until.seq > 0 && can_look_ahead(execution) &&
        execution->digests->seq >= execution->until.seq) {
        look_ahead(execution);
    }
    arena_reset(&execution->results);
    apply_execute(execution->apply, entry->index, entry->term, entry->bytes, &execution->results,
                  &results);
    apply_commit(execution->apply);
}

static bool
execute_entry(void *context, const struct journal_entry *entry)
{
    struct execution *execution = context;
    const struct restore_until *until = &execution->until;
    struct entry_header header = {0};
    struct cursor commands;
    bool has_commands = entry->bytes.data != NULL; /* Raft's own entries have none. */
    if (until->index > 0 && entry->index > until->index) {
        return false;
    }
    if (has_commands && !entry_open(entry->bytes, &header, &commands)) {
        execution->fault = FAULT_DAMAGED;
        return false;
    }
    execution->time = header.time > execution->time ? header.time : execution->time;
    progress_set(&execution->progress, (uint64_t)(execution->time - execution->first_time));
    if (until->time > 0 && header.time > until->time) {
        return false;
    }
    if (has_commands) {
        execute_commands(execution, entry);
    }
    execution->index = entry->index;
    if (has_event(execution) || execution->fault != FAULT_NONE) {
        return false;
    }
    compare_digest(execution);
    return execution->fault == FAULT_NONE;
}

static bool
check_fault(const struct execution *execution, char *why_out)
{
    const char *directory = execution->series->directory;
    if (execution->fault == FAULT_DAMAGED) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%.400s has an entry that cannot be executed",
                       directory);
    } else if (execution->fault == FAULT_OTHER_DIGEST) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "the log in %.300s does not reproduce the results that the cluster had at "
                       "entry %" PRIu64 ": restore with the release that the cluster ran. If it "
                       "was reverted to a disk snapshot, follow "
                       "docs/operate/runbooks/reverted-cluster.md",
                       directory, execution->digests->index);
    }
    return execution->fault == FAULT_NONE;
}

/* Returns whether the log reaches the requested event, entry or time. */
static bool
check_reached(const struct execution *execution, char *why_out)
{
    char time[MOMENT_TEXT_SIZE];
    const struct applied_point *point = store_applied(execution->store);
    int64_t last =
        execution->series->time > execution->time ? execution->series->time : execution->time;
    moment_to_text(last, time);
    if (point->seq < execution->until.seq) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "the backup ends with event %" PRIu64 ": omit --until to restore all of it",
                       point->seq);
    } else if (execution->index < execution->until.index) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "the backup ends with log entry %" PRIu64
                       ", before --until: use a newer copy of the backup",
                       execution->index);
    } else if (execution->until.time > last) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "the backup ends at %s: omit --until to restore all of it", time);
    } else {
        return true;
    }
    return false;
}

/* Adds a hint to the error message: the value of --until that restores everything before the
 * fault, the gap in the log, or the next epoch. */
static void
append_last_event(const struct execution *execution, char *why_out)
{
    size_t size = strlen(why_out);
    uint64_t seq =
        execution->fault == FAULT_OTHER_DIGEST ? execution->confirmed_seq : last_seq(execution);
    if (seq > 0) {
        (void)snprintf(why_out + size, ARCHIVE_WHY_MAX - size,
                       ". `--until %" PRIu64 "` restores everything before that", seq);
    }
}

/* Estimates the time at which the restore ends. */
static int64_t
estimate_end(const struct execution *execution)
{
    const struct series *series = execution->series;
    int64_t end = execution->until.time;
    for (uint32_t i = series->segments_count; i > 0 && end == 0; i--) {
        const struct series_segment *segment = &series->segments[i - 1];
        end = segment->epoch == execution->epoch ? segment->contents.time : 0;
    }
    for (uint32_t i = 0; i < series->states_count; i++) {
        const struct manifest *later = &series->states[i].manifest;
        end = later->at > execution->time && later->at < end ? later->at : end;
    }
    return end > execution->time ? end : execution->time;
}

bool
execute_log(struct store *store, const struct series *series, struct restore_until until,
            uint64_t cache_bytes, uint64_t *confirmed_seq_out, char *why_out)
{
    const struct applied_point *point = store_applied(store);
    struct buf digests = {0};
    digest_file_read(series, point->epoch, point->index + 1, &digests);
    struct execution execution = {
        .series = series,
        .until = until,
        .store = store,
        .cache_bytes = cache_bytes,
        .epoch = point->epoch,
        .index = point->index,
        .digests = (const struct digest_record *)(const void *)digests.data,
        .digests_count = digests.size / sizeof(struct digest_record),
        .confirmed_seq = point->seq,
        .time = point->time,
        .first_time = point->time,
    };
    progress_begin(&execution.progress, "Executing the log",
                   (uint64_t)(estimate_end(&execution) - point->time));
    bool right = execute_entries(&execution, why_out);
    progress_end(&execution.progress);
    if (right && last_seq(&execution) > execution.confirmed_seq && can_look_ahead(&execution)) {
        look_ahead(&execution);
    }
    right = right && check_fault(&execution, why_out);
    if (right && until.seq == 0 && until.index == 0 && !has_moment(&execution)) {
        /* An event or an entry is a position in this epoch. A time, or the end, may be later. */
        right = series_check_epoch(series, execution.epoch, until.time, why_out);
    }
    if (!right) {
        append_last_event(&execution, why_out);
    }
    right = right && check_reached(&execution, why_out);
    *confirmed_seq_out = execution.confirmed_seq;
    buf_free(&digests);
    return right;
}
