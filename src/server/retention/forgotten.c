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
#include "retention/spellings.h"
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

/* The next row of one kind. */
struct row_head {
    struct store_forgets *rows;
    struct bytes id; /* BYTES_NONE at the end. */
};

static void
advance_head(struct row_head *head)
{
    if (!store_forgets_next(head->rows, &head->id)) {
        head->id = BYTES_NONE;
    }
}

/* If the row at `head` has this id, advances and returns true. */
static bool
pop_id(struct row_head *head, struct bytes id)
{
    bool has = head->id.data != NULL && bytes_equal(head->id, id);
    if (has) {
        advance_head(head);
    }
    return has;
}

/* Appends one page of the ids in both kinds of rows, which are sorted. Returns the last id that it
 * has examined, or BYTES_NONE if no rows are left. */
static struct bytes
append_forgotten(struct reading *reading, struct wire_list *list, struct row_head *forgotten,
                 struct row_head *waiting)
{
    struct bytes id = BYTES_NONE;
    struct order_record record;
    for (uint32_t looked = 0; forgotten->id.data != NULL || waiting->id.data != NULL; looked++) {
        if (list->count == reading->wire->limit || looked == QO_LIST_LOOK_MAX) {
            return id;
        }
        bool waiting_first =
            forgotten->id.data == NULL ||
            (waiting->id.data != NULL && bytes_compare(waiting->id, forgotten->id) < 0);
        id = arena_copy(&reading->job->arena, waiting_first ? waiting->id : forgotten->id);
        (void)pop_id(forgotten, id);
        if (pop_id(waiting, id)
                ? reading_get_record(reading, id, &record) && is_covered(reading, &record)
                : is_listed(reading, id)) {
            wire_put_text(reading->out, id);
            wire_list_added(list);
        }
    }
    return BYTES_NONE;
}

/* The cursor is the last id of the previous page. */
static void
read_forgotten(struct reading *reading)
{
    struct bytes cursor = reading->wire->cursor;
    if (cursor.data != NULL && (cursor.size == 0 || cursor.size > QO_ID_MAX)) {
        reading_fail_field(reading, "cursor",
                           "`cursor` must come from an order.forgotten response.");
        return;
    }
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_FORGOTTEN);
    struct row_head forgotten = {.rows =
                                     store_forgets_begin(reading->view, STORE_FORGOTTEN, cursor)};
    struct row_head waiting = {.rows = store_forgets_begin(reading->view, STORE_WAITING, cursor)};
    advance_head(&forgotten);
    if (reading->wire->waiting) {
        advance_head(&waiting);
    }
    cursor = append_forgotten(reading, &list, &forgotten, &waiting);
    store_forgets_end(forgotten.rows);
    store_forgets_end(waiting.rows);
    wire_end_list(&list, (struct wire_page){.cursor = cursor, .applied_seq = reading->applied_seq});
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

/* Returns the order's values of the attributes in `match`, in the job's arena. */
static struct bytes
matched_values(struct reading *reading, const struct order_record *record)
{
    struct attributes_iterator match = attributes_begin(reading->wire->match);
    struct attribute wanted, held;
    struct buf values = {0};
    struct attributes_builder builder = attributes_build(&values);
    while (attributes_next(&match, &wanted)) {
        if (indexes_find_value(reading_definition(reading, record->definition)->indexes,
                               record->attributes, wanted.name, &held)) {
            attributes_append(&builder, wanted.name, held.type, held.value);
        }
    }
    struct bytes copy = arena_copy(&reading->job->arena, attributes_built(&builder));
    buf_free(&values);
    return copy;
}

/* Replaces the ids in reading->out by the result that order.forget would have for these orders. If
 * there are `ambiguous` spellings, it would erase nothing. */
static void
predict_result(struct reading *reading, uint16_t machine, struct wire_texts ambiguous)
{
    struct read_job *job = reading->job;
    struct cursor ids = cursor_of(arena_copy(&job->arena, buf_bytes(reading->out)));
    struct personal personal =
        personal_list(reading->registry, REGISTRY_PUBLISHED, machine, &job->arena);
    struct wire_waiting *waiting = arena_alloc(&job->arena, reading->wire->limit * sizeof *waiting);
    struct wire_selected *selected =
        arena_alloc(&job->arena, reading->wire->limit * sizeof *selected);
    struct wire_forgotten result = {.personal_count = personal.count,
                                    .waiting = waiting,
                                    .personal = personal.names,
                                    .erased = personal.found,
                                    .cursor = found_of(reading)->cursor,
                                    .dry_run = true,
                                    .selected = selected,
                                    .spellings = ambiguous};
    while (reading->out->size > 0 && !cursor_done(&ids)) {
        struct order_record record;
        struct bytes id = cursor_bytes8(&ids);
        bool found = reading_get_record(reading, id, &record);
        QO_ASSERT(found);
        const struct machine *of = reading_definition(reading, record.definition)->machine;
        if (reading->wire->match.data != NULL) {
            selected[result.selected_count++] =
                (struct wire_selected){id, matched_values(reading, &record)};
        }
        if (ambiguous.count > 0) {
            continue;
        }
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
    predict_result(reading, reading_definition(reading, record.definition)->machine_number,
                   (struct wire_texts){0});
}

/* -- order.forget with `match` ----------------------------------------------------------------- */

/* Appends one page of ids of matching orders, and writes the position after them to `cursor`.
 * Returns true if the page is the last one. The spellings of the later pages are noted too, so that
 * the first page already fails. */
static bool
append_ids(struct reading *reading, struct matching *matching, struct spellings *spellings,
           char cursor[QO_CURSOR_MAX + 1])
{
    struct order_record record;
    struct bytes id;
    uint32_t count = 0;
    size_t shown_bytes = 0;
    bool more = false;
    while ((!more || spellings->count > 0) && matching_next(matching, &id, &record)) {
        if (!spellings_select(spellings, record.attributes)) {
            continue;
        }
        more = count == reading->wire->limit || shown_bytes >= QO_FORGET_SHOWN_BYTES_MAX;
        if (!more) {
            buf_put_bytes8(reading->out, id);
            count++;
            shown_bytes += reading->wire->dry_run ? matched_values(reading, &record).size : 0;
            (void)matching_cursor_write(matching, cursor);
        }
    }
    return !more && !matching_cursor_write(matching, cursor);
}

/* Notes the spellings from the first order on. A dry run continues after an ambiguous page, and its
 * later pages must not predict an erasure. */
static void
note_earlier_pages(struct reading *reading, struct spellings *spellings, uint16_t machine)
{
    const struct matching_place start = {.id = BYTES_NONE};
    struct matching matching;
    struct order_record record;
    struct bytes id;
    bool begun = matching_begin(&matching, reading, machine, &start);
    QO_ASSERT(begun); /* The caller has begun the same search. */
    while (matching_next(&matching, &id, &record)) {
        (void)spellings_select(spellings, record.attributes);
    }
    matching_end(&matching);
}

/* The check of the spellings and the ids come from one snapshot, and the log erases by id. So an
 * order that appears after the check is not erased by this page. */
static void
find_page(struct reading *reading, struct matching *matching, uint16_t machine)
{
    struct found_orders *found = found_of(reading);
    struct spellings spellings;
    char cursor[QO_CURSOR_MAX + 1] = "";
    if (spellings_begin(&spellings, reading, machine)) {
        if (reading->wire->dry_run && reading->wire->cursor.data != NULL && spellings.count > 0) {
            note_earlier_pages(reading, &spellings, machine);
        }
        bool at_end = append_ids(reading, matching, &spellings, cursor);
        struct wire_texts ambiguous = spellings_ambiguous(&spellings);
        found->cursor = at_end ? BYTES_NONE : arena_copy(&reading->job->arena, bytes_text(cursor));
        found->failed = ambiguous.count > 0 && !reading->wire->dry_run;
        if (found->failed) {
            spellings_fail(reading, ambiguous);
        } else if (reading->wire->dry_run) {
            predict_result(reading, machine, ambiguous);
        }
    }
    spellings_end(&spellings);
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
        .reason = bytes_text("indexing"),
        .message = bytes_text("The index of this attribute is still being built; retry later.")};
    reading_fail(reading, &failure);
}

static void
find_matches(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    int32_t machine = registry_machine(reading->registry, REGISTRY_PUBLISHED, wire->machine);
    struct matching_place place = {.id = BYTES_NONE};
    struct matching matching;
    if (wire->cursor.data != NULL && !matching_cursor_read(wire->cursor, &place)) {
        reading_fail_field(reading, "cursor", "`cursor` must come from an order.forget response.");
    } else if (machine < 0) {
        reading_fail_not_found(reading, "machine");
    } else if (reading_admits(reading, wire->machine) &&
               matching_begin(&matching, reading, (uint16_t)machine, &place)) {
        if (matching.complete) {
            find_page(reading, &matching, (uint16_t)machine);
        } else {
            fail_incomplete(reading);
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
