/* health: the gateway's health checks, /livez and /readyz, and /metrics. Nodes serve the same
 * paths. Thread: the one that handles the HTTP request. */
#ifndef GATE_HEALTH_H
#define GATE_HEALTH_H

#include "http/exchange.h"

/* Always answers 200, which shows that the process is alive. */
enum MHD_Result health_answer_live(struct exchange *exchange);

/* Answers 200 if the cluster answers a linearizable read through this gateway. Otherwise, answers
 * 503 with the reason. */
enum MHD_Result health_answer_ready(struct exchange *exchange);

/* Answers with the gateway's metrics, in the text format of Prometheus. It needs no token, because
 * every client sees the certificate anyway. */
enum MHD_Result health_answer_metrics(struct exchange *exchange);

#endif
