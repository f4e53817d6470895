/*
 * takers: users that wait for PAID orders with order.take, and reopen them.
 *
 * This module checks that each order in an answer was taken according to the model, and that no two
 * answers contain the same transition. Thread: the simulator has only one.
 */
#ifndef SIMULATION_USERS_TAKERS_H
#define SIMULATION_USERS_TAKERS_H

#include <stdint.h>

void takers_start(void);
/* Returns the seq of the last event of an order that waits to be taken, or 0 if no order waits. */
uint64_t takers_first_left(void);

#endif
