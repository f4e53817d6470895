/*
 * decide_rules: decides commands for definitions with conditions, computed values or other rules
 * (machine_has_rules()).
 *
 * Thread: any; pure. Memory: results are in the command's arena.
 */
#ifndef MACHINE_DECIDE_DECIDE_RULES_H
#define MACHINE_DECIDE_DECIDE_RULES_H

#include "language/definition.h"
#include "machine/machine.h"

/* These implement machine_create() and machine_transition() for such definitions. A definition can
 * list several alternative transitions (edges) for the same state and event
 * (language/definition.h). `edges` points to the first of them, as machine_edge() returns it. The
 * others follow it in the same array. */
enum qo_error rules_create(const struct machine *machine, const struct machine_command *command,
                           struct machine_step *step_out, struct machine_refusal *refusal_out);
enum qo_error rules_transition(const struct machine *machine, const struct machine_command *command,
                               const struct definition_edge *edges, struct machine_step *step_out,
                               struct machine_refusal *refusal_out);

#endif
