/*
 * job: runs the program of `order take --exec` for one order.
 *
 * Thread: main. The program is started and awaited on another thread, so that the main thread can
 * keep the lease.
 */
#ifndef CTL_QUEUE_JOB_H
#define CTL_QUEUE_JOB_H

#include <pthread.h>

#include "ctl.h"

struct job {
    const struct ctl *ctl;
    const struct qo_order *order;
    pthread_t thread;
    bool has_thread;
    pthread_mutex_t mutex; /* Protects `has_ended`. */
    pthread_cond_t ended;
    bool has_ended;

    /* The following fields are valid after the program has ended. */
    int64_t ended_us; /* A time of clock_monotonic_us(). */
    bool has_run;     /* False if the program could not be started. */
    /* Why the program failed, such as "ended with status 3: unknown postcode", or "" if the program
     * succeeded. */
    char failure[QO_REASON_MAX + 1];
    /* The program's result (see job_start()), or NULL. These attributes are sent with the event
     * that the option --done names. */
    struct qo_attributes *attributes;
};

/* Returns the `attempt` of a taken order, or 1 if the node has omitted it. */
uint32_t job_attempt(const struct qo_order *order);

/* Starts the program of --exec. The program's *result* is the last JSON object in its output
 * (printed.h). Prints the rest of the output, and reports problems. */
void job_start(const struct ctl *ctl, const struct qo_order *order, struct job *job);
/* Waits until the program has ended, or until a time of clock_monotonic_us(), which may be
 * INT64_MAX. Returns whether the program has ended. */
bool job_wait(struct job *job, int64_t until_us);
/* The program must have ended. */
void job_free(struct job *job);

/* Reports that the program of --exec is missing or not executable. */
void job_report_start_error(const struct ctl *ctl, int error);

#endif
