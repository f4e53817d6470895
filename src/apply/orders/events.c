/* While a log entry is executed, this file keeps its events in memory. It reads the events of
 * earlier entries from the store. orders.h describes the functions. Thread: state. */
#include "orders/orders.h"
#include "state.h"

#include "common/assert.h"

struct event_place *
event_next_place(struct apply *apply)
{
    QO_PRE(apply->next_seq >= apply->first_seq && apply->next_seq > apply->applied.seq);
    uint64_t place = apply->next_seq - apply->first_seq;
    if (place >= apply->places_capacity) {
        apply->places_capacity = apply->places_capacity == 0 ? 1024 : apply->places_capacity * 2;
        apply->places =
            mem_realloc(apply->places, apply->places_capacity * sizeof apply->places[0]);
    }
    return &apply->places[place];
}

/* Returns false if the store does not have the event. */
static bool
try_read_event(struct apply *apply, uint64_t seq, struct event_record *event_out)
{
    struct bytes encoded;
    if (seq >= apply->first_seq) {
        QO_ASSERT(seq <= apply->applied.seq);
        struct event_place place = apply->places[seq - apply->first_seq];
        encoded = bytes_make(apply->events.data + place.at, place.size);
    } else {
        buf_clear(&apply->read_event);
        if (!store_get_event(apply->store, seq, &apply->read_event)) {
            return false;
        }
        encoded = buf_bytes(&apply->read_event);
    }
    if (!event_record_decode(seq, encoded, event_out)) {
        qo_fatal(FATAL_CORRUPT, "event %llu does not decode", (unsigned long long)seq);
    }
    return true;
}

void
event_read(struct apply *apply, uint64_t seq, struct event_record *event_out)
{
    if (!try_read_event(apply, seq, event_out)) {
        qo_fatal(FATAL_CORRUPT, "event %llu is missing", (unsigned long long)seq);
    }
}

bool
event_find(struct apply *apply, uint64_t seq, struct event_record *event)
{
    if (seq == 0 || seq > apply->applied.seq) {
        return false; /* A client, or a leader with a wrong state, has named it. */
    }
    /* A compaction can drop a removed event at any moment, so the event is read only once. A
     * missing event that no removal covers is corruption, which event_read() reports. */
    if (seq >= store_first_kept(apply->store, UINT16_MAX)) {
        event_read(apply, seq, event);
    } else if (!try_read_event(apply, seq, event)) {
        return false;
    }
#if defined(QO_MUTANT_EVENT_READ_TWICE)
    event_read(apply, seq, event);
#endif
    const struct definition *definition =
        registry_get(apply->registry, REGISTRY_STATE, event->definition);
    QO_ASSERT(definition != NULL);
    return seq >= keep_first(&apply->keep, definition->machine_number);
}

bool
event_of_version(struct apply *apply, struct bytes id, const struct order_record *record,
                 uint64_t version, struct event_record *event_out)
{
    struct version_place at = order_record_near(record, version);
    uint64_t first =
        apply->keep.machines_count == 0
            ? 0
            : keep_first(&apply->keep, order_definition(apply, record)->machine_number);
    while (at.seq >= first) {
        event_read(apply, at.seq, event_out);
        if (event_out->version != at.version || !bytes_equal(event_out->id, id)) {
            qo_fatal(FATAL_CORRUPT, "event %llu is not version %llu of order %.*s",
                     (unsigned long long)at.seq, (unsigned long long)at.version, BYTES_FORMAT(id));
        }
        if (at.version == version) {
            return true;
        }
        at = event_record_near(event_out, version);
    }
    return false;
}

bool
event_find_order(struct apply *apply, const struct event_record *event,
                 struct order_record *record_out)
{
    uint8_t copy[QO_ID_MAX];
    struct event_record own;
    QO_PRE(event->id.size <= sizeof copy);
    memcpy(copy, event->id.data, event->id.size); /* event_of_version() overwrites the original. */
    struct bytes id = bytes_make(copy, event->id.size);
    struct prepared_operation prepared = order_prepare(apply, id);
    return order_peek(apply, id, &prepared, record_out) && event->version <= record_out->version &&
           event_of_version(apply, id, record_out, event->version, &own) && own.seq == event->seq;
}

bool
events_have_expired(struct apply *apply, uint64_t end, int64_t period_us)
{
    struct event_record last;
    /* The time of a removed event is unknown. It may belong to a machine with another period. */
    return period_us != 0 && end <= apply->applied.seq + 1 &&
           (!event_find(apply, end - 1, &last) || last.at <= apply->applied.time - period_us);
}

void
events_drop(struct apply *apply)
{
    uint64_t first = apply->applied.seq + 1;
    if (first < apply->next_seq) {
        apply->events.size = apply->places[first - apply->first_seq].at;
        apply->next_seq = first;
    }
    QO_POST(apply->next_seq == first);
}
