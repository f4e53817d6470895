/*
 * ages: for each state that is not final, the time at which its oldest order entered it, for
 * /metrics.
 *
 * The list of a state is sorted by this time, so the first order is the oldest. Imported orders are
 * the exception: their times have any order. They are all read once, and again whenever the oldest
 * one has left the state or more have been imported. Until such a search ends, the previous result
 * remains.
 *
 * Thread: loop; state_ages_search() on a thread of libuv's pool. While that function runs, the loop
 * calls only state_ages_get().
 */
#ifndef SERVER_ORDERS_AGES_H
#define SERVER_ORDERS_AGES_H

#include <stdint.h>

#include "common/bytes.h"
#include "store/store.h"

enum {
    STATE_AGES_MAX = 1024, /* States that are defined later get no value. Guessed. */
    /* Orders that one call of state_ages_search() reads, without those that have left their state.
     * Each of the latter is read at most once, unless an older imported order is still there. */
    STATE_AGES_READS_MAX = 2000,
};

struct state_ages;

struct state_age {
    struct bytes machine, state; /* They live as long as the registry. */
    bool has_order;
    int64_t entered_at;
};

/* The caller frees the result with mem_free(). */
struct state_ages *state_ages_new(void);

/* Visits the states in turn, each at most once. */
void state_ages_search(struct state_ages *ages, struct store *store);

/* Makes the results of state_ages_search() available to state_ages_get(). */
void state_ages_publish(struct state_ages *ages);

/* Omits the states whose first search has not ended. */
const struct state_age *state_ages_get(const struct state_ages *ages, uint32_t *count_out);

#endif
