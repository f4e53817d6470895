/*
 * users: starts the takers, workers and listeners of a run, and checks at its end that the real
 * nodes (node/real_node.h) serve them. Thread: the simulator has only one.
 */
#ifndef SIMULATION_USERS_USERS_H
#define SIMULATION_USERS_USERS_H

#include <stdbool.h>

void users_start(void);
/* From now on, users inject no faults and wait for a long time. A request whose parcel was lost
 * would wait just as long, so this also renews the links. Call it again after any further fault. */
void users_stop(void);
/* Returns a description of work that users have yet to receive. Returns NULL if they have received
 * everything, or if the run has no users. */
const char *users_work_left(void);

/* Checks that no wake-up is lost: creates work several times, and expects the waiting users to
 * receive it promptly. Ends with users_check_release(). Call it last, when all members have caught
 * up. */
void users_check_end(bool clocks_jumped);
/* Disconnects all users, and checks that nothing of them remains on any node. */
void users_check_release(void);

#endif
