/*
 * machines: fetches and compiles definitions. A version never changes, so it is fetched once; a
 * cluster has at most QO_DEFINITIONS_MAX of them. Thread: the worker.
 */
#ifndef RELAY_MACHINES_H
#define RELAY_MACHINES_H

#include "machine/machine.h"
#include "relay.h"

struct machines {
    struct machine **items;
    size_t count;
};

/* Returns NULL if the version does not exist, if the relay may not read it, or if the relay is
 * stopping. Version 0 is the latest, and needs a call each time. */
const struct machine *machines_get(struct machines *machines, struct relay *relay, const char *name,
                                   uint64_t version);
void machines_clear(struct machines *machines);

#endif
