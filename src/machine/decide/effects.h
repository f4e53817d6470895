/*
 * effects: the events that a rule sends to other orders, and the orders that it creates. In a
 * definition, an event has one or more entries: YAML maps with `from`, `to` and so on. A rule is
 * the conditions and actions of one such entry (machine/machine.h).
 *
 * Thread: any; pure. Memory: the command's arena.
 */
#ifndef MACHINE_DECIDE_EFFECTS_H
#define MACHINE_DECIDE_EFFECTS_H

#include "evaluate.h"
#include "language/definition.h"
#include "machine/rules.h"

/* Chooses an id for each order that the rule creates, unless the attribute that stores this id has
 * a value already. Stores the id in `values`, and adds its attribute to `changed`. */
void effects_name_orders(const struct machine *machine, const struct definition_rule *rule,
                         const struct machine_command *command, struct attribute_values *values,
                         struct attribute_set *changed);

/* Fills the effects of `step_out`. The attributes that an effect sends are computed with
 * `evaluation`, which must have the values from before the rule's `set`. `after` has the values
 * after the rule, and provides the ids of the orders that receive the effects. Ids in a long list
 * that cannot influence the result are omitted. */
void effects_collect(struct evaluation *evaluation, const struct definition_rule *rule,
                     const struct attribute_values *after, struct machine_step *step_out);

#endif
