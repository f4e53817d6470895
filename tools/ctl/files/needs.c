/* See needs.h. Thread: main. */
#include "files/needs.h"

struct walk {
    struct mirror *mirror;
    struct arena *arena;
    struct reached_order *orders;
    /* How many more effects of the current operation may be followed. An effect is a creation or
     * event that an operation causes for another order. The limit ends a cycle of effects. */
    uint32_t effects_left;
};

static struct reached_order *
add_order(struct walk *walk, struct reached_order order)
{
    order.next = walk->orders;
    walk->orders = arena_alloc(walk->arena, sizeof order);
    *walk->orders = order;
    return walk->orders;
}

/* Returns NULL if the order does not exist, or if the mirror (the local copy of the cluster's data,
 * mirror.h) does not have it yet. In both cases, asks the mirror to fetch the order. */
static struct reached_order *
find_order(struct walk *walk, struct bytes id)
{
    struct order_record record;
    const struct definition *definition = NULL;
    for (struct reached_order *order = walk->orders; order != NULL; order = order->next) {
        if (bytes_equal(order->id, id)) {
            return order;
        }
    }
    if (id.size < 1 || id.size > QO_ID_MAX ||
        !rehearsal_order(walk->mirror->rehearsal, id, &record, &definition)) {
        mirror_want_order(walk->mirror, id);
        return NULL;
    }
    return add_order(
        walk, (struct reached_order){.id = id,
                                     .machine = definition->machine,
                                     .state = record.state,
                                     .version = record.version,
                                     .attributes = arena_copy(walk->arena, record.attributes)});
}

/* Runs the operation through the order's machine. Returns false if the machine refuses it. */
static bool
decide_step(struct walk *walk, const struct reached_order *order, const struct operation *operation,
            struct machine_step *step_out)
{
    const struct machine *machine = order->machine;
    struct machine_refusal refusal;
    struct buf out = {0};
    struct machine_command command = {.state = order->state,
                                      .held = order->attributes,
                                      .brought = operation->attributes,
                                      .id = order->id,
                                      .actor = operation->actor,
                                      .now = rehearsal_now(walk->mirror->rehearsal),
                                      .version = order->version + 1,
                                      .arena = walk->arena};
    bool is_accepted = false;
    (void)machine_read_empty(machine, walk->arena, &command.brought);
    if (operation->kind == OPERATION_TRANSITION) {
        int32_t event = machine_event_find(machine, operation->event);
        command.event = (uint16_t)event;
        is_accepted = event >= 0 && machine_accepts(machine, order->state, command.event) &&
                      machine_transition(machine, &command, &out, step_out, &refusal) == QO_OK;
    } else if (operation->state.data != NULL) {
        int32_t state = machine_state_find(machine, operation->state);
        command.state = (uint16_t)state;
        is_accepted =
            state >= 0 && machine_amend(machine, machine, &command, step_out, &refusal) == QO_OK;
    } else {
        is_accepted = machine_create(machine, &command, &out, step_out, &refusal) == QO_OK;
    }
    if (is_accepted && step_out->held.size > 0) {
        step_out->held = arena_copy(walk->arena, step_out->held); /* It may point into `out`. */
    }
    buf_free(&out);
    return is_accepted;
}

/* Simulates one operation without its effects. Returns false if its order or machine is missing, if
 * it creates an order that exists, or if the machine refuses it. Asks the mirror only for the
 * resources that the order needs after the operation, because the mirror has fetched the order's
 * earlier resources together with the order. */
static bool
walk_operation(struct walk *walk, const struct operation *operation, struct machine_step *step_out)
{
    struct mirror *mirror = walk->mirror;
    struct reached_order created = {.id = operation->id};
    struct reached_order *order = find_order(walk, operation->id);
    if (operation->kind == OPERATION_CREATE) {
        created.machine = mirror_machine(mirror, operation->machine, operation->machine_version);
        order = order == NULL && created.machine != NULL ? &created : NULL;
    }
    if (order == NULL || !decide_step(walk, order, operation, step_out)) {
        return false;
    }
    const struct machine *machine = order->machine;
    order = order == &created ? add_order(walk, created) : order;
    order->state = step_out->to;
    order->attributes = step_out->held;
    order->version++;
    if (!machine_state_final(machine, order->state)) {
        mirror_want_uniques(mirror, machine, order->attributes);
    }
    mirror_want_resources(mirror, machine,
                          machine_holds(machine, order->state, order->attributes, walk->arena));
    mirror_want_resources(mirror, machine, machine_supplies(machine, step_out, walk->arena));
    return true;
}

static void
walk_effects(struct walk *walk, const struct machine_step *step, struct bytes actor)
{
    for (uint32_t i = 0; i < step->effects_count && walk->effects_left > 0; i++) {
        const struct machine_effect *effect = &step->effects[i];
        const struct operation operation = {
            .kind = effect->machine.data != NULL ? OPERATION_CREATE : OPERATION_TRANSITION,
            .id = effect->order,
            .machine = effect->machine,
            .event = effect->event,
            .actor = actor,
            .attributes = effect->attributes};
        struct machine_step next;
        if (!effect->fails && walk_operation(walk, &operation, &next)) {
            walk->effects_left--;
            walk_effects(walk, &next, actor);
        }
    }
}

const struct reached_order *
needs_find(struct mirror *mirror, const struct command *command, struct arena *arena)
{
    struct walk walk = {.mirror = mirror, .arena = arena};
    struct machine_step *steps = arena_alloc(arena, command->operations_count * sizeof *steps);
    /* Like a cluster, this runs all operations first and then their effects. */
    for (uint32_t i = 0; i < command->operations_count; i++) {
        if (!walk_operation(&walk, &command->operations[i], &steps[i])) {
            return walk.orders;
        }
    }
    for (uint32_t i = 0; i < command->operations_count; i++) {
        walk.effects_left = QO_EFFECTS_OF_OPERATION_MAX;
        walk_effects(&walk, &steps[i], command->operations[i].actor);
    }
    return walk.orders;
}
