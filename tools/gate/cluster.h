/*
 * cluster: asks all members for their status, and merges the answers.
 *
 * Each HTTP request first asks one node with its own token, so that the cluster decides who may see
 * the status. Then a separate thread asks every member. All admitted requests in the next half
 * second get the same result.
 *
 * Once a second, the thread also reads the sequence number of the latest event, from which it
 * calculates the transitions per second. With access control it needs a token for that, so it reads
 * the number only on behalf of requests.
 *
 * Thread: main, except cluster_status(), which runs on the thread of its HTTP request.
 */
#ifndef GATE_CLUSTER_H
#define GATE_CLUSTER_H

#include "gate.h"
#include "http/exchange.h"

/* Starts the thread. Returns NULL and sets errno if the thread cannot be created. */
struct cluster *cluster_new(struct gate *gate);
/* Answers all waiting requests and ends the thread. Call it before closing gate->client. */
void cluster_end(struct cluster *cluster);
void cluster_free(struct cluster *cluster);

/* Answers a request with the status of all members. */
enum MHD_Result cluster_status(struct exchange *exchange);

#endif
