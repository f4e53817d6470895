/* preview: the command `order transition --dry-run`. Thread: main. */
#ifndef CTL_ORDERS_PREVIEW_H
#define CTL_ORDERS_PREVIEW_H

#include "ctl.h"

/* Prints the events that the transition would cause, or its refusal. Returns the exit status. */
int preview_transition(struct ctl *ctl);

#endif
