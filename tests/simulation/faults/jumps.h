/* jumps: sets the members' wall clocks, and plays the operator who accepts a doubtful time. Thread:
 * the simulator has only one. */
#ifndef SIMULATION_FAULTS_JUMPS_H
#define SIMULATION_FAULTS_JUMPS_H

#include "apply/entry.h"

#define YEAR_US (INT64_C(365) * 86400 * 1000000)

/* Moves the clocks of `count` members, from `first` on. */
void jumps_move(unsigned first, unsigned count, int64_t by_us);
/* Moves one, two or all clocks by minutes, hours or a year. */
void jumps_strike(unsigned id);
/* Lets an operator accept the time, if this member leads and doubts it. */
void jumps_accept(unsigned id);
/* From now on, an operator accepts each time that a leader doubts. */
void jumps_start_operator(void);
/* Checks that only an operator lets the log's time leap. Called once for each committed entry. */
void jumps_check_entry(uint64_t index, const struct entry_header *header);

#endif
