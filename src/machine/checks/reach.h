/*
 * reach: finds out which states lead to which others, over any number of events.
 *
 * Thread: any. Memory: allocated in the arena that is passed to reach_make().
 */
#ifndef MACHINE_CHECKS_REACH_H
#define MACHINE_CHECKS_REACH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"

struct reach;

/* Starts with `count` states and no events: each state leads only to itself. */
struct reach *reach_make(struct arena *arena, uint16_t count);

/* Whether an order can get from one state to the other. */
bool reach_leads(const struct reach *reach, uint16_t from, uint16_t to);

/* Adds an event from one state to the other. */
void reach_add(struct reach *reach, uint16_t from, uint16_t to);

#endif
