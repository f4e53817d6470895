/*
 * Goal: the queue of commands that wait for a log entry (pending.h) knows how many orders they may
 * change. With this number, the engine limits the time to execute an entry, which can be long even
 * for few bytes. Connections take turns, and each keeps the order of its requests.
 *
 * Method: a queue without a log.
 */
#include "support/test.h"

#include "apply/consumer.h"
#include "common/limits.h"
#include "pending.h"

static uint32_t
operations_of(const struct command *command)
{
    static struct engine_request request;
    struct pending pending;
    pending_open(&pending);
    assert_true(pending_add(&pending, (struct proposer){.request = &request}, command, 1));
    uint32_t operations = pending.operations;
    pending_close(&pending);
    return operations;
}

static void
a_take_counts_the_orders_that_it_may_take(void **state)
{
    const struct take take = {.machine = bytes_text("m"),
                              .state = bytes_text("A"),
                              .event = bytes_text("go"),
                              .limit = QO_TAKE_MAX};
    const struct command many = {.kind = COMMAND_TAKE, .take = &take};
    const struct command level = {.kind = COMMAND_LEVEL, .level = 1};
    (void)state;
    assert_int_equal(operations_of(&many), QO_TAKE_MAX);
    assert_int_equal(operations_of(&level), 1);
}

static void
a_hold_leaves_little_room_in_its_entry(void **state)
{
    const struct keep hold = {.action = KEEP_HOLD, .name = bytes_text("audit")};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &hold};
    (void)state;
    assert_int_equal(operations_of(&command), QO_KEEP_ORDERS_MAX);
}

static void
a_consumer_command_counts_its_operations(void **state)
{
    const struct consumer_command done = {
        .action = CONSUMER_DONE, .name = bytes_text("mail"), .lease = bytes_text("lease")};
    const struct operation go = {
        .kind = OPERATION_TRANSITION, .id = bytes_text("a"), .event = bytes_text("go")};
    struct operation operations[] = {go, go, go};
    struct buf encoded = {0};
    (void)state;
    consumer_command_encode(&done, &encoded);
    struct command command = {.kind = COMMAND_CONSUMER, .consumer = buf_bytes(&encoded)};
    assert_int_equal(operations_of(&command), 1);
    command.operations = operations;
    command.operations_count = 3;
    assert_int_equal(operations_of(&command), 3);
    buf_free(&encoded);
}

/* Adds a request that counts as `operations`. */
static void
add_request(struct pending *pending, struct engine_request *request, uint32_t operations)
{
    static struct command commands[QO_OPERATIONS_MAX];
    for (uint32_t i = 0; i < operations; i++) {
        commands[i] = (struct command){.kind = COMMAND_LEVEL, .level = 1};
    }
    assert_true(pending_add(pending, (struct proposer){.request = request}, commands, operations));
}

static struct engine_request *
take_request(struct pending *pending, enum pending_class kind)
{
    struct pending_part part;
    assert_true(pending_next(pending, kind, &part));
    pending_take(pending, kind, NULL);
    return part.proposer.request;
}

static void
light_requests_overtake_only_other_connections(void **state)
{
    struct engine_request bulk = {.connection = 1}, behind = bulk, light = {.connection = 2},
                          forwarded = {.origin.member = 2, .connection = 1};
    const struct command level = {.kind = COMMAND_LEVEL, .level = 1};
    struct pending pending;
    struct pending_part part;
    (void)state;
    pending_open(&pending);
    add_request(&pending, &bulk, QO_LIGHT_OPERATIONS_MAX + 1);
    assert_false(pending_is_light(&pending, &behind, 1));
    assert_false(pending_is_light(&pending, &light, QO_LIGHT_OPERATIONS_MAX + 1));
    assert_true(pending_is_light(&pending, &light, QO_LIGHT_OPERATIONS_MAX));
    add_request(&pending, &behind, 1);
    add_request(&pending, &light, QO_LIGHT_OPERATIONS_MAX);
    add_request(&pending, &forwarded, 1);
    assert_true(pending_add(&pending, (struct proposer){0}, &level, 1));
    assert_null(take_request(&pending, PENDING_LIGHT)); /* The engine's own command. */
    assert_ptr_equal(take_request(&pending, PENDING_LIGHT), &light);
    assert_ptr_equal(take_request(&pending, PENDING_LIGHT), &forwarded);
    assert_false(pending_next(&pending, PENDING_LIGHT, &part));
    assert_ptr_equal(take_request(&pending, PENDING_BULK), &bulk);
    assert_ptr_equal(take_request(&pending, PENDING_BULK), &behind);
    assert_int_equal(pending.light_served, 2);
    assert_int_equal(pending.count + pending.operations + pending.bytes, 0);
    pending_close(&pending);
}

static void
bulk_connections_get_equal_numbers_of_operations(void **state)
{
    enum { BATCHES = 10, SINGLES = BATCHES * QO_OPERATIONS_MAX };
    static struct engine_request batch = {.connection = 1}, singles[SINGLES];
    struct pending pending;
    uint32_t batched = 0, single = 0;
    (void)state;
    pending_open(&pending);
    for (uint32_t i = 0; i < BATCHES; i++) {
        add_request(&pending, &batch, QO_OPERATIONS_MAX);
    }
    for (uint32_t i = 0; i < SINGLES; i++) {
        singles[i].connection = 2;
        add_request(&pending, &singles[i], 1);
    }
    while (pending.count > 0) {
        struct pending_part part;
        bool has_light = pending_next(&pending, PENDING_LIGHT, &part);
        struct engine_request *next =
            take_request(&pending, has_light ? PENDING_LIGHT : PENDING_BULK);
        if (next == &batch) {
            batched += QO_OPERATIONS_MAX;
            assert_in_range(single, batched - 2 * QO_BULK_TURN_OPERATIONS, batched);
        } else {
            assert_ptr_equal(next, &singles[single++]);
        }
    }
    pending_close(&pending);
}

static void
the_rest_of_a_cut_request_precedes_only_its_own_connection(void **state)
{
    struct engine_request cut = {.connection = 1}, behind = cut, other = {.connection = 2};
    struct pending pending;
    struct pending_part part, rest;
    struct buf entry = {0};
    (void)state;
    pending_open(&pending);
    add_request(&pending, &cut, 5);
    assert_true(pending_next(&pending, PENDING_LIGHT, &part));
    pending_take(&pending, PENDING_LIGHT, &entry);
    add_request(&pending, &behind, 1);
    add_request(&pending, &other, 1);
    pending_put_back(&pending, part, entry.data, 2);
    pending_postpone(&pending, part.proposer);
    assert_int_equal(pending.operations, 3 + 1 + 1);
    assert_ptr_equal(take_request(&pending, PENDING_LIGHT), &other);
    assert_true(pending_next(&pending, PENDING_BULK, &rest));
    assert_int_equal(rest.commands, 3);
    assert_int_equal(rest.size, part.size / 5 * 3);
    assert_ptr_equal(take_request(&pending, PENDING_BULK), &cut);
    assert_ptr_equal(take_request(&pending, PENDING_BULK), &behind);
    assert_int_equal(pending.bytes, 0);
    pending_close(&pending);
    buf_free(&entry);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_take_counts_the_orders_that_it_may_take),
        cmocka_unit_test(a_hold_leaves_little_room_in_its_entry),
        cmocka_unit_test(a_consumer_command_counts_its_operations),
        cmocka_unit_test(light_requests_overtake_only_other_connections),
        cmocka_unit_test(bulk_connections_get_equal_numbers_of_operations),
        cmocka_unit_test(the_rest_of_a_cut_request_precedes_only_its_own_connection),
    };
    return cmocka_run_group_tests_name("engine/pending", tests, NULL, NULL);
}
