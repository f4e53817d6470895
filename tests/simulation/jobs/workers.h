/*
 * workers: the users (users/user.h) of a queue run. They take jobs through the real handler, and
 * finish, fail, postpone or abandon them. Thread: the simulator has only one.
 */
#ifndef SIMULATION_JOBS_WORKERS_H
#define SIMULATION_JOBS_WORKERS_H

void job_workers_start(void);
/* From now on, takes wait only briefly, so that idle workers send many of them. */
void job_workers_poll(void);

#endif
