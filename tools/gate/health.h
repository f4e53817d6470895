/* health: the gateway's health checks, /livez and /readyz. Nodes serve the same two paths. Thread:
 * the one that handles the HTTP request. */
#ifndef GATE_HEALTH_H
#define GATE_HEALTH_H

#include "http/exchange.h"

/* Always answers 200, which shows that the process is alive. */
enum MHD_Result health_answer_live(struct exchange *exchange);

/* Answers 200 if the cluster answers a linearizable read through this gateway. Otherwise, answers
 * 503 with the reason. */
enum MHD_Result health_answer_ready(struct exchange *exchange);

#endif
