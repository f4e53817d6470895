/*
 * flow_run: runs the steps of a flow (a test case, see flow.h), and compares the results with the
 * expected ones.
 *
 * The steps run on a rehearsal (src/rehearsal), which executes commands in this process. Each step
 * is decoded and executed by the same code as on a node, and its result has the form that a client
 * would receive.
 *
 * Thread: main, because flow_run_step() sets the time that the whole process uses as `now`
 * (tools/times.h). One run at a time.
 */
#ifndef CTL_MACHINES_FLOW_RUN_H
#define CTL_MACHINES_FLOW_RUN_H

#include <stdbool.h>

#include "common/bytes.h"
#include "flows/flow.h"
#include "machine/machine.h"

struct flow_run;
struct rehearsal;

/* Returns a new run, which has no machines, orders or resources yet. Returns NULL and sets errno if
 * its temporary store cannot be created. */
struct flow_run *flow_run_open(void);
void flow_run_close(struct flow_run *run); /* NULL is allowed. */

struct rehearsal *flow_run_rehearsal(struct flow_run *run);

/* Adds a machine. Versions of the same machine must come in ascending order. Like a cluster, the
 * rehearsal does not allow gaps between versions. So this function adds dummy definitions for the
 * versions that the user has omitted. Returns false and fills `error_out` if the definition is
 * refused. */
bool flow_run_add_machine(struct flow_run *run, const struct machine *machine, struct bytes source,
                          struct machine_error *error_out);

/* Returns the number of the latest definition of a machine that has been added. */
uint32_t flow_run_latest_number(const struct flow_run *run, struct bytes name);

/* Returns the version of the machine that a step creates an order of, or that its order has.
 * Returns NULL if there is no such machine or order. */
const struct machine *flow_run_machine(struct flow_run *run, const struct flow_step *step);

/* Runs a step. If the result is not the expected one, appends the expected and the actual result to
 * `why`, without a full stop, and returns false. Modifies the step: its attribute values are
 * converted to the types that the machine declares. */
bool flow_run_step(struct flow_run *run, const struct flow_step *step, struct buf *why);

#endif
