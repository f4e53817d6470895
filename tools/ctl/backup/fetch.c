/* See fetch.h. Thread: main. */
#include "backup/fetch.h"

#include <errno.h>
#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/archive.h"
#include "backup/lineage.h"
#include "backup/series.h"
#include "backup/tip.h"
#include "calls.h"
#include "cli/failures.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "common/hash.h"
#include "common/limits.h"
#include "store/damage.h"
#include "tools/results.h"
#include "wire/reader.h"

enum {
    DEADLINE_MS = 60000, /* Long enough for a checkpoint of a large state, or an election. */
    ATTEMPT_MS = 10000,
    NODE_MS_MIN = 1000,
    SILENT_MS = 3000, /* After this long without an answer, the user is notified. */
    ATTEMPTS = 3,
    /* Each member interrupts at most one backup for new damage, and then reports it to the others.
     */
    DAMAGE_RETRIES_MAX = QO_MEMBERS_MAX,
    DAMAGE_BACKOFF_MS = 2 * QO_FITNESS_TELL_MS,
    AHEAD_MAX = QO_REBUILD_PIECES, /* Pieces that a node reads at a time. */
    AHEAD_MS = 2000, /* Short, because it delays the report of a node that has stopped. */
};

/* -- Requests -------------------------------------------------------------------------------- */

/* Returns whether the request can succeed later. */
static bool
is_temporary(enum qo_code code)
{
    return code >= QO_CODE_NOT_LEADER && code < QO_CODE_INTERNAL;
}

static void
report_waiting(const struct qo_result *result, int64_t left_ms)
{
    fprintf(stderr, "quorderctl: waiting for a response, up to %d s more: %s\n",
            (int)(left_ms / 1000), qo_result_failure(result)->message);
}

/* Sends a request to any node. If there is no answer within SILENT_MS, tells the user and keeps
 * trying until the deadline. */
static struct qo_result *
call_any(struct ctl *ctl, struct qo_request *request)
{
    uint32_t left_ms = request->deadline_ms - SILENT_MS;
    request->deadline_ms = SILENT_MS;
    struct qo_result *result = qo_call(ctl->client, request);
    enum qo_code code = qo_result_code(result);
    if ((!is_temporary(code) && code != QO_CODE_UNREACHABLE) ||
        ctl_rejects_certificate(qo_result_failure(result))) {
        return result;
    }
    report_waiting(result, left_ms);
    qo_result_free(result);
    request->deadline_ms = left_ms;
    return qo_call(ctl->client, request);
}

/* Sends a request to one node, which must answer within --timeout. After a temporary failure,
 * repeats it for up to DEADLINE_MS, as long as a process listens at the node's address. */
static struct qo_result *
call_node(struct ctl *ctl, struct qo_request *request)
{
    int64_t end_us = clock_monotonic_us() + DEADLINE_MS * INT64_C(1000);
    bool is_reported = false;
    request->deadline_ms = ctl->timeout_ms > NODE_MS_MIN ? ctl->timeout_ms : NODE_MS_MIN;
    for (;;) {
        struct qo_result *result = qo_call(ctl->client, request);
        enum qo_code code = qo_result_code(result);
        if (!is_temporary(code) || clock_monotonic_us() >= end_us ||
            endpoints_probe(request->node, PROBE_TIMEOUT_MS) != 0) {
            return result;
        }
        if (!is_reported) {
            report_waiting(result, (end_us - clock_monotonic_us()) / 1000);
        }
        is_reported = true;
        qo_result_free(result);
    }
}

static bool
plan_attempt_after_damage(struct backup_fetch *fetch)
{
    uint32_t retries_max = fetch->ctl->node != NULL ? 1 : DAMAGE_RETRIES_MAX;
    fetch->must_repeat = fetch->is_file && fetch->damage_retries++ < retries_max;
    if (fetch->must_repeat) {
        fprintf(stderr, "quorderctl: the store of %s is damaged; starting again.\n", fetch->node);
        (void)poll(NULL, 0, DAMAGE_BACKOFF_MS);
    }
    return fetch->must_repeat;
}

/* Handles a failed request to the node that sends the backup. Returns whether to start the backup
 * again. That requires a remaining attempt and one of two causes: the node has restarted, or it
 * does not answer and was not chosen with --node. */
static bool
plan_new_attempt(struct backup_fetch *fetch, const struct qo_result *result)
{
    if (ctl_is_store_damaged(qo_result_failure(result))) {
        return plan_attempt_after_damage(fetch);
    }
    enum qo_code code = qo_result_code(result);
    bool is_silent = fetch->ctl->node == NULL && qo_result_outcome(result) == QO_OUTCOME_FAILED;
    fetch->must_repeat = fetch->attempts_left > 0 && (code == QO_CODE_NOT_FOUND || is_silent);
    if (fetch->must_repeat) {
        fprintf(stderr,
                "quorderctl: %s has stopped sending the backup (%s); starting again, attempt %u of "
                "%d.\n",
                fetch->node, qo_code_name(code), ATTEMPTS + 1 - fetch->attempts_left, ATTEMPTS);
        fetch->attempts_left--;
    }
    return fetch->must_repeat;
}

/* Reports the failure of a request, and returns the exit status. */
static int
report_fetch_failure(struct backup_fetch *fetch, const char *node, const struct qo_result *result)
{
    if (ctl_is_store_damaged(qo_result_failure(result))) {
        fprintf(stderr, "quorderctl: %s: %s\n", node, qo_result_failure(result)->message);
        return EXIT_ERROR;
    }
    bool may_be_down = node != NULL && qo_result_outcome(result) == QO_OUTCOME_FAILED;
    int status = may_be_down ? ctl_check_node(fetch->ctl) : EXIT_OK;
    status = status == EXIT_OK ? ctl_check_result(fetch->ctl, result) : status;
    if (node == fetch->node && qo_result_code(result) == QO_CODE_NOT_FOUND) {
        fprintf(stderr,
                "%s has restarted, or the transfer stalled for too long. Rerun the command to "
                "start a new backup.\n",
                node);
    }
    return status;
}

/* Sends a request to a node, or to any node if `node` is NULL. Frees the request. On failure,
 * prints the reason, sets the exit status and returns NULL. */
static struct qo_result *
send_backup_request(struct backup_fetch *fetch, struct qo_request *request, const char *node,
                    int *status_out)
{
    struct ctl *ctl = fetch->ctl;
    *status_out = EXIT_ERROR;
    if (!ctl_open_client(ctl)) {
        qo_request_free(request);
        return NULL;
    }
    request->deadline_ms = ctl->timeout_ms > DEADLINE_MS ? ctl->timeout_ms : DEADLINE_MS;
    request->timeout_ms = ATTEMPT_MS;
    request->node = node;
    struct qo_result *result = node != NULL ? call_node(ctl, request) : call_any(ctl, request);
    qo_request_free(request);
    if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        *status_out = EXIT_OK;
        return result;
    }
    if (node != fetch->node || !plan_new_attempt(fetch, result)) {
        *status_out = report_fetch_failure(fetch, node, result);
    }
    qo_result_free(result);
    return NULL;
}

static struct qo_request *
make_backup_request(const struct backup_fetch *fetch, const char *method)
{
    struct qo_request *request = qo_request_new(method, QO_EFFECT_NONE);
    (void)qo_request_set_integer(request, "backup", fetch->number);
    return request;
}

/* -- The node -------------------------------------------------------------------------------- */

/* Rates a member as the source of the backup: higher is better, and 0 means unusable. A follower is
 * best, because the leader has more work. But the leader is better than the node that has failed in
 * the previous attempt. A member whose `state` (leader, follower, ...) is unknown comes
 * later, and a damaged one last. A member that the leader cannot reach is excluded: it may still
 * answer, but never gets entries that the backup must contain. */
static int
rank_member(const struct backup_fetch *fetch, const struct qo_status *status,
            const struct qo_member *member, bool is_damaged)
{
    const char *state = member->state != NULL ? member->state : "";
    if (strcmp(state, "unreachable") == 0 || strcmp(state, "needs_rebuild") == 0 ||
        strcmp(member->role, "spare") == 0) {
        return 0;
    }
    return 1 + (strcmp(member->address, status->leader) != 0 ? 1 : 0) +
           (strcmp(member->address, fetch->node) != 0 ? 2 : 0) + (state[0] != '\0' ? 4 : 0) +
           (is_damaged ? 0 : 8);
}

/* Chooses the node that sends the backup. */
static void
choose_node(struct backup_fetch *fetch, const struct qo_result *result)
{
    const struct qo_status *status = qo_result_status(result);
    json_t *members = json_of_key(result, "members");
    const char *chosen = fetch->ctl->node != NULL ? fetch->ctl->node : qo_result_node(result);
    int best_rank = 0;
    for (size_t i = 0; i < status->members_count && fetch->ctl->node == NULL; i++) {
        const char *address = status->members[i].address;
        bool is_damaged = json_is_true(json_object_get(json_array_get(members, i), "damaged"));
        int rank = status->leader != NULL
                       ? rank_member(fetch, status, &status->members[i], is_damaged)
                       : 0;
        if (rank > best_rank && endpoints_probe(address, PROBE_TIMEOUT_MS) == 0 &&
            ctl_node_answers(fetch->ctl, address)) {
            chosen = address;
            best_rank = rank;
        }
    }
    (void)snprintf(fetch->node, sizeof fetch->node, "%s", chosen);
    json_decref(members);
}

/* Reads the status of the cluster. Asks the node that --node names. Without --node, asks the node
 * at the address `connected` (see read_point()). If that address is empty or does not answer, asks
 * any node. */
static struct qo_result *
read_status(struct backup_fetch *fetch, const char *connected, int *status_out)
{
    struct qo_request status = {.method = QO_METHOD_STATUS, .node = connected};
    struct qo_result *result =
        connected[0] != '\0' && fetch->ctl->node == NULL ? ctl_look_up(fetch->ctl, &status) : NULL;
    *status_out = EXIT_OK;
    return result != NULL
               ? result
               : send_backup_request(fetch, qo_request_new("cluster.status", QO_EFFECT_NONE),
                                     fetch->ctl->node, status_out);
}

/* Reads the cluster's id, shards and members, and chooses the node that sends the backup. */
static int
read_cluster(struct backup_fetch *fetch, const char *connected)
{
    int status;
    struct manifest *manifest = &fetch->manifest;
    struct qo_result *result = read_status(fetch, connected, &status);
    if (result == NULL) {
        return status;
    }
    const struct qo_status *answer = qo_result_status(result);
    (void)snprintf(manifest->cluster_id, sizeof manifest->cluster_id, "%s", answer->cluster_id);
    manifest->shards = answer->shards;
    for (size_t i = 0; i < answer->members_count && i < QO_MEMBERS_MAX; i++) {
        struct manifest_member *member = &manifest->members[manifest->members_count++];
        member->id = (uint32_t)answer->members[i].id;
        (void)snprintf(member->address, sizeof member->address, "%s", answer->members[i].address);
    }
    struct qo_value closure;
    fetch->is_closed = qo_result_value(result, "closed", &closure);
    choose_node(fetch, result);
    qo_result_free(result);
    return EXIT_OK;
}

/* -- Reading ahead --------------------------------------------------------------------------- */

/* Requests for the next pieces of a file, so that the node and the network do not wait while a
 * piece is written. They are a shortcut: after a failure, the rest of the file is requested piece
 * by piece, with the usual handling of errors. */
struct ahead {
    struct ahead_piece {
        uint64_t offset;
        sem_t answered;
        struct qo_result *result;
    } pieces[AHEAD_MAX];
    uint64_t sent, taken; /* Counts of requests. */
    uint64_t offset;      /* Of the next request. */
    uint64_t step;        /* The size of the file's first piece. */
    bool has_failed;
};

static struct qo_request *
make_read_request(const struct backup_fetch *fetch, uint32_t file, uint64_t offset)
{
    struct qo_request *request = make_backup_request(fetch, "backup.read");
    (void)qo_request_set_integer(request, "file", file);
    (void)qo_request_set_integer(request, "offset", (int64_t)offset);
    return request;
}

/* Thread: the client's. */
static void
piece_answered(struct qo_result *result, void *context)
{
    struct ahead_piece *piece = context;
    piece->result = result;
    (void)sem_post(&piece->answered);
}

static void
request_ahead(struct backup_fetch *fetch, struct ahead *ahead, uint32_t file, uint64_t size)
{
    while (!ahead->has_failed && ahead->sent - ahead->taken < AHEAD_MAX && ahead->offset < size) {
        struct ahead_piece *piece = &ahead->pieces[ahead->sent % AHEAD_MAX];
        struct qo_request *request = make_read_request(fetch, file, ahead->offset);
        request->node = fetch->node;
        request->deadline_ms = AHEAD_MS;
        piece->offset = ahead->offset;
        (void)sem_init(&piece->answered, 0, 0);
        ahead->has_failed =
            qo_call_async(fetch->ctl->client, request, piece_answered, piece) != QO_CODE_OK;
        qo_request_free(request);
        ahead->sent += ahead->has_failed ? 0 : 1;
        ahead->offset += ahead->step;
    }
}

/* Waits for the piece at `offset`. If it was not requested or has failed, waits for all requests
 * and returns NULL. */
static struct qo_result *
take_ahead(struct ahead *ahead, uint64_t offset)
{
    while (ahead->taken < ahead->sent) {
        struct ahead_piece *piece = &ahead->pieces[ahead->taken++ % AHEAD_MAX];
        while (sem_wait(&piece->answered) != 0) {
            /* Interrupted by a signal. */
        }
        (void)sem_destroy(&piece->answered);
        if (piece->offset == offset && qo_result_outcome(piece->result) == QO_OUTCOME_OK) {
            return piece->result;
        }
        qo_result_free(piece->result);
        ahead->has_failed = true;
    }
    return NULL;
}

/* -- The state --------------------------------------------------------------------------------- */

/* Asks the leader for a log index that covers every write acknowledged so far. The backup must
 * contain the log up to this index. `connected_out` receives the address of a node that is
 * connected to the leader, or an empty string. */
static int
read_point(struct backup_fetch *fetch, int64_t *index_out, char connected_out[ENDPOINT_SIZE])
{
    int status;
    *index_out = 0;
    connected_out[0] = '\0';
    if (fetch->ctl->consistency == QO_LOCAL) {
        return EXIT_OK;
    }
    struct qo_request *request = qo_request_new("backup.point", QO_EFFECT_NONE);
    struct qo_result *result = send_backup_request(fetch, request, NULL, &status);
    if (result != NULL) {
        *index_out = integer_of_key(result, "index");
        (void)snprintf(connected_out, ENDPOINT_SIZE, "%s", qo_result_node(result));
        qo_result_free(result);
    } else if (status == EXIT_NO_LEADER) {
        fprintf(stderr, "To back up one node's data, add --consistency local.\n");
    }
    return status;
}

static int
begin_fetch(struct backup_fetch *fetch, int64_t index, uint32_t *files_out)
{
    int status;
    struct manifest *manifest = &fetch->manifest;
    struct qo_request *request = make_backup_request(fetch, "backup.begin");
    (void)qo_request_set_integer(request, "index", index);
    struct qo_result *result = send_backup_request(fetch, request, fetch->node, &status);
    if (result == NULL) {
        return status;
    }
    struct qo_value digest = {.text = ""};
    (void)qo_result_value(result, "digest", &digest);
    manifest->index = (uint64_t)integer_of_key(result, "index");
    manifest->term = (uint64_t)integer_of_key(result, "term");
    manifest->seq = (uint64_t)integer_of_key(result, "seq");
    manifest->at = integer_of_key(result, "at");
    manifest->epoch = (uint32_t)integer_of_key(result, "epoch");
    manifest->lineage = (uint32_t)integer_of_key(result, "lineage");
    progress_begin(&fetch->progress, "Fetching the backup",
                   (uint64_t)integer_of_key(result, "bytes"));
    manifest->level = (uint32_t)integer_of_key(result, "level");
    *files_out = (uint32_t)integer_of_key(result, "files");
    bool is_valid = manifest_set_digest(manifest, digest.text);
    qo_result_free(result);
    if (!is_valid) {
        fprintf(stderr,
                "quorderctl: %s has sent a backup in an unknown format; upgrade quorderctl.\n",
                fetch->node);
        return EXIT_ERROR;
    }
    return EXIT_OK;
}

/* Writes a piece of a file to the archive. On failure, returns false and sets errno. */
static bool
write_piece(struct archive *archive, const struct qo_result *result, uint64_t *offset,
            uint64_t *size_out)
{
    char name[MANIFEST_NAME_MAX + 1];
    struct qo_value file = {.text = ""}, value = {0};
    (void)qo_result_value(result, "name", &file);
    (void)qo_result_value(result, "bytes", &value);
    struct wire_reader reader = wire_reader_of(bytes_make(value.raw, value.raw_size));
    struct bytes bytes = wire_read_text(&reader);
    *size_out = (uint64_t)integer_of_key(result, "size");
    int length = snprintf(name, sizeof name, ARCHIVE_STORE "%s", file.text);
    bool is_valid = length > 0 && (size_t)length < sizeof name && strchr(file.text, '/') == NULL &&
                    bytes.size <= *size_out - *offset && (bytes.size > 0 || *size_out == 0);
    errno = EPROTO;
    if (!is_valid || (*offset == 0 && !archive_add(archive, name, *size_out)) ||
        !archive_put(archive, bytes)) {
        return false;
    }
    *offset += bytes.size;
    return true;
}

static int
fetch_file(struct backup_fetch *fetch, struct archive *archive, uint32_t number)
{
    int status = EXIT_OK;
    uint64_t offset = 0, size = 0;
    struct ahead ahead = {0};
    do {
        struct qo_result *result = take_ahead(&ahead, offset);
        if (result == NULL) {
            result = send_backup_request(fetch, make_read_request(fetch, number, offset),
                                         fetch->node, &status);
        }
        if (result == NULL) {
            return status;
        }
        bool is_written = write_piece(archive, result, &offset, &size);
        qo_result_free(result);
        if (!is_written) {
            fprintf(stderr, "quorderctl: cannot write the backup: %s.\n", strerror(errno));
            (void)take_ahead(&ahead, UINT64_MAX);
            return EXIT_ERROR;
        }
        progress_set(&fetch->progress, archive->size);
        if (ahead.step == 0) {
            ahead.step = ahead.offset = offset;
        }
        request_ahead(fetch, &ahead, number, size);
    } while (offset < size);
    return EXIT_OK;
}

static int
fetch_files(struct backup_fetch *fetch, int fd, uint32_t files_count)
{
    struct archive archive;
    int status = EXIT_OK;
    archive_begin(&archive, fd, &fetch->manifest);
    for (uint32_t i = 1; i <= files_count && status == EXIT_OK; i++) {
        fetch->is_last_file = i == files_count;
        status = fetch_file(fetch, &archive, i);
    }
    progress_end(&fetch->progress);
    if (status == EXIT_OK && !archive_end(&archive)) {
        fprintf(stderr, "quorderctl: cannot write the backup: %s.\n", strerror(errno));
        status = EXIT_ERROR;
    }
    if (archive.checksum != NULL) { /* A failure has ended the backup inside a file. */
        (void)hash_stream_end(archive.checksum);
    }
    fetch->size = archive.size;
    return status;
}

static bool
may_have_backups(const char *directory)
{
    char ignored[ARCHIVE_WHY_MAX];
    struct series series;
    bool found = !series_open(directory, &series, ignored) || series.cluster_id[0] != '\0';
    series_close(&series);
    return found;
}

/* Returns false if the directory has a log that the cluster has lost: a restore would mix both
 * histories. Full backups without a log only get a warning, because each can be restored by name.
 */
static bool
check_history(const struct backup_fetch *fetch)
{
    struct series series;
    struct tip tip;
    char why[ARCHIVE_WHY_MAX];
    const char *sign = NULL;
    /* A local backup must not wait for a leader. */
    if (fetch->ctl->consistency == QO_LOCAL || !series_open(fetch->directory, &series, why)) {
        return true;
    }
    tip_read(&tip, &series, fetch->manifest.epoch);
    bool is_same_cluster = strcmp(series.cluster_id, fetch->manifest.cluster_id) == 0;
    bool has_log = series.segments_count > 0;
    series_close(&series);
    bool is_due = has_log || fetch->is_last_file; /* Warns only once. */
    if (!is_same_cluster || !is_due || tip_compare(fetch->ctl, &tip, &sign) != TIP_LOST) {
        return true;
    }
    tip_report_revert(fetch->directory, sign,
                      has_log ? "Write the new backup to another directory."
                              : "The new backup is stored, but conflicts with the older ones: to "
                                "restore one, pass its own path to --from.");
    return !has_log;
}

bool
backup_fetch_is_accepted(const struct backup_fetch *fetch)
{
    char why[ARCHIVE_WHY_MAX];
    const struct manifest *manifest = &fetch->manifest;
    /* The operator may still abandon this attempt, so it must not become the end of the backup. */
    if (fetch->directory != NULL && fetch->is_closed && may_have_backups(fetch->directory)) {
        fprintf(stderr,
                "quorderctl: the cluster is closed, and a restore would prefer its backup to those "
                "in %s: run `quorderctl cluster open` first, or use another directory.\n",
                fetch->directory);
        return false;
    }
    if (fetch->directory == NULL) {
        return true;
    }
    if (lineage_accepts(fetch->directory, manifest->cluster_id, manifest->epoch, manifest->lineage,
                        why)) {
        return check_history(fetch);
    }
    fprintf(stderr, "quorderctl: %s.\n", why);
    return false;
}

bool
backup_fetch_report_damage(const struct backup_fetch *fetch)
{
    uint32_t count;
    bool is_damaged = false;
    const struct manifest_file *files = manifest_files(&fetch->manifest, &count);
    for (uint32_t i = 0; i < count; i++) {
        if (strstr(files[i].name, STORE_FINDING_SUFFIX) != NULL) {
            fprintf(stderr,
                    "quorderctl: the backup is complete, but %.*s.sst is damaged on %s, and no "
                    "intact member is available: keep the earlier backups, and follow "
                    "docs/operate/runbooks/damaged-store.md.\n",
                    (int)strcspn(files[i].name, "."), files[i].name, fetch->node);
            is_damaged = true;
        }
    }
    return is_damaged;
}

void
backup_fetch_end(struct backup_fetch *fetch)
{
    struct qo_request *request = make_backup_request(fetch, "backup.end");
    request->deadline_ms = PROBE_TIMEOUT_MS;
    request->node = fetch->node;
    qo_result_free(qo_call(fetch->ctl->client, request));
    qo_request_free(request);
}

static int
fetch_once(struct backup_fetch *fetch, int fd)
{
    uint32_t random_number, files_count = 0;
    int64_t index;
    char connected[ENDPOINT_SIZE];
    entropy_fill(&random_number, sizeof random_number);
    fetch->number = (int64_t)random_number + 1;
    fetch->must_repeat = fetch->is_last_file = false;
    int status = read_point(fetch, &index, connected);
    status = status == EXIT_OK ? read_cluster(fetch, connected) : status;
    status = status == EXIT_OK ? begin_fetch(fetch, index, &files_count) : status;
    if (status == EXIT_OK) {
        status = backup_fetch_is_accepted(fetch) ? fetch_files(fetch, fd, files_count) : EXIT_ERROR;
        /* After the last file, the node would count the failed backup as a success. */
        if (status != EXIT_OK && status != EXIT_UNREACHABLE && !fetch->must_repeat &&
            !fetch->is_last_file) {
            backup_fetch_end(fetch);
        }
    }
    return status;
}

int
backup_fetch(struct backup_fetch *fetch, struct ctl *ctl, int fd)
{
    *fetch = (struct backup_fetch){.ctl = ctl};
    return fetch_once(fetch, fd);
}

int
backup_fetch_to_file(struct backup_fetch *fetch, struct ctl *ctl, int fd, const char *directory)
{
    *fetch = (struct backup_fetch){
        .ctl = ctl, .directory = directory, .is_file = true, .attempts_left = ATTEMPTS - 1};
    int status = fetch_once(fetch, fd);
    while (fetch->must_repeat) {
        backup_fetch_free(fetch);
        fetch->manifest = (struct manifest){0};
        if (ftruncate(fd, 0) != 0 || lseek(fd, 0, SEEK_SET) != 0) {
            fprintf(stderr, "quorderctl: cannot write the backup: %s.\n", strerror(errno));
            return EXIT_ERROR;
        }
        status = fetch_once(fetch, fd);
    }
    return status;
}

void
backup_fetch_free(struct backup_fetch *fetch)
{
    manifest_free(&fetch->manifest);
}
