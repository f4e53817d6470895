/*
 * Goal: an order that is imported from another system is placed directly in a given state. It keeps
 *     the times at which it was created and entered that state. It holds the resources of the state
 *     and must satisfy the state's rules. Nothing else happens: no stock is spent, no other order
 *     is created, and a timeout that has already expired does not fire.
 * Method: orders are imported into a real store. Their machine describes a sale, whose events would
 *     normally spend stock and create a second order, a trip.
 */
#include "support/test.h"

#include "common/level.h"
#include "support.h"

static const char *const sale = "machine: sale\n"
                                "version: 1\n"
                                "initial: PLACED\n"
                                "attributes: {goods: {type: counts}, trip: {type: string}}\n"
                                "resources: {stock: goods}\n"
                                "states:\n"
                                "  PLACED: {holds: [stock], timeout: {after: 60s, event: drop}}\n"
                                "  SENT: {has: [trip], timeout: {after: 60s, event: end}}\n"
                                "  DONE: {final: true}\n"
                                "events:\n"
                                "  send: {from: PLACED, to: SENT, requires: [trip], spends: "
                                "[stock], then: [{create: trip, id: trip}]}\n"
                                "  drop: {from: PLACED, to: DONE}\n"
                                "  end: {from: SENT, to: DONE}\n";
static const char *const trip = "machine: trip\nversion: 1\ninitial: OPEN\n"
                                "states: {OPEN: {}, OVER: {final: true}}\n"
                                "events: {drive: {from: OPEN, to: OVER}}\n";

#define SECOND_US INT64_C(1000000)

static struct world
world_with_sales(void)
{
    struct world world;
    world_open(&world, 0);
    world.time += 86400 * SECOND_US;
    const struct command level = {.kind = COMMAND_LEVEL, .level = LEVEL_5};
    assert_true(world_outcome(&world, &level)->changed);
    assert_true(world_define(&world, sale)->changed);
    assert_true(world_define(&world, trip)->changed);
    return world;
}

static const struct outcome *
place(struct world *world, const char *id, const char *state, const char *attributes,
      int64_t created, int64_t since)
{
    struct arena arena = {0};
    struct operation operation = create_of(id, "sale", list_of(&arena, attributes));
    operation.state = bytes_text(state);
    operation.created = created;
    operation.since = since;
    const struct command command = command_of(&operation, 1, NULL);
    const struct outcome *outcome = world_outcome(world, &command);
    arena_free(&arena);
    return outcome;
}

static void
places_an_order_with_its_times(void **state)
{
    struct world world = world_with_sales();
    struct buf buf = {0};
    struct event_record event;
    struct order_record record;
    const int64_t now = world.time, created = now - 50 * SECOND_US, sent = now - 20 * SECOND_US;
    (void)state;
    assert_applied(place(&world, "s-1", "SENT", "trip=t-1", created, sent));
    record = world_numbers(&world, "s-1");
    assert_int_equal(record.created_at, created);
    assert_int_equal(record.entered_at, sent);
    assert_int_equal(record.deadline, sent + 60 * SECOND_US);
    assert_int_equal(record.version, 1);
    world_event(&world, record.seq, &buf, &event);
    assert_int_equal(event.event, RECORD_IMPORT);
    assert_int_equal(event.from, RECORD_NONE);
    assert_int_equal(world_record(&world, "t-1", &buf, &record), false); /* No trip was created. */
    buf_free(&buf);
    world_close(&world);
}

static void
an_expired_timeout_does_not_start(void **state)
{
    struct world world = world_with_sales();
    (void)state;
    assert_applied(place(&world, "s-1", "SENT", "trip=t-1", 0, world.time - 3600 * SECOND_US));
    assert_int_equal(world_numbers(&world, "s-1").deadline, 0);
    assert_applied(place(&world, "s-2", "DONE", "", 0, 0));
    assert_int_equal(world_numbers(&world, "s-2").deadline, 0);
    world_close(&world);
}

static void
rejects_what_the_state_does_not_allow(void **state)
{
    struct world world = world_with_sales();
    const int64_t now = world.time;
    (void)state;
    const struct outcome *outcome = place(&world, "s-1", "SENT", "", 0, 0);
    assert_string_equal(error_code(outcome->error), "invalid_attribute");
    outcome = place(&world, "s-1", "LOST", "", 0, 0);
    assert_string_equal(error_code(outcome->error), "not_found");
    assert_string_equal(outcome->what, "state");
    outcome = place(&world, "s-1", "DONE", "", now, now - SECOND_US);
    assert_string_equal(error_code(outcome->error), "bad_request");
    assert_string_equal(outcome->field, "created_at");
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(places_an_order_with_its_times),
        cmocka_unit_test(an_expired_timeout_does_not_start),
        cmocka_unit_test(rejects_what_the_state_does_not_allow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
