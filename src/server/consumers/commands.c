/* See commands.h. Thread: loop. */
#include "consumers/commands.h"

#include <stdlib.h>

#include "common/assert.h"
#include "render/render.h"
#include "wire/response.h"
#include "wire/writer.h"
#include "writes.h"

/* -- Commands ---------------------------------------------------------------------------------- */

static void
add_operations(struct node *node, const struct wire_request *wire, struct command *command)
{
    struct operation *operations =
        arena_alloc(&node->arena, sizeof *operations * wire->operations_count);
    for (uint32_t i = 0; i < wire->operations_count; i++) {
        operations[i] = render_operation(&wire->operations[i]);
    }
    static_assert(sizeof command->content == sizeof wire->content, "both are 16 bytes of SHA-256");
    memcpy(&command->content, &wire->content, sizeof command->content);
    command->operations = operations;
    command->operations_count = wire->operations_count;
}

void
consumer_write(struct node *node, struct request *request, const struct consumer_command *consumers,
               uint32_t count, const struct wire_request *wire)
{
    struct command *commands = arena_alloc(&node->arena, sizeof *commands * count);
    for (uint32_t i = 0; i < count; i++) {
        buf_clear(&node->scratch);
        consumer_command_encode(&consumers[i], &node->scratch);
        commands[i] = (struct command){
            .kind = COMMAND_CONSUMER,
            .consumer = arena_copy(&node->arena, buf_bytes(&node->scratch)),
            .trace = wire == NULL ? BYTES_NONE : wire->trace,
        };
    }
    if (wire != NULL && wire->operations_count > 0) {
        add_operations(node, wire, &commands[0]);
    }
    write_commands(node, request, commands, count);
}

static struct consumer_names
names_of(const struct wire_names *names)
{
    return (struct consumer_names){names->present, names->names.count, names->names.items};
}

static struct bytes
encode_filters(struct node *node, const struct wire_request *wire)
{
    const struct consumer_names filters[CONSUMER_FILTERS_COUNT] = {
        [CONSUMER_MACHINES] = names_of(&wire->machines),
        [CONSUMER_STATES] = names_of(&wire->states),
        [CONSUMER_EVENTS] = names_of(&wire->events),
    };
    buf_clear(&node->scratch);
    consumer_filters_encode(filters, &node->scratch);
    return arena_copy(&node->arena, buf_bytes(&node->scratch));
}

/* Sets the default delays before each retry. A consumer with a `url` gets longer delays, because a
 * receiver of webhooks may need days to recover. */
static void
set_default_delays(struct consumer_definition *definition)
{
    enum { SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE };
    static const uint32_t worker_ms[] = {SECOND, 10 * SECOND, MINUTE, 10 * MINUTE, HOUR};
    static const uint32_t url_ms[] = {5 * SECOND, 5 * MINUTE, 30 * MINUTE, 2 * HOUR, 5 * HOUR,
                                      10 * HOUR,  14 * HOUR,  20 * HOUR,   24 * HOUR};
    bool has_url = definition->url.data != NULL;
    const uint32_t *delays_ms = has_url ? url_ms : worker_ms;
    definition->retries_count =
        has_url ? sizeof url_ms / sizeof url_ms[0] : sizeof worker_ms / sizeof worker_ms[0];
    for (uint32_t i = 0; i < definition->retries_count; i++) {
        definition->retry_ms[i] = delays_ms[i];
    }
}

static struct consumer_definition
definition_of(const struct wire_request *wire)
{
    struct consumer_definition definition = {
        .lease_ms = wire->lease_ms == 0 ? QO_CONSUMER_LEASE_MS_DEFAULT : wire->lease_ms,
        .max_leases = wire->max_leases,
        .max_failures = wire->max_failures == 0 ? QO_CONSUMER_FAILURES_DEFAULT : wire->max_failures,
        .skip_dead = wire->has_skip_dead ? wire->skip_dead : wire->url.data != NULL,
        .url = wire->url,
        .secret_version = wire->secret_version == 0 ? 1 : wire->secret_version,
    };
    set_default_delays(&definition);
    if (wire->retry_ms.present) {
        definition.retries_count = wire->retry_ms.count;
        for (uint32_t i = 0; i < wire->retry_ms.count; i++) {
            definition.retry_ms[i] = (uint32_t)wire->retry_ms.items[i];
        }
    }
    return definition;
}

static int
compare_seqs(const void *a, const void *b)
{
    const uint64_t *left = a, *right = b;
    return (*left > *right) - (*left < *right);
}

/* Encodes the seqs without duplicates, so that the result counts each event once. */
static struct bytes
encode_seqs(struct node *node, const struct wire_numbers *seqs)
{
    uint64_t *sorted = arena_alloc(&node->arena, seqs->count * sizeof *sorted);
    for (uint32_t i = 0; i < seqs->count; i++) {
        sorted[i] = seqs->items[i];
    }
    qsort(sorted, seqs->count, sizeof *sorted, compare_seqs);
    buf_clear(&node->scratch);
    for (uint32_t i = 0; i < seqs->count; i++) {
        if (i == 0 || sorted[i] != sorted[i - 1]) {
            buf_put_le64(&node->scratch, sorted[i]);
        }
    }
    return arena_copy(&node->arena, buf_bytes(&node->scratch));
}

static struct bytes
encode_failures(struct node *node, const struct wire_failed_events *failed)
{
    buf_clear(&node->scratch);
    for (uint32_t i = 0; i < failed->count; i++) {
        const struct wire_failed_event *event = &failed->items[i];
        const struct consumer_failure failure = {event->seq, event->error, event->has_retry_ms,
                                                 event->final, event->retry_ms};
        consumer_failure_put(&node->scratch, &failure);
    }
    return arena_copy(&node->arena, buf_bytes(&node->scratch));
}

static enum consumer_action
action_of(enum wire_method method)
{
    return method == WIRE_CONSUMER_PUT     ? CONSUMER_PUT
           : method == WIRE_CONSUMER_RENEW ? CONSUMER_RENEW
           : method == WIRE_CONSUMER_DONE  ? CONSUMER_DONE
           : method == WIRE_CONSUMER_RETRY ? CONSUMER_RETRY
           : method == WIRE_CONSUMER_SKIP  ? CONSUMER_SKIP
           : method == WIRE_CONSUMER_RESET ? CONSUMER_RESET
           : method == WIRE_CONSUMER_STOP  ? CONSUMER_STOP
           : method == WIRE_CONSUMER_START ? CONSUMER_START
                                           : CONSUMER_REMOVE;
}

void
consumer_command(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct consumer_command command = {
        .action = action_of(wire->method),
        .name = wire->name,
        .from_seq = wire->from_seq,
        .has_from_seq = wire->has_from_seq,
        .reason = wire->reason.data == NULL ? bytes_text("operator") : wire->reason,
        .all = wire->method == WIRE_CONSUMER_RETRY && !wire->seqs.present,
        .seqs = encode_seqs(node, &wire->seqs),
        .lease = wire->lease,
        .has_count = wire->has_count,
        .count = (uint32_t)wire->count,
        .failed = encode_failures(node, &wire->failed),
    };
    if (wire->method == WIRE_CONSUMER_PUT) {
        command.definition = definition_of(wire);
        command.filters = encode_filters(node, wire);
    }
    request->atomic = wire->atomic;
    consumer_write(node, request, &command, 1, wire);
}

/* -- Answers ----------------------------------------------------------------------------------- */

static void
append_done(struct buf *out, const struct command_result *result)
{
    struct wire_list list = wire_begin_list(out, WIRE_LIST_DONE);
    for (uint32_t i = 0; i < result->outcomes_count; i++) {
        struct wire_receipt receipt = render_receipt(&result->outcomes[i].receipt);
        wire_put_batch_receipt(out, &receipt);
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){.replayed = result->consumer->replayed});
}

void
consumer_answer(struct node *node, struct request *request, const struct command_result *result)
{
    const struct consumer_result *done = result->consumer;
    QO_PRE((done != NULL || result->failed) && !request->core.answered);
    if (result->failed) {
        /* `done` is NULL if access control has denied the command. */
        bool of_operation = done != NULL && done->refused;
        struct wire_failure failure =
            render_failure(result, of_operation ? RENDER_ATOMIC : RENDER_ALONE, &node->arena);
        request_fail(node, request, &failure);
        return;
    }
    struct buf *out = request_result_begin(node, request);
    if (request->method == WIRE_CONSUMER_PUT) {
        wire_put_consumer_put(out, done->created, done->changed);
    } else if (request->method == WIRE_CONSUMER_DONE) {
        append_done(out, result);
    } else if (request->method == WIRE_CONSUMER_RENEW) {
        wire_put_renewed(out, done->until);
    } else if (request->method == WIRE_CONSUMER_RETRY || request->method == WIRE_CONSUMER_SKIP) {
        wire_put_handled(out, done->count);
    } else {
        wire_put_map(out, 0);
    }
    request_answer_end(node, request);
}
