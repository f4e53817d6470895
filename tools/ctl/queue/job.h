/*
 * job: runs the program of `order take --exec` for one order.
 *
 * Thread: main.
 */
#ifndef CTL_QUEUE_JOB_H
#define CTL_QUEUE_JOB_H

#include "ctl.h"

struct job {
    bool has_run; /* False if the program could not be started. */
    /* Why the program failed, such as "ended with status 3: unknown postcode", or "" if the program
     * succeeded. */
    char failure[QO_REASON_MAX + 1];
    /* The program's result (see job_run()), or NULL. These attributes are sent with the event that
     * the option --done names. */
    struct qo_attributes *attributes;
};

/* Runs the program of --exec. The program's *result* is the last JSON object in its output
 * (printed.h). Prints the rest of the output, and reports problems. */
void job_run(const struct ctl *ctl, const struct qo_order *order, struct job *out);
void job_free(struct job *job);

/* Reports that the program of --exec is missing or not executable. */
void job_report_start_error(const struct ctl *ctl, int error);

#endif
