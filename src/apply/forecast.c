/* See apply/forecast.h. The changes of assumed takes stay in the overlays of the group, where every
 * decision looks first (effects.c). Thread: the one that began the view. */
#include "apply/forecast.h"

#include "common/assert.h"
#include "cost.h"
#include "machine/events.h"
#include "orders/orders.h"
#include "resources/resources.h"
#include "state.h"

struct forecast {
    struct apply apply;
    struct arena results;
    uint64_t assumed_cost;
    int64_t kind_capacities[QO_CLUSTER_KINDS_MAX];
};

struct forecast *
forecast_begin(struct store_view *view, int64_t now)
{
    struct forecast *forecast = mem_zalloc(sizeof *forecast);
    struct apply *apply = &forecast->apply;
    const struct applied_point *applied = store_view_applied(view);
    apply->view = view;
    apply->registry = store_registry(store_view_store(view));
    apply->shards = store_shards(store_view_store(view));
    apply->applied.seq = applied->seq;
    apply->applied.level = applied->level;
    apply->applied.epoch = applied->epoch;
    apply->applied.time = now > applied->time ? now : applied->time;
    apply->next_seq = applied->seq + 1;
    apply->light_limit = UINT64_MAX;
    apply->kind_capacities = forecast->kind_capacities;
    apply->results = &forecast->results;
    return forecast;
}

void
forecast_end(struct forecast *forecast)
{
    apply_free_buffers(&forecast->apply);
    arena_free(&forecast->results);
    mem_free(forecast);
}

uint64_t
forecast_cost(const struct forecast *forecast)
{
    return forecast->apply.cost.spent;
}

uint64_t
forecast_assumed_cost(const struct forecast *forecast)
{
    return forecast->assumed_cost;
}

struct free_units
forecast_free_units(struct forecast *forecast, uint16_t kind, struct bytes name)
{
    struct apply *apply = &forecast->apply;
    const struct arena_mark mark = arena_mark(&apply->scratch);
    struct bytes key = resource_key(apply, kind, name), row;
    const struct free_units units = {resource_free_units(apply, key),
                                     overlay_get(&apply->group_resources, key, &row)};
    cost_add(apply, COST_RESOURCE);
    arena_rewind(&apply->scratch, mark);
    return units;
}

int64_t
forecast_stored_units(struct forecast *forecast, uint16_t kind, struct bytes name)
{
    const struct overlay assumed = forecast->apply.group_resources;
    forecast->apply.group_resources = (struct overlay){0};
    int64_t count = forecast_free_units(forecast, kind, name).count;
    forecast->apply.group_resources = assumed;
    return count;
}

static bool
is_assumed(const struct apply *apply, struct bytes id)
{
    struct bytes record;
    return overlay_get(&apply->group_orders, id, &record);
}

/* -- Obstacles --------------------------------------------------------------------------------- */

static bool
checks_time(const struct definition *definition, int32_t event)
{
    return event >= 0 && event != RECORD_NONE &&
           machine_event_checks_time(definition->machine, (uint16_t)event);
}

static void
blame_resource(struct apply *apply, struct bytes resource, struct prediction *prediction)
{
    bool counts;
    const uint8_t *slash = memchr(resource.data, '/', resource.size);
    QO_ASSERT(slash != NULL);
    struct bytes kind = bytes_make(resource.data, (size_t)(slash - resource.data));
    int32_t number = registry_kind(apply->registry, REGISTRY_PUBLISHED, kind, &counts);
    QO_ASSERT(number >= 0);
    prediction->obstacle = OBSTACLE_RESOURCE;
    prediction->resource_kind = (uint16_t)number;
    prediction->name = bytes_make(slash + 1, resource.size - kind.size - 1);
    /* An order that also supplies the resource may accept while no unit is free. */
    const struct resource_record record =
        resource_load(apply, resource_key(apply, prediction->resource_kind, prediction->name));
    prediction->may_lapse |= record.held > record.capacity;
    prediction->shortfall = record.held > record.capacity ? 1 : apply->shortfall;
}

static void
blame_order(const struct apply *apply, struct bytes id, struct prediction *prediction)
{
    prediction->obstacle = OBSTACLE_ORDER;
    prediction->is_assumed = is_assumed(apply, id);
    prediction->name = id;
}

/* Reports whether only a change of the order that has refused an effect can lift the refusal. */
static bool
depends_only_on_target(const struct apply *apply, const struct outcome *outcome)
{
    if (outcome->error == QO_NOT_FOUND) {
        return strcmp(outcome->what, "order") == 0 && apply->orders_read == 0;
    }
    return outcome->error == QO_INVALID_TRANSITION && outcome->of_state != RECORD_NONE &&
           apply->orders_read == 1 && !checks_time(outcome->of, outcome->of_event);
}

static uint64_t
hash_need(uint64_t kind, struct bytes name, struct bytes value)
{
    const uint64_t parts[] = {kind, hash_xxh64(name), hash_xxh64(value)};
    return hash_xxh64(bytes_make(parts, sizeof parts));
}

static uint64_t
need_of_effect(const struct outcome *outcome)
{
    bool is_shared = outcome->error == QO_INVALID_TRANSITION && outcome->of_state != RECORD_NONE &&
                     (outcome->when.data == NULL ||
                      !machine_conditions_read_sent(outcome->of->machine, outcome->of_event));
    return is_shared ? hash_need(RECORD_NONE, outcome->order, outcome->event) : 0;
}

/* The need is the value, because its holder changes with each take. */
static uint64_t
need_of_unique(struct apply *apply, const struct outcome *outcome)
{
    struct attribute held;
    if (!order_load(apply, outcome->held_by, &(struct prepared_operation){0}, &apply->record)) {
        return 0;
    }
    const struct definition *definition = order_definition(apply, &apply->record);
    return indexes_find_value(definition->indexes, apply->record.attributes, outcome->attribute,
                              &held)
               ? hash_need(definition->machine_number, outcome->attribute, held.value)
               : 0;
}

static void
find_obstacle(struct apply *apply, const struct outcome *outcome, struct prediction *prediction)
{
    bool is_of_effect = outcome->order.data != NULL;
    prediction->may_lapse |=
        is_of_effect ? !depends_only_on_target(apply, outcome) : apply->orders_read > 0;
    if (outcome->error == QO_INSUFFICIENT && outcome->field != NULL) {
        prediction->obstacle = OBSTACLE_UNKNOWN; /* `removes` needs capacity, not free units. */
    } else if (outcome->error == QO_INSUFFICIENT || outcome->error == QO_RESOURCE_TAKEN) {
        blame_resource(apply, outcome->resource, prediction);
    } else if (outcome->error == QO_NOT_UNIQUE) {
        blame_order(apply, outcome->held_by, prediction);
        prediction->need = need_of_unique(apply, outcome);
    } else if (is_of_effect) {
        blame_order(apply, outcome->order, prediction);
        prediction->need = need_of_effect(outcome);
    } else {
        prediction->obstacle = OBSTACLE_ITSELF;
    }
}

/* -- Predictions ------------------------------------------------------------------------------- */

static void
list_claims(const struct changes *changes, struct prediction *prediction)
{
    for (const struct change *change = changes->first; change != NULL; change = change->next) {
        prediction->competes |=
            change->is_effect || change->uniques_count > 0 || change->resources_count > 0;
        for (uint32_t i = 0;
             i < change->resources_count && prediction->claims_count < FORECAST_CLAIMS_MAX; i++) {
            struct bytes key = change->resources[i].key;
            prediction->claims[prediction->claims_count++] =
                resource_hash(get_le16(key.data), bytes_make(key.data + 2, key.size - 2));
        }
    }
}

static void
begin_prediction(struct apply *apply, const struct forecast_question *question)
{
    const struct principal *principal = question->principal;
    arena_reset(apply->results);
    buf_clear(&apply->events);
    buf_clear(&apply->undo);
    cost_begin_group(apply);
    apply->first_seq = apply->next_seq;
    apply->owes = false;
    apply->orders_read = 0;
    apply->record = *question->record;
    apply->principal = principal;
    if (principal != NULL) {
        apply->sender = (struct machine_sender){principal->roles, principal->roles_count, false};
    }
}

/* Fills `changes` as take_execute() would. */
static bool
decide_take(struct apply *apply, const struct forecast_question *question, struct changes *changes,
            struct outcome *outcome)
{
    const struct operation operation = {.kind = OPERATION_TRANSITION,
                                        .id = arena_copy(&apply->scratch, question->id),
                                        .event = question->take->event,
                                        .attributes = question->take->attributes};
    struct cause cause = {.actor = question->take->actor, .operations = 1, .limited = true};
    struct change *change = arena_zalloc(&apply->scratch, sizeof *change);
    change->id = operation.id;
    /* The ids of effects point into the attributes, and become keys of the overlay. */
    apply->record.attributes = arena_copy(&apply->scratch, apply->record.attributes);
    if (!decide_operation(apply, &operation, &cause, true, &apply->record, outcome, change)) {
        return false;
    }
    changes_add(apply, changes, change, true);
    return effects_decide(apply, changes, change, &cause, outcome);
}

void
forecast_take(struct forecast *forecast, const struct forecast_question *question,
              struct prediction *prediction_out)
{
    struct apply *apply = &forecast->apply;
    const struct arena_mark mark = arena_mark(&apply->scratch);
    uint64_t cost_before = apply->cost.spent;
    struct changes changes = {.first = NULL};
    struct outcome outcome = {.error = QO_OK};
    *prediction_out = (struct prediction){.obstacle = OBSTACLE_NONE};
    if (is_assumed(apply, question->id)) {
        prediction_out->obstacle = OBSTACLE_ASSUMPTION;
        return;
    }
    begin_prediction(apply, question);
    bool is_accepted = decide_take(apply, question, &changes, &outcome);
    if (is_accepted) {
        list_claims(&changes, prediction_out);
    }
    if (question->assumes && prediction_out->competes) {
        forecast->assumed_cost += apply->cost.spent - cost_before;
        return;
    }
    changes_unstage(apply);
    apply->next_seq = apply->first_seq;
    if (!is_accepted) {
        const struct definition *own = order_definition(apply, question->record);
        prediction_out->may_lapse =
            changes.some_not_done ||
            checks_time(own, machine_event_find(own->machine, question->take->event));
        find_obstacle(apply, &outcome, prediction_out);
        if (changes.some_not_done) { /* One more unit may enable an effect that frees the rest. */
            prediction_out->shortfall = 1;
        }
    }
    arena_rewind(&apply->scratch, mark);
}
