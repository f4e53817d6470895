/*
 * Goal: a report whose list of orders is full says so, and still counts all events.
 * Method: creates orders in a real store, after the view that stands for the restored state.
 */
#include "support/test.h"

#include "lost/losses.h"
#include "lost/report.h"
#include "unit/apply/support.h"

static void
reports_a_full_list(void **state)
{
    (void)state;
    for (uint32_t items_max = 1; items_max <= 2; items_max++) {
        struct world world;
        struct losses losses;
        json_t *report = report_new();
        world_open(&world, 0);
        assert_true(world_define(&world, "machine: note\nversion: 1\ninitial: DONE\n"
                                         "states: {DONE: {final: true}}\nevents: {}\n")
                        ->changed);
        (void)world_create(&world, "restored", "note", "", NULL);
        losses_begin(&losses, world.store, items_max);
        (void)world_create(&world, "first", "note", "", NULL);
        (void)world_create(&world, "second", "note", "", NULL);
        losses_note_store(&losses, world.store);
        losses_finish(&losses, report);
        assert_int_equal(json_integer_value(json_object_get(report, "events")), 2);
        assert_int_equal(json_array_size(json_object_get(report, "orders")), items_max);
        assert_int_equal(json_array_size(json_object_get(report, "unread")), items_max < 2);
        json_decref(report);
        world_close(&world);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(reports_a_full_list)};
    return cmocka_run_group_tests_name("server/losses", tests, NULL, NULL);
}
