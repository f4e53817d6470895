/* See plan.h. Thread: main. */
#include "files/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/attributes.h"
#include "common/clock.h"
#include "files/search.h"
#include "machine/outline.h"
#include "tables/bounds.h"
#include "tables/sizes.h"
#include "tools/json.h"
#include "tools/results.h"

/* The search for a plan builds a tree. Each node (struct node) is a state together with a path of
 * events that leads into it. An event *brings* an attribute if its request contains the attribute.
 * There can be more nodes than states, because paths to a state can differ in the attributes that
 * they require. NODES_MAX is an estimate: even a machine of 256 states hardly ever needs this many
 * nodes. */
enum { NODES_MAX = 4096, NO_NODE = -1 };

/* The result of an earlier search. It can be used again for orders with the same state and the same
 * set of attributes (find_kept_plan()). */
struct kept_plan {
    uint16_t state;
    struct attribute_set known;
    struct plan *plan; /* NULL if no path leads into the state. */
    char *why;         /* The reason if `plan` is NULL. */
};

/* A state and a path into it. */
struct node {
    uint16_t state;
    int32_t event, parent;        /* The last step; the creation has the parent NO_NODE. */
    uint32_t depth;               /* The number of events on the path. */
    struct attribute_set late;    /* Immutable attributes that events of the path bring. */
    struct attribute_set brings;  /* Attributes that the last event brings. */
    struct attribute_set missing; /* Attributes that the path needs and the order does not have. */
};

/* -- Searching ------------------------------------------------------------------------------- */

/* Returns whether a path may use the attribute. If the order does not have the attribute, adds it
 * to `missing`, and the path may use it only if `search->may_miss` is set. */
static bool
may_use(const struct search *search, uint32_t attribute, struct attribute_set *missing)
{
    if (!attribute_set_has(&search->known, attribute)) {
        attribute_set_add(missing, attribute);
        return search->may_miss;
    }
    return true;
}

/* Returns whether an event can follow a node, and fills `next` with the resulting node. If the next
 * state must have an attribute (`has` in the definition), this function assumes that the creation
 * brings it. check_path() later checks the whole path. */
static bool
try_event(struct search *search, int32_t from, int32_t event, struct node *next)
{
    const struct node *node = &search->nodes[from];
    struct attribute_set held = attributes_union(&search->known, &node->missing);
    struct machine_step step;
    struct machine_refusal refusal;
    *next = (struct node){.event = event,
                          .parent = from,
                          .depth = node->depth + 1,
                          .late = node->late,
                          .missing = node->missing};
    for (uint16_t i = 0; i < machine_attribute_count(search->machine); i++) {
        if (machine_attribute_immutable(search->machine, i) &&
            !machine_attribute_required(search->machine, i) && !attribute_set_has(&node->late, i)) {
            held.bits[i / 64] &= ~(UINT64_C(1) << i % 64);
        }
    }
    held = attributes_union(&held, &search->set);
    while (search_decide(search, node->state, event, &held, &next->brings, &step, &refusal) !=
           QO_OK) {
        int32_t attribute = refusal.error == QO_INVALID_ATTRIBUTE
                                ? machine_attribute_find(search->machine, refusal.attribute)
                                : -1;
        bool is_required = refusal.why == MACHINE_MISSING;
        if (attribute < 0 || (!is_required && refusal.why != MACHINE_HAS)) {
            return false;
        }
        struct attribute_set *set = is_required ? &next->brings : &held;
        if (!may_use(search, (uint32_t)attribute, &next->missing) ||
            attribute_set_has(set, (uint32_t)attribute)) {
            return false;
        }
        attribute_set_add(set, (uint32_t)attribute);
        if (is_required && machine_attribute_immutable(search->machine, (uint16_t)attribute)) {
            attribute_set_add(&next->late, (uint32_t)attribute);
        }
    }
    next->state = step.to;
    return !step.stays;
}

/* Returns whether the path to this node is unnecessary: an earlier path leads into the same state,
 * its events bring the same immutable attributes, and each missing attribute that it needs is also
 * needed by the new path. */
static bool
is_redundant(const struct search *search, const struct node *node)
{
    for (uint32_t i = 0; i < search->count; i++) {
        const struct node *other = &search->nodes[i];
        struct attribute_set more = attributes_without(&other->missing, &node->missing);
        if (other->state == node->state && sets_are_equal(&other->late, &node->late) &&
            count_set(&more) == 0) {
            return true;
        }
    }
    return false;
}

/* Runs every step of a plan through the machine. Returns whether the plan leads into the state
 * `wanted`, and each attribute in `all` then has the same value as in the imported order. An
 * attribute has this value if a step has brought it, or if a rule of the machine has set an equal
 * value. */
static bool
walk_plan(struct search *search, const struct plan *plan, uint16_t wanted,
          const struct attribute_set *all, struct machine_refusal *refusal)
{
    struct machine_step step = {.to = 0};
    struct attribute_set held = {{0}};
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct plan_step *next = &plan->steps[i];
        if (search_walk(search, next, &held, &step, refusal) != QO_OK) {
            return false;
        }
        if (i == 0) {
            search_put_set(search, &step, &next->brings);
        }
    }
    search_add_equal(search, buf_bytes(&search->walked), &held);
    return step.to == wanted && sets_are_equal(&held, all);
}

/* Makes a plan from the path that ends at the node `last`, and checks the whole plan. The creation
 * brings all attributes that it accepts, except immutable ones that an event brings. */
static bool
check_path(struct search *search, int32_t last, struct plan *plan, struct machine_refusal *refusal)
{
    struct attribute_set all = attributes_union(&search->known, &search->nodes[last].missing);
    plan->count = 0;
    for (int32_t at = last; at != NO_NODE; at = search->nodes[at].parent) {
        plan->count++;
    }
    if (plan->count > PLAN_STEPS_MAX) {
        return false;
    }
    uint32_t place = plan->count;
    for (int32_t at = last; at != NO_NODE; at = search->nodes[at].parent) {
        plan->steps[--place] = (struct plan_step){.event = search->nodes[at].event,
                                                  .brings = search->nodes[at].brings};
    }
    QO_ASSERT(place == 0 && plan->steps[0].event == PLAN_CREATION);
    plan->steps[0].brings = attributes_without(&all, &search->nodes[last].late);
    plan->steps[0].brings = attributes_without(&plan->steps[0].brings, &search->unaccepted);
    return walk_plan(search, plan, search->nodes[last].state, &all, refusal);
}

/* Makes the first node. Returns false if the order cannot be created. */
static bool
start_search(struct search *search, struct machine_refusal *refusal)
{
    struct machine_step step;
    struct node first = {
        .state = machine_initial(search->machine), .event = PLAN_CREATION, .parent = NO_NODE};
    struct attribute_set brings = search->known;
    enum qo_error error = search_create(search, &brings, &step, refusal);
    while (error != QO_OK && search->may_miss &&
           (refusal->why == MACHINE_MISSING || refusal->why == MACHINE_HAS)) {
        int32_t attribute = machine_attribute_find(search->machine, refusal->attribute);
        QO_ASSERT(attribute >= 0);
        if (attribute_set_has(&brings, (uint32_t)attribute) ||
            attribute_set_has(&search->unaccepted, (uint32_t)attribute)) {
            break; /* The creation does not accept the attribute, or one of its rules removes it. */
        }
        attribute_set_add(&first.missing, (uint32_t)attribute);
        attribute_set_add(&brings, (uint32_t)attribute);
        error = search_create(search, &brings, &step, refusal);
    }
    search->count = 0;
    if (error != QO_OK && refusal->why != MACHINE_HAS) {
        return false;
    }
    if (error == QO_OK) {
        first.state = step.to; /* A rule may choose another state than `initial`. */
        search_put_set(search, &step, &brings);
    }
    search->nodes[0] = first;
    search->count = 1;
    return true;
}

/* Adds the nodes that a single event can reach from the node `at`. */
static void
add_next_nodes(struct search *search, uint32_t at)
{
    uint16_t events[QO_EVENTS_MAX];
    uint32_t events_count = machine_allowed(search->machine, search->nodes[at].state, events);
    for (uint32_t i = 0; i < events_count; i++) {
        struct node next;
        if (search->count < NODES_MAX && try_event(search, (int32_t)at, events[i], &next) &&
            !is_redundant(search, &next)) {
            search->nodes[search->count++] = next;
        }
    }
}

/* Sets the alternatives in the plan of the path that ends at the node `last`. */
static void
find_alternatives(struct search *search, uint32_t last, struct plan *plan)
{
    for (const struct node *node = &search->nodes[last]; node->parent != NO_NODE;
         node = &search->nodes[node->parent]) {
        struct plan_step *step = &plan->steps[node->depth];
        uint16_t events[QO_EVENTS_MAX];
        uint32_t count =
            machine_allowed(search->machine, search->nodes[node->parent].state, events);
        for (uint32_t i = 0; i < count && !step->has_alternative; i++) {
            struct node other;
            step->alternative = events[i];
            step->has_alternative = events[i] != node->event &&
                                    try_event(search, node->parent, events[i], &other) &&
                                    other.state == node->state;
        }
    }
}

/* Searches breadth first, so the first path found is a shortest one. */
static bool
find_path(struct search *search, uint16_t wanted, struct plan *plan,
          struct machine_refusal *refusal)
{
    if (!start_search(search, refusal)) {
        return false;
    }
    for (uint32_t at = 0; at < search->count; at++) {
        if (search->nodes[at].state == wanted && check_path(search, (int32_t)at, plan, refusal)) {
            find_alternatives(search, at, plan);
            return true;
        }
        add_next_nodes(search, at);
    }
    return false;
}

/* Finds a path that the order could take if it also had the attributes `*missing_out`. Among the
 * shortest such paths, chooses one with the fewest missing attributes. */
static bool
find_path_with_missing(struct search *search, uint16_t wanted, struct plan *plan,
                       struct attribute_set *missing_out, struct machine_refusal *refusal)
{
    const struct node *best = NULL;
    search_put_missing(search);
    if (!start_search(search, refusal)) {
        return false;
    }
    for (uint32_t at = 0; at < search->count; at++) {
        const struct node *node = &search->nodes[at];
        if (best != NULL && node->depth > best->depth) {
            break;
        }
        if (node->state == wanted &&
            (best == NULL || count_set(&node->missing) < count_set(&best->missing)) &&
            check_path(search, (int32_t)at, plan, refusal)) {
            best = node;
        }
        add_next_nodes(search, at);
    }
    if (best == NULL) {
        return false;
    }
    *missing_out = best->missing;
    return check_path(search, (int32_t)(best - search->nodes), plan, refusal);
}

/* -- Explaining ------------------------------------------------------------------------------ */

/* Appends "`a`, `b` and `c` are missing". */
static void
put_missing(const struct search *search, const struct attribute_set *missing, struct buf *out)
{
    uint32_t count = count_set(missing);
    uint32_t done = 0;
    for (uint16_t i = 0; i < machine_attribute_count(search->machine); i++) {
        if (attribute_set_has(missing, i)) {
            const char *separator = done == 0 ? "" : done + 1 == count ? " and " : ", ";
            buf_format(out, "%s`%.*s`", separator,
                       BYTES_FORMAT(machine_attribute_name(search->machine, i)));
            done++;
        }
    }
    buf_format(out, count == 1 ? " is missing" : " are missing");
}

/* Appends "; it is needed to reach SENT (pay, send)", with the events of the path. */
static void
put_path(const struct search *search, uint16_t wanted, const struct plan *plan, bool is_one,
         struct buf *out)
{
    buf_format(out, "; %s needed to reach %.*s (", is_one ? "it is" : "they are",
               BYTES_FORMAT(machine_state_name(search->machine, wanted)));
    for (uint32_t i = 1; i < plan->count; i++) {
        buf_format(
            out, "%s%.*s", i > 1 ? ", " : "",
            BYTES_FORMAT(machine_event_name(search->machine, (uint16_t)plan->steps[i].event)));
    }
    buf_format(out, ")");
}

/* Returns whether every order must have these attributes, in any state. */
static bool
are_required(const struct search *search, const struct attribute_set *attributes)
{
    for (uint16_t i = 0; i < machine_attribute_count(search->machine); i++) {
        if (attribute_set_has(attributes, i) && !machine_attribute_required(search->machine, i)) {
            return false;
        }
    }
    return true;
}

/* Returns whether every creation needs at least one of these attributes, whatever the order's
 * values are. */
static bool
has_required_at_creation(const struct search *search, const struct attribute_set *attributes)
{
    for (uint16_t i = 0; i < machine_attribute_count(search->machine); i++) {
        if (attribute_set_has(attributes, i) && machine_creation_requires(search->machine, i)) {
            return true;
        }
    }
    return false;
}

/* If the machine has refused the value of an attribute because it is not in the enum or is out of
 * bounds, appends an explanation. Appends nothing after any other refusal. */
static void
put_refused_value(const struct search *search, const struct machine_refusal *refusal,
                  struct buf *out)
{
    int32_t attribute = refusal->error == QO_INVALID_ATTRIBUTE
                            ? machine_attribute_find(search->machine, refusal->attribute)
                            : -1;
    if (attribute < 0 || !attribute_set_has(&search->known, (uint32_t)attribute)) {
        return;
    }
    if (refusal->why == MACHINE_ENUM_VALUE) {
        json_t *given = json_object_getn(search->attributes, (const char *)refusal->attribute.data,
                                         refusal->attribute.size);
        buf_format(out, "`%.*s` must be ", BYTES_FORMAT(refusal->attribute));
        bounds_put_enum(out, search->machine, (uint16_t)attribute);
        buf_format(out, ", not %s", json_string_value(given));
    } else if (refusal->why == MACHINE_MIN || refusal->why == MACHINE_MAX) {
        bounds_explain(out, search->machine, (uint16_t)attribute, refusal->why == MACHINE_MAX,
                       search->attributes);
    }
}

/* Appends ": the creation sets `left` to 500, and does not accept it" for the first attribute that
 * the creation neither accepts nor sets to the order's value. Appends nothing if there is no such
 * attribute. */
static void
put_unaccepted(struct search *search, struct buf *out)
{
    struct machine_step step;
    struct machine_refusal refusal;
    struct attribute set;
    struct attribute_set brings = attributes_without(&search->known, &search->unaccepted);
    struct attribute_set equal = {{0}};
    if (count_set(&search->unaccepted) == 0 ||
        search_create(search, &brings, &step, &refusal) != QO_OK) {
        return;
    }
    search_add_equal(search, step.held, &equal);
    for (uint16_t i = 0; i < machine_attribute_count(search->machine); i++) {
        struct bytes name = machine_attribute_name(search->machine, i);
        if (!attribute_set_has(&search->unaccepted, i) || attribute_set_has(&equal, i)) {
            continue;
        }
        if (attributes_find(step.held, name, &set)) {
            json_t *value = json_of_messagepack(set.value);
            char *shown = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
            buf_format(out, ": the creation sets `%.*s` to %s, and does not accept it",
                       BYTES_FORMAT(name), shown);
            free(shown);
            json_decref(value);
        } else {
            buf_format(out, ": the creation does not accept `%.*s`", BYTES_FORMAT(name));
        }
        return;
    }
}

/* Explains why there is no path. Searches again to find out which attributes are missing. Returns
 * false if one of the order's values may be the reason. The explanation must then not be kept for
 * other orders, because the same attributes with other values may have a path. */
static bool
explain_no_path(struct search *search, uint16_t wanted, struct plan *plan, char why[PLAN_WHY_SIZE])
{
    struct machine_refusal refusal = {.error = QO_OK};
    struct attribute_set missing = {{0}};
    struct buf text = {0};
    bool found = find_path_with_missing(search, wanted, plan, &missing, &refusal);
    bool by_value = search->count == 0;
    if (found) {
        bool is_one = count_set(&missing) == 1;
        put_missing(search, &missing, &text);
        if (plan->count == 1 || are_required(search, &missing)) {
            buf_format(&text, "; every order must have %s", is_one ? "it" : "them");
        } else {
            put_path(search, wanted, plan, is_one, &text);
        }
    } else if (by_value) {
        put_refused_value(search, &refusal, &text);
    }
    if (text.size == 0) {
        buf_format(&text, "no events lead to %.*s with these attributes",
                   BYTES_FORMAT(machine_state_name(search->machine, wanted)));
        put_unaccepted(search, &text);
    }
    (void)snprintf(why, PLAN_WHY_SIZE, "%.*s", BYTES_FORMAT(text));
    buf_free(&text);
    return !by_value &&
           (!machine_has_rules(search->machine) || has_required_at_creation(search, &missing));
}

/* -- Kept plans ------------------------------------------------------------------------------ */

static struct kept_plan *
add_kept_plan(struct plans *plans, uint16_t state, const struct attribute_set *known)
{
    if (plans->count == plans->capacity) {
        plans->capacity = plans->capacity * 2 + 16;
        plans->kept = mem_realloc(plans->kept, plans->capacity * sizeof *plans->kept);
    }
    struct kept_plan *kept = &plans->kept[plans->count++];
    *kept = (struct kept_plan){.state = state, .known = *known};
    return kept;
}

/* Finds a kept plan that is valid for this order too, although it was made with the values of
 * another order. */
static const struct kept_plan *
find_kept_plan(const struct plans *plans, struct search *search, uint16_t state)
{
    for (uint32_t i = 0; i < plans->count; i++) {
        const struct kept_plan *kept = &plans->kept[i];
        struct machine_refusal refusal;
        if (kept->state == state && sets_are_equal(&kept->known, &search->known) &&
            (kept->plan == NULL ||
             walk_plan(search, kept->plan, state, &search->known, &refusal))) {
            return kept;
        }
    }
    return NULL;
}

/* Searches for a plan and keeps the result for other orders. If there is no plan, and the reason
 * may be a value of this order, other orders may still have one. Then the function keeps nothing,
 * and returns NULL with `why`. */
static const struct kept_plan *
search_and_keep(struct plans *plans, struct search *search, uint16_t state, char why[PLAN_WHY_SIZE])
{
    struct machine_refusal refusal = {.error = QO_OK};
    struct plan *plan = mem_alloc(sizeof *plan);
    struct kept_plan *kept = NULL;
    search->nodes = mem_alloc(NODES_MAX * sizeof *search->nodes);
    if (find_path(search, state, plan, &refusal)) {
        kept = add_kept_plan(plans, state, &search->known);
        kept->plan = plan;
    } else {
        if (explain_no_path(search, state, plan, why)) {
            size_t size = strlen(why) + 1;
            kept = add_kept_plan(plans, state, &search->known);
            kept->why = memcpy(mem_alloc(size), why, size);
        }
        mem_free(plan);
    }
    mem_free(search->nodes);
    return kept;
}

/* Explains why an order cannot be placed directly in a state, without events. */
static void
explain_misplaced(const struct search *search, uint16_t state,
                  const struct machine_refusal *refusal, char why[PLAN_WHY_SIZE])
{
    struct buf text = {0};
    if (refusal->why == MACHINE_MISSING) {
        buf_format(&text, "`%.*s` is missing; every order must have it",
                   BYTES_FORMAT(refusal->attribute));
    } else if (refusal->why == MACHINE_HAS) {
        buf_format(&text, "`%.*s` is missing; an order in %.*s must have it",
                   BYTES_FORMAT(refusal->attribute),
                   BYTES_FORMAT(machine_state_name(search->machine, state)));
    } else {
        put_refused_value(search, refusal, &text);
    }
    if (text.size == 0) {
        buf_format(&text, "`%.*s` %s", BYTES_FORMAT(refusal->attribute),
                   machine_why_text(refusal->why));
    }
    (void)snprintf(why, PLAN_WHY_SIZE, "%.*s", BYTES_FORMAT(text));
    buf_free(&text);
}

static void
free_search(struct search *search)
{
    buf_free(&search->values);
    buf_free(&search->held);
    buf_free(&search->brought);
    buf_free(&search->scratch);
    buf_free(&search->walked);
    arena_free(&search->arena);
}

static_assert((int)SIZES_WHY_SIZE <= (int)PLAN_WHY_SIZE, "sizes_check() writes to `why`");

bool
plan_place(const struct machine *machine, uint16_t state, json_t *attributes,
           struct plan_step *step_out, char why[PLAN_WHY_SIZE])
{
    QO_PRE(state < machine_state_count(machine));
    struct search search = {.machine = machine, .attributes = attributes};
    struct machine_refusal refusal = {.error = QO_OK};
    struct machine_step step;
    search_put_known(&search);
    bool is_valid = sizes_check(machine, attributes, why);
    if (is_valid) {
        struct machine_command command = {
            .state = state,
            .brought = search_make_list(&search, &search.known, &search.brought),
            .arena = &search.arena};
        is_valid = machine_amend(machine, machine, &command, &step, &refusal) == QO_OK;
        if (!is_valid) {
            explain_misplaced(&search, state, &refusal, why);
        }
    }
    *step_out = (struct plan_step){.event = PLAN_CREATION, .brings = search.known};
    free_search(&search);
    return is_valid;
}

int64_t
plan_timeout_due(const struct machine *machine, uint16_t state, uint32_t timeout,
                 json_t *attributes, int64_t since_us)
{
    struct search search = {.machine = machine, .attributes = attributes};
    search_put_known(&search);
    struct bytes held = search_make_list(&search, &search.known, &search.held);
    int64_t due_us = machine_timeout_due(machine, state, timeout, held, since_us);
    free_search(&search);
    return due_us;
}

uint32_t
plan_events(const struct machine *machine, struct bytes from, struct bytes to, json_t *held,
            json_t *brought, const char *id, const char *actor, uint16_t out[QO_EVENTS_MAX])
{
    struct search old = {.machine = machine, .attributes = held};
    struct search new = {.machine = machine, .attributes = brought};
    int32_t state = machine_state_find(machine, from), wanted = machine_state_find(machine, to);
    uint32_t count = 0;
    search_put_known(&old);
    search_put_known(&new);
    struct machine_command command = {.state = (uint16_t)state,
                                      .held = search_make_list(&old, &old.known, &old.held),
                                      .brought = search_make_list(&new, &new.known, &new.brought),
                                      .id = bytes_text(id),
                                      .actor = actor != NULL ? bytes_text(actor) : BYTES_NONE,
                                      .now = clock_wall_us(),
                                      .arena = &new.arena};
    for (uint16_t i = 0; state >= 0 && wanted >= 0 && i < machine_event_count(machine); i++) {
        struct machine_step step;
        struct machine_refusal refusal;
        command.event = i;
        buf_clear(&new.scratch);
        if (machine_accepts(machine, command.state, i) &&
            machine_transition(machine, &command, &new.scratch, &step, &refusal) == QO_OK &&
            step.to == wanted) {
            out[count++] = i;
        }
    }
    free_search(&old);
    free_search(&new);
    return count;
}

/* Stores the result of an event in `order`, and returns like plan_advance(). */
static int64_t
store_step(const struct machine *machine, json_t *order, const struct machine_step *step,
           int64_t since_us)
{
    json_t *attributes = json_object();
    struct attributes_iterator iterator = attributes_begin(step->held);
    struct attribute held;
    while (attributes_next(&iterator, &held)) {
        (void)json_object_setn_new(attributes, (const char *)held.name.data, held.name.size,
                                   json_of_messagepack(held.value));
    }
    json_set(order, "attributes", attributes);
    json_set(order, "state", json_bytes(machine_state_name(machine, step->to)));
    json_set(order, "version", json_integer(json_integer_at(order, "version") + 1));
    if (!step->stays && since_us > json_integer_at(order, "entered_at")) {
        json_set(order, "entered_at", json_integer(since_us));
    }
    int64_t first_us = INT64_MAX;
    for (uint32_t i = 0; i < machine_timeouts_count(machine, step->to); i++) {
        int64_t due_us = machine_timeout_due(machine, step->to, i, step->held,
                                             json_integer_at(order, "entered_at"));
        first_us = due_us != 0 && due_us < first_us ? due_us : first_us;
    }
    return first_us;
}

int64_t
plan_advance(const struct machine *machine, json_t *order, const char *event, json_t *brought,
             const char *actor, int64_t since_us)
{
    struct search old = {.machine = machine, .attributes = json_object_get(order, "attributes")};
    struct search new = {.machine = machine, .attributes = brought};
    const char *state = json_string_value(json_object_get(order, "state"));
    struct machine_step step;
    struct machine_refusal refusal;
    search_put_known(&old);
    search_put_known(&new);
    const struct machine_command command = {
        .state = (uint16_t)machine_state_find(machine, bytes_text(state)),
        .event = (uint16_t)machine_event_find(machine, bytes_text(event)),
        .held = search_make_list(&old, &old.known, &old.held),
        .brought = search_make_list(&new, &new.known, &new.brought),
        .id = bytes_text(json_string_value(json_object_get(order, "id"))),
        .actor = actor != NULL ? bytes_text(actor) : BYTES_NONE,
        .now = clock_wall_us(),
        .version = (uint64_t)json_integer_at(order, "version") + 1,
        .arena = &new.arena};
    int64_t due_us = INT64_MAX;
    if (machine_transition(machine, &command, &new.scratch, &step, &refusal) == QO_OK) {
        due_us = store_step(machine, order, &step, since_us != 0 ? since_us : command.now);
    }
    free_search(&old);
    free_search(&new);
    return due_us;
}

bool
plan_find(struct plans *plans, uint16_t state, json_t *attributes, const struct plan **plan_out,
          char why[PLAN_WHY_SIZE])
{
    QO_PRE(state < machine_state_count(plans->machine));
    struct search search = {.machine = plans->machine, .attributes = attributes};
    search_put_known(&search);
    bool is_valid = sizes_check(plans->machine, attributes, why);
    const struct kept_plan *kept = is_valid ? find_kept_plan(plans, &search, state) : NULL;
    if (is_valid && kept == NULL) {
        kept = search_and_keep(plans, &search, state, why);
    }
    *plan_out = kept != NULL ? kept->plan : NULL;
    if (kept != NULL && kept->why != NULL) {
        (void)snprintf(why, PLAN_WHY_SIZE, "%s", kept->why);
    }
    free_search(&search);
    return *plan_out != NULL;
}

bool
plan_check_choices(const struct machine *machine, const struct plan *plan, char why[PLAN_WHY_SIZE])
{
    for (const struct plan_step *step = plan->steps + 1; step < plan->steps + plan->count; step++) {
        if (step->has_alternative) {
            (void)snprintf(why, PLAN_WHY_SIZE,
                           "both `%.*s` and `%.*s` lead towards the order's state; import it in an "
                           "earlier state, then choose with `order send --event`",
                           BYTES_FORMAT(machine_event_name(machine, (uint16_t)step->event)),
                           BYTES_FORMAT(machine_event_name(machine, step->alternative)));
            return false;
        }
    }
    return true;
}

struct qo_attributes *
plan_step_attributes(const struct machine *machine, const struct plan_step *step,
                     json_t *attributes, int64_t since_us, char why[PLAN_WHY_SIZE])
{
    struct qo_attributes *list = qo_attributes_new();
    (void)qo_attributes_set_since(list, since_us);
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        char name[QO_NAME_MAX + 1];
        (void)snprintf(name, sizeof name, "%.*s", BYTES_FORMAT(machine_attribute_name(machine, i)));
        json_t *value =
            attribute_set_has(&step->brings, i) ? json_object_get(attributes, name) : NULL;
        if (value != NULL && !json_add_attribute(list, name, value)) {
            (void)snprintf(why, PLAN_WHY_SIZE,
                           "`%s` is nested deeper than %u levels or longer than %u bytes", name,
                           QO_NESTING_MAX, QO_ATTRIBUTES_MAX);
            qo_attributes_free(list);
            return NULL;
        }
    }
    return list;
}

void
plans_free(struct plans *plans)
{
    for (uint32_t i = 0; i < plans->count; i++) {
        mem_free(plans->kept[i].plan);
        mem_free(plans->kept[i].why);
    }
    mem_free(plans->kept);
    *plans = (struct plans){.machine = plans->machine};
}
