/*
 * jobs: a *queue run* (`--queues`), which has the usual faults, but its own machines
 * (definitions.h), model (naive.h) and clients. oracle.h lists the checks of each take.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_JOBS_JOBS_H
#define SIMULATION_JOBS_JOBS_H

#include <stdbool.h>

/* Call it before the members start. */
void jobs_start(void);
/* Ends the random writes, and the faults of the workers. */
void jobs_stop(void);
/* Checks that single changes wake the waiting takes, and that idle workers write no entries. Call
 * it when all members have caught up. */
void jobs_check_end(bool clocks_jumped);

#endif
