/* See timelines.h. Thread: main. */
#include "undo/timelines.h"

#include "bulk/window.h"
#include "cli/failures.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "common/hash.h"
#include "wire/response.h"

enum { FIRST_PAGE_EVENTS = 16, IDS_PER_READ = 256 };

struct timeline *
timelines_get(struct timelines *timelines, struct bytes id)
{
    uint64_t slot = hash_xxh64(id) % TIMELINE_SLOTS;
    while (timelines->slots[slot] != NULL &&
           !bytes_equal(bytes_text(timelines->slots[slot]->id), id)) {
        slot = (slot + 1) % TIMELINE_SLOTS;
    }
    if (timelines->slots[slot] == NULL) {
        QO_ASSERT(timelines->count < TIMELINES_MAX);
        timelines->slots[slot] = &timelines->all[timelines->count++];
        *timelines->slots[slot] = (struct timeline){.id = undo_string(&timelines->arena, id)};
    }
    return timelines->slots[slot];
}

/* Converts a node's map of attributes, which is canonical already. wire_canonical_attributes()
 * would reject an order that a timeout has enlarged beyond the limit of a request. */
static struct bytes
canonical_list(struct timelines *timelines, struct bytes map)
{
    static const enum value_type types[WIRE_EXTENSION + 1] = {
        [WIRE_BOOLEAN] = VALUE_BOOLEAN, [WIRE_INTEGER] = VALUE_INTEGER, [WIRE_FLOAT] = VALUE_NUMBER,
        [WIRE_STR] = VALUE_TEXT,        [WIRE_ARRAY] = VALUE_LIST,      [WIRE_MAP] = VALUE_MAP};
    struct wire_reader reader = wire_reader_of(map);
    buf_clear(&timelines->scratch);
    struct attributes_builder builder = attributes_build(&timelines->scratch);
    for (uint32_t left = wire_read_map(&reader); left > 0 && !reader.failed; left--) {
        struct bytes name = wire_read_text(&reader), value;
        enum wire_kind kind = WIRE_NIL;
        if (wire_peek(&reader, &kind) && wire_skip(&reader, &value)) {
            attributes_append(&builder, name, types[kind], value);
        }
    }
    if (reader.failed && timelines->status == EXIT_OK) {
        timelines->status = undo_reject_response();
    }
    return arena_copy(&timelines->arena, attributes_built(&builder));
}

/* -- Histories -------------------------------------------------------------------------------- */

static struct qo_request
history_request(const struct timeline *timeline)
{
    uint32_t limit = FIRST_PAGE_EVENTS + 2 * timeline->count;
    return (struct qo_request){.method = QO_METHOD_HISTORY,
                               .id = timeline->id,
                               .descending = true,
                               .from_version = timeline->loaded_version - timeline->count,
                               .limit = limit < QO_LIMIT_MAX ? limit : QO_LIMIT_MAX};
}

static void
reserve_events(struct timelines *timelines, struct timeline *timeline, uint32_t count)
{
    if (count <= timeline->capacity) {
        return;
    }
    timeline->capacity = count + timeline->count;
    struct wire_event *events = arena_alloc(&timelines->arena, timeline->capacity * sizeof *events);
    for (uint32_t i = 0; i < timeline->count; i++) {
        events[i] = timeline->events[i];
    }
    timeline->events = events;
    timelines->history_bytes += timeline->capacity * sizeof *events;
}

static void
add_history(void *context, void *item, const struct qo_result *result)
{
    struct timelines *timelines = context;
    struct timeline *timeline = item;
    struct qo_value list = {0};
    timeline->is_exhausted = true;
    if (timelines->status != EXIT_OK || qo_result_code(result) == QO_CODE_NOT_FOUND) {
        return;
    }
    timelines->status = ctl_check_result(timelines->ctl, result);
    if (timelines->status != EXIT_OK || !qo_result_value(result, "events", &list)) {
        return;
    }
    struct wire_reader reader =
        wire_reader_of(arena_copy(&timelines->arena, bytes_make(list.raw, list.raw_size)));
    const uint32_t added = wire_read_array(&reader), count = timeline->count + added;
    reserve_events(timelines, timeline, count);
    struct wire_event *events = timeline->events;
    for (uint32_t i = timeline->count; i < count; i++) {
        if (wire_read_event(&reader, &events[i]) &&
            events[i].version == timeline->loaded_version - i) {
            events[i].attributes = canonical_list(timelines, events[i].attributes);
        } else {
            return; /* Retention has removed the order, and its id is in use again. */
        }
    }
    timelines->history_bytes += list.raw_size;
    timeline->count = count;
    timeline->is_exhausted = added == 0 || !qo_result_page(result)->more;
}

const struct wire_event *
timeline_event(struct timelines *timelines, struct timeline *timeline, uint64_t index)
{
    if (index >= timeline->loaded_version) {
        return NULL;
    }
    while (index >= timeline->count && !timeline->is_exhausted && timelines->status == EXIT_OK) {
        struct qo_request request = history_request(timeline);
        struct qo_result *result = bulk_call(timelines->ctl, &request);
        add_history(timelines, timeline, result);
        qo_result_free(result);
    }
    return index < timeline->count ? &timeline->events[index] : NULL;
}

/* Replaces the value of `attribute` by the one before `events[index]`. */
static bool
find_earlier_value(struct timelines *timelines, struct timeline *timeline, uint32_t index,
                   struct attribute *attribute)
{
    const struct bytes name = attribute->name;
    for (uint64_t i = (uint64_t)index + 1; i < timeline->loaded_version; i++) {
        const struct wire_event *event =
            i - index <= EARLIER_EVENTS_MAX ? timeline_event(timelines, timeline, i) : NULL;
        if (event == NULL || attributes_find(event->attributes, name, attribute)) {
            return event != NULL;
        }
    }
    *attribute = (struct attribute){name, VALUE_NIL, bytes_text("\xc0")};
    return true;
}

bool
timeline_rewind(struct timelines *timelines, struct timeline *timeline, uint32_t index,
                struct bytes *attributes)
{
    struct buf changes = {0}, merged = {0};
    struct attributes_builder builder = attributes_build(&changes);
    struct attributes_iterator iterator = attributes_begin(timeline->events[index].attributes);
    struct attribute attribute;
    bool is_known = true;
    while (is_known && attributes_next(&iterator, &attribute)) {
        is_known = find_earlier_value(timelines, timeline, index, &attribute);
        if (is_known) {
            attributes_append(&builder, attribute.name, attribute.type, attribute.value);
        }
    }
    if (is_known && builder.count > 0) {
        attributes_merge(&merged, *attributes, attributes_built(&builder));
        *attributes = arena_copy(&timelines->arena, buf_bytes(&merged));
    }
    buf_free(&changes);
    buf_free(&merged);
    return is_known;
}

/* -- Orders ----------------------------------------------------------------------------------- */

static void
set_order(struct timelines *timelines, struct timeline *timeline, const struct qo_order *order)
{
    struct qo_value map = {0};
    (void)qo_order_value(order, "attributes", &map);
    timeline->attributes = canonical_list(timelines, bytes_make(map.raw, map.raw_size));
    timeline->version = timeline->loaded_version = order->version;
    if (order->seq == timeline->newest->seq) {
        reserve_events(timelines, timeline, 1);
        *timeline->events = *timeline->newest;
        timeline->events->attributes = canonical_list(timelines, timeline->newest->attributes);
        timeline->count = 1;
    }
}

/* The timelines of one order.get_many that have no response yet. */
struct unread_orders {
    uint32_t first, end;
};

static void
add_orders(void *context, void *item, const struct qo_result *result)
{
    struct timelines *timelines = context;
    struct unread_orders *unread = item;
    size_t count = 0;
    const struct qo_order *orders = qo_result_orders(result, &count);
    if (timelines->status == EXIT_OK) {
        timelines->status = ctl_check_result(timelines->ctl, result);
    }
    if (timelines->status == EXIT_OK && (count == 0 || count > unread->end - unread->first)) {
        timelines->status = undo_reject_response();
    }
    for (size_t i = 0; i < count && timelines->status == EXIT_OK; i++, unread->first++) {
        if (orders[i].id != NULL) {
            set_order(timelines, &timelines->all[unread->first], &orders[i]);
        }
    }
}

static void
read_orders(struct timelines *timelines)
{
    const char *ids[TIMELINES_MAX];
    struct unread_orders parts[TIMELINES_MAX / IDS_PER_READ] = {{0}};
    struct bulk_window window = {.ctl = timelines->ctl, .finish = add_orders, .context = timelines};
    for (uint32_t i = 0; i < timelines->count; i++) {
        ids[i] = timelines->all[i].id;
        parts[i / IDS_PER_READ] = (struct unread_orders){i - i % IDS_PER_READ, i + 1};
    }
    /* A response ends early if the orders are large. */
    for (bool has_sent = true; has_sent && timelines->status == EXIT_OK;) {
        has_sent = false;
        for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
            struct qo_request request = {.method = QO_METHOD_GET_MANY,
                                         .ids = ids + parts[i].first,
                                         .ids_count = parts[i].end - parts[i].first};
            if (request.ids_count > 0) {
                bulk_send(&window, &request, &parts[i]);
                has_sent = true;
            }
        }
        bulk_drain(&window);
    }
}

/* Requests the histories together that timeline_event() would otherwise request one by one. */
static void
prefetch_histories(struct timelines *timelines)
{
    struct bulk_window window = {
        .ctl = timelines->ctl, .finish = add_history, .context = timelines};
    for (uint32_t i = 0; i < timelines->count && timelines->status == EXIT_OK; i++) {
        struct timeline *timeline = &timelines->all[i];
        if (timeline->count < timeline->loaded_version &&
            (timeline->count == 0 || attributes_count(timeline->events->attributes) > 0 ||
             bytes_equal(timeline->events->event, bytes_text("@amend")))) {
            struct qo_request request = history_request(timeline);
            bulk_send(&window, &request, timeline);
        }
    }
    bulk_drain(&window);
}

int
timelines_load(struct timelines *timelines, struct step *const *steps, uint32_t count)
{
    /* Long histories leave large blocks of varying sizes, which an arena would accumulate. */
    (timelines->history_bytes > 0 ? arena_free : arena_reset)(&timelines->arena);
    memset(timelines->slots, 0, sizeof timelines->slots);
    timelines->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t k = 0; k < steps[i]->count && steps[i]->status == STEP_OPEN; k++) {
            const struct wire_event *event = &steps[i]->events[k];
            struct timeline *timeline = timelines_get(timelines, event->id);
            if (timeline->newest == NULL || timeline->newest->seq < event->seq) {
                timeline->newest = event;
            }
        }
    }
    read_orders(timelines);
    prefetch_histories(timelines);
    timelines->history_bytes = 0;
    return timelines->status;
}

void
timelines_free(struct timelines *timelines)
{
    arena_free(&timelines->arena);
    buf_free(&timelines->scratch);
}
