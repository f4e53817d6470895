/* See flow_run.h. Thread: main. */
#include "flows/flow_run.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/level.h"
#include "machine/lineage.h"
#include "machines/cache.h"
#include "rehearsal/rehearsal.h"
#include "render/render.h"
#include "store/store.h"
#include "tables/typed.h"
#include "tools/json.h"
#include "tools/table.h"
#include "tools/times.h"
#include "tools/yaml.h"
#include "wire/request.h"
#include "wire/response.h"
#include "wire/writer.h"

struct flow_run {
    struct rehearsal *rehearsal;
    struct wire_decoder decoder;
    struct buf message;
    struct arena arena; /* Memory of the decoded message. */
};

struct flow_run *
flow_run_open(void)
{
    struct rehearsal *rehearsal = rehearsal_open();
    if (rehearsal == NULL) {
        return NULL;
    }
    struct flow_run *run = mem_zalloc(sizeof *run);
    run->rehearsal = rehearsal;
    rehearsal_apply_periods(rehearsal);
    run->decoder.level = LEVEL_NEWEST;
    return run;
}

void
flow_run_close(struct flow_run *run)
{
    if (run != NULL) {
        rehearsal_close(run->rehearsal);
        wire_decoder_free(&run->decoder);
        buf_free(&run->message);
        arena_free(&run->arena);
        mem_free(run);
    }
}

struct rehearsal *
flow_run_rehearsal(struct flow_run *run)
{
    return run->rehearsal;
}

bool
flow_run_add_machine(struct flow_run *run, const struct machine *machine, struct bytes source,
                     struct machine_error *error_out)
{
    const struct definition *latest = rehearsal_machine(run->rehearsal, machine_name(machine));
    uint32_t version =
        latest != NULL ? machine_version(latest->machine) + 1 : machine_version(machine);
    bool is_valid = true;
    if (version < machine_version(machine) && lineage_has_migration(machine)) {
        *error_out = (struct machine_error){.line = machine_version_line(machine),
                                            .column = machine_version_column(machine)};
        (void)snprintf(
            error_out->why, sizeof error_out->why,
            "`migrate` needs the previous version: add the file of version %u to the command",
            machine_version(machine) - 1);
        return false;
    }
    for (; is_valid && version < machine_version(machine); version++) {
        struct buf unused = {0};
        buf_format(&unused,
                   "machine: \"%.*s\"\nversion: %u\ninitial: NONE\nstates: {NONE: {final: true}}\n"
                   "events: {}\n",
                   BYTES_FORMAT(machine_name(machine)), version);
        is_valid = rehearsal_put_machine(run->rehearsal, buf_bytes(&unused), error_out);
        buf_free(&unused);
    }
    return is_valid &&
           rehearsal_put_compiled(run->rehearsal, machine_compiled(machine), source, error_out);
}

uint32_t
flow_run_latest_number(const struct flow_run *run, struct bytes name)
{
    return rehearsal_machine(run->rehearsal, name)->number;
}

/* The actual result of one step of a flow (a test case, see flow.h). It has the same form as the
 * expected result in struct flow_step. */
struct actual {
    bool is_refused;
    json_t *word; /* The order's state, or the error code; NULL if the order does not exist. */
    json_t *map;  /* The order's attributes, or the details of the error. */
    const struct machine *machine; /* The order's machine; NULL if the step was refused. */
};

static void
actual_free(struct actual *actual)
{
    json_decref(actual->word);
    json_decref(actual->map);
}

/* -- Types of values ------------------------------------------------------------------------- */

static bool
convert_value(const struct machine *machine, const char *name, json_t **value, struct buf *why)
{
    char fault[VALUE_WHY_SIZE];
    if (!typed_convert(machine, name, value, fault)) {
        buf_format(why, "`%s` %s", name, fault);
        return false;
    }
    return true;
}

/* Converts each value in a map of attributes to the type that the machine declares for it. If
 * `has_lists` is set, each value is a list, and its items are converted. If a value is invalid,
 * leaves it unchanged, appends the problem to `why` and returns false. */
static bool
convert_map(const struct machine *machine, json_t *map, bool has_lists, struct buf *why)
{
    bool is_valid = true;
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_object_foreach_safe(map, next, name, value)
    {
        json_t *converted = json_incref(value);
        for (size_t i = 0; has_lists && i < json_array_size(value); i++) {
            json_t *item = json_incref(json_array_get(value, i));
            is_valid = is_valid && convert_value(machine, name, &item, why);
            (void)json_array_set_new(value, i, item);
        }
        is_valid = is_valid && (has_lists || convert_value(machine, name, &converted, why));
        json_set(map, name, converted);
    }
    return is_valid;
}

const struct machine *
flow_run_machine(struct flow_run *run, const struct flow_step *step)
{
    json_t *params = step->params;
    const char *id = json_string_value(json_object_get(params, "id"));
    const struct definition *definition = NULL;
    struct order_record record;
    const char *name = json_string_value(json_object_get(params, "machine"));
    if (name != NULL) {
        definition = registry_find(
            store_registry(rehearsal_store(run->rehearsal)), REGISTRY_STATE, bytes_text(name),
            (uint32_t)json_integer_value(json_object_get(params, "machine_version")));
    } else if (id != NULL) {
        (void)rehearsal_order(run->rehearsal, bytes_text(id), &record, &definition);
    }
    return definition != NULL ? definition->machine : NULL;
}

/* Converts the attributes of a step to their declared types. Returns false if a value is invalid,
 * because that is a mistake in the flow, unless the step expects the error `invalid_attribute`. */
static bool
convert_attributes(struct flow_run *run, const struct flow_step *step, struct buf *why)
{
    const struct machine *machine = flow_run_machine(run, step);
    const char *expected_error = step->is_refused ? json_string_value(step->word) : "";
    size_t why_size = why->size;
    if (machine == NULL ||
        (convert_map(machine, json_object_get(step->params, "attributes"), false, why) &&
         convert_map(machine, json_object_get(step->params, "first_of"), true, why))) {
        return true;
    }
    if (strcmp(expected_error, error_code(QO_INVALID_ATTRIBUTE)) == 0) {
        why->size = why_size;
        return true;
    }
    return false;
}

/* -- Requests -------------------------------------------------------------------------------- */

static json_t *
convert_failure(const struct wire_failure *failure)
{
    struct buf encoded = {0};
    wire_put_failure(&encoded, failure, QO_EVENTS_MAX);
    json_t *value = json_of_messagepack(buf_bytes(&encoded));
    buf_free(&encoded);
    return value;
}

/* Decodes and executes the request in `message`. If it fails, returns false and fills
 * `failure_out`, which is valid until the next step. */
static bool
decide_message(struct flow_run *run, const char *role, struct wire_failure *failure_out)
{
    struct wire_request request;
    struct wire_refusal refusal;
    const struct command_result *result;
    if (!wire_decode_request(&run->decoder, buf_bytes(&run->message), &run->arena, &request,
                             &refusal)) {
        *failure_out = refusal.failure;
        return false;
    }
    if (request.method == WIRE_RESOURCE_PUT) {
        const struct command command = render_capacity(&request);
        result = rehearsal_command(run->rehearsal, &command);
    } else {
        const struct operation operation = render_operation(&request.operations[0]);
        result = role[0] == '\0' ? rehearsal_do(run->rehearsal, &operation)
                                 : rehearsal_do_as(run->rehearsal, &operation, bytes_text(role));
    }
    if (result->failed) {
        *failure_out = render_failure(result, RENDER_ALONE, &run->arena);
    }
    return !result->failed;
}

/* Sends the request of a step. If it is refused, returns false with the refusal in `actual_out`. */
static bool
send_step(struct flow_run *run, const struct flow_step *step, struct actual *actual_out)
{
    struct wire_failure failure;
    arena_reset(&run->arena);
    buf_clear(&run->message);
    wire_put_array(&run->message, 4);
    wire_put_natural(&run->message, 0); /* The type: a request. */
    wire_put_natural(&run->message, 0); /* Its id. */
    wire_put_text(&run->message, bytes_text(step->method));
    wire_put_array(&run->message, 1);
    bool is_encoded = json_to_messagepack(step->params, &run->message);
    QO_ASSERT(is_encoded); /* flow_read() limits the nesting. */
    if (decide_message(run, step->role, &failure)) {
        return true;
    }
    json_t *error = convert_failure(&failure);
    json_t *details = json_array_get(error, 2);
    *actual_out = (struct actual){.is_refused = true,
                                  .word = json_incref(json_object_get(details, "code")),
                                  .map = json_incref(details)};
    (void)json_object_del(details, "code");
    (void)json_object_del(details, "applied");
    json_decref(error);
    return false;
}

static void
read_actual_order(struct flow_run *run, const char *id, struct actual *actual_out)
{
    struct order_record record;
    const struct definition *definition;
    *actual_out = (struct actual){.is_refused = false};
    if (rehearsal_order(run->rehearsal, bytes_text(id), &record, &definition)) {
        struct buf attributes = {0};
        struct bytes state = machine_state_name(definition->machine, record.state);
        wire_put_attributes(&attributes, record.attributes);
        actual_out->machine = definition->machine;
        actual_out->word = json_bytes(state);
        actual_out->map = json_of_messagepack(buf_bytes(&attributes));
        buf_free(&attributes);
    }
}

/* -- Comparing ------------------------------------------------------------------------------- */

static bool
are_equal(json_t *a, json_t *b)
{
    bool is_mixed = json_is_number(a) && json_is_number(b) && json_typeof(a) != json_typeof(b);
    return is_mixed ? json_number_value(a) == json_number_value(b) : json_equal(a, b);
}

/* Appends a result as text: `SHIPPED {parcel_id: p-7}` for an order, `!! not_unique {held_by: o-1}`
 * for a refusal, or `nil` for an order that does not exist. */
static void
put_result(struct buf *out, bool is_refused, json_t *word, json_t *map)
{
    buf_format(out, "%s%s", is_refused ? "!! " : "",
               word != NULL ? json_string_value(word) : "nil");
    if (json_object_size(map) > 0) {
        buf_format(out, " ");
        yaml_put_line(out, map);
    }
}

/* Compares each expected value in `step->map` with the actual one. If they differ, adds the first
 * to `expected` and the second to `got`. */
static void
find_differences(const struct flow_step *step, const struct actual *actual, json_t *expected,
                 json_t *got)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(step->map, name, value)
    {
        json_t *other = json_object_get(actual->map, name);
        other = other != NULL ? json_incref(other) : json_null();
        if (!are_equal(value, other)) {
            json_set(expected, name, json_incref(value));
            json_set(got, name, json_incref(other));
        }
        json_decref(other);
    }
}

/* Checks that the machine declares every attribute for which the step expects a value. Without this
 * check, a mistyped name would look like an absent attribute. */
static bool
check_names(const struct machine *machine, json_t *map, struct buf *why)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(map, name, value)
    {
        if (machine_attribute_find(machine, bytes_text(name)) < 0) {
            buf_format(why, "machine %.*s has no attribute `%s`",
                       BYTES_FORMAT(machine_name(machine)), name);
            return false;
        }
    }
    return true;
}

static bool
compare_result(const struct flow_step *step, struct actual *actual, struct buf *why)
{
    bool has_same_word = step->is_refused == actual->is_refused &&
                         (step->word == actual->word || json_equal(step->word, actual->word));
    bool is_order = has_same_word && actual->machine != NULL;
    if (is_order && (!check_names(actual->machine, step->map, why) ||
                     !convert_map(actual->machine, step->map, false, why))) {
        return false;
    }
    json_t *expected = json_object();
    json_t *got = json_object();
    if (has_same_word) {
        find_differences(step, actual, expected, got);
    }
    bool is_equal = has_same_word && json_object_size(expected) == 0;
    if (is_order) {
        typed_format_times(actual->machine, expected);
        typed_format_times(actual->machine, got);
    }
    if (!is_equal) {
        buf_format(why, "expected ");
        put_result(why, step->is_refused, step->word, expected);
        buf_format(why, ", got ");
        put_result(why, actual->is_refused, actual->word,
                   !has_same_word && actual->is_refused ? actual->map : got);
    }
    json_decref(expected);
    json_decref(got);
    return is_equal;
}

/* -- Each kind of step ------------------------------------------------------------------------- */

static bool
run_event(struct flow_run *run, const struct flow_step *step, struct buf *why)
{
    struct actual actual;
    if (!convert_attributes(run, step, why)) {
        return false;
    }
    const char *id = json_string_value(json_object_get(step->params, "id"));
    const struct machine *old =
        json_object_get(step->params, "migration") != NULL ? flow_run_machine(run, step) : NULL;
    if (old != NULL) {
        json_set(step->params, "machine_version",
                 json_natural(machine_version(
                     rehearsal_machine(run->rehearsal, machine_name(old))->machine)));
    }
    if (send_step(run, step, &actual)) {
        read_actual_order(run, id, &actual);
    }
    bool is_equal = compare_result(step, &actual, why);
    const char *machine = json_string_value(json_object_get(step->params, "machine"));
    if (!is_equal && machine != NULL && flow_run_machine(run, step) == NULL) {
        buf_format(why, "; add the file of %sthe machine `%s` to the command",
                   json_object_get(step->params, "machine_version") != NULL ? "this version of "
                                                                            : "",
                   machine);
    } else if (!is_equal && strcmp(id, "never") == 0 && flow_run_machine(run, step) == NULL) {
        buf_format(why, "; this line sends an event to the order `never`, but a rule has the form "
                        "`never ID = STATE`");
    }
    actual_free(&actual);
    return is_equal;
}

static bool
run_put(struct flow_run *run, const struct flow_step *step, struct buf *why)
{
    struct actual actual;
    if (send_step(run, step, &actual)) {
        return true;
    }
    buf_format(why, "got ");
    put_result(why, true, actual.word, actual.map);
    actual_free(&actual);
    return false;
}

static bool
run_order(struct flow_run *run, const struct flow_step *step, struct buf *why)
{
    struct actual actual;
    read_actual_order(run, json_string_value(json_object_get(step->params, "id")), &actual);
    bool is_equal = compare_result(step, &actual, why);
    actual_free(&actual);
    return is_equal;
}

static bool
run_wait(struct flow_run *run, int64_t span_us, struct buf *why)
{
    char time[TIME_TEXT_SIZE];
    int64_t begin = rehearsal_now(run->rehearsal);
    if (rehearsal_wait(run->rehearsal, span_us)) {
        return true;
    }
    span_to_text(rehearsal_now(run->rehearsal) - begin, time);
    buf_format(why, "%u timeouts within %s: they follow each other forever", REHEARSAL_TIMEOUTS_MAX,
               time);
    return false;
}

static bool
run_wait_until(struct flow_run *run, int64_t time_us, struct buf *why)
{
    char now[TIME_TEXT_SIZE];
    int64_t span_us = time_us - rehearsal_now(run->rehearsal);
    if (span_us >= 0 && span_us <= FLOW_WAIT_US_MAX) {
        return run_wait(run, span_us, why);
    }
    time_to_short_text(rehearsal_now(run->rehearsal), now);
    buf_format(why, "the date must be %s the flow's current time, %s",
               span_us < 0 ? "at or after" : "at most 3650d after", now);
    return false;
}

static bool
run_resource(struct flow_run *run, const struct flow_step *step, struct buf *why)
{
    struct resource_record record;
    const char *kind = json_string_value(json_object_get(step->params, "kind"));
    const char *name = json_string_value(json_object_get(step->params, "name"));
    if (!rehearsal_resource(run->rehearsal, bytes_text(kind), bytes_text(name), &record)) {
        buf_format(why, "no machine uses resources of the kind `%s`", kind);
        return false;
    }
    int64_t free = record.capacity > record.held ? record.capacity - record.held : 0;
    if (free != step->number) {
        buf_format(why, "expected %lld free, got %lld", (long long)step->number, (long long)free);
        return false;
    }
    return true;
}

bool
flow_run_step(struct flow_run *run, const struct flow_step *step, struct buf *why)
{
    time_set_now(rehearsal_now(run->rehearsal));
    switch (step->kind) {
    case FLOW_NOTHING:
    case FLOW_NEVER: /* The caller runs these two (tools/ctl/flows/explore). */
    case FLOW_EXPLORE:
        return true;
    case FLOW_EVENT:
        return run_event(run, step, why);
    case FLOW_PUT:
        return run_put(run, step, why);
    case FLOW_WAIT:
        return run_wait(run, step->number, why);
    case FLOW_WAIT_UNTIL:
        return run_wait_until(run, step->number, why);
    case FLOW_ORDER:
        return run_order(run, step, why);
    case FLOW_RESOURCE:
        return run_resource(run, step, why);
    }
    return false;
}
