/*
 * Goal: order.forget and retention together leave no personal data in amendments or in the errors
 * of consumers, and no row of a removed order. The results at level 5 stay as they were released.
 * Method: scenarios on a real store.
 */
#include "support/test.h"

#include "apply/refusals.h"
#include "keep_support.h"
#include "store/forget.h"
#include "unit/consumers/worker.h"

static void
raise_level(struct world *world, uint8_t level)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = level};
    (void)world_outcome(world, &raise);
}

static void
open_visits(struct world *world, uint8_t level)
{
    const struct consumer_definition definition = definition_of_consumer();
    open_world(world);
    raise_level(world, level);
    assert_true(world_define(world, "machine: visit\nversion: 1\nkeep: 10s\ninitial: OPEN\n"
                                    "attributes: {phone: {type: string, personal: true}}\n"
                                    "states: {OPEN: {}, DONE: {final: true}}\n"
                                    "events: {end: {from: OPEN, to: DONE}}\n")
                    ->changed);
    assert_false(world_put_consumer(world, "mail", &definition, "visit").failed);
}

static void
visit(struct world *world, const char *id)
{
    assert_applied(world_create(world, id, "visit", "phone=x", NULL));
    assert_applied(world_send(world, id, "end", "", NULL));
}

/* Returns the seq of the amendment. */
static uint64_t
amend(struct world *world, const char *id)
{
    struct operation operation = {
        .kind = OPERATION_AMEND, .id = bytes_text(id), .reason = bytes_text("Ada has called")};
    assert_applied(submit_group(world, &operation, 1, NULL).outcomes);
    return world_numbers(world, id).seq;
}

static bool
has_reason(struct world *world, uint64_t seq)
{
    struct event_record event;
    struct buf buf = {0};
    world_event(world, seq, &buf, &event);
    buf_free(&buf);
    return event.reason.data != NULL;
}

static void
amended_orders_are_forgotten_before_their_removal(void **state)
{
    struct world world;
    (void)state;
    open_visits(&world, LEVEL_6);
    visit(&world, "early");
    visit(&world, "a");
    visit(&world, "plain");
    visit(&world, "b");
    world.time += 11 * SECOND;
    uint64_t of_a = amend(&world, "a"), of_b = amend(&world, "b");
    assert_true(remove_old(&world, "visit"));
    assert_false(exists(&world, "early"));
    /* One removal is enough to make both wait. Commands without a reason are the leader's. */
    assert_int_equal(forget(&world, "a", NULL).error, QO_OK);
    assert_int_equal(forget(&world, "b", NULL).error, QO_OK);
    assert_false(has_reason(&world, of_a) || has_reason(&world, of_b));
    assert_true(remove_old(&world, "visit"));
    assert_false(exists(&world, "a") || exists(&world, "plain") || exists(&world, "b"));
    world_close(&world);
}

static void
orders_without_personal_attributes_keep_their_amendments(void **state)
{
    struct world world;
    (void)state;
    open_visits(&world, LEVEL_6);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "lose", "", NULL));
    world.time += 11 * SECOND;
    uint64_t seq = amend(&world, "o");
    assert_true(remove_old(&world, "job"));
    assert_false(exists(&world, "o"));
    assert_true(has_reason(&world, seq));
    world_close(&world);
}

static void
an_amendment_that_level_5_has_left_is_repaired(void **state)
{
    struct world world;
    struct store_repair repair;
    (void)state;
    open_visits(&world, LEVEL_5);
    visit(&world, "o");
    world.time += 11 * SECOND;
    uint64_t seq = amend(&world, "o");
    assert_true(remove_old(&world, "visit"));
    assert_false(exists(&world, "o"));
    assert_true(has_reason(&world, seq));
    raise_level(&world, LEVEL_6);
    world_reopen(&world);
    assert_true(store_get_repair(world.store, NULL, &repair));
    const struct keep keep = {
        .action = KEEP_REPAIR, .has_seq = true, .seq = repair.end_seq, .from = seq};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    (void)world_outcome(&world, &command);
    assert_false(has_reason(&world, seq));
    assert_false(store_get_repair(world.store, NULL, &repair));
    world_close(&world);
}

static void
the_row_of_a_forgotten_order_ends_with_its_last_event(void **state)
{
    struct world world;
    struct store_forgotten row;
    (void)state;
    open_visits(&world, LEVEL_6);
    visit(&world, "o");
    world.time += 11 * SECOND;
    assert_int_equal(forget(&world, "o", "request").forget, FORGET_DONE);
    assert_true(remove_old(&world, "visit"));
    assert_int_equal(forget(&world, "o", NULL).error, QO_NOT_FOUND);
    assert_true(store_get_forgotten(world.store, bytes_text("o"), &row));
    world.time += 11 * SECOND;
    assert_true(remove_old(&world, "visit"));
    assert_int_equal(forget(&world, "o", NULL).error, QO_NOT_FOUND);
    assert_false(store_get_forgotten(world.store, bytes_text("o"), &row));
    world_close(&world);
}

/* -- Errors of consumers ------------------------------------------------------------------- */

/* Ends a new order, and leases its events. */
static struct taken
take_visit(struct world *world, const char *id)
{
    visit(world, id);
    struct taken taken = world_take(world, "mail", 10);
    assert_int_equal(taken.count, 2);
    return taken;
}

static void
fail_first(struct world *world, const struct taken *taken)
{
    assert_false(world_done(world, "mail", taken->lease, taken->events[0].seq).failed);
}

static bool
has_error(struct world *world, const struct taken *taken)
{
    struct consumer_key key = consumer_key_number(
        CONSUMER_FAILED, world_consumer(world, "mail").number, taken->events[0].seq);
    struct consumer_failed failed;
    struct buf row = {0};
    assert_true(store_get_consumer_row(world->store, &key, &row));
    assert_true(consumer_failed_decode(buf_bytes(&row), &failed));
    buf_free(&row);
    return failed.error.data != NULL;
}

static void
errors_are_erased_with_their_order_or_at_the_upgrade(void **state)
{
    (void)state;
    for (unsigned level = LEVEL_5; level <= LEVEL_6; level++) {
        struct world world;
        open_visits(&world, (uint8_t)level);
        struct taken other = take_visit(&world, "other");
        fail_first(&world, &other);
        struct taken own = take_visit(&world, "o");
        fail_first(&world, &own);
        assert_int_equal(forget(&world, "o", "request").forget, FORGET_DONE);
        assert_int_equal(has_error(&world, &own), level == LEVEL_5);
        raise_level(&world, LEVEL_6);
        assert_false(has_error(&world, &own));
        assert_true(has_error(&world, &other));
        assert_int_equal(world_consumer(&world, "mail").waiting, 2);
        world_close(&world);
    }
}

static void
an_error_that_arrives_after_the_erasure_is_not_stored(void **state)
{
    struct world world;
    struct buf failures = {0}, encoded = {0};
    (void)state;
    open_visits(&world, LEVEL_6);
    struct taken later = take_visit(&world, "b");
    assert_int_equal(forget(&world, "b", "request").forget, FORGET_DONE);
    fail_first(&world, &later);
    assert_false(has_error(&world, &later));

    struct taken same_entry = take_visit(&world, "a");
    const struct consumer_failure failure = {.seq = same_entry.events[0].seq,
                                             .error = bytes_text("550 unknown recipient")};
    consumer_failure_put(&failures, &failure);
    const struct consumer_command done = {.action = CONSUMER_DONE,
                                          .name = bytes_text("mail"),
                                          .lease = bytes_text(same_entry.lease),
                                          .failed = buf_bytes(&failures)};
    consumer_command_encode(&done, &encoded);
    const struct forget order = {.id = bytes_text("a"), .reason = bytes_text("request")};
    const struct command commands[] = {{.kind = COMMAND_FORGET, .forget = &order},
                                       {.kind = COMMAND_CONSUMER, .consumer = buf_bytes(&encoded)}};
    assert_false(world_submit(&world, commands, 2).commands[1].failed);
    assert_false(has_error(&world, &same_entry));
    buf_free(&failures);
    buf_free(&encoded);
    world_close(&world);
}

/* -- Positions ----------------------------------------------------------------------------- */

static void
an_idle_consumer_survives_a_removal_after_a_quiet_time(void **state)
{
    struct world world;
    (void)state;
    open_visits(&world, LEVEL_6);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    assert_applied(world_send(&world, "o", "start", "", NULL));
    while (store_applied(world.store)->seq <= QO_CONSUMER_REMOVED_MAX) {
        add_page_of_notes(&world);
    }
    for (int needed = 0; needed <= 1; needed++) {
        struct taken taken = take_visit(&world, needed == 0 ? "a" : "b");
        if (needed == 0) {
            assert_false(world_done(&world, "mail", taken.lease, 0).failed);
        }
        const struct keep keep = {.action = KEEP_REMOVE,
                                  .machine = bytes_text("visit"),
                                  .has_seq = true,
                                  .seq = taken.events[1].seq + 1,
                                  .definition = 1,
                                  .from = taken.events[0].seq};
        const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
        (void)world_outcome(&world, &command);
        assert_int_equal(store_first_kept(world.store, 1), keep.seq);
        assert_int_equal(world_act(&world, CONSUMER_START, "mail").failed, needed);
    }
    world_close(&world);
}

static void
finds_the_last_event_of_a_machine(void **state)
{
    struct world world;
    (void)state;
    open_visits(&world, LEVEL_6);
    assert_applied(world_create(&world, "o", "job", "who=1", NULL));
    visit(&world, "v"); /* Events 2 and 3. */
    assert_applied(world_send(&world, "o", "start", "", NULL));
    add_page_of_notes(&world);
    world.time += 11 * SECOND;
    uint64_t next = store_applied(world.store)->seq + 1, end = next, looks = 100;
    struct store_view *view = store_view_begin(world.store);
    assert_false(keep_find_last(view, 1, false, 1, &end, &looks));
    assert_int_equal(end, next - 100);
    looks = UINT64_MAX;
    assert_true(keep_find_last(view, 1, false, 1, &end, &looks));
    assert_int_equal(end, 4);
    store_view_end(view);

    /* This removal goes too far, as at level 5. The gap shows where the last event was. */
    assert_true(remove_old(&world, "visit"));
    drop_removed_events(&world);
    end = next;
    view = store_view_begin(world.store);
    assert_true(keep_find_last(view, 1, true, 1, &end, &looks));
    assert_int_equal(end, 4);
    store_view_end(view);
    struct keep keep = {.action = KEEP_LOWER,
                        .machine = bytes_text("visit"),
                        .has_seq = true,
                        .seq = next - 1,
                        .from = end};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    (void)world_outcome(&world, &command); /* An outdated command. */
    assert_int_equal(store_first_kept(world.store, 1), next);
    keep.seq = next;
    (void)world_outcome(&world, &command);
    drop_removed_events(&world);
    assert_int_equal(store_first_kept(world.store, 1), 4);
    world_close(&world);
}

static bool
is_last_refusal_removed(struct world *world)
{
    struct buf buf = {0};
    struct refusal refusal;
    uint64_t number;
    struct store_view *view = store_view_begin(world->store);
    assert_true(store_view_get_refusal(view, UINT64_MAX, &number, &buf));
    assert_true(
        refusal_decode(buf_bytes(&buf), store_registry(world->store), &world->arena, &refusal));
    bool is_removed = refusal_is_of_removed(view, &refusal);
    store_view_end(view);
    buf_free(&buf);
    return is_removed;
}

/* A refused creation has no order, but a creation that has lost an effect has one. */
static void
a_lost_effect_of_a_creation_is_removed_with_its_order(void **state)
{
    static const char *const source =
        "machine: brief\nversion: 1\nkeep: 1s\ninitial: A\nattributes: {next: {type: string}}\n"
        "states: {A: {}, B: {final: true}}\n"
        "events:\n  create: {then: [{create: absent, id: next, optional: true}]}\n"
        "  end: {from: A, to: B}\n";
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_7};
    struct world world;
    (void)state;
    world_open(&world, 0);
    assert_true(world_outcome(&world, &raise)->changed);
    assert_true(world_define(&world, source)->changed);
    assert_applied(world_create(&world, "b", "brief", "", NULL));
    assert_applied(world_send(&world, "b", "end", "", NULL));
    assert_false(is_last_refusal_removed(&world));
    world.time += 11 * SECOND;
    assert_true(remove_old(&world, "brief"));
    assert_true(is_last_refusal_removed(&world));
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(amended_orders_are_forgotten_before_their_removal),
        cmocka_unit_test(orders_without_personal_attributes_keep_their_amendments),
        cmocka_unit_test(an_amendment_that_level_5_has_left_is_repaired),
        cmocka_unit_test(the_row_of_a_forgotten_order_ends_with_its_last_event),
        cmocka_unit_test(errors_are_erased_with_their_order_or_at_the_upgrade),
        cmocka_unit_test(an_error_that_arrives_after_the_erasure_is_not_stored),
        cmocka_unit_test(an_idle_consumer_survives_a_removal_after_a_quiet_time),
        cmocka_unit_test(finds_the_last_event_of_a_machine),
        cmocka_unit_test(a_lost_effect_of_a_creation_is_removed_with_its_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
