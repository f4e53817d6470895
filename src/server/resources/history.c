/* resource.history: follows the chain of a resource's movements (store/movement.h) from the newest
 * to the oldest. Thread: reader. */
#include "common/assert.h"
#include "machine/machine.h"
#include "requests/handler.h"
#include "requests/reading.h"
#include "store/keep.h"
#include "store/movement.h"
#include "store/resource.h"

/* A place in the history, which is also the number in a cursor: twice the seq of an event, plus
 * AT_PUT for the puts that precede this event. */
enum { AT_PUT = 1 };

struct history_page {
    struct reading *reading;
    struct wire_list list;
    /* The event that was loaded last, and its movement. Both point into reading->record. */
    struct event_record event;
    struct movement movement;
    uint64_t next; /* The place of the next page, or 0. */
    bool complete;
};

enum loaded { LOADED, REMOVED, UNRELATED };

static enum loaded
load_movement(struct history_page *page, uint64_t seq)
{
    struct reading *reading = page->reading;
    buf_clear(&reading->record);
    if (seq == 0 || seq > reading->applied_seq) {
        return UNRELATED;
    }
    if (!store_view_get_event(reading->view, seq, &reading->record)) {
        return seq < store_first_kept(reading->store, UINT16_MAX) ? REMOVED : UNRELATED;
    }
    if (!event_record_decode(seq, buf_bytes(&reading->record), &page->event)) {
        qo_fatal(FATAL_CORRUPT, "event %llu does not decode", (unsigned long long)seq);
    }
    uint16_t machine = reading_definition(reading, page->event.definition)->machine_number;
    if (seq < keep_first(store_view_keep(reading->view), machine)) {
        return REMOVED;
    }
    struct movements movements = movements_begin(page->event.movements, seq);
    while (movements_next(&movements)) {
        if (bytes_equal(movements.current.name, reading->wire->name) &&
            bytes_equal(movements.current.kind, reading->wire->kind)) {
            page->movement = movements.current;
            return LOADED;
        }
    }
    return UNRELATED;
}

/* If the page is full, makes `place` the start of the next page and returns false. */
static bool
add_change(struct history_page *page, const struct wire_resource_change *change, uint64_t place)
{
    struct reading *reading = page->reading;
    size_t before = reading->out->size;
    if (page->list.count < reading->wire->limit) {
        wire_put_resource_change(reading->out, change);
        if (reading_fits(reading, before)) {
            wire_list_added(&page->list);
            return true;
        }
    }
    page->next = place;
    return false;
}

/* Adds the puts of the link, if there are any. `capacity` and `held` are the levels after them. */
static bool
add_puts(struct history_page *page, const struct history_link *link, int64_t capacity, int64_t held,
         uint64_t place)
{
    const struct wire_resource_change change = {.at = link->put_at,
                                                .event = bytes_text("@put"),
                                                .capacity = capacity,
                                                .held = held,
                                                .capacity_change = link->put_change};
    return link->put_change == 0 || add_change(page, &change, place);
}

static bool
add_event(struct history_page *page)
{
    const struct event_record *event = &page->event;
    const struct definition *definition = reading_definition(page->reading, event->definition);
    struct wire_resource_change change = {.seq = event->seq,
                                          .at = event->at,
                                          .capacity = page->movement.capacity,
                                          .held = page->movement.held,
                                          .capacity_change = page->movement.capacity_change,
                                          .held_change = page->movement.held_change};
    if (reading_covers(page->reading, machine_name(definition->machine))) {
        change.id = event->id;
        change.machine = machine_name(definition->machine);
        change.event = definition_event_name(definition, event->event);
        change.actor = event->actor;
        change.reason = event->reason;
    }
    return add_change(page, &change, 2 * event->seq);
}

static bool
add_puts_before_event(struct history_page *page)
{
    const struct movement *movement = &page->movement;
    return add_puts(page, &movement->before, movement->capacity - movement->capacity_change,
                    movement->held - movement->held_change, 2 * page->event.seq + AT_PUT);
}

/* Adds the event of the link and all earlier changes, until the page is full. */
static void
add_earlier(struct history_page *page, struct history_link link)
{
    for (; link.seq != 0; link = page->movement.before) {
        enum loaded loaded = load_movement(page, link.seq);
        if (loaded == UNRELATED) {
            qo_fatal(FATAL_CORRUPT, "event %llu is missing from the history of a resource",
                     (unsigned long long)link.seq);
        }
        page->complete = loaded == LOADED;
        if (loaded == REMOVED || !add_event(page) || !add_puts_before_event(page)) {
            return;
        }
    }
    page->complete = !link.is_cut;
}

static struct bytes
read_history_row(void *context, uint16_t kind, struct bytes name)
{
    struct reading *reading = context;
    buf_clear(&reading->record);
    return store_view_get_resource(reading->view, kind, name, &reading->record)
               ? buf_bytes(&reading->record)
               : BYTES_NONE;
}

static void
add_first_page(struct history_page *page, uint16_t number)
{
    struct reading *reading = page->reading;
    const struct resource_rows rows = {read_history_row, reading};
    struct bytes name = reading->wire->name;
    struct resource_kind kind = {.counts = true};
    struct resource_record record;
    if (!resource_kind_decode(read_history_row(reading, number, BYTES_NONE), &kind) ||
        !resource_record_decode(read_history_row(reading, number, name), &kind, &record)) {
        qo_fatal(FATAL_CORRUPT, "the record of resource %.*s is corrupt", BYTES_FORMAT(name));
    }
    resource_history_load(&record, number, name, &rows);
    const struct history_link link = resource_history_link(&record);
    bool added = add_puts(page, &link, record.capacity, record.held, 0);
    QO_ASSERT(added); /* The page was empty. */
    add_earlier(page, link);
}

/* Returns false if the cursor does not belong to this history. */
static bool
add_later_page(struct history_page *page, struct bytes cursor)
{
    uint64_t place = 0;
    enum loaded loaded = cursor_read(cursor, &place) ? load_movement(page, place / 2) : UNRELATED;
    page->complete = loaded == LOADED;
    if (loaded == LOADED && ((place & AT_PUT) != 0 || add_event(page)) &&
        add_puts_before_event(page)) {
        add_earlier(page, page->movement.before);
    }
    return loaded != UNRELATED;
}

static void
read_resource_history(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    char cursor[QO_CURSOR_MAX + 1];
    bool counts = false;
    int32_t kind = registry_kind(reading->registry, REGISTRY_PUBLISHED, wire->kind, &counts);
    if (kind < 0) {
        reading_fail_not_found(reading, "kind");
        return;
    }
    if (!counts) {
        reading_fail_field(reading, "kind",
                           "This resource kind has names, not counts, so it has no history.");
        return;
    }
    wire_put_result(reading->out, wire->msgid);
    struct history_page page = {.reading = reading,
                                .list = wire_begin_list(reading->out, WIRE_LIST_CHANGES),
                                .complete = true};
    if (wire->cursor.size == 0) {
        add_first_page(&page, (uint16_t)kind);
    } else if (!add_later_page(&page, wire->cursor)) {
        reading_fail_field(reading, "cursor", "`cursor` is not from the history of this resource.");
        return;
    }
    cursor_write(page.next, cursor);
    wire_end_list(&page.list,
                  (struct wire_page){.cursor = page.next != 0 ? bytes_text(cursor) : BYTES_NONE,
                                     .complete = page.complete,
                                     .applied_seq = reading->applied_seq});
}

HANDLER(WIRE_RESOURCE_HISTORY) = {.read = read_resource_history};
