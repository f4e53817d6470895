/*
 * cache: fetches the definitions of machines from the cluster, each version only once.
 *
 * Thread: main. Memory: machines are valid until machine_cache_free().
 */
#ifndef CTL_MACHINES_CACHE_H
#define CTL_MACHINES_CACHE_H

#include <jansson.h>
#include <stdint.h>

#include "machine/machine.h"

struct ctl;

struct machine_cache {
    struct ctl *ctl;
    struct cached_machine *machines;
    uint32_t count, capacity;
};

/* Returns a version of a machine, or the latest one if `version` is 0. Returns NULL if it does not
 * exist, or if no node answers. */
const struct machine *machine_cache_get(struct machine_cache *cache, const char *name,
                                        uint64_t version);
void machine_cache_free(struct machine_cache *cache);

/* `object` is an order or event as JSON (tools/results.h). Replaces its deadline and the values of
 * its timestamp attributes by readable strings. */
void machine_cache_format_times(struct machine_cache *cache, json_t *object);

#endif
