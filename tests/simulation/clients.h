/*
 * clients: the clients and consumers of the cluster. A client sends one request at a time and
 * repeats it with the same request id until the state machine has accepted or rejected it.
 * Sometimes a copy of a request arrives much later. Consumers read the feed from any member, each
 * from its last position.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_CLIENTS_H
#define SIMULATION_CLIENTS_H

#include <stdbool.h>
#include <stdint.h>

#include "server.h"

enum { CLIENTS_MAX = 12, CONSUMERS = 2 };
/* Client numbers from CLIENT_STREAM upwards belong to the writes of stream.h. */
enum { CLIENT_STREAM = 1000 };

/* Starts `count` clients and the consumers. `think_us` is the longest pause between two requests of
 * a client. */
void clients_start(unsigned count, int64_t think_us);
/* From now on, clients send no new requests, but still repeat those without an answer. */
void clients_stop(void);
/* From now on, some requests of clients are order.forget. */
void clients_forget(void);
/* Makes the clients raise the level of the cluster before they define the machine. */
void clients_upgrade_first(void);
/* From now on, some requests of clients change access control (model_guards()). */
void clients_guard(void);
/* Makes the first client send this write, in place of any request that it still repeats. */
void clients_write(const struct wish *wish);
bool clients_idle(void);
/* Returns how long the oldest unanswered request has waited. */
int64_t clients_waiting_us(void);
/* Adds a line about each waiting client to the story, the log of the simulation (story.h). */
void clients_describe(void);
/* Returns whether every consumer has received all events. */
bool consumers_done(void);

/* Sets how often requests and answers between clients and members are lost. */
void clients_set_loss(uint32_t permille);

/* Splits the clients into two groups for the next `for_us`, to provoke stale reads. One group sends
 * nothing but reads with short timeouts, all to `member`, until `member` reports that it does not
 * lead. The other group uses the other members. */
void clients_part(unsigned member, int64_t for_us);
/* Returns that member, or 0 if the clients are not split. */
unsigned clients_parted_member(void);

/* clients_send() delivers a copy of a request to `member` after `delay_us`. clients_fill_write()
 * fills `request` with a random write of one order. stream.c uses both. */
void clients_send(unsigned member, const struct request *request, int64_t delay_us);
void clients_fill_write(struct request *request);

/* Sends the answer to the sender of the request. Called by the server of member `id`. */
void clients_answer(unsigned id, const struct request *request, const struct answer *answer);

#endif
