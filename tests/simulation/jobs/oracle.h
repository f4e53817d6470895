/*
 * oracle: judges takes. After every command, it scans the whole queue of the model (naive.h) for
 * each pending take. A job is eligible *throughout* a take if all these scans have found it
 * eligible.
 *
 *   eligible      a taken job is eligible when its entry executes, and not in backoff
 *   not empty     a response is not empty if a job was eligible throughout
 *   oldest first  a take passes over no older job that was eligible throughout
 *   fair stock    nor over an older claim of the same article, even if stock arrives meanwhile
 *   response      it has exactly the taken jobs, each with its `attempt`
 *
 * A take may pass over a job if the cache has overflowed, or if the job, its article or its gate is
 * reserved for another candidate. The leader only polls jobs with a start time, so these need not
 * be found at once. Thread: the simulator has only one. Memory: takes are never freed.
 */
#ifndef SIMULATION_JOBS_ORACLE_H
#define SIMULATION_JOBS_ORACLE_H

#include "common/list.h"
#include "jobs/naive.h"
#include "wire/response.h"

/* A set of jobs is a uint64_t. */
#define JOB_BIT(number) (UINT64_C(1) << (number))

struct job_take {
    uint32_t number; /* The request's `trace` has it. */
    struct job_query query;
    uint64_t first_seq; /* Of the events during the take. */
    bool is_answered;

    uint64_t always_eligible, always_ready; /* *Ready* is eligible except for stock. */
    enum job_obstacle first_obstacles[JOBS];
    struct list_link link;

    /* From the search that has chosen the candidates (searches.c). */
    bool has_overflowed;
    uint64_t candidates;
    uint64_t reserved; /* The candidates of other takes. */

    uint32_t taken_count;
    struct {
        uint32_t job, attempt;
        uint64_t version;
    } taken[MODEL_GROUP_MAX];
};

struct job_take *oracle_begin(const struct job_query *query);
/* Called when the worker no longer waits for the take, which may still be executed. */
void oracle_end(struct job_take *take);
struct job_take *oracle_take_of(struct bytes trace);

/* Scans the queue at this cluster time. Returns a pending take with an eligible job, or NULL. */
const struct job_take *oracle_scan(int64_t time);
/* Called just before the take gets the job. */
void oracle_check_choice(struct job_take *take, uint32_t number);
void oracle_check_response(struct job_take *take, const struct wire_order *orders, uint32_t count);

#endif
