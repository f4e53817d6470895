/*
 * Goal: a consumer delivers events to its workers. The orders are divided into shards, and a worker
 *     gets the events of a shard in ascending order of seq. The log decides which worker has a
 *     shard (a *lease*), which events are done, and whether the operations of a worker are
 *     executed.
 * Method: scenarios on a real store, in which the test acts as the leader and as a worker.
 */
#include "support/test.h"

#include "worker.h"

/* The cluster has four shards. Orders `a` and `h` are in the same one. */
static struct world
world_with_consumer(void)
{
    struct world world = world_with_machines();
    const struct consumer_definition definition = definition_of_consumer();
    assert_int_equal(hash_shard(bytes_text("a"), 4), hash_shard(bytes_text("h"), 4));
    struct command_result put = world_put_consumer(&world, "mail", &definition, "loop");
    assert_true(put.consumer->created && put.consumer->changed);
    return world;
}

static void
delivers_the_events_of_a_shard_in_order(void **state)
{
    struct world world = world_with_consumer();
    (void)state;
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_NONE);
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_applied(world_create(&world, "s", "shop", "key=taken", NULL));
    assert_applied(world_create(&world, "h", "loop", "", NULL));
    assert_applied(world_send(&world, "a", "go", "", NULL));
    struct taken taken = world_take(&world, "mail", 2);
    assert_taken(&taken, "a/1*1 h/1*1");
    assert_int_equal(taken.until, world.time + 30000000);
    /* The shard is leased, so no other worker gets its events. */
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_NONE);
    assert_false(world_done(&world, "mail", taken.lease, 0).consumer->replayed);
    assert_true(world_done(&world, "mail", taken.lease, 0).consumer->replayed);
    world_reopen(&world);
    ASSERT_TAKEN(world_take(&world, "mail", 10), "a/2*1");
    assert_true(world_done(&world, "mail", taken.lease, 0).failed);
    world_close(&world);
}

static void
returns_events_that_the_worker_has_not_reached(void **state)
{
    struct world world = world_with_consumer();
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_applied(world_create(&world, "h", "loop", "", NULL));
    struct taken taken = world_take(&world, "mail", 10);
    const struct consumer_command one = {.action = CONSUMER_DONE,
                                         .name = bytes_text("mail"),
                                         .lease = bytes_text(taken.lease),
                                         .has_count = true,
                                         .count = 1};
    assert_false(world_consume(&world, &one, NULL, 0).failed);
    ASSERT_TAKEN(world_take(&world, "mail", 10), "h/1*1");
    world_close(&world);
}

static void
a_repeated_take_returns_the_same_lease(void **state)
{
    struct world world = world_with_consumer();
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_applied(world_create(&world, "c", "loop", "", NULL));
    struct taken first = world_take_as(&world, "mail", 10, "r1");
    struct taken again = world_take_as(&world, "mail", 10, "r1");
    struct taken other = world_take_as(&world, "mail", 10, "r2");
    assert_int_equal(again.kind, CHOICE_REPEAT);
    assert_string_equal(first.lease, again.lease);
    assert_int_equal(first.until, again.until);
    assert_taken(&first, "a/1*1");
    assert_taken(&again, "a/1*1");
    assert_taken(&other, "c/1*1");
    world_close(&world);
}

/* The same lease is proposed twice, as if two leaders had read the same state. */
static void
a_lease_based_on_an_outdated_state_is_refused(void **state)
{
    struct world world = world_with_consumer();
    struct arena arena = {0};
    struct taken taken = {0};
    struct choice choice;
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    const struct choice_request request = {
        .name = bytes_text("mail"), .limit = 10, .now = world.time};
    struct store_view *view = store_view_begin(world.store);
    consumers_choose(view, &request, &arena, note_taken_event, &taken, &choice);
    store_view_end(view);
    assert_true(choice.leases);
    assert_false(world_consume(&world, &choice.commands[0], NULL, 0).consumer->again);
    assert_true(world_consume(&world, &choice.commands[0], NULL, 0).consumer->again);
    arena_free(&arena);
    world_close(&world);
}

/* A worker repeats its request while the first copy is in the log, so the leader proposes a second
 * lease, of another shard. The worker would never learn of one of the two leases. */
static void
a_request_gets_only_one_lease(void **state)
{
    struct world world = world_with_consumer();
    struct arena arena = {0};
    struct taken taken = {0};
    struct choice choice;
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_applied(world_create(&world, "c", "loop", "", NULL));
    ASSERT_TAKEN(world_take_as(&world, "mail", 10, "r1"), "a/1*1");
    const struct choice_request request = {
        .name = bytes_text("mail"), .request_id = bytes_text("r2"), .limit = 10, .now = world.time};
    struct store_view *view = store_view_begin(world.store);
    consumers_choose(view, &request, &arena, note_taken_event, &taken, &choice);
    store_view_end(view);
    assert_taken(&taken, "c/1*1");
    struct consumer_command repeat = choice.commands[0];
    repeat.request_id = bytes_text("r1");
    assert_true(world_consume(&world, &repeat, NULL, 0).consumer->again);
    ASSERT_TAKEN(world_take_as(&world, "mail", 10, "r1"), "a/1*1");
    assert_false(world_consume(&world, &choice.commands[0], NULL, 0).consumer->again);
    arena_free(&arena);
    world_close(&world);
}

/* Reports the first event of the lease as done, and the events `first` to `last` as failed. */
static struct command_result
fail_after_count(struct world *world, const struct taken *taken, uint32_t first, uint32_t last)
{
    struct buf failed = {0};
    for (uint32_t i = first; i <= last; i++) {
        const struct consumer_failure failure = {.seq = taken->events[i].seq,
                                                 .error = bytes_text("no route")};
        consumer_failure_put(&failed, &failure);
    }
    const struct consumer_command command = {.action = CONSUMER_DONE,
                                             .name = bytes_text("mail"),
                                             .lease = bytes_text(taken->lease),
                                             .has_count = true,
                                             .count = 1,
                                             .failed = buf_bytes(&failed)};
    struct command_result result = world_consume(world, &command, NULL, 0);
    buf_free(&failed);
    return result;
}

static void
failures_directly_after_the_count_are_counted(void **state)
{
    struct world world = world_with_consumer();
    char ids[4][8], expected[64];
    (void)state;
    for (unsigned found = 0, n = 0; found < 4; n++) {
        (void)snprintf(ids[found], sizeof ids[found], "o%u", n % 1000);
        if (hash_shard(bytes_text(ids[found]), 4) == 0) {
            assert_applied(world_create(&world, ids[found++], "loop", "", NULL));
        }
    }
    struct taken taken = world_take(&world, "mail", 10);
    assert_int_equal(taken.count, 4);
    /* The second event would be neither done nor failed. */
    assert_string_equal(fail_after_count(&world, &taken, 2, 2).outcomes[0].field, "failed");
    assert_false(fail_after_count(&world, &taken, 1, 2).failed);
    assert_int_equal(world_consumer(&world, "mail").orders, 2);
    (void)snprintf(expected, sizeof expected, "%s/1*1", ids[3]);
    ASSERT_TAKEN(world_take(&world, "mail", 10), expected);
    world_close(&world);
}

static struct command_result
done_with(struct world *world, const char *lease, struct operation *operations, uint32_t count)
{
    const struct consumer_command command = {
        .action = CONSUMER_DONE, .name = bytes_text("mail"), .lease = bytes_text(lease)};
    return world_consume(world, &command, operations, count);
}

static void
operations_and_position_are_decided_together(void **state)
{
    struct world world = world_with_consumer();
    struct operation operations[] = {create_of("x", "loop", BYTES_NONE),
                                     transition_of("a", "back", BYTES_NONE)};
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    struct taken taken = world_take(&world, "mail", 10);
    struct command_result refused = done_with(&world, taken.lease, operations, 2);
    assert_true(refused.failed);
    assert_int_equal(refused.index, 1);
    assert_string_equal(error_code(refused.outcomes[0].error), "invalid_transition");
    operations[1].event = bytes_text("go");
    struct command_result done = done_with(&world, taken.lease, operations, 2);
    assert_false(done.failed || done.consumer->replayed);
    assert_int_equal(done.outcomes_count, 2);
    uint64_t seq = done.outcomes[0].receipt.seq;
    /* A repeated request gets the same answer, even after the next lease has ended. */
    struct taken next = world_take(&world, "mail", 10);
    assert_false(world_done(&world, "mail", next.lease, 0).failed);
    struct command_result again = done_with(&world, taken.lease, operations, 2);
    assert_false(again.failed);
    assert_true(again.consumer->replayed && again.outcomes[0].receipt.replayed);
    assert_int_equal(again.outcomes[0].receipt.seq, seq);
    /* Operations of a lease that has ended are not executed. */
    operations[0].id = bytes_text("y");
    struct command_result late = done_with(&world, next.lease, operations, 1);
    assert_true(late.failed);
    assert_string_equal(late.outcomes[0].what, "lease");
    world_close(&world);
}

static void
stopping_ends_leases_and_keeps_positions(void **state)
{
    struct world world = world_with_consumer();
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    struct taken taken = world_take(&world, "mail", 10);
    assert_false(world_act(&world, CONSUMER_STOP, "mail").failed);
    assert_string_equal(world_take(&world, "mail", 10).stopped, "test");
    assert_true(world_done(&world, "mail", taken.lease, 0).failed);
    assert_false(world_act(&world, CONSUMER_START, "mail").failed);
    ASSERT_TAKEN(world_take(&world, "mail", 10), "a/1*1");
    /* A restored cluster begins a new epoch. */
    const struct command epoch = {.kind = COMMAND_LEVEL, .level = 5, .ends_epoch = EPOCH_ANY};
    (void)world_submit(&world, &epoch, 1);
    assert_string_equal(world_take(&world, "mail", 10).stopped, "restored");
    assert_true(world_create(&world, "b", "loop", "", NULL)->receipt.epoch > 1);
    world_close(&world);
}

static void
reset_and_remove_leave_no_rows(void **state)
{
    struct world world = world_with_consumer();
    struct bytes key, value;
    uint32_t rows_count = 0;
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    struct taken taken = world_take(&world, "mail", 10);
    assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
    assert_int_equal(world_consumer(&world, "mail").waiting, 1);
    assert_false(world_act(&world, CONSUMER_RESET, "mail").failed);
    assert_int_equal(world_consumer(&world, "mail").waiting, 0);
    assert_true(world_done(&world, "mail", taken.lease, 0).consumer->replayed);
    taken = world_take_as(&world, "mail", 10, "r");
    assert_taken(&taken, "a/1*1");
    assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
    assert_false(world_act(&world, CONSUMER_REMOVE, "mail").failed);
    assert_int_equal(world_take(&world, "mail", 10).kind, CHOICE_UNKNOWN);
    for (const char *kind = "CFSPOTDR"; *kind != '\0'; kind++) {
        struct consumer_key prefix = consumer_key_kind((enum consumer_row) * kind);
        struct consumer_rows *rows = store_consumer_rows_begin(world.store, NULL, &prefix, NULL);
        while (store_consumer_rows_next(rows, &key, &value)) {
            rows_count++;
        }
        store_consumer_rows_end(rows);
    }
    assert_int_equal(rows_count, 0);
    world_close(&world);
}

static void
a_cluster_has_a_limited_number_of_consumers(void **state)
{
    struct world world = world_with_consumer();
    const struct consumer_definition definition = definition_of_consumer();
    char name[32];
    (void)state;
    assert_false(world_put_consumer(&world, "mail", &definition, "loop").consumer->changed);
    assert_true(world_put_consumer(&world, "mail", &definition, NULL).consumer->changed);
    for (uint32_t i = 1; i < QO_CONSUMERS_MAX; i++) {
        (void)snprintf(name, sizeof name, "c%u", i);
        assert_false(world_put_consumer(&world, name, &definition, NULL).failed);
    }
    struct command_result refused = world_put_consumer(&world, "more", &definition, NULL);
    assert_true(refused.failed);
    assert_int_equal(refused.outcomes[0].limit, QO_CONSUMERS_MAX);
    assert_false(world_act(&world, CONSUMER_REMOVE, "c1").failed);
    assert_false(world_put_consumer(&world, "more", &definition, NULL).failed);
    world_close(&world);
}

/* The leader chooses a lease for a shard that has no row yet, but a reset is executed first. */
static void
a_reset_cancels_a_proposed_lease(void **state)
{
    struct world world = world_with_machines();
    const struct consumer_definition definition = definition_of_consumer();
    struct consumer_command reset = {
        .action = CONSUMER_RESET, .name = bytes_text("mail"), .from_seq = 1};
    struct buf filters = {0};
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    consumer_filters_encode(&(struct consumer_filters){0}, &filters);
    const struct consumer_command put = {.action = CONSUMER_PUT,
                                         .name = reset.name,
                                         .definition = definition,
                                         .filters = buf_bytes(&filters)};
    assert_false(world_consume(&world, &put, NULL, 0).failed);
    assert_applied(world_send(&world, "a", "go", "", NULL));

    struct arena arena = {0};
    struct choice choice;
    struct taken chosen = {0};
    const struct choice_request request = {.name = reset.name, .limit = 10, .now = world.time};
    struct store_view *view = store_view_begin(world.store);
    consumers_choose(view, &request, &arena, note_taken_event, &chosen, &choice);
    store_view_end(view);
    assert_taken(&chosen, "a/2*1");

    assert_false(world_consume(&world, &reset, NULL, 0).failed);
    assert_true(world_consume(&world, &choice.commands[0], NULL, 0).consumer->again);
    ASSERT_TAKEN(world_take(&world, "mail", 10), "a/1*1 a/2*1");
    arena_free(&arena);
    buf_free(&filters);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(delivers_the_events_of_a_shard_in_order),
        cmocka_unit_test(returns_events_that_the_worker_has_not_reached),
        cmocka_unit_test(a_repeated_take_returns_the_same_lease),
        cmocka_unit_test(a_lease_based_on_an_outdated_state_is_refused),
        cmocka_unit_test(a_request_gets_only_one_lease),
        cmocka_unit_test(failures_directly_after_the_count_are_counted),
        cmocka_unit_test(operations_and_position_are_decided_together),
        cmocka_unit_test(stopping_ends_leases_and_keeps_positions),
        cmocka_unit_test(reset_and_remove_leave_no_rows),
        cmocka_unit_test(a_cluster_has_a_limited_number_of_consumers),
        cmocka_unit_test(a_reset_cancels_a_proposed_lease),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
