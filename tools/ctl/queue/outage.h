/*
 * outage: lets a worker (`order take --exec`, `consumer run`) wait for a cluster that is away.
 *
 * Thread: main.
 */
#ifndef CTL_QUEUE_OUTAGE_H
#define CTL_QUEUE_OUTAGE_H

#include "ctl.h"

enum { OUTAGE_ANY_EPOCH = 0 };

/* Like ctl_call(), but repeats the request after an outage. Returns the last failure if a signal
 * arrives, if the outage outlasts --wait, or if the cluster returns with another epoch than
 * `epoch`. The client must be open. */
struct qo_result *outage_call(struct ctl *ctl, struct qo_request *request, uint64_t epoch);

/* Reports whether a signal has ended the wait of outage_call(), given its result. */
bool outage_was_interrupted(const struct qo_result *result);

#endif
