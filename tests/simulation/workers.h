/*
 * workers: clients that share the events of a consumer. A lease reserves some events for one worker
 * for a limited time. Workers fail to process some events, and let some leases expire.
 *
 * This module checks that each event is processed after all earlier events of its order, and that
 * all events have been processed when the simulation ends. The state of the consumer (positions,
 * leases, and orders that wait after a failed event) is checked elsewhere: it is part of each
 * member's digest (a hash of its state), and truth.h compares the digests of all members. Thread:
 * the simulator has only one.
 */
#ifndef SIMULATION_WORKERS_H
#define SIMULATION_WORKERS_H

#include <stdbool.h>

#include "server.h"

enum { CLIENT_WORKER = 100000 }; /* Clients with this number or a higher one are workers. */

void workers_start(void);
/* Stops injecting faults: from now on, workers process every event and report the success. */
void workers_stop(void);
/* Returns whether all events are processed, or there are no workers. */
bool workers_done(void);

/* Adds the events that are not processed yet to the story, the log of the simulation (story.h). */
void workers_describe(void);

/* Called by clients_answer() with the answer to a request of a worker. */
void workers_answered(const struct request *request, const struct answer *answer);

#endif
