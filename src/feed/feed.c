/* See feed/feed.h. Thread: readers. */
#include "feed/feed.h"

#include <stdlib.h>

#include "common/assert.h"
#include "machine/machine.h"
#include "store/keep.h"
#include "store/movement.h"

enum { MATCHES = 64 }; /* Each read caches a struct match for up to this many definitions. */

/* Whether the filter accepts the events of a definition. Computed once for each definition. */
struct match {
    bool known;
    uint16_t definition;
    bool machine;
    uint64_t states[QO_STATES_MAX / 64]; /* A bit for each state of the definition. */
};

struct reading {
    const struct registry *registry;
    const struct feed_filter *filter;
    bool shards[QO_SHARDS_MAX];
    struct match matches[MATCHES]; /* Indexed by the definition's number modulo MATCHES. */
};

static struct match
compute_match(const struct feed_filter *filter, const struct definition *definition)
{
    struct match match = {.known = true, .definition = definition->number};
    match.machine = filter->machines == NULL;
    for (size_t i = 0; i < filter->machines_count && !match.machine; i++) {
        match.machine = bytes_equal(filter->machines[i], machine_name(definition->machine));
    }
    if (filter->states == NULL) {
        memset(match.states, 0xff, sizeof match.states);
    }
    for (size_t i = 0; filter->states != NULL && i < filter->states_count; i++) {
        int32_t state = machine_state_find(definition->machine, filter->states[i]);
        if (state >= 0) {
            match.states[state / 64] |= UINT64_C(1) << (state % 64);
        }
    }
    return match;
}

static bool
names_order(const struct feed_filter *filter, struct bytes id)
{
    return filter->orders == NULL || bsearch(&id, filter->orders, filter->orders_count, sizeof id,
                                             bytes_compare_items) != NULL;
}

static bool
names_resource(const struct feed_filter *filter, const struct event_record *event)
{
    return filter->resources == NULL || movements_match(event->movements, event->seq,
                                                        filter->resources, filter->resources_count);
}

static bool
filter_accepts(struct reading *reading, const struct event_record *event,
               const struct definition *definition)
{
    if ((reading->filter->shards != NULL && !reading->shards[event->shard]) ||
        (reading->filter->skip_imported && event->event == RECORD_IMPORT) ||
        !names_order(reading->filter, event->id) || !names_resource(reading->filter, event)) {
        return false;
    }
    struct match *match = &reading->matches[event->definition % MATCHES];
    if (!match->known || match->definition != event->definition) {
        *match = compute_match(reading->filter, definition);
    }
    return match->machine && (match->states[event->to / 64] >> (event->to % 64) & 1) != 0 &&
           (reading->filter->accepts == NULL ||
            reading->filter->accepts(reading->filter->accepts_context, event));
}

static void
begin_reading(struct reading *reading, struct store_view *view, const struct feed_filter *filter)
{
    *reading = (struct reading){
        .registry = store_registry(store_view_store(view)),
        .filter = filter,
    };
    for (size_t i = 0; filter->shards != NULL && i < filter->shards_count; i++) {
        if (filter->shards[i] < QO_SHARDS_MAX) {
            reading->shards[filter->shards[i]] = true;
        }
    }
}

/* Decodes an event and returns its definition. */
static const struct definition *
decode_event(const struct registry *registry, uint64_t seq, struct bytes bytes,
             struct event_record *event_out)
{
    if (!event_record_decode(seq, bytes, event_out)) {
        qo_fatal(FATAL_CORRUPT, "event %llu does not decode", (unsigned long long)seq);
    }
    const struct definition *definition =
        registry_get(registry, REGISTRY_PUBLISHED, event_out->definition);
    if (definition == NULL || event_out->to >= machine_state_count(definition->machine)) {
        qo_fatal(FATAL_CORRUPT, "event %llu refers to definition %u, state %u, which do not exist",
                 (unsigned long long)seq, (unsigned)event_out->definition, (unsigned)event_out->to);
    }
    return definition;
}

uint64_t
feed_first_seq(struct store *store, const struct bytes *machines, size_t machines_count)
{
    uint64_t first = store_first_kept(store, UINT16_MAX);
    if (first > 0 && machines != NULL) {
        first = 0;
        for (size_t i = 0; i < machines_count; i++) {
            int32_t machine =
                registry_machine(store_registry(store), REGISTRY_PUBLISHED, machines[i]);
            uint64_t of_machine = machine < 0 ? 0 : store_first_kept(store, (uint16_t)machine);
            first = of_machine > first ? of_machine : first;
        }
    }
    return first == 0 ? 1 : first;
}

/* Called when the events from `from` to `end` - 1 are missing in the store. Ends the node unless
 * they may have been removed as old data (store/keep.h). */
static void
check_gap(const struct store *store, uint64_t from, uint64_t end)
{
    if (from < end && end > store_first_kept(store, UINT16_MAX)) {
        qo_fatal(FATAL_CORRUPT, "event %llu is missing", (unsigned long long)end - 1);
    }
}

static void
read_listed(struct reading *reading, struct store_view *view, feed_event_fn each, void *context,
            struct feed_page *page)
{
    const struct feed_filter *filter = reading->filter;
    struct buf bytes = {0};
    for (; page->looked < filter->seqs_count; page->looked++) {
        struct event_record event;
        uint64_t seq = filter->seqs[page->looked];
        buf_clear(&bytes);
        if (!store_view_get_event(view, seq, &bytes)) {
            qo_fatal(FATAL_CORRUPT, "event %llu is missing", (unsigned long long)seq);
        }
        const struct definition *definition =
            decode_event(reading->registry, seq, buf_bytes(&bytes), &event);
        if (seq >= page->next_seq && filter_accepts(reading, &event, definition)) {
            if (!each(context, &event, definition)) {
                page->full = true;
                break;
            }
            page->given++;
        }
    }
    uint64_t next_seq = page->full ? filter->seqs[page->looked] : filter->seqs_end;
    page->next_seq = next_seq > page->next_seq ? next_seq : page->next_seq;
    buf_free(&bytes);
}

struct feed_page
feed_read(struct store_view *view, const struct feed_filter *filter, feed_event_fn each,
          void *context)
{
    QO_PRE(filter->limit >= 1 && filter->limit <= QO_LIMIT_MAX);
    struct reading reading;
    struct store *store = store_view_store(view);
    uint64_t first = feed_first_seq(store, filter->machines, filter->machines_count);
    /* With `skip_removed`, reading starts at seq 1. Machines keep their events for different
     * periods, so events before `first` may still exist. */
    uint64_t oldest = filter->skip_removed ? 1 : first;
    struct feed_page page = {
        .next_seq = filter->from_seq <= 1 ? oldest : filter->from_seq,
        .high_seq = store_view_applied(view)->seq,
    };
    page.lost = page.next_seq < first && !filter->skip_removed;
    if (page.lost) {
        return page;
    }
    if (page.next_seq > page.high_seq) {
        return page; /* The caller waits for new events. */
    }
    begin_reading(&reading, view, filter);
    if (filter->seqs != NULL) {
        read_listed(&reading, view, each, context, &page);
        return page;
    }
    struct store_events *events = store_events_begin(view, page.next_seq, false);
    while (page.given < filter->limit && page.looked < QO_FEED_LOOK_MAX) {
        struct event_record event;
        struct bytes bytes;
        uint64_t seq;
        if (!store_events_next(events, &seq, &bytes)) {
            check_gap(store, page.next_seq, page.high_seq + 1);
            page.next_seq = page.high_seq + 1;
            break;
        }
        /* Without `skip_removed`, only events of machines outside the filter can be missing. */
        check_gap(store, page.next_seq, seq);
        const struct definition *definition = decode_event(reading.registry, seq, bytes, &event);
        if (filter_accepts(&reading, &event, definition)) {
            if (!each(context, &event, definition)) {
                page.full = true;
                break;
            }
            page.given++;
        }
        page.looked++;
        page.next_seq = seq + 1;
    }
    store_events_end(events);
    QO_POST(page.next_seq <= page.high_seq + 1);
#if defined(QO_MUTANT_FEED_ONE_OFF)
    page.next_seq += page.given > 0; /* Skips an event at each call. */
#endif
    return page;
}
