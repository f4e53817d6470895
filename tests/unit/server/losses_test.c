/*
 * Goal: a report whose list of orders is full says so, and still counts all events. The events
 * after a revert are noted, whatever the reverted host's clock shows.
 * Method: creates orders in a real store, after the view that stands for the restored state.
 */
#include "support/test.h"

#include "common/level.h"
#include "lost/losses.h"
#include "lost/policy.h"
#include "lost/report.h"
#include "unit/apply/support.h"

#define NOTE "machine: note\nversion: 1\ninitial: DONE\nstates: {DONE: {final: true}}\nevents: {}\n"

static void
reports_a_full_list(void **state)
{
    (void)state;
    for (uint32_t items_max = 1; items_max <= 2; items_max++) {
        struct world world;
        struct losses losses;
        json_t *report = report_new();
        world_open(&world, 0);
        assert_true(world_define(&world, NOTE)->changed);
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

/* Creates `count` orders, whose ids begin with `prefix`, one each `step_us`. */
static void
create_notes(struct world *world, char prefix, uint32_t count, int64_t step_us)
{
    for (uint32_t i = 0; i < count; i++) {
        world->time += step_us;
        (void)world_create(world, (char[]){prefix, (char)('0' + i), '\0'}, "note", "", NULL);
    }
}

static void
open_with_notes(struct world *world, uint32_t count)
{
    world_open(world, 0);
    assert_true(world_define(world, NOTE)->changed);
    create_notes(world, 's', count, 1000);
}

/* Both histories share three events. The lost one has three more, 1000 us apart. */
static void
check_revert(uint32_t restored_seq, uint32_t new_events, int64_t step_us)
{
    struct world lost, reverted;
    struct losses losses;
    json_t *report = report_new();
    open_with_notes(&lost, restored_seq);
    losses_begin(&losses, lost.store, 100);
    create_notes(&lost, 'l', 6 - restored_seq, 1000);
    losses_note_store(&losses, lost.store);

    open_with_notes(&reverted, 3);
    create_notes(&reverted, 'n', new_events, step_us);
    (void)world_submit(&reverted,
                       &(struct command){.kind = COMMAND_LEVEL,
                                         .ends_epoch = EPOCH_ANY,
                                         .level = store_applied(reverted.store)->level},
                       1);
    assert_true(store_applied(reverted.store)->epoch > store_applied(lost.store)->epoch);
    losses_note_store(&losses, reverted.store);
    losses_note_store(&losses, reverted.store); /* A further epoch has the same events. */
    losses_finish(&losses, report);
    assert_int_equal(json_integer_value(json_object_get(report, "events")),
                     6 - restored_seq + new_events);
    json_decref(report);
    world_close(&reverted);
    world_close(&lost);
}

static void
notes_the_events_after_a_fork(void **state)
{
    (void)state;
    for (uint32_t restored_seq = 1; restored_seq <= 5; restored_seq += 2) {
        check_revert(restored_seq, 0, 0);
        check_revert(restored_seq, 2, 1); /* The clock is behind the lost events. */
        check_revert(restored_seq, 5, 1);
        check_revert(restored_seq, 2, 1000000);
    }
}

static void
suggests_no_upgrade_for_the_step_to_the_floor(void **state)
{
    (void)state;
    for (unsigned level = LEVEL_FLOOR; level <= LEVEL_NEWEST; level++) {
        json_t *before = json_pack("{s:i, s:b}", "level", (int)LEVEL_12, "access_on", 0);
        json_t *after = json_pack("{s:i, s:b}", "level", (int)level, "access_on", 0);
        json_t *report = report_new();
        policy_compare(before, after, report);
        assert_int_equal(json_array_size(json_object_get(report, "commands")), level > LEVEL_FLOOR);
        json_decref(before);
        json_decref(after);
        json_decref(report);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_a_full_list), cmocka_unit_test(notes_the_events_after_a_fork),
        cmocka_unit_test(suggests_no_upgrade_for_the_step_to_the_floor)};
    return cmocka_run_group_tests_name("server/losses", tests, NULL, NULL);
}
