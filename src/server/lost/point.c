/* See point.h. Thread: main. */
#include "point.h"

#include "apply/audit.h"
#include "common/assert.h"
#include "store/record.h"

static json_t *
describe_item(uint64_t number, int64_t at)
{
    return json_pack("{s:I, s:I}", "number", (json_int_t)number, "at", (json_int_t)at);
}

/* Describes the first event from `seq` on, or returns JSON's null. */
static json_t *
read_event(struct store_view *view, uint64_t seq)
{
    struct store_events *events = store_events_begin(view, seq, true);
    struct event_record event;
    struct bytes encoded;
    json_t *item = json_null();
    if (store_events_next(events, &seq, &encoded)) {
        bool is_decoded = event_record_decode(seq, encoded, &event);
        QO_ASSERT(is_decoded);
        item = describe_item(seq, event.at);
    }
    store_events_end(events);
    return item;
}

static json_t *
read_audit(struct store_view *view, uint64_t from, bool descending)
{
    struct audit_reader reader;
    audit_reader_open(&reader, view, from, descending);
    const struct audit *audit = audit_reader_next(&reader);
    json_t *item = audit != NULL ? describe_item(audit->number, audit->at) : json_null();
    audit_reader_close(&reader);
    return item;
}

json_t *
point_last_audit(struct store *store)
{
    struct store_view *view = store_view_begin(store);
    json_t *item = read_audit(view, UINT64_MAX, true);
    store_view_end(view);
    return item;
}

void
point_begin(json_t *report, struct store *restored)
{
    const struct applied_point *applied = store_applied(restored);
    struct store_view *view = store_view_begin(restored);
    json_object_set_new(report, "restore_point",
                        json_pack("{s:I, s:I, s:I, s:o, s:o, s:n, s:n}", "epoch",
                                  (json_int_t)applied->epoch, "at", (json_int_t)applied->time,
                                  "seq", (json_int_t)applied->seq, "event",
                                  applied->seq > 0 ? read_event(view, applied->seq) : json_null(),
                                  "audit", point_last_audit(restored), "next_event", "next_audit"));
    store_view_end(view);
}

void
point_note_later(json_t *report, struct store *restored, struct store *later)
{
    json_t *point = json_object_get(report, "restore_point");
    struct store_view *view = store_view_begin(later);
    json_object_set_new(point, "epoch_end", json_integer(store_applied(later)->time));
    if (json_is_null(json_object_get(point, "next_event"))) {
        json_object_set_new(point, "next_event",
                            read_event(view, store_applied(restored)->seq + 1));
    }
    if (json_is_null(json_object_get(point, "next_audit"))) {
        json_int_t last =
            json_integer_value(json_object_get(json_object_get(point, "audit"), "number"));
        json_object_set_new(point, "next_audit", read_audit(view, (uint64_t)last + 1, false));
    }
    store_view_end(view);
}
