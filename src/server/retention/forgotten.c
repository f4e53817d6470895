/* Answers order.forgotten, which lists the forgotten orders. Also finds the orders that an
 * order.forget with `match` (a search by attribute) selects, and answers its dry runs.
 * Thread: reader.
 *
 * order.forget erases the personal data of an order. The forgotten order itself still exists, until
 * it is removed because of its age. */
#include "retention/forgotten.h"
#include "apply/personal.h"
#include "common/assert.h"
#include "feed/feed.h"
#include "orders/matching.h"
#include "requests/handler.h"
#include "store/forget.h"
#include "wire/writer.h"

/* -- order.forgotten --------------------------------------------------------------------------- */

static bool
keep_seq(void *context, const struct event_record *event, const struct definition *definition)
{
    uint64_t *seq = context;
    (void)definition;
    *seq = event->seq;
    return true;
}

/* Returns whether the client may see the order. */
static bool
is_covered(const struct reading *reading, const struct order_record *record)
{
    const struct definition *definition =
        registry_get(reading->registry, REGISTRY_PUBLISHED, record->definition);
    QO_ASSERT(definition != NULL);
    return reading_covers(reading, machine_name(definition->machine));
}

/* Returns whether the forgotten order still exists and the client may see it. If the order was
 * removed, another order may have the same id by now. To detect this, the function looks up the
 * version and seq that were recorded when the order was forgotten, and checks that the current
 * order has an event with both. */
static bool
is_listed(struct reading *reading, struct bytes id)
{
    struct store_forgotten forgotten;
    struct order_record record;
    struct feed_history_page page;
    uint64_t seq = 0;
    if (!reading_get_record(reading, id, &record) || !is_covered(reading, &record) ||
        !store_view_get_forgotten(reading->view, id, &forgotten) ||
        forgotten.version > record.version) {
        return false;
    }
    if (forgotten.version == record.version) {
        return forgotten.seq == record.seq;
    }
    const struct feed_history history = {.id = id, .from_version = forgotten.version, .limit = 1};
    return feed_read_history(reading->view, &history, keep_seq, &seq, &page) &&
           seq == forgotten.seq;
}

/* The cursor is the last id of the previous page. */
static void
read_forgotten(struct reading *reading)
{
    struct bytes id, last = BYTES_NONE, cursor = reading->wire->cursor;
    bool more = false;
    if (cursor.data != NULL && (cursor.size == 0 || cursor.size > QO_ID_MAX)) {
        reading_fail_field(reading, "cursor",
                           "`cursor` must come from an order.forgotten response.");
        return;
    }
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_FORGOTTEN);
    struct store_forgets *rows = store_forgets_begin(reading->view, STORE_FORGOTTEN, cursor);
    for (uint32_t looked = 0; !more && store_forgets_next(rows, &id); looked++) {
        more = list.count == reading->wire->limit || looked == QO_LIST_LOOK_MAX;
        if (!more && is_listed(reading, id)) {
            wire_put_text(reading->out, id);
            wire_list_added(&list);
        }
        last = more ? last : arena_copy(&reading->job->arena, id);
    }
    store_forgets_end(rows);
    wire_end_list(&list, (struct wire_page){.cursor = more ? last : BYTES_NONE,
                                            .applied_seq = reading->applied_seq});
}

HANDLER(WIRE_ORDER_FORGOTTEN) = {.read = read_forgotten};

static struct found_orders *
found_of(const struct reading *reading)
{
    return reading->job->context;
}

/* -- Dry runs of order.forget ------------------------------------------------------------------ */

static bool
find_in_event(void *context, const struct event_record *event, const struct definition *definition)
{
    (void)definition;
    personal_find(context, event->attributes);
    personal_find(context, event->held);
    return true;
}

/* Marks the personal attributes that have a value in the order or in its history. */
static void
find_in_order(struct reading *reading, struct bytes id, const struct order_record *record,
              struct personal *personal)
{
    struct feed_history history = {
        .id = id, .from_version = record->version, .descending = true, .limit = QO_LIMIT_MAX};
    struct feed_history_page page = {.more = true};
    personal_find(personal, record->attributes);
    while (page.more && memchr(personal->found, false, personal->count) != NULL &&
           feed_read_history(reading->view, &history, find_in_event, personal, &page)) {
        history.from_version -= page.given;
    }
}

/* Replaces the ids in reading->out by the result that order.forget would have for these orders. */
static void
predict_result(struct reading *reading, uint16_t machine)
{
    struct read_job *job = reading->job;
    struct cursor ids = cursor_of(arena_copy(&job->arena, buf_bytes(reading->out)));
    struct personal personal =
        personal_list(reading->registry, REGISTRY_PUBLISHED, machine, &job->arena);
    struct wire_waiting *waiting = arena_alloc(&job->arena, reading->wire->limit * sizeof *waiting);
    struct wire_forgotten result = {.personal_count = personal.count,
                                    .waiting = waiting,
                                    .personal = personal.names,
                                    .erased = personal.found,
                                    .cursor = found_of(reading)->cursor,
                                    .dry_run = true};
    while (reading->out->size > 0 && !cursor_done(&ids)) {
        struct order_record record;
        struct bytes id = cursor_bytes8(&ids);
        bool found = reading_get_record(reading, id, &record);
        QO_ASSERT(found);
        const struct machine *of = reading_definition(reading, record.definition)->machine;
        if (machine_state_final(of, record.state)) {
            result.forgotten++;
            find_in_order(reading, id, &record, &personal);
        } else {
            waiting[result.waiting_count++] =
                (struct wire_waiting){id, machine_state_name(of, record.state)};
        }
    }
    buf_clear(reading->out);
    wire_put_result(reading->out, reading->wire->msgid);
    wire_put_forgotten(reading->out, &result);
}

static void
predict_for_id(struct reading *reading, struct bytes id)
{
    struct order_record record;
    if (!reading_admits_order(reading, id)) {
        return;
    }
    if (!reading_get_record(reading, id, &record)) {
        reading_fail_not_found(reading, "order");
        return;
    }
    found_of(reading)->failed = false;
    buf_put_bytes8(reading->out, id);
    predict_result(reading, reading_definition(reading, record.definition)->machine_number);
}

/* -- order.forget with `match` ----------------------------------------------------------------- */

/* Appends one page of ids of matching orders, and writes the position after them to `cursor`.
 * Returns true if the page is the last one. */
static bool
append_ids(struct reading *reading, struct matching *matching, char cursor[QO_CURSOR_MAX + 1])
{
    struct order_record record;
    struct bytes id;
    uint32_t count = 0;
    while (matching_next(matching, &id, &record)) {
        if (count == reading->wire->limit) {
            return false;
        }
        buf_put_bytes8(reading->out, id);
        count++;
        (void)matching_cursor_write(matching, cursor);
    }
    return !matching_cursor_write(matching, cursor);
}

/* Rejects the request because an index is still being filled. Such an index does not contain all
 * orders yet, and order.forget must not miss any. */
static void
fail_incomplete(struct reading *reading)
{
    const struct wire_failure failure = {
        .error = QO_UNAVAILABLE,
        .has_retry_after_ms = true,
        .retry_after_ms = QO_RETRY_AFTER_MS,
        .message = bytes_text("The index of this attribute is being filled: repeat the request.")};
    reading_fail(reading, &failure);
}

static void
find_matches(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    int32_t machine = registry_machine(reading->registry, REGISTRY_PUBLISHED, wire->machine);
    struct matching_place place = {.id = BYTES_NONE};
    struct matching matching;
    char cursor[QO_CURSOR_MAX + 1] = "";
    struct read_job *job = reading->job;
    if (wire->cursor.data != NULL && !matching_cursor_read(wire->cursor, &place)) {
        reading_fail_field(reading, "cursor", "`cursor` must come from an order.forget response.");
    } else if (machine < 0) {
        reading_fail_not_found(reading, "machine");
    } else if (reading_admits(reading, wire->machine) &&
               matching_begin(&matching, reading, (uint16_t)machine, &place)) {
        found_of(reading)->failed = !matching.complete;
        if (found_of(reading)->failed) {
            fail_incomplete(reading);
        } else {
            bool at_end = append_ids(reading, &matching, cursor);
            found_of(reading)->cursor =
                at_end ? BYTES_NONE : arena_copy(&job->arena, bytes_text(cursor));
            if (wire->dry_run) {
                predict_result(reading, (uint16_t)machine);
            }
        }
        matching_end(&matching);
    }
}

void
read_orders_to_forget(struct reading *reading)
{
    struct bytes id = reading->wire->operations->id;
    found_of(reading)->failed = true;
    found_of(reading)->cursor = BYTES_NONE;
    if (id.data == NULL) {
        find_matches(reading);
    } else {
        QO_ASSERT(reading->wire->dry_run);
        predict_for_id(reading, id);
    }
}
