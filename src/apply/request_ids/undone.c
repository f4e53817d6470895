/*
 * Finds out whether an undo has reverted the command that a retry repeats. Thread: state.
 *
 * The history is the only source, so the result also covers undos from earlier levels, and other
 * commands pay nothing for it. A retry must not read a long history, so it looks in two places:
 *
 *   - the order's next FOLLOWING_MAX events, where it finds the undos of any client
 *   - the event with the request id that `quorderctl order undo` derives from the command
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/assert.h"
#include "cost.h"
#include "orders/orders.h"
#include "request_ids/request_ids.h"

enum { FOLLOWING_MAX = 32 };

/* Reports whether an undo of the events from `undoes` on reverts the command. If the command is
 * itself an undo, one that reaches at least as far back only continues it. */
static bool
reverts_command(uint64_t undoes, const struct request_use *use)
{
    return undoes > use->undoes && undoes < use->first + use->operations;
}

static bool
is_undone_up_to(struct apply *apply, struct bytes id, const struct order_record *record,
                const struct request_use *use, uint64_t version)
{
    struct event_record event;
    uint64_t undoes = 0;
    /* Retention keeps an event at least as long as the earlier ones of its order. */
    bool exists = event_of_version(apply, id, record, version, &event);
    QO_ASSERT(exists);
    for (;;) {
        cost_add(apply, cost_of_stored_event(&event));
        bool is_reverted = undoes != 0 && event.seq >= undoes;
        undoes = event.undoes != 0 && !is_reverted ? event.undoes : undoes;
        if (event.version == use->version + 1) {
            return reverts_command(undoes, use);
        }
        event_read(apply, event.prev, &event);
    }
}

static bool
has_named_undo_after(struct apply *apply, struct bytes id, uint32_t shard,
                     const struct order_record *record, const struct request_use *use,
                     uint64_t version)
{
    char text[QO_REQUEST_ID_MAX + 1];
    (void)snprintf(text, sizeof text, "undo-%" PRIu32 "-%" PRIu64, use->epoch, use->first);
    const struct bytes request_id = bytes_text(text);
    struct request_use undo;
    struct versions collisions;
    cost_add(apply, COST_ROW);
    return request_id_find(apply, id, shard, record, request_id, request_fingerprint(request_id),
                           &undo, &collisions) &&
           undo.version > version && reverts_command(undo.undoes, use);
}

bool
request_is_undone(struct apply *apply, struct bytes id, uint32_t shard,
                  const struct order_record *record, const struct request_use *use,
                  uint64_t cost_before)
{
    if (apply->applied.level < FEATURE_UNDONE_REQUESTS || use->operations == 0) {
        return false;
    }
    uint64_t following = cost_exceeds(apply, cost_before, QO_GROUP_COST_MAX) ? 0 : FOLLOWING_MAX;
    uint64_t last =
        record->version - use->version > following ? use->version + following : record->version;
    return (last > use->version && is_undone_up_to(apply, id, record, use, last)) ||
           (last < record->version && has_named_undo_after(apply, id, shard, record, use, last));
}
