/* roles: checks whether the roles of a client allow it to send an event. Thread: any; pure. */
#ifndef MACHINE_DECIDE_ROLES_H
#define MACHINE_DECIDE_ROLES_H

#include "language/definition.h"
#include "machine/machine.h"

/* Reports whether the sender may use a rule. A rule holds the conditions and actions of one entry
 * of an event (a YAML map with `from`, `to` and so on). The sender may use it if it lists one of
 * the sender's roles, or, unless the sender is an owner, if it has no `roles` key. Otherwise the
 * function fills `refusal`. */
bool roles_admit_sender(const struct definition *definition, const struct definition_rule *rule,
                        const struct machine_sender *sender, struct machine_refusal *refusal);

/* Like roles_admit_sender(), for the sender of a command. A command without a sender needs no
 * role. */
static inline bool
roles_admit(const struct definition *definition, const struct definition_rule *rule,
            const struct machine_command *command, struct machine_refusal *refusal)
{
    return command->sender == NULL ||
           roles_admit_sender(definition, rule, command->sender, refusal);
}

/* Checks an owner's command before any condition is evaluated: one of the event's `edges` must name
 * its role, and such edges must accept the attributes. Otherwise the owner could probe hidden
 * values with the conditions of other entries. It also rejects the id of an order that an effect
 * reaches, because the order's version may have been compiled without `owners`. */
bool roles_admit_owner(const struct machine *machine, const struct definition_edge *edges,
                       const struct machine_command *command, struct machine_refusal *refusal);

#endif
