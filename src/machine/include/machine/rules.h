/*
 * rules: the resources that an order uses, and the effects of its events on other orders.
 *
 * Thread: any; pure. Memory: results are in the arena, or point into the arguments.
 */
#ifndef MACHINE_RULES_H
#define MACHINE_RULES_H

#include "common/arena.h"
#include "machine/machine.h"

/* An amount of one resource. */
struct machine_use {
    uint16_t kind;           /* The index of the kind in the machine. */
    enum machine_supply how; /* Only from machine_supplies(): the meaning of `count`. */
    struct bytes name;       /* 1 to QO_RESOURCE_NAME_MAX bytes. */
    int64_t count; /* At least 1, except with `sets`. 1 if the order only names the resource. */
};
struct machine_uses {
    const struct machine_use *list; /* Sorted by kind, then by name; no resource twice. */
    uint32_t count;
};

/* The resources that an order with the attributes `held` holds in the state. */
struct machine_uses machine_holds(const struct machine *machine, uint16_t state, struct bytes held,
                                  struct arena *arena);
/* Returns the resources whose capacity the step changes. A step is the outcome of an accepted
 * command (machine/machine.h). */
struct machine_uses machine_supplies(const struct machine *machine, const struct machine_step *step,
                                     struct arena *arena);
/* Returns whether the step spends resources of this kind. If so, the resources that the order no
 * longer holds are removed from the capacity instead of becoming free. */
bool machine_spends(const struct machine *machine, const struct machine_step *step, uint16_t kind);
/* Returns one bit for each kind of resources that an order spends on its way from one state to
 * another: with any event that enters `to`, or on every path. Adds the work, in bytes, to `cost`.
 */
uint32_t machine_spends_between(const struct machine *machine, uint16_t from, uint16_t to,
                                uint64_t *cost);
/* Iterates over the kinds of resources whose names or amounts an order stores in this attribute.
 * Set `*kind_out` to -1 before the first call. Each call that returns true sets it to the next
 * kind. */
bool machine_names_resource(const struct machine *machine, uint16_t attribute, int32_t *kind_out);

/* An effect: sends an event to one other order, or creates another order. */
struct machine_effect {
    bool optional; /* If the other order refuses it, the command continues without it. */
    struct bytes order;
    struct bytes event;      /* `create` for a creation. */
    struct bytes machine;    /* The machine of the order to create; BYTES_NONE for an event. */
    struct bytes attributes; /* Sent to the other order; encoded as in common/attributes.h. */
    /* Set if an expression failed while `attributes` was computed. The effect is then refused as if
     * the other order had refused it. `why` is the reason, and `at` names the attribute. `flaw` and
     * `item` are as in struct machine_refusal. */
    bool fails;
    enum machine_why why;
    enum machine_flaw flaw;
    struct bytes at, item;
};

#endif
