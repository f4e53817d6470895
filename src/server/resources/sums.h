/*
 * sums: how many resources of each kind are held, free and exhausted, for /metrics.
 *
 * The sums are not kept up to date with each command, which would make commands slower. Instead, a
 * background pass reads the rows of all resources, QO_RESOURCE_SUMS_ROWS of them each second, so a
 * pass over a million resources takes 100 s. A new pass begins only if entries were executed since
 * the start of the last one. Only the first QO_RESOURCE_SUMS_KINDS kinds are counted.
 *
 * Thread: loop; resource_sums_count() on a thread of libuv's pool. While that function runs, the
 * loop calls only resource_sums_get().
 */
#ifndef SERVER_RESOURCES_SUMS_H
#define SERVER_RESOURCES_SUMS_H

#include <stdint.h>

#include "store/store.h"

struct resource_sums;

/* One resource may have 2^53 units, so their sum may exceed every integer type. */
struct resource_sum {
    double held;
    double free;        /* Free units. Omits unused resources with the default capacity. */
    uint64_t exhausted; /* The number of resources without a free unit. */
};

/* The caller frees the result with mem_free(). */
struct resource_sums *resource_sums_new(void);

/* Reads the next rows of the pass in progress, or begins a new pass. */
void resource_sums_count(struct resource_sums *sums, struct store *store);

/* Call this after resource_sums_count(). If a pass is complete, its sums become the result. */
void resource_sums_publish(struct resource_sums *sums);

/* Returns the result of the last complete pass, an array with one element for each kind of
 * resource, indexed by the kind's number (store/registry.h). */
const struct resource_sum *resource_sums_get(const struct resource_sums *sums,
                                             uint32_t *kinds_count_out);

#endif
