/*
 * outage: lets a worker (`order take --exec`, `consumer run`) wait for a cluster that is away.
 *
 * Thread: main.
 */
#ifndef CTL_QUEUE_OUTAGE_H
#define CTL_QUEUE_OUTAGE_H

#include "ctl.h"

enum { OUTAGE_PAUSE_MS = 200 };

/* Like ctl_call(), but repeats the request after an outage. Returns the last failure if a signal
 * arrives, or if the outage outlasts --wait. The client must be open. */
struct qo_result *outage_call(struct ctl *ctl, struct qo_request *request);

/* Reports whether a signal has ended the wait for the cluster or a scan, given the last result. */
bool outage_was_interrupted(const struct ctl *ctl, const struct qo_result *result);

/* Reports whether the leader has not finished scanning the queue of a take. That is not an outage.
 */
bool outage_is_scan(const struct qo_result *result);

/* Reports whether a request has failed because of an outage. Once a take of `order take --exec` has
 * succeeded, this includes `unauthorized`, because an operator may be replacing the token. */
bool outage_is_cause(const struct ctl *ctl, const struct qo_result *result);
void outage_report_start(const struct qo_result *result);
void outage_report_end(void);

#endif
