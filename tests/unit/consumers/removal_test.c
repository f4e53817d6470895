/*
 * Goal: retention removes events even if a consumer has not received them. Such a consumer stops
 * and reports the loss. Retention is the removal of old data. store/consumer.h explains
 * shards, leases and parked orders.
 * Method: scenarios on a real store, in which the test removes events as a leader does.
 */
#include "support/test.h"

#include "common/level.h"
#include "store/keep.h"
#include "worker.h"

static const char *const job = "machine: job\n"
                               "version: 1\n"
                               "keep: 10s\n"
                               "initial: OPEN\n"
                               "states:\n"
                               "  OPEN: {}\n"
                               "  DONE: {final: true}\n"
                               "events:\n"
                               "  finish: {from: OPEN, to: DONE}\n";

static struct world
world_with_jobs(const char *machine)
{
    struct world world = world_with_machines();
    const struct consumer_definition definition = definition_of_consumer();
    assert_true(world_define(&world, job)->changed);
    assert_false(world_put_consumer(&world, "mail", &definition, machine).failed);
    return world;
}

/* Removes all events of machine `job` so far. */
static void
remove_jobs(struct world *world)
{
    const struct registry *registry = store_registry(world->store);
    const struct keep keep = {
        .action = KEEP_REMOVE,
        .machine = bytes_text("job"),
        .has_seq = true,
        .seq = store_applied(world->store)->seq + 1,
        .definition = registry_find(registry, REGISTRY_PUBLISHED, bytes_text("job"), 0)->number};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    (void)world_submit(world, &command, 1);
}

static void
finish_job(struct world *world, const char *id)
{
    assert_applied(world_create(world, id, "job", "", NULL));
    assert_applied(world_send(world, id, "finish", "", NULL));
}

static void
a_consumer_that_misses_an_event_stops(void **state)
{
    struct world world = world_with_jobs("job");
    struct consumer_command reset = {
        .action = CONSUMER_RESET, .name = bytes_text("mail"), .from_seq = 2};
    (void)state;
    finish_job(&world, "a");
    remove_jobs(&world);
    struct taken taken = world_take(&world, "mail", 10);
    assert_int_equal(taken.kind, CHOICE_STOPPED);
    assert_string_equal(taken.stopped, "position_lost");
    struct command_result start = world_act(&world, CONSUMER_START, "mail");
    assert_true(start.failed);
    assert_string_equal(error_code(start.outcomes[0].error), "position_lost");
    assert_int_equal(start.outcomes[0].seq, 3);
    assert_true(world_consume(&world, &reset, NULL, 0).failed);
    reset.from_seq = 1;
    assert_false(world_consume(&world, &reset, NULL, 0).failed);
    assert_false(world_act(&world, CONSUMER_START, "mail").failed);
    finish_job(&world, "b");
    ASSERT_TAKEN(world_take(&world, "mail", 10), "b/1*1 b/2*1");
    world_close(&world);
}

static void
another_stop_does_not_hide_a_lost_position(void **state)
{
    struct world world = world_with_jobs("job");
    (void)state;
    finish_job(&world, "a");
    remove_jobs(&world);
    assert_false(world_act(&world, CONSUMER_STOP, "mail").failed);
    struct command_result start = world_act(&world, CONSUMER_START, "mail");
    assert_true(start.failed);
    assert_string_equal(error_code(start.outcomes[0].error), "position_lost");
    world_close(&world);
}

static void
removed_events_of_others_stop_no_consumer(void **state)
{
    struct world world = world_with_jobs("loop");
    (void)state;
    finish_job(&world, "a");
    assert_applied(world_create(&world, "c", "loop", "", NULL));
    remove_jobs(&world);
    ASSERT_TAKEN(world_take(&world, "mail", 10), "c/1*1");
    world_close(&world);
}

static void
events_that_are_done_stop_no_consumer(void **state)
{
    struct world world = world_with_jobs(NULL);
    (void)state;
    finish_job(&world, "a");
    struct taken taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*1 a/2*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    remove_jobs(&world);
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_NONE);
    finish_job(&world, "b");
    ASSERT_TAKEN(world_take(&world, "mail", 10), "b/1*1 b/2*1");
    world_close(&world);
}

static void
older_events_of_other_machines_remain(void **state)
{
    struct world world = world_with_jobs(NULL);
    (void)state;
    finish_job(&world, "a");
    struct taken taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*1 a/2*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    assert_applied(world_create(&world, "c", "loop", "", NULL));
    remove_jobs(&world);
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "c/1*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_NONE);
    world_close(&world);
}

/* In a command, `from_seq` 1 means the first position after all removed events. But a consumer also
 * stores a position for each shard (a part of all orders). A stored 1 must mean event 1 itself,
 * even if later events of other orders were removed. */
static void
a_shard_at_position_1_still_gets_event_1(void **state)
{
    struct world world = world_with_jobs(NULL);
    (void)state;
    assert_applied(world_create(&world, "c", "loop", "", NULL));
    finish_job(&world, "a");
    struct taken first = world_take(&world, "mail", 10);
    assert_taken(&first, "c/1*1");
    assert_int_equal(first.events[0].seq, 1);
    struct taken taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*1 a/2*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    assert_false(world_act(&world, CONSUMER_STOP, "mail").failed); /* Ends the lease of `c`. */
    assert_false(world_act(&world, CONSUMER_START, "mail").failed);
    remove_jobs(&world);
    ASSERT_TAKEN(world_take(&world, "mail", 10), "c/1*1");
    world_close(&world);
}

static void
failed_events_disappear(void **state)
{
    struct world world = world_with_jobs("job");
    (void)state;
    finish_job(&world, "a");
    struct taken taken = world_take(&world, "mail", 10);
    assert_false(world_done(&world, "mail", taken.lease, taken.events[1].seq).failed);
    assert_int_equal(world_consumer(&world, "mail").waiting, 1);
    remove_jobs(&world);
    assert_int_equal(world_consumer(&world, "mail").waiting, 0);
    assert_int_equal(world_consumer(&world, "mail").orders, 0);
    world_wait_ms(&world, 1000);
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_NONE);
    /* The order was removed too, so its id is free. */
    assert_applied(world_create(&world, "a", "job", "", NULL));
    world_close(&world);
}

/* An order is *parked* while one of its events waits for a retry. The consumer's position in the
 * shard is already after the events of this order, but the consumer still needs them. */
static void
a_consumer_that_misses_an_event_of_a_parked_order_stops(void **state)
{
    struct world world = world_with_jobs("job");
    (void)state;
    finish_job(&world, "a");
    struct taken taken = world_take(&world, "mail", 10);
    assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
    remove_jobs(&world);
    taken = world_take(&world, "mail", 10);
    assert_int_equal(taken.kind, CHOICE_STOPPED);
    assert_string_equal(taken.stopped, "position_lost");
    world_close(&world);
}

/* The next event of a parked order is removed while a worker has it. */
static void
a_consumer_that_misses_a_leased_event_of_a_parked_order_stops(void **state)
{
    struct world world = world_with_jobs("job");
    (void)state;
    finish_job(&world, "a");
    struct taken taken = world_take(&world, "mail", 10);
    assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
    world_wait_ms(&world, 1000);
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*2");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/2*1");
    remove_jobs(&world);
    assert_true(world_done(&world, "mail", taken.lease, 0).failed);
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_STOPPED);
    world_close(&world);
}

/* Returns the state of consumer `mail` in the shard of a lease. */
static struct consumer_shard
load_shard(struct world *world, const struct consumer_lease *lease)
{
    struct buf row = {0};
    struct consumer_shard shard;
    struct consumer_key key = consumer_key_shard(lease->consumer, lease->shard);
    assert_true(store_get_consumer_row(world->store, &key, &row));
    assert_true(consumer_shard_decode(buf_bytes(&row), &shard));
    buf_free(&row);
    return (struct consumer_shard){
        .position = shard.position, .changes = shard.changes, .leased = shard.leased};
}

/* If the position moved back, the next removal would count the removed events again, and could stop
 * the consumer for being more than QO_CONSUMER_REMOVED_MAX events behind. */
static void
an_expired_lease_does_not_move_the_position_back(void **state)
{
    struct world world = world_with_jobs(NULL);
    struct consumer_lease lease;
    (void)state;
    assert_applied(world_create(&world, "c", "loop", "", NULL));
    struct taken taken = world_take(&world, "mail", 10);
    assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
    world_wait_ms(&world, 1000);
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "c/1*2");
    assert_true(consumer_lease_parse(bytes_text(taken.lease), &lease));
    finish_job(&world, "a");
    taken = world_take(&world, "mail", 10);
    assert_taken(&taken, "a/1*1 a/2*1");
    assert_false(world_done(&world, "mail", taken.lease, 0).failed);
    remove_jobs(&world);
    const struct consumer_shard before = load_shard(&world, &lease);
    assert_int_equal(before.position, 4);
    world_wait_ms(&world, 31000);
    const struct consumer_command expire = {.action = CONSUMER_EXPIRE,
                                            .name = bytes_text("mail"),
                                            .consumer = lease.consumer,
                                            .shard = lease.shard,
                                            .changes = before.changes};
    assert_false(world_consume(&world, &expire, NULL, 0).failed);
    const struct consumer_shard after = load_shard(&world, &lease);
    assert_false(after.leased);
    assert_int_equal(after.position, before.position);
    world_close(&world);
}

/* -- Consumers from the oldest event ----------------------------------------------------------- */

static struct world
world_at_level(uint8_t level)
{
    struct world world = world_with_machines();
    const struct consumer_definition definition = definition_of_consumer();
    const struct command raise = {.kind = COMMAND_LEVEL, .level = level};
    (void)world_submit(&world, &raise, 1);
    assert_true(world_define(&world, job)->changed);
    assert_false(world_put_consumer(&world, "mail", &definition, "job").failed);
    return world;
}

/* Adds two events, and removes them. */
static void
expire_job(struct world *world, const char *id)
{
    finish_job(world, id);
    world_wait_ms(world, 11000);
    remove_jobs(world);
}

static void
the_start_moves_until_a_worker_asks(void **state)
{
    struct world world = world_at_level(LEVEL_9);
    (void)state;
    expire_job(&world, "a");
    assert_int_equal(world_take(&world, "mail", 0).kind, CHOICE_NONE);
    expire_job(&world, "b");
    finish_job(&world, "c");
    ASSERT_TAKEN(world_take(&world, "mail", 10), "c/1*1 c/2*1");
    expire_job(&world, "d");
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_STOPPED);
    assert_int_equal(world_consumer(&world, "mail").from_seq, 5);
    world_close(&world);
}

static void
only_a_reset_to_the_beginning_at_level_9_moves(void **state)
{
    static const struct {
        uint8_t level;
        uint64_t from_seq;
        bool moves;
    } cases[] = {{LEVEL_8, 1, false}, {LEVEL_9, 1, true}, {LEVEL_9, 3, false}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct world world = world_at_level(cases[i].level);
        const struct consumer_command reset = {
            .action = CONSUMER_RESET, .name = bytes_text("mail"), .from_seq = cases[i].from_seq};
        assert_int_equal(world_consumer(&world, "mail").start_moves, cases[i].level == LEVEL_9);
        /* A request that finds no events fixes the start too. */
        assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_NONE);
        expire_job(&world, "a");
        assert_true(world_act(&world, CONSUMER_START, "mail").failed);
        assert_false(world_consume(&world, &reset, NULL, 0).failed);
        /* A request to a stopped consumer does not. */
        assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_STOPPED);
        expire_job(&world, "b");
        assert_int_equal(world_act(&world, CONSUMER_START, "mail").failed, !cases[i].moves);
        world_close(&world);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_consumer_that_misses_an_event_stops),
        cmocka_unit_test(another_stop_does_not_hide_a_lost_position),
        cmocka_unit_test(removed_events_of_others_stop_no_consumer),
        cmocka_unit_test(events_that_are_done_stop_no_consumer),
        cmocka_unit_test(older_events_of_other_machines_remain),
        cmocka_unit_test(a_shard_at_position_1_still_gets_event_1),
        cmocka_unit_test(failed_events_disappear),
        cmocka_unit_test(a_consumer_that_misses_an_event_of_a_parked_order_stops),
        cmocka_unit_test(a_consumer_that_misses_a_leased_event_of_a_parked_order_stops),
        cmocka_unit_test(an_expired_lease_does_not_move_the_position_back),
        cmocka_unit_test(the_start_moves_until_a_worker_asks),
        cmocka_unit_test(only_a_reset_to_the_beginning_at_level_9_moves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
