/* See backups.h. Thread: loop. */
#include "backups.h"

#include <inttypes.h>
#include <stdlib.h>

#include "apply/apply.h"
#include "backup/journal.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/log.h"
#include "rebuild/outgoing.h"
#include "rebuild/pace.h"
#include "requests/handler.h"
#include "requests/metrics.h"
#include "requests/reading.h"
#include "sessions/session.h"
#include "store/damage.h"
#include "wire/response.h"
#include "wire/writer.h"

enum {
    PIECE_BYTES = 960 * 1024,
    IDLE_MS = 60000, /* A backup expires after this time without a request. */
    SCHEDULE_LIFETIME_US = 60000000,
};
static_assert(PIECE_BYTES + 1024 <= QO_MESSAGE_MAX, "a piece and its head fit a message");

struct backups {
    struct node *node;
    struct outgoing outgoing;
    /* The following fields describe the current backup. They are valid while
     * is_backup_in_progress() returns true. */
    uint64_t number;            /* Identifies the backup; the client chooses it. */
    struct session_ref session; /* The session of the client's last request. */
    struct request *begin;      /* The request backup.begin until it is answered, or NULL. */
    uint64_t least;             /* The checkpoint must include the log up to this index. */
    bool is_read;               /* The client has requested the end of the last file. */
    /* The newest entry when a backup of the log was last counted. Always valid. */
    uint64_t log_goal;
    struct backup_schedule schedule;
    int64_t schedule_us; /* When it was reported (wall clock). */
};

/* Returns whether a client is creating a backup. */
static bool
is_backup_in_progress(const struct backups *backups)
{
    return backups->begin != NULL || outgoing_is_used(&backups->outgoing);
}

/* Checks what must be true before and after each call of this module. */
static void
check_backups(const struct backups *backups)
{
    bool ready = outgoing_is_ready(&backups->outgoing);
    QO_ASSERT(QO_IMPLIES(ready, backups->begin == NULL)); /* backup.begin was answered. */
    QO_ASSERT(QO_IMPLIES(ready, backups->outgoing.point.entry_index >= backups->least));
}

/* The code is that of an expired backup, for which every release of the tool tries another node. */
static void
refuse_for_damage(struct node *node, struct request *request)
{
    const struct wire_failure failure = {
        .error = QO_NOT_FOUND,
        .what = bytes_text("intact_store"),
        .message = bytes_text("The store of this node is damaged: start a new backup, from an "
                              "intact member if there is one."),
    };
    request_refuse(node, request, &failure);
}

/* -- backup.begin ------------------------------------------------------------------------------ */

static void
answer_begin(struct backups *backups)
{
    struct node *node = backups->node;
    struct request *request = backups->begin;
    const struct outgoing *outgoing = &backups->outgoing;
    const struct applied_point *point = &outgoing->point;
    char digest[2 * sizeof point->digest + 1];
    struct wire_backup backup = {
        .index = point->index,
        .term = point->term,
        .seq = point->seq,
        .at = point->time,
        .epoch = point->epoch,
        .lineage = node->view->lineage,
        .level = point->level,
        .files = outgoing->files_count,
    };
    QO_PRE(request != NULL && outgoing_is_ready(outgoing));
    for (uint32_t i = 0; i < outgoing->files_count; i++) {
        backup.bytes += outgoing->files[i].size;
    }
    hash_hex(bytes_make(&point->digest, sizeof point->digest), digest);
    backup.digest = bytes_text(digest);
    backups->begin = NULL;
    struct buf *out = request_result_begin(node, request);
    wire_put_backup(out, &backup);
    request_finish(node, request);
}

static void
answer_backup_begin(void *owner)
{
    struct backups *backups = owner;
    const struct applied_point *point = &backups->outgoing.point;
    if (point->entry_index < backups->least) {
        /* The entry at index `least` was executed, but its changes were not written to the store
         * yet. backups_tick() requests another checkpoint. */
        outgoing_release(&backups->outgoing);
        return;
    }
    log_line(LOG_INFO, "backup_begun", "applied_index=%" PRIu64 " seq=%" PRIu64 " files=%u",
             point->index, point->seq, backups->outgoing.files_count);
    if (backups->begin != NULL) {
        answer_begin(backups);
    }
}

static void
refuse_begin(struct backups *backups)
{
    if (backups->begin != NULL) {
        request_refuse_for_now(backups->node, backups->begin, QO_UNAVAILABLE);
        backups->begin = NULL;
    }
}

static void
begin_backup(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct backups *backups = node->backups;
    check_backups(backups);
    if (node_is_lost(backups->node)) {
        request_refuse_for_now(backups->node, request, QO_UNAVAILABLE);
        return;
    }
    bool taken = is_backup_in_progress(backups), same = taken && backups->number == wire->backup;
    if (!same && store_damage(node->store) != 0 &&
        consensus_has_intact_source(node->consensus, 0)) {
        refuse_for_damage(node, request);
        return;
    }
    if (taken && !same && session_exists(backups->node, backups->session)) {
        const struct wire_failure failure = {
            .error = QO_OVERLOADED,
            .retry_after_ms = QO_RETRY_AFTER_MS,
            .message = bytes_text("Another backup of this node is in progress: retry later, or "
                                  "use another node."),
        };
        request_refuse(backups->node, request, &failure);
        return;
    }
    /* An earlier backup.begin may still be pending, because clients repeat the request after a
     * timeout or on a new connection. The new request replaces it. */
    refuse_begin(backups);
    backups->begin = request;
    backups->session = request->session;
    if (!same) {
        backups->number = wire->backup;
        backups->least = wire->index;
        backups->is_read = false;
        outgoing_release(&backups->outgoing);
    } else if (outgoing_is_ready(&backups->outgoing)) {
        answer_begin(backups);
    }
}

/* -- backup.read ------------------------------------------------------------------------------- */

static void
answer_backup_read(void *owner, struct outgoing_piece *piece)
{
    const struct backups *backups = owner;
    struct request *request = piece->request;
    QO_PRE(request != NULL);
    if (piece->is_damaged) {
        refuse_for_damage(backups->node, request);
        return;
    }
    request_answer(backups->node, request, buf_bytes(&piece->message));
    request_release(backups->node, request);
}

/* Returns whether this node has the checkpoint of the requested backup. If not, rejects the
 * request. */
static bool
has_checkpoint(struct backups *backups, struct request *request, const struct wire_request *wire)
{
    const struct wire_failure failure = {
        .error = QO_NOT_FOUND,
        .what = bytes_text("backup"),
        .message = bytes_text("This backup has expired: start a new one."),
    };
    if (!outgoing_is_ready(&backups->outgoing) || backups->number != wire->backup) {
        if (store_damage(backups->node->store) != 0) {
            refuse_for_damage(backups->node, request);
        } else {
            request_refuse(backups->node, request, &failure);
        }
        return false;
    }
    outgoing_touch(&backups->outgoing);
    backups->session = request->session;
    return true;
}

static void
read_backup(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct backups *backups = node->backups;
    check_backups(backups);
    struct outgoing *outgoing = &backups->outgoing;
    if (!has_checkpoint(backups, request, wire)) {
        return;
    }
    if (wire->file < 1 || wire->file > outgoing->files_count ||
        wire->offset > outgoing->files[wire->file - 1].size) {
        request_refuse_field(backups->node, request, "file",
                             "The backup has no such file, or it ends before `offset`.");
        return;
    }
    struct outgoing_piece *piece = outgoing_free_piece(outgoing);
    if (piece == NULL) {
        request_refuse_for_now(backups->node, request, QO_OVERLOADED);
        return;
    }
    const struct store_file *file = &outgoing->files[wire->file - 1];
    uint64_t left = file->size - wire->offset;
    const struct wire_piece head = {
        .name = bytes_text(file->name),
        .size = file->size,
        .bytes_count = left < PIECE_BYTES ? (size_t)left : PIECE_BYTES,
    };
    if (wire->file == outgoing->files_count && head.bytes_count == left) {
        backups->is_read = true;
    }
    wire_put_result(&piece->message, request->msgid);
    wire_put_piece_head(&piece->message, &head);
    piece->request = request;
    outgoing_read(outgoing, piece, (uint32_t)wire->file - 1, wire->offset, head.bytes_count);
}

/* -- backup.end -------------------------------------------------------------------------------- */

static void
end_backup(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct backups *backups = node->backups;
    if (outgoing_is_ready(&backups->outgoing) && backups->number == wire->backup) {
        node->metrics->full_backups += backups->is_read;
        outgoing_release(&backups->outgoing);
    }
    struct buf *out = request_result_begin(node, request);
    wire_put_map(out, 0);
    request_finish(node, request);
}

/* -- backup.log -------------------------------------------------------------------------------- */

/* Appends log entries, starting `offset` bytes into the entry at `index`, until `out` has
 * PIECE_BYTES or the log ends. Returns false if the log begins after `index`. */
static bool
put_entries(const struct consensus *consensus, uint64_t index, uint64_t offset, struct buf *out)
{
    struct buf record = {0};
    uint64_t term, next = index;
    struct bytes entry;
    while (out->size < PIECE_BYTES && consensus_read_entry(consensus, next, &term, &entry)) {
        buf_clear(&record);
        journal_put(&record, &(struct journal_entry){next, term, entry});
        size_t from = offset < record.size ? (size_t)offset : record.size;
        size_t left = record.size - from, room = PIECE_BYTES - out->size;
        buf_append(out, record.data + from, left < room ? left : room);
        offset = 0;
        next++;
    }
    buf_free(&record);
    QO_POST(out->size <= PIECE_BYTES);
    return next > index || index > consensus_delivered(consensus);
}

/* Returns the checksum of the last entry with commands before `index`, or 0 if it is unknown.
 * Raft's own entries are skipped, because they can be equal in two histories. */
static uint32_t
find_previous_checksum(const struct consensus *consensus, uint64_t index)
{
    for (uint64_t back = 1; back < index && back <= JOURNAL_LOOK_BACK_MAX; back++) {
        struct journal_entry entry = {.index = index - back};
        if (!consensus_read_entry(consensus, entry.index, &entry.term, &entry.bytes)) {
            break;
        }
        if (entry.bytes.size > 0) {
            return journal_checksum(&entry);
        }
    }
    return 0;
}

/* A failure keeps the last success. */
static void
note_drill(struct metrics *metrics, bool has_passed, uint64_t age_ms)
{
    int64_t now_us = clock_wall_us();
    metrics->has_drill = true;
    if (has_passed && age_ms < (uint64_t)now_us / 1000) {
        metrics->proven_us = now_us - (int64_t)age_ms * 1000;
    }
}

struct backup_schedule
backups_schedule(const struct backups *backups)
{
    bool is_recent = llabs(clock_wall_us() - backups->schedule_us) <= SCHEDULE_LIFETIME_US;
    return is_recent ? backups->schedule : (struct backup_schedule){0};
}

/* Handles backup.log. A node that knows no leader rejects the request, because its log may stay
 * outdated for a long time. */
static void
read_log(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct buf *bytes = &node->scratch;
    buf_clear(bytes);
    (void)buf_reserve(bytes, 1); /* Without entries, the answer has an empty bin, not nil. */
    if (node_leader_id(node) == 0 || node->view->epoch == 0 || node_is_lost(node)) {
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
        return;
    }
    if (wire->index > 0 && !put_entries(node->consensus, wire->index, wire->offset, bytes)) {
        const struct wire_failure gone = {.error = QO_NOT_FOUND, .what = bytes_text("entry")};
        request_refuse(node, request, &gone);
        return;
    }
    uint64_t last = wire->index > 0 ? consensus_delivered(node->consensus) : node->view->index;
    bool is_restorable = !wire->has_epoch || wire->epoch == node->view->epoch;
    node->metrics->backup_clock_jumps += wire->clock_jumped;
    node->metrics->copy_reports += wire->has_copied;
    node->metrics->copies += wire->copied && is_restorable;
    if (wire->has_drill_passed) {
        note_drill(node->metrics, wire->drill_passed && is_restorable, wire->drill_age_ms);
    }
    /* With several continuous backups, the last report would be chosen by chance. */
    if (wire->full_period_ms != 0 &&
        wire->full_period_ms >= backups_schedule(node->backups).period_ms) {
        node->backups->schedule = (struct backup_schedule){wire->full_period_ms, wire->full_due};
        node->backups->schedule_us = clock_wall_us();
    }
    if (is_restorable && wire->index > node->backups->log_goal) {
        node->backups->log_goal = last;
        node->metrics->log_backups++;
    }
    const struct wire_log log = {.index = last,
                                 .epoch = node->view->epoch,
                                 .lineage = node->view->lineage,
                                 .bytes = buf_bytes(bytes),
                                 .previous = find_previous_checksum(node->consensus, wire->index),
                                 .full_period_ms = backups_schedule(node->backups).period_ms};
    struct buf *out = request_result_begin(node, request);
    wire_put_log(out, &log);
    request_finish(node, request);
}

/* Thread: reader. */
static void
read_point(struct reading *reading)
{
    const struct applied_point *point = store_view_applied(reading->view);
    const struct digest digest = apply_digest_at(point, store_shards(reading->store));
    char hex[2 * sizeof digest + 1];
    hash_hex(bytes_make(&digest, sizeof digest), hex);
    wire_put_result(reading->out, reading->wire->msgid);
    wire_put_backup_point(reading->out, point->entry_index, point->seq, point->epoch,
                          bytes_text(hex));
}

HANDLER(WIRE_BACKUP_POINT) = {.read = read_point};
HANDLER(WIRE_BACKUP_BEGIN) = {.start = begin_backup, .logged = true, .needs_no_leader = true};
HANDLER(WIRE_BACKUP_READ) = {.start = read_backup};
HANDLER(WIRE_BACKUP_END) = {.start = end_backup};
HANDLER(WIRE_BACKUP_LOG) = {.start = read_log};

/* -- Time -------------------------------------------------------------------------------------- */

static void
client_stopped(void *owner)
{
    const struct backups *backups = owner;
    log_line(LOG_WARN, "backup_not_taken", "seq=%" PRIu64, backups->outgoing.point.seq);
}

void
backups_tick(struct backups *backups)
{
    struct outgoing *outgoing = &backups->outgoing;
    check_backups(backups);
    outgoing_tick(outgoing);
    if (backups->begin == NULL) {
        return;
    }
    if (!request_awaited(backups->node, backups->begin)) {
        /* A checkpoint that is being created is kept, because the client may ask for the same
         * backup again. */
        refuse_begin(backups);
    } else if (!outgoing_is_used(outgoing) && backups->node->view->index >= backups->least) {
        outgoing_request(outgoing);
    }
}

struct backups *
backups_open(struct node *node)
{
    struct backups *backups = mem_zalloc(sizeof *backups);
    const struct outgoing_options options = {
        .host = consensus_host(node->consensus),
        .store = node->store,
        .directory = STORE_FOR_BACKUP,
        .idle_ms = IDLE_MS,
        .piece_us = pace_piece_us(node->options.transfer_bytes_per_s),
        .owner = backups,
        .made = answer_backup_begin,
        .piece_read = answer_backup_read,
        .expired = client_stopped,
    };
    backups->node = node;
    outgoing_open(&backups->outgoing, &options);
    return backups;
}
