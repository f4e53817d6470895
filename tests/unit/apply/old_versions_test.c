/*
 * Goal: old log entries that store definitions or cross their versions keep their results.
 * Method: scenarios on a real store, below each feature and at its level.
 */
#include "support/test.h"

#include "apply/hazards.h"
#include "old_rules.h"

#define HEAD(version) "machine: m\nversion: " #version "\ninitial: A\n"
#define STATES "states: {A: {}, B: {final: true}}\n"
#define END "events: {end: {from: A, to: B}}\n"

static void
the_first_version_is_1_below_level_5(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_4; level <= LEVEL_5; level++) {
        struct world world = world_at(level);
        assert_int_equal(world_define(&world, HEAD(2) STATES END)->error,
                         level == LEVEL_4 ? QO_INVALID_MACHINE : QO_OK);
        world_close(&world);
    }
}

/* Returns a world with the order `o` of the first definition. */
static struct world
world_with_versions(uint8_t level, const char *first, const char *second)
{
    struct world world = world_at(level);
    assert_true(world_define(&world, first)->changed);
    assert_applied(world_create(&world, "o", "m", "", NULL));
    assert_true(world_define(&world, second)->changed);
    return world;
}

static const struct outcome *
migrate(struct world *world, uint8_t accepted)
{
    return execute(world, (struct operation){.kind = OPERATION_MIGRATE,
                                             .id = bytes_text("o"),
                                             .machine = bytes_text("m"),
                                             .machine_version = 2,
                                             .accepted = accepted});
}

static void
an_amendment_that_ends_an_order_stays_in_its_state_below_level_5(void **state)
{
    const struct operation amend = {
        .kind = OPERATION_AMEND, .id = bytes_text("o"), .machine_version = 2};
    (void)state;
    for (uint8_t level = LEVEL_4; level <= LEVEL_5; level++) {
        struct world world = world_with_versions(level, HEAD(1) STATES END,
                                                 "machine: m\nversion: 2\ninitial: NEW\n"
                                                 "states: {NEW: {}, A: {final: true}}\n"
                                                 "events: {end: {from: NEW, to: A}}\n");
        assert_applied(execute(&world, amend));
        assert_int_equal(world_numbers(&world, "o").entered_seq, level == LEVEL_4 ? 1 : 2);
        world_close(&world);
    }
}

static void
an_event_does_not_follow_renames_below_level_10(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_9; level <= LEVEL_10; level++) {
        struct world world = world_with_versions(
            level,
            HEAD(1) STATES "attributes: {price: {type: integer}}\n"
                           "events: {end: {from: A, to: B, accepts: [price]}}\n",
            HEAD(2) STATES "attributes: {cost: {type: integer}}\n"
                           "events: {end: {from: A, to: B, accepts: [cost]}}\n"
                           "migrate: {attributes: {price: cost}}\n");
        assert_int_equal(world_send(&world, "o", "end", "cost=5", NULL)->error,
                         level == LEVEL_9 ? QO_INVALID_ATTRIBUTE : QO_OK);
        world_close(&world);
    }
}

static void
a_migration_is_not_marked_as_keeping_values_below_level_10(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_9; level <= LEVEL_10; level++) {
        struct world world =
            world_with_versions(level, HEAD(1) STATES END,
                                HEAD(2) STATES END "attributes: {fee: {type: integer}}\n"
                                                   "migrate: {default: {fee: 5}}\n");
        struct buf buf = {0};
        struct event_record event;
        assert_applied(migrate(&world, 0));
        world_event(&world, 2, &buf, &event);
        assert_int_equal(event.keeps_values, level == LEVEL_10);
        buf_free(&buf);
        world_close(&world);
    }
}

/* Level 9 has no safe list. At level 10, a change that is not on it is the hazard `enters`. */
static void
new_rules_are_a_hazard_from_level_10_and_their_own_kind_from_11(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_9; level <= LEVEL_11; level++) {
        struct world world =
            world_with_versions(level,
                                HEAD(1) STATES "attributes: {fee: {type: integer}}\n"
                                               "events: {end: {from: A, to: B, set: {fee: 1}}}\n",
                                HEAD(2) STATES "attributes: {fee: {type: integer}}\n"
                                               "events: {end: {from: A, to: B, set: {fee: 2}}}\n");
        const struct outcome *outcome = migrate(&world, 0);
        assert_int_equal(outcome->error == QO_OK, level == LEVEL_9);
        if (level > LEVEL_9) {
            assert_int_equal(outcome->hazards->kind,
                             level == LEVEL_10 ? HAZARD_ENTERS : HAZARD_RULES);
        }
        world_close(&world);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_version_is_1_below_level_5),
        cmocka_unit_test(an_amendment_that_ends_an_order_stays_in_its_state_below_level_5),
        cmocka_unit_test(an_event_does_not_follow_renames_below_level_10),
        cmocka_unit_test(a_migration_is_not_marked_as_keeping_values_below_level_10),
        cmocka_unit_test(new_rules_are_a_hazard_from_level_10_and_their_own_kind_from_11),
    };
    return cmocka_run_group_tests_name("apply/old_versions", tests, NULL, NULL);
}
