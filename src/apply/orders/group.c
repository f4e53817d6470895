/* Executes a group (COMMAND_GROUP): a command with one or more operations, which succeed or fail
 * together. Thread: state. */
#include "cluster/cluster.h"
#include "orders/orders.h"
#include "request_ids/request_ids.h"
#include "resources/resources.h"
#include "state.h"

#include "apply/refusals.h"
#include "common/assert.h"
#include "common/level.h"
#include "cost.h"
#include "light.h"

/* Whether the request id of a group is new, repeats the same command, repeats one that was undone,
 * or belongs to another command. */
enum verdict { VERDICT_NEW, VERDICT_REPEAT, VERDICT_UNDONE, VERDICT_REUSED };

struct group {
    const struct command *command;
    const struct prepared_operation *prepared;
    uint32_t number; /* The index of the command in its entry. */
    struct outcome *outcomes;
    struct change *decided; /* One for each operation. */
    struct cause *causes;
    struct changes changes;
    struct versions *collisions; /* One for each operation. */
    uint32_t fingerprint;
    /* Whether the order that group_find_request_id() looked up last exists. If the group has only
     * one operation, that order is the operation's order. Its record is then still in
     * apply->record, so group_decide() does not load it again. */
    bool exists;
};

static void
receipt_of_event(struct apply *apply, const struct event_record *event, struct outcome *outcome)
{
    cost_add(apply, cost_of_stored_event(event));
    *outcome = (struct outcome){
        .error = QO_OK,
        .receipt = {.id = arena_copy(apply->results, event->id),
                    .stayed_us = -1,
                    .definition = registry_get(apply->registry, REGISTRY_STATE, event->definition),
                    .left = registry_get(apply->registry, REGISTRY_STATE,
                                         event->renames_state ? event->definition : event->left),
                    .event = event->event,
                    .from = event->renames_state ? event->to : event->from,
                    .to = event->to,
                    .version = event->version,
                    .seq = event->seq,
                    .at = event->at,
                    .epoch = event->epoch,
                    .replayed = true}};
    QO_ASSERT(outcome->receipt.definition != NULL && outcome->receipt.left != NULL);
}

/* Answers a repeated command: fills the outcome of operation i with the receipt of the event whose
 * seq is `first` + i. Returns false if such an event belongs to another order than the operation,
 * which means that a different command created the events. Also returns false if one was removed.
 */
static bool
group_receipts(struct apply *apply, struct group *group, uint64_t first)
{
    const struct command *command = group->command;
    for (uint32_t i = 0; i < command->operations_count; i++) {
        struct event_record event;
        if (!event_find(apply, first + i, &event) ||
            !bytes_equal(event.id, command->operations[i].id)) {
            return false;
        }
        receipt_of_event(apply, &event, &group->outcomes[i]);
        if (command->operations[i].first_of.data != NULL) {
            /* The event has the names of its own version, which the client need not have used. */
            struct receipt *receipt = &group->outcomes[i].receipt;
            const struct definition *latest = registry_find(
                apply->registry, REGISTRY_STATE, machine_name(receipt->definition->machine), 0);
            receipt->chosen =
                claims_chosen(apply, latest->machine, &command->operations[i], event.attributes);
        }
    }
    return true;
}

/* The search for a request id has no cost, so nothing else limits the orders that it adds to the
 * cache. Drops the order if order_load() has just read it, and the entry has read many bytes. */
static void
drop_searched_order(struct apply *apply, const struct group *group, uint32_t index,
                    uint64_t loaded_before)
{
    if (apply->loaded_bytes > loaded_before && loaded_before > QO_FETCH_BYTES_MAX) {
        cache_drop(apply->cache, group->command->operations[index].id, group->prepared[index].hash);
    }
}

/* Looks up the request id in the histories of all orders of the group. The group is a repeat if one
 * earlier command with the same content has used the id for all these orders. `seq_out` receives
 * the seq of an event that has the request id. For VERDICT_REUSED, `index_out` receives the index
 * of the first operation whose order has no such event, or 0 if every order has one. */
static enum verdict
group_find_request_id(struct apply *apply, struct group *group, uint32_t *index_out,
                      uint64_t *seq_out)
{
    const struct command *command = group->command;
    uint32_t count = command->operations_count, missing = count;
    struct request_use found = {0};
    const uint64_t cost_before = apply->cost.spent;
    bool same = true, is_undone = false;
    for (uint32_t i = 0; i < count; i++) {
        const struct operation *operation = &command->operations[i];
        const struct prepared_operation *prepared = &group->prepared[i];
        struct request_use hit;
        const uint64_t loaded_before = apply->loaded_bytes;
        bool exists = order_load(apply, operation->id, prepared, &apply->record);
        group->exists = exists;
        if (exists && light_is_active(apply) &&
            !request_id_in_memory(apply, operation->id, &apply->record, group->fingerprint)) {
            light_needs_disk(apply);
            return VERDICT_NEW;
        }
        if (!exists || !request_id_find(apply, operation->id, prepared->shard, &apply->record,
                                        command->request_id, group->fingerprint, &hit,
                                        &group->collisions[i])) {
            missing = missing == count ? i : missing;
        } else {
            found = found.seq == 0 ? hit : found;
            same = same && hit.first == found.first;
            is_undone = is_undone || request_is_undone(apply, operation->id, prepared->shard,
                                                       &apply->record, &hit, cost_before);
        }
        if (count > 1 || found.seq != 0) { /* Otherwise group_decide() uses the record. */
            drop_searched_order(apply, group, i, loaded_before);
        }
    }
    if (found.seq == 0) {
        return VERDICT_NEW;
    }
    *seq_out = found.seq;
    if (missing == count && same && found.operations == count &&
        request_content_equal(apply, command, &found) &&
        group_receipts(apply, group, found.first)) {
        return is_undone ? VERDICT_UNDONE : VERDICT_REPEAT;
    }
    *index_out = missing == count ? 0 : missing;
    return VERDICT_REUSED;
}

/* Fills the error for a request id that belongs to another command, or to an undone one. The
 * receipt describes the event that has the id. */
static void
refuse_reused_request_id(struct apply *apply, enum verdict verdict, uint64_t seq,
                         struct outcome *outcome)
{
    struct event_record event;
    event_read(apply, seq, &event);
    receipt_of_event(apply, &event, outcome);
    outcome->error = QO_REQUEST_ID_REUSED;
    outcome->seq = seq;
    outcome->what = verdict == VERDICT_UNDONE ? "undone" : NULL;
}

static void
group_refused(struct apply *apply, const struct group *group, uint32_t index,
              struct command_result *result)
{
    if (light_yields(apply, group->changes.first)) {
        return;
    }
    events_drop(apply);
    result->failed = true;
    result->index = index;
    result->outcomes_count = 1;
    group->outcomes[0] = group->outcomes[index];
    /* From level 6 on, the stored refusal matches the client's answer. The refusal of an effect is
     * stored as it is, because operators need its cause; order.refusals conceals it if necessary.
     */
    if (apply->applied.level >= FEATURE_GUARDED_DETAILS && group->outcomes[0].order.data == NULL) {
        (void)outcome_conceal(apply->principal, &group->outcomes[0]);
    }
    trail_refusal(apply, group->number, index, &group->outcomes[0]);
    if (!group->command->dry_run) {
        struct operation operation = group->command->operations[index];
        if (operation.actor.data == NULL && group->command->caller != NULL) {
            operation.actor = group->command->caller->principal;
        }
        refusal_keep(apply, &operation, group->command->request_id, &group->outcomes[0]);
    }
}

/* Decides operation `index`. Returns false if it was refused. */
static bool
group_decide(struct apply *apply, struct group *group, uint32_t index)
{
    const struct command *command = group->command;
    const struct operation *operation = &command->operations[index];
    const struct prepared_operation *prepared = &group->prepared[index];
    struct change *change = &group->decided[index];
    struct outcome *outcome = &group->outcomes[index];
    bool alone = command->operations_count == 1;
    bool has_id = command->request_id.data != NULL;
    bool exists = alone && has_id ? group->exists
                                  : order_load(apply, operation->id, prepared, &apply->record);
    /* If a group has several events of an order, only the first one records the fingerprint (a
     * short hash) of the request id. */
    struct bytes earlier;
    bool first = alone || !overlay_get(&apply->group_orders, operation->id, &earlier);
    struct cause *cause = &group->causes[index];
    *cause = (struct cause){
        .request_id = command->request_id,
        .trace = command->trace,
        .actor = operation->actor,
        .reason = operation->reason,
        .since = operation->since,
        .limited = true,
        .dry_run = command->dry_run,
        .content = alone ? command->content : request_event_content(apply, command, operation),
        .operation = (uint16_t)index,
        .operations = (uint16_t)command->operations_count,
        .remembered = has_id && first,
        .fingerprint = group->fingerprint,
        .collisions = has_id ? group->collisions[index] : (struct versions){NULL, 0},
    };
    if (command->caller != NULL) {
        cause_set_caller(command->caller, cause);
    }
    change->id = operation->id;
    change->hash = prepared->hash;
    change->shard = prepared->shard;
    change->is_effect = false; /* group_begin() does not zero `decided`. */
    *outcome = (struct outcome){.error = QO_OK};
    if (!decide_operation(apply, operation, cause, exists, &apply->record, outcome, change)) {
        QO_POST(outcome->error != QO_OK);
        return false;
    }
    change_receipt(apply, change, cause->event, &outcome->receipt);
    changes_add(apply, &group->changes, change, !alone || change->effects_count > 0);
    return true;
}

static void
group_repeated(struct apply *apply, const struct group *group, struct command_result *result)
{
    QO_PRE(!light_is_active(apply)); /* The loop yields if a fingerprint matches. */
    result->outcomes_count = group->command->operations_count;
    for (uint32_t i = 0; i < result->outcomes_count; i++) {
        trail_add(apply, group->number, i, TRAIL_REPEATED, group->outcomes[i].receipt.seq);
    }
    apply->counters.repeats++;
}

/* Fills the outcomes of a successful dry run with the orders as they would be, and drops the
 * changes. */
static void
group_tried(struct apply *apply, const struct group *group)
{
    for (uint32_t i = 0; i < group->command->operations_count; i++) {
        group->outcomes[i].record = arena_copy(apply->results, group->decided[i].record);
        trail_add(apply, group->number, i, TRAIL_TRIED, 0);
    }
    if (group->command->operations->kind == OPERATION_TRANSITION) {
        group->outcomes->tried = changes_preview(apply, &group->changes);
    }
    events_drop(apply);
}

static void
group_begin(struct apply *apply, struct group *group)
{
    uint32_t count = group->command->operations_count;
    group->outcomes = arena_alloc(apply->results, count * sizeof group->outcomes[0]);
    group->decided = arena_alloc(&apply->scratch, count * sizeof group->decided[0]);
    group->causes = arena_alloc(&apply->scratch, count * sizeof group->causes[0]);
    if (group->command->request_id.data != NULL) {
        group->collisions = arena_zalloc(&apply->scratch, count * sizeof group->collisions[0]);
        group->fingerprint = request_fingerprint(group->command->request_id);
    }
    changes_begin(apply, &group->changes);
    apply->releases_freely = apply->releases_freely && count == 1;
}

static void
group_decide_all(struct apply *apply, struct group *group, struct command_result *result)
{
    uint32_t count = group->command->operations_count;
    for (uint32_t i = 0; i < count; i++) {
        if (!group_decide(apply, group, i)) {
            group_refused(apply, group, i, result);
            return;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        if (group->decided[i].effects_count > 0 &&
            !effects_decide(apply, &group->changes, &group->decided[i], &group->causes[i],
                            &group->outcomes[i])) {
            group_refused(apply, group, i, result);
            return;
        }
    }
    if (light_yields(apply, group->changes.first)) {
        return;
    }
    result->outcomes_count = count;
    if (group->command->dry_run) {
        group_tried(apply, group);
        return;
    }
    changes_write(apply, &group->changes);
    for (uint32_t i = 0; i < count; i++) {
        trail_add(apply, group->number, i, TRAIL_APPLIED, group->decided[i].seq);
    }
}

/* Executes the command. If `only_repeat` is set and the command is not a repeat, does nothing and
 * returns false. group_repeat() and group_execute() share this function, so that its helper
 * functions each have only one caller, and the compiler can inline them. */
static bool
group_run(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
          bool only_repeat, struct command_result *result)
{
    struct group group = {
        .command = &prepared->command, .prepared = prepared->operations, .number = number};
    uint32_t index = 0;
    uint64_t seq = 0;
    group_begin(apply, &group);
    enum verdict verdict = group.command->request_id.data == NULL
                               ? VERDICT_NEW
                               : group_find_request_id(apply, &group, &index, &seq);
    if (only_repeat && verdict != VERDICT_REPEAT) {
        return false;
    }
    result->outcomes = group.outcomes;
    if (verdict == VERDICT_REPEAT) {
        group_repeated(apply, &group, result);
    } else if (group.command->as_owner &&
               !caller_owns(apply, group.command->operations, group.prepared)) {
        /* A repeat comes first, because its own event may have given the order to another owner. */
        group.outcomes[0] = (struct outcome){.error = QO_NOT_FOUND, .what = "order"};
        group_refused(apply, &group, 0, result);
    } else if (verdict != VERDICT_NEW) {
        refuse_reused_request_id(apply, verdict, seq, &group.outcomes[index]);
        group_refused(apply, &group, index, result);
    } else {
        group_decide_all(apply, &group, result);
    }
    if (apply->principal != NULL && !apply->yields) {
        result_conceal(apply->principal, result);
    }
    return true;
}

bool
group_repeat(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
             struct command_result *result)
{
    QO_PRE(prepared->command.request_id.data != NULL);
    return group_run(apply, number, prepared, true, result);
}

void
group_execute(struct apply *apply, uint32_t number, const struct prepared_command *prepared,
              struct command_result *result)
{
    result->dry_run = prepared->command.dry_run;
    apply->counters.operations += prepared->command.operations_count;
    (void)group_run(apply, number, prepared, false, result);
}
