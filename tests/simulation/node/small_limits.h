/* Lowers two limits of src/server, so that each start of a member is cheap and a leak soon has an
 * effect. The compiler includes this file before each source file of the real server. */
#ifndef SIMULATION_NODE_SMALL_LIMITS_H
#define SIMULATION_NODE_SMALL_LIMITS_H

#include "common/limits.h"

#undef QO_REQUESTS_MAX
#define QO_REQUESTS_MAX 64u
#undef QO_READS_QUEUED_MAX
#define QO_READS_QUEUED_MAX 64u

#endif
