/* See commands.h. Thread: loop. */
#include "consumers/commands.h"

#include <stdlib.h>

#include "common/assert.h"
#include "render/render.h"
#include "requests/handler.h"
#include "requests/writes.h"
#include "wire/response.h"

/* -- Commands ---------------------------------------------------------------------------------- */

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
        write_operations_into(&commands[0], wire, &node->arena);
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

static void
write_consumer(struct node *node, struct request *request, const struct wire_request *wire)
{
    enum consumer_action action = (enum consumer_action)request->handler->action;
    struct consumer_command command = {
        .action = action,
        .name = wire->name,
        .from_seq = wire->from_seq,
        .has_from_seq = wire->has_from_seq,
        .reason = wire->reason.data == NULL ? bytes_text("operator") : wire->reason,
        .all = action == CONSUMER_RETRY && !wire->seqs.present,
        .seqs = encode_seqs(node, &wire->seqs),
        .lease = wire->lease,
        .has_count = wire->has_count,
        .count = (uint32_t)wire->count,
        .failed = encode_failures(node, &wire->failed),
    };
    if (action == CONSUMER_PUT) {
        command.definition = definition_of(wire);
        command.filters = encode_filters(node, wire);
    }
    consumer_write(node, request, &command, 1, wire);
}

/* -- Answers ----------------------------------------------------------------------------------- */

static void
put_done(struct buf *out, const struct command_result *result)
{
    struct wire_list list = wire_begin_list(out, WIRE_LIST_DONE);
    for (uint32_t i = 0; i < result->outcomes_count; i++) {
        struct wire_receipt receipt = render_receipt(&result->outcomes[i].receipt);
        wire_put_batch_receipt(out, &receipt);
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){.replayed = result->consumer->replayed});
}

static void
done_decided(struct node *node, struct request *request, const struct command_result *result,
             uint32_t count)
{
    QO_PRE(count == 1);
    if (result->failed) {
        /* `consumer` is NULL if access control has denied the command. */
        bool of_operation = result->consumer != NULL && result->consumer->refused;
        write_refused(node, request, result, of_operation ? RENDER_ATOMIC : RENDER_ALONE);
    } else {
        put_done(request_result_begin(node, request), result);
        request_answer_end(node, request);
    }
}

static void
put_stored(struct buf *out, const struct command_result *result)
{
    wire_put_consumer_put(out, result->consumer->created, result->consumer->changed);
}

static void
put_renewed(struct buf *out, const struct command_result *result)
{
    wire_put_renewed(out, result->consumer->until);
}

static void
put_count(struct buf *out, const struct command_result *result)
{
    wire_put_handled(out, result->consumer->count);
}

HANDLER(WIRE_CONSUMER_PUT) = {
    .start = write_consumer, .put_result = put_stored, .action = CONSUMER_PUT};
HANDLER(WIRE_CONSUMER_RETRY) = {
    .start = write_consumer, .put_result = put_count, .action = CONSUMER_RETRY};
HANDLER(WIRE_CONSUMER_SKIP) = {
    .start = write_consumer, .put_result = put_count, .action = CONSUMER_SKIP};
HANDLER(WIRE_CONSUMER_RESET) = {.start = write_consumer, .action = CONSUMER_RESET};
HANDLER(WIRE_CONSUMER_STOP) = {.start = write_consumer, .action = CONSUMER_STOP};
HANDLER(WIRE_CONSUMER_START) = {.start = write_consumer, .action = CONSUMER_START};
HANDLER(WIRE_CONSUMER_REMOVE) = {.start = write_consumer, .action = CONSUMER_REMOVE};
/* A consumer gets events of all machines, so a principal that is limited to some machines cannot
 * take a lease. It must not renew or end one either: consumer.list shows the leases of all workers.
 */
HANDLER(WIRE_CONSUMER_RENEW) = {.start = write_consumer,
                                .put_result = put_renewed,
                                .action = CONSUMER_RENEW,
                                .all_machines = true};
HANDLER(WIRE_CONSUMER_DONE) = {.start = write_consumer,
                               .decided = done_decided,
                               .action = CONSUMER_DONE,
                               .all_machines = true};
