/* See rebuild/rebuild.h. Thread: the loop. */
#include "rebuild/rebuild.h"

#include "common/assert.h"
#include "receiver.h"
#include "sender.h"

struct rebuild {
    struct consensus *consensus;
    struct sender sender;
    struct receiver receiver;
};

struct rebuild *
rebuild_open(const struct rebuild_options *options)
{
    struct rebuild *rebuild = mem_zalloc(sizeof *rebuild);
    QO_PRE(options->ready != NULL);
    rebuild->consensus = options->consensus;
    sender_open(&rebuild->sender, options->consensus, options->store);
    receiver_open(&rebuild->receiver, options);
    return rebuild;
}

void
rebuild_begin(struct rebuild *rebuild, uint64_t first_index)
{
    receiver_begin(&rebuild->receiver, first_index);
}

void
rebuild_parcel(struct rebuild *rebuild, uint32_t from, struct bytes body)
{
    struct cursor rest = cursor_of(body);
    uint8_t kind = cursor_u8(&rest);
    uint64_t session = cursor_le64(&rest);
    if (rest.failed) {
        return;
    }
    switch ((enum rebuild_message)kind) {
    case REBUILD_ASK:
        sender_asked(&rebuild->sender, from, session, &rest);
        break;
    case REBUILD_READ:
        sender_read(&rebuild->sender, from, session, &rest);
        break;
    case REBUILD_DONE:
        sender_done(&rebuild->sender, from, session);
        break;
    case REBUILD_OFFER:
        receiver_offered(&rebuild->receiver, from, session, &rest);
        break;
    case REBUILD_REFUSE:
        receiver_refused(&rebuild->receiver, from, session, &rest);
        break;
    case REBUILD_PIECE:
        receiver_piece(&rebuild->receiver, from, session, &rest);
        break;
    case REBUILD_AGAIN:
        if (consensus_abstain(rebuild->consensus)) {
            receiver_begin_requested(&rebuild->receiver);
        }
        break;
    }
}

bool
rebuild_tell(struct rebuild *rebuild, uint32_t member)
{
    struct buf message = message_begin(REBUILD_AGAIN, 0);
    return message_send(rebuild->consensus, member, &message);
}

void
rebuild_tick(struct rebuild *rebuild)
{
    sender_tick(&rebuild->sender);
    receiver_tick(&rebuild->receiver);
}

struct rebuild_progress
rebuild_progress(const struct rebuild *rebuild)
{
    return receiver_progress(&rebuild->receiver);
}
