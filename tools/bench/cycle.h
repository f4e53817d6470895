/*
 * cycle: the event that quorder-bench sends to an order in each state of its machine.
 *
 * These events move an order from state to state in an endless cycle. A machine is suitable if its
 * orders can be created without attributes, and if each state that they reach has an event that
 * leads to another state. That event must accept the string attribute `note`, and must not require
 * any other attribute. The built-in machine is cluster/definitions/bench.yaml.
 *
 * Thread: main.
 */
#ifndef BENCH_CYCLE_H
#define BENCH_CYCLE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

struct machine;

#define CYCLE_ATTRIBUTE "note"

struct cycle_step {
    bool exists; /* The state has a suitable event. */
    uint16_t to;
    struct bytes event, from_name, to_name; /* These point into `cycle.machine`. */
};

struct cycle {
    struct machine *machine;
    struct bytes source; /* The definition, which the caller owns. */
    struct bytes name;
    uint16_t initial;
    struct cycle_step steps[QO_STATES_MAX]; /* Indexed by state. */
};

/* Returns the built-in definition. */
struct bytes cycle_builtin(void);

/* Compiles the definition in `source`, which must outlive the cycle. Returns false after printing
 * why it is unsuitable. */
bool cycle_make(struct cycle *cycle_out, struct bytes source);
void cycle_free(struct cycle *cycle);

#endif
