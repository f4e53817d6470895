/* Fetches the state of another member. rebuild/rebuild.h explains the terms: session, listing,
 * piece and round. Thread: the loop; run_*() on other threads (consensus/host.h). */
#include "receiver.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/log.h"
#include "rebuild/pace.h"

static uint64_t
receiver_now_ms(const struct receiver *receiver)
{
    return receiver->host->now_ms(receiver->host->context);
}

static void
start_receiver_work(struct receiver *receiver, enum receiver_state state,
                    void (*run)(struct host_work *work), void (*done)(struct host_work *work))
{
    QO_PRE(!receiver->working);
    receiver->state = state;
    receiver->working = true;
    receiver->work = (struct host_work){.run = run, .done = done, .owner = receiver};
    receiver->host->work(receiver->host->context, &receiver->work);
}

static bool
receiver_has_pieces(const struct receiver *receiver, enum piece_state state)
{
    bool any = false;
    for (uint32_t i = 0; i < QO_REBUILD_PIECES; i++) {
        any = any || receiver->pieces[i].state == state;
    }
    return any;
}

/* Asserts the invariants that hold between two events. */
static void
check_receiver(const struct receiver *receiver)
{
    enum receiver_state state = receiver->state;
    bool transfers = state == RECEIVER_LISTING || state == RECEIVER_FETCHING;
    bool has_file = state == RECEIVER_FETCHING || state == RECEIVER_FINISHING;
    QO_ASSERT(receiver->done <= receiver->requested && receiver->requested <= receiver->size);
    QO_ASSERT(QO_IMPLIES(transfers, receiver->done < receiver->size && receiver->from != 0));
    QO_ASSERT(QO_IMPLIES(state == RECEIVER_LISTING, receiver->number == 0));
    QO_ASSERT(
        QO_IMPLIES(has_file, receiver->number >= 1 && receiver->number <= receiver->files_count));
    /* A transfer fetches the listing or one file. Between two transfers, no request for a piece may
     * be pending, because its answer could be mistaken for a piece of the next transfer. */
    QO_ASSERT(QO_IMPLIES(receiver_has_pieces(receiver, PIECE_REQUESTED), transfers));
    QO_ASSERT(receiver->working == (state == RECEIVER_FINISHING || state == RECEIVER_CHECKING ||
                                    state == RECEIVER_REMOVING) ||
              state == RECEIVER_COMPARING);
    QO_ASSERT(receiver->round <= QO_REBUILD_ROUNDS_MAX);
}

/* -- Senders ----------------------------------------------------------------------------------- */

/* Each member has different files, so a change of sender discards all that were fetched. After a
 * failure, the receiver therefore waits for this sender as long as its transfer has taken. */
static void
prefer_sender(struct receiver *receiver)
{
    uint64_t now_ms = receiver_now_ms(receiver);
    if (receiver->preferred != receiver->from) {
        receiver->preferred = receiver->from;
        receiver->preferred_since_ms = receiver->round_ms;
        receiver->preferred_failures = 0;
        receiver->preferred_bytes = 0;
    }
    uint64_t wait_ms = ANSWER_MS + now_ms - receiver->preferred_since_ms;
    receiver->preferred_until_ms =
        now_ms + (wait_ms < SENDER_WAIT_MS_MAX ? wait_ms : SENDER_WAIT_MS_MAX);
}

/* Returns the preferred sender, or else the next member in round-robin order, or 0 if there is no
 * other member. The leader comes last, because it has the most other work. */
static uint32_t
choose_sender(struct receiver *receiver)
{
    struct consensus_status status;
    uint32_t others[QO_MEMBERS_MAX], count = 0;
    bool keeps_failing = receiver->preferred_failures >= SENDER_FAILURES_MAX;
    consensus_status(receiver->options.consensus, &status);
    for (uint32_t i = 0; i < status.members_count; i++) {
        uint32_t id = status.members[i].id;
        if (id == receiver->preferred && !keeps_failing &&
            receiver_now_ms(receiver) < receiver->preferred_until_ms) {
            return id;
        }
        if (id != receiver->self && id != status.leader_id) {
            others[count++] = id;
        }
    }
    if (status.leader_id != 0 && status.leader_id != receiver->self) {
        others[count++] = status.leader_id;
    }
    if (keeps_failing && count > 0 && others[receiver->turn % count] == receiver->from) {
        receiver->turn++; /* Skips the sender that has just failed. */
    }
    return count == 0 ? 0 : others[receiver->turn++ % count];
}

static void
ask_sender(struct receiver *receiver, uint32_t from)
{
    const struct host *host = receiver->host;
    QO_PRE(!receiver->working && !receiver_has_pieces(receiver, PIECE_REQUESTED));
    receiver->state = RECEIVER_ASKING;
    receiver->from = from;
    receiver->answered_ms = receiver_now_ms(receiver);
    receiver->session = (uint64_t)host->chance(host->context, 1, INT32_MAX) << 32 |
                        (uint32_t)host->chance(host->context, 1, INT32_MAX);
    if (from == 0) {
        receiver->answered_ms = 0; /* Looks for a sender again at the next tick. */
        return;
    }
    struct buf message = message_begin(REBUILD_ASK, receiver->session);
    buf_put_le64(&message, receiver->least);
    if (!message_send(receiver->options.consensus, from, &message)) {
        receiver->answered_ms = 0;
    }
}

/* Cancels all requested pieces, so that late answers are ignored. Otherwise a piece that is
 * requested again would count twice, and an incomplete file would pass for complete. */
static void
cancel_pieces(struct receiver *receiver)
{
    for (uint32_t i = 0; i < QO_REBUILD_PIECES; i++) {
        struct receiver_piece *piece = &receiver->pieces[i];
        piece->state = piece->state == PIECE_REQUESTED ? PIECE_FREE : piece->state;
    }
}

/* A transfer of hours can be interrupted often, so only failures at about the same place add up. */
static void
count_sender_failure(struct receiver *receiver)
{
    enum { PROGRESS_SHARE = 32 };
    if (receiver->bytes > receiver->preferred_bytes + receiver->bytes_total / PROGRESS_SHARE) {
        receiver->preferred_bytes = receiver->bytes;
        receiver->preferred_failures = 0;
    }
    receiver->preferred_failures++;
}

/* Stops using this sender. Complete files stay on the disk. */
static void
try_next_sender(struct receiver *receiver, const char *reason)
{
    log_line(LOG_INFO, "state_not_given", "member=%u reason=\"%s\"", receiver->from, reason);
    if (receiver->state != RECEIVER_ASKING && receiver->from == receiver->preferred) {
        count_sender_failure(receiver);
    }
    cancel_pieces(receiver);
    receiver->state = RECEIVER_ASKING;
    receiver->answered_ms = 0;
    receiver->retry_ms = receiver_now_ms(receiver) + QO_REBUILD_RETRY_MS;
}

/* Stops the rebuild after a local error, such as a full disk: another sender would not help. After
 * PAUSE_MS, receiver_begin() can start it again. */
static void
pause_after_error(struct receiver *receiver, const char *action, int error)
{
    log_line(LOG_ERROR, "rebuild_failed", "what=\"%s\" error=\"%s\"", action, strerror(error));
    cancel_pieces(receiver);
    receiver->state = RECEIVER_IDLE;
    receiver->has_files = true;
    receiver->needed_ms = receiver_now_ms(receiver);
    receiver->retry_ms = receiver_now_ms(receiver) + PAUSE_MS;
}

void
receiver_begin(struct receiver *receiver, uint64_t first_index)
{
    receiver->least = first_index > receiver->least + 1 ? first_index - 1 : receiver->least;
    if (receiver->state == RECEIVER_IDLE && receiver_now_ms(receiver) >= receiver->retry_ms) {
        log_line(LOG_WARN, "rebuild", "first_index=%" PRIu64, first_index);
        receiver->round = 0;
        receiver->fetched = 0;
        receiver->began_ms = receiver_now_ms(receiver);
        ask_sender(receiver, choose_sender(receiver));
    }
    check_receiver(receiver);
}

void
receiver_begin_requested(struct receiver *receiver)
{
    receiver->is_requested = true;
    receiver_begin(receiver, 1);
}

/* Returns whether a message belongs to the current session. Those of earlier sessions may still
 * arrive. */
static bool
is_current(const struct receiver *receiver, uint32_t from, uint64_t session)
{
    return receiver->state != RECEIVER_IDLE && receiver->from == from &&
           receiver->session == session;
}

void
receiver_refused(struct receiver *receiver, uint32_t from, uint64_t session, struct cursor *rest)
{
    static const char *const reasons[] = {
#define X(name, number, text) [number] = (text),
        REBUILD_REFUSAL_MAP(X)
#undef X
    };
    uint8_t reason = cursor_u8(rest);
    bool needs_sender = receiver->state == RECEIVER_ASKING || receiver->state == RECEIVER_LISTING ||
                        receiver->state == RECEIVER_FETCHING;
    if (is_current(receiver, from, session) && needs_sender) {
        bool known = reason >= REFUSED_BUSY && reason <= REFUSED_DAMAGED;
        /* The other refusals are usual after a restart. A sender is also busy while it makes the
         * checkpoint for this receiver's previous request. */
        if ((reason == REFUSED_DISPUTED || reason == REFUSED_DAMAGED) &&
            from == receiver->preferred) {
            receiver->preferred = 0;
        }
        try_next_sender(receiver, known ? reasons[reason] : "unknown");
    }
}

/* -- Pieces ------------------------------------------------------------------------------------ */

static void
begin_transfer(struct receiver *receiver, uint32_t number, uint64_t size)
{
    QO_PRE(number <= receiver->files_count && !receiver_has_pieces(receiver, PIECE_REQUESTED));
    receiver->state = number == 0 ? RECEIVER_LISTING : RECEIVER_FETCHING;
    receiver->number = number;
    receiver->size = size;
    receiver->requested = receiver->done = 0;
}

static void
request_piece(struct receiver *receiver, struct receiver_piece *piece)
{
    struct buf message = message_begin(REBUILD_READ, receiver->session);
    buf_put_le32(&message, receiver->number);
    buf_put_le64(&message, piece->offset);
    piece->state = PIECE_REQUESTED;
    piece->requested_ms = receiver_now_ms(receiver);
    (void)message_send(receiver->options.consensus, receiver->from, &message);
}

/* Returns the time by which a slow link extends the timeouts of the current transfer. */
static uint64_t
link_allowance_ms(const struct receiver *receiver)
{
    return 2 * receiver->travel_ms * piece_size(receiver->size, 0) / PIECE_BYTES;
}

/* Pieces wait behind each other on a slow link, so the age of a request does not show a loss. A
 * piece is overdue if nothing arrives any more, or if a much later request was answered first. */
static bool
is_overdue(const struct receiver *receiver, const struct receiver_piece *piece)
{
    uint64_t since_ms =
        piece->requested_ms > receiver->answered_ms ? piece->requested_ms : receiver->answered_ms;
    return receiver_now_ms(receiver) - since_ms > PIECE_MS + link_allowance_ms(receiver) ||
           receiver->served_ms > piece->requested_ms + PIECE_MS;
}

/* The estimate rises at once and falls slowly, because a needless request slows the link down. */
static void
note_arrival(struct receiver *receiver, size_t size)
{
    uint64_t gap_ms = receiver_now_ms(receiver) - receiver->answered_ms;
    receiver->answered_ms += gap_ms;
    if (size == PIECE_BYTES) {
        gap_ms = gap_ms < ANSWER_MS ? gap_ms : ANSWER_MS;
        receiver->travel_ms =
            gap_ms > receiver->travel_ms ? gap_ms : (receiver->travel_ms + gap_ms) / 2;
    }
}

/* Returns a requested piece that is overdue. Otherwise returns a free piece if the transfer has
 * bytes that were not requested yet, or else NULL. */
static struct receiver_piece *
find_next_piece(struct receiver *receiver)
{
    struct receiver_piece *free = NULL;
    if (receiver->state != RECEIVER_LISTING && receiver->state != RECEIVER_FETCHING) {
        return NULL;
    }
    for (uint32_t i = 0; i < QO_REBUILD_PIECES; i++) {
        struct receiver_piece *piece = &receiver->pieces[i];
        if (piece->state == PIECE_REQUESTED && is_overdue(receiver, piece)) {
            return piece;
        }
        free = piece->state == PIECE_FREE ? piece : free;
    }
    return receiver->requested < receiver->size ? free : NULL;
}

/* Requests as many pieces as the rate allows. Called at each tick, and whenever a piece is written
 * or a file begins, so that the ticks do not limit the rate. */
static void
request_pieces(struct receiver *receiver)
{
    uint64_t piece_us = pace_piece_us(receiver->options.bytes_per_s);
    struct receiver_piece *piece;
    while ((piece = find_next_piece(receiver)) != NULL &&
           pace_allows(&receiver->paced_us, piece_us, receiver_now_ms(receiver))) {
        if (piece->state == PIECE_FREE) {
            piece->offset = receiver->requested;
            receiver->requested += piece_size(receiver->size, receiver->requested);
        } else if (receiver_now_ms(receiver) - receiver->answered_ms >
                   ANSWER_MS + link_allowance_ms(receiver)) {
            try_next_sender(receiver, "no response");
            return;
        }
        request_piece(receiver, piece);
    }
}

static void finish_transfer(struct receiver *receiver);

static void
count_received(struct receiver *receiver, size_t size)
{
    receiver->done += size;
    QO_ASSERT(size > 0 && receiver->done <= receiver->requested);
    if (receiver->done == receiver->size) {
        finish_transfer(receiver);
    }
}

static void
run_writing(struct host_work *work)
{
    struct receiver_piece *piece = work->owner;
    const struct receiver *receiver = piece->receiver;
    piece->written =
        files_write(receiver->database, piece->name, piece->offset, buf_bytes(&piece->bytes));
    piece->error = errno;
}

static void
piece_written(struct host_work *work)
{
    struct receiver_piece *piece = work->owner;
    struct receiver *receiver = piece->receiver;
    QO_ASSERT(piece->state == PIECE_WRITING);
    piece->state = PIECE_FREE;
    if (receiver->state != RECEIVER_FETCHING) {
        return; /* The transfer was given up while the piece was written. */
    }
    if (!piece->written) {
        pause_after_error(receiver, "writing a file", piece->error);
        return;
    }
    receiver->bytes += piece->bytes.size;
    receiver->fetched += piece->bytes.size;
    if (receiver->preferred == receiver->from) {
        prefer_sender(receiver);
    }
    count_received(receiver, piece->bytes.size);
    request_pieces(receiver);
}

static struct receiver_piece *
find_requested(struct receiver *receiver, uint64_t offset)
{
    for (uint32_t i = 0; i < QO_REBUILD_PIECES; i++) {
        struct receiver_piece *piece = &receiver->pieces[i];
        if (piece->state == PIECE_REQUESTED && piece->offset == offset) {
            return piece;
        }
    }
    return NULL;
}

void
receiver_piece(struct receiver *receiver, uint32_t from, uint64_t session, struct cursor *rest)
{
    uint32_t number = cursor_le32(rest);
    uint64_t offset = cursor_le64(rest);
    struct bytes bytes = bytes_make(rest->at, (size_t)(rest->end - rest->at));
    bool fetches = receiver->state == RECEIVER_LISTING || receiver->state == RECEIVER_FETCHING;
    if (rest->failed || !is_current(receiver, from, session) || !fetches) {
        return;
    }
    note_arrival(receiver, bytes.size); /* A second copy also shows that the sender works. */
    struct receiver_piece *piece = find_requested(receiver, offset);
    if (number != receiver->number || piece == NULL ||
        bytes.size != piece_size(receiver->size, offset)) {
        return; /* The second answer to a piece that was requested twice, or an invalid one. */
    }
    receiver->served_ms = piece->requested_ms;
    if (number == 0) {
        memcpy(receiver->listing.data + offset, bytes.data, bytes.size);
        piece->state = PIECE_FREE;
        count_received(receiver, bytes.size);
        return;
    }
    buf_clear(&piece->bytes);
    buf_append(&piece->bytes, bytes.data, bytes.size);
    piece->name = receiver->files[number - 1].file.name;
    piece->state = PIECE_WRITING;
    piece->work = (struct host_work){.run = run_writing, .done = piece_written, .owner = piece};
    receiver->host->work(receiver->host->context, &piece->work);
}

/* -- Offers ------------------------------------------------------------------------------------ */

void
receiver_offered(struct receiver *receiver, uint32_t from, uint64_t session, struct cursor *rest)
{
    if (receiver->state != RECEIVER_ASKING || !is_current(receiver, from, session)) {
        return;
    }
    receiver->index = cursor_le64(rest);
    struct bytes digest = cursor_bytes(rest, sizeof receiver->digest.bytes);
    uint32_t listing_size = cursor_le32(rest);
    struct bytes start = cursor_bytes16(rest);
    if (rest->failed || listing_size == 0 || listing_size > QO_REBUILD_LISTING_MAX ||
        receiver->index < receiver->least) {
        try_next_sender(receiver, "invalid offer");
        return;
    }
    memcpy(receiver->digest.bytes, digest.data, digest.size);
    buf_clear(&receiver->start);
    buf_append(&receiver->start, start.data, start.size);
    buf_clear(&receiver->listing);
    (void)buf_reserve(&receiver->listing, listing_size);
    receiver->listing.size = listing_size;
    receiver->round_ms = receiver->answered_ms = receiver_now_ms(receiver);
    receiver->travel_ms = ANSWER_MS / 2; /* The link counts as slow until it is measured. */
    begin_transfer(receiver, 0, listing_size);
}

/* -- Files ------------------------------------------------------------------------------------- */

static bool
read_listing(struct receiver *receiver)
{
    struct cursor cursor = cursor_of(buf_bytes(&receiver->listing));
    struct receiver_file next = {.complete = false};
    struct buf files = {0};
    while (cursor.at < cursor.end && listing_next(&cursor, &next.file)) {
        buf_append(&files, &next, sizeof next);
    }
    mem_free(receiver->files);
    receiver->files = (struct receiver_file *)(void *)files.data;
    receiver->files_count = (uint32_t)(files.size / sizeof next);
    return !cursor.failed && cursor.at == cursor.end;
}

/* Returns the entry of the listing that describes this local file, or NULL. */
static struct receiver_file *
find_in_listing(const struct receiver *receiver, const struct store_file *local)
{
    for (uint32_t i = 0; i < receiver->files_count; i++) {
        const struct store_file *file = &receiver->files[i].file;
        if (strcmp(file->name, local->name) == 0) {
            bool same = file->size == local->size && file->mark == local->mark;
            return same ? &receiver->files[i] : NULL;
        }
    }
    return NULL;
}

/* Looks for files that were fetched in an earlier round or before a restart. Keeps those that are
 * in the listing, and deletes the others. */
static void
run_comparing(struct host_work *work)
{
    struct receiver *receiver = work->owner;
    struct store_file *local = NULL;
    errno = EBADMSG;
    receiver->worked = read_listing(receiver) && files_remove_all(receiver->checked) &&
                       files_make_directory(receiver->database);
    uint32_t count = receiver->worked ? files_list(receiver->database, &local) : 0;
    receiver->worked = receiver->worked && count != UINT32_MAX;
    for (uint32_t i = 0; i < count && receiver->worked; i++) {
        struct receiver_file *wanted = find_in_listing(receiver, &local[i]);
        if (wanted != NULL) {
            wanted->complete = true;
        } else {
            receiver->worked = files_remove(receiver->database, local[i].name);
        }
    }
    receiver->error = errno;
    mem_free(local);
}

static void fetch_next_file(struct receiver *receiver);

static void
files_compared(struct host_work *work)
{
    struct receiver *receiver = work->owner;
    receiver->working = false;
    if (!receiver->worked) {
        pause_after_error(receiver, "comparing files", receiver->error);
        return;
    }
    receiver->bytes = receiver->bytes_total = 0;
    for (uint32_t i = 0; i < receiver->files_count; i++) {
        const struct receiver_file *file = &receiver->files[i];
        receiver->bytes_total += file->file.size;
        receiver->bytes += file->complete ? file->file.size : 0;
    }
    log_line(LOG_INFO, "state_fetched_from",
             "member=%u applied_index=%" PRIu64 " bytes=%" PRIu64 " here=%" PRIu64, receiver->from,
             receiver->index, receiver->bytes_total, receiver->bytes);
    fetch_next_file(receiver);
}

static void
run_finishing(struct host_work *work)
{
    struct receiver *receiver = work->owner;
    const struct store_file *file = &receiver->files[receiver->number - 1].file;
    /* An empty file has no pieces that would have created it. */
    receiver->worked =
        (file->size > 0 || files_write(receiver->database, file->name, 0, BYTES_NONE)) &&
        files_finish(receiver->database, file->name);
    receiver->error = errno;
}

static void
file_finished(struct host_work *work)
{
    struct receiver *receiver = work->owner;
    receiver->working = false;
    if (!receiver->worked) {
        pause_after_error(receiver, "making a file durable", receiver->error);
        return;
    }
    receiver->files[receiver->number - 1].complete = true;
    prefer_sender(receiver);
    receiver->answered_ms = receiver_now_ms(receiver);
    fetch_next_file(receiver);
    request_pieces(receiver);
}

/* Called when all bytes of the listing or of a file have arrived. */
static void
finish_transfer(struct receiver *receiver)
{
    QO_PRE(receiver->done == receiver->size && !receiver_has_pieces(receiver, PIECE_REQUESTED));
    if (receiver->number > 0) {
        start_receiver_work(receiver, RECEIVER_FINISHING, run_finishing, file_finished);
    } else {
        /* receiver_tick() starts the comparison once no write is in progress. */
        receiver->state = RECEIVER_COMPARING;
    }
}

/* -- The complete state ------------------------------------------------------------------------ */

/* Opens the database to check the state. Opening it changes its files, so its directory has another
 * name during the check. If the process ends during the check, the restarted member therefore does
 * not reuse the changed files, but fetches everything again. */
static void
run_checking(struct host_work *work)
{
    struct receiver *receiver = work->owner;
    const struct rebuild_options *options = &receiver->options;
    struct applied_point point;
    receiver->worked = files_move(receiver->database, receiver->checked);
    if (receiver->worked) {
        files_applied(receiver->checked, store_shards(options->store), &point);
        receiver->worked = point.index == receiver->index &&
                           memcmp(&point.digest, &receiver->digest, sizeof point.digest) == 0;
        errno = EBADMSG;
    }
    receiver->worked = receiver->worked && files_move(receiver->checked, receiver->database) &&
                       consensus_prepare_install(options->directory, buf_bytes(&receiver->start));
    receiver->error = errno;
}

static void
state_checked(struct host_work *work)
{
    struct receiver *receiver = work->owner;
    receiver->working = false;
    if (!receiver->worked) {
        receiver->preferred = 0;
        pause_after_error(receiver, "checking the snapshot", receiver->error);
        return;
    }
    log_line(LOG_INFO, "state_fetched", "applied_index=%" PRIu64 " bytes=%" PRIu64, receiver->index,
             receiver->fetched);
    receiver->state = RECEIVER_READY;
    receiver->options.ready(receiver->options.context);
}

/* Fetches the next file that is not complete. If all files are complete, checks the state. But if
 * this round took longer than ROUND_MS, the log may no longer contain the entries after the state,
 * so another round starts instead. At most QO_REBUILD_ROUNDS_MAX rounds follow the first one. */
static void
fetch_next_file(struct receiver *receiver)
{
    uint32_t at = 0;
    while (at < receiver->files_count && receiver->files[at].complete) {
        at++;
    }
    QO_PRE(!receiver->working && receiver->files_count > 0);
    if (at < receiver->files_count) {
        begin_transfer(receiver, at + 1, receiver->files[at].file.size);
        if (receiver->size == 0) {
            finish_transfer(receiver);
        }
    } else if (receiver_now_ms(receiver) - receiver->round_ms > ROUND_MS &&
               receiver->round < QO_REBUILD_ROUNDS_MAX) {
        receiver->round++;
        ask_sender(receiver, receiver->from);
    } else {
        struct buf message = message_begin(REBUILD_DONE, receiver->session);
        (void)message_send(receiver->options.consensus, receiver->from, &message);
        start_receiver_work(receiver, RECEIVER_CHECKING, run_checking, state_checked);
    }
}

/* -- Between rebuilds -------------------------------------------------------------------------- */

static void
run_removing(struct host_work *work)
{
    struct receiver *receiver = work->owner;
    char store[sizeof receiver->incoming + sizeof "/store"];
    (void)snprintf(store, sizeof store, "%s/store", receiver->incoming);
    receiver->worked = files_remove_all(receiver->database) &&
                       files_remove_all(receiver->checked) && files_remove_all(store) &&
                       files_remove_all(receiver->incoming);
    receiver->error = errno;
}

static void
files_removed(struct host_work *work)
{
    struct receiver *receiver = work->owner;
    receiver->working = false;
    if (!receiver->worked) {
        pause_after_error(receiver, "removing unused files", receiver->error);
        return;
    }
    receiver->state = RECEIVER_IDLE;
    receiver->has_files = false;
    receiver->preferred = 0;
}

/* Removes the files of an unfinished rebuild if the member turns out not to need them. They may
 * contain personal data that is erased later, and `keep.clean` does not reach them. */
static void
remove_unused_files(struct receiver *receiver)
{
    struct consensus_status status;
    consensus_status(receiver->options.consensus, &status);
    if (status.leader_id == 0 || receiver_has_pieces(receiver, PIECE_WRITING)) {
        receiver->needed_ms = receiver_now_ms(receiver);
    } else if (receiver_now_ms(receiver) - receiver->needed_ms > UNUSED_MS) {
        start_receiver_work(receiver, RECEIVER_REMOVING, run_removing, files_removed);
    }
}

void
receiver_tick(struct receiver *receiver)
{
    check_receiver(receiver);
    switch (receiver->state) {
    case RECEIVER_ASKING:
        if (receiver_now_ms(receiver) >= receiver->retry_ms &&
            receiver_now_ms(receiver) - receiver->answered_ms > ANSWER_MS) {
            ask_sender(receiver, choose_sender(receiver));
        }
        break;
    case RECEIVER_LISTING:
    case RECEIVER_FETCHING:
        request_pieces(receiver);
        break;
    case RECEIVER_COMPARING:
        if (!receiver->working && !receiver_has_pieces(receiver, PIECE_WRITING)) {
            start_receiver_work(receiver, RECEIVER_COMPARING, run_comparing, files_compared);
        }
        break;
    case RECEIVER_IDLE:
        if (receiver->is_requested) {
            /* The member abstains until it is rebuilt, and the leader does not ask again. */
            receiver_begin_requested(receiver);
        } else if (receiver->has_files) {
            remove_unused_files(receiver);
        }
        break;
    case RECEIVER_REMOVING:
    case RECEIVER_FINISHING:
    case RECEIVER_CHECKING:
    case RECEIVER_READY:
        break;
    }
    check_receiver(receiver);
}

void
receiver_open(struct receiver *receiver, const struct rebuild_options *options)
{
    *receiver = (struct receiver){
        .options = *options,
        .host = consensus_host(options->consensus),
        .self = consensus_identity(options->consensus)->node_id,
    };
    consensus_incoming_path(options->directory, receiver->incoming);
    receiver->has_files = access(receiver->incoming, F_OK) == 0;
    receiver->needed_ms = receiver_now_ms(receiver);
    int size = snprintf(receiver->database, sizeof receiver->database, "%s/store/" STORE_DATABASE,
                        receiver->incoming);
    QO_ASSERT(size > 0 && (size_t)size < sizeof receiver->database);
    size = snprintf(receiver->checked, sizeof receiver->checked, "%s/checked", receiver->incoming);
    QO_ASSERT(size > 0 && (size_t)size < sizeof receiver->checked);
    for (uint32_t i = 0; i < QO_REBUILD_PIECES; i++) {
        receiver->pieces[i].receiver = receiver;
    }
}

struct rebuild_progress
receiver_progress(const struct receiver *receiver)
{
    struct rebuild_progress progress = {0};
    if (receiver->state != RECEIVER_IDLE && receiver->state != RECEIVER_REMOVING) {
        uint64_t took_ms = receiver_now_ms(receiver) - receiver->began_ms;
        progress.from = receiver->from;
        progress.bytes = receiver->bytes;
        progress.bytes_total = receiver->bytes_total;
        progress.rate = took_ms == 0 ? 0 : receiver->fetched * 1000 / took_ms;
    }
    return progress;
}
