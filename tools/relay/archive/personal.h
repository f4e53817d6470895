/* personal: removes from an event the values that order.forget would erase. Thread: the worker. */
#ifndef RELAY_ARCHIVE_PERSONAL_H
#define RELAY_ARCHIVE_PERSONAL_H

#include <jansson.h>

#include "relay.h"

struct personal_names {
    /* For each machine, an object whose keys are the attributes that any version marks. */
    json_t *by_machine;
    json_t *versions; /* The keys MACHINE@VERSION of the definitions that were read. */
    json_t *renames;  /* See tools/renames.h. */
};

/* Reads the definitions that are new. Returns false if one could not be read; if waiting cannot
 * resolve this, also sets `*status`. */
bool personal_update(struct personal_names *names, struct relay *relay, int *status);
/* Returns the JSON of `event`, which was read before the last update. Release it with free(). */
char *personal_print(const struct personal_names *names, const struct qo_event *event);
void personal_free(struct personal_names *names);

#endif
