/*
 * steps: the events to replay. They are derived from the rows of the input (rows.h), one row for
 * each order, and sorted by time across all rows.
 *
 * A row has a timestamp for each step that happened. Each timestamp implies one event: `create`,
 * `approve`, `ship` or `deliver`. If these events do not bring the order to the state in the row's
 * column `status`, an event that leads to this state is added. It gets the timestamp of the latest
 * step. The data may imply a step that the machine does not allow. Such a step is sent unchanged,
 * and the cluster refuses it. In contrast, `quorderctl order import` plans only events that the
 * machine allows (ctl/files/plan.h).
 *
 * Thread: main.
 */
#ifndef REPLAY_STEPS_H
#define REPLAY_STEPS_H

#include <stdbool.h>
#include <stdint.h>

#include "files/plan.h"
#include "quorder.h"
#include "rows.h"

enum { STEP_WHY_SIZE = 160, STEPS_OF_A_ROW_MAX = ROW_STEPS + 1 };

enum step_outcome {
    STEP_OPEN, /* Not sent, or in flight. */
    STEP_ACKNOWLEDGED,
    STEP_REFUSED,
    STEP_FAILED, /* Not executed, for a reason that has nothing to do with the data. */
    STEP_UNKNOWN,
};

struct step {
    uint32_t row;
    uint32_t next; /* The next step of the same row that waits to be sent, or STEP_NONE. */
    int64_t at_us;
    struct plan_step plan; /* The event with its attributes. */
    /* The `enum row_time` that implies this step, or ROW_STEPS for the extra event that leads to
     * the row's status. */
    uint8_t rank;
    uint8_t outcome; /* enum step_outcome */
    bool replayed;
    enum qo_code code;
    char why[STEP_WHY_SIZE]; /* The error message, unless the step was acknowledged. */
};
#define STEP_NONE UINT32_MAX

struct steps {
    struct step *items; /* Sorted by time, then by row, then by rank. */
    uint32_t count;
};

void steps_make(struct steps *steps_out, const struct rows *rows);
void steps_free(struct steps *steps);

/* Returns the name of the step's event, or "create" for a creation. */
struct bytes step_event(const struct machine *machine, const struct step *step);

#endif
