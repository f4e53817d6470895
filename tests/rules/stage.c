/*
 * stage: executes commands with the code of Quorder, but without a node (rehearsal.h), and reports
 * all changes.
 *
 * Each line of input is a JSON object that describes one step, and the program answers with one
 * line of JSON. The key `do` selects the step, see the table. After each step, the answer has the
 * new events, and every order and resource whose stored bytes have changed for any reason, so that
 * no change goes unnoticed.
 *
 *   do        parameters
 *   begin     starts with an empty store
 *   compile   `source`: only compiles it
 *   machine   `source`: adds it to the log
 *   group     `operations` (`id`, `machine` or `event`, `machine_version`, `attributes`,
 *             `first_of`, `actor`, `expect_version`, `expect_state`), `atomic`, `request_id`
 *   entry     `commands`: groups in one log entry, with access control. Each also has `as_owner`,
 *             and the sorted `roles` of its client. The result lists their error codes.
 *   put       `kind`, `name`, `capacity`, `expect_capacity`
 *   wait      `us`: time passes, and timeouts that are due expire
 *
 * If a step has the key `uniques`, a list of `[machine, attribute, value]`, the answer names the
 * orders that hold these values. With the key `matches`, a list of the same form, it names the
 * orders that the newest index of each attribute finds.
 */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "apply/movements.h"
#include "common/arena.h"
#include "common/hash.h"
#include "common/level.h"
#include "machine/match.h"
#include "machine/zones.h"
#include "rehearsal/rehearsal.h"
#include "store/index.h"
#include "store/resource.h"
#include "store/store.h"
#include "tools/json.h"
#include "wire/request.h"
#include "wire/writer.h"

enum { ORDERS_MAX = 4096 };

struct stage {
    struct rehearsal *rehearsal;
    struct arena step;
    struct wire_decoder decoder;
    struct buf record;
    /* The last reported bytes of each order, by its id, and of each resource, by kind/name. */
    json_t *orders, *resources;
    uint64_t seq;
};

/* -- JSON ------------------------------------------------------------------------------------ */

static json_t *
text_or_null(struct bytes text)
{
    return text.data == NULL ? json_null() : json_bytes(text);
}

static void
set_text(json_t *object, const char *key, struct bytes text)
{
    json_set(object, key, text_or_null(text));
}

static void
set_integer(json_t *object, const char *key, int64_t value)
{
    json_set(object, key, json_integer(value));
}

static void
set_object(json_t *object, const char *key, struct bytes messagepack)
{
    if (messagepack.data != NULL) {
        json_set(object, key, json_of_messagepack(messagepack));
    }
}

static void
set_attributes(json_t *object, struct bytes list)
{
    struct buf map = {0};
    wire_put_attributes(&map, list);
    set_object(object, "attributes", buf_bytes(&map));
    buf_free(&map);
}

static struct bytes
bytes_of(const json_t *value)
{
    return json_is_string(value) ? bytes_make(json_string_value(value), json_string_length(value))
                                 : BYTES_NONE;
}

static struct bytes
text_of(const json_t *object, const char *key)
{
    return bytes_of(json_object_get(object, key));
}

static int64_t
integer_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

/* Returns false if the decoder rejects the attributes, as a node would. */
static bool
attributes_of(struct stage *stage, const json_t *object, const char *key, struct bytes *list_out)
{
    json_t *value = json_object_get(object, key);
    *list_out = BYTES_NONE;
    if (value == NULL) {
        return true;
    }
    struct buf map = {0};
    struct wire_failure failure;
    bool well = json_to_messagepack(value, &map) &&
                wire_canonical_attributes(&stage->decoder, buf_bytes(&map), &stage->step, list_out,
                                          &failure);
    buf_free(&map);
    return well;
}

/* -- Changes --------------------------------------------------------------------------------- */

static struct registry *
registry_of(const struct stage *stage)
{
    return store_registry(rehearsal_store(stage->rehearsal));
}

static struct bytes
state_name(const struct definition *definition, uint16_t state)
{
    return state == RECORD_NONE ? BYTES_NONE : machine_state_name(definition->machine, state);
}

static void
set_movements(json_t *out, const char *name, enum movements_key key,
              const struct event_record *event)
{
    struct buf map = {0};
    movements_put(&map, key, event->movements, event->seq);
    set_object(out, name, map.size > 0 ? buf_bytes(&map) : BYTES_NONE);
    buf_free(&map);
}

static json_t *
show_event(const struct stage *stage, const struct event_record *event)
{
    const struct definition *definition =
        registry_get(registry_of(stage), REGISTRY_PUBLISHED, event->definition);
    json_t *out = json_object();
    set_integer(out, "seq", (int64_t)event->seq);
    set_text(out, "id", event->id);
    set_text(out, "event", definition_event_name(definition, event->event));
    set_text(out, "from", state_name(definition, event->from));
    set_text(out, "to", state_name(definition, event->to));
    set_integer(out, "version", (int64_t)event->version);
    set_integer(out, "at", event->at);
    set_text(out, "actor", event->timer ? bytes_text("timer") : event->actor);
    set_attributes(out, event->attributes);
    if (event->cause_id.data != NULL) {
        json_t *cause = json_object();
        set_text(cause, "id", event->cause_id);
        set_integer(cause, "seq", (int64_t)event->cause_seq);
        json_set(out, "cause", cause);
    }
    set_movements(out, "resources", MOVEMENTS_RESOURCES, event);
    set_movements(out, "levels", MOVEMENTS_LEVELS, event);
    set_object(out, "not_done", event->not_done);
    return out;
}

/* Returns the events since the last step. Adds the orders that they created to `stage->orders`. */
static json_t *
show_events(struct stage *stage, struct store_view *view)
{
    json_t *events = json_array();
    const uint64_t last = store_view_applied(view)->seq;
    while (stage->seq < last) {
        struct event_record event;
        stage->seq++;
        buf_clear(&stage->record);
        if (!store_view_get_event(view, stage->seq, &stage->record) ||
            !event_record_decode(stage->seq, buf_bytes(&stage->record), &event)) {
            abort();
        }
        json_add(events, show_event(stage, &event));
        if (event.event == RECORD_NONE) {
            json_object_setn_new(stage->orders, (const char *)event.id.data, event.id.size,
                                 json_null());
        }
    }
    if (json_object_size(stage->orders) > ORDERS_MAX) {
        (void)fprintf(stderr, "stage: too many names\n");
        abort();
    }
    return events;
}

static json_t *
show_order(const struct stage *stage, struct bytes bytes)
{
    struct order_record record;
    if (!order_record_decode(bytes, &record)) {
        abort();
    }
    const struct definition *definition =
        registry_get(registry_of(stage), REGISTRY_PUBLISHED, record.definition);
    json_t *out = json_object();
    set_text(out, "machine", machine_name(definition->machine));
    set_integer(out, "machine_version", machine_version(definition->machine));
    set_text(out, "state", state_name(definition, record.state));
    set_integer(out, "version", (int64_t)record.version);
    set_integer(out, "seq", (int64_t)record.seq);
    set_integer(out, "created_at", record.created_at);
    set_integer(out, "updated_at", record.updated_at);
    set_integer(out, "entered_at", record.entered_at);
    set_integer(out, "deadline", record.deadline);
    set_attributes(out, record.attributes);
    return out;
}

static json_t *
show_resource(const struct stage *stage, struct bytes bytes)
{
    struct resource_record record;
    /* with_capacity() has already stored the effective capacity in `bytes`, so the decoder must not
     * change it. But the decoder replaces a stored 1 with the capacity of the kind. Passing a kind
     * with capacity 1 makes that replacement harmless. */
    const struct resource_kind kind = {.capacity = 1};
    (void)stage;
    if (!resource_record_decode(bytes, &kind, &record)) {
        abort();
    }
    json_t *holders = json_array();
    for (uint32_t i = 0; i < record.holders_count; i++) {
        json_add(holders, text_or_null(record.holders[i]));
    }
    return json_pack("[I, I, o]", (json_int_t)record.capacity, (json_int_t)record.held, holders);
}

/* Adds the bytes of a record as a JSON string. The bytes are not UTF-8, so jansson must not
 * validate them. */
static void
keep(json_t *records, const char *name, struct bytes bytes)
{
    json_set(records, name, json_stringn_nocheck((const char *)bytes.data, bytes.size));
}

static json_t *
read_orders(struct stage *stage, struct store_view *view)
{
    const char *id;
    json_t *told;
    json_t *records = json_object();
    json_object_foreach(stage->orders, id, told)
    {
        buf_clear(&stage->record);
        if (store_view_get_order(view, bytes_text(id), &stage->record)) {
            keep(records, id, buf_bytes(&stage->record));
        }
    }
    return records;
}

/* Returns the row of a resource with the capacity that applies: its own or, if it has none, the
 * capacity of its kind. */
static struct bytes
with_capacity(struct bytes row, const struct resource_kind *kind, struct buf *out)
{
    struct resource_record record;
    if (!resource_record_decode(row, kind, &record)) {
        abort();
    }
    /* A kind of names has no history, and keeps any capacity. */
    const struct resource_kind plain = {.capacity = 1, .keeps_own_capacity = true};
    record.has_own_capacity = true;
    record.history.is_present = false;
    buf_clear(out);
    resource_record_encode(&record, &plain, out);
    return buf_bytes(out);
}

static void
read_kind(struct stage *stage, struct store_view *view, uint16_t kind, json_t *records)
{
    struct bytes name, record;
    const struct bytes kind_name = registry_kind_at(registry_of(stage), kind)->name;
    struct store_resources *all = store_resources_begin(view, kind, BYTES_NONE);
    struct resource_kind of = {.counts = registry_kind_at(registry_of(stage), kind)->counts};
    struct buf row = {0}, shown = {0};
    bool found = store_view_get_resource(view, kind, BYTES_NONE, &row);
    if (!resource_kind_decode(found ? buf_bytes(&row) : BYTES_NONE, &of)) {
        abort();
    }
    while (store_resources_next(all, &name, &record)) {
        buf_clear(&stage->record);
        buf_append(&stage->record, kind_name.data, kind_name.size);
        buf_put_u8(&stage->record, '/');
        buf_append(&stage->record, name.data, name.size);
        buf_put_u8(&stage->record, '\0');
        keep(records, (const char *)stage->record.data, with_capacity(record, &of, &shown));
    }
    store_resources_end(all);
    buf_free(&row);
    buf_free(&shown);
}

static json_t *
read_resources(struct stage *stage, struct store_view *view)
{
    json_t *records = json_object();
    const struct registry *registry = registry_of(stage);
    for (uint16_t i = 0; i < registry_count(registry, REGISTRY_PUBLISHED); i++) {
        const struct definition *definition = registry_get(registry, REGISTRY_PUBLISHED, i);
        for (uint16_t kind = 0; kind < machine_kind_count(definition->machine); kind++) {
            read_kind(stage, view, definition->kind_numbers[kind], records);
        }
    }
    return records;
}

/* Compares `records` with `*told`, the last reported ones. Returns the new and the changed records,
 * and null for each one that is gone. Then frees `*told` and replaces it with `records`. */
static json_t *
changes(const struct stage *stage, json_t **told, json_t *records,
        json_t *(*show)(const struct stage *stage, struct bytes bytes))
{
    const char *name;
    json_t *record;
    json_t *changed = json_object();
    json_object_foreach(records, name, record)
    {
        if (!json_equal(json_object_get(*told, name), record)) {
            json_set(changed, name, show(stage, bytes_of(record)));
        }
    }
    json_object_foreach(*told, name, record)
    {
        if (json_object_get(records, name) == NULL) {
            json_set(changed, name, json_null());
        }
    }
    json_decref(*told);
    *told = records;
    return changed;
}

/* `asked` is a list of `[machine, attribute, value]`. Returns for each the id of the order that
 * holds the value, or null. */
static json_t *
show_uniques(struct stage *stage, struct store_view *view, const json_t *asked)
{
    json_t *item;
    size_t i;
    json_t *holders = json_array();
    const struct registry *registry = registry_of(stage);
    json_array_foreach(asked, i, item)
    {
        struct buf value = {0};
        (void)json_to_messagepack(json_array_get(item, 2), &value);
        int32_t machine =
            registry_machine(registry, REGISTRY_PUBLISHED, bytes_of(json_array_get(item, 0)));
        int32_t attribute = registry_attribute_number(
            registry, REGISTRY_PUBLISHED, (uint16_t)machine, bytes_of(json_array_get(item, 1)));
        buf_clear(&stage->record);
        bool held = store_view_get_unique(view, (uint16_t)machine, (uint16_t)attribute,
                                          buf_bytes(&value), &stage->record);
        json_add(holders, text_or_null(held ? buf_bytes(&stage->record) : BYTES_NONE));
        buf_free(&value);
    }
    return holders;
}

/* Returns the ids that an index finds for `asked`, which is `[machine, attribute, string]`. */
static json_t *
find_matches(struct stage *stage, struct store_view *view, const json_t *asked)
{
    uint16_t machine = (uint16_t)registry_machine(registry_of(stage), REGISTRY_PUBLISHED,
                                                  bytes_of(json_array_get(asked, 0)));
    const struct machine_indexes *indexes =
        registry_indexes(registry_of(stage), REGISTRY_PUBLISHED, machine);
    const struct machine_index *index = &indexes->items[indexes->count - 1];
    while (!bytes_equal(index->name, bytes_of(json_array_get(asked, 1)))) {
        index--;
    }
    struct buf value = {0}, key = {0};
    (void)json_to_messagepack(json_array_get(asked, 2), &value);
    const struct attribute wanted = {index->name, VALUE_TEXT, buf_bytes(&value)};
    const struct store_indexed from = {.machine = machine,
                                       .attribute = index->number,
                                       .value = match_key(index->form, &wanted, &key)};
    struct store_matches *matches = store_matches_begin(view, &from, false);
    json_t *ids = json_array();
    struct bytes id, record;
    for (uint32_t looks = UINT32_MAX; store_matches_next(matches, &looks, &id, &record);) {
        json_add(ids, json_bytes(id));
    }
    store_matches_end(matches);
    buf_free(&value);
    buf_free(&key);
    return ids;
}

static json_t *
show_matches(struct stage *stage, const json_t *asked)
{
    json_t *item, *found = json_array();
    size_t i;
    store_fill_indexes(rehearsal_store(stage->rehearsal), UINT32_MAX);
    struct store_view *view = store_view_begin(rehearsal_store(stage->rehearsal));
    json_array_foreach(asked, i, item)
    {
        json_add(found, find_matches(stage, view, item));
    }
    store_view_end(view);
    return found;
}

static void
set_changes(struct stage *stage, const json_t *line, json_t *answer)
{
    struct store_view *view = store_view_begin(rehearsal_store(stage->rehearsal));
    const json_t *asked = json_object_get(line, "uniques");
    set_integer(answer, "now", rehearsal_now(stage->rehearsal));
    json_set(answer, "events", show_events(stage, view));
    json_set(answer, "orders",
             changes(stage, &stage->orders, read_orders(stage, view), show_order));
    json_set(answer, "resources",
             changes(stage, &stage->resources, read_resources(stage, view), show_resource));
    if (asked != NULL) {
        json_set(answer, "uniques", show_uniques(stage, view, asked));
    }
    store_view_end(view);
    if (json_object_get(line, "matches") != NULL) {
        json_set(answer, "matches", show_matches(stage, json_object_get(line, "matches")));
    }
}

/* -- Steps ----------------------------------------------------------------------------------- */

static json_t *
refused(const char *code)
{
    return json_pack("{s: s}", "error", code);
}

/* Returns a failure as JSON, with all fields. The protocol defines which of them are valid for each
 * error. */
static json_t *
show_failure(const struct command_result *result)
{
    const struct outcome *outcome = &result->outcomes[0];
    json_t *out = refused(error_code(outcome->error));
    set_integer(out, "index", result->index);
    set_text(out, "order", outcome->order);
    if (outcome->what != NULL) {
        set_text(out, "what", bytes_text(outcome->what));
    }
    if (outcome->field != NULL) {
        set_text(out, "field", bytes_text(outcome->field));
    }
    if (outcome->error == QO_INVALID_ATTRIBUTE) {
        set_text(out, "why", bytes_text(machine_why_text(outcome->why)));
    }
    set_integer(out, "version", (int64_t)outcome->version);
    set_integer(out, "seq", (int64_t)outcome->seq);
    set_integer(out, "capacity", outcome->capacity);
    set_integer(out, "available", outcome->available);
    set_text(out, "state", outcome->state);
    set_text(out, "event", outcome->event);
    set_text(out, "when", outcome->when);
    set_text(out, "attribute", outcome->attribute);
    set_text(out, "held_by", outcome->held_by);
    set_text(out, "resource", outcome->resource);
    return out;
}

static json_t *
show_receipts(const struct command_result *result)
{
    json_t *receipts = json_array();
    for (uint32_t i = 0; i < result->outcomes_count; i++) {
        const struct receipt *receipt = &result->outcomes[i].receipt;
        json_t *out = json_object();
        set_text(out, "id", receipt->id);
        set_text(out, "to", state_name(receipt->definition, receipt->to));
        set_integer(out, "version", (int64_t)receipt->version);
        set_integer(out, "seq", (int64_t)receipt->seq);
        json_set(out, "replayed", json_boolean(receipt->replayed));
        json_set(out, "chosen", json_null());
        set_object(out, "chosen", receipt->chosen);
        json_add(receipts, out);
    }
    return receipts;
}

/* Sets the hash of the command's content, as a node does. The hash shows whether a request id is
 * used again for another command. */
static void
seal(struct command *command)
{
    struct buf buf = {0};
    struct command bare = *command;
    bare.request_id = BYTES_NONE;
    entry_begin(&buf);
    entry_add(&buf, &bare);
    struct sha256 hash = hash_sha256(buf_bytes(&buf));
    memcpy(command->content.bytes, hash.bytes, sizeof command->content.bytes);
    buf_free(&buf);
}

static bool
operation_of(struct stage *stage, const json_t *item, struct operation *operation_out)
{
    const json_t *version = json_object_get(item, "expect_version");
    *operation_out = (struct operation){
        .kind = json_object_get(item, "event") == NULL ? OPERATION_CREATE : OPERATION_TRANSITION,
        .id = text_of(item, "id"),
        .machine = text_of(item, "machine"),
        .machine_version = (uint32_t)integer_of(item, "machine_version"),
        .event = text_of(item, "event"),
        .has_expect_version = version != NULL,
        .expect_version = (uint64_t)json_integer_value(version),
        .expect_state = text_of(item, "expect_state"),
        .actor = text_of(item, "actor"),
    };
    return attributes_of(stage, item, "attributes", &operation_out->attributes) &&
           attributes_of(stage, item, "first_of", &operation_out->first_of);
}

static bool
group_of(struct stage *stage, const json_t *line, struct command *command_out)
{
    const json_t *all = json_object_get(line, "operations");
    const uint32_t count = (uint32_t)json_array_size(all);
    struct operation *operations = arena_zalloc(&stage->step, count * sizeof *operations);
    for (uint32_t i = 0; i < count; i++) {
        if (!operation_of(stage, json_array_get(all, i), &operations[i])) {
            return false;
        }
    }
    *command_out = (struct command){.kind = COMMAND_GROUP,
                                    .as_owner = json_is_true(json_object_get(line, "as_owner")),
                                    .atomic = json_is_true(json_object_get(line, "atomic")),
                                    .request_id = text_of(line, "request_id"),
                                    .operations_count = count,
                                    .operations = operations};
    seal(command_out);
    return true;
}

static const struct access *
client_of(struct stage *stage, const json_t *group)
{
    const json_t *names = json_object_get(group, "roles");
    struct buf roles = {0};
    for (size_t i = 0; i < json_array_size(names); i++) {
        buf_put_bytes8(&roles, bytes_of(json_array_get(names, i)));
    }
    struct access *put = arena_alloc(&stage->step, sizeof *put);
    *put = (struct access){.change = ACCESS_PUT,
                           .name = bytes_text("client"),
                           .has_rights = true,
                           .rights = RIGHT_WRITE | RIGHT_IMPERSONATE,
                           .roles = roles.size == 0 ? bytes_text("")
                                                    : arena_copy(&stage->step, buf_bytes(&roles))};
    buf_free(&roles);
    return put;
}

static json_t *
do_entry(struct stage *stage, const json_t *line)
{
    const json_t *groups = json_object_get(line, "commands");
    const uint32_t count = 1 + 2 * (uint32_t)json_array_size(groups);
    const struct access on = {.change = ACCESS_SET, .on = true};
    const struct caller caller = {.principal = bytes_text("client"), .right = RIGHT_WRITE};
    struct command *commands = arena_alloc(&stage->step, count * sizeof *commands);
    commands[0] = (struct command){.kind = COMMAND_ACCESS, .access = &on};
    for (uint32_t i = 2; i < count; i += 2) {
        const json_t *group = json_array_get(groups, i / 2 - 1);
        commands[i - 1] =
            (struct command){.kind = COMMAND_ACCESS, .access = client_of(stage, group)};
        if (!group_of(stage, group, &commands[i])) {
            return refused("malformed");
        }
        commands[i].caller = &caller;
    }
    const struct command_result *results = rehearsal_entry(stage->rehearsal, commands, count);
    json_t *codes = json_array();
    for (uint32_t i = 2; i < count; i += 2) {
        json_add(codes,
                 json_text(results[i].failed ? error_code(results[i].outcomes->error) : NULL));
    }
    return codes;
}

static json_t *
do_group(struct stage *stage, const json_t *line)
{
    struct command command;
    if (!group_of(stage, line, &command)) {
        return refused("malformed");
    }
    const struct command_result *result = rehearsal_command(stage->rehearsal, &command);
    return result->failed ? show_failure(result) : show_receipts(result);
}

static json_t *
do_put(struct stage *stage, const json_t *line)
{
    const json_t *expected = json_object_get(line, "expect_capacity");
    const struct command command = {.kind = COMMAND_RESOURCE,
                                    .resource_kind = text_of(line, "kind"),
                                    .resource_name = text_of(line, "name"),
                                    .capacity = integer_of(line, "capacity"),
                                    .has_expect_capacity = expected != NULL,
                                    .expect_capacity = json_integer_value(expected)};
    const struct command_result *result = rehearsal_command(stage->rehearsal, &command);
    const struct outcome *outcome = &result->outcomes[0];
    return result->failed ? show_failure(result)
                          : json_pack("{s: I, s: I}", "capacity", (json_int_t)outcome->capacity,
                                      "held", (json_int_t)outcome->held);
}

static json_t *
show_refusal(const struct machine_error *error)
{
    json_t *out = refused("invalid_machine");
    set_integer(out, "line", error->line);
    set_integer(out, "column", error->column);
    set_text(out, "why", bytes_text(error->why));
    return out;
}

static json_t *
do_compile(const json_t *line)
{
    struct buf compiled = {0};
    struct machine_error error;
    bool well = zones_compile_local(text_of(line, "source"), &compiled, &error) == QO_OK;
    buf_free(&compiled);
    return well ? json_object() : show_refusal(&error);
}

static json_t *
do_machine(struct stage *stage, const json_t *line)
{
    struct machine_error error;
    return rehearsal_put_machine(stage->rehearsal, text_of(line, "source"), &error)
               ? json_object()
               : show_refusal(&error);
}

static json_t *
do_wait(struct stage *stage, const json_t *line)
{
    return rehearsal_wait(stage->rehearsal, integer_of(line, "us")) ? json_object()
                                                                    : refused("restless");
}

static void
begin(struct stage *stage)
{
    rehearsal_close(stage->rehearsal);
    stage->rehearsal = rehearsal_open();
    if (stage->rehearsal == NULL) {
        perror("stage: no room for a store");
        exit(1);
    }
    rehearsal_apply_periods(stage->rehearsal);
    json_decref(stage->orders);
    json_decref(stage->resources);
    stage->orders = json_object();
    stage->resources = json_object();
    stage->seq = 0;
}

static json_t *
perform(struct stage *stage, const json_t *line)
{
    const char *what = json_string_value(json_object_get(line, "do"));
    json_t *result = NULL;
    json_t *answer = json_object();
    arena_reset(&stage->step);
    if (what == NULL) {
        what = "nothing";
    }
    if (strcmp(what, "compile") == 0) {
        json_set(answer, "result", do_compile(line));
        return answer;
    }
    if (strcmp(what, "begin") == 0) {
        begin(stage);
        result = json_object();
    } else if (strcmp(what, "machine") == 0) {
        result = do_machine(stage, line);
    } else if (strcmp(what, "put") == 0) {
        result = do_put(stage, line);
    } else if (strcmp(what, "group") == 0) {
        result = do_group(stage, line);
    } else if (strcmp(what, "entry") == 0) {
        result = do_entry(stage, line);
    } else if (strcmp(what, "wait") == 0) {
        result = do_wait(stage, line);
    } else {
        (void)fprintf(stderr, "stage: cannot do `%s`\n", what);
        exit(2);
    }
    json_set(answer, "result", result);
    set_changes(stage, line, answer);
    return answer;
}

int
main(void)
{
    static struct stage stage = {.decoder = {.level = LEVEL_NEWEST}};
    json_error_t error;
    json_t *line;
    while ((line = json_loadf(stdin, JSON_DISABLE_EOF_CHECK, &error)) != NULL) {
        json_t *answer = perform(&stage, line);
        if (json_dumpf(answer, stdout, JSON_COMPACT) != 0 || putchar('\n') == EOF) {
            return 1;
        }
        (void)fflush(stdout);
        json_decref(answer);
        json_decref(line);
    }
    if (feof(stdin) == 0) {
        (void)fprintf(stderr, "stage: %s\n", error.text);
        return 2;
    }
    rehearsal_close(stage.rehearsal);
    json_decref(stage.orders);
    json_decref(stage.resources);
    wire_decoder_free(&stage.decoder);
    arena_free(&stage.step);
    buf_free(&stage.record);
    return 0;
}
