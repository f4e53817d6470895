/*
 * forget_due: finds the orders that the period `forget` of their machine has passed.
 *
 * The search reads the events in sequence, as they reach the age of the period. It looks for those
 * that have left an order in a final state: its end, its import, and later amendments, which may
 * bring new personal data. Each such order gets a command KEEP_FORGET. This command also stores a
 * *mark*, the seq at which the search continues, so a new leader does not start from the beginning.
 *
 * Thread: the one that began the view.
 */
#ifndef APPLY_FORGET_DUE_H
#define APPLY_FORGET_DUE_H

#include <stdint.h>

#include "apply/entry.h"
#include "store/keep.h"

struct forget_search {
    int64_t now;    /* The time of the log. */
    uint32_t looks; /* The number of events that the search may still read. */
    /* The commands that were found, and the room for them. They must be executed in this sequence,
     * and in one log entry unless nothing else is executed in between. */
    struct keep *commands;
    uint32_t count, room;
    bool has_backlog; /* The search has found orders, and has stopped at a limit. */
};

/* Adds the next commands for one machine to `search`. */
void forget_find_due(struct store_view *view, uint16_t machine, struct forget_search *search);

/* Returns the next time after `now` at which forget_find_due() may find an order of the machine, or
 * INT64_MAX. The result may be too early. */
int64_t forget_next_due(struct store_view *view, uint16_t machine, int64_t now);

/* Returns the seq from which on the holds protect the machine's orders. */
uint64_t forget_limit(const struct store_keep *keep, uint16_t machine);

/* Counts the personal attributes that another version of the machine declares without `personal`.
 * If this number grows, orders that were forgotten may have personal values again, so their
 * machine's mark no longer counts. */
uint32_t forget_count_reclassified(const struct registry *registry, enum registry_view view,
                                   uint16_t machine);

#endif
