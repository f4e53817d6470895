/*
 * check: examines a definition as a whole.
 *
 * In a valid definition, every state can be reached, and every state that is not final can be left.
 * If the machine is `acyclic`, no order returns to a state that it has left. Every order has the
 * attributes that its state lists under `has`. The event of a timeout requires no attributes, and
 * leads to another state unless it is under `timeouts`. If the definition uses conditions, `set`,
 * resources or another feature that definition_uses_rules() lists, there must also be no case in
 * which the event of a timeout is refused. A valid definition may get warnings about parts that the
 * author probably did not intend.
 *
 * Thread: any.
 */
#ifndef MACHINE_CHECKS_CHECK_H
#define MACHINE_CHECKS_CHECK_H

#include "language/draft.h"

/* Adds errors and warnings to the draft's findings. */
void draft_check(struct draft *draft);

/* Adds the warnings about other machines and live orders. `compiled` is the finished draft. */
void draft_check_others(struct draft *draft, struct bytes compiled);

#endif
