/* See archive.h. Thread: the worker. */
#include "archive/archive.h"

#include <stdlib.h>
#include <string.h>

#include "archive/files.h"
#include "archive/personal.h"
#include "common/clock.h"
#include "history.h"
#include "metrics.h"
#include "tools/json.h"
#include "tools/older.h"
#include "tools/options.h"
#include "tools/results.h"

struct archive {
    struct relay *relay;
    struct files files;
    struct personal_names personal;
    struct history history;
    uint64_t epoch, next_seq;
    uint64_t held_seq;
    json_t *machines; /* Of keep.status, while the events up to `held_seq` are copied; else NULL. */
    int64_t finish_us; /* When the open file is due. */
    int status;
};

static bool
archive_continues(const struct archive *archive)
{
    return archive->status == EXIT_OK && !relay_is_stopping(archive->relay);
}

static void
report_restore(struct archive *archive, uint64_t epoch)
{
    relay_log("the cluster was restored, or is another one: its epoch is %llu, but the archive in "
              "%s has epoch %llu; start a new archive, with another name and directory, and "
              "run `quorderctl keep release %s`, or the old hold stops retention",
              (unsigned long long)epoch, archive->files.path, (unsigned long long)archive->epoch,
              archive->relay->name);
    archive->status = EXIT_ERROR;
}

static void
report_removal(struct archive *archive)
{
    relay_log("retention has removed events from seq %llu on, which are not in the archive in %s; "
              "start a new archive, with another name and directory",
              (unsigned long long)archive->next_seq, archive->files.path);
    archive->status = EXIT_ERROR;
}

static void
report_refusal(struct archive *archive, const char *action, const struct qo_result *result)
{
    const struct qo_failure *failure = qo_result_failure(result);
    if (failure == NULL || failure->code != QO_CODE_POSITION_LOST) {
        archive->status = relay_fail(archive->relay, action, result);
    } else if (failure->epoch != 0 && failure->epoch != archive->epoch) {
        report_restore(archive, failure->epoch);
    } else {
        report_removal(archive);
    }
}

/* Returns `result` if it is a success. Otherwise frees it, and ends the archive if it is a refusal.
 */
static struct qo_result *
keep_success(struct archive *archive, const char *action, struct qo_result *result)
{
    if (result != NULL && qo_result_code(result) != QO_CODE_OK) {
        report_refusal(archive, action, result);
        qo_result_free(result);
        return NULL;
    }
    return result;
}

/* -- The hold -------------------------------------------------------------------------------- */

/* Makes one attempt. With `seq` NULL, the hold keeps all events that exist. */
static bool
set_hold(struct archive *archive, const uint64_t *seq)
{
    struct qo_request *hold = qo_request_new("keep.hold", QO_EFFECT_WRITE);
    (void)qo_request_set_text(hold, "name", archive->relay->name);
    if (seq != NULL) {
        (void)qo_request_set_integer(hold, "seq", (int64_t)*seq);
    }
    struct qo_result *result =
        keep_success(archive, "set the hold", relay_try(archive->relay, hold));
    bool is_set = result != NULL;
    if (is_set) {
        archive->held_seq = (uint64_t)integer_of_key(result, "seq");
    }
    qo_result_free(result);
    qo_request_free(hold);
    return is_set;
}

/* Call this only after a read has confirmed the epoch and the history, as seqs have another meaning
 * after a restore or a revert. */
static void
move_hold(struct archive *archive)
{
    if (archive->status == EXIT_OK && archive->files.archived_seq > archive->held_seq) {
        (void)set_hold(archive, &archive->files.archived_seq);
    }
}

/* Sets `held_seq`. Returns false if there is no such hold. */
static bool
find_hold(struct archive *archive, const struct qo_result *status)
{
    json_t *holds = json_of_key(status, "holds");
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(holds); i++) {
        json_t *hold = json_array_get(holds, i);
        const char *name = json_string_value(json_object_get(hold, "name"));
        if (name == NULL || strcmp(name, archive->relay->name) != 0) {
            continue;
        }
        is_found = true;
        archive->held_seq = (uint64_t)json_integer_value(json_object_get(hold, "seq"));
        if (json_is_string(json_object_get(hold, "machine"))) {
            relay_log("the hold '%s' exists, and covers only one machine; use another name", name);
            archive->status = EXIT_ERROR;
        }
    }
    json_decref(holds);
    return is_found;
}

/* -- Starting -------------------------------------------------------------------------------- */

/* Sets the choice of the relay and of the files. Returns an exit status. */
static int
choose_personal(struct relay *relay, struct files *files)
{
    const enum personal_choice given = relay->personal, stored = files->personal;
    if (given == PERSONAL_UNCHOSEN && files->epoch == 0) {
        relay_log("order.forget cannot erase personal values from files, so a new archive needs a "
                  "choice: add --without-personal to omit them, or --with-personal to keep them");
        return EXIT_USAGE;
    }
    if (given != PERSONAL_UNCHOSEN && stored != PERSONAL_UNCHOSEN && given != stored) {
        relay_log("the archive in %s was written with --%s-personal; continue with that option, or "
                  "start a new archive, with another name and directory",
                  files->path, stored == PERSONAL_WITH ? "with" : "without");
        return EXIT_USAGE;
    }
    if (stored == PERSONAL_UNCHOSEN) {
        files->personal = given != PERSONAL_UNCHOSEN ? given : PERSONAL_WITH;
    }
    if (stored == PERSONAL_UNCHOSEN && files->epoch != 0) {
        relay_log("the archive in %s does not record whether its files have personal values; new "
                  "files %s them",
                  files->path, files->personal == PERSONAL_WITH ? "have" : "omit");
    }
    relay->personal = files->personal;
    return EXIT_OK;
}

static bool
check_epoch(struct archive *archive)
{
    const struct qo_request read = {.method = QO_METHOD_FEED_READ, .from_seq = QO_SEQ_NEXT};
    struct qo_result *result =
        keep_success(archive, "read the feed for", relay_try(archive->relay, &read));
    if (result == NULL) {
        return false;
    }
    uint64_t epoch = qo_result_page(result)->epoch;
    qo_result_free(result);
    archive->epoch = archive->files.epoch != 0 ? archive->files.epoch : epoch;
    if (epoch != archive->epoch) {
        report_restore(archive, epoch);
    }
    return epoch == archive->epoch;
}

static struct qo_result *
read_keep_status(struct archive *archive)
{
    struct qo_request *request = qo_request_new("keep.status", QO_EFFECT_NONE);
    struct qo_result *status =
        keep_success(archive, "read the hold", relay_try(archive->relay, request));
    qo_request_free(request);
    return status;
}

/* A hold cannot have a seq before the feed's `first_seq`, where machines with a longer `keep` still
 * have events. So the hold stops all removal while the archive copies these. */
static bool
start_with_older(struct archive *archive, bool has_hold)
{
    if (!has_hold && archive->files.archived_seq > 0) {
        relay_log("the hold '%s' was released before the archive in %s had the oldest events; "
                  "start a new archive, with another name and directory",
                  archive->relay->name, archive->files.path);
        archive->status = EXIT_ERROR;
    } else if (!files_begin_older(&archive->files)) {
        archive->status = EXIT_ERROR;
    }
    struct qo_result *status =
        archive->status == EXIT_OK && set_hold(archive, NULL) ? read_keep_status(archive) : NULL;
    if (status == NULL) {
        return false;
    }
    archive->machines = json_of_key(status, "machines");
    archive->next_seq = archive->files.archived_seq + 1;
    qo_result_free(status);
    return true;
}

static bool
start_after_hold(struct archive *archive, bool has_hold)
{
    uint64_t seq = archive->files.archived_seq;
    seq = has_hold && archive->held_seq > seq ? archive->held_seq : seq;
    archive->next_seq = seq + 1;
    return set_hold(archive, &seq);
}

/* Makes one attempt to find the position and to set the hold. */
static bool
start_archive(struct archive *archive)
{
    struct qo_result *status = read_keep_status(archive);
    bool has_answer = status != NULL;
    bool has_hold = has_answer && find_hold(archive, status);
    qo_result_free(status);
    if (!has_answer || archive->status != EXIT_OK || !check_epoch(archive)) {
        return false;
    }
    archive->history = (struct history){.epoch = archive->epoch,
                                        .last = archive->files.last,
                                        .end_seq = archive->files.archived_seq};
    if (!history_require(&archive->history, archive->relay, &archive->status)) {
        return false;
    }
    bool is_new = archive->files.older >= 0 || (!has_hold && archive->files.archived_seq == 0);
    if (is_new ? !start_with_older(archive, has_hold) : !start_after_hold(archive, has_hold)) {
        return false;
    }
    if (!files_set_epoch(&archive->files, archive->epoch)) {
        archive->status = EXIT_ERROR;
        return false;
    }
    relay_log("archiving from seq %llu on", (unsigned long long)archive->next_seq);
    return true;
}

/* -- Copying --------------------------------------------------------------------------------- */

static bool
write_event(struct archive *archive, const struct qo_event *event)
{
    struct files *files = &archive->files;
    char *text = archive->relay->personal == PERSONAL_WITHOUT
                     ? personal_print(&archive->personal, event)
                     : print_event(event);
    struct bytes line = bytes_text(text);
    bool is_written =
        files->size + line.size + 1 <= RELAY_FILE_BYTES_MAX || files_finish_open(files);
    if (files->size == 0) {
        archive->finish_us = clock_monotonic_us() + archive->relay->file_seconds * INT64_C(1000000);
    }
    is_written = is_written && files_append(files, event, line);
    free(text);
    return is_written;
}

/* Writes the events before `end_seq`. */
static void
write_page(struct archive *archive, const struct qo_result *page, uint64_t end_seq)
{
    size_t count = 0;
    const struct qo_event *events = qo_result_events(page, &count);
    uint64_t next_seq = qo_result_page(page)->next_seq;
    /* The cluster does not report a gap after `from_seq` 1, which means the oldest event. */
    if (archive->machines == NULL && archive->next_seq == 1 &&
        (count > 0 ? events[0].seq : next_seq) > 1) {
        report_removal(archive);
        return;
    }
    if (count > 0 && archive->relay->personal == PERSONAL_WITHOUT &&
        !personal_update(&archive->personal, archive->relay, &archive->status)) {
        return; /* The page is read again. */
    }
    for (size_t i = 0; i < count && events[i].seq < end_seq; i++) {
        if (!write_event(archive, &events[i])) {
            archive->status = EXIT_ERROR;
            return;
        }
        history_add(&archive->history, &events[i]);
        metrics_count(COUNTER_EVENTS, 1);
    }
    archive->next_seq = next_seq < end_seq ? next_seq : end_seq;
    if (end_seq == UINT64_MAX) {
        history_add_page(&archive->history, archive->relay, qo_result_page(page));
    }
    if (!archive->history.is_lagging) {
        relay_resolved(SUBJECT_CLUSTER, "the cluster is available");
        metrics_progress();
    }
}

static void
finish_file(struct archive *archive)
{
    if (!files_finish_open(&archive->files)) {
        archive->status = EXIT_ERROR;
    }
}

/* From now on the hold has the position, so all events up to it must be in finished files. */
static void
end_older(struct archive *archive)
{
    finish_file(archive);
    if (archive->status == EXIT_OK && !files_end_older(&archive->files)) {
        archive->status = EXIT_ERROR;
    }
    json_decref(archive->machines);
    archive->machines = NULL;
}

/* Returns false if the cluster did not return a page that continues the archive. */
static bool
copy_page(struct archive *archive, int64_t wait_ms)
{
    uint64_t end_seq = UINT64_MAX;
    struct qo_request *read = qo_request_new("feed.read", QO_EFFECT_NONE);
    if (archive->machines != NULL) {
        end_seq = older_select(archive->machines, &archive->next_seq, read);
    }
    (void)qo_request_set_integer(read, "from_seq", (int64_t)archive->next_seq);
    (void)qo_request_set_integer(read, "epoch", (int64_t)archive->epoch);
    (void)qo_request_set_integer(read, "limit", RELAY_PAGE_EVENTS_MAX);
    (void)qo_request_set_integer(read, "wait_ms", end_seq == UINT64_MAX ? wait_ms : 0);
    if (archive->machines != NULL && end_seq == UINT64_MAX) {
        end_older(archive);
    }
    struct qo_result *page =
        archive->status == EXIT_OK
            ? keep_success(archive, "read the feed for", relay_try(archive->relay, read))
            : NULL;
    qo_request_free(read);
    if (page == NULL || !history_require(&archive->history, archive->relay, &archive->status)) {
        qo_result_free(page);
        return false;
    }
    write_page(archive, page, end_seq);
    if (archive->next_seq > qo_result_page(page)->high_seq) {
        relay_pause(archive->relay, RELAY_PAGE_PAUSE_MS);
    }
    qo_result_free(page);
    return true;
}

static void
copy_feed(struct archive *archive)
{
    bool has_answer = true;
    while (archive_continues(archive)) {
        int64_t left_ms = archive->files.size > 0
                              ? (archive->finish_us - clock_monotonic_us()) / 1000
                              : RELAY_WAIT_MS;
        left_ms = left_ms < 0 ? 0 : left_ms;
        has_answer = copy_page(archive, left_ms < RELAY_WAIT_MS ? left_ms : RELAY_WAIT_MS);
        if (archive->files.size > 0 && clock_monotonic_us() >= archive->finish_us) {
            finish_file(archive);
        }
        if (has_answer) {
            move_hold(archive);
        }
    }
    /* Adds the events that were written just before the signal. */
    has_answer = has_answer && archive->status == EXIT_OK && copy_page(archive, 0);
    /* Also after a restore or a revert: the open file may have events that the cluster has lost. */
    finish_file(archive);
    if (has_answer) {
        move_hold(archive);
    }
}

int
archive_run(struct relay *relay)
{
    struct archive archive = {.relay = relay};
    archive.status = files_open(&archive.files, relay->address.path)
                         ? choose_personal(relay, &archive.files)
                         : EXIT_ERROR;
    while (archive_continues(&archive)) {
        if (start_archive(&archive)) {
            copy_feed(&archive);
        }
    }
    json_decref(archive.machines);
    personal_free(&archive.personal);
    files_close(&archive.files);
    return archive.status;
}
