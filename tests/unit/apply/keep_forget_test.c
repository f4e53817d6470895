/*
 * Goal: the removal of an order does not cancel the erasure of its personal data, and that erasure
 *     does not affect a later order with the same id.
 * Method: scenarios on a real store.
 */
#include "support/test.h"

#include "keep_support.h"

/* To forget an order is to erase its personal data (apply/retention/forget.c). An order "o" was
 * removed while it was waiting to be forgotten, so the leader may still propose COMMAND_FORGET for
 * it. This function creates and ends a new order "o", and executes that command before and after
 * the order ends. The new order must not be forgotten. */
static void
check_new_order_is_not_forgotten(struct world *world)
{
    assert_false(exists(world, "o"));
    assert_applied(world_create(world, "o", "job", "who=1", NULL));
    (void)forget(world, "o", NULL);
    assert_applied(world_send(world, "o", "lose", "", NULL));
    assert_int_equal(forget(world, "o", NULL).forget, FORGET_DONE);
    assert_int_equal(world_numbers(world, "o").version, 2);
    remove_all_events(world);
}

static void
does_not_forget_a_new_order_with_the_id_of_a_removed_one(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_int_equal(forget(&world, "o", "GDPR").forget, FORGET_WAITS);
    assert_applied(world_send(&world, "o", "lose", "", NULL));
    remove_all_events(&world);
    check_new_order_is_not_forgotten(&world);

    /* The order has too many events to be forgotten in one entry. The entry that begins to forget
     * it also removes it. */
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "start", "", NULL));
    add_page_of_notes(&world);
    assert_applied(world_send(&world, "o", "finish", "", NULL));
    const struct forget order = {.id = bytes_text("o"), .reason = bytes_text("GDPR")};
    const struct keep keep = {
        .action = KEEP_REMOVE, .machine = bytes_text("job"), .has_seq = true, .seq = UINT32_MAX};
    const struct command commands[] = {{.kind = COMMAND_FORGET, .forget = &order},
                                       {.kind = COMMAND_KEEP, .keep = &keep}};
    assert_int_equal(world_submit(&world, commands, 2).commands->outcomes->forget,
                     FORGET_CONTINUES);
    check_new_order_is_not_forgotten(&world);
    world_close(&world);
}

/* Ends the order "o". After its retention period, amends it with a reason that must be erased. */
static void
end_and_amend(struct world *world)
{
    struct operation amend = {
        .kind = OPERATION_AMEND, .id = bytes_text("o"), .reason = bytes_text("Ada has called")};
    assert_applied(world_send(world, "o", "lose", "", NULL));
    world->time += 11 * SECOND;
    assert_applied(submit_group(world, &amend, 1, NULL).outcomes);
}

static void
forgets_a_waiting_order_before_it_is_removed(void **state)
{
    struct world world;
    struct event_record event;
    struct buf buf = {0};
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_int_equal(forget(&world, "o", "GDPR").forget, FORGET_WAITS);
    end_and_amend(&world);
    assert_true(remove_old(&world, "job"));
    assert_int_equal(forget(&world, "o", NULL).error, QO_OK);
    assert_true(remove_old(&world, "job"));
    assert_false(exists(&world, "o"));
    world_event(&world, 3, &buf, &event);
    assert_int_equal(event.event, RECORD_AMEND);
    assert_null(event.reason.data);

    /* The entry that begins to forget an order with many events also tries to remove it. */
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "start", "", NULL));
    add_page_of_notes(&world);
    end_and_amend(&world);
    const struct forget order = {.id = bytes_text("o"), .reason = bytes_text("GDPR")};
    const struct keep keep = {.action = KEEP_REMOVE,
                              .machine = bytes_text("job"),
                              .has_seq = true,
                              .seq = world_numbers(&world, "o").seq};
    const struct command commands[] = {{.kind = COMMAND_FORGET, .forget = &order},
                                       {.kind = COMMAND_KEEP, .keep = &keep}};
    assert_int_equal(world_submit(&world, commands, 2).commands->outcomes->forget,
                     FORGET_CONTINUES);
    assert_true(exists(&world, "o"));
    while (forget(&world, "o", NULL).forget == FORGET_CONTINUES) {
    }
    world_event(&world, keep.seq, &buf, &event);
    assert_null(event.reason.data);
    buf_free(&buf);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(does_not_forget_a_new_order_with_the_id_of_a_removed_one),
        cmocka_unit_test(forgets_a_waiting_order_before_it_is_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
