/*
 * index: a hash table that finds filters of feed streams (filters.h) by a name, such as the id of
 * an order or an attribute's value. With this table, the gateway need not compare each event with
 * every filter. Several filters may be stored under the same name.
 *
 * Thread: any, one at a time (under the mutex of streams.c). A zeroed `struct index` is empty.
 * Names are not copied: each must stay valid until its entry is removed.
 */
#ifndef GATE_FEED_INDEX_H
#define GATE_FEED_INDEX_H

#include <stdint.h>

#include "gate_limits.h"

struct filter;

struct index_entry {
    struct index_entry *next;
    uint64_t hash;
    const char *name;
    struct filter *filter;
};

struct index {
    struct index_entry *buckets[GATE_INDEX_BUCKETS];
    uint32_t count;
};

void index_add(struct index *index, const char *name, struct filter *filter);
/* Removes an entry, which must exist. */
void index_remove(struct index *index, const char *name, const struct filter *filter);

/* Returns the first entry with this name, or NULL. */
const struct index_entry *index_find(const struct index *index, const char *name);
/* Returns the next entry with the same name, or NULL. */
const struct index_entry *index_next(const struct index_entry *entry);

#endif
