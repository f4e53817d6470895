/*
 * known: prints names from the cluster for shell completion.
 *
 * Thread: main.
 */
#ifndef CTL_KNOWN_H
#define CTL_KNOWN_H

#include "ctl.h"

/*
 * Prints one name per line. `what` is one of:
 *   machines
 *   states     the states of a machine; `of` is its name
 *   events     the events that an order accepts; `of` is its id
 *   kinds      the kinds of resources
 *   resources  the resources, as KIND/NAME
 * Prints nothing if no node answers. Sets `*status_out` to the exit status. Returns false if `what`
 * is none of the words above.
 */
bool known_print(struct ctl *ctl, const char *what, const char *of, int *status_out);

#endif
