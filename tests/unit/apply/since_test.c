/*
 * Goal: an order that is imported from another system keeps the times at which it was created and
 *     entered its state there (the parameter `since`). Its timeouts count from these times, and a
 *     timeout that has already expired fires at once. The time at which the order entered its state
 *     never moves backwards.
 * Method: orders of a machine with timeouts are imported into a real store.
 */
#include "support/test.h"

#include "common/level.h"
#include "support.h"

static const char *const source = "machine: parcel\n"
                                  "version: 1\n"
                                  "initial: PACKED\n"
                                  "states:\n"
                                  "  PACKED: {timeout: {after: 60s, event: lose}}\n"
                                  "  SENT: {timeout: {after: 30s, event: lose}}\n"
                                  "  LOST: {final: true}\n"
                                  "events:\n"
                                  "  send: {from: PACKED, to: SENT}\n"
                                  "  lose: {from: [PACKED, SENT], to: LOST}\n";

#define SECOND_US INT64_C(1000000)
#define HOUR_US (3600 * SECOND_US)

static struct world
world_with_parcels(void)
{
    struct world world;
    world_open(&world, 0);
    world.time += 24 * HOUR_US;
    const struct command level = {.kind = COMMAND_LEVEL, .level = LEVEL_4};
    assert_true(world_outcome(&world, &level)->changed);
    assert_true(world_define(&world, source)->changed);
    return world;
}

static const struct outcome *
bring(struct world *world, struct operation operation, int64_t since)
{
    operation.since = since;
    const struct command command = command_of(&operation, 1, NULL);
    return world_outcome(world, &command);
}

static void
keeps_the_times_of_an_imported_order(void **state)
{
    struct world world = world_with_parcels();
    struct buf buf = {0};
    struct event_record event;
    const int64_t made = world.time - 50 * SECOND_US, sent = world.time - 20 * SECOND_US;
    (void)state;
    assert_applied(bring(&world, create_of("p-1", "parcel", BYTES_NONE), made));
    struct order_record record = world_numbers(&world, "p-1");
    assert_int_equal(record.created_at, made);
    assert_int_equal(record.entered_at, made);
    assert_int_equal(record.deadline, made + 60 * SECOND_US);

    assert_applied(bring(&world, transition_of("p-1", "send", BYTES_NONE), sent));
    record = world_numbers(&world, "p-1");
    assert_int_equal(record.created_at, made);
    assert_int_equal(record.entered_at, sent);
    assert_int_equal(record.deadline, sent + 30 * SECOND_US);

    /* The event itself has the time of its log entry, not the imported time. */
    world_event(&world, record.seq, &buf, &event);
    assert_true(event.at > sent);
    assert_int_equal(event.entered_at, sent);
    assert_int_equal(record.updated_at, event.at);
    buf_free(&buf);
    world_close(&world);
}

static void
an_overdue_timeout_fires_at_once(void **state)
{
    struct world world = world_with_parcels();
    (void)state;
    assert_applied(bring(&world, create_of("p-1", "parcel", BYTES_NONE), world.time - HOUR_US));
    const struct order_record record = world_numbers(&world, "p-1");
    assert_int_equal(record.deadline, record.updated_at);
    const struct command timer = timer_of("p-1", record.entered_version, record.deadline);
    assert_applied(world_outcome(&world, &timer));
    world_close(&world);
}

static void
keeps_times_in_order(void **state)
{
    struct world world = world_with_parcels();
    const int64_t made = world.time - 10 * SECOND_US;
    (void)state;
    const struct outcome *outcome =
        bring(&world, create_of("p-1", "parcel", BYTES_NONE), world.time + HOUR_US);
    assert_string_equal(error_code(outcome->error), "bad_request");
    assert_string_equal(outcome->field, "since");
    assert_applied(bring(&world, create_of("p-1", "parcel", BYTES_NONE), made));
    assert_applied(bring(&world, transition_of("p-1", "send", BYTES_NONE), made - SECOND_US));
    assert_int_equal(world_numbers(&world, "p-1").entered_at, made);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keeps_the_times_of_an_imported_order),
        cmocka_unit_test(an_overdue_timeout_fires_at_once),
        cmocka_unit_test(keeps_times_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
