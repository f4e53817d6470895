/* A lease gives the next events of a shard to one worker for a limited time: see apply/consumer.h.
 * Thread: state. */
#include "common/assert.h"
#include "consumers/consumers.h"
#include "orders/orders.h"

static int64_t
lease_end(const struct consumer *consumer)
{
    return consumer->apply->applied.time + (int64_t)consumer->record.definition.lease_ms * 1000;
}

/* Counts the consumer's leases that have not expired. */
static uint32_t
count_leases(const struct consumer *consumer)
{
    uint32_t count = 0;
    for (uint32_t number = 0; number < consumer->apply->shards; number++) {
        struct consumer_shard shard = consumer_shard_load(consumer, (uint8_t)number);
        count += shard.leased && shard.until >= consumer->apply->applied.time;
    }
    return count;
}

/* Reports whether the consumer may deliver these events now. The leader checked this before it
 * proposed the lease, but the state may have changed since. */
static bool
may_lease(const struct consumer *consumer, const struct consumer_command *command)
{
    const struct consumer_record *record = &consumer->record;
    struct consumer_key key =
        consumer_key_text(CONSUMER_REQUEST, record->number, command->request_id);
    if (consumer->apply->applied.time < record->paused_until) {
        return false;
    }
    if (record->blocked &&
        (command->events_count > 1 || consumer->apply->applied.time < record->next_delivery)) {
        return false;
    }
    if (command->request_id.size > 0 && consumer_row_get(consumer->apply, &key).data != NULL) {
        /* The worker has repeated a request that already got a lease. After this rejection, the
         * leader searches for events again, and then finds the existing lease. */
        return false;
    }
    uint32_t max = record->definition.max_leases;
    return max == 0 || max >= consumer->apply->shards || count_leases(consumer) < max;
}

static bool
is_move_possible(struct apply *apply, const struct consumer_move *move)
{
    struct event_record event;
    return move->seq <= apply->applied.seq &&
           (!event_find(apply, move->seq, &event) ||
            (bytes_equal(event.id, move->id) && event.version == move->version));
}

/* Reports whether a leader with this member's state can have proposed the lease. A leader with a
 * wrong state numbers its events differently, so its lease would skip events here. To keep leases
 * cheap, only the last event is read. */
static bool
is_lease_possible(struct apply *apply, const struct consumer_command *command, uint64_t position)
{
    struct cursor events = cursor_of(command->events), moves = cursor_of(command->moves);
    struct consumer_move move;
    struct event_record last;
    uint64_t seq = 0;
    bool possible = command->next <= apply->applied.seq + 1 || command->next == position;
    for (uint32_t i = 0; possible && i < command->events_count; i++) {
        seq = consumer_seq_next(&events, seq);
        possible = seq >= 1 && seq <= apply->applied.seq;
    }
    while (possible && consumer_move_next(&moves, &move)) {
        possible = is_move_possible(apply, &move);
    }
    return possible && (command->events_count == command->parked ||
                        !event_find(apply, seq, &last) || last.shard == command->shard);
}

static void
note_request(const struct consumer *consumer, const struct consumer_command *command)
{
    if (command->request_id.size > 0) {
        struct consumer_key key =
            consumer_key_text(CONSUMER_REQUEST, consumer->record.number, command->request_id);
        consumer_row_put(consumer->apply, &key, bytes_make(&command->shard, 1));
    }
}

void
consumer_lease(struct consumer *consumer, const struct consumer_command *command,
               struct consumer_result *result)
{
    struct consumer_shard shard = consumer_shard_load(consumer, command->shard);
    struct cursor moves = cursor_of(command->moves);
    struct consumer_move move;
    result->again = true;
    if (consumer->record.number != command->consumer || consumer->record.stopped.data != NULL ||
        shard.leased || shard.changes != command->changes ||
        (command->events_count > 0 && !may_lease(consumer, command))) {
        return;
    }
    if (command->shard >= consumer->apply->shards ||
        (consumer->apply->applied.level >= FEATURE_CHECKED_LEADER &&
         !is_lease_possible(consumer->apply, command, shard.position))) {
        return;
    }
    if (consumer->record.start_moves) {
        consumer->record.start_moves = false;
        consumer->changed = true;
    }
    while (consumer_move_next(&moves, &move)) {
        consumer_order_move(consumer, command->shard, &move);
    }
    if (command->events_count == 0) {
        shard.position = command->next;
        consumer_shard_save(consumer, command->shard, &shard);
        return;
    }
    shard.leased = true;
    shard.done = false;
    shard.leases++;
    shard.epoch = consumer->apply->applied.epoch;
    shard.until = lease_end(consumer);
    shard.next = command->next;
    shard.parked = command->parked;
    shard.events_count = command->events_count;
    shard.events = command->events;
    shard.request_id = command->request_id.size > 0 ? command->request_id : BYTES_NONE;
    shard.actor = command->actor.size > 0 ? command->actor : BYTES_NONE;
    note_request(consumer, command);
    consumer_shard_save(consumer, command->shard, &shard);
    if (consumer->record.blocked) {
        consumer->record.next_delivery =
            consumer->apply->applied.time + (int64_t)QO_CONSUMER_BLOCKED_MS * 1000;
        consumer->changed = true;
    }
    const struct consumer_lease lease = {shard.epoch, consumer->record.number, command->shard,
                                         shard.leases};
    (void)consumer_lease_print(&lease, result->lease);
    result->again = false;
    result->shard = command->shard;
    result->until = shard.until;
}

/* From level 6 on, a lease can end exactly at `until`, where a manual clock stops. */
static bool
has_expired(const struct apply *apply, const struct consumer_shard *shard)
{
    return shard->until < apply->applied.time ||
           (shard->until == apply->applied.time && apply->applied.level >= FEATURE_EXACT_LEASE_END);
}

/* Ends an expired lease. One of its events may have crashed the worker. To find out which one, the
 * events are delivered again one by one. If the lease has only one event, this event counts as
 * failed. */
void
consumer_expire(struct consumer *consumer, const struct consumer_command *command,
                struct consumer_result *result)
{
    struct consumer_shard shard = consumer_shard_load(consumer, command->shard);
    result->again = true;
    if (consumer->record.number != command->consumer || !shard.leased ||
        shard.changes != command->changes || !has_expired(consumer->apply, &shard)) {
        return;
    }
    if (shard.events_count > 1) {
        shard.suspects = shard.events_count;
    } else {
        struct cursor events = cursor_of(shard.events);
        uint64_t seq = consumer_seq_next(&events, 0);
        const struct consumer_failure failure = {.seq = seq, .error = bytes_text("lease expired")};
        const struct consumer_failure *failures[] = {&failure};
        const struct consumer_report report = {command->shard, &seq,         1, shard.parked, 1,
                                               failures,       shard.repeats};
        consumer_settle(consumer, &report);
        /* The removal of old events (removal.c) may have moved the position past `shard.next`
         * during the lease. */
        shard.position = shard.next > shard.position ? shard.next : shard.position;
        shard.suspects -= shard.suspects > 0;
    }
    consumer_shard_free(consumer, &shard, false);
    consumer_shard_save(consumer, command->shard, &shard);
}

bool
consumer_lease_find(const struct consumer *consumer, struct bytes name,
                    struct consumer_lease *lease, struct consumer_shard *shard)
{
    *lease = (struct consumer_lease){0};
    *shard = (struct consumer_shard){0};
    if (!consumer_lease_parse(name, lease) || lease->consumer != consumer->record.number ||
        lease->shard >= consumer->apply->shards) {
        return false;
    }
    *shard = consumer_shard_load(consumer, lease->shard);
    return shard->leased && shard->leases == lease->number && shard->epoch == lease->epoch;
}

void
consumer_pause(struct consumer *consumer, uint32_t pause_ms)
{
    int64_t until = consumer->apply->applied.time + (int64_t)pause_ms * 1000;
    if (pause_ms != 0 && until > consumer->record.paused_until) {
        consumer->record.paused_until = until;
        consumer->changed = true;
    }
}

void
consumer_renew(struct consumer *consumer, const struct consumer_command *command,
               struct command_result *result, struct consumer_result *renewed)
{
    struct consumer_lease lease;
    struct consumer_shard shard;
    if (!consumer_lease_find(consumer, command->lease, &lease, &shard)) {
        (void)consumer_refuse(consumer->apply, QO_NOT_FOUND, "lease", result);
        return;
    }
    consumer_pause(consumer, command->pause_ms);
    if (consumer->record.paused_until > consumer->apply->applied.time) {
        renewed->paused_until = consumer->record.paused_until;
    }
    renewed->until = shard.until = lease_end(consumer);
    consumer_shard_save(consumer, lease.shard, &shard);
}
