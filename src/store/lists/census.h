/*
 * census: the number of orders in each state of each machine.
 *
 * Each order that enters or leaves a state changes a counter in memory, so a transition costs only
 * two additions. The counters are written to the store at least once every CENSUS_EVERY events.
 * A reader takes the stored counters from its view (a snapshot), and adjusts them for the events
 * since they were written. So the result is exact for this view, and the time to compute it does
 * not depend on the number of orders.
 *
 *   meta 'N'                  the seq of the last event that the rows below include
 *   meta 'N' machine:be16     (state:le16 count:le64)*
 *
 * Thread: the state thread changes the counters. Any thread may call store_state_count().
 */
#ifndef STORE_LISTS_CENSUS_H
#define STORE_LISTS_CENSUS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "bounds.h"
#include "common/limits.h"

struct store;

enum {
    CENSUS_PAGE = 256, /* The number of states per page. Most machines need only one page. */
    CENSUS_PAGES = 65536 / CENSUS_PAGE,
};

struct census_page {
    _Atomic int64_t counts[CENSUS_PAGE];
    /* Increases by one for each order that enters the state. At startup, it is above 0 if the state
     * has orders. */
    _Atomic uint64_t entered[CENSUS_PAGE];
};

struct census_machine {
    _Atomic(struct census_page *) pages[CENSUS_PAGES]; /* Allocated when needed, and kept. */
    /* A count has changed since the machine's row was written. */
    bool changed;
};

struct census {
    /* Allocated when needed, and kept. */
    _Atomic(struct census_machine *) machines[QO_DEFINITIONS_MAX];
    uint64_t written_seq;
};

/* Loads the stored counters, and adjusts them for the events since they were written. If the store
 * comes from an older release without these counters, the function has to read all events. Returns
 * true if it has read more than CENSUS_EVERY events. The caller must then write a census, or every
 * reader would count these events again. */
bool census_open(struct store *store);
void census_close(struct store *store);
void census_add(struct store *store, uint16_t machine, uint16_t state, int64_t more);
/* Reports whether CENSUS_EVERY asks for a census in the commit that ends with event `seq`. */
bool census_due(const struct store *store, uint64_t seq);
/* Adds the rows with the counters, which include all events up to `seq`, to store->batch. All index
 * rows of these events must be written with this batch or before it (late.h). */
void census_put(struct store *store, uint64_t seq);

#endif
