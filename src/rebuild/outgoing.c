/* Creates a checkpoint of the store, and reads it in pieces for a member or a backup client that
 * fetches it. See rebuild/outgoing.h. Thread: the loop; run_*() on other threads
 * (consensus/host.h). */
#include "rebuild/outgoing.h"

#include "common/assert.h"
#include "rebuild/pace.h"
#include "store/damage.h"

static uint64_t
outgoing_now_ms(const struct outgoing *outgoing)
{
    const struct host *host = outgoing->options.host;
    return host->now_ms(host->context);
}

static void
start_outgoing_work(const struct outgoing *outgoing, struct host_work *work, void *owner,
                    void (*run)(struct host_work *work), void (*done)(struct host_work *work))
{
    const struct host *host = outgoing->options.host;
    *work = (struct host_work){.run = run, .done = done, .owner = owner};
    host->work(host->context, work);
}

static bool
outgoing_has_pieces(const struct outgoing *outgoing)
{
    bool any = false;
    for (uint32_t i = 0; i < OUTGOING_PIECES; i++) {
        any = any || outgoing->pieces[i].state != OUTGOING_PIECE_FREE;
    }
    return any;
}

/* Asserts the invariants that hold between two callbacks of the loop. */
static void
check_outgoing(const struct outgoing *outgoing)
{
    bool exists = outgoing->state == OUTGOING_MADE || outgoing->state == OUTGOING_REMOVING;
    QO_ASSERT(QO_IMPLIES(outgoing->requested, outgoing->released));
    QO_ASSERT(QO_IMPLIES(outgoing_has_pieces(outgoing), outgoing->state == OUTGOING_MADE));
    if (outgoing->state != OUTGOING_MAKING) { /* Otherwise run_making() is using `files`. */
        QO_ASSERT((outgoing->files != NULL) == exists && (outgoing->files_count > 0) == exists);
    }
    /* continue_outgoing() has started every step that is possible, so none is left to do. */
    QO_ASSERT(QO_IMPLIES(outgoing->state == OUTGOING_NONE, !outgoing->requested));
    QO_ASSERT(QO_IMPLIES(outgoing->state == OUTGOING_MADE && outgoing->released,
                         outgoing_has_pieces(outgoing)));
}

/* -- The checkpoint ---------------------------------------------------------------------------- */

static void continue_outgoing(struct outgoing *outgoing);

static void
run_making(struct host_work *work)
{
    struct outgoing *outgoing = work->owner;
    const struct outgoing_options *options = &outgoing->options;
    store_checkpoint_for(options->store, options->directory, &outgoing->point, outgoing->directory);
    outgoing->has_findings = store_mark_checkpoint(options->store, outgoing->directory);
    outgoing->files_count = files_list(outgoing->directory, &outgoing->files);
    if (outgoing->files_count == UINT32_MAX) {
        qo_fatal(FATAL_STORAGE, "cannot read %s", outgoing->directory);
    }
}

static void
checkpoint_work_done(struct host_work *work)
{
    struct outgoing *outgoing = work->owner;
    QO_ASSERT(outgoing->state == OUTGOING_MAKING && outgoing->files_count > 0);
    outgoing->state = OUTGOING_MADE;
    outgoing_touch(outgoing);
    if (!outgoing->released) {
        outgoing->options.made(outgoing->options.owner);
    }
    continue_outgoing(outgoing);
}

static void
run_removing(struct host_work *work)
{
    const struct outgoing *outgoing = work->owner;
    /* If this fails, the remaining files are removed when the next checkpoint is created, or when
     * the node starts again. */
    (void)files_remove_all(outgoing->directory);
}

static void
checkpoint_removed(struct host_work *work)
{
    struct outgoing *outgoing = work->owner;
    QO_ASSERT(outgoing->state == OUTGOING_REMOVING && !outgoing_has_pieces(outgoing));
    outgoing->state = OUTGOING_NONE;
    mem_free(outgoing->files);
    outgoing->files = NULL;
    outgoing->files_count = 0;
    /* Frees the memory of the pieces, because the next receiver may come days later. */
    for (uint32_t i = 0; i < OUTGOING_PIECES; i++) {
        buf_free(&outgoing->pieces[i].message);
        table_check_free(&outgoing->pieces[i].check);
    }
    continue_outgoing(outgoing);
}

/* Starts to remove a released checkpoint, or to create a requested one, if that is possible now.
 * Every function that changes the state calls this one, so that no released checkpoint stays on the
 * disk. */
static void
continue_outgoing(struct outgoing *outgoing)
{
    if (outgoing->state == OUTGOING_MADE && outgoing->released && !outgoing_has_pieces(outgoing)) {
        outgoing->state = OUTGOING_REMOVING;
        start_outgoing_work(outgoing, &outgoing->work, outgoing, run_removing, checkpoint_removed);
    } else if (outgoing->state == OUTGOING_NONE && outgoing->requested) {
        QO_ASSERT(outgoing->files == NULL && !outgoing_has_pieces(outgoing));
        outgoing->state = OUTGOING_MAKING;
        outgoing->requested = outgoing->released = false;
        start_outgoing_work(outgoing, &outgoing->work, outgoing, run_making, checkpoint_work_done);
    }
    check_outgoing(outgoing);
}

void
outgoing_request(struct outgoing *outgoing)
{
    outgoing->released = outgoing->requested = true;
    continue_outgoing(outgoing);
    QO_POST(outgoing_is_used(outgoing) && !outgoing_is_ready(outgoing));
}

void
outgoing_release(struct outgoing *outgoing)
{
    outgoing->released = true;
    outgoing->requested = false;
    continue_outgoing(outgoing);
    QO_POST(!outgoing_is_used(outgoing) && !outgoing_is_ready(outgoing));
}

bool
outgoing_is_ready(const struct outgoing *outgoing)
{
    return outgoing->state == OUTGOING_MADE && !outgoing->released;
}

bool
outgoing_is_used(const struct outgoing *outgoing)
{
    return outgoing->requested || !outgoing->released;
}

void
outgoing_touch(struct outgoing *outgoing)
{
    outgoing->touched_ms = outgoing_now_ms(outgoing);
}

/* -- Pieces ------------------------------------------------------------------------------------ */

static void
run_reading(struct host_work *work)
{
    struct outgoing_piece *piece = work->owner;
    const struct outgoing *outgoing = piece->outgoing;
    const char *directory = outgoing->directory;
    size_t head = piece->message.size;
    piece->is_damaged = !outgoing->has_findings &&
                        !store_check_copied_part(outgoing->options.store, &piece->check, directory,
                                                 piece->file->name, piece->offset, piece->size);
    if (piece->is_damaged) {
        return;
    }
    if (!files_read(directory, piece->file->name, piece->offset, piece->size, &piece->message)) {
        qo_fatal(FATAL_STORAGE, "cannot read %s/%s", directory, piece->file->name);
    }
    QO_POST(piece->message.size == head + piece->size);
}

static void
piece_work_done(struct host_work *work)
{
    struct outgoing_piece *piece = work->owner;
    struct outgoing *outgoing = piece->outgoing;
    QO_ASSERT(outgoing->state == OUTGOING_MADE && piece->state == OUTGOING_PIECE_READING);
    outgoing->released = outgoing->released || piece->is_damaged;
    outgoing->options.piece_read(outgoing->options.owner, piece);
    piece->state = OUTGOING_PIECE_FREE;
    continue_outgoing(outgoing);
}

/* Starts to read the piece that has waited longest, if the rate limit allows it. Returns whether it
 * did. */
static bool
read_next(struct outgoing *outgoing)
{
    struct outgoing_piece *next = NULL;
    for (uint32_t i = 0; i < OUTGOING_PIECES; i++) {
        struct outgoing_piece *piece = &outgoing->pieces[i];
        bool earlier = next == NULL || piece->turn < next->turn;
        next = piece->state == OUTGOING_PIECE_QUEUED && earlier ? piece : next;
    }
    if (next == NULL ||
        !pace_allows(&outgoing->read_us, outgoing->options.piece_us, outgoing_now_ms(outgoing))) {
        return false;
    }
    next->state = OUTGOING_PIECE_READING;
    start_outgoing_work(outgoing, &next->work, next, run_reading, piece_work_done);
    return true;
}

struct outgoing_piece *
outgoing_free_piece(struct outgoing *outgoing)
{
    struct outgoing_piece *free = NULL;
    for (uint32_t i = 0; i < OUTGOING_PIECES; i++) {
        free = outgoing->pieces[i].state == OUTGOING_PIECE_FREE ? &outgoing->pieces[i] : free;
    }
    if (free != NULL) {
        buf_clear(&free->message);
    }
    return free;
}

void
outgoing_read(struct outgoing *outgoing, struct outgoing_piece *piece, uint32_t file,
              uint64_t offset, size_t size)
{
    QO_PRE(outgoing_is_ready(outgoing) && file < outgoing->files_count);
    QO_PRE(piece->outgoing == outgoing && piece->state == OUTGOING_PIECE_FREE);
    QO_PRE(offset <= outgoing->files[file].size && size <= outgoing->files[file].size - offset);
    piece->state = OUTGOING_PIECE_QUEUED;
    piece->turn = outgoing->turns++;
    piece->file = &outgoing->files[file];
    piece->offset = offset;
    piece->size = size;
    outgoing_touch(outgoing);
    (void)read_next(outgoing);
}

void
outgoing_tick(struct outgoing *outgoing)
{
    uint64_t idle_ms = outgoing_now_ms(outgoing) - outgoing->touched_ms;
    check_outgoing(outgoing);
    while (read_next(outgoing)) {
    }
    if (outgoing_is_ready(outgoing) && idle_ms > outgoing->options.idle_ms) {
        outgoing->options.expired(outgoing->options.owner);
        outgoing_release(outgoing);
    }
}

void
outgoing_open(struct outgoing *outgoing, const struct outgoing_options *options)
{
    QO_PRE(options->made != NULL && options->piece_read != NULL && options->expired != NULL);
    *outgoing = (struct outgoing){.options = *options, .released = true};
    for (uint32_t i = 0; i < OUTGOING_PIECES; i++) {
        outgoing->pieces[i].outgoing = outgoing;
    }
}
