/*
 * preflight: checks the options of `order undo`, and the principal.
 *
 * Thread: main.
 */
#ifndef CTL_UNDO_PREFLIGHT_H
#define CTL_UNDO_PREFLIGHT_H

#include "machines/cache.h"

/* Opens the client, and returns the exit status. */
int undo_preflight(struct ctl *ctl, struct machine_cache *machines);

#endif
