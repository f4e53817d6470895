/*
 * cluster: principals, the audit log, members, the level, and the pause of all timeouts.
 *
 * Thread: state.
 */
#ifndef APPLY_CLUSTER_H
#define APPLY_CLUSTER_H

#include "state.h"

/* -- access.c ------------------------------------------------------------------------------ */

/* Reports whether the caller may send the command, and sets `apply->principal`. Otherwise fills the
 * result. */
bool caller_admitted(struct apply *apply, uint32_t number, const struct command *command,
                     struct command_result *result);
/* Records the caller in the events of its command: as the actor, or as the principal if the command
 * names another actor. */
void cause_set_caller(const struct caller *caller, struct cause *cause);
/* Returns the roles of `apply->principal` that count for this order and this actor. */
const struct machine_sender *sender_for_order(struct apply *apply,
                                              const struct definition *definition,
                                              struct bytes actor, struct owned_order order);
/* Reports whether the operation's order exists, and its actor owns it in a role of the principal.
 * Loads the order into `apply->record`. */
bool caller_owns(struct apply *apply, const struct operation *operation,
                 const struct prepared_operation *prepared);
/* Fails the result of a group if outcome_conceal() hides one of its outcomes. A repeated request
 * then fails too. Changes neither the store nor the digest, so it applies at every level. */
void result_conceal(const struct principal *principal, struct command_result *result);
/* The slow path of machine_is_covered(), for commands that have a principal. */
bool machine_is_covered_by(const struct apply *apply, const struct cause *cause,
                           const struct definition *definition, struct outcome *outcome);
/* Reports whether the caller may use orders of this definition. Otherwise fills `outcome`. */
static inline bool
machine_is_covered(const struct apply *apply, const struct cause *cause,
                   const struct definition *definition, struct outcome *outcome)
{
    return apply->principal == NULL || machine_is_covered_by(apply, cause, definition, outcome);
}
void access_execute(struct apply *apply, uint32_t number, const struct command *command,
                    struct command_result *result);

/* -- audit.c ------------------------------------------------------------------------------- */

/* Stores the audit record of a command that has succeeded: the client's principal, and the method
 * and target in `command->caller`. */
void audit_keep(struct apply *apply, uint32_t number, const struct command *command,
                const struct command_result *result);

/* -- level.c ---------------------------------------------------------------------------------- */

void level_execute(struct apply *apply, uint32_t number, const struct command *command,
                   struct command_result *result);

/* -- member.c --------------------------------------------------------------------------------- */

void member_execute(struct apply *apply, uint32_t number, const struct command *command,
                    struct command_result *result);

/* -- pause.c ---------------------------------------------------------------------------------- */

void pause_execute(struct apply *apply, uint32_t number, const struct command *command,
                   struct command_result *result);
/* Resumes the timeouts. Returns whether that has changed something. */
bool pause_end(struct apply *apply);

#endif
