/* Filters of consumers: see state.h. Thread: the one that began the view of the store. */
#include "common/assert.h"
#include "consumers/state.h"
#include "store/keep.h"

struct feed_filter
consumer_feed_filter(const struct consumer_state *state, uint64_t from_seq)
{
    const struct consumer_names *machines = &state->filters.machines,
                                *states = &state->filters.states;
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

static bool
note_seq(void *context, const struct event_record *event, const struct definition *definition)
{
    (void)definition;
    *(uint64_t *)context = event->seq;
    return true;
}

/* Reports whether the event is in the history of the order that has its id now. */
static bool
is_in_history(struct store_view *view, const struct event_record *event)
{
    const struct feed_history history = {
        .id = event->id, .from_version = event->version, .limit = 1};
    struct feed_history_page page;
    uint64_t seq = 0;
    return feed_read_history(view, &history, note_seq, &seq, &page) && seq == event->seq;
}

bool
consumer_read_order(struct store_view *view, const struct event_record *event, struct buf *bytes,
                    struct order_record *record)
{
    buf_clear(bytes);
    if (!store_view_get_order(view, event->id, bytes)) {
        return false;
    }
    if (!order_record_decode(buf_bytes(bytes), record)) {
        qo_fatal(FATAL_CORRUPT, "order '%.*s' does not decode", BYTES_FORMAT(event->id));
    }
    /* An id can be in use again only after a removal. */
    return record->seq == event->seq || store_first_kept(store_view_store(view), UINT16_MAX) == 0 ||
           is_in_history(view, event);
}

bool
consumer_state_selects(struct consumer_state *state, const struct event_record *event)
{
    const struct registry *registry = store_registry(store_view_store(state->view));
    struct order_record record;
    if (!consumer_accepts(&state->filters, registry, REGISTRY_PUBLISHED, event)) {
        return false;
    }
    if (state->filters.match.data == NULL ||
        consumer_seqs_have(state->shards[event->shard].matched, event->seq)) {
        return true;
    }
    state->compared++;
    return consumer_read_order(state->view, event, &state->scratch, &record) &&
           consumer_matches(&state->filters, registry, REGISTRY_PUBLISHED, &record);
}
