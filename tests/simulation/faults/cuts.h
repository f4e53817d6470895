/*
 * cuts: in some runs, makes certain groups and timeouts cost as much as a whole entry, so that
 * entries are cut (apply/apply.h). Thread: the simulator has only one.
 */
#ifndef SIMULATION_FAULTS_CUTS_H
#define SIMULATION_FAULTS_CUTS_H

#include "common/bytes.h"

void cuts_start(uint64_t seed);
bool cuts_are_on(void);

/* Returns how many commands of the next committed entry the members must execute. */
uint32_t cuts_count_executed(struct bytes entry);

/* Call this before a member executes an entry. */
void cuts_prepare(struct bytes entry);

#endif
