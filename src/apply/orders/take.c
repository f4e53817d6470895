/* Executes the method order.take, which sends an event to the oldest orders in a state. Workers
 * call it to use the state as a work queue. Thread: state.
 *
 * From LEVEL_10 on, the command lists its candidates (apply/take.h). Older commands search the
 * state:
 *
 * For each state, the store has a list with a row for each order in that state. When an order
 * leaves the state, its row stays until a background thread of the store deletes (sweeps) it. In a
 * queue, these stale rows are the oldest ones. The store skips those that it knows to be stale. To
 * skip the others, the state thread remembers a seq for each queue, called its front. All orders
 * that entered the state up to this seq have left it, and orders that enter the state later get a
 * higher seq. A take looks at no more than QO_TAKE_LOOK_MAX orders, and its cost is limited
 * (cost.h). Stale rows count towards neither limit, so the result does not depend on sweeping and
 * is the same on every member. */
#include "apply/take.h"

#include "cluster/cluster.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "cost.h"
#include "light.h"
#include "orders/orders.h"
#include "resources/resources.h"
#include "state.h"

/* Rows read at a time. */
enum { ROWS = 64 };

struct taking {
    const struct take *take;
    const struct caller *caller;
    uint16_t machine, state;
    struct command_result *result;
    struct queue_front *front;
    bool front_empty; /* All orders in the rows so far have left the state. */
    uint32_t looked;
    uint64_t taken_cost, skipped_cost; /* Both stay 0 below LEVEL_8. */
    size_t bytes;                      /* Size of the records of the orders that were taken. */
};

/* All taken orders are returned in one message, which also lists the events that each order accepts
 * next. Half of the message is reserved for these lists. */
enum { TAKEN_BYTES_MAX = QO_MESSAGE_MAX / 2 };

/* Returns the front of a queue. Fronts are cached in a hash table. If two queues share a slot, each
 * use of one queue resets the front of the other. */
static struct queue_front *
front_of_queue(struct apply *apply, uint16_t machine, uint16_t state)
{
    struct queue_front *front = &apply->fronts[(machine * 31u + state) % QUEUE_FRONTS];
    if (front->machine != machine || front->state != state) {
        *front = (struct queue_front){machine, state, 0};
    }
    return front;
}

/* The memory in use at one point of a take. An entry can make millions of attempts, so their memory
 * must be released before the entry ends. */
struct memory_mark {
    struct arena_mark scratch, results;
    uint32_t taken;
};

static struct memory_mark
mark_memory(const struct apply *apply, const struct taking *taking)
{
    return (struct memory_mark){arena_mark(&apply->scratch), arena_mark(apply->results),
                                taking->result->outcomes_count};
}

/* Releases the memory that was allocated since the mark, unless an order was taken. Nothing
 * outlives a refused attempt. */
static void
release_unused_memory(struct apply *apply, const struct taking *taking,
                      const struct memory_mark *mark)
{
    if (taking->result->outcomes_count != mark->taken) {
        return;
    }
    arena_rewind(apply->results, mark->results);
    arena_rewind(&apply->scratch, mark->scratch);
}

/* Sends the event to one order. Returns false if it was refused. */
static bool
send_take_event(struct apply *apply, const struct take *take, const struct caller *caller,
                struct bytes id, const struct prepared_operation *prepared, struct changes *changes,
                struct outcome *outcome)
{
    const struct operation operation = {.kind = OPERATION_TRANSITION,
                                        .id = id,
                                        .event = take->event,
                                        .attributes = take->attributes,
                                        .actor = take->actor};
    struct cause cause = {
        .actor = take->actor, .trace = take->trace, .operations = 1, .limited = true};
    if (caller != NULL) {
        cause_set_caller(caller, &cause);
    }
    if (!transition_execute(apply, changes, &operation, &cause, prepared, outcome)) {
        return false;
    }
    outcome->record = arena_copy(apply->results, changes->first->record);
    return true;
}

/* Takes the order of the row, if it is still in the state and has the attributes in the take's
 * `match`. */
static void
take_row(struct apply *apply, struct taking *taking, const struct store_listed *row)
{
    QO_PRE(row->entered_seq > taking->front->empty_to);
    struct prepared_operation prepared = order_prepare(apply, row->id);
    struct order_record *record = &apply->record;
    struct changes changes;
    changes_begin(apply, &changes);
    bool there = order_load(apply, row->id, &prepared, record);
    QO_ASSERT(there || apply->keep.machines_count > 0); /* Only retention removes orders. */
    bool leaves = true;
    if (there && record->entered_seq == row->entered_seq) {
        const struct definition *definition = order_definition(apply, record);
        struct outcome *outcome = &taking->result->outcomes[taking->result->outcomes_count];
        uint64_t cost_before = apply->cost.spent;
        taking->looked++;
        /* An order with another name of the state is skipped. The front must not pass it, since a
         * migration can still give it this name. */
        bool matches = definition->state_numbers[record->state] == taking->state &&
                       indexes_match(definition->indexes, QO_DEFINITIONS_MAX, record->attributes,
                                     taking->take->match);
        cost_add(apply, matches ? 0 : COST_ORDER + record->attributes.size);
        bool taken = matches && send_take_event(apply, taking->take, taking->caller, row->id,
                                                &prepared, &changes, outcome);
        taking->result->outcomes_count += taken;
        taking->bytes += taken ? outcome->record.size : 0;
        if (apply->applied.level >= FEATURE_COST) {
            *(taken ? &taking->taken_cost : &taking->skipped_cost) +=
                apply->cost.spent - cost_before;
        }
        leaves = taken && outcome->receipt.to != outcome->receipt.from;
    }
#if defined(QO_MUTANT_PASSED_OVER_FOR_EVER)
    leaves = true;
#endif
    taking->front_empty = taking->front_empty && leaves;
    if (taking->front_empty) {
        taking->front->empty_to = row->entered_seq;
    }
}

static bool
may_continue(const struct taking *taking)
{
    return taking->taken_cost <= QO_ENTRY_COST_MAX &&
           taking->skipped_cost <= QO_TAKE_SKIPPED_COST_MAX &&
           taking->result->outcomes_count < taking->take->limit &&
           taking->looked < QO_TAKE_LOOK_MAX && taking->bytes < TAKEN_BYTES_MAX;
}

static void
take_from_front(struct apply *apply, struct taking *taking)
{
    struct store_listed rows[ROWS];
    uint64_t after = taking->front->empty_to;
    uint32_t count = ROWS;
    while (count == ROWS && may_continue(taking)) {
        const struct memory_mark before_rows = mark_memory(apply, taking);
        count = store_get_listed(apply->store, taking->machine, taking->state, after,
                                 &apply->scratch, rows, ROWS);
        for (uint32_t i = 0; i < count && may_continue(taking); i++) {
            const struct memory_mark before_attempt = mark_memory(apply, taking);
            take_row(apply, taking, &rows[i]);
            release_unused_memory(apply, taking, &before_attempt);
            after = rows[i].entered_seq;
        }
        release_unused_memory(apply, taking, &before_rows);
    }
}

/* Loads the order of an item into `apply->record`, and reports whether it is still in the queue. */
static bool
load_waiting(struct apply *apply, const struct taking *taking, const struct take_item *item,
             const struct prepared_operation *prepared)
{
    if (!order_load(apply, item->name, prepared, &apply->record) ||
        apply->record.entered_seq != item->number) {
        return false;
    }
    const struct definition *definition = order_definition(apply, &apply->record);
    uint16_t state = definition->state_numbers[apply->record.state];
    return definition->machine_number == taking->machine &&
           (state == taking->state ||
            (taking->take->covers_aliases &&
             registry_list_of(apply->registry, taking->machine, state) ==
                 registry_list_of(apply->registry, taking->machine, taking->state)));
}

/* Returns false if the take ends at this item. */
static bool
take_item(struct apply *apply, struct taking *taking, const struct take_item *item)
{
    struct changes changes;
    changes_begin(apply, &changes);
    cost_add(apply, COST_ROW);
    if (item->kind == TAKE_UNLESS_FREE) {
        return item->resource_kind < registry_kinds_count(apply->registry, REGISTRY_STATE) &&
               (uint64_t)resource_free_units(
                   apply, resource_key(apply, item->resource_kind, item->name)) <= item->number;
    }
    const struct prepared_operation prepared = order_prepare(apply, item->name);
    if (!load_waiting(apply, taking, item, &prepared) ||
        !indexes_match(order_definition(apply, &apply->record)->indexes, QO_DEFINITIONS_MAX,
                       apply->record.attributes, taking->take->match)) {
        return true;
    }
    struct outcome *outcome = &taking->result->outcomes[taking->result->outcomes_count];
    if (item->kind == TAKE_UNLESS_WAITING ||
        !send_take_event(apply, taking->take, taking->caller, item->name, &prepared, &changes,
                         outcome)) {
        return false;
    }
    taking->result->outcomes_count++;
    taking->bytes += outcome->record.size;
    return true;
}

static void
take_candidates(struct apply *apply, struct taking *taking)
{
    struct cursor items = cursor_of(taking->take->candidates);
    struct take_item item;
    uint64_t cost_before = apply->cost.spent;
    while (may_continue(taking) && take_item_next(&items, &item) &&
           take_item(apply, taking, &item)) {
        taking->taken_cost = apply->cost.spent - cost_before;
    }
}

static void
refuse_take(struct apply *apply, uint32_t number, struct outcome refusal,
            struct command_result *result)
{
    result->failed = true;
    result->outcomes_count = 1;
    result->outcomes[0] = refusal;
    trail_refusal(apply, number, 0, result->outcomes);
}

const char *
take_misspelt(const struct registry *registry, enum registry_view view, uint16_t machine,
              const struct take *take)
{
    struct attributes_iterator match = attributes_begin(take->match);
    struct attribute wanted;
    if (!registry_has_name(registry, view, machine, take->event, machine_event_find)) {
        return "event";
    }
    while (attributes_next(&match, &wanted)) {
        if (!registry_has_name(registry, view, machine, wanted.name, machine_attribute_find)) {
            return "attribute";
        }
    }
    return NULL;
}

bool
take_allowed(const struct registry *registry, enum registry_view view,
             const struct principal *principal, const struct take *take, struct outcome *outcome)
{
    const struct definition *latest = registry_find(registry, view, take->machine, 0);
    struct machine_refusal refusal;
    *outcome = (struct outcome){.error = QO_FORBIDDEN, .what = "machine"};
    if (latest == NULL) {
        return true;
    }
    if (!principal_covers(principal, take->machine)) {
        return false;
    }
    int32_t event = machine_event_find(latest->machine, take->event);
    const struct machine_sender sender = {principal->roles, principal->roles_count,
                                          .is_owner = false};
    if (event < 0 ||
        machine_event_admits(latest->machine, take->state, (uint16_t)event, &sender, &refusal)) {
        return true;
    }
    outcome->what = "role";
    outcome->roles = refusal.roles;
    outcome->roles_count = refusal.roles_count;
    return false;
}

static void
end_empty_take(struct apply *apply, uint32_t number, const struct taking *taking)
{
    const char *what =
        take_misspelt(apply->registry, REGISTRY_STATE, taking->machine, taking->take);
    if (what != NULL) {
        refuse_take(apply, number, (struct outcome){.error = QO_NOT_FOUND, .what = what},
                    taking->result);
    } else if (taking->skipped_cost > QO_TAKE_SKIPPED_COST_MAX) {
        const struct outcome refusal = {
            .error = QO_BAD_REQUEST, .field = "skipped", .limit = QO_TAKE_SKIPPED_COST_MAX};
        refuse_take(apply, number, refusal, taking->result);
    } else {
        trail_add(apply, number, 0, TRAIL_TOOK_NONE, 0);
    }
}

void
take_execute(struct apply *apply, uint32_t number, const struct command *command,
             struct command_result *result)
{
    const struct take *take = command->take;
    int32_t machine = registry_machine(apply->registry, REGISTRY_STATE, take->machine);
    int32_t state = machine < 0 ? -1
                                : registry_state_number(apply->registry, REGISTRY_STATE,
                                                        (uint16_t)machine, take->state);
    result->outcomes = arena_zalloc(apply->results, take->limit * sizeof result->outcomes[0]);
    if (state < 0) {
        const char *what = machine < 0 ? "machine" : "state";
        refuse_take(apply, number, (struct outcome){.error = QO_NOT_FOUND, .what = what}, result);
        return;
    }
    if (apply->principal != NULL && !take_allowed(apply->registry, REGISTRY_STATE, apply->principal,
                                                  take, &result->outcomes[0])) {
        refuse_take(apply, number, result->outcomes[0], result);
        return;
    }
    struct taking taking = {.take = take,
                            .caller = command->caller,
                            .machine = (uint16_t)machine,
                            .state = (uint16_t)state,
                            .result = result,
                            .front = front_of_queue(apply, (uint16_t)machine, (uint16_t)state),
                            .front_empty = true};
    if (take->candidates.data != NULL) {
        take_candidates(apply, &taking);
    } else if (store_state_count(apply->store, taking.machine, taking.state) > 0) {
        take_from_front(apply, &taking);
    }
    if (apply->yields || light_yields(apply, NULL)) {
        return;
    }
    apply->counters.operations += result->outcomes_count;
    if (result->outcomes_count == 0) {
        end_empty_take(apply, number, &taking);
        return;
    }
    for (uint32_t i = 0; i < result->outcomes_count; i++) {
        trail_add(apply, number, i, TRAIL_APPLIED, result->outcomes[i].receipt.seq);
    }
}
