/*
 * Goal: an idle consumer is searched again after each entry that can give it work, and not after
 * unrelated ones.
 * Method: scenarios on a real store. They have no periodic search, which would hide a missed entry.
 */
#include "support/test.h"

#include "worker.h"

static const char *const job = "machine: job\n"
                               "version: 1\n"
                               "initial: OPEN\n"
                               "states: {OPEN: {}, DONE: {final: true}}\n"
                               "events: {finish: {from: OPEN, to: DONE}}\n";

static void
put_consumer(struct world *world, const char *name, const char *machine)
{
    const struct consumer_definition definition = definition_of_consumer();
    assert_false(world_put_consumer(world, name, &definition, machine).failed);
}

static struct world
world_with_mail(void)
{
    struct world world = world_with_machines();
    assert_true(world_define(&world, job)->changed);
    put_consumer(&world, "mail", "job");
    return world;
}

static bool
is_woken(struct world *world, const struct choice_basis *basis)
{
    return consumers_must_choose_again(world->store, bytes_text("mail"), basis,
                                       store_applied(world->store)->seq, world->time);
}

/* Returns a choice without its commands. */
static struct choice
search(struct world *world, struct choice_request request)
{
    struct taken taken = {0};
    struct arena arena = {0};
    struct choice choice;
    request.name = bytes_text("mail");
    request.limit = 1;
    request.now = world->time;
    struct store_view *view = store_view_begin(world->store);
    consumers_choose(view, &request, &arena, note_taken_event, &taken, &choice);
    store_view_end(view);
    arena_free(&arena);
    return (struct choice){.kind = choice.kind, .basis = choice.basis, .leases = choice.leases};
}

static struct choice_basis
find_nothing(struct world *world, uint64_t busy)
{
    assert_int_equal(world_take(world, "mail", 1).kind, CHOICE_NONE); /* Logs the passes. */
    const struct choice choice = search(world, (struct choice_request){.busy = {busy}});
    assert_int_equal(choice.kind, CHOICE_NONE);
    return choice.basis;
}

static struct choice_basis
become_idle(struct world *world)
{
    const struct choice_basis basis = find_nothing(world, 0);
    assert_false(is_woken(world, &basis));
    return basis;
}

static void
other_machines_and_consumers_do_not_wake_it(void **state)
{
    struct world world = world_with_mail();
    const struct choice_basis basis = become_idle(&world);
    (void)state;
    put_consumer(&world, "busy", "loop");
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    const struct taken taken = world_take(&world, "busy", 1);
    assert_false(world_done(&world, "busy", taken.lease, 0).failed);
    assert_false(is_woken(&world, &basis));
    assert_applied(world_create(&world, "b", "job", "", NULL));
    assert_true(search(&world, (struct choice_request){.earlier = basis}).leases);
    assert_true(is_woken(&world, &basis));
    world_close(&world);
}

static void
a_machine_that_is_defined_later_wakes_it(void **state)
{
    const char *const filters[] = {"job", NULL};
    (void)state;
    for (size_t i = 0; i < sizeof filters / sizeof filters[0]; i++) {
        struct world world = world_with_machines();
        put_consumer(&world, "mail", filters[i]);
        const struct choice_basis basis = become_idle(&world);
        assert_true(world_define(&world, job)->changed);
        assert_applied(world_create(&world, "a", "job", "", NULL));
        assert_true(is_woken(&world, &basis));
        world_close(&world);
    }
}

static void
its_own_commands_and_due_retries_wake_it(void **state)
{
    const enum consumer_action actions[] = {CONSUMER_RETRY, CONSUMER_SKIP, CONSUMER_RESET,
                                            CONSUMER_STOP, CONSUMER_REMOVE};
    (void)state;
    for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++) {
        struct world world = world_with_mail();
        assert_applied(world_create(&world, "a", "job", "", NULL));
        const struct taken taken = world_take(&world, "mail", 1);
        struct choice_basis basis = become_idle(&world);
        assert_false(world_done(&world, "mail", taken.lease, taken.events[0].seq).failed);
        assert_true(is_woken(&world, &basis));
        basis = become_idle(&world);
        assert_true(consumers_must_choose_again(world.store, bytes_text("mail"), &basis, basis.seq,
                                                world.time + 1000000));
        assert_false(world_act(&world, actions[i], "mail").failed);
        assert_true(is_woken(&world, &basis));
        world_close(&world);
    }
}

static void
new_filters_wake_it(void **state)
{
    struct world world = world_with_mail();
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    const struct choice_basis basis = become_idle(&world);
    (void)state;
    put_consumer(&world, "mail", "loop");
    assert_true(search(&world, (struct choice_request){.earlier = basis}).leases);
    assert_true(is_woken(&world, &basis));
    world_close(&world);
}

static void
a_search_without_all_shards_is_repeated(void **state)
{
    struct world world = world_with_mail();
    const struct choice_basis basis = find_nothing(&world, 1);
    (void)state;
    assert_true(is_woken(&world, &basis));
    world_close(&world);
}

static void
a_burst_of_other_events_wakes_it_before_retention_can_stop_it(void **state)
{
    struct world world = world_with_mail();
    const struct choice_basis basis = become_idle(&world);
    (void)state;
    assert_true(consumers_must_choose_again(world.store, bytes_text("mail"), &basis,
                                            basis.seq + QO_CONSUMER_REMOVED_MAX / 2, world.time));
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(other_machines_and_consumers_do_not_wake_it),
        cmocka_unit_test(a_machine_that_is_defined_later_wakes_it),
        cmocka_unit_test(its_own_commands_and_due_retries_wake_it),
        cmocka_unit_test(new_filters_wake_it),
        cmocka_unit_test(a_search_without_all_shards_is_repeated),
        cmocka_unit_test(a_burst_of_other_events_wakes_it_before_retention_can_stop_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
