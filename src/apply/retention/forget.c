/*
 * COMMAND_FORGET erases a person's data from an order that has ended. Thread: state.
 *
 * The order's events are written again without the values of personal attributes, `actor`, `reason`
 * and `trace`. Hashes from which a value could be guessed are erased, too: the digest of each
 * request's content, and the chain hashes. An event's chain hash covers the event and all earlier
 * ones of its order, so these hashes are computed again from the first version on. Then the order
 * gets the event `@forget`. From level 6 on, the errors that workers of consumers have reported for
 * these events are erased as well.
 *
 * One log entry rewrites at most QO_FORGET_EVENTS_MAX events. If an order has more, a row (struct
 * store_waiting) stores the first version that is not rewritten yet, and a later command continues
 * there. An order that has not ended gets such a row, too. The leader scans these rows, and
 * proposes the command again once the order has ended (engine/forgets.h).
 */
#include "store/forget.h"

#include "apply/forget_due.h"
#include "apply/personal.h"
#include "cluster/cluster.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "common/level.h"
#include "consumers/hooks.h"
#include "cost.h"
#include "machine/match.h"
#include "orders/orders.h"
#include "retention/retention.h"
#include "state.h"

struct forgetting {
    struct bytes id;
    struct prepared_operation prepared;
    const struct definition *definition;
    struct personal *personal; /* In the results of the entry. */
    struct bytes actor, reason;
    bool waits; /* The order has a struct store_waiting, which contains `next_version`. */
    uint64_t next_version;
    bool by_time;      /* The machine's `forget` is the cause. */
    bool is_redundant; /* The command repeats an earlier one, and finds nothing to erase. */
};

/* An order of which the current entry has erased events. */
struct erased_order {
    const struct erased_order *next;
    struct bytes id;
};

/* Reports whether the leader has proposed the command for an order that no longer waits. The order
 * may have been removed since the leader's scan, and its id may belong to a new order. Only the
 * leader's commands have no reason. */
static bool
is_outdated(const struct forgetting *forgetting)
{
    return !forgetting->waits && !forgetting->by_time && forgetting->reason.data == NULL;
}

/* -- Personal attributes ------------------------------------------------------------------- */

/* Returns a copy of the list without personal attributes, in scratch memory. Marks the omitted
 * attributes as found. */
static struct bytes
without_personal(struct apply *apply, const struct forgetting *forgetting, struct bytes list)
{
    struct attributes_iterator iterator = attributes_begin(list);
    struct attribute attribute;
    if (list.data == NULL) {
        return BYTES_NONE;
    }
    personal_find(forgetting->personal, list);
    buf_clear(&apply->machine_out);
    struct attributes_builder builder = attributes_build(&apply->machine_out);
    while (attributes_next(&iterator, &attribute)) {
        if (!personal_has(forgetting->personal, attribute.name)) {
            attributes_append(&builder, attribute.name, attribute.type, attribute.value);
        }
    }
    return arena_copy(&apply->scratch, attributes_built(&builder));
}

/* Returns the attributes of the event `@forget`: each personal one with the value nil. */
static struct bytes
personal_nils(struct apply *apply, const struct forgetting *forgetting)
{
    static const uint8_t nil = 0xc0;
    buf_clear(&apply->machine_out);
    struct attributes_builder builder = attributes_build(&apply->machine_out);
    for (uint32_t i = 0; i < forgetting->personal->count; i++) {
        attributes_append(&builder, forgetting->personal->names[i], VALUE_NIL, bytes_make(&nil, 1));
    }
    return arena_copy(&apply->scratch, attributes_built(&builder));
}

/* -- Events -------------------------------------------------------------------------------- */

/* Deletes the index rows of the personal values in `list`, except values that are also in `kept`.
 * The rows of those values are written immediately instead. The reason is that the store writes
 * index rows with a delay, during which reads derive them from the events (store/lists/late.h).
 * That no longer works once the caller has erased the value from the events. */
static void
erase_indexed(struct apply *apply, const struct forgetting *forgetting, int64_t created_at,
              struct bytes list, struct bytes kept)
{
    const struct machine_indexes *indexes = forgetting->definition->indexes;
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_relaxed);
    for (uint32_t i = 0; i < count; i++) {
        const struct machine_index *index = &indexes->items[i];
        struct match_values values, kept_values;
        if (!personal_has(forgetting->personal, index->name)) {
            continue;
        }
        match_values_read(index->form, list, index_name_in(index, list), &values);
        match_values_read(index->form, kept, index_name_in(index, kept), &kept_values);
        for (uint32_t v = 0; v < values.count; v++) {
            const struct store_indexed row = {.machine = forgetting->definition->machine_number,
                                              .attribute = index->number,
                                              .value = values.of[v],
                                              .created_at = created_at,
                                              .id = forgetting->id};
            if (match_values_have(&kept_values, row.value)) {
                store_write_indexed(apply->store, &row);
            } else {
                store_delete_indexed(apply->store, &row);
            }
        }
        match_values_free(&values);
        match_values_free(&kept_values);
    }
}

/* Writes an event again without personal data. `chain` must contain the chain hash of the order's
 * previous event, and receives that of this event. Also deletes the index rows of personal values
 * that the order no longer has. Index rows of the current values remain until add_forget_event()
 * removes these values from the record. `record` is NULL if the order was removed. */
static void
erase_event(struct apply *apply, const struct forgetting *forgetting,
            const struct order_record *record, uint64_t seq, struct sha256 *chain)
{
    struct event_record event;
    event_read(apply, seq, &event);
    cost_add(apply, cost_of_stored_event(&event));
    if (record != NULL) {
        cost_add(apply, indexes_cost(forgetting->definition, event.attributes, BYTES_NONE));
        erase_indexed(apply, forgetting, record->created_at, event.attributes, record->attributes);
    }
    if (!event.timer) {
        event.actor = BYTES_NONE;
    }
    event.reason = event.trace = BYTES_NONE;
    event.content = (struct content_digest){{0}};
    event.attributes = without_personal(apply, forgetting, event.attributes);
    event.held = without_personal(apply, forgetting, event.held);
    buf_clear(&apply->encoded);
    *chain = event_record_append(&event, *chain, &apply->encoded);
    store_replace_event(apply->store, seq, buf_bytes(&apply->encoded));
}

/* Erases the personal data from the events of `count` versions, starting at `next_version`. Skips
 * events that were already removed because of their age. Returns the number of finished versions,
 * which is lower if they are costly (cost.h). The zeroed `chain` receives the new chain hash of the
 * last one. */
static uint32_t
erase_versions(struct apply *apply, const struct forgetting *forgetting,
               const struct order_record *record, uint32_t count, struct sha256 *chain)
{
    uint64_t seqs[QO_FORGET_EVENTS_MAX], before = forgetting->next_version - 1;
    struct event_record event;
    QO_PRE(count <= QO_FORGET_EVENTS_MAX && before + count <= record->version);
    uint32_t left = count;
    bool exists = before + count > 0 &&
                  event_of_version(apply, forgetting->id, record, before + count, &event);
    for (; left > 0 && exists; left--) {
        seqs[left - 1] = event.seq;
        exists = event.prev != 0 && event_find(apply, event.prev, &event);
    }
    if (before > 0 && exists) {
        *chain = event.chain;
    }
    const struct failing_consumer *failing =
        apply->applied.level >= FEATURE_FULL_ERASURE ? consumers_list_failing(apply) : NULL;
    for (uint32_t i = left; i < count; i++) {
        erase_event(apply, forgetting, record, seqs[i], chain);
        consumers_erase_error(apply, failing, seqs[i]);
        if (cost_exceeds(apply, apply->cost_before, QO_ENTRY_COST_MAX)) {
            return i + 1;
        }
    }
    return count;
}

/* -- The order ----------------------------------------------------------------------------- */

/* Reports whether there is nothing to erase: the latest event is `@forget`, and no attribute has
 * become personal since. */
static bool
is_unchanged(struct apply *apply, const struct forgetting *forgetting,
             const struct order_record *record)
{
    struct event_record event;
    return event_find(apply, record->seq, &event) && event.event == RECORD_FORGET &&
           attributes_count(event.attributes) == forgetting->personal->count;
}

/* Adds the event `@forget` and the order's new record. Returns the seq of the event. */
static uint64_t
add_forget_event(struct apply *apply, const struct forgetting *forgetting,
                 struct order_record *record, struct sha256 chain)
{
    struct change change = {.id = forgetting->id,
                            .hash = forgetting->prepared.hash,
                            .shard = forgetting->prepared.shard,
                            .definition = forgetting->definition,
                            .left = forgetting->definition,
                            .created_at = record->created_at};
    const struct machine_step step = {.to = record->state,
                                      .stays = true,
                                      .brought = personal_nils(apply, forgetting),
                                      .held =
                                          without_personal(apply, forgetting, record->attributes)};
    const struct cause cause = {.actor = forgetting->actor,
                                .reason = forgetting->reason,
                                .event = RECORD_FORGET,
                                .operations = 1};
    erase_indexed(apply, forgetting, record->created_at, record->attributes, BYTES_NONE);
    const struct sha256 erased_chain = record->chain;
    record->chain = chain;
    step_make_change(apply, record, &step, &cause, &change);
    change.before = erased_chain; /* This hash must leave the shard's digest. */
    change_write(apply, &change);
    if (apply->applied.level < FEATURE_SUMMED_DIGESTS) {
        digest_restart(apply, change.shard);
    }
    const struct store_forgotten forgotten = {.version = change.version,
                                              .seq = change.seq,
                                              .at = apply->applied.time,
                                              .refusals = apply->refusals};
    store_put_forgotten(apply->store, forgetting->id, &forgotten);
    return change.seq;
}

static void
note_erased(struct apply *apply, struct bytes id, uint32_t events)
{
    struct erased_order *order = arena_alloc(&apply->scratch, sizeof *order);
    *order = (struct erased_order){apply->erased > 0 ? apply->erased_orders : NULL, id};
    apply->erased_orders = order;
    apply->erased += events;
}

/* Erases the personal data from as many events as this log entry may still rewrite. After the
 * order's last event, adds the event `@forget` and sets `seq_out` to its seq. */
static enum forget_progress
erase_order(struct apply *apply, struct forgetting *forgetting, struct order_record *record,
            uint64_t *seq_out)
{
    uint64_t left = record->version + 1 - forgetting->next_version;
    uint32_t room = store_replaced_max() - apply->erased;
    /* If this entry has changed the order, the store does not have its latest event yet. */
    if (record->seq >= apply->first_seq || room == 0) {
        return FORGET_CONTINUES;
    }
    if (is_outdated(forgetting)) {
        return FORGET_DONE;
    }
    struct sha256 chain = {{0}};
    uint32_t count =
        erase_versions(apply, forgetting, record, left < room ? (uint32_t)left : room, &chain);
    /* An unfinished order uses up the room, because later commands cannot see its new row. */
    note_erased(apply, forgetting->id, count < left ? room : count);
    if (count < left) {
        const struct store_waiting waiting = {.next_version = forgetting->next_version + count,
                                              .actor = forgetting->actor,
                                              .reason = forgetting->reason};
        store_put_waiting(apply->store, forgetting->id, &waiting);
        return FORGET_CONTINUES;
    }
    if (forgetting->waits) {
        store_delete_waiting(apply->store, forgetting->id);
    }
    *seq_out = add_forget_event(apply, forgetting, record, chain);
    return FORGET_DONE;
}

/* Reads the order's struct store_waiting, if it has one. Its actor and reason, which come from the
 * first request to forget the order, replace those of the current command. */
static void
read_waiting(struct apply *apply, struct forgetting *forgetting)
{
    struct store_waiting waiting;
    forgetting->next_version = 1;
    forgetting->waits = store_get_waiting(apply->store, forgetting->id, &apply->fetched, &waiting);
    if (forgetting->waits) {
        forgetting->next_version = waiting.next_version;
        forgetting->actor = arena_copy(&apply->scratch, waiting.actor);
        forgetting->reason =
            waiting.reason.size == 0 && apply->applied.level >= FEATURE_FULL_ERASURE
                ? BYTES_NONE
                : arena_copy(&apply->scratch, waiting.reason);
    }
}

/* From level 6 on, a repeated request also erases the refusals since the event `@forget`.
 * Returns whether the order had any. */
static bool
erase_later_refusals(struct apply *apply, const struct forgetting *forgetting,
                     const struct order_record *record)
{
    struct store_forgotten forgotten;
    bool had_any = false;
    if (apply->applied.level >= FEATURE_FULL_ERASURE && !is_outdated(forgetting) &&
        store_get_forgotten(apply->store, forgetting->id, &forgotten) &&
        forgotten.seq == record->seq && forgotten.refusals < apply->refusals) {
        had_any = refused_ids_have(apply, forgetting->id, forgotten.refusals);
        forgotten.refusals = apply->refusals;
        store_put_forgotten(apply->store, forgetting->id, &forgotten);
        store_needs_cleaning(apply->store);
    }
    return had_any;
}

static enum forget_progress
forget_order(struct apply *apply, struct forgetting *forgetting, uint64_t *seq_out)
{
    struct order_record *record = &apply->record;
    forgetting->personal = arena_alloc(apply->results, sizeof *forgetting->personal);
    *forgetting->personal = personal_list(apply->registry, REGISTRY_STATE,
                                          forgetting->definition->machine_number, apply->results);
    if (!machine_state_final(forgetting->definition->machine, record->state)) {
        if (!forgetting->waits && !is_outdated(forgetting)) {
            const struct store_waiting waiting = {
                .next_version = 1, .actor = forgetting->actor, .reason = forgetting->reason};
            store_put_waiting(apply->store, forgetting->id, &waiting);
        }
        forgetting->is_redundant = forgetting->waits;
        return FORGET_WAITS;
    }
    if (is_unchanged(apply, forgetting, record)) {
        forgetting->is_redundant = !erase_later_refusals(apply, forgetting, record);
        return FORGET_DONE;
    }
    return erase_order(apply, forgetting, record, seq_out);
}

/* Reports whether the caller may change orders of this machine. */
static bool
may_forget(struct apply *apply, struct forgetting *forgetting, struct outcome *outcome)
{
    const struct cause cause = {.limited = true};
    forgetting->definition = order_definition(apply, &apply->record);
    return machine_is_covered(apply, &cause, forgetting->definition, outcome);
}

/* Deletes the row of a forgotten order of which nothing is left: retention has removed the order,
 * and its event `@forget`. */
static void
drop_forgotten(struct apply *apply, struct bytes id)
{
    struct store_forgotten forgotten;
    struct event_record event;
    if (store_get_forgotten(apply->store, id, &forgotten) &&
        !event_find(apply, forgotten.seq, &event)) {
        store_delete_forgotten(apply->store, id);
    }
}

void
forget_execute(struct apply *apply, uint32_t number, const struct command *command,
               struct command_result *result)
{
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    const struct forget *forget = command->forget;
    bool by_caller = forget->actor.data == NULL && command->caller != NULL;
    struct forgetting forgetting = {
        .id = forget->id,
        .prepared = order_prepare(apply, forget->id),
        .actor = by_caller ? command->caller->principal : forget->actor,
        .reason = forget->reason,
    };
    struct changes changes;
    uint64_t seq = 0;
    result->outcomes = outcome;
    result->outcomes_count = 1;
    changes_begin(apply, &changes);
    read_waiting(apply, &forgetting);
    if (!order_load(apply, forget->id, &forgetting.prepared, &apply->record)) {
        if (forgetting.waits) {
            store_delete_waiting(apply->store, forget->id);
        }
        if (apply->applied.level >= FEATURE_FULL_ERASURE) {
            drop_forgotten(apply, forget->id);
        }
        outcome->error = QO_NOT_FOUND;
        outcome->what = "order";
    } else if (may_forget(apply, &forgetting, outcome)) {
        outcome->state = machine_state_name(forgetting.definition->machine, apply->record.state);
        outcome->forget = (uint8_t)forget_order(apply, &forgetting, &seq);
        outcome->changed = !forgetting.is_redundant;
        outcome->personal = forgetting.personal;
        trail_add(apply, number, 0, TRAIL_FORGET, seq << 2 | (uint64_t)outcome->forget);
        return;
    }
    result->failed = true;
    trail_refusal(apply, number, 0, outcome);
}

static bool
is_erased_by_entry(const struct apply *apply, struct bytes id)
{
    for (const struct erased_order *order = apply->erased > 0 ? apply->erased_orders : NULL;
         order != NULL; order = order->next) {
        if (bytes_equal(order->id, id)) {
            return true;
        }
    }
    return false;
}

bool
forget_has_erased(struct apply *apply, struct bytes id, uint64_t seq)
{
    struct store_forgotten forgotten;
    struct store_waiting waiting;
    return is_erased_by_entry(apply, id) ||
           (store_get_forgotten(apply->store, id, &forgotten) && seq < forgotten.seq) ||
           (store_get_waiting(apply->store, id, &apply->fetched, &waiting) &&
            waiting.next_version > 1);
}

/* -- Forgetting by time ---------------------------------------------------------------------- */

/* Forgets the order of the event `seq`, unless it has left its final state since. Sets `seq_out` to
 * the seq of the event `@forget`, if there is a new one. */
static enum forget_progress
forget_order_of_event(struct apply *apply, uint64_t seq, uint64_t *seq_out)
{
    struct event_record event;
    struct changes changes;
    if (!event_find(apply, seq, &event)) {
        return FORGET_DONE;
    }
    struct forgetting forgetting = {.id = arena_copy(&apply->scratch, event.id),
                                    .prepared = order_prepare(apply, event.id),
                                    .actor = bytes_text("timer"),
                                    .by_time = true};
    changes_begin(apply, &changes);
    read_waiting(apply, &forgetting);
    if (!order_load(apply, forgetting.id, &forgetting.prepared, &apply->record) ||
        apply->record.entered_seq > seq) {
        return FORGET_DONE;
    }
    forgetting.definition = order_definition(apply, &apply->record);
    if (!machine_state_final(forgetting.definition->machine, apply->record.state)) {
        return FORGET_DONE; /* An amendment has moved it to a version in which it is live. */
    }
    enum forget_progress progress = forget_order(apply, &forgetting, seq_out);
    /* No client repeats this command, so the leader must find the order among the waiting ones. */
    if (progress == FORGET_CONTINUES && !forgetting.waits &&
        !is_erased_by_entry(apply, forgetting.id)) {
        const struct store_waiting waiting = {.next_version = 1, .actor = forgetting.actor};
        store_put_waiting(apply->store, forgetting.id, &waiting);
    }
    return progress;
}

/* From level 8 on, each member checks the event, so that a wrong leader cannot erase an order of
 * another machine, or one whose period has not ended. */
static bool
is_erasure_due(struct apply *apply, uint16_t machine, const struct keep *command)
{
    struct event_record event;
    if (event_find(apply, command->from, &event) &&
        registry_get(apply->registry, REGISTRY_STATE, event.definition)->machine_number !=
            machine) {
        return false;
    }
    const struct period period =
        period_at(apply->registry, REGISTRY_STATE, machine, apply->applied.time, machine_forget);
    return command->from < command->seq && events_have_expired(apply, command->seq, period.us);
}

uint64_t
forget_by_time(struct apply *apply, const struct keep *command)
{
    const struct definition *latest =
        registry_find(apply->registry, REGISTRY_STATE, command->machine, 0);
    /* A new definition may have a longer period, and a new hold may cover the order. */
    if (latest == NULL || latest->number != command->definition ||
        command->seq > forget_limit(&apply->keep, latest->machine_number) ||
        (apply->applied.level >= FEATURE_CHECKED_LEADER &&
         !is_erasure_due(apply, latest->machine_number, command))) {
        return 0;
    }
    uint64_t seq = 0;
    enum forget_progress progress =
        command->from == 0 ? FORGET_DONE : forget_order_of_event(apply, command->from, &seq);
    const struct store_forget_mark mark = {
        command->seq,
        forget_count_reclassified(apply->registry, REGISTRY_STATE, latest->machine_number)};
    store_put_forget_mark(apply->store, latest->machine_number, &mark);
    return seq << 2 | (uint64_t)progress;
}

/* -- Data that level 5 has left ------------------------------------------------------------ */

void
forget_begin_repair(struct apply *apply)
{
    consumers_erase_old_errors(apply);
    if (apply->keep.machines_count > 0) {
        const struct store_repair repair = {.next_seq = 1, .end_seq = apply->first_seq};
        store_put_repair(apply->store, &repair);
    }
}

/* Erases the personal data of an event whose order was removed. */
static void
erase_orphan(struct apply *apply, uint64_t seq)
{
    struct event_record event;
    if (!event_find(apply, seq, &event) || (apply->applied.level >= FEATURE_CHECKED_LEADER &&
                                            event_find_order(apply, &event, &apply->record))) {
        return;
    }
    const struct definition *definition =
        registry_get(apply->registry, REGISTRY_STATE, event.definition);
    struct personal personal =
        personal_list(apply->registry, REGISTRY_STATE, definition->machine_number, &apply->scratch);
    const struct forgetting forgetting = {.definition = definition, .personal = &personal};
    struct sha256 chain = {{0}};
    erase_event(apply, &forgetting, NULL, seq, &chain);
    consumers_erase_error(apply, consumers_list_failing(apply), seq);
    store_needs_cleaning(apply->store);
}

uint64_t
forget_repair(struct apply *apply, const struct keep *command)
{
    struct store_repair repair;
    if (!store_get_repair(apply->store, NULL, &repair) || command->seq <= repair.next_seq ||
        command->from >= repair.end_seq) {
        return 0;
    }
    if (command->from != 0) {
        erase_orphan(apply, command->from);
    }
    repair.next_seq = command->seq;
    store_put_repair(apply->store, &repair);
    return repair.next_seq;
}
