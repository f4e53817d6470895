/*
 * consent: the rule for harm. A command that knows of a hazard changes nothing, unless --accept
 * names its kind.
 *
 * Thread: main.
 */
#ifndef CTL_CLI_CONSENT_H
#define CTL_CLI_CONSENT_H

#include "apply/hazards.h"
#include "ctl.h"

/* Sets one bit for each kind of --accept. Returns false after printing one that is not `known`. */
bool consent_read(const struct ctl *ctl, uint32_t known, uint32_t *accepted_out);

/* Returns EXIT_OK if all hazards are accepted. Otherwise prints the others, and how to accept them,
 * and returns EXIT_REFUSED. JSON output gets the error `needs_consent`. */
int consent_check(const struct ctl *ctl, const struct hazards *found, uint32_t accepted);
/* Prints only to standard error. At least one hazard is not accepted. */
void consent_print(const struct hazards *found, uint32_t accepted);

/* Like ctl_call(), for a named request whose hazards the node checks. `accepted` has only
 * kinds that its method knows. */
struct qo_result *consent_call(struct ctl *ctl, struct qo_request *request, uint32_t accepted);

/* Prints a node's `needs_consent`. */
void consent_print_refusal(const struct ctl *ctl, const struct qo_failure *failure);

#endif
