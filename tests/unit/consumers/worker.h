/*
 * worker: consumers and workers for tests. Their commands are executed on a real store
 * (unit/apply/support.h).
 *
 * The functions are static inline, because each test includes this file once. Include
 * support/test.h first.
 */
#ifndef CONSUMERS_TEST_WORKER_H
#define CONSUMERS_TEST_WORKER_H

#include "consumers/choose.h"
#include "unit/apply/support.h"

enum { TAKEN_MAX = 64 };

struct taken_event {
    char id[32];
    uint64_t seq, version;
    uint32_t attempt;
};

struct taken {
    enum choice_kind kind;
    char lease[CONSUMER_LEASE_MAX];
    int64_t until, due;
    uint32_t count;
    struct taken_event events[TAKEN_MAX];
    char stopped[64];
};

static inline struct consumer_definition
definition_of_consumer(void)
{
    return (struct consumer_definition){.lease_ms = 30000,
                                        .retries_count = 2,
                                        .retry_ms = {1000, 10000},
                                        .max_failures = 100,
                                        .secret_version = 1};
}

/* Executes a command of a consumer, with operations if there are any. */
static inline struct command_result
world_consume(struct world *world, const struct consumer_command *consumer,
              struct operation *operations, uint32_t operations_count)
{
    struct buf encoded = {0};
    struct command command = {
        .kind = COMMAND_CONSUMER, .operations = operations, .operations_count = operations_count};
    consumer_command_encode(consumer, &encoded);
    command.consumer = buf_bytes(&encoded);
    if (operations_count > 0) {
        command_seal(&command);
    }
    struct command_result result = world_submit(world, &command, 1).commands[0];
    buf_free(&encoded);
    return result;
}

/* Executes an action that needs only the name of the consumer. */
static inline struct command_result
world_act(struct world *world, enum consumer_action action, const char *name)
{
    const struct consumer_command command = {
        .action = action, .name = bytes_text(name), .reason = bytes_text("test"), .all = true};
    return world_consume(world, &command, NULL, 0);
}

static inline struct command_result
world_put_consumer(struct world *world, const char *name,
                   const struct consumer_definition *definition, const char *machine)
{
    struct buf encoded = {0};
    const struct bytes machines[] = {bytes_text(machine == NULL ? "" : machine)};
    const struct consumer_filters filters = {
        .machines = {machine != NULL, machine != NULL, machines}};
    consumer_filters_encode(&filters, &encoded);
    const struct consumer_command command = {.action = CONSUMER_PUT,
                                             .name = bytes_text(name),
                                             .definition = *definition,
                                             .filters = buf_bytes(&encoded),
                                             .has_from_seq = true};
    struct command_result result = world_consume(world, &command, NULL, 0);
    buf_free(&encoded);
    return result;
}

static inline bool
note_taken_event(void *context, const struct event_record *event,
                 const struct definition *definition, uint32_t attempt)
{
    struct taken *taken = context;
    (void)definition;
    if (taken->count == TAKEN_MAX) {
        return false;
    }
    struct taken_event *noted = &taken->events[taken->count++];
    *noted = (struct taken_event){.seq = event->seq, .version = event->version, .attempt = attempt};
    (void)snprintf(noted->id, sizeof noted->id, "%.*s", BYTES_FORMAT(event->id));
    return true;
}

/* Does what a leader does for consumer.take: chooses events and executes the resulting commands,
 * until a lease or another answer is the result. */
static inline struct taken
world_take_as(struct world *world, const char *name, uint32_t limit, const char *request_id)
{
    struct taken taken;
    for (;;) {
        struct arena arena = {0};
        struct choice choice;
        taken = (struct taken){0};
        const struct choice_request request = {.name = bytes_text(name),
                                               .request_id = text_or_none(request_id),
                                               .limit = limit,
                                               .now = world->time};
        struct store_view *view = store_view_begin(world->store);
        consumers_choose(view, &request, &arena, note_taken_event, &taken, &choice);
        store_view_end(view);
        taken.kind = choice.kind;
        taken.due = choice.due;
        taken.until = choice.until;
        (void)snprintf(taken.lease, sizeof taken.lease, "%s", choice.lease);
        (void)snprintf(taken.stopped, sizeof taken.stopped, "%.*s", BYTES_FORMAT(choice.stopped));
        bool leased = false;
        for (uint32_t i = 0; i < choice.commands_count; i++) {
            struct command_result result = world_consume(world, &choice.commands[i], NULL, 0);
            assert_false(result.failed);
            if (i == 0 && choice.leases && !result.consumer->again) {
                leased = true;
                taken.until = result.consumer->until;
                (void)snprintf(taken.lease, sizeof taken.lease, "%s", result.consumer->lease);
            }
        }
        arena_free(&arena);
        if (leased || choice.kind != CHOICE_COMMANDS) {
            return taken;
        }
    }
}

static inline struct taken
world_take(struct world *world, const char *name, uint32_t limit)
{
    return world_take_as(world, name, limit, NULL);
}

/* Reports all events of the lease as done, except the event whose seq is `failed`. If `failed` is
 * 0, no event fails. */
static inline struct command_result
world_done(struct world *world, const char *name, const char *lease, uint64_t failed)
{
    struct buf encoded = {0};
    const struct consumer_failure failure = {.seq = failed, .error = bytes_text("no route")};
    if (failed != 0) {
        consumer_failure_put(&encoded, &failure);
    }
    const struct consumer_command command = {.action = CONSUMER_DONE,
                                             .name = bytes_text(name),
                                             .lease = bytes_text(lease),
                                             .failed = buf_bytes(&encoded)};
    struct command_result result = world_consume(world, &command, NULL, 0);
    buf_free(&encoded);
    return result;
}

static inline struct consumer_record
world_consumer(struct world *world, const char *name)
{
    static struct buf row;
    struct consumer_record record;
    struct consumer_key key = consumer_key_main(bytes_text(name));
    buf_clear(&row);
    assert_true(store_get_consumer_row(world->store, &key, &row));
    assert_true(consumer_record_decode(buf_bytes(&row), &record));
    record.stopped = BYTES_NONE;
    record.definition.url = BYTES_NONE;
    buf_free(&row);
    return record;
}

/* Compares the taken events. `expected` lists them as "id/version*attempt", separated by spaces. */
static inline void
assert_taken(const struct taken *taken, const char *expected)
{
    char text[TAKEN_MAX * 48] = "";
    size_t size = 0;
    for (uint32_t i = 0; i < taken->count; i++) {
        const struct taken_event *event = &taken->events[i];
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%s/%llu*%u", i == 0 ? "" : " ",
                                 event->id, (unsigned long long)event->version, event->attempt);
    }
    assert_string_equal(text, expected);
}
#define ASSERT_TAKEN(taken_, expected)                                                             \
    do {                                                                                           \
        struct taken assert_taken_ = (taken_);                                                     \
        assert_taken(&assert_taken_, expected);                                                    \
    } while (0)

/* Advances the time of the log. */
static inline void
world_wait_ms(struct world *world, int64_t ms)
{
    world->time += ms * 1000;
}

#endif
