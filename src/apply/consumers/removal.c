/* Updates consumers before old events are removed (apply/retention/keep.c). In this file, the
 * events to be removed are those of `machine` with a seq below `end`. store/consumer.h explains
 * positions, shards and parked orders. Thread: state.
 *
 * The leader waits for consumers (consumers/need.h), but only for a limited time. Before events are
 * removed, this file stops each consumer that has not processed all of them (reason
 * `position_lost`). At this point the events still exist on every member, so all members reach the
 * same decision. A consumer with `start_moves` skips the events instead. */
#include "common/assert.h"
#include "consumers/consumers.h"
#include "consumers/hooks.h"
#include "machine/machine.h"
#include "orders/orders.h"
#include "store/keep.h"

bool
consumer_has_lost_position(const struct consumer *consumer)
{
    return bytes_equal(consumer->record.stopped, bytes_text(CONSUMER_POSITION_LOST));
}

uint64_t
consumer_first_kept(const struct consumer *consumer, struct bytes encoded)
{
    struct apply *apply = consumer->apply;
    const struct consumer_filters filters = consumer_filters_of(consumer, encoded);
    const struct consumer_names *machines = &filters.machines;
    uint64_t first = 1;
    for (uint32_t i = 0; i < apply->keep.machines_count && !machines->present; i++) {
        uint64_t of_machine = keep_first(&apply->keep, (uint16_t)i);
        first = of_machine > first ? of_machine : first;
    }
    for (uint32_t i = 0; i < machines->count; i++) {
        int32_t machine = registry_machine(apply->registry, REGISTRY_STATE, machines->names[i]);
        uint64_t of_machine = machine < 0 ? 0 : keep_first(&apply->keep, (uint16_t)machine);
        first = of_machine > first ? of_machine : first;
    }
    return first;
}

void
consumer_refuse_position(const struct consumer *consumer, uint64_t first,
                         struct command_result *result)
{
    struct apply *apply = consumer->apply;
    struct outcome *outcome = consumer_refuse(apply, QO_POSITION_LOST, NULL, result);
    outcome->seq = first;
    outcome->receipt.epoch = apply->applied.epoch;
    outcome->receipt.seq = apply->applied.seq;
}

/* Skips all events before `first`. */
static void
move_start(struct consumer *consumer, uint64_t first)
{
    QO_PRE(consumer->record.start_moves && first > consumer->record.from_seq);
    /* Saving a shard also invalidates a lease that the leader has proposed for the old position. */
    for (uint32_t i = 0; i < consumer->apply->shards; i++) {
        struct consumer_shard shard = consumer_shard_load(consumer, (uint8_t)i);
        if (shard.position < first) {
            shard.position = first;
            consumer_shard_save(consumer, (uint8_t)i, &shard);
        }
    }
    consumer->record.from_seq = first;
    consumer->changed = true;
}

/* Reads an event and returns its definition. Returns NULL if the event was removed. */
static const struct definition *
find_event(struct apply *apply, uint64_t seq, struct event_record *event)
{
    if (!event_find(apply, seq, event)) {
        return NULL;
    }
    const struct definition *definition =
        registry_get(apply->registry, REGISTRY_STATE, event->definition);
    QO_ASSERT(definition != NULL);
    return definition;
}

/* Makes the consumer skip each event that it has failed to process and that is now being removed.
 * The consumer then gets the later events of the same orders. */
static void
pass_failed_events(struct consumer *consumer, uint16_t machine, uint64_t end)
{
    struct consumer_key prefix = consumer_key_of(CONSUMER_FAILED, consumer->record.number);
    uint64_t lost = 0, first_seq = 0;
    bool some = consumer->record.waiting + consumer->record.dead > 0;
    for (const struct consumer_listed *row = some ? consumer_rows_list(consumer->apply, &prefix)
                                                  : NULL;
         row != NULL; row = row->next) {
        struct event_record event;
        struct consumer_failed failed;
        uint64_t seq = get_be64(row->key.data);
        const struct definition *definition =
            seq < end ? find_event(consumer->apply, seq, &event) : NULL;
        if (definition != NULL && definition->machine_number == machine &&
            consumer_failed_load(consumer, seq, &failed)) {
            consumer_failed_pass(consumer, seq, &failed);
            first_seq = lost == 0 || seq < first_seq ? seq : first_seq;
            lost++;
        }
    }
    consumer_count_lost(consumer, lost, first_seq);
}

/* The position of a consumer in each shard, before and after the removal. */
struct positions {
    uint64_t *before, *after;
    uint64_t lowest; /* The lowest value in `before`, or `end` if that is lower. */
};

static struct positions
load_positions(const struct consumer *consumer, uint64_t end)
{
    struct apply *apply = consumer->apply;
    size_t size = apply->shards * sizeof(uint64_t);
    struct positions positions = {arena_alloc(&apply->scratch, size),
                                  arena_alloc(&apply->scratch, size), end};
    for (uint32_t i = 0; i < apply->shards; i++) {
        uint64_t position = consumer_shard_load(consumer, (uint8_t)i).position;
        positions.before[i] = position;
        positions.after[i] = position < end ? end : position;
        positions.lowest = position < positions.lowest ? position : positions.lowest;
    }
    return positions;
}

/* Sets `after` of each shard to its first event that the consumer has not processed, or to `end` if
 * there is none before `end`. Returns false if an unprocessed event is being removed, or if there
 * are too many events to check. */
static bool
find_positions(const struct consumer *consumer, const struct consumer_filters *filters,
               uint16_t machine, uint64_t end, struct positions *positions)
{
    if (end - positions->lowest > QO_CONSUMER_REMOVED_MAX) {
        return false;
    }
    for (uint64_t seq = positions->lowest; seq < end; seq++) {
        struct event_record event;
        const struct definition *definition = find_event(consumer->apply, seq, &event);
        if (definition == NULL || seq < positions->before[event.shard] ||
            !consumer_selects(consumer, filters, &event)) {
            continue;
        }
        if (definition->machine_number == machine) {
            return false;
        }
        uint64_t *after = &positions->after[event.shard];
        *after = seq < *after ? seq : *after;
    }
    return true;
}

/* Reports whether the removal includes an event of a parked order that the consumer has not
 * processed. The position of the shard does not show this, because the position moves on without
 * waiting for parked orders. `*looks` is the number of events that may still be checked, and limits
 * the work. If it reaches 0, the function assumes the worst and returns true. */
static bool
misses_event_of_order(const struct consumer *consumer, const struct consumer_filters *filters,
                      struct bytes id, const struct consumer_order *order, uint16_t machine,
                      uint64_t end, uint32_t *looks)
{
    struct apply *apply = consumer->apply;
    struct prepared_operation prepared = order_prepare(apply, id);
    struct order_record record;
    if (order->seq >= end || !order_peek(apply, id, &prepared, &record) ||
        order_definition(apply, &record)->machine_number != machine) {
        return false;
    }
    bool matches = consumer_matches(filters, apply->registry, REGISTRY_STATE, &record);
    /* Each version of an order belongs to one event. If `order->resumes` is set, the consumer has
     * finished with the event of order->version, and the check begins after it. Otherwise that
     * event is the next one to deliver. It cannot be a failed event, because pass_failed_events()
     * would then have set `resumes`. */
    for (uint64_t version = order->version + order->resumes; version <= record.version; version++) {
        struct event_record event;
        bool exists = version > 0 && event_of_version(apply, id, &record, version, &event);
        if (exists && event.seq >= end) {
            return false;
        }
        if (*looks == 0 ||
            (exists && consumer_accepts(filters, apply->registry, REGISTRY_STATE, &event) &&
             (matches || version == order->version))) {
            return true;
        }
        --*looks;
    }
    return false;
}

static bool
misses_parked_event(const struct consumer *consumer, const struct consumer_filters *filters,
                    uint16_t machine, uint64_t end)
{
    struct consumer_key prefix = consumer_key_of(CONSUMER_ORDER, consumer->record.number);
    uint32_t looks = QO_CONSUMER_REMOVED_MAX;
    bool misses = false;
    for (const struct consumer_listed *row =
             consumer->record.orders > 0 ? consumer_rows_list(consumer->apply, &prefix) : NULL;
         row != NULL && !misses; row = row->next) {
        struct consumer_order order;
        if (!consumer_order_decode(row->value, &order)) {
            qo_fatal(FATAL_CORRUPT, "a parked order of a consumer does not decode");
        }
        misses = misses_event_of_order(consumer, filters, row->key, &order, machine, end, &looks);
    }
    return misses;
}

/* Reports whether the consumer's filter `machines` includes the machine. An absent filter includes
 * all machines. */
static bool
covers_machine(const struct apply *apply, const struct consumer_names *machines, uint16_t machine)
{
    bool covers = !machines->present;
    for (uint32_t i = 0; i < machines->count && !covers; i++) {
        covers = registry_machine(apply->registry, REGISTRY_STATE, machines->names[i]) ==
                 (int32_t)machine;
    }
    return covers;
}

/* Moves the consumer's positions past the removed events, but not past an event of another machine
 * that the consumer still has to process. Stops the consumer if it has not processed a removed
 * event. */
static void
move_positions(struct consumer *consumer, uint16_t machine, uint64_t from, uint64_t end)
{
    struct apply *apply = consumer->apply;
    const struct consumer_filters filters =
        consumer_filters_of(consumer, consumer_filters_load(consumer));
    struct positions positions = load_positions(consumer, end);
    if (!covers_machine(apply, &filters.machines, machine)) {
        return;
    }
    /* After a quiet time of the machine, the positions may be too far behind to check all events.
     * Those before `from` are not removed, so it is enough to check the others. */
    bool skips = end - positions.lowest > QO_CONSUMER_REMOVED_MAX && from > positions.lowest;
    if (skips) {
        positions.lowest = from < end ? from : end;
    }
    bool misses =
        positions.lowest < end && !find_positions(consumer, &filters, machine, end, &positions);
    if ((misses && !consumer->record.start_moves) ||
        misses_parked_event(consumer, &filters, machine, end)) {
        consumer_stop(consumer, bytes_text(CONSUMER_POSITION_LOST));
        return;
    }
    if (misses) {
        move_start(consumer, end);
        return;
    }
    for (uint32_t i = 0; i < apply->shards && !skips; i++) {
        if (positions.before[i] != positions.after[i]) {
            struct consumer_shard shard = consumer_shard_load(consumer, (uint8_t)i);
            shard.position = positions.after[i];
            consumer_shard_save(consumer, (uint8_t)i, &shard);
        }
    }
}

void
consumers_before_removal(struct apply *apply, uint16_t machine, uint64_t from, uint64_t end)
{
    struct consumer_key prefix = consumer_key_kind(CONSUMER_MAIN);
    for (const struct consumer_listed *row = consumer_rows_list(apply, &prefix); row != NULL;
         row = row->next) {
        struct consumer consumer;
        bool found = consumer_load(apply, row->key, &consumer);
        QO_ASSERT(found);
        pass_failed_events(&consumer, machine, end);
        if (!consumer_has_lost_position(&consumer)) {
            move_positions(&consumer, machine, from, end);
        }
        consumer_save(&consumer);
    }
}
