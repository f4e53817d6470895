/*
 * Goal: one log entry removes the data whose retention period (`keep`) is over, and nothing else.
 *     No reader sees that data afterwards.
 * Method: scenarios on a real store.
 */
#include "support/test.h"

#include "keep_support.h"

static void
removes_ended_orders_with_their_last_event(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "ended", "job", "who=1", "r1"));
    assert_applied(world_send(&world, "ended", "lose", "", "r2"));
    assert_applied(world_create(&world, "live", "job", "who=1", "r3"));
    assert_applied(world_send(&world, "live", "start", "", "r4"));
    world.time += 10 * SECOND;
    /* The order ended exactly ten seconds ago, so its retention period is not over yet. */
    assert_false(remove_old(&world, "job"));
    assert_found(&world, 1, 2);
    world.time += 1;
    assert_true(remove_old(&world, "job"));
    assert_int_equal(first_of_job(&world), 5);
    assert_false(exists(&world, "ended"));
    assert_true(exists(&world, "live"));
    assert_found(&world, 1, 1);
    world_reopen(&world);
    assert_found(&world, 1, 1);
    assert_int_equal(first_of_job(&world), 5);

    /* The id of the removed order can be used again. A request id is remembered only as long as its
     * event exists. */
    assert_applied(world_create(&world, "ended", "job", "who=1", "r1"));
    assert_found(&world, 1, 2);
    assert_applied(world_send(&world, "live", "note", "size=1", "r4"));
    assert_replay_of(world_send(&world, "live", "note", "size=1", "r4"), 6, 3);
    world_close(&world);
}

static void
keeps_orders_that_the_same_entry_amends(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "lose", "", NULL));
    world.time += 11 * SECOND;
    struct operation amend = {
        .kind = OPERATION_AMEND, .id = bytes_text("o"), .reason = bytes_text("wrong")};
    const struct keep keep = {.action = KEEP_REMOVE,
                              .machine = bytes_text("job"),
                              .has_seq = true,
                              .seq = 3,
                              .definition = 0};
    const struct command commands[] = {{.kind = COMMAND_KEEP, .keep = &keep},
                                       command_of(&amend, 1, NULL)};
    struct apply_results results = world_submit(&world, commands, 2);
    assert_applied(results.commands[1].outcomes);
    assert_true(exists(&world, "o"));
    assert_int_equal(first_of_job(&world), 2); /* The event that ended the order is still there. */
    assert_true(remove_old(&world, "job"));
    assert_false(exists(&world, "o"));
    world_close(&world);
}

static void
removes_nothing_if_the_definition_has_changed(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "lose", "", NULL));
    assert_true(world_define(&world, "machine: job\nversion: 2\n" JOB_BODY)->changed);
    const struct keep keep = {.action = KEEP_REMOVE,
                              .machine = bytes_text("job"),
                              .has_seq = true,
                              .seq = 3,
                              .definition = 0};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    (void)world_outcome(&world, &command);
    assert_true(exists(&world, "o"));
    assert_int_equal(first_of_job(&world), 0);
    world_close(&world);
}

static void
removes_many_orders_in_steps(void **state)
{
    struct world world;
    char id[16];
    (void)state;
    open_world(&world);
    for (unsigned i = 0; i < QO_KEEP_ORDERS_MAX + 10; i++) {
        (void)snprintf(id, sizeof id, "o%u", i);
        assert_applied(world_create(&world, id, "job", "who=1", NULL));
        assert_applied(world_send(&world, id, "lose", "", NULL));
    }
    world.time += 11 * SECOND;
    assert_true(remove_old(&world, "job"));
    assert_int_equal(first_of_job(&world), 2 * QO_KEEP_ORDERS_MAX + 1);
    assert_found(&world, 1, 10);
    assert_true(remove_old(&world, "job"));
    assert_found(&world, 1, 0);
    assert_false(remove_old(&world, "job"));
    world_close(&world);
}

/* Moves the order to a new version of `job`, in which the state OPEN is final. */
static void
end_by_migration(struct world *world, const char *id, const char *keep)
{
    char source[512];
    struct operation amend = {.kind = OPERATION_AMEND,
                              .id = bytes_text(id),
                              .machine_version = 2,
                              .reason = bytes_text("new rules")};
    (void)snprintf(source, sizeof source,
                   "machine: job\n"
                   "version: 2\n"
                   "%s"
                   "initial: NEW\n"
                   "attributes: {who: {type: integer, indexed: true}}\n"
                   "states: {NEW: {}, OPEN: {final: true}}\n"
                   "events: {open: {from: NEW, to: OPEN}}\n",
                   keep);
    assert_true(world_define(world, source)->changed);
    assert_applied(submit_group(world, &amend, 1, NULL).outcomes);
}

static void
removes_an_order_that_a_migration_has_ended(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    remove_all_events(&world);
    end_by_migration(&world, "o", "keep: 10s\n");
    assert_found(&world, 1, 1);
    remove_all_events(&world);
    drop_removed_events(&world);
    assert_int_equal(forget(&world, "o", "GDPR").error, QO_NOT_FOUND);
    assert_found(&world, 1, 0);
    world_close(&world);

    /* At cluster level 4, such a migration does not count as entering the state again. So the order
     * keeps its `entered_seq`, which is its position in the state's list of orders. */
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_4};
    world_open(&world, 0);
    assert_true(world_outcome(&world, &raise)->changed);
    assert_true(world_define(&world, "machine: job\nversion: 1\n" JOB_BODY)->changed);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    end_by_migration(&world, "o", "");
    assert_int_equal(world_numbers(&world, "o").entered_seq, 1);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(removes_ended_orders_with_their_last_event),
        cmocka_unit_test(keeps_orders_that_the_same_entry_amends),
        cmocka_unit_test(removes_nothing_if_the_definition_has_changed),
        cmocka_unit_test(removes_many_orders_in_steps),
        cmocka_unit_test(removes_an_order_that_a_migration_has_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
