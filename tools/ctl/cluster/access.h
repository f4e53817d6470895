/* access: the option --secret-file. With it, quorderctl acts as the principal `root`, which has all
 * rights. Thread: main. */
#ifndef CTL_CLUSTER_ACCESS_H
#define CTL_CLUSTER_ACCESS_H

#include <stdbool.h>

/* Makes the libquorder clients of this process use a token that proves knowledge of the cluster's
 * secret, which is in the file `path`. The token is valid for 5 minutes. If the file cannot be read
 * or has no valid secret, prints a message and returns false. */
bool ctl_become_root(const char *path);

#endif
