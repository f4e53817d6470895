/* See choices.h. A *way* is an entry of an event for one state (machine/outline.h). Thread: main.
 */
#include "flows/explore/choices.h"

#include <stdlib.h>

#include "flows/explore/tried.h"
#include "machine/outline.h"
#include "machine/owners.h"
#include "tools/json.h"
#include "wire/reader.h"

/* The facts about one definition. */
struct plan {
    const struct definition *definition;
    struct choices *choices;
    struct value_sources *sources; /* By attribute, as is `tried`. */
    struct tried *tried;
    bool *needs_actor; /* By way. */
    /* By attribute: a condition reads both the attribute and `actor`. */
    bool has_actors[QO_DECLARED_ATTRIBUTES_MAX];
    struct buf actor_constants;   /* Of the conditions that read `actor`, as MessagePack. */
    struct machine_sender sender; /* A client with every role that the definition names. */
};

struct choices {
    const struct samples *samples;
    struct plan *plans; /* By the number of the definition, as is `weights`. */
    struct probe_weights *weights;
    uint32_t plans_count;
    struct arena arena, tried_arena; /* choices_each() rewinds the first. */
    struct buf attributes;
};

/* -- Definitions ----------------------------------------------------------------------------- */

static const struct value_condition *
prepend_code(const struct value_condition *list, struct bytes code, struct arena *arena)
{
    struct value_condition *added = arena_alloc(arena, sizeof *added);
    *added = (struct value_condition){list, code};
    return added;
}

static void
plan_condition(void *context, struct bytes code)
{
    struct plan *plan = context;
    struct choices *choices = plan->choices;
    const struct probe_terms terms = probe_terms(code, NULL);
    probe_weigh_code(code, &choices->weights[plan->definition->number]);
    if (terms.has_actor) {
        (void)probe_terms(code, &plan->actor_constants);
    }
    for (uint16_t i = 0; i < machine_attribute_count(plan->definition->machine); i++) {
        values_add_condition(&plan->sources[i], code, choices->samples, &choices->arena);
        plan->has_actors[i] = plan->has_actors[i] || (terms.has_actor && terms.reads[i]);
        if (terms.reads[i]) {
            plan->sources[i].conditions =
                prepend_code(plan->sources[i].conditions, code, &choices->arena);
        }
    }
}

/* `left - amount` changes its sign where `amount` passes `left`. */
static void
plan_formula(void *context, const struct probe_assignment *assignment)
{
    struct plan *plan = context;
    const struct probe_terms terms = probe_terms(assignment->code, NULL);
    for (uint16_t i = 0; i < machine_attribute_count(plan->definition->machine); i++) {
        if (terms.reads[i] && terms.has_threshold) {
            values_add_formula(&plan->sources[i], assignment->code, plan->choices->samples,
                               &plan->choices->arena);
        }
    }
}

static struct machine_sender
sender_with_all_roles(const struct machine *machine, struct arena *arena)
{
    uint32_t count = 0;
    for (uint32_t way = 0; way < machine_ways_count(machine); way++) {
        count += machine_way_roles(machine, way).count;
    }
    struct bytes *roles = arena_alloc(arena, count * sizeof *roles), *next = roles;
    for (uint32_t way = 0; way < machine_ways_count(machine); way++) {
        const struct machine_roles given = machine_way_roles(machine, way);
        for (uint32_t i = 0; i < given.count; i++) {
            *next++ = given.list[i];
        }
    }
    qsort(roles, count, sizeof *roles, bytes_compare_items);
    return (struct machine_sender){roles, count, .is_owner = false};
}

/* Examines the ways of one event out of one state, which begin at `first`. They are examined
 * together, because the conditions of each decide whether the next applies. Returns their end. */
static uint32_t
plan_event(struct plan *plan, uint32_t first, bool effects_read_actor)
{
    const struct machine *machine = plan->definition->machine;
    const struct machine_way head = machine_way(machine, first);
    bool reads_actor = false, has_effects = false;
    uint32_t end = first;
    while (end < machine_ways_count(machine) && machine_way(machine, end).from == head.from &&
           machine_way(machine, end).event == head.event) {
        const struct probe_way way = probe_way(machine, end++);
        plan_condition(plan, way.when);
        reads_actor = reads_actor || way.reads_actor;
        has_effects = has_effects || way.has_effects;
    }
    for (uint32_t way = first; way < end; way++) {
        plan->needs_actor[way] = reads_actor || (has_effects && effects_read_actor);
    }
    return end;
}

static void
plan_definition(struct plan *plan, bool effects_read_actor)
{
    const struct machine *machine = plan->definition->machine;
    struct arena *arena = &plan->choices->arena;
    plan->sources = arena_alloc(arena, machine_attribute_count(machine) * sizeof *plan->sources);
    plan->needs_actor = arena_alloc(arena, machine_ways_count(machine) * sizeof(bool));
    plan->tried = arena_zalloc(arena, machine_attribute_count(machine) * sizeof *plan->tried);
    plan->sender = sender_with_all_roles(machine, arena);
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        plan->sources[i] = values_find_sources(machine, i, plan->choices->samples, arena);
    }
    for (uint32_t way = 0; way < machine_ways_count(machine);) {
        way = plan_event(plan, way, effects_read_actor);
    }
    probe_each_assignment(machine, plan_formula, plan);
}

/* -- Values that reach a limit through `set` and `with` -------------------------------------- */

/* An attribute from which the root of a trace is computed, or the root itself. */
struct origin {
    struct origin *next;
    const struct plan *plan;
    uint16_t attribute;
    bool is_remote; /* An effect takes the value to the root's order. */
    /* The formulas of this definition under `with` that the root's conditions compare it with. */
    const struct value_condition *rivals;
};

/* A breadth-first search for the origins of one attribute. */
struct trace {
    struct origin root;
    /* The conditions that read the root. Only values from effects meet those of `create`. */
    const struct value_condition *local_conditions, *remote_conditions;
    const struct origin *current;
    struct plan *writer; /* The definition whose assignments are being examined. */
};

/* A search for the other items of `with` that reach a condition together with `assignment`. */
struct rival_search {
    const struct trace *trace;
    const struct probe_assignment *assignment;
    const struct value_condition *found;
};

static void
add_rival(void *context, const struct probe_assignment *other)
{
    struct rival_search *search = context;
    const struct origin *root = &search->trace->root;
    int32_t attribute = machine_attribute_find(root->plan->definition->machine, other->target);
    if (attribute < 0 || attribute == root->attribute ||
        !bytes_equal(other->event, search->assignment->event) ||
        !bytes_equal(other->machine, search->assignment->machine)) {
        return;
    }
    for (const struct value_condition *one = search->trace->remote_conditions; one != NULL;
         one = one->next) {
        if (probe_terms(one->code, NULL).reads[attribute]) {
            search->found = prepend_code(search->found, other->code, &root->plan->choices->arena);
            return;
        }
    }
}

/* In `amount > limit`, the same effect may bring `limit`, so no order has that value yet. */
static const struct value_condition *
find_rivals(const struct trace *trace, const struct probe_assignment *assignment)
{
    struct rival_search search = {trace, assignment, NULL};
    if (trace->current == &trace->root) {
        probe_each_assignment(trace->writer->definition->machine, add_rival, &search);
    }
    return search.found;
}

/* Returns false if the origin is known already. */
static bool
add_origin(struct trace *trace, uint16_t attribute, bool is_remote,
           const struct value_condition *rivals)
{
    struct origin *last = NULL;
    for (struct origin *one = &trace->root; one != NULL; one = one->next) {
        if (one->plan == trace->writer && one->attribute == attribute &&
            one->is_remote == is_remote) {
            return false;
        }
        last = one;
    }
    last->next = arena_alloc(&trace->writer->choices->arena, sizeof *last);
    *last->next = (struct origin){NULL, trace->writer, attribute, is_remote, rivals};
    return true;
}

static void
trace_assignment(void *context, const struct probe_assignment *assignment)
{
    struct trace *trace = context;
    struct choices *choices = trace->writer->choices;
    const struct origin *target = trace->current;
    const struct machine *machine = target->plan->definition->machine;
    bool is_effect = assignment->event.data != NULL || assignment->machine.data != NULL;
    bool reaches = assignment->event.data != NULL
                       ? machine_event_find(machine, assignment->event) >= 0
                   : is_effect ? bytes_equal(assignment->machine, machine_name(machine))
                               : trace->writer == target->plan;
    if (!reaches ||
        !bytes_equal(assignment->target, machine_attribute_name(machine, target->attribute))) {
        return;
    }
    const struct probe_terms terms = probe_terms(assignment->code, NULL);
    const struct origin *root = &trace->root;
    bool is_remote = is_effect || target->is_remote;
    const struct value_target reached = {
        root->plan->definition->machine, root->attribute, is_remote,
        is_remote ? trace->remote_conditions : trace->local_conditions};
    const struct value_condition *rivals =
        is_effect ? find_rivals(trace, assignment) : target->rivals;
    for (uint16_t i = 0; i < machine_attribute_count(trace->writer->definition->machine); i++) {
        struct value_sources *sources = &trace->writer->sources[i];
        if (!terms.reads[i]) {
            continue;
        }
        if (add_origin(trace, i, is_remote, rivals)) {
            values_add_target(sources, &reached, choices->samples, &choices->arena);
        }
        for (const struct value_condition *one = rivals; one != NULL; one = one->next) {
            values_add_formula(sources, one->code, choices->samples, &choices->arena);
        }
    }
}

static void
trace_attribute(const struct plan *plan, uint16_t attribute)
{
    struct choices *choices = plan->choices;
    const struct machine *machine = plan->definition->machine;
    struct trace trace = {.root = {.plan = plan, .attribute = attribute},
                          .local_conditions = plan->sources[attribute].conditions,
                          .remote_conditions = plan->sources[attribute].conditions};
    for (uint32_t i = 0; i < machine_creations_count(machine); i++) {
        struct bytes when = probe_creation_when(machine, i);
        if (probe_terms(when, NULL).reads[attribute]) {
            trace.remote_conditions = prepend_code(trace.remote_conditions, when, &choices->arena);
        }
    }
    for (trace.current = &trace.root; trace.current != NULL; trace.current = trace.current->next) {
        for (uint32_t i = 0; i < choices->plans_count; i++) {
            trace.writer = &choices->plans[i];
            if (trace.writer->definition != NULL) {
                probe_each_assignment(trace.writer->definition->machine, trace_assignment, &trace);
            }
        }
    }
}

/* -- All definitions ------------------------------------------------------------------------- */

struct choices *
choices_open(struct rehearsal *rehearsal, const struct situation *start,
             const struct samples *samples, struct never_rules *rules)
{
    const struct registry *registry = store_registry(rehearsal_store(rehearsal));
    uint32_t count = registry_count(registry, REGISTRY_STATE);
    struct choices *choices = mem_zalloc(sizeof *choices);
    choices->samples = samples;
    choices->plans_count = count;
    choices->plans = arena_zalloc(&choices->arena, count * sizeof *choices->plans);
    choices->weights = arena_zalloc(&choices->arena, count * sizeof *choices->weights);
    bool reads_actor = false;
    for (uint32_t i = 0; i < count; i++) {
        const struct definition *definition = registry_get(registry, REGISTRY_STATE, i);
        /* Effects create orders of the latest version, but the flow can pin an earlier one. */
        bool is_used =
            rehearsal_machine(rehearsal, machine_name(definition->machine)) == definition;
        for (uint32_t n = 0; n < start->orders_count; n++) {
            is_used |= start->orders[n]->definition == definition;
        }
        if (is_used) {
            choices->plans[i] = (struct plan){.definition = definition, .choices = choices};
            reads_actor = reads_actor || probe_reads_actor(definition->machine);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        struct plan *plan = &choices->plans[i];
        if (plan->definition != NULL) {
            plan_definition(plan, reads_actor);
            never_each_code(rules, start, plan->definition, plan_condition, plan);
            probe_weigh_machine(plan->definition->machine, &choices->weights[i]);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        for (uint16_t n = 0; n < QO_DECLARED_ATTRIBUTES_MAX; n++) {
            if (choices->plans[i].definition != NULL && choices->weights[i].of[n] == PROBE_VALUE) {
                trace_attribute(&choices->plans[i], n);
            }
        }
    }
    return choices;
}

void
choices_close(struct choices *choices)
{
    for (uint32_t i = 0; i < choices->plans_count; i++) {
        buf_free(&choices->plans[i].actor_constants);
    }
    arena_free(&choices->arena);
    arena_free(&choices->tried_arena);
    buf_free(&choices->attributes);
    mem_free(choices);
}

const struct probe_weights *
choices_weights(const struct choices *choices)
{
    return choices->weights;
}

bool
choices_ignore_sums(struct choices *choices)
{
    bool has_sums = false;
    for (uint32_t i = 0; i < choices->plans_count; i++) {
        const struct definition *definition = choices->plans[i].definition;
        if (definition != NULL && probe_ignore_sums(definition->machine, &choices->weights[i])) {
            has_sums = true;
        }
    }
    return has_sums;
}

json_t *
choices_tried(const struct choices *choices)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < choices->plans_count; i++) {
        const struct plan *plan = &choices->plans[i];
        for (uint16_t n = 0;
             plan->definition != NULL && n < machine_attribute_count(plan->definition->machine);
             n++) {
            if (plan->tried[n].count > 0) {
                json_add(list, tried_json(&plan->tried[n], plan->definition->machine, n));
            }
        }
    }
    return list;
}

/* -- Commands -------------------------------------------------------------------------------- */

/* The choices for one attribute. They are numbered: omitted (only if `is_optional`), each value,
 * nil (only if `is_optional`). */
struct dial {
    struct bytes name;
    struct values values;
    bool is_optional;
    uint32_t at;
};

struct dials {
    struct dial of[QO_DECLARED_ATTRIBUTES_MAX];
    uint32_t count;
};

static void
set_dials(struct dials *dials, struct choices *choices, const struct situation *situation,
          const struct situation_order *order, uint32_t way)
{
    const struct machine *machine = order->definition->machine;
    const uint16_t number = order->definition->number;
    dials->count = 0;
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        enum probe_weight weight = choices->weights[number].of[i];
        bool is_optional = machine_way_accepts(machine, way, i) && weight != PROBE_NOTHING;
        if (!is_optional && !machine_way_requires(machine, way, i)) {
            continue;
        }
        struct values values =
            values_for_order(&choices->plans[number].sources[i], situation, order, &choices->arena);
        values.count = weight == PROBE_VALUE ? values.count : 1;
        tried_add(&choices->plans[number].tried[i], &values, machine_attribute_type(machine, i),
                  situation->now, &choices->tried_arena);
        dials->of[dials->count++] =
            (struct dial){machine_attribute_name(machine, i), values, is_optional, 0};
    }
}

/* Moves to the next combination. Returns false after the last one. */
static bool
turn_dials(struct dials *dials)
{
    for (uint32_t i = 0; i < dials->count; i++) {
        struct dial *dial = &dials->of[i];
        dial->at = (dial->at + 1) % (dial->values.count + (dial->is_optional ? 2 : 0));
        if (dial->at != 0) {
            return true;
        }
    }
    return false;
}

static struct bytes
read_dials(const struct dials *dials, struct buf *out)
{
    static const uint8_t nil[] = {0xc0};
    buf_clear(out);
    struct attributes_builder builder = attributes_build(out);
    for (uint32_t i = 0; i < dials->count; i++) {
        const struct dial *dial = &dials->of[i];
        if (dial->is_optional && dial->at == dial->values.count + 1) {
            attributes_append(&builder, dial->name, VALUE_NIL, bytes_make(nil, sizeof nil));
        } else if (!dial->is_optional || dial->at > 0) {
            const struct attribute *value = &dial->values.list[dial->at - dial->is_optional];
            attributes_append(&builder, dial->name, value->type, value->value);
        }
    }
    return attributes_built(&builder);
}

/* Adds the name, if a client could send it as its actor. */
static void
add_actor(json_t *actors, struct bytes name)
{
    if (name.size > 0 && name.size <= QO_ACTOR_MAX && wire_is_text(name) &&
        !bytes_equal(name, bytes_text("timer"))) {
        json_t *actor = json_bytes(name);
        samples_add_once(actors, actor);
        json_decref(actor);
    }
}

/* Adds the order's present owners in these roles. A trial refuses these roles to other actors. */
static void
add_owners(json_t *actors, const struct situation_order *order, struct machine_roles roles)
{
    const struct machine *machine = order->definition->machine;
    const struct owned_order owned = {order->id, order->attributes};
    uint32_t bits = owners_roles(machine, &(struct machine_sender){roles.list, roles.count, false});
    for (uint32_t role = 0; role < MACHINE_OWNERS_MAX; role++) {
        if ((bits >> role & 1) != 0) {
            add_actor(actors, owners_actor(machine, role, owned));
        }
    }
}

/* Adds the strings in MessagePack. */
static void
add_actors(json_t *actors, struct bytes encoded)
{
    struct wire_reader reader = wire_reader_of(encoded);
    struct wire_token token;
    while (!wire_reader_done(&reader) && wire_next(&reader, &token)) {
        if (token.kind == WIRE_STR) {
            add_actor(actors, token.bytes);
        }
    }
}

/* Returns a new list of the actors of the flows, and of the constants and the order's values that a
 * condition may compare with `actor`. */
static json_t *
list_actors(const struct plan *plan, const struct situation_order *order)
{
    const struct machine *machine = order->definition->machine;
    json_t *actors = json_copy(plan->choices->samples->actors);
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct attribute held;
        if (plan->has_actors[i] &&
            attributes_find(order->attributes, machine_attribute_name(machine, i), &held)) {
            add_actors(actors, held.value);
            add_actor(actors, bytes_text("actor-1")); /* For `actor != asked_by`. */
        }
    }
    if (plan->actor_constants.size > 0) {
        add_actors(actors, buf_bytes(&plan->actor_constants));
    }
    return actors;
}

enum listing { LISTED_ALL, LISTED_SOME, LISTING_STOPPED };

static enum listing
list_way(struct choices *choices, const struct situation *situation,
         const struct situation_order *order, uint32_t way, json_t *actors, choices_fn *each,
         void *context)
{
    const struct machine *machine = order->definition->machine;
    const struct plan *plan = &choices->plans[order->definition->number];
    struct trial_command command = {
        .id = order->id,
        .event = machine_event_name(machine, machine_way(machine, way).event),
        .sender = &plan->sender};
    struct dials dials;
    uint32_t count = 0;
    set_dials(&dials, choices, situation, order, way);
    do {
        command.attributes = read_dials(&dials, &choices->attributes);
        for (size_t i = 0; i <= json_array_size(actors); i++) {
            command.actor =
                i == 0 ? BYTES_NONE : bytes_text(json_string_value(json_array_get(actors, i - 1)));
            if (count++ == CHOICES_OF_ENTRY_MAX) {
                return LISTED_SOME;
            }
            if (!each(context, &command)) {
                return LISTING_STOPPED;
            }
        }
    } while (turn_dials(&dials));
    return LISTED_ALL;
}

bool
choices_each(struct choices *choices, const struct situation *situation,
             const struct situation_order *order, choices_fn *each, void *context)
{
    const struct machine *machine = order->definition->machine;
    const struct plan *plan = &choices->plans[order->definition->number];
    const struct arena_mark mark = arena_mark(&choices->arena);
    enum listing listing = LISTED_ALL;
    bool is_whole = true;
    for (uint32_t way = 0; way < machine_ways_count(machine) && listing != LISTING_STOPPED; way++) {
        const struct machine_roles roles = machine_way_roles(machine, way);
        if (machine_way(machine, way).from == order->state && (!roles.given || roles.count > 0)) {
            json_t *actors = plan->needs_actor[way] ? list_actors(plan, order) : json_array();
            add_owners(actors, order, roles);
            listing = list_way(choices, situation, order, way, actors, each, context);
            json_decref(actors);
            is_whole = is_whole && listing == LISTED_ALL;
        }
    }
    arena_rewind(&choices->arena, mark);
    return is_whole;
}
