/* samples: collects and prints the orders that a plan shows before and after their migration.
 * Thread: main. */
#ifndef CTL_VERSIONS_SAMPLES_H
#define CTL_VERSIONS_SAMPLES_H

#include "ctl.h"

#include <jansson.h>

/* Adds the samples of a page of machine.plan to the array `samples`, unless it has one for the
 * same attribute and change. */
void samples_collect(json_t *samples, const struct qo_result *page);

void samples_print(const json_t *samples);

#endif
