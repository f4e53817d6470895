/*
 * lookups: pipelines many read requests that all call the same protocol method, and reads the
 * cluster's clock.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_LOOKUPS_H
#define CTL_FILES_LOOKUPS_H

#include <jansson.h>

#include "ctl.h"

/* Sends one read for each map of parameters in the list `requests`. For each result, in the same
 * order, appends a map to the list `answers`. The map contains the result's values for `keys`, a
 * NULL-terminated array. Returns NULL if all reads succeed. Otherwise returns the result of the
 * first failed read, which the caller frees. `ctl->client` must already be open. */
struct qo_result *lookups_run(struct ctl *ctl, const char *method, json_t *requests,
                              const char *const *keys, json_t *answers);

/* Sets the cluster's time minus that of this host. Returns an exit status. */
int lookups_read_clock(struct ctl *ctl, int64_t *offset_us_out);

#endif
