/*
 * children: the endpoints for child processes. The cluster may have moved to other hosts since this
 * process started.
 *
 * Thread: any.
 */
#ifndef CTL_CHILDREN_H
#define CTL_CHILDREN_H

#include "common/arena.h"
#include "ctl.h"

/* Writes the value of --endpoints for another quorderctl. */
void children_list_endpoints(const struct ctl *ctl, char *out, size_t size);

/* Returns the environment for a program of the user, with the learnt members in QUORDER_ENDPOINTS.
 * If the variable names no endpoint of this process, it may be meant for another cluster, and stays
 * unchanged. The result belongs to `arena`. */
char **children_make_environment(const struct ctl *ctl, struct arena *arena);

#endif
