/*
 * Goal: a request id is remembered as long as its event is kept, and can be used again afterwards.
 * Method: scenarios on a real store.
 */
#include "support/test.h"

#include "keep_support.h"

/* An order with more than 32 versions has separate rows for its older request ids. A later order
 * with the same id must not find these rows. */
static void
forgets_the_request_ids_of_long_orders(void **state)
{
    enum { VERSIONS = 100 };
    struct world world;
    char request_id[16];
    (void)state;
    open_world(&world);
    for (int life = 0; life < 2; life++) {
        assert_applied(world_create(&world, "o", "job", "who=1", "r"));
        assert_applied(world_send(&world, "o", "start", "", "s"));
        for (unsigned i = 0; i < VERSIONS; i++) {
            (void)snprintf(request_id, sizeof request_id, "n%u", i);
            assert_applied(world_send(&world, "o", "note", "size=1", request_id));
        }
        assert_true(world_send(&world, "o", "note", "size=1", "n3")->receipt.replayed);
        assert_applied(world_send(&world, "o", "finish", "", "f"));
        world.time += 11 * SECOND;
        assert_true(remove_old(&world, "job"));
        assert_false(exists(&world, "o"));
    }
    world_close(&world);
}

/* When an event is removed, the fingerprint (hash) of its request id remains. If a new request uses
 * the same id, a repeat of that request must be recognised despite the old fingerprint.
 * apply/request_ids/request_ids.c explains how fingerprints move from pages to rows. */
static void
remembers_a_request_id_that_is_used_again(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    for (int life = 0; life < 2; life++) {
        assert_applied(world_create(&world, "o", "job", "who=1", NULL));
        assert_applied(world_send(&world, "o", "start", "", "early"));
        assert_applied(world_send(&world, "o", "note", "", "late"));
        add_page_of_notes(&world);
        remove_all_events(&world);
        /* The old fingerprint of "early" is in a page when the id is used again. It moves to a row
         * before the new request is repeated. */
        assert_applied(world_send(&world, "o", "note", "", "early"));
        for (unsigned i = 0; i < QO_FINGERPRINT_PAGES; i++) {
            add_page_of_notes(&world);
        }
        assert_true(world_send(&world, "o", "note", "", "early")->receipt.replayed);
        /* The old fingerprint of "late" is already in a row. Requests whose events were removed do
         * not count towards QO_FINGERPRINT_SHARED_MAX. */
        for (unsigned i = 0; i <= QO_FINGERPRINT_SHARED_MAX; i++) {
            assert_applied(world_send(&world, "o", "note", "", "late"));
            assert_true(world_send(&world, "o", "note", "", "late")->receipt.replayed);
            remove_all_events(&world);
        }
        assert_applied(world_send(&world, "o", "finish", "", NULL));
        remove_all_events(&world);
        assert_false(exists(&world, "o"));
    }
    world_close(&world);
}

/* A batch creates two orders, and the event of only one of them is removed. Another batch with the
 * same request id is refused, whether or not the files still contain the removed event. */
static void
refuses_a_reused_request_id_of_a_partly_removed_batch(void **state)
{
    struct world world;
    struct operation first[] = {create_of("a", "job", BYTES_NONE),
                                create_of("b", "loop", BYTES_NONE)};
    struct operation second[] = {transition_of("b", "go", BYTES_NONE),
                                 transition_of("b", "back", BYTES_NONE)};
    (void)state;
    open_world(&world);
    assert_true(world_define(&world, loop_source)->changed);
    assert_false(submit_group(&world, first, 2, "r").failed);
    remove_all_events(&world);
    assert_int_equal(submit_group(&world, second, 2, "r").outcomes->error, QO_REQUEST_ID_REUSED);
    drop_removed_events(&world);
    assert_int_equal(submit_group(&world, second, 2, "r").outcomes->error, QO_REQUEST_ID_REUSED);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forgets_the_request_ids_of_long_orders),
        cmocka_unit_test(remembers_a_request_id_that_is_used_again),
        cmocka_unit_test(refuses_a_reused_request_id_of_a_partly_removed_batch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
