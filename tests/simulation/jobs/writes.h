/*
 * writes: all writes of a queue run (jobs.h) except takes. Each is sent once, through the
 * simulator's own server (server.h), and may be lost. Thread: the simulator has only one.
 */
#ifndef SIMULATION_JOBS_WRITES_H
#define SIMULATION_JOBS_WRITES_H

#include <stdbool.h>
#include <stdint.h>

void job_writes_start(void);
/* Sends the next step of the setup, and after that a random change of a job, a gate, the stock or
 * the definition. */
void job_writes_send_any(void);
void job_writes_send_event(uint32_t job, const char *event, int64_t delay_us);

#endif
