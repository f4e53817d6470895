/* health: the gateway's health checks, /livez and /readyz, and /metrics. Nodes serve the same
 * paths. Thread: the one that handles the HTTP request. */
#ifndef GATE_HEALTH_H
#define GATE_HEALTH_H

#include "http/exchange.h"
#include "tools/monitor.h"

/* Always answers 200, which shows that the process is alive. */
enum MHD_Result health_answer_live(struct exchange *exchange);

/* Answers 200 if the cluster answers a linearizable read through this gateway, the gateway has not
 * received a signal to stop, and, with --owners, it can verify JWTs. Otherwise, answers 503 with
 * the reason. */
enum MHD_Result health_answer_ready(struct exchange *exchange);

/* Makes the same check for --metrics-listen, and blocks until it ends. `context` is the gate. */
bool health_is_ready(void *context, char reason_out[MONITOR_REASON_SIZE]);

/* Answers with the certificate's expiry, in the text format of Prometheus. It needs no token,
 * because every client sees the certificate anyway. */
enum MHD_Result health_answer_metrics(struct exchange *exchange);

#endif
