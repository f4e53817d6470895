/*
 * naive: the model of a queue run (jobs.h), in place of checks/model.h. It executes the committed
 * entries on plain arrays, caches nothing, and shares only decoders with the code under test.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_JOBS_NAIVE_H
#define SIMULATION_JOBS_NAIVE_H

#include "checks/truth.h"

/* Lanes, articles and gates count from 1, and 0 means none. */
enum { JOBS = 48, JOB_LANES = 3, JOB_ARTICLES = 4, JOB_GATES = 4, JOB_RETRIES_MAX = 3 };

enum job_state { JOB_ABSENT, JOB_WAITING, JOB_WORKING, JOB_DONE };

struct job {
    enum job_state state;
    uint32_t machine_version;
    uint64_t version, entered_version, entered_seq, edited_seq;
    int64_t deadline;
    uint32_t lane, gate, article, units;
    bool is_held;
    int64_t idle_until; /* The start time, or 0. */
    uint32_t failures;  /* Consecutive ones. */
    int64_t failed_at;
};

/* The parameters of a take that select its jobs. */
struct job_query {
    uint32_t lane;
    uint32_t names; /* The version of the machine whose names the take uses. */
    bool has_schedule, has_failed;
    uint32_t retry_ms[JOB_RETRIES_MAX], retries_count;
};

/* The first reason why a take cannot get a job. */
enum job_obstacle {
    JOB_UNWANTED, /* It is not in the take's state or lane. */
    JOB_HELD,     /* The condition is false. */
    JOB_IN_BACKOFF,
    JOB_GATED,
    JOB_OUT_OF_STOCK,
    JOB_ELIGIBLE,
};

extern const struct truth_model naive_model;

enum job_obstacle naive_obstacle(const struct job *job, const struct job_query *query,
                                 int64_t time);
const struct job *naive_job(uint32_t number);
bool naive_has_gate(uint32_t gate);
/* Returns the number of stored definitions, in the sequence of definitions_command(). */
uint32_t naive_definitions(void);
uint8_t naive_level(void);
/* These return the time of the last entry, and the seq of the last event. */
int64_t naive_time(void);
uint64_t naive_seq(void);

#endif
