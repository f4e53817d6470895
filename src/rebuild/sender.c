/* See sender.h. rebuild/rebuild.h explains the terms: session, listing and piece. Thread: the
 * loop. */
#include "sender.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/assert.h"
#include "common/log.h"
#include "store/damage.h"

static void
send_refusal(const struct sender *sender, uint32_t to, uint64_t session,
             enum rebuild_refusal reason)
{
    struct buf message = message_begin(REBUILD_REFUSE, session);
    buf_put_u8(&message, (uint8_t)reason);
    (void)message_send(sender->consensus, to, &message);
}

static void
release_checkpoint(struct sender *sender)
{
    buf_free(&sender->listing);
    outgoing_release(&sender->outgoing);
}

/* Returns whether the checkpoint is meant for this session. */
static bool
is_receiver(const struct sender *sender, uint32_t from, uint64_t session)
{
    return outgoing_is_ready(&sender->outgoing) && sender->to == from && sender->session == session;
}

/* Asserts that the listing exists exactly as long as the checkpoint that it describes is ready. */
static void
check_sender(const struct sender *sender)
{
    QO_ASSERT((sender->listing.size > 0) == outgoing_is_ready(&sender->outgoing));
    QO_ASSERT(QO_IMPLIES(outgoing_is_used(&sender->outgoing), sender->to != 0));
}

/* -- Offers ------------------------------------------------------------------------------------ */

static void
send_offer(struct sender *sender)
{
    struct buf start = {0};
    char manifest[64];
    const struct applied_point *point = &sender->outgoing.point;
    QO_PRE(outgoing_is_ready(&sender->outgoing) && point->index >= sender->least);
    int size = snprintf(manifest, sizeof manifest, "checkpoint %" PRIu64 " term %" PRIu64,
                        point->index, point->term);
    if (!consensus_describe_start(sender->consensus, point->index, point->term,
                                  bytes_make(manifest, (size_t)size), &start)) {
        send_refusal(sender, sender->to, sender->session, REFUSED_NOW);
        release_checkpoint(sender);
    } else {
        struct buf message = message_begin(REBUILD_OFFER, sender->session);
        QO_ASSERT(start.size <= QO_START_BYTES_MAX);
        buf_put_le64(&message, point->index);
        buf_append(&message, point->digest.bytes, sizeof point->digest.bytes);
        buf_put_le32(&message, (uint32_t)sender->listing.size);
        buf_put_bytes16(&message, buf_bytes(&start));
        (void)message_send(sender->consensus, sender->to, &message);
    }
    buf_free(&start);
}

static void
offer_checkpoint(void *owner)
{
    struct sender *sender = owner;
    const struct outgoing *outgoing = &sender->outgoing;
    /* The receiver needs a state that includes the log entry with the index `least`. That entry is
     * committed, but this member may not have executed it when the checkpoint was made. */
    if (outgoing->point.index < sender->least) {
        send_refusal(sender, sender->to, sender->session, REFUSED_BEHIND);
        release_checkpoint(sender);
        return;
    }
    QO_ASSERT(sender->listing.size == 0);
    for (uint32_t i = 0; i < outgoing->files_count; i++) {
        listing_put(&sender->listing, &outgoing->files[i]);
    }
    log_line(LOG_INFO, "state_offered", "member=%u applied_index=%" PRIu64 " files=%u", sender->to,
             outgoing->point.index, outgoing->files_count);
    send_offer(sender);
    check_sender(sender);
}

void
sender_asked(struct sender *sender, uint32_t from, uint64_t session, struct cursor *rest)
{
    struct consensus_status status;
    uint64_t least = cursor_le64(rest);
    bool in_use = outgoing_is_used(&sender->outgoing);
    bool ready = outgoing_is_ready(&sender->outgoing);
    if (rest->failed) {
        return;
    }
    if (in_use && sender->to == from && sender->session == session) {
        if (ready) {
            send_offer(sender); /* The first offer was lost. */
        }
        return;
    }
    if (in_use && !(ready && sender->to == from)) {
        send_refusal(sender, from, session, REFUSED_BUSY);
        return;
    }
    consensus_status(sender->consensus, &status);
    if (status.delivered_index < least || status.needs_rebuild) {
        send_refusal(sender, from, session, REFUSED_BEHIND);
        return;
    }
    /* A copy would count as a second witness, and could outvote the member that is right. */
    if (consensus_is_disputed(sender->consensus, from)) {
        send_refusal(sender, from, session, REFUSED_DISPUTED);
        return;
    }
    if (store_damage(sender->outgoing.options.store) != 0 &&
        consensus_has_intact_source(sender->consensus, from)) {
        send_refusal(sender, from, session, REFUSED_DAMAGED);
        return;
    }
    /* If the receiver asks again before it has read any part of its checkpoint, it gets the same
     * checkpoint. This happens, for example, if making the checkpoint took longer than the receiver
     * waited. */
    bool unused = ready && !sender->fetching && sender->outgoing.point.index >= least;
    sender->to = from;
    sender->session = session;
    sender->least = least;
    if (unused) {
        send_offer(sender);
        return;
    }
    sender->fetching = false;
    buf_free(&sender->listing);
    outgoing_request(&sender->outgoing);
    check_sender(sender);
}

/* -- Pieces ------------------------------------------------------------------------------------ */

static void
begin_piece(const struct sender *sender, uint32_t number, uint64_t offset, struct buf *message)
{
    message_put_head(message, REBUILD_PIECE, sender->session);
    buf_put_le32(message, number);
    buf_put_le64(message, offset);
}

static void
send_piece(void *owner, struct outgoing_piece *piece)
{
    struct sender *sender = owner;
    if (piece->is_damaged) {
        buf_free(&sender->listing); /* The receiver's next request is refused. */
    }
    /* The checkpoint may have been released while the piece was read. */
    if (outgoing_is_ready(&sender->outgoing)) {
        (void)message_send(sender->consensus, sender->to, &piece->message);
    }
}

static void
send_listing(const struct sender *sender, uint64_t offset)
{
    struct buf message = {0};
    begin_piece(sender, 0, offset, &message);
    buf_append(&message, sender->listing.data + offset,
               (size_t)piece_size(sender->listing.size, offset));
    (void)message_send(sender->consensus, sender->to, &message);
}

void
sender_read(struct sender *sender, uint32_t from, uint64_t session, struct cursor *rest)
{
    uint32_t number = cursor_le32(rest);
    uint64_t offset = cursor_le64(rest);
    struct outgoing *outgoing = &sender->outgoing;
    if (!is_receiver(sender, from, session)) {
        send_refusal(sender, from, session, REFUSED_LOST);
        return;
    }
    sender->fetching = true;
    outgoing_touch(outgoing);
    if (number == 0 && offset < sender->listing.size) {
        send_listing(sender, offset);
    } else if (number >= 1 && number <= outgoing->files_count &&
               offset < outgoing->files[number - 1].size) {
        struct outgoing_piece *piece = outgoing_free_piece(outgoing);
        if (piece != NULL) { /* If no buffer is free, the receiver will ask again. */
            begin_piece(sender, number, offset, &piece->message);
            outgoing_read(outgoing, piece, number - 1, offset,
                          (size_t)piece_size(outgoing->files[number - 1].size, offset));
        }
    }
}

/* -- End --------------------------------------------------------------------------------------- */

void
sender_done(struct sender *sender, uint32_t from, uint64_t session)
{
    if (is_receiver(sender, from, session)) {
        release_checkpoint(sender);
    }
}

static void
receiver_stopped(void *owner)
{
    struct sender *sender = owner;
    log_line(LOG_WARN, "state_not_taken", "member=%u", sender->to);
    buf_free(&sender->listing);
}

void
sender_tick(struct sender *sender)
{
    outgoing_tick(&sender->outgoing);
    check_sender(sender);
}

void
sender_open(struct sender *sender, struct consensus *consensus, struct store *store)
{
    const struct outgoing_options options = {
        .host = consensus_host(consensus),
        .store = store,
        .directory = STORE_FOR_MEMBER,
        .idle_ms = IDLE_MS,
        .owner = sender,
        .made = offer_checkpoint,
        .piece_read = send_piece,
        .expired = receiver_stopped,
    };
    *sender = (struct sender){.consensus = consensus};
    outgoing_open(&sender->outgoing, &options);
}
