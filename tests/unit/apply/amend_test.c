/*
 * Goal: an amendment, which is a manual correction, moves an order to any state of any version of
 *     its machine. Only the rules of the target state and version are checked. The order's claims
 *     (resources and unique values) change with its state and attributes. A dry run leaves no
 *     trace.
 * Method: two versions of a machine for restaurant reservations, on a real store.
 */
#include "support/test.h"

#include "common/level.h"
#include "support.h"

static const char *const first_source = "machine: table\n"
                                        "version: 1\n"
                                        "initial: BOOKED\n"
                                        "attributes:\n"
                                        "  code: {type: string, required: true, immutable: true, "
                                        "unique: true}\n"
                                        "  guests: {type: integer}\n"
                                        "  remark: {type: string}\n"
                                        "states:\n"
                                        "  BOOKED: {timeout: {after: 60s, event: forget}}\n"
                                        "  EATING: {}\n"
                                        "  LEFT: {final: true}\n"
                                        "events:\n"
                                        "  sit: {from: BOOKED, to: EATING}\n"
                                        "  pay: {from: EATING, to: LEFT}\n"
                                        "  forget: {from: BOOKED, to: LEFT}\n";

/* In version 2, the seat is a resource, EATING is called SEATED, and `remark` is gone. */
static const char *const second_source = "machine: table\n"
                                         "version: 2\n"
                                         "initial: BOOKED\n"
                                         "attributes:\n"
                                         "  code: {type: string, required: true, immutable: true, "
                                         "unique: true}\n"
                                         "  guests: {type: number, max: 8}\n"
                                         "  seat: {type: string}\n"
                                         "resources:\n"
                                         "  seat: seat\n"
                                         "states:\n"
                                         "  BOOKED: {timeout: {after: 30s, event: forget}}\n"
                                         "  LEFT: {final: true}\n"
                                         "  SEATED: {has: [seat], holds: [seat]}\n"
                                         "events:\n"
                                         "  sit: {from: BOOKED, to: SEATED, requires: [seat]}\n"
                                         "  pay: {from: SEATED, to: LEFT}\n"
                                         "  forget: {from: BOOKED, to: LEFT}\n";

enum { SECOND_US = 1000000 };

static struct world
world_with_tables(void)
{
    struct world world;
    world_open(&world, 0);
    const struct command level = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    assert_true(world_outcome(&world, &level)->changed);
    assert_true(world_define(&world, first_source)->changed);
    assert_applied(world_create(&world, "t-1", "table", "code=abc,guests=5,remark=window", NULL));
    assert_true(world_define(&world, second_source)->changed);
    return world;
}

/* The arguments of an amendment. A field that is NULL or 0 is omitted: that part of the order stays
 * unchanged, or, for `expect_version`, the order's version is not checked. */
struct amendment {
    const char *id, *state, *attributes, *request_id;
    uint32_t version;
    uint64_t expect_version;
    bool dry_run;
};

static const struct outcome *
amend(struct world *world, struct amendment given)
{
    struct arena arena = {0};
    struct operation operation = {
        .kind = OPERATION_AMEND,
        .id = bytes_text(given.id),
        .machine_version = given.version,
        .state = text_or_none(given.state),
        .has_expect_version = given.expect_version != 0,
        .expect_version = given.expect_version,
        .reason = bytes_text("tidying up"),
        .attributes = list_of(&arena, given.attributes == NULL ? "" : given.attributes)};
    struct command command = command_of(&operation, 1, given.request_id);
    command.dry_run = given.dry_run;
    const struct outcome *outcome = world_outcome(world, &command);
    arena_free(&arena);
    return outcome;
}

static void
assert_refused(const struct outcome *outcome, enum qo_error error, const char *attribute,
               enum machine_why why)
{
    assert_string_equal(error_code(outcome->error), error_code(error));
    if (attribute != NULL) {
        assert_true(bytes_equal(outcome->attribute, bytes_text(attribute)));
        assert_string_equal(machine_why_text(outcome->why), machine_why_text(why));
    }
}

static void
assert_holds(struct world *world, const char *id, const char *name, const char *value)
{
    struct buf buf = {0};
    struct order_record record;
    struct attribute attribute;
    assert_true(world_record(world, id, &buf, &record));
    bool found = attributes_find(record.attributes, bytes_text(name), &attribute);
    assert_int_equal(found, value != NULL);
    if (found) {
        assert_true(bytes_equal(value_text(attribute.value), bytes_text(value)));
    }
    buf_free(&buf);
}

static void
moves_to_another_version(void **state)
{
    struct world world = world_with_tables();
    struct buf buf = {0};
    struct order_record record;
    struct event_record event;
    (void)state;
    assert_refused(amend(&world, (struct amendment){.id = "t-1", .version = 2}),
                   QO_INVALID_ATTRIBUTE, "remark", MACHINE_UNDECLARED);
    world.time += 10 * SECOND_US;
    const struct outcome *outcome =
        amend(&world, (struct amendment){.id = "t-1", .version = 2, .attributes = "remark=nil"});
    assert_applied(outcome);
    assert_int_equal(machine_version(outcome->receipt.definition->machine), 2);
    assert_int_equal(machine_version(outcome->receipt.left->machine), 1);

    /* The order stayed in its state, so the timeout of version 2 counts from the time at which the
     * order entered that state, not from the amendment. */
    assert_true(world_record(&world, "t-1", &buf, &record));
    assert_int_equal(record.entered_at, world.time - 10 * SECOND_US);
    assert_int_equal(record.deadline, record.entered_at + 30 * SECOND_US);
    assert_int_equal(record.entered_version, 1);
    assert_holds(&world, "t-1", "remark", NULL);

    /* The event has the attributes that the amendment sets, and also `guests`, whose type
     * differs between the two versions. */
    assert_true(world_record(&world, "t-1", &buf, &record));
    world_event(&world, record.seq, &buf, &event);
    struct attribute attribute;
    assert_int_equal(event.event, RECORD_AMEND);
    assert_int_equal(event.left, event.definition - 1);
    assert_true(attributes_find(event.attributes, bytes_text("guests"), &attribute));
    assert_int_equal(attribute.type, VALUE_NUMBER);
    assert_true(attributes_find(event.attributes, bytes_text("remark"), &attribute));
    assert_int_equal(attribute.type, VALUE_NIL);
    buf_free(&buf);
    world_close(&world);
}

static void
the_target_state_checks_its_attributes(void **state)
{
    struct world world = world_with_tables();
    (void)state;
    assert_refused(amend(&world, (struct amendment){.id = "t-1",
                                                    .version = 2,
                                                    .state = "SEATED",
                                                    .attributes = "remark=nil"}),
                   QO_INVALID_ATTRIBUTE, "seat", MACHINE_HAS);
    assert_refused(
        amend(&world,
              (struct amendment){.id = "t-1", .version = 2, .attributes = "guests=9,remark=nil"}),
        QO_INVALID_ATTRIBUTE, "guests", MACHINE_MAX);
    assert_refused(amend(&world, (struct amendment){.id = "t-1", .attributes = "code=nil"}),
                   QO_INVALID_ATTRIBUTE, "code", MACHINE_MISSING);
    assert_refused(amend(&world, (struct amendment){.id = "t-1", .attributes = "colour=nil"}),
                   QO_INVALID_ATTRIBUTE, "colour", MACHINE_UNDECLARED);
    assert_string_equal(amend(&world, (struct amendment){.id = "t-1", .version = 7})->what,
                        "version");
    assert_string_equal(amend(&world, (struct amendment){.id = "t-1", .state = "SEATED"})->what,
                        "state");
    assert_string_equal(amend(&world, (struct amendment){.id = "t-9"})->what, "order");
    assert_refused(amend(&world, (struct amendment){.id = "t-1", .expect_version = 7}),
                   QO_VERSION_CONFLICT, NULL, MACHINE_HAS);
    world_close(&world);
}

static void
claims_follow_the_order(void **state)
{
    struct world world = world_with_tables();
    (void)state;
    const struct amendment seat = {
        .id = "t-1", .version = 2, .state = "SEATED", .attributes = "remark=nil,seat=w"};
    assert_applied(amend(&world, seat));
    assert_applied(world_create(&world, "t-2", "table", "code=def", NULL));
    assert_refused(world_send(&world, "t-2", "sit", "seat=w", NULL), QO_RESOURCE_TAKEN, NULL,
                   MACHINE_HAS);

    /* Even an immutable value can be changed. Then another order can have the old value. */
    assert_refused(amend(&world, (struct amendment){.id = "t-2", .attributes = "code=abc"}),
                   QO_NOT_UNIQUE, NULL, MACHINE_HAS);
    assert_applied(amend(&world, (struct amendment){.id = "t-1", .attributes = "code=new"}));
    assert_applied(amend(&world, (struct amendment){.id = "t-2", .attributes = "code=abc"}));

    /* Moving t-1 back to version 1, which has no seats, frees its seat. */
    assert_applied(amend(&world, (struct amendment){.id = "t-1",
                                                    .version = 1,
                                                    .state = "EATING",
                                                    .attributes = "guests=4,seat=nil"}));
    assert_applied(world_send(&world, "t-2", "sit", "seat=w", NULL));
    world_close(&world);
}

static void
leaves_a_final_state(void **state)
{
    struct world world = world_with_tables();
    (void)state;
    assert_applied(world_send(&world, "t-1", "sit", "", NULL));
    assert_applied(world_send(&world, "t-1", "pay", "", NULL));
    assert_applied(world_create(&world, "t-2", "table", "code=abc", NULL));
    assert_refused(amend(&world, (struct amendment){.id = "t-1", .state = "EATING"}), QO_NOT_UNIQUE,
                   NULL, MACHINE_HAS);
    assert_applied(amend(&world, (struct amendment){.id = "t-2", .state = "LEFT"}));
    const struct outcome *outcome =
        amend(&world, (struct amendment){.id = "t-1", .state = "EATING"});
    assert_applied(outcome);
    assert_int_equal(outcome->receipt.version, 4);
    assert_applied(world_send(&world, "t-1", "pay", "", NULL));
    world_close(&world);
}

static void
a_repeat_returns_the_receipt(void **state)
{
    struct world world = world_with_tables();
    const struct amendment given = {
        .id = "t-1", .version = 2, .attributes = "remark=nil", .request_id = "tidy"};
    (void)state;
    const struct outcome *outcome = amend(&world, given);
    assert_applied(outcome);
    uint64_t seq = outcome->receipt.seq;
    assert_replay_of(amend(&world, given), seq, 2);
    outcome = amend(&world, given);
    assert_int_equal(machine_version(outcome->receipt.left->machine), 1);
    assert_int_equal(outcome->receipt.event, RECORD_AMEND);
    world_close(&world);
}

static void
a_dry_run_leaves_no_trace(void **state)
{
    struct world world = world_with_tables();
    struct order_record record;
    (void)state;
    uint64_t seq = store_applied(world.store)->seq;
    struct amendment given = {.id = "t-1", .version = 2, .dry_run = true};
    assert_refused(amend(&world, given), QO_INVALID_ATTRIBUTE, "remark", MACHINE_UNDECLARED);
    given.attributes = "remark=nil";
    const struct outcome *outcome = amend(&world, given);
    assert_applied(outcome);
    assert_true(order_record_decode(outcome->record, &record));
    assert_int_equal(record.version, 2);
    assert_int_equal(record.definition, outcome->receipt.definition->number);
    assert_int_equal(store_applied(world.store)->seq, seq);
    assert_holds(&world, "t-1", "remark", "window");
    assert_applied(world_send(&world, "t-1", "sit", "", NULL));
    assert_int_equal(store_applied(world.store)->seq, seq + 1);
    world_close(&world);
}

static void
counts_are_equal_after_a_restart(void **state)
{
    struct world world = world_with_tables();
    (void)state;
    assert_applied(
        amend(&world, (struct amendment){.id = "t-1", .version = 2, .attributes = "remark=nil"}));
    for (int i = 0; i < 2; i++) {
        const struct definition *definition =
            registry_find(store_registry(world.store), REGISTRY_PUBLISHED, bytes_text("table"), 2);
        int32_t booked = machine_state_find(definition->machine, bytes_text("BOOKED"));
        assert_int_equal(store_state_count(world.store, definition->machine_number,
                                           definition->state_numbers[booked]),
                         1);
        world_reopen(&world);
    }
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(moves_to_another_version),
        cmocka_unit_test(the_target_state_checks_its_attributes),
        cmocka_unit_test(claims_follow_the_order),
        cmocka_unit_test(leaves_a_final_state),
        cmocka_unit_test(a_repeat_returns_the_receipt),
        cmocka_unit_test(a_dry_run_leaves_no_trace),
        cmocka_unit_test(counts_are_equal_after_a_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
