/* Executes COMMAND_KEEP (apply/entry.h): removes events and ended orders whose retention period is
 * over, and sets or releases holds. A hold is a named mark with which an operator delays the
 * removal. Thread: state.
 *
 * The leader puts a seq into the command: the machine's data before this seq is too old. Once the
 * command is executed, readers ignore events before this seq; the store deletes them from its files
 * later (store/keep.h). Ended orders are deleted at once with all their rows, because otherwise
 * every read of such a row would have to check whether its order was removed. A command deletes at
 * most QO_KEEP_ORDERS_MAX orders, and fewer if they are costly (cost.h). If there are more, the
 * leader proposes another command.
 *
 * Orders are deleted after all other commands of the entry. The store keeps the record of a deleted
 * order until the results of the entry are written. So if the order were deleted earlier, a later
 * command of the same entry would still find it there. */
#include "apply/hazards.h"
#include "apply/personal.h"
#include "common/assert.h"
#include "common/level.h"
#include "consumers/hooks.h"
#include "cost.h"
#include "orders/orders.h"
#include "request_ids/request_ids.h"
#include "retention/retention.h"
#include "state.h"
#include "store/forget.h"

/* -- Holds --------------------------------------------------------------------------------- */

/* Returns the index of the hold, or the index at which to insert it. */
static uint32_t
hold_index(const struct store_keep *keep, struct bytes name)
{
    uint32_t at = 0;
    while (at < keep->holds_count && bytes_compare(bytes_text(keep->holds[at].name), name) < 0) {
        at++;
    }
    return at;
}

static bool
is_hold_at(const struct store_keep *keep, uint32_t at, struct bytes name)
{
    return at < keep->holds_count && bytes_equal(bytes_text(keep->holds[at].name), name);
}

/* Returns the lowest seq from which all events still exist, for the machines that the hold
 * covers. */
static uint64_t
first_complete(const struct store_keep *keep, const struct store_hold *hold)
{
    uint64_t first = 1;
    for (uint32_t i = 0; i < keep->machines_count; i++) {
        bool covered = !hold->one_machine || hold->machine == i;
        first = covered && keep->first[i] > first ? keep->first[i] : first;
    }
    return first;
}

static void
refuse_keep(struct apply *apply, uint32_t number, struct command_result *result,
            struct outcome outcome)
{
    result->failed = true;
    result->outcomes[0] = outcome;
    trail_refusal(apply, number, 0, result->outcomes);
}

/* Sets the machine of the hold. Returns false if there is no such machine. */
static bool
find_hold_machine(const struct apply *apply, const struct keep *command, struct store_hold *hold)
{
    int32_t machine = command->machine.data == NULL
                          ? 0
                          : registry_machine(apply->registry, REGISTRY_STATE, command->machine);
    hold->one_machine = command->machine.data != NULL;
    hold->machine = machine < 0 ? 0 : (uint16_t)machine;
    return machine >= 0;
}

/* Reports whether a hold only advances. An archive does that every minute, so audit records of
 * these moves would displace all others. */
static bool
is_move(const struct store_hold *before, const struct store_hold *after)
{
    return !before->everything && !after->everything && before->one_machine == after->one_machine &&
           before->machine == after->machine && before->seq <= after->seq;
}

static bool
drops_a_machine(const struct store_hold *before, const struct store_hold *after)
{
    return after->one_machine && (!before->one_machine || before->machine != after->machine);
}

static void
put_hold(struct apply *apply, uint32_t number, const struct keep *command,
         struct command_result *result)
{
    struct store_keep *keep = &apply->keep;
    uint32_t at = hold_index(keep, command->name);
    bool known = is_hold_at(keep, at, command->name);
    struct store_hold hold = {.everything = !command->has_seq};
    if (!find_hold_machine(apply, command, &hold)) {
        refuse_keep(apply, number, result,
                    (struct outcome){.error = QO_NOT_FOUND, .what = "machine"});
        return;
    }
    if (known && command->refuses_hazard && drops_a_machine(&keep->holds[at], &hold)) {
        const struct hazard *hazard =
            hazard_new(apply->results, HAZARD_HOLD,
                       "the hold `%.*s` exists, and would no longer cover any machine but `%.*s`: "
                       "use another name",
                       BYTES_FORMAT(command->name), BYTES_FORMAT(command->machine));
        refuse_keep(apply, number, result,
                    (struct outcome){.error = QO_NEEDS_CONSENT, .hazards = hazard});
        return;
    }
    uint64_t first = first_complete(keep, &hold);
    hold.seq = command->has_seq ? command->seq : first - 1;
    if (hold.seq < first - 1) {
        refuse_keep(apply, number, result,
                    (struct outcome){
                        .error = QO_POSITION_LOST,
                        .seq = first,
                        .receipt = {.epoch = apply->applied.epoch, .seq = apply->applied.seq}});
        return;
    }
    if (!known && keep->holds_count == QO_HOLDS_MAX) {
        refuse_keep(
            apply, number, result,
            (struct outcome){.error = QO_BAD_REQUEST, .field = "name", .limit = QO_HOLDS_MAX});
        return;
    }
    if (!known) {
        memmove(&keep->holds[at + 1], &keep->holds[at],
                (keep->holds_count - at) * sizeof keep->holds[0]);
        keep->holds_count++;
    }
    result->unaudited = known && apply->applied.level >= FEATURE_SILENT_HOLD_MOVES &&
                        is_move(&keep->holds[at], &hold);
    memcpy(hold.name, command->name.data, command->name.size);
    keep->holds[at] = hold;
    store_put_keep(apply->store, keep);
    result->outcomes[0].seq = hold.seq;
    trail_add(apply, number, 0, TRAIL_KEPT, hold.seq);
}

static void
release_hold(struct apply *apply, uint32_t number, const struct keep *command,
             struct command_result *result)
{
    struct store_keep *keep = &apply->keep;
    uint32_t at = hold_index(keep, command->name);
    if (!is_hold_at(keep, at, command->name)) {
        refuse_keep(apply, number, result, (struct outcome){.error = QO_NOT_FOUND, .what = "hold"});
        return;
    }
    keep->holds_count--;
    memmove(&keep->holds[at], &keep->holds[at + 1],
            (keep->holds_count - at) * sizeof keep->holds[0]);
    store_put_keep(apply->store, keep);
    trail_add(apply, number, 0, TRAIL_KEPT, 0);
}

/* -- Removal ------------------------------------------------------------------------------- */

/* Deletes the row of an order that waits to be forgotten, so that it cannot apply to a new order
 * with the same id. Avoids deleting rows that do not exist, because the leader's scan of these rows
 * would have to skip each deletion. If this entry has erased events, it may have written a row that
 * the store does not return yet. */
static void
remove_waiting(struct apply *apply, struct bytes id)
{
    struct store_waiting waiting;
    if (apply->erased > 0 || store_get_waiting(apply->store, id, &apply->fetched, &waiting)) {
        store_delete_waiting(apply->store, id);
    }
}

/* Reports whether the events after the order's end may have personal data. */
static bool
has_personal_amendments(struct apply *apply, const struct order_record *record)
{
    struct event_record event;
    event_read(apply, record->seq, &event);
    if (event.event == RECORD_FORGET) {
        return false;
    }
    const struct arena_mark mark = arena_mark(&apply->scratch);
    uint16_t machine = order_definition(apply, record)->machine_number;
    uint32_t count = personal_list(apply->registry, REGISTRY_STATE, machine, &apply->scratch).count;
    arena_rewind(&apply->scratch, mark);
    return count > 0;
}

/* Reports whether the order must be forgotten before it is removed. Events that followed its end,
 * such as `@amend`, outlive the order, and cannot be erased without its record. If this entry has
 * reached its limit of erased events, it may have written a row that the store does not return
 * yet. From level 6 on, this function itself requests the erasure of such events, because a later
 * order.forget would not find them. */
static bool
must_be_forgotten_first(struct apply *apply, struct bytes id, const struct order_record *record)
{
    struct store_waiting waiting;
    if (record->seq == record->entered_seq) {
        return false;
    }
    if (apply->erased == store_replaced_max() ||
        store_get_waiting(apply->store, id, &apply->fetched, &waiting)) {
        return true;
    }
    if (apply->applied.level < FEATURE_FULL_ERASURE || !has_personal_amendments(apply, record)) {
        return false;
    }
    waiting = (struct store_waiting){.next_version = 1, .reason = bytes_text("retention")};
    store_put_waiting(apply->store, id, &waiting);
    return true;
}

/* Deletes an ended order. It has no unique values, resources or timeout that must be released. */
static void
remove_order(struct apply *apply, const struct definition *definition, struct bytes id,
             const struct order_record *record)
{
    struct prepared_operation prepared = order_prepare(apply, id);
    QO_PRE(record->deadline == 0);
    cost_add(apply, COST_ORDER + COST_ROW * record->version +
                        indexes_cost(definition, record->attributes, BYTES_NONE));
    store_delete_indexes(apply->store, definition, id, record);
    request_ids_drop(apply, id, prepared.shard, record);
    remove_waiting(apply, id);
    store_remove_listed(apply->store, definition->machine_number,
                        definition->state_numbers[record->state], record->entered_seq);
    cache_drop(apply->cache, id, prepared.hash);
    apply->counters.removed++;
}

/* Deletes the machine's orders that ended before the seq `end`, at most QO_KEEP_ORDERS_MAX. Returns
 * the seq before which no ended order remains. The store's list of ended orders may also have stale
 * rows, of orders that have left their final state or were deleted since. Each member deletes stale
 * rows at a different time. Stale rows do not count towards the limit, so the result is the same on
 * every member.
 *
 * If an order cannot be deleted yet, the later ones remain too. They are still examined, so that
 * all orders that must be forgotten first wait at the same time. */
static uint64_t
remove_ended(struct apply *apply, uint16_t machine, uint64_t from, uint64_t end)
{
    struct store_list *list = store_ended_begin(apply->store, machine, from);
    struct order_record record;
    struct bytes id, encoded;
    uint32_t looked = 0;
    uint64_t blocked = 0; /* The next removal starts with the order that ended at this seq. */
    uint64_t cost_before = apply->cost.spent;
    while (store_list_next(list, &id, &encoded)) {
        bool decoded = order_record_decode(encoded, &record);
        QO_ASSERT(decoded);
        if (record.entered_seq >= end) {
            break;
        }
        uint64_t entered_seq = record.entered_seq;
        struct bytes newest;
        if (cache_get(apply->cache, id, hash_xxh64(id), &newest)) {
            decoded = order_record_decode(newest, &record);
            QO_ASSERT(decoded);
        }
        const struct definition *definition = order_definition(apply, &record);
        bool ended = machine_state_final(definition->machine, record.state);
        bool changed = record.seq >= apply->first_seq; /* By the current entry. */
        if (changed || (ended && must_be_forgotten_first(apply, id, &record))) {
            blocked = blocked == 0 ? entered_seq : blocked;
        }
        looked++;
        if (ended && blocked == 0) {
            remove_order(apply, definition, id, &record);
        }
        if (looked == QO_KEEP_ORDERS_MAX || cost_exceeds(apply, cost_before, QO_ENTRY_COST_MAX)) {
            end = entered_seq + 1;
            break;
        }
    }
    store_list_end(list);
    return blocked == 0 ? end : blocked;
}

/* From level 8 on, each member checks the age, so that a wrong leader cannot remove data early. */
static bool
is_removal_due(struct apply *apply, uint16_t machine, uint64_t end)
{
    return apply->applied.level < FEATURE_CHECKED_LEADER ||
           events_have_expired(
               apply, end,
               keep_period(apply->registry, REGISTRY_STATE, machine, apply->applied.time));
}

static void
remove_data(struct apply *apply, uint32_t number, const struct keep *command)
{
    const struct definition *latest =
        registry_find(apply->registry, REGISTRY_STATE, command->machine, 0);
    uint64_t first = 0;
    if (latest != NULL && latest->number == command->definition) {
        uint16_t machine = latest->machine_number;
        uint64_t limit = keep_limit(&apply->keep, machine), end = command->seq;
        first = keep_first(&apply->keep, machine);
        end = limit < end ? limit : end;
        end = apply->first_seq < end ? apply->first_seq : end;
        if (end > first && is_removal_due(apply, machine, end)) {
            store_prefetch_ended(apply->store, machine, first, end);
            first = remove_ended(apply, machine, first, end);
            consumers_before_removal(apply, machine, command->from, first);
            keep_set_first(&apply->keep, machine, first);
            store_put_keep(apply->store, &apply->keep);
        }
    }
    trail_add(apply, number, 0, TRAIL_KEPT, first);
}

/* Reports whether all events that a KEEP_LOWER passes are kept, and so belong to other machines. A
 * removed event must not count again, because it may be gone from the files. */
static bool
passes_only_kept(struct apply *apply, const struct keep *command)
{
    struct event_record event;
    bool kept = command->seq - command->from <= QO_KEEP_LOWER_MAX;
    for (uint64_t seq = command->from; kept && seq < command->seq; seq++) {
        kept = event_find(apply, seq, &event);
    }
    return kept;
}

/* Executes KEEP_LOWER. Returns the new first kept seq, or 0 if it has not changed. */
static uint64_t
lower_first(struct apply *apply, const struct keep *command)
{
    int32_t machine = registry_machine(apply->registry, REGISTRY_STATE, command->machine);
    if (machine < 0 || keep_first(&apply->keep, (uint16_t)machine) != command->seq ||
        command->from == 0 || command->from >= command->seq ||
        (apply->applied.level >= FEATURE_CHECKED_LEADER && !passes_only_kept(apply, command))) {
        return 0;
    }
    keep_lower_first(&apply->keep, (uint16_t)machine, command->from);
    store_put_keep(apply->store, &apply->keep);
    return command->from;
}

void
keep_execute(struct apply *apply, uint32_t number, const struct command *command,
             struct command_result *result)
{
    result->outcomes = arena_zalloc(apply->results, sizeof *result->outcomes);
    result->outcomes_count = 1;
    switch ((enum keep_action)command->keep->action) {
    case KEEP_REMOVE:
        apply->removes = true; /* keep_remove() runs at the end of the entry. */
        break;
    case KEEP_HOLD:
        put_hold(apply, number, command->keep, result);
        break;
    case KEEP_RELEASE:
        release_hold(apply, number, command->keep, result);
        break;
    case KEEP_LOWER:
        trail_add(apply, number, 0, TRAIL_KEPT, lower_first(apply, command->keep));
        break;
    case KEEP_REPAIR:
        trail_add(apply, number, 0, TRAIL_KEPT, forget_repair(apply, command->keep));
        break;
    case KEEP_FORGET:
        trail_add(apply, number, 0, TRAIL_FORGET, forget_by_time(apply, command->keep));
        break;
    }
}

void
keep_remove(struct apply *apply, const struct prepared_command *prepared, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct command *command = &prepared[i].command;
        if (command->kind == COMMAND_KEEP && command->keep->action == KEEP_REMOVE) {
            remove_data(apply, i, command->keep);
        }
    }
}
