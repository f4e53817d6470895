/*
 * spread: distributes the removal of old data over many entries. A *removal* is a command that
 * deletes a range of KEEP_RANGE_ORDERS orders. A search for old data (keeping.h) determines how
 * many removals are needed.
 *
 * An entry contains at most one removal, so that the commands and reads behind it wait only for a
 * few milliseconds. The next removal is due as soon as the previous one was executed. In addition,
 * one is due for each KEEP_RANGE_ORDERS operations that clients propose. So even under load, when
 * entries wait longer for their execution, one order can be removed for each operation. Removal
 * therefore keeps up with the clients, because creating an order takes at least one operation.
 *
 * Thread: loop.
 */
#ifndef ENGINE_SPREAD_H
#define ENGINE_SPREAD_H

#include <stdbool.h>
#include <stdint.h>

struct spread {
    uint32_t left;       /* Removals that were not proposed yet. */
    uint32_t in_flight;  /* Removals that were proposed, but not executed yet. */
    uint32_t operations; /* Clients' operations that no removal has matched yet. */
};

void spread_begin(struct spread *spread, uint32_t removals);
/* Returns whether the next entry should contain a removal. */
bool spread_is_due(const struct spread *spread);
void spread_removal_proposed(struct spread *spread);
void spread_operations_proposed(struct spread *spread, uint32_t operations);
void spread_removal_executed(struct spread *spread);
/* Counts a proposed removal as not proposed yet. */
void spread_removal_failed(struct spread *spread);
/* Returns whether all removals were executed. */
bool spread_has_ended(const struct spread *spread);

#endif
