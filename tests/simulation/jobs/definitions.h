/*
 * definitions: the two machines of a queue run (jobs.h).
 *
 * A *job* waits in a lane. It refuses a take while it is held, before its start time, while its
 * article is out of stock, or while its *gate*, an order of the other machine, is closed or
 * missing. Each version of `job` renames the queue's state and the attribute that takes match.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_JOBS_DEFINITIONS_H
#define SIMULATION_JOBS_DEFINITIONS_H

#include "apply/entry.h"

enum { JOB_VERSIONS = 4, JOB_LEASE_MS = 700 };

/* A condition with `now` makes the leader poll, which could hide a forgotten order. So only some
 * runs have start times. */
void definitions_compile(bool has_start_times);
/* Returns the command that stores this version of `job`, or `gate` for 0. */
const struct command *definitions_command(uint32_t version);
const char *definitions_queue_name(uint32_t version);
const char *definitions_lane_name(uint32_t version);

#endif
