/* See restore.h. Thread: main. */
#include "restore.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apply/apply.h"
#include "backup/archive.h"
#include "backup/rivals.h"
#include "backup/sealed.h"
#include "backup/successor.h"
#include "common/assert.h"
#include "common/level.h"
#include "common/moment.h"
#include "extract.h"
#include "lost/ancestry.h"
#include "lost/report.h"
#include "lost/summary.h"
#include "next_steps.h"
#include "process/budget.h"
#include "process/memory.h"
#include "replayer.h"
#include "selection.h"
#include "store/closure.h"
#include "store/files.h"
#include "store/index.h"
#include "store/principals.h"
#include "store/record.h"
#include "store/store.h"
#include "together.h"

struct restore {
    const struct restore_options *options;
    struct restore_until until;
    /* The backup is a directory. `quorderctl backup follow` may add log entries to it while members
     * are restored from it. */
    bool is_directory;
    /* `until` was set to the last entry of the members that were restored earlier (together.h). */
    bool continues;
    struct consensus_identity identity; /* The identity of the new member. */
    struct series series;               /* Zeros if the backup is a single archive. */
    struct selection selection;         /* Only `until` is set if the backup is a single archive. */
    /* The path of the archive with the snapshot from which the restore starts. Later log entries
     * are executed on top of it. `manifest` describes the snapshot. */
    char archive[SERIES_PATH_MAX];
    struct manifest manifest;
    char store[QO_PATH_MAX + 16];    /* The new store. */
    char database[QO_PATH_MAX + 32]; /* The directory with the store's database files. */
    struct applied_point point;      /* The restored state. */
    uint64_t confirmed_seq;          /* See execute_log(). */
    bool is_probe;                   /* The restore only finds `writer`, and leaves no files. */
    bool uses_damaged;               /* Full backups with a damaged table are not skipped. */
    uint64_t writer;                 /* The epoch that wrote the event or entry of --until. */
    struct next_steps next_steps;
    uint64_t closure;  /* Its id, or 0 with --open. */
    bool has_ancestry; /* Never set with --open. */
    json_t *report;    /* May be NULL with --open. */
    /* The paths of the omitted full backups that the restore needs, one in each line. If there are
     * any, it fails. */
    struct buf omitted;
    char *why;
};

/* Writes the reason to `why` and returns false. */
static bool
fail_restore(struct restore *restore, const char *reason)
{
    (void)snprintf(restore->why, RESTORE_WHY_MAX, "%s", reason);
    return false;
}

/* -- Omitted full backups ---------------------------------------------------------------------- */

/* Sets `manifest`. If a download has omitted the selected full backup, adds it to `omitted`. */
static bool
read_selected_manifest(struct restore *restore)
{
    const struct series_state *state =
        restore->is_directory ? &restore->series.states[restore->selection.state] : NULL;
    manifest_free(&restore->manifest);
    if (state == NULL || !state->is_omitted) {
        return archive_read(restore->archive, ARCHIVE_SKIM, NULL, &restore->manifest, restore->why);
    }
    restore->manifest = state->manifest;
    restore->manifest.files = (struct buf){0};
    buf_format(&restore->omitted, "%s\n", restore->archive);
    return true;
}

/* Finds the omitted full backups that the report needs, before the log is executed, which can take
 * hours. `store` is the extracted one, or NULL. */
static void
predict_omitted(struct restore *restore, struct store *store)
{
    const struct restore_options *options = restore->options;
    if (restore->is_directory && options->replayer != NULL && !restore->is_probe) {
        replay_list_omitted(&restore->series, &restore->manifest, &options->choice,
                            options->closed ? store : NULL, &restore->omitted);
    }
}

static void
report_omitted(struct restore *restore)
{
    selection_print(&restore->selection); /* A damaged file may be the reason. */
    (void)fprintf(stderr, "quorderd: the restore needs these full backups:\n");
    /* The filters of rclone match a base name in any subdirectory, but not a local path. */
    for (size_t at = 0, name = 0; at < restore->omitted.size; at++) {
        const char *paths = (const char *)restore->omitted.data;
        if (paths[at] == '\n') {
            (void)fprintf(stderr, "%.*s\n", (int)(at - name), paths + name);
        }
        name = paths[at] == '/' || paths[at] == '\n' ? at + 1 : name;
    }
    (void)fail_restore(
        restore,
        "the download has omitted the full backups above: fetch each with "
        "`rclone copy --include NAME REMOTE DIR`, where REMOTE and DIR are "
        "those of `backup download`. Once that has succeeded, restore again. If one is damaged or "
        "no longer exists in the off-site copy, create an empty file NAME" SERIES_FAILED
        " next to NAME" SERIES_OMITTED);
}

/* -- The report -------------------------------------------------------------------------------- */

static void
make_report(struct restore *restore)
{
    struct replayer *replayer = restore->options->replayer;
    restore->report = replayer != NULL
                          ? replayer_run(replayer, restore->options->closed, &restore->omitted)
                          : NULL;
    if (restore->report == NULL && (replayer != NULL || restore->options->closed)) {
        restore->report = report_new();
        report_add_unread(restore->report, restore->point.time, 0,
                          replayer != NULL ? "the replay of the rest of the backup failed"
                                           : "the rest of the backup was skipped");
        if (restore->has_ancestry) {
            ancestry_add_unknown(restore->report, "the earlier epochs were not read");
        }
    }
    struct rivals rivals;
    rivals_find(&restore->series, &restore->series, restore->point.epoch, &rivals);
    report_add_rivals(restore->report, &rivals);
    rivals_free(&rivals);
}

static bool
save_report(struct restore *restore)
{
    const char *directory = restore->options->directory;
    if (restore->closure == 0 || report_save(restore->report, directory, restore->closure)) {
        return true;
    }
    (void)snprintf(restore->why, RESTORE_WHY_MAX,
                   "cannot write %.400s/" REPORT_FILE
                   ": %s; delete the directory and restore again",
                   directory, strerror(errno));
    return false;
}

/* -- The state --------------------------------------------------------------------------------- */

/* Checks that the files of the closed store contain the whole restored state. This is necessary
 * because, on a full disk, closing the store loses the latest writes without reporting an error. */
static bool
check_store(struct restore *restore)
{
    struct applied_point stored;
    files_applied(restore->database, restore->manifest.shards, &stored);
    return stored.index == restore->point.index ||
           fail_restore(restore, "the disk is full: free some space and restore again");
}

static bool
check_expected_digest(struct restore *restore)
{
    const struct digest digest = apply_digest_at(&restore->point, restore->manifest.shards);
    char hex[2 * sizeof digest + 1];
    hash_hex(bytes_make(&digest, sizeof digest), hex);
    if (restore->options->digest == NULL || strcmp(restore->options->digest, hex) == 0) {
        return true;
    }
    *restore->options->differs_out = true;
    return fail_restore(restore, "the restored state does not have the expected digest");
}

/* An epoch inherits the events before its start, so the event may be from an earlier one. */
static uint64_t
find_writer(struct store *store, uint64_t seq)
{
    struct buf encoded = {0};
    struct event_record event;
    bool is_found = seq > 0 && store_get_event(store, seq, &encoded) &&
                    event_record_decode(seq, buf_bytes(&encoded), &event);
    buf_free(&encoded);
    return is_found ? event.epoch : store_applied(store)->epoch;
}

/* Opens the extracted files as a store, checks that the store matches the manifest, and executes
 * the later log entries of the backup. */
static bool
restore_state(struct restore *restore)
{
    const struct manifest *manifest = &restore->manifest;
    struct node_options budget = {.memory_bytes = restore->options->memory_bytes};
    (void)budget_divide(&budget, memory_limit());
    /* execute_log() may open a second store, so each gets half of a node's caches. */
    struct store_options options = {.directory = restore->store,
                                    .shards = manifest->shards,
                                    .block_cache_bytes = budget.block_cache_bytes / 2,
                                    .memtable_bytes = budget.memtable_bytes,
                                    .filter_bytes = budget.filter_bytes / 2};
    (void)snprintf(options.cluster_id, sizeof options.cluster_id, "%s", manifest->cluster_id);
    struct store *store = store_open(&options);
    const struct applied_point *point = store_applied(store);
    predict_omitted(restore, store);
    if (restore->omitted.size > 0) {
        store_close(store);
        return false;
    }
    bool right = point->index == manifest->index && point->seq == manifest->seq &&
                 memcmp(&point->digest, &manifest->digest, sizeof point->digest) == 0;
    right = right ? execute_log(store, &restore->series, restore->selection.until,
                                budget.cache_bytes / 2, &restore->confirmed_seq, restore->why)
                  : fail_restore(restore, "the snapshot in the backup does not match its manifest");
    restore->point = *point;
    if (restore->is_probe) {
        restore->writer = right ? find_writer(store, restore->until.seq) : point->epoch;
        store_close(store);
        return right;
    }
    right = right && selection_check(&restore->selection, point, restore->why);
    right = right && check_expected_digest(restore);
    /* Searches that the original cluster answered completely must not miss orders now. */
    while (right && store_fill_indexes(store, QO_INDEX_EVENTS_MAX)) {
    }
    if (right && restore->options->replayer != NULL) {
        replayer_prepare(restore->options->replayer, store, &options, budget.cache_bytes / 2,
                         restore->series.directory,
                         restore->until.seq > 0 || !restore->is_directory ? restore->archive : "");
    }
    if (restore->options->closed) {
        restore->has_ancestry = ancestry_exists(store);
        restore->closure = report_new_closure();
        store_start_closed(store, 1, restore->closure);
    } else if (restore->options->paused) {
        store_start_paused(store, 1); /* Any later entry may end the pause. */
    }
    next_steps_read(store, &restore->next_steps);
    if (restore->options->drop_tokens) {
        store_drop_tokens(store); /* store_adopt() writes this to the disk. */
        restore->next_steps.lacks_tokens = restore->next_steps.needs_secret;
    }
    store_adopt(store, restore->identity.cluster_id);
    store_close(store);
    return right && check_store(restore);
}

/* -- The member -------------------------------------------------------------------------------- */

/* Returns the origin, a number that identifies the new cluster (see consensus_origin()). It is a
 * hash whose input includes the index and the digest of the restored state. Only members with the
 * same origin can connect to each other, so members with different states never form a cluster. */
static uint64_t
origin_of(const struct restore *restore)
{
    uint8_t bytes[16 + sizeof restore->point.digest + 1];
    /* The closure keeps the members of an earlier attempt away. */
    put_le64(bytes, consensus_origin(&restore->identity) ^ restore->closure);
    put_le64(bytes + 8, restore->point.index);
    memcpy(bytes + 16, &restore->point.digest, sizeof restore->point.digest);
    /* Without these options, the origin is the one that earlier releases compute. */
    uint8_t options = (restore->options->drop_tokens ? 1 : 0) | (restore->options->paused ? 2 : 0);
    bytes[sizeof bytes - 1] = options;
    return hash_xxh64(bytes_make(bytes, sizeof bytes - (options == 0)));
}

static bool
create_node(struct restore *restore)
{
    char text[64];
    const struct applied_point *point = &restore->point;
    int size = snprintf(text, sizeof text, "checkpoint %" PRIu64 " term %" PRIu64, point->index,
                        point->term);
    QO_PRE(restore->identity.shards == restore->manifest.shards);
    QO_PRE(point->index >= restore->manifest.index); /* Executing the log raises the index. */
    restore->identity.joined_origin = origin_of(restore);
    restore->identity.joined_index = point->index;
    restore->identity.epoch = point->epoch;
    return consensus_end_restore(restore->options->directory, &restore->identity, point->term,
                                 bytes_make(text, (size_t)size), restore->why);
}

/* Completes the identity from the manifest: the number of shards, and the cluster id if the command
 * line has none. */
static bool
complete_identity(struct restore *restore)
{
    struct consensus_identity *identity = &restore->identity;
    const struct manifest *manifest = &restore->manifest;
    if (identity->cluster_id[0] == '\0') {
        (void)snprintf(identity->cluster_id, sizeof identity->cluster_id, "%s",
                       manifest->cluster_id);
    }
    if (identity->shards != 0 && identity->shards != manifest->shards) {
        (void)snprintf(restore->why, RESTORE_WHY_MAX,
                       "the backup has %" PRIu32 " shards, and a restore cannot change that",
                       manifest->shards);
        return false;
    }
    identity->shards = manifest->shards;
    return consensus_identity_fault(identity, restore->why) == NULL;
}

/* -- The backup -------------------------------------------------------------------------------- */

static bool
open_backup(struct restore *restore)
{
    char directory[QO_PATH_MAX + 1];
    struct stat found;
    const struct restore_options *options = restore->options;
    (void)snprintf(restore->archive, sizeof restore->archive, "%s", options->from);
    if (!sealed_check_download(options->from, restore->why)) {
        return false;
    }
    if (stat(options->from, &found) == 0 && S_ISDIR(found.st_mode)) {
        if (!sealed_locate(options->from, directory, restore->why) ||
            !history_open(&options->choice, directory, &restore->series, restore->why)) {
            return false;
        }
        restore->is_directory = true;
        if (restore->until.seq == 0 && restore->until.time == 0 && restore->until.index == 0) {
            restore->until.index = together_read(options->from, &options->identity);
            restore->continues = restore->until.index > 0;
        }
    }
    restore->selection = (struct selection){
        .series = &restore->series, .wanted = restore->until, .until = restore->until};
    return true;
}

static bool
open_archive(struct restore *restore)
{
    if (restore->is_directory) {
        if (!selection_choose(&restore->selection, restore->why)) {
            return false;
        }
        series_path(&restore->series, restore->series.states[restore->selection.state].name,
                    restore->archive);
    }
    if (!read_selected_manifest(restore)) {
        return false;
    }
    if (restore->manifest.level > LEVEL_NEWEST) {
        (void)snprintf(restore->why, RESTORE_WHY_MAX,
                       "the backup has level %" PRIu32 ", but this release only supports level %u: "
                       "install the newer release",
                       restore->manifest.level, LEVEL_NEWEST);
        return false;
    }
    return !selection_is_too_late(&restore->manifest, restore->until) ||
           fail_restore(restore, "the backup is later than --until: use an earlier one");
}

static void
print_summary(const struct restore *restore)
{
    char time[MOMENT_TEXT_SIZE];
    const struct consensus_identity *identity = &restore->identity;
    moment_to_text(restore->point.time, time);
    (void)printf("%s is member %" PRIu32 " of cluster %s, with everything up to event %" PRIu64
                 " of %s.\n",
                 restore->options->directory, identity->node_id, identity->cluster_id,
                 restore->point.seq, time);
    if (restore->confirmed_seq < restore->point.seq) {
        (void)printf("The events after %" PRIu64 " were computed from the log, and the backup has "
                     "no digest of the cluster to compare them with.\n",
                     restore->confirmed_seq);
    }
}

/* After a restore or a recovery, a cluster uses seqs and indexes again for other events and
 * entries. Prints which history --until has selected, if the directory also has another one. */
static void
print_later_epoch(const struct restore *restore)
{
    char time[MOMENT_TEXT_SIZE];
    uint64_t later = series_next_epoch(&restore->series, restore->point.epoch);
    if (!restore->options->closed && !restore->continues &&
        selection_may_be_ambiguous(&restore->selection)) {
        (void)printf("--until has selected epoch %" PRIu32
                     ". An earlier epoch can have the same number: select it with a time.\n",
                     restore->point.epoch);
    }
    if (later == 0 || restore->until.time > 0) {
        return;
    }
    moment_to_text((int64_t)later * 1000000, time);
    (void)printf("These are the events from before %s, when the cluster was restored or recovered. "
                 "Since then, the same numbers can belong to other events: select those with a "
                 "time.\n",
                 time);
}

/* Explains why events after --until were restored: one command can have several events, which are
 * restored together. */
static void
print_later_events(const struct restore *restore)
{
    uint64_t until = restore->until.seq;
    if (until > 0 && restore->point.seq > until) {
        (void)printf("Event %" PRIu64 " belongs to the same step as those up to %" PRIu64
                     ", so they were restored too.\n",
                     until, restore->point.seq);
    }
}

static bool
note_command(void *context, const struct journal_entry *entry)
{
    uint64_t *last = context;
    /* Raft's own entries have no bytes. */
    *last = entry->bytes.data != NULL ? entry->index : *last;
    return true;
}

/* Prints a note if log entries were added to the backup directory after the first member was
 * restored. They were not restored to this member, because all members need the same state. */
static void
print_newer_entries(const struct restore *restore)
{
    char why[ARCHIVE_WHY_MAX];
    uint64_t last = 0;
    const struct applied_point *point = &restore->point;
    /* Errors are ignored: damage in later entries does not affect the restored member. */
    (void)series_walk(&restore->series, point->epoch, point->index + 1, note_command, &last, why);
    if (last > point->index) {
        (void)printf("The backup has newer entries, up to @%" PRIu64
                     ", which these members do not have. To restore them too, restore all members "
                     "again with `--until @%" PRIu64 "`.\n",
                     last, last);
    }
}

/* Records the last restored entry for the other members, because the directory may grow before they
 * are restored from it. */
static void
record_end(const struct restore *restore)
{
    const struct restore_options *options = restore->options;
    bool has_until = options->until.seq > 0 || options->until.time > 0 || options->until.index > 0;
    if (!restore->is_directory || has_until || options->identity.members_count < 2) {
        return;
    }
    together_write(options->from, &options->identity, restore->point.index, restore->continues);
    (void)printf(
        "%sIf you restore the other members from another copy of the backup, or more than %d "
        "minutes from now, use `--until @%" PRIu64 "`, because all need the same state.\n",
        restore->continues ? "This is the state of the members that were restored before. " : "",
        TOGETHER_S / 60, restore->point.index);
    if (restore->continues) {
        print_newer_entries(restore);
    }
}

static bool
restore_into(struct restore *restore)
{
    char room[QO_PATH_MAX + 1];
    const char *directory = restore->options->directory;
    if (restore->omitted.size > 0) {
        predict_omitted(restore, NULL);
        return false;
    }
    if (!consensus_begin_restore(directory, room, restore->why)) {
        return false;
    }
    (void)snprintf(restore->store, sizeof restore->store, "%s/store", room);
    int size =
        snprintf(restore->database, sizeof restore->database, "%s/" STORE_DATABASE, restore->store);
    QO_ASSERT(size > 0 && (size_t)size < sizeof restore->database);
    bool restored =
        extract_archive(restore->archive, restore->database, restore->uses_damaged, restore->why) &&
        restore_state(restore);
    if (restore->is_probe) {
        consensus_cancel_restore(directory);
        return restored;
    }
    if (restored) {
        make_report(restore);
        restored = restore->omitted.size == 0 && create_node(restore);
    }
    if (!restored) {
        consensus_cancel_restore(directory);
    }
    return restored && save_report(restore);
}

/* The report covers only the history after the restored state. So a number must select
 * the epoch that wrote it, and is rejected if several did. Only executing the log shows which
 * events an epoch has. */
static bool
select_writer(struct restore *restore)
{
    struct selection *selection = &restore->selection;
    uint64_t writer = 0, below_epoch = 0;
    int64_t writer_time = 0;
    restore->is_probe = true;
    while (open_archive(restore)) {
        if (restore->omitted.size > 0) { /* Only looks for more of them. */
            selection->below_epoch = selection->range.epoch;
            continue;
        }
        restore->point = (struct applied_point){0};
        bool is_reached = restore_into(restore);
        if (restore->point.index == 0) {
            if (!selection_retry(selection, &restore->point)) {
                return false;
            }
            continue;
        }
        selection->below_epoch = selection->range.epoch;
        if (!is_reached && selection_is_past_epoch(selection, &restore->point)) {
            continue;
        }
        if (writer != 0 && writer != restore->writer) {
            char earlier[MOMENT_TEXT_SIZE], later[MOMENT_TEXT_SIZE];
            moment_to_text(restore->point.time, earlier);
            moment_to_text(writer_time, later);
            (void)snprintf(restore->why, RESTORE_WHY_MAX,
                           "--until is ambiguous, because the cluster has reused numbers after a "
                           "restore or a recovery. Use a time instead, such as %s or %s",
                           earlier, later);
            return false;
        }
        writer = restore->writer;
        writer_time = restore->point.time;
        below_epoch = selection->range.epoch + 1;
    }
    restore->is_probe = false;
    selection->below_epoch = below_epoch;
    return restore->omitted.size == 0;
}

/* Checks that the options identify one history, in this directory and in those next to it. */
static bool
check_history(struct restore *restore)
{
    const struct history_choice *choice = &restore->options->choice;
    bool is_closed = restore->options->closed;
    uint64_t start = restore->manifest.epoch;
    if (!restore->is_directory) {
        return (choice->successors == NULL && choice->epoch == 0 && choice->staging_count == 0) ||
               fail_restore(restore,
                            "--successor, --epoch and --staging-epochs need a directory as --from");
    }
    /* The successors come first, so that the operator sees every overlap before accepting them. */
    return (!is_closed ||
            successors_check_choice(&restore->series, start, choice->successors, restore->why)) &&
           history_check(choice, restore->series.directory, start, is_closed, restore->why);
}

static bool
try_full_backups(struct restore *restore)
{
    if (restore->options->closed && selection_may_be_ambiguous(&restore->selection) &&
        !select_writer(restore)) {
        return false;
    }
    while (open_archive(restore) && complete_identity(restore) && check_history(restore)) {
        restore->point = (struct applied_point){0};
        if (restore_into(restore)) {
            return true;
        }
        bool has_begun = restore->store[0] != '\0'; /* The node directory was usable. */
        if (!restore->is_directory || !has_begun || restore->omitted.size > 0 ||
            !selection_retry(&restore->selection, &restore->point)) {
            return false;
        }
        next_steps_free(&restore->next_steps);
    }
    return false;
}

/* -- Damaged full backups ---------------------------------------------------------------------- */

static struct {
    const struct restore *restore;
    char refusal[RESTORE_WHY_MAX]; /* Why the intact full backups do not suffice. */
} last_resort;

/* A store cannot return from a read of a damaged block, so the restore ends here. */
static _Noreturn void
exit_for_damage(void)
{
    const struct restore *restore = last_resort.restore;
    (void)fprintf(stderr,
                  "quorderd: %s cannot be restored, because the restore needs a damaged block.\n",
                  restore->archive);
    if (restore->is_directory) {
        (void)fprintf(stderr, "Without damaged backups: %s.\n", last_resort.refusal);
    } else {
        (void)fprintf(stderr, "Restore an earlier, intact full backup instead.\n");
    }
    /* The store is still open. Under another name, its background threads can add no files. */
    char hidden[sizeof restore->store + sizeof ".failed"];
    (void)snprintf(hidden, sizeof hidden, "%s.failed", restore->store);
    (void)rename(restore->store, hidden);
    consensus_cancel_restore(restore->options->directory);
    restore->options->before_exit();
    _exit(FATAL_DIRECTORY);
}

/* Reports whether a full backup that the failed restore has skipped might let it succeed. */
static bool
may_need_damaged(const struct restore *restore)
{
    bool has_skipped = strstr(restore->why, ARCHIVE_DAMAGED_TABLE) != NULL;
    for (uint32_t i = 0; i < restore->series.damaged_count; i++) {
        has_skipped |= strstr(restore->series.damaged[i].why, ARCHIVE_DAMAGED_TABLE) != NULL;
    }
    /* An omitted one may be intact. A report shows that the state itself was restored. */
    return has_skipped && restore->omitted.size == 0 && restore->report == NULL;
}

static struct restore
new_restore(const struct restore_options *options, char *why_out)
{
    return (struct restore){
        .options = options, .until = options->until, .identity = options->identity, .why = why_out};
}

static void
free_restore(struct restore *restore)
{
    manifest_free(&restore->manifest);
    buf_free(&restore->omitted);
    json_decref(restore->report);
    next_steps_free(&restore->next_steps);
    series_close(&restore->series);
}

/* Starts again, because the series has dropped the damaged full backups. */
static bool
try_damaged_backups(struct restore *restore)
{
    last_resort.restore = restore;
    (void)snprintf(last_resort.refusal, sizeof last_resort.refusal, "%s", restore->why);
    free_restore(restore);
    *restore = new_restore(restore->options, restore->why);
    restore->uses_damaged = true;
    *restore->options->differs_out = false;
    fatal_handle_corruption(exit_for_damage);
    bool restored = open_backup(restore) && try_full_backups(restore);
    fatal_handle_corruption(NULL);
    return restored;
}

/* -- The command ------------------------------------------------------------------------------- */

static void
print_instant(const struct restore_options *options)
{
    char time[MOMENT_TEXT_SIZE];
    if (options->until.time == 0) {
        return;
    }
    moment_to_text(options->until.time, time);
    (void)printf("Restoring the state of %s.%s\n", time,
                 options->identity.members_count > 1 ? " Use exactly this --until for every member."
                                                     : "");
    (void)fflush(stdout);
}

bool
restore_member(const struct restore_options *options, char *why_out)
{
    struct restore restore = new_restore(options, why_out);
    static_assert(RESTORE_WHY_MAX >= CONSENSUS_TEXT_MAX && RESTORE_WHY_MAX >= ARCHIVE_WHY_MAX,
                  "every reason fits");
    print_instant(options);
    bool restored = open_backup(&restore) && try_full_backups(&restore);
    if (!restored && options->accepts_damage && may_need_damaged(&restore)) {
        restored = try_damaged_backups(&restore);
    }
    if (restore.omitted.size > 0) {
        report_omitted(&restore);
    }
    if (restored) {
        print_summary(&restore);
        if (restore.is_directory) {
            selection_print(&restore.selection);
        }
        print_later_events(&restore);
        print_later_epoch(&restore);
        record_end(&restore);
        summary_print(restore.report, options->closed);
        next_steps_print(&restore.next_steps, restore.report, options->directory,
                         options->identity.members_count);
    }
    free_restore(&restore);
    return restored;
}
