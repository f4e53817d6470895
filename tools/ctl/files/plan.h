/*
 * plan: an order that is imported from another system is already in some state. This module finds
 * the events that lead a new order into that state, or checks that the order can be placed there
 * directly, without events.
 *
 * An order that is not placed directly can reach its state only by the events of its machine. A
 * *plan* is a list of steps: the creation, then the shortest sequence of events that leads into
 * this state. It uses only events for which the order has all required attributes. A step *brings*
 * an attribute if its request contains the attribute. Each event brings the attributes that it
 * requires. The creation brings all attributes that it accepts, except immutable ones that a later
 * event brings. To find out whether a step is allowed, the planner runs the same code as the nodes
 * (machine/machine.h), with the order's own values.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_PLAN_H
#define CTL_FILES_PLAN_H

#include <jansson.h>
#include <stdbool.h>

#include "machine/machine.h"
#include "quorder.h"

enum { PLAN_STEPS_MAX = (int)QO_STATES_MAX + 1, PLAN_WHY_SIZE = 512 };

/* A set of attributes, by index. */
struct attribute_set {
    uint64_t bits[QO_DECLARED_ATTRIBUTES_MAX / 64];
};
static inline bool
attribute_set_has(const struct attribute_set *set, uint32_t attribute)
{
    return (set->bits[attribute / 64] >> attribute % 64 & 1) != 0;
}
static inline void
attribute_set_add(struct attribute_set *set, uint32_t attribute)
{
    set->bits[attribute / 64] |= UINT64_C(1) << attribute % 64;
}

struct plan_step {
    int32_t event; /* The event's index in the machine; PLAN_CREATION for the first step. */
    struct attribute_set brings;
    bool has_alternative;
    uint16_t alternative; /* Another event that leads into the same state as `event`. */
};
enum { PLAN_CREATION = -1 };

struct plan {
    uint32_t count;
    struct plan_step steps[PLAN_STEPS_MAX];
};

/*
 * Finds a plan that leads into `state` for an order with these attributes. `attributes` maps names
 * to values, which have the types that the machine declares. If there is no plan, returns false
 * with the reason in `why`, a phrase without a full stop.
 *
 * Before the first call, all members of `plans` except `machine` are zero. `plans`
 * keeps each plan for later orders with the same state and the same set of attributes. `*plan_out`
 * is valid until plans_free().
 */
struct plans {
    const struct machine *machine;
    struct kept_plan *kept;
    uint32_t count, capacity;
};
bool plan_find(struct plans *plans, uint16_t state, json_t *attributes,
               const struct plan **plan_out, char why[PLAN_WHY_SIZE]);
/* Returns false and fills `why` if an event has an alternative, because their effects may differ.
 */
bool plan_check_choices(const struct machine *machine, const struct plan *plan,
                        char why[PLAN_WHY_SIZE]);
/* Checks that an order with these attributes can be placed directly in `state`. `*step_out` is then
 * a creation that brings all these attributes. If the check fails, returns false with the reason in
 * `why`. */
bool plan_place(const struct machine *machine, uint16_t state, json_t *attributes,
                struct plan_step *step_out, char why[PLAN_WHY_SIZE]);
/* Like machine_timeout_due(), for attributes that plan_place() has accepted. */
int64_t plan_timeout_due(const struct machine *machine, uint16_t state, uint32_t timeout,
                         json_t *attributes, int64_t since_us);
/* Finds the events that lead an order from the state `from` into the state `to`, sorted by name,
 * and returns their number. `held` are the attributes that the order has, and `brought` are those
 * that the request will contain. Conditions can read the `id` and the `actor`, which may be NULL.
 * `brought` must have passed sizes_check(). */
uint32_t plan_events(const struct machine *machine, struct bytes from, struct bytes to,
                     json_t *held, json_t *brought, const char *id, const char *actor,
                     uint16_t out[QO_EVENTS_MAX]);
/* Changes `order` (tools/results.h) as an event from plan_events() would at `since_us`, or now if
 * that is 0. Returns the earliest time at which a timeout may then be due, or INT64_MAX. */
int64_t plan_advance(const struct machine *machine, json_t *order, const char *event,
                     json_t *brought, const char *actor, int64_t since_us);
void plans_free(struct plans *plans);

/* Returns the attributes for the request of a step: those that the step brings and the order has.
 * Returns NULL, with a phrase in `why`, if the protocol does not allow one of the values.
 * `since_us` backdates the step: it is the time at which the order entered the state that the step
 * leads to, or 0 for the present time. */
struct qo_attributes *plan_step_attributes(const struct machine *machine,
                                           const struct plan_step *step, json_t *attributes,
                                           int64_t since_us, char why[PLAN_WHY_SIZE]);

#endif
