/* Filters of consumers: see state.h. Thread: any; pure. */
#include "consumers/state.h"

struct feed_filter
consumer_feed_filter(const struct consumer_state *state, uint64_t from_seq)
{
    const struct consumer_names *machines = &state->filters[CONSUMER_MACHINES],
                                *states = &state->filters[CONSUMER_STATES];
    return (struct feed_filter){
        .from_seq = from_seq,
        .limit = QO_LIMIT_MAX,
        .machines = machines->present ? machines->names : NULL,
        .machines_count = machines->count,
        .states = states->present ? states->names : NULL,
        .states_count = states->count,
        /* The feed must not report removed events as lost. Machines keep their events for
         * different periods, so the consumer may still have to process events that are older than
         * removed ones. A real loss is detected elsewhere: the command that removes events stops
         * every consumer that has not processed them. */
        .skip_removed = true,
    };
}
