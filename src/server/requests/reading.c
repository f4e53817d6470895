/* See reading.h. Thread: reader. */
#include "requests/reading.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/level.h"
#include "common/limits.h"
#include "common/thread.h"
#include "machine/machine.h"
#include "render/render.h"
#include "requests/owner_view.h"
#include "store/principals.h"

/* Memory that a reader uses again for each job. A job's own memory would be allocated by the reader
 * and freed by the loop. */
static _Thread_local struct {
    struct wire_request get; /* For jobs with `is_plain_get`. Its other fields stay zero. */
    struct buf record;
    struct arena rendered; /* Holds the lists of the order that was rendered last. */
    struct arena limited;  /* Holds the owners, or the visible attributes, of the last event. */
    struct buf maps;       /* Holds the maps of the event that was rendered last. */
} scratch;

static const struct wire_request *
request_of_job(struct read_job *job)
{
    /* The decoder may accept the features of all levels, because the loop thread has already
     * checked the message against the cluster's level. */
    static _Thread_local struct wire_decoder decoder = {.level = LEVEL_NEWEST};
    if (job->is_plain_get) {
        scratch.get.method = WIRE_ORDER_GET;
        scratch.get.msgid = job->msgid;
        scratch.get.id = buf_bytes(&job->message);
        return &scratch.get;
    }
    if (job->message.size > 0) {
        struct wire_refusal refusal;
        bool decoded = wire_decode_request(&decoder, buf_bytes(&job->message), &job->arena,
                                           &job->wire, &refusal);
        QO_ASSERT(decoded);
    }
    return &job->wire;
}

static void
run_job(struct read_job *job, struct store *store, struct store_view *view, uint64_t applied_seq)
{
    struct reading reading = {.job = job,
                              .store = store,
                              .view = view,
                              .registry = store_registry(store),
                              .wire = request_of_job(job),
                              .out = &job->out,
                              .applied_seq = applied_seq,
                              .record = scratch.record};
    if (job->run != NULL) {
        job->run(&reading);
    }
    buf_clear(&reading.record);
    if (reading.record.capacity > QO_FEED_CHUNK_BYTES) {
        buf_free(&reading.record);
    }
    scratch.record = reading.record;
}

void
reading_run(struct read_job *job, struct store *store, struct store_view *view)
{
    QO_PRE(thread_is(THREAD_READER) && view != NULL);
    run_job(job, store, view, store_view_applied(view)->seq);
}

bool
reading_run_cached(struct read_job *job, struct store *store)
{
    QO_PRE(thread_is(THREAD_LOOP) && job->is_plain_get);
    buf_clear(&scratch.record);
    if (!store_get_order_if_cached(store, buf_bytes(&job->message), &scratch.record) ||
        scratch.record.size > QO_SMALL_ANSWER_MAX) {
        return false;
    }
    run_job(job, store, NULL, store_applied(store)->seq);
    return true;
}

int64_t
reading_count_deadline_us(const struct reading *reading)
{
    enum { TIMEOUT_SHARE = 4 };
    return clock_monotonic_us() + (int64_t)reading->wire->timeout_ms * 1000 / TIMEOUT_SHARE;
}

void
reading_fail(struct reading *reading, const struct wire_failure *failure)
{
    const struct wire_failure unavailable = {
        .error = QO_UNAVAILABLE,
        .message = bytes_text("This node has restarted and does not have its latest data yet.")};
    bool may_exist = failure->error == QO_NOT_FOUND && reading->job->may_lack_entries;
    QO_PRE(failure->error != QO_OK);
    buf_clear(reading->out);
    wire_put_error(reading->out, reading->wire->msgid, may_exist ? &unavailable : failure);
}

void
reading_fail_not_found(struct reading *reading, const char *what)
{
    const struct wire_failure failure = {.error = QO_NOT_FOUND, .what = bytes_text(what)};
    reading_fail(reading, &failure);
}

void
reading_fail_field(struct reading *reading, const char *field, const char *message)
{
    const struct wire_failure failure = {
        .error = QO_BAD_REQUEST, .field = bytes_text(field), .message = bytes_text(message)};
    reading_fail(reading, &failure);
}

void
reading_fail_attribute(struct reading *reading, const struct wire_failure *failure,
                       uint16_t machine, struct bytes attribute, const char *why)
{
    char sentence[QO_ERROR_MESSAGE_MAX + 1];
    struct wire_failure explained = *failure;
    bool there = registry_has_name(reading->registry, REGISTRY_PUBLISHED, machine, attribute,
                                   machine_attribute_find);
    struct bytes name = wire_cut_text(attribute, QO_NAME_MAX);
    (void)snprintf(sentence, sizeof sentence, "%s`%.*s`%s%s.",
                   there ? "" : "The machine has no attribute ", BYTES_FORMAT(name),
                   there ? " " : "", there ? why : "");
    explained.message = bytes_text(sentence);
    reading_fail(reading, &explained);
}

bool
reading_covers(const struct reading *reading, struct bytes machine)
{
    const struct principal *principal = reading->job->principal;
    return principal == NULL || principal_covers(principal, machine);
}

bool
reading_admits(struct reading *reading, struct bytes machine)
{
    const struct wire_failure failure = {.error = QO_FORBIDDEN, .needs = bytes_text("machine")};
    if (!reading_covers(reading, machine)) {
        reading_fail(reading, &failure);
        return false;
    }
    return true;
}

/* Like reading_get_record(), for an order that the client has named. */
static bool
get_named_record(struct reading *reading, struct bytes id, struct order_record *record_out)
{
    if (reading->view != NULL) {
        buf_clear(&reading->record);
        if (!store_view_get_order_cached(reading->view, id, &reading->record)) {
            return false;
        }
    }
    reading_decode(id, buf_bytes(&reading->record), record_out);
    return true;
}

bool
reading_admits_order(struct reading *reading, struct bytes id)
{
    struct order_record record;
    const struct principal *principal = reading->job->principal;
    if (reading->wire->owner.data != NULL) {
        bool is_own =
            get_named_record(reading, id, &record) && owner_view_owns(reading, id, &record);
        if (!is_own) {
            reading_fail_not_found(reading, "order");
        }
        return is_own;
    }
    if (principal == NULL || principal->machines_count == 0 ||
        !get_named_record(reading, id, &record)) {
        return true;
    }
    return reading_admits(reading,
                          machine_name(reading_definition(reading, record.definition)->machine));
}

const struct definition *
reading_definition(const struct reading *reading, uint16_t number)
{
    const struct definition *definition =
        registry_get(reading->registry, REGISTRY_PUBLISHED, number);
    if (definition == NULL) {
        qo_fatal(FATAL_CORRUPT, "a record refers to definition %u, which is missing", number);
    }
    return definition;
}

void
reading_decode(struct bytes id, struct bytes encoded, struct order_record *record_out)
{
    if (!order_record_decode(encoded, record_out)) {
        qo_fatal(FATAL_CORRUPT, "the record of order %.*s is corrupt", BYTES_FORMAT(id));
    }
}

bool
reading_get_record(struct reading *reading, struct bytes id, struct order_record *record_out)
{
    buf_clear(&reading->record);
    if (!store_view_get_order(reading->view, id, &reading->record)) {
        return false;
    }
    reading_decode(id, buf_bytes(&reading->record), record_out);
    return true;
}

struct wire_order
reading_render_order(const struct reading *reading, struct bytes id,
                     const struct order_record *record)
{
    arena_reset(&scratch.rendered);
    struct wire_order order = render_order(
        id, record, reading_definition(reading, record->definition), &scratch.rendered);
    if (reading->wire->owner.data != NULL) {
        owner_view_limit_order(reading, record, &order, &scratch.rendered);
    }
    return order;
}

bool
reading_get_order(struct reading *reading, struct bytes id, struct wire_order *order_out)
{
    struct order_record record;
    if (!get_named_record(reading, id, &record)) {
        return false;
    }
    *order_out = reading_render_order(reading, id, &record);
    return true;
}

bool
reading_name_passes(const struct wire_names *filter, struct bytes name)
{
    bool passes = !filter->present;
    for (uint32_t i = 0; i < filter->names.count && !passes; i++) {
        passes = bytes_equal(filter->names.items[i], name);
    }
    return passes;
}

bool
reading_fits(struct reading *reading, size_t before)
{
    QO_PRE(before <= reading->out->size);
    if (reading->out->size + READING_END_ROOM <= QO_MESSAGE_MAX) {
        return true;
    }
    reading->out->size = before;
    return false;
}

bool
reading_put_order(struct reading *reading, struct bytes id, const struct order_record *record)
{
    struct wire_order order = reading_render_order(reading, id, record);
    size_t before = reading->out->size;
    wire_put_order(reading->out, &order);
    return reading_fits(reading, before);
}

struct wire_event
reading_render_event(const struct reading *reading, const struct event_record *event,
                     const struct definition *definition)
{
    struct wire_event rendered =
        render_event(event, definition, reading_definition(reading, event->left), &scratch.maps);
    arena_reset(&scratch.limited);
    if (reading->wire->owner.data != NULL) {
        owner_view_limit_event(reading, &rendered, &scratch.limited);
    } else if (reading->wire->method == WIRE_FEED_SUBSCRIBE) {
        owner_view_add_owners(reading, event, &rendered, &scratch.limited);
    }
    return rendered;
}

bool
reading_put_event(void *context, const struct event_record *event,
                  const struct definition *definition)
{
    struct event_sink *sink = context;
    struct buf *out = sink->reading->out;
    size_t before = out->size;
    QO_ASSERT(before >= sink->start);
    struct wire_event rendered = reading_render_event(sink->reading, event, definition);
    render_shorten_event(&rendered);
    wire_put_event(out, &rendered);
    /* The first event is always added. */
    if (sink->list->count > 0 && out->size - sink->start > sink->bytes_max) {
        out->size = before;
        return false;
    }
    wire_list_added(sink->list);
    return true;
}

/* -- Cursors ---------------------------------------------------------------------------------- */

void
cursor_write(uint64_t number, char out[QO_CURSOR_MAX + 1])
{
    int size = snprintf(out, QO_CURSOR_MAX + 1, "e%" PRIx64, number);
    QO_POST(size > 1 && size <= (int)QO_CURSOR_MAX);
}

bool
cursor_read(struct bytes cursor, uint64_t *number_out)
{
    char text[QO_CURSOR_MAX + 1], again[QO_CURSOR_MAX + 1];
    char *end;
    if (cursor.size < 2 || cursor.size > QO_CURSOR_MAX) {
        return false;
    }
    memcpy(text, cursor.data, cursor.size);
    text[cursor.size] = '\0';
    *number_out = strtoull(text + 1, &end, 16);
    cursor_write(*number_out, again); /* Only cursor_write()'s exact spelling is valid. */
    return strcmp(text, again) == 0;
}
