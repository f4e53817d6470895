/* The parts that the files of machine/probe.h share. Thread: any; pure. */
#ifndef MACHINE_PROBE_VALUES_H
#define MACHINE_PROBE_VALUES_H

#include "decide/evaluate.h"

/* Reads the attributes of an order, for evaluate(). */
void probe_load_values(const struct machine *machine, struct bytes attributes,
                       struct attribute_values *values_out);
/* Computes a number, or 0 or 1 for a condition. Returns false if the result has another type, is
 * absent or is out of range. A long double holds every int64_t exactly. */
bool probe_compute(struct evaluation evaluation, struct bytes code, long double *number_out);

#endif
