/* See forecast.h. Thread: main. */
#include "files/forecast.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "calls.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/level.h"
#include "common/log.h"
#include "files/mirror.h"
#include "files/needs.h"
#include "render/render.h"
#include "tools/json.h"
#include "tools/results.h"
#include "wire/response.h"
#include "wire/writer.h"

/* If an order's timeout is due within this time after a predicted write, the user is warned that it
 * may fire when the writes are really executed. */
#define SOON_US INT64_C(60000000)

struct forecast {
    struct mirror mirror;
    struct wire_decoder decoder;
    struct arena arena; /* Memory of the decoded writes. */
    json_t *principal;  /* The default actor of writes; a string or null. */
    bool has_access_control, has_due_timeout, has_unknown_holder;
};

void
forecast_limit_log(void)
{
    if (getenv("QUORDER_LOG") == NULL) {
        log_set_level(LOG_WARN);
    }
}

/* A node that is still replaying an old log can report a level below the floor. */
static uint32_t
read_cluster_level(struct ctl *ctl)
{
    struct qo_result *status = ctl_look_up(ctl, &(struct qo_request){.method = QO_METHOD_STATUS});
    int64_t level = status != NULL ? integer_of_key(status, "level") : LEVEL_NEWEST;
    qo_result_free(status);
    return level < LEVEL_FLOOR    ? LEVEL_FLOOR
           : level > LEVEL_NEWEST ? LEVEL_NEWEST
                                  : (uint32_t)level;
}

struct forecast *
forecast_open(struct ctl *ctl)
{
    struct forecast *forecast = mem_zalloc(sizeof *forecast);
    struct qo_request request = {.method = QO_METHOD_HELLO};
    struct qo_result *hello = ctl_look_up(ctl, &request);
    struct qo_value rights;
    if (hello != NULL) {
        forecast->principal = json_of_key(hello, "principal");
        forecast->has_access_control =
            qo_result_value(hello, "may", &rights) && rights.type != QO_TYPE_NIL;
    }
    qo_result_free(hello);
    forecast->decoder.level = read_cluster_level(ctl);
    mirror_open(&forecast->mirror, ctl, forecast->decoder.level);
    return forecast;
}

void
forecast_close(struct forecast *forecast)
{
    if (forecast != NULL) {
        mirror_close(&forecast->mirror);
        wire_decoder_free(&forecast->decoder);
        arena_free(&forecast->arena);
        json_decref(forecast->principal);
        mem_free(forecast);
    }
}

/* -- Decoding -------------------------------------------------------------------------------- */

/* Appends the keys and values of `map` as MessagePack, except the key `omitted` (may be NULL). Each
 * value is converted separately: an attribute may be nested as deeply as json_to_messagepack()
 * allows, so the enclosing map could exceed that limit. */
static void
put_members(struct buf *out, json_t *map, const char *omitted)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(map, key, value)
    {
        if (omitted == NULL || strcmp(key, omitted) != 0) {
            wire_put_text(out, bytes_text(key));
            /* On failure nothing is appended, and decode_write() then rejects the request. */
            (void)json_to_messagepack(value, out);
        }
    }
}

/* Appends the request of an atomic order.batch. */
static void
put_request(struct buf *out, json_t *write)
{
    wire_put_array(out, 4);
    wire_put_natural(out, 0); /* The type: a request. */
    wire_put_natural(out, 0); /* Its id. */
    wire_put_text(out, bytes_text("order.batch"));
    wire_put_array(out, 1);
    wire_put_map(out, 2);
    wire_put_text(out, bytes_text("atomic"));
    wire_put_boolean(out, true);
    wire_put_text(out, bytes_text("operations"));
    wire_put_array(out, (uint32_t)json_array_size(write));
    for (size_t i = 0; i < json_array_size(write); i++) {
        json_t *operation = json_array_get(write, i);
        json_t *attributes = json_object_get(operation, "attributes");
        QO_PRE(attributes != NULL);
        wire_put_map(out, (uint32_t)json_object_size(operation));
        put_members(out, operation, "attributes");
        wire_put_text(out, bytes_text("attributes"));
        wire_put_map(out, (uint32_t)json_object_size(attributes));
        put_members(out, attributes, NULL);
    }
}

/* Converts a write to the command that a leader would propose. The command is in the arena. Returns
 * false and fills `failure_out` if a node would reject the request. */
static bool
decode_write(struct forecast *forecast, json_t *write, struct command *command_out,
             struct wire_failure *failure_out)
{
    struct arena *arena = &forecast->arena;
    struct wire_request request;
    struct wire_refusal refusal;
    struct buf encoded = {0};
    put_request(&encoded, write);
    struct bytes message = arena_copy(arena, buf_bytes(&encoded));
    buf_free(&encoded);
    if (!wire_decode_request(&forecast->decoder, message, arena, &request, &refusal)) {
        *failure_out = refusal.failure;
        return false;
    }
    const char *principal = json_string_value(forecast->principal);
    struct operation *operations =
        arena_alloc(arena, request.operations_count * sizeof *operations);
    for (uint32_t i = 0; i < request.operations_count; i++) {
        operations[i] = render_operation(&request.operations[i]);
        if (operations[i].actor.data == NULL && principal != NULL) {
            operations[i].actor = bytes_text(principal);
        }
        if (operations[i].kind == OPERATION_CREATE) {
            mirror_skip_order(&forecast->mirror, operations[i].id);
        }
    }
    *command_out = (struct command){.kind = COMMAND_GROUP,
                                    .atomic = true,
                                    .operations = operations,
                                    .operations_count = request.operations_count};
    return true;
}

/* -- Deciding -------------------------------------------------------------------------------- */

int
forecast_prepare(struct forecast *forecast, json_t *writes)
{
    struct mirror *mirror = &forecast->mirror;
    bool is_incomplete = mirror->problem == NULL;
    while (is_incomplete) {
        for (size_t i = 0; i < json_array_size(writes); i++) {
            struct command command;
            struct wire_failure failure;
            arena_reset(&forecast->arena);
            if (decode_write(forecast, json_array_get(writes, i), &command, &failure)) {
                (void)needs_find(mirror, &command, &forecast->arena);
            }
        }
        is_incomplete = mirror_fetch(mirror);
    }
    return mirror->status;
}

static struct prediction
predict_failure(const struct wire_failure *failure)
{
    struct buf encoded = {0};
    wire_put_failure(&encoded, failure, QO_EVENTS_MAX);
    json_t *error = json_of_messagepack(buf_bytes(&encoded)); /* [number, message, details] */
    struct prediction prediction = {.code =
                                        (enum qo_code)json_integer_value(json_array_get(error, 0))};
    QO_ASSERT(prediction.code != QO_CODE_OK);
    (void)snprintf(prediction.message, sizeof prediction.message, "%s",
                   json_string_value(json_array_get(error, 1)));
    json_decref(error);
    buf_free(&encoded);
    return prediction;
}

static void
note_due_timeouts(struct forecast *forecast, const struct reached_order *order)
{
    struct rehearsal *rehearsal = forecast->mirror.rehearsal;
    for (; order != NULL && !forecast->has_due_timeout; order = order->next) {
        struct order_record record;
        const struct definition *definition = NULL;
        int64_t after_us = 0;
        uint16_t event = 0;
        forecast->has_due_timeout =
            machine_state_timeout(order->machine, order->state, &after_us, &event) &&
            rehearsal_order(rehearsal, order->id, &record, &definition) && record.deadline != 0 &&
            record.deadline <= rehearsal_now(rehearsal) + SOON_US;
    }
}

static struct prediction
execute_command(struct forecast *forecast, const struct command *command,
                const struct reached_order *reached)
{
    const struct command_result *result = rehearsal_command(forecast->mirror.rehearsal, command);
    if (!result->failed) {
        note_due_timeouts(forecast, reached);
        return (struct prediction){.code = QO_CODE_OK};
    }
    const struct wire_failure failure = render_failure(result, RENDER_ALONE, &forecast->arena);
    if (failure.error == QO_RESOURCE_TAKEN &&
        !mirror_knows_holder(&forecast->mirror, failure.resource, failure.held_by)) {
        forecast->has_unknown_holder = true;
    }
    return predict_failure(&failure);
}

struct prediction
forecast_decide(struct forecast *forecast, json_t *write)
{
    struct mirror *mirror = &forecast->mirror;
    const struct reached_order *reached = NULL;
    struct command command;
    struct wire_failure failure;
    arena_reset(&forecast->arena);
    if (!decode_write(forecast, write, &command, &failure)) {
        return predict_failure(&failure);
    }
    /* Fetches the data that this write needs from the cluster. forecast_prepare() may have missed
     * some, because the writes executed since then can change which data is needed. */
    bool is_incomplete = mirror->problem == NULL;
    while (is_incomplete) {
        reached = needs_find(mirror, &command, &forecast->arena);
        is_incomplete = mirror_fetch(mirror);
    }
    return mirror->problem == NULL ? execute_command(forecast, &command, reached)
                                   : (struct prediction){.status = mirror->status};
}

/* -- Results --------------------------------------------------------------------------------- */

json_t *
forecast_order(struct forecast *forecast, const char *id)
{
    struct order_record record;
    const struct definition *definition = NULL;
    if (forecast->mirror.problem != NULL ||
        !rehearsal_order(forecast->mirror.rehearsal, bytes_text(id), &record, &definition)) {
        return NULL;
    }
    const struct machine *machine = definition->machine;
    json_t *attributes = json_object();
    struct attributes_iterator iterator = attributes_begin(record.attributes);
    struct attribute attribute;
    while (attributes_next(&iterator, &attribute)) {
        (void)json_object_setn_new(attributes, (const char *)attribute.name.data,
                                   attribute.name.size, json_of_messagepack(attribute.value));
    }
    return json_pack(
        "{s:s,s:I,s:I,s:o,s:I,s:o,s:o}", "id", id, "version", (json_int_t)record.version,
        "entered_at", (json_int_t)record.entered_at, "machine", json_bytes(machine_name(machine)),
        "machine_version", (json_int_t)machine_version(machine), "state",
        json_bytes(machine_state_name(machine, record.state)), "attributes", attributes);
}

void
forecast_note_deadline(struct forecast *forecast, json_t *order)
{
    int64_t due_us = json_integer_at(json_object_get(order, "deadline"), "at");
    if (due_us != 0 && due_us <= clock_wall_us() + SOON_US) {
        forecast->has_due_timeout = true;
    }
}

void
forecast_print_gaps(const struct forecast *forecast)
{
    const struct mirror *mirror = &forecast->mirror;
    if (mirror->problem != NULL && mirror->status == EXIT_OK) {
        fprintf(stderr,
                "Not predicted: unique values, resources and effects on other orders, because "
                "%s.\n",
                json_string_value(mirror->problem));
    }
    if (forecast->has_access_control) {
        fprintf(stderr, "Not predicted: refusals because of your permissions and roles.\n");
    }
    if (forecast->has_due_timeout) {
        fprintf(stderr, "Not predicted: timeouts that fire during the real run. They can change "
                        "the results of later lines.\n");
    }
    if (forecast->has_unknown_holder) {
        fprintf(stderr, "Not predicted: which holder is named in a refusal if several orders hold "
                        "the resource.\n");
    }
}
