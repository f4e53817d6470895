/*
 * versions: stores definitions, and decides corrections and migrations.
 *
 * Thread: state.
 */
#ifndef APPLY_VERSIONS_H
#define APPLY_VERSIONS_H

#include "state.h"

/* -- amend.c ------------------------------------------------------------------------------- */

/* The part of decide_operation() for OPERATION_AMEND and OPERATION_MIGRATE. */
bool amend_decide(struct apply *apply, const struct operation *operation, struct cause *cause,
                  struct order_record *record, struct outcome *outcome, struct change *change);

/* -- definition.c ----------------------------------------------------------------------------- */

void definition_execute(struct apply *apply, uint32_t number, const struct command *command,
                        struct command_result *result);

#endif
