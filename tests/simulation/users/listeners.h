/*
 * listeners: users that follow the feed. Two call feed.read with `wait_ms`, and two subscribe and
 * grant credit in small portions. One of each pair reads only some shards. A listener continues
 * from its position when it connects to another member.
 *
 * This module checks that each listener receives every event of its shards once, in sequence, and
 * within its credit. Thread: the simulator has only one.
 */
#ifndef SIMULATION_USERS_LISTENERS_H
#define SIMULATION_USERS_LISTENERS_H

#include <stdint.h>

void listeners_start(void);
/* Returns the seq of an event that a listener has yet to receive, or 0 if all have caught up. */
uint64_t listeners_first_left(void);

#endif
