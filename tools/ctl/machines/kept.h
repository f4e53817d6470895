/* kept: reports the hold that a command has replaced or released. Thread: main. */
#ifndef CTL_MACHINES_KEPT_H
#define CTL_MACHINES_KEPT_H

#include "ctl.h"

/* Returns the result of keep.status, like ctl_ask(). */
struct qo_result *kept_fetch_holds(struct ctl *ctl);
/* `before` is from kept_fetch_holds(). `after` is the new hold, or NULL after its release. */
void kept_print_previous_hold(const char *name, const struct qo_result *before,
                              const json_t *after);

#endif
