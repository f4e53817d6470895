/*
 * workers: users that share the events of a consumer with consumer.take and consumer.done. A lease
 * reserves some events for one worker for a limited time. Workers fail to process some events, and
 * let some leases expire. Sometimes they pause the consumer. An operator creates the consumer,
 * retries its dead letters, and has events delivered again. A second consumer has `enters` and
 * `match`.
 *
 * This module checks that each event is processed after all earlier events of its order. The state
 * of the consumer (positions, leases, and orders that wait after a failed event) is checked
 * elsewhere: it is part of each member's digest (a hash of its state), and truth.h compares the
 * digests of all members. Thread: the simulator has only one.
 */
#ifndef SIMULATION_USERS_WORKERS_H
#define SIMULATION_USERS_WORKERS_H

#include <stdint.h>

void workers_start(void);
/* Returns the seq of the first event that is not processed yet, or 0 if all are. */
uint64_t workers_first_left(void);

#endif
