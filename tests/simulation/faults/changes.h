/*
 * changes: a simulated operator who changes the membership during the faults. The operator adds
 * members as spares (which neither vote nor receive entries), assigns roles and removes members,
 * but always leaves a majority of healthy voters.
 *
 * Checks the reported outcome of each change: a successful change is committed, a failed one never
 * is, and each outcome is reported once. Thread: the simulator has only one.
 */
#ifndef SIMULATION_CHANGES_H
#define SIMULATION_CHANGES_H

#include <stdint.h>

/* Starts the changes, with at most `gap_us` between two of them. */
void changes_start(int64_t gap_us);
void changes_stop(void);

#endif
