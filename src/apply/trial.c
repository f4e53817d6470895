/* See apply/trial.h. The caller's rows go into the overlays of the group, where every decision
 * looks first (effects.c). Thread: state. */
#include "apply/trial.h"

#include "common/assert.h"
#include "orders/orders.h"
#include "resources/resources.h"
#include "state.h"

void
trial_begin(struct apply *apply, int64_t now, uint64_t seq)
{
    struct changes none;
    arena_reset(&apply->scratch);
    overlay_reset(&apply->unique);
    buf_clear(&apply->events);
    changes_begin(apply, &none);
    apply->results = &apply->scratch;
    apply->applied.time = now;
    apply->first_seq = apply->next_seq = seq + 1;
}

void
trial_put(struct apply *apply, const struct trial_row *row)
{
    overlay_put(row->table == TRIAL_ORDERS    ? &apply->group_orders
                : row->table == TRIAL_UNIQUES ? &apply->group_unique
                                              : &apply->group_resources,
                row->key, row->value);
}

/* Fills `changes` as group_execute() or timer_execute() would. */
static bool
decide_changes(struct apply *apply, const struct trial_command *command, struct changes *changes,
               struct outcome *outcome)
{
    struct order_record *record = &apply->record;
    const struct prepared_operation prepared = order_prepare(apply, command->id);
    bool exists = order_load(apply, command->id, &prepared, record);
    QO_ASSERT(exists);
    struct operation operation = {.kind = OPERATION_TRANSITION,
                                  .id = command->id,
                                  .event = command->event,
                                  .attributes = command->attributes};
    struct cause cause = {.actor = command->actor, .operations = 1, .limited = true};
    if (command->event.data == NULL) {
        QO_PRE(record->deadline != 0 && record->deadline <= apply->applied.time);
        timer_prepare(apply, record, &operation, &cause);
    }
    struct change *change = arena_zalloc(&apply->scratch, sizeof *change);
    change->id = command->id;
    change->hash = prepared.hash;
    change->shard = prepared.shard;
    if (!decide_operation(apply, &operation, &cause, true, record, outcome, change)) {
        return false;
    }
    change->event = cause.event;
    changes_add(apply, changes, change, true);
    return effects_decide(apply, changes, change, &cause, outcome);
}

static struct trial_change
describe_change(struct apply *apply, const struct change *change)
{
    uint32_t left = change->not_done_count;
    struct trial_refusal *refusals = arena_alloc(&apply->scratch, left * sizeof *refusals);
    for (const struct refused_effect *one = change->not_done; one != NULL; one = one->next) {
        refusals[--left] = (struct trial_refusal){one->event, one->error};
    }
    return (struct trial_change){.id = change->id,
                                 .record = change->record,
                                 .definition = change->definition,
                                 .from = change->from,
                                 .event = change->event,
                                 .to = change->state,
                                 .rule = change->rule,
                                 .version = change->version,
                                 .seq = change->seq,
                                 .sets_deadline = change->deadline_put != 0,
                                 .refusals = refusals,
                                 .refusals_count = change->not_done_count};
}

static struct trial_row
describe_resource(struct apply *apply, const struct resource_write *resource)
{
    overlay_put(&apply->group_resources, resource->key, resource->record);
    int64_t capacity = resource_load(apply, resource->key).capacity;
    overlay_forget(&apply->group_resources, resource->key);
    return (struct trial_row){TRIAL_RESOURCES, resource->key, resource->record,
                              capacity - resource_load(apply, resource->key).capacity};
}

static void
describe_changes(struct apply *apply, const struct changes *changes, struct trial_result *result)
{
    size_t room = 0;
    for (const struct change *change = changes->first; change != NULL; change = change->next) {
        room += change->uniques_count + change->resources_count;
    }
    struct trial_change *orders = arena_alloc(&apply->scratch, changes->count * sizeof *orders);
    struct trial_row *rows = arena_alloc(&apply->scratch, room * sizeof *rows);
    for (const struct change *change = changes->first; change != NULL; change = change->next) {
        orders[result->changes_count++] = describe_change(apply, change);
        for (uint32_t i = 0; i < change->uniques_count; i++) {
            const struct unique_write *unique = &change->uniques[i];
            rows[result->rows_count++] = (struct trial_row){
                TRIAL_UNIQUES, unique->key, unique->frees ? BYTES_NONE : change->id, 0};
        }
        for (uint32_t i = 0; i < change->resources_count; i++) {
            rows[result->rows_count++] = describe_resource(apply, &change->resources[i]);
        }
    }
    result->changes = orders;
    result->rows = rows;
}

bool
trial_decide(struct apply *apply, const struct trial_command *command,
             struct trial_result *result_out)
{
    static const struct principal any_machine;
    struct changes changes = {.first = NULL};
    *result_out = (struct trial_result){.changes = NULL};
    apply->principal = command->sender != NULL ? &any_machine : NULL;
    if (command->sender != NULL) {
        apply->sender = *command->sender;
    }
    bool is_accepted = decide_changes(apply, command, &changes, &result_out->refusal);
    if (is_accepted) {
        describe_changes(apply, &changes, result_out);
    }
    changes_begin(apply, &changes);
    apply->principal = NULL;
    apply->applied.time = store_applied(apply->store)->time;
    return is_accepted;
}
