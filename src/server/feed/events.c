/* See events.h. Thread: reader. */
#include "feed/events.h"

#include "common/assert.h"
#include "orders/owned.h"
#include "store/principals.h"

/* Restricts `machines`, the machines whose events a feed request asks for, to those that the client
 * may see. Returns false and changes nothing if the client may see every machine. */
static bool
limit_machines(struct reading *reading, struct wire_texts *machines)
{
    const struct principal *principal = reading->job->principal;
    if (principal == NULL || principal->machines_count == 0) {
        return false;
    }
    if (!reading->wire->machines.present) {
        *machines = (struct wire_texts){principal->machines, principal->machines_count};
        return true;
    }
    struct bytes *both = arena_alloc(&reading->job->arena, (machines->count + 1) * sizeof both[0]);
    uint32_t count = 0;
    for (uint32_t i = 0; i < machines->count; i++) {
        if (principal_covers(principal, machines->items[i])) {
            both[count++] = machines->items[i];
        }
    }
    *machines = (struct wire_texts){both, count};
    return true;
}

/* Appends the events that pass the filter of job->wire to `list`. */
static struct feed_page
append_feed_events(struct reading *reading, struct wire_list *list, size_t bytes_max)
{
    const struct wire_request *wire = reading->wire;
    QO_PRE(wire->from_seq > 0 && wire->limit > 0);
    uint32_t shards[QO_SHARDS_MAX];
    size_t shards_count = 0;
    for (uint32_t shard = 0; shard < QO_SHARDS_MAX; shard++) {
        if ((wire->shards.bits[shard / 64] >> (shard % 64) & 1) != 0) {
            shards[shards_count++] = shard;
        }
    }
    const struct wire_names *machines = &wire->machines, *states = &wire->states,
                            *orders = &wire->orders;
    struct wire_texts covered = {machines->names.items, machines->names.count};
    bool limited = limit_machines(reading, &covered);
    struct feed_filter filter = {
        .from_seq = wire->from_seq,
        .limit = wire->limit,
        .shards = wire->shards.present ? shards : NULL,
        .shards_count = shards_count,
        .machines = machines->present || limited ? covered.items : NULL,
        .machines_count = covered.count,
        .states = states->present ? states->names.items : NULL,
        .states_count = states->names.count,
        .orders = orders->present ? orders->names.items : NULL,
        .orders_count = orders->names.count,
        .resources = wire->resources.present ? wire->resources.names.items : NULL,
        .resources_count = wire->resources.names.count,
        .skip_imported = wire->skip_imported,
    };
    if (wire->owner.data != NULL) {
        owned_limit_feed(reading, &filter);
    }
    struct event_sink sink = {reading, list, reading->out->size, bytes_max};
    struct feed_page page = feed_read(reading->view, &filter, reading_put_event, &sink);
    QO_ASSERT(page.next_seq >= wire->from_seq && page.given <= wire->limit);
    ((struct feed_job *)reading->job->context)->page = page;
    return page;
}

uint64_t
events_first_seq(struct store *store, const struct principal *principal,
                 const struct wire_names *machines)
{
    if (principal == NULL || principal->machines_count == 0) {
        return feed_first_seq(store, machines->present ? machines->names.items : NULL,
                              machines->names.count);
    }
    uint64_t first = 1;
    for (uint32_t i = 0; i < principal->machines_count; i++) {
        const struct bytes *machine = &principal->machines[i];
        uint64_t own =
            reading_name_passes(machines, *machine) ? feed_first_seq(store, machine, 1) : 1;
        first = own > first ? own : first;
    }
    return first;
}

/* Returns the error for a feed request whose next events were removed from the store. */
static struct wire_failure
position_lost(const struct reading *reading)
{
    return (struct wire_failure){
        .error = QO_POSITION_LOST,
        .epoch = store_view_applied(reading->view)->epoch,
        .first_seq =
            events_first_seq(reading->store, reading->job->principal, &reading->wire->machines),
        .high_seq = reading->applied_seq};
}

void
events_read(struct reading *reading)
{
    struct read_job *job = reading->job;
    buf_clear(&job->out);
    wire_put_result(&job->out, job->wire.msgid);
    struct wire_list list = wire_begin_list(&job->out, WIRE_LIST_FEED_READ);
    struct feed_page page =
        append_feed_events(reading, &list, QO_MESSAGE_MAX - READING_END_ROOM - 1024);
    if (page.lost) {
        const struct wire_failure failure = position_lost(reading);
        reading_fail(reading, &failure);
        return;
    }
    wire_end_list(&list, (struct wire_page){.next_seq = page.next_seq,
                                            .high_seq = page.high_seq,
                                            .epoch = store_view_applied(reading->view)->epoch});
}

void
events_notify(struct reading *reading)
{
    struct read_job *job = reading->job;
    buf_clear(&job->out);
    struct wire_list list = wire_begin_feed_events(&job->out, job->wire.subscription);
    struct feed_page page = append_feed_events(reading, &list, QO_FEED_CHUNK_BYTES);
    if (page.lost) {
        const struct wire_failure failure = position_lost(reading);
        buf_clear(&job->out);
        wire_put_feed_ended(&job->out, job->wire.subscription, page.next_seq, &failure);
        return;
    }
    wire_end_list(&list, (struct wire_page){.next_seq = page.next_seq, .high_seq = page.high_seq});
}
