/*
 * distance: counts the round trips between members that a piece of work takes. Three members run
 * without faults, and each message between them takes half of ROUND_TRIP_US. Disks, threads and the
 * connections of clients are fast, so a simulated duration is close to a number of round trips, and
 * does not depend on the host. The checks of checks/truth.h apply as in any other run.
 *
 * Each case has a file in this folder, and a line in cases.h and in CMakeLists.txt.
 * Thread: the simulator has only one. A process runs one case.
 */
#ifndef SIMULATION_DISTANCE_DISTANCE_H
#define SIMULATION_DISTANCE_DISTANCE_H

#include <stdbool.h>
#include <stdint.h>

#include "member.h"
#include "server.h"

enum {
    ROUND_TRIP_US = 40000,
    TRIPS_MAX = 4096,
    /* Client numbers from this one upwards belong to distance_ask(). */
    CLIENT_DISTANCE = 1 << 20,
    CLIENT_UNHEARD = CLIENT_DISTANCE - 1, /* Ignores its answers. */
};

/* -- The cluster ------------------------------------------------------------------------------- */

/* Starts the members with real nodes (node/real_node.h), and runs until the machine is defined. */
void distance_start(const struct members_options *members);
/* Returns the leader that accepts requests, or 0 if there is none. */
unsigned distance_leader(void);
void distance_run_for(int64_t us);
/* Runs until `is_done` returns true. After a simulated minute, ends the run with a finding. */
void distance_run_until(bool (*is_done)(void));

/* Called inside member_run(), at the moment when the member answers. May call distance_ask(). */
typedef void (*distance_answered)(void *context, const struct answer *answer);

/* Sends a request to the leader, which must decide it. The caller sets only `kind`, `count` and
 * `wishes`. `answered` may be NULL. */
void distance_ask(struct request request, distance_answered answered, void *context);
/* Returns whether all requests of distance_ask() are answered. */
bool distance_is_answered(void);
/* Creates an order, and runs until the answer. */
void distance_create(uint32_t order);
/* Called by clients_answer(). */
void distance_receive(const struct request *request, const struct answer *answer);

/* -- Counting ---------------------------------------------------------------------------------- */

/* The durations of one kind of work. */
struct trips {
    int64_t us[TRIPS_MAX];
    uint32_t count;
};

/* Adds the time from `since_us` until now. */
void trips_add(struct trips *trips, int64_t since_us);
/* Prints a percentile of the durations in round trips, and ends the run with a finding if it is
 * above `most`. `work` names the work, such as "a read". */
void trips_expect(struct trips *trips, const char *work, unsigned percentile, double most);

#endif
