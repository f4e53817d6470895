/* resource.get and resource.list, see reading.h. Thread: reader. */
#include "common/assert.h"
#include "common/limits.h"
#include "requests/handler.h"
#include "requests/reading.h"
#include "requests/writes.h"
#include "store/resource.h"

static_assert((QO_LIMIT_MAX + 1) * (QO_RESOURCE_NAME_MAX + QO_ID_MAX + 128) < QO_MESSAGE_MAX,
              "a full page of resources fits in a message");

/* A kind of resources, such as `driver`. All machines of the cluster share it. */
struct kind {
    uint16_t number;
    struct resource_kind of;
    /* Whether the store has a row for the kind itself. It has one if an operator has set a default
     * capacity, which applies to the resources of this kind that have no capacity of their own.
     * Responses show this default as a resource with the name `*` (WIRE_EACH_RESOURCE). */
    bool has_row;
};

/* Returns the resource's row in the store, or BYTES_NONE if it has none. The result is valid until
 * the next call. */
static struct bytes
read_row(struct reading *reading, uint16_t kind, struct bytes name)
{
    buf_clear(&reading->record);
    return store_view_get_resource(reading->view, kind, name, &reading->record)
               ? buf_bytes(&reading->record)
               : BYTES_NONE;
}

/* If the kind does not exist, makes the response an error and returns false. */
static bool
find_kind(struct reading *reading, struct kind *kind_out)
{
    int32_t number = registry_kind(reading->registry, REGISTRY_PUBLISHED, reading->wire->kind,
                                   &kind_out->of.counts);
    if (number < 0) {
        reading_fail_not_found(reading, "kind");
        return false;
    }
    kind_out->number = (uint16_t)number;
    struct bytes row = read_row(reading, kind_out->number, BYTES_NONE);
    kind_out->has_row = row.data != NULL;
    if (!resource_kind_decode(row, &kind_out->of)) {
        qo_fatal(FATAL_CORRUPT, "the row of a kind of resources is corrupt");
    }
    return true;
}

/* `encoded` is BYTES_NONE for a resource without a row. */
static void
append_resource(struct reading *reading, const struct kind *kind, struct bytes name,
                struct bytes encoded)
{
    struct resource_record record;
    if (!resource_record_decode(encoded, &kind->of, &record)) {
        qo_fatal(FATAL_CORRUPT, "the record of resource %.*s is corrupt", BYTES_FORMAT(name));
    }
    int64_t free = record.capacity - record.held;
    const struct wire_resource resource = {
        .name = name,
        .capacity = record.capacity,
        .held = record.held,
        .available = free > 0 ? free : 0,
        .counts = kind->of.counts,
        .held_by = record.holders_count > 0 ? record.holders[0] : BYTES_NONE,
    };
    wire_put_resource(reading->out, &resource);
}

static void
read_resources_get(struct reading *reading)
{
    const struct wire_texts *names = &reading->wire->names;
    struct kind kind;
    if (!find_kind(reading, &kind)) {
        return;
    }
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_RESOURCES);
    for (uint32_t i = 0; i < names->count; i++) {
        bool is_kind = kind.has_row && bytes_equal(names->items[i], bytes_text(WIRE_EACH_RESOURCE));
        append_resource(reading, &kind, names->items[i],
                        is_kind ? BYTES_NONE : read_row(reading, kind.number, names->items[i]));
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){.applied_seq = reading->applied_seq});
}

/* The cursor is the name of the last resource in the previous page. */
static void
read_resources_list(struct reading *reading)
{
    struct kind kind;
    struct bytes name, encoded, last = BYTES_NONE;
    bool more = false;
    uint32_t limit = reading->wire->limit; /* The resource `*` does not count towards the limit. */
    if (!find_kind(reading, &kind)) {
        return;
    }
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_RESOURCE_PAGE);
    struct store_resources *rows =
        store_resources_begin(reading->view, kind.number, reading->wire->cursor);
    if (kind.has_row && reading->wire->cursor.size == 0) {
        append_resource(reading, &kind, bytes_text(WIRE_EACH_RESOURCE), BYTES_NONE);
        wire_list_added(&list);
        limit++;
    }
    while (!more && store_resources_next(rows, &name, &encoded)) {
        more = list.count == limit;
        if (!more) {
            append_resource(reading, &kind, name, encoded);
            wire_list_added(&list);
            last = arena_copy(&reading->job->arena, name);
        }
    }
    store_resources_end(rows);
    QO_ASSERT(list.count <= limit);
    QO_ASSERT(QO_IMPLIES(more, last.size > 0)); /* An empty cursor would end the list. */
    wire_end_list(&list, (struct wire_page){.cursor = more ? last : BYTES_NONE,
                                            .applied_seq = reading->applied_seq});
}

HANDLER(WIRE_RESOURCE_GET) = {.read = read_resources_get};
HANDLER(WIRE_RESOURCE_LIST) = {.read = read_resources_list};

/* Thread: loop. */
static void
write_capacity(struct node *node, struct request *request, const struct wire_request *wire)
{
    const struct command command = render_capacity(wire);
    write_commands(node, request, &command, 1);
}

static void
put_capacity(struct buf *out, const struct command_result *result)
{
    wire_put_capacity(out, result->outcomes->capacity, result->outcomes->held);
}

HANDLER(WIRE_RESOURCE_PUT) = {.start = write_capacity, .put_result = put_capacity};
