/*
 * Goal: a cleaning ends only when no file has the erased data, also in cases that store/markers
 *     rarely meets.
 * Method: scenarios on a real store, followed by a search of its files.
 */
#include "support/test.h"

#include "cleaning.h"

static struct markers markers;

static struct marker *
create_ended(struct world *world, uint64_t *seed, const char *id)
{
    struct marker *marker = set_phone(world, &markers, seed, id, NULL);
    assert_applied(world_send(world, id, "end", "", NULL));
    return marker;
}

static void
waits_for_a_copy_that_has_the_old_files(void **state)
{
    struct world world;
    struct applied_point applied;
    char copy[QO_PATH_MAX + 1];
    uint64_t seed = seed_init();
    (void)state;
    open_visits(&world, LEVEL_NEWEST);
    struct marker *phone = create_ended(&world, &seed, "o");
    store_checkpoint_for(world.store, STORE_FOR_MEMBER, &applied, copy);
    assert_int_equal(forget(&world, "o", "request").forget, FORGET_DONE);
    assert_true(rewrite_files(&world));
    assert_false(store_cleaned(world.store));

    /* A new copy replaces the old one, and may stay. */
    store_checkpoint_for(world.store, STORE_FOR_MEMBER, &applied, copy);
    while (!store_cleaned(world.store)) {
    }
    assert_false(is_in_files(&world, &markers, phone));
    world_close(&world);
}

static void
waits_for_a_reader_that_keeps_a_replaced_file(void **state)
{
    struct world world;
    uint64_t seed = seed_init();
    (void)state;
    open_visits(&world, LEVEL_NEWEST);
    struct marker *phone = create_ended(&world, &seed, "o");
    store_flush(world.store);
    assert_int_equal(forget(&world, "o", "request").forget, FORGET_DONE);
    struct rocks_walk *reader =
        rocks_walk(world.store->rocks, &(struct rocks_range){.family = FAMILY_EVENTS});
    assert_true(rewrite_files(&world));
    assert_false(store_cleaned(world.store));
    assert_true(is_in_files(&world, &markers, phone));
    rocks_walk_end(reader);
    while (!store_cleaned(world.store)) {
    }
    assert_false(is_in_files(&world, &markers, phone));
    world_close(&world);
}

static void
erases_later_refusals_when_an_order_is_forgotten_again(void **state)
{
    struct world world;
    uint64_t seed = seed_init();
    (void)state;
    open_visits(&world, LEVEL_NEWEST);
    (void)create_ended(&world, &seed, "o");
    assert_int_equal(forget(&world, "o", "request").forget, FORGET_DONE);
    struct marker *actor = marker_add(&markers, &seed, 0, "actor");
    struct operation refused = transition_of("o", "change", BYTES_NONE);
    refused.actor = bytes_text(actor->text);
    assert_true(submit_group(&world, &refused, 1, NULL).failed);
    clean_store(&world);
    assert_true(is_in_files(&world, &markers, actor));

    assert_int_equal(forget(&world, "o", "request").forget, FORGET_DONE);
    world_reopen(&world);
    assert_true(store_unclean_since(world.store) != 0);
    clean_store(&world);
    assert_false(is_in_files(&world, &markers, actor));
    world_close(&world);
}

/* One entry writes all events into one run. Each removal takes one more event of it. */
static void
drops_removed_events_from_the_middle_of_a_run(void **state)
{
    enum { COUNT = 4 };
    struct world world;
    struct operation operations[COUNT];
    struct marker *actors[COUNT];
    uint64_t seed = seed_init();
    (void)state;
    open_visits(&world, LEVEL_NEWEST);
    for (uint32_t i = 0; i < COUNT; i++) {
        actors[i] = marker_add(&markers, &seed, i, "actor");
        operations[i] = create_of(&"abcd"[i], "visit", BYTES_NONE);
        operations[i].actor = bytes_text(actors[i]->text);
    }
    assert_false(submit_group(&world, operations, COUNT, NULL).failed);
    world.time += INT64_C(11000000);
    for (uint32_t i = 0; i + 1 < COUNT; i++) {
        const struct keep keep = {
            .action = KEEP_REMOVE, .machine = bytes_text("visit"), .has_seq = true, .seq = i + 2};
        (void)world_outcome(&world, &(struct command){.kind = COMMAND_KEEP, .keep = &keep});
        clean_store(&world);
        assert_false(is_in_files(&world, &markers, actors[i]));
        assert_true(is_in_files(&world, &markers, actors[i + 1]));
    }
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waits_for_a_copy_that_has_the_old_files),
        cmocka_unit_test(waits_for_a_reader_that_keeps_a_replaced_file),
        cmocka_unit_test(erases_later_refusals_when_an_order_is_forgotten_again),
        cmocka_unit_test(drops_removed_events_from_the_middle_of_a_run),
    };
    return cmocka_run_group_tests_name("store/clean", tests, NULL, NULL);
}
