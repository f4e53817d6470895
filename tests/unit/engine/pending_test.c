/*
 * Goal: the queue of commands that wait for a log entry (pending.h) knows how many orders they may
 * change. With this number, the engine limits the time to execute an entry, which can be long even
 * for few bytes. The queue has room for all requests and for the engine's own commands.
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
    uint32_t operations = pending_first(&pending)->operations;
    assert_int_equal(pending.operations, operations);
    mem_free(pending.parts);
    buf_free(&pending.encoded);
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

static void
has_room_for_all_requests_and_own_commands(void **state)
{
    const struct command level = {.kind = COMMAND_LEVEL, .level = 1};
    const uint32_t own = 5; /* OWN_PARTS_MAX in pending.c. */
    struct engine_request request;
    struct pending pending;
    struct bytes commands;
    (void)state;
    pending_open(&pending);
    for (uint32_t i = 0; i < QO_REQUESTS_MAX + own; i++) {
        assert_true(pending_add(&pending, (struct proposer){.request = &request}, &level, 1));
    }
    for (uint32_t i = 0; i < QO_REQUESTS_MAX + own; i++) {
        assert_ptr_equal(pending_take(&pending, &commands).proposer.request, &request);
    }
    assert_int_equal(pending.count, 0);
    mem_free(pending.parts);
    buf_free(&pending.encoded);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_take_counts_the_orders_that_it_may_take),
        cmocka_unit_test(a_hold_leaves_little_room_in_its_entry),
        cmocka_unit_test(a_consumer_command_counts_its_operations),
        cmocka_unit_test(has_room_for_all_requests_and_own_commands),
    };
    return cmocka_run_group_tests_name("engine/pending", tests, NULL, NULL);
}
