/*
 * upgrade: the members of an old cluster begin with a release that does not support LEVEL_FLOOR
 * (engine/floor.h), and serve clients at level 1. During the faults, each one is killed at a random
 * time, and gets this release. Thread: the simulator has only one.
 */
#ifndef SIMULATION_UPGRADE_H
#define SIMULATION_UPGRADE_H

#include <stdbool.h>
#include <stdint.h>

/* Call it before the members start. All are upgraded within `within_us`. */
void upgrade_start(int64_t within_us);

/* Returns whether the member still starts with the old release. */
bool upgrade_is_pending(unsigned id);

/* Call it for each committed COMMAND_LEVEL. If that reaches the floor, checks that a majority runs
 * this release. */
void upgrade_check_step(uint8_t from, uint8_t to);

#endif
