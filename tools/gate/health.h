/* health: the health checks /livez and /readyz, which nodes serve too. Thread: that of the HTTP
 * request. */
#ifndef GATE_HEALTH_H
#define GATE_HEALTH_H

#include "http/exchange.h"

/* Answers 200 while the process responds. */
enum MHD_Result health_answer_live(struct exchange *exchange);

/* Answers 200 if the cluster answers a linearizable read through this gateway. Otherwise, answers
 * 503 with the reason. */
enum MHD_Result health_answer_ready(struct exchange *exchange);

#endif
