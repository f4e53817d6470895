/* older_tools: warns of gateways and relays that were missed in an update. Thread: main. */
#ifndef CTL_CLUSTER_OLDER_TOOLS_H
#define CTL_CLUSTER_OLDER_TOOLS_H

#include "ctl.h"

/* Names the older tools in these answers of cluster.status, on standard error. */
void older_tools_print(json_t *answers);

/* Asks all members, and names their older tools and the members that do not answer. */
void older_tools_check(struct ctl *ctl);

#endif
