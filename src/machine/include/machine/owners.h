/*
 * owners: finds out who owns an order, and which of its attributes and events are open to them.
 *
 * Words    An *owner's role* is a key under `owners` in a definition. `roles` is a set of them,
 *          with one bit for each. `latest` is the latest version of the order's machine, whose
 *          `owners` applies to the orders of all versions.
 * Thread   any; pure. Memory: results point into the arguments.
 */
#ifndef MACHINE_OWNERS_H
#define MACHINE_OWNERS_H

#include "machine/machine.h"

struct owned_order {
    struct bytes id, attributes;
};

/* Returns the owner's roles that the sender has. */
uint32_t owners_roles(const struct machine *latest, const struct machine_sender *sender);
/* These convert between the bit of a role and its name. Without such a role, they return no data
 * and -1. */
struct bytes owners_role_name(const struct machine *latest, uint32_t role);
int32_t owners_find_role(const struct machine *latest, struct bytes name);

/* Returns the attribute under `is` for the role with the bit `role`. It has no data for `id`. */
struct bytes owners_attribute(const struct machine *latest, uint32_t role);
/* Returns the actor that owns the order in this role. It is empty if the order has none. */
struct bytes owners_actor(const struct machine *latest, uint32_t role, struct owned_order order);
/* Returns those of `roles` in which `actor` owns the order. */
uint32_t owners_select(const struct machine *latest, uint32_t roles, struct bytes actor,
                       struct owned_order order);

/* Reports whether one of the roles sees the attribute. */
bool owners_see(const struct machine *latest, uint32_t roles, struct bytes attribute);

/* Returns `sender` without the owner's roles that are not in `roles`. If `sender->is_owner`, all
 * other roles are dropped too. The list of the result is in the arena. */
struct machine_sender owners_limit_sender(const struct machine *latest, uint32_t roles,
                                          const struct machine_sender *sender, struct arena *arena);

#endif
