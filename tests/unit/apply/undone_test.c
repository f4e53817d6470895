/*
 * Goal: the retry of an undone request is refused, and every other retry gets its receipt.
 * Method: small scenarios on a real store.
 */
#include "support/test.h"

#include "common/level.h"
#include "support.h"

static struct world
world_at(uint8_t level)
{
    struct world world = world_with_machines();
    struct command raise = {.kind = COMMAND_LEVEL, .level = level};
    assert_true(world_outcome(&world, &raise)->changed);
    assert_applied(world_create(&world, "o", "shop", "key=o", "create")); /* Seq 1. */
    return world;
}

static const struct outcome *
touch(struct world *world, const char *request_id)
{
    return world_send(world, "o", "touch", "", request_id);
}

static void
touch_often(struct world *world)
{
    for (int i = 0; i < 100; i++) {
        assert_applied(touch(world, NULL));
    }
}

static const struct outcome *
undo(struct world *world, const char *id, uint64_t seq, const char *request_id)
{
    struct operation amend = {
        .kind = OPERATION_AMEND, .id = bytes_text(id), .reason = bytes_text("undo"), .undoes = seq};
    return submit_group(world, &amend, 1, request_id).outcomes;
}

static void
assert_undone(const struct outcome *outcome, uint64_t seq)
{
    assert_string_equal(error_code(outcome->error), "request_id_reused");
    assert_non_null(outcome->what);
    assert_string_equal(outcome->what, "undone");
    assert_int_equal(outcome->seq, seq);
}

static void
an_undo_of_an_older_level_counts_after_the_upgrade(void **state)
{
    struct world world = world_at(LEVEL_13);
    struct command raise = {.kind = COMMAND_LEVEL, .level = FEATURE_UNDONE_REQUESTS};
    (void)state;
    assert_applied(touch(&world, "a"));
    assert_applied(undo(&world, "o", 2, NULL));
    assert_replay_of(touch(&world, "a"), 2, 2);
    assert_true(world_outcome(&world, &raise)->changed);
    assert_undone(touch(&world, "a"), 2);
    world_reopen(&world);
    assert_undone(touch(&world, "a"), 2);
    assert_int_equal(store_applied(world.store)->seq, 3);
    world_close(&world);
}

static void
only_the_reverted_requests_are_refused(void **state)
{
    struct world world = world_at(FEATURE_UNDONE_REQUESTS);
    (void)state;
    assert_applied(touch(&world, "a"));
    assert_applied(touch(&world, "b"));
    assert_applied(undo(&world, "o", 3, "undo b"));
    assert_replay_of(touch(&world, "a"), 2, 2);
    assert_applied(undo(&world, "o", 2, "undo a"));
    assert_applied(touch(&world, "c"));
    touch_often(&world);
    assert_undone(touch(&world, "a"), 2);
    assert_undone(touch(&world, "b"), 3);
    assert_replay_of(world_create(&world, "o", "shop", "key=o", "create"), 1, 1);
    assert_replay_of(undo(&world, "o", 3, "undo b"), 4, 4);
    assert_replay_of(touch(&world, "c"), 6, 6);
    const struct outcome *other = world_send(&world, "o", "touch", "memo=other", "a");
    assert_int_equal(other->error, QO_REQUEST_ID_REUSED);
    assert_null(other->what);
    world_close(&world);
}

static void
the_undo_of_an_undo_restores_the_receipt(void **state)
{
    struct world world = world_at(FEATURE_UNDONE_REQUESTS);
    (void)state;
    assert_applied(undo(&world, "o", 1, "undo-1-1"));
    assert_undone(world_create(&world, "o", "shop", "key=o", "create"), 1);
    assert_applied(undo(&world, "o", 2, NULL));
    touch_often(&world);
    assert_replay_of(world_create(&world, "o", "shop", "key=o", "create"), 1, 1);
    assert_undone(undo(&world, "o", 1, "undo-1-1"), 2);
    world_close(&world);
}

static void
a_distant_undo_is_found_by_its_request_id(void **state)
{
    struct world world = world_at(FEATURE_UNDONE_REQUESTS);
    (void)state;
    assert_applied(touch(&world, "a"));
    touch_often(&world);
    assert_applied(touch(&world, "undo-1-1")); /* Has the request id, but is no undo. */
    assert_applied(undo(&world, "o", 2, "undo-1-2"));
    touch_often(&world);
    assert_undone(touch(&world, "a"), 2);
    assert_replay_of(world_create(&world, "o", "shop", "key=o", "create"), 1, 1);
    world_close(&world);
}

static void
a_batch_is_undone_with_any_of_its_events(void **state)
{
    struct world world = world_at(FEATURE_UNDONE_REQUESTS);
    struct operation batch[] = {transition_of("o", "touch", BYTES_NONE),
                                transition_of("p", "touch", BYTES_NONE),
                                transition_of("p", "touch", BYTES_NONE)};
    (void)state;
    assert_applied(world_create(&world, "p", "shop", "key=p", NULL));
    assert_applied(submit_group(&world, batch, 3, "batch").outcomes);
    assert_replay_of(submit_group(&world, batch, 3, "batch").outcomes, 3, 2);
    assert_applied(undo(&world, "p", 5, NULL));
    assert_undone(submit_group(&world, batch, 3, "batch").outcomes, 3);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_undo_of_an_older_level_counts_after_the_upgrade),
        cmocka_unit_test(only_the_reverted_requests_are_refused),
        cmocka_unit_test(the_undo_of_an_undo_restores_the_receipt),
        cmocka_unit_test(a_distant_undo_is_found_by_its_request_id),
        cmocka_unit_test(a_batch_is_undone_with_any_of_its_events),
    };
    return cmocka_run_group_tests_name("apply/undone", tests, NULL, NULL);
}
