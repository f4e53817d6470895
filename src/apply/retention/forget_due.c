/* See apply/forget_due.h. Thread: the one that began the view. */
#include "apply/forget_due.h"

#include "apply/personal.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "machine/machine.h"
#include "store/forget.h"

/* A search that has passed this many events without an order to forget moves the mark, which costs
 * a log entry. Otherwise the next search reads them again. */
enum { MARK_EVERY = 1024 };

uint64_t
forget_limit(const struct store_keep *keep, uint16_t machine)
{
    for (uint32_t i = 0; i < keep->holds_count; i++) {
        const struct store_hold *hold = &keep->holds[i];
        if (hold->everything && (!hold->one_machine || hold->machine == machine)) {
            return 0;
        }
    }
    return keep_limit(keep, machine);
}

/* The versions of a machine, as far as the search needs them. */
struct versions_summary {
    const struct definition *first, *latest;
    uint32_t personal, reclassified;
};

static struct versions_summary
summarise(const struct registry *registry, enum registry_view view, uint16_t machine)
{
    struct arena arena = {0};
    struct versions_summary summary = {.first = NULL};
    /* The count is read first, so that `personal` covers at least the versions up to `latest`. */
    uint32_t definitions = registry_count(registry, view);
    struct personal personal = personal_list(registry, view, machine, &arena);
    for (uint32_t i = 0; i < definitions; i++) {
        const struct definition *definition = registry_get(registry, view, i);
        if (definition->machine_number != machine) {
            continue;
        }
        summary.first = summary.first == NULL ? definition : summary.first;
        summary.latest = definition;
        for (uint32_t n = 0; n < personal.count; n++) {
            int32_t found = machine_attribute_find(definition->machine, personal.names[n]);
            if (found >= 0 && !personal.found[n] &&
                !machine_attribute_personal(definition->machine, (uint16_t)found)) {
                personal.found[n] = true;
                summary.reclassified++;
            }
        }
    }
    summary.personal = personal.count;
    arena_free(&arena);
    QO_POST(summary.first != NULL);
    return summary;
}

uint32_t
forget_count_reclassified(const struct registry *registry, enum registry_view view,
                          uint16_t machine)
{
    return summarise(registry, view, machine).reclassified;
}

static void
decode_event(uint64_t seq, struct bytes encoded, struct event_record *event_out)
{
    if (!event_record_decode(seq, encoded, event_out)) {
        qo_fatal(FATAL_CORRUPT, "event %llu does not decode", (unsigned long long)seq);
    }
}

/* Reports whether the event has left an order of the machine in a final state. If so, decodes
 * it. */
static bool
is_ending(const struct registry *registry, uint16_t machine, uint64_t seq, struct bytes encoded,
          struct event_record *event_out)
{
    const struct definition *definition =
        registry_get(registry, REGISTRY_PUBLISHED, event_record_definition(encoded));
    if (definition != NULL && definition->machine_number != machine) {
        return false;
    }
    decode_event(seq, encoded, event_out);
    QO_ASSERT(definition != NULL);
    return event_out->event != RECORD_FORGET &&
           machine_state_final(definition->machine, event_out->to);
}

/* Returns the number of events to rewrite for the order of `ending`, or 0 if the order has left its
 * state, or is already forgotten with all `personal` attributes. */
static uint64_t
events_to_erase(struct store_view *view, const struct event_record *ending, uint32_t personal,
                struct buf *bytes)
{
    struct order_record record;
    struct event_record last;
    buf_clear(bytes);
    if (!store_view_get_order(view, ending->id, bytes)) {
        return 0;
    }
    if (!order_record_decode(buf_bytes(bytes), &record)) {
        qo_fatal(FATAL_CORRUPT, "the record of order %.*s does not decode",
                 BYTES_FORMAT(ending->id));
    }
    if (record.entered_seq > ending->seq) {
        return 0;
    }
    buf_clear(bytes);
    if (record.seq == ending->seq || !store_view_get_event(view, record.seq, bytes) ||
        bytes->size == 0) {
        return record.version;
    }
    decode_event(record.seq, buf_bytes(bytes), &last);
    bool forgotten = last.event == RECORD_FORGET && attributes_count(last.attributes) == personal;
    return forgotten ? 0 : record.version;
}

/* Returns the seq at which the search for the machine continues. */
static uint64_t
search_start(struct store_view *view, uint16_t machine, const struct versions_summary *versions)
{
    struct store_forget_mark mark = store_view_forget_mark(view, machine);
    uint64_t first = keep_first(store_view_keep(view), machine);
    int64_t oldest;
    if (mark.next_seq == 0 || mark.reclassified != versions->reclassified) {
        return keep_find_time(view, first, versions->first->at, &oldest);
    }
    return mark.next_seq > first ? mark.next_seq : first;
}

static void
add_command(struct forget_search *search, const struct definition *latest, uint64_t ending,
            uint64_t next_seq)
{
    QO_PRE(search->count < search->room);
    search->commands[search->count++] = (struct keep){.action = KEEP_FORGET,
                                                      .machine = machine_name(latest->machine),
                                                      .definition = latest->number,
                                                      .has_seq = true,
                                                      .seq = next_seq,
                                                      .from = ending};
}

/* Loads the order's events up to `seq` into RocksDB's block cache, as far as one entry can rewrite
 * them. They are spread over the files, and the state thread would read them one by one. */
static void
prefetch_events(struct store_view *view, uint64_t seq, struct buf *bytes)
{
    for (uint32_t left = store_replaced_max(); left > 0; left--) {
        struct event_record event;
        buf_clear(bytes);
        if (!store_view_get_event(view, seq, bytes) || bytes->size == 0) {
            return;
        }
        decode_event(seq, buf_bytes(bytes), &event);
        seq = event.prev;
    }
}

/* Adds the commands for the events from `start` to before `end`. Stops when the orders have about
 * as many events as one log entry may rewrite. */
static void
search_events(struct store_view *view, const struct versions_summary *versions, uint64_t start,
              uint64_t end, struct forget_search *search)
{
    const struct registry *registry = store_registry(store_view_store(view));
    struct store_events *events = store_events_begin(view, start, true);
    struct buf bytes = {0};
    struct bytes encoded;
    struct event_record event;
    uint64_t seq, next = start, marked = start, erased = 0;
    for (; search->looks > 0 && search->count < search->room; search->looks--) {
        if (!store_events_next(events, &seq, &encoded) || seq >= end) {
            next = end;
            break;
        }
        uint64_t more = is_ending(registry, versions->latest->machine_number, seq, encoded, &event)
                            ? events_to_erase(view, &event, versions->personal, &bytes)
                            : 0;
        if (more > 0 && erased > 0 && erased + more > store_replaced_max()) {
            break;
        }
        next = seq + 1;
        if (more > 0) {
            erased += more;
            marked = next;
            prefetch_events(view, seq, &bytes);
            add_command(search, versions->latest, seq, next);
        }
    }
    search->has_backlog |= next < end && erased > 0;
    if (search->count < search->room &&
        (next - marked >= MARK_EVERY || (search->looks == 0 && next > marked))) {
        add_command(search, versions->latest, 0, next);
    }
    buf_free(&bytes);
    store_events_end(events);
}

void
forget_find_due(struct store_view *view, uint16_t machine, struct forget_search *search)
{
    const struct registry *registry = store_registry(store_view_store(view));
    if (search->looks == 0 || search->count == search->room ||
        period_at(registry, REGISTRY_PUBLISHED, machine, search->now, machine_forget).us == 0) {
        return;
    }
    const struct versions_summary versions = summarise(registry, REGISTRY_PUBLISHED, machine);
    /* The period is read again, so that it is not older than the definition in the commands. A
     * definition that is newer than `now` would not count for the period. */
    int64_t period =
        period_at(registry, REGISTRY_PUBLISHED, machine, search->now, machine_forget).us;
    if (period == 0 || versions.latest->at > search->now) {
        return;
    }
    int64_t oldest;
    uint64_t start = search_start(view, machine, &versions);
    uint64_t limit = forget_limit(store_view_keep(view), machine);
    uint64_t end = keep_find_time(view, start, search->now - period + 1, &oldest);
    end = limit < end ? limit : end;
    if (end > start) {
        search_events(view, &versions, start, end, search);
    }
}

int64_t
forget_next_due(struct store_view *view, uint16_t machine, int64_t now)
{
    const struct registry *registry = store_registry(store_view_store(view));
    const struct period period =
        period_at(registry, REGISTRY_PUBLISHED, machine, now, machine_forget);
    if (period.us == 0) {
        return period.until;
    }
    int64_t oldest, due = period.until;
    struct store_events *events =
        store_events_begin(view,
                           keep_find_time(view, keep_first(store_view_keep(view), machine),
                                          now - period.us + 1, &oldest),
                           true);
    struct bytes encoded;
    struct event_record event;
    uint64_t seq;
    for (uint32_t looks = 1; store_events_next(events, &seq, &encoded); looks++) {
        if (is_ending(registry, machine, seq, encoded, &event) || looks == MARK_EVERY) {
            decode_event(seq, encoded, &event);
            due = event.at < due - period.us ? event.at + period.us : due;
            break;
        }
    }
    store_events_end(events);
    return due;
}
