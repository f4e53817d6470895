/* missing: explains errors about an object or a feature that the node does not have. Thread: any.
 */
#ifndef CLIENT_RESULTS_MISSING_H
#define CLIENT_RESULTS_MISSING_H

#include "common/arena.h"
#include "quorder.h"
#include "requests/prepared.h"

/* If the failure is `not_found`, replaces its `message` with one that names the missing object. The
 * node reports only the kind of object; the name comes from the request. `operation` is the failed
 * operation, or NULL if the request has no operations. */
void missing_explain(struct arena *arena, struct qo_failure *failure,
                     const struct prepared *request, const struct wire_operation *operation);

#endif
