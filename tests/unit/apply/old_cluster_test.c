/*
 * Goal: old log entries that change the cluster or its consumers keep their results.
 * Method: scenarios on a real store, below each feature and at its level.
 */
#include "support/test.h"

#include "common/right.h"
#include "consumers/state.h"
#include "old_rules.h"
#include "store/closure.h"
#include "store/forget.h"
#include "unit/consumers/worker.h"

static void
a_new_cluster_has_a_lineage_from_level_10(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_9; level <= LEVEL_10; level++) {
        struct world world;
        const struct command init = {
            .kind = COMMAND_LEVEL, .level = level, .ends_epoch = EPOCH_ANY};
        world_open(&world, 0);
        assert_true(world_outcome(&world, &init)->changed);
        assert_int_equal(store_lineage(world.store) != 0, level == LEVEL_10);
        world_close(&world);
    }
}

static void
only_the_step_above_level_5_begins_the_repair(void **state)
{
    struct world world;
    struct store_repair repair;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "", NULL));
    assert_applied(world_send(&world, "o", "lose", "", NULL));
    remove_all_events(&world);
    start_epoch(&world);
    assert_false(store_get_repair(world.store, NULL, &repair));
    (void)world_outcome(&world, &(struct command){.kind = COMMAND_LEVEL, .level = LEVEL_6});
    assert_true(store_get_repair(world.store, NULL, &repair));
    world_close(&world);
}

static void
moving_a_hold_is_audited_below_level_6(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_5; level <= LEVEL_6; level++) {
        struct world world = world_at(level);
        struct keep hold = {.action = KEEP_HOLD, .name = bytes_text("mirror"), .has_seq = true};
        const struct command command = {.kind = COMMAND_KEEP, .keep = &hold};
        assert_false(world_submit(&world, &command, 1).commands[0].unaudited);
        hold.seq++;
        assert_int_equal(world_submit(&world, &command, 1).commands[0].unaudited, level == LEVEL_6);
        world_close(&world);
    }
}

/* -- Consumers --------------------------------------------------------------------------------- */

/* The consumer `mail` has one event to deliver. */
static struct world
world_with_consumer(uint8_t level)
{
    const struct consumer_definition definition = definition_of_consumer();
    struct world world = world_at(level);
    assert_true(world_define(&world, job)->changed);
    assert_false(world_put_consumer(&world, "mail", &definition, NULL).failed);
    assert_applied(world_create(&world, "o", "job", "", NULL));
    return world;
}

static void
a_restore_replaces_the_stop_reason_below_level_7(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_6; level <= LEVEL_7; level++) {
        struct world world = world_with_consumer(level);
        assert_false(world_act(&world, CONSUMER_STOP, "mail").failed);
        start_epoch(&world);
        const struct taken taken = world_take(&world, "mail", 1);
        assert_string_equal(taken.stopped, level == LEVEL_6 ? "restored" : "test");
        world_close(&world);
    }
}

static void
a_lease_outlasts_its_end_time_below_level_6(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_5; level <= LEVEL_6; level++) {
        struct world world = world_with_consumer(level);
        const struct taken taken = world_take(&world, "mail", 1);
        struct consumer_lease lease;
        struct consumer_state consumer;
        struct store_view *view = store_view_begin(world.store);
        assert_true(consumer_lease_parse(bytes_text(taken.lease), &lease));
        assert_true(consumer_state_begin(&consumer, view, &world.arena, bytes_text("mail")));
        (void)consumer_state_lag(&consumer, &CONSUMER_LAG_BUDGET); /* Reads the shards. */
        const struct consumer_command expire = {.action = CONSUMER_EXPIRE,
                                                .name = bytes_text("mail"),
                                                .consumer = lease.consumer,
                                                .shard = lease.shard,
                                                .changes = consumer.shards[lease.shard].changes};
        consumer_state_end(&consumer);
        store_view_end(view);
        world.time = taken.until;
        assert_false(world_consume(&world, &expire, NULL, 0).failed);
        assert_int_equal(world_consumer(&world, "mail").waiting, level == LEVEL_6);
        world_close(&world);
    }
}

static void
a_worker_needs_no_permission_for_the_machines_below_level_6(void **state)
{
    const struct caller root = {.principal = bytes_text(ACCESS_ROOT), .right = RIGHT_ADMIN};
    const struct caller worker = {.principal = bytes_text("worker"), .right = RIGHT_READ};
    const struct access changes[] = {{.change = ACCESS_PUT,
                                      .name = worker.principal,
                                      .has_rights = true,
                                      .rights = RIGHT_READ,
                                      .machines = bytes_text("\005other")},
                                     {.change = ACCESS_SET, .on = true}};
    (void)state;
    for (uint8_t level = LEVEL_5; level <= LEVEL_6; level++) {
        struct world world = world_with_consumer(level);
        const struct taken taken = world_take(&world, "mail", 1);
        for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
            const struct command command = {
                .kind = COMMAND_ACCESS, .caller = &root, .access = &changes[i]};
            assert_true(world_outcome(&world, &command)->changed);
        }
        const struct consumer_command done = {
            .action = CONSUMER_DONE, .name = bytes_text("mail"), .lease = bytes_text(taken.lease)};
        struct buf encoded = {0};
        consumer_command_encode(&done, &encoded);
        const struct command command = {
            .kind = COMMAND_CONSUMER, .caller = &worker, .consumer = buf_bytes(&encoded)};
        const struct command_result result = world_submit(&world, &command, 1).commands[0];
        assert_int_equal(result.failed ? result.outcomes->error : QO_OK,
                         level == LEVEL_5 ? QO_OK : QO_FORBIDDEN);
        buf_free(&encoded);
        world_close(&world);
    }
}

static void
a_removal_retires_no_secret_below_level_6(void **state)
{
    const struct consumer_key key = consumer_key_secret(bytes_text("mail"));
    (void)state;
    for (uint8_t level = LEVEL_5; level <= LEVEL_6; level++) {
        struct world world = world_with_consumer(level);
        struct buf row = {0};
        assert_false(world_act(&world, CONSUMER_REMOVE, "mail").failed);
        assert_int_equal(store_get_consumer_row(world.store, &key, &row), level == LEVEL_6);
        buf_free(&row);
        world_close(&world);
    }
}

static void
lost_events_are_not_counted_below_level_6(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_5; level <= LEVEL_6; level++) {
        struct world world = world_with_consumer(level);
        const struct taken taken = world_take(&world, "mail", 1);
        assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
        remove_all_events(&world);
        assert_int_equal(world_consumer(&world, "mail").waiting, 0);
        assert_int_equal(world_consumer(&world, "mail").lost, level == LEVEL_6);
        world_close(&world);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_cluster_has_a_lineage_from_level_10),
        cmocka_unit_test(only_the_step_above_level_5_begins_the_repair),
        cmocka_unit_test(moving_a_hold_is_audited_below_level_6),
        cmocka_unit_test(a_restore_replaces_the_stop_reason_below_level_7),
        cmocka_unit_test(a_lease_outlasts_its_end_time_below_level_6),
        cmocka_unit_test(a_worker_needs_no_permission_for_the_machines_below_level_6),
        cmocka_unit_test(a_removal_retires_no_secret_below_level_6),
        cmocka_unit_test(lost_events_are_not_counted_below_level_6),
    };
    return cmocka_run_group_tests_name("apply/old_cluster", tests, NULL, NULL);
}
