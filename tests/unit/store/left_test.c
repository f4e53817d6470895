/*
 * Goal: finding the next order in a state takes no longer if many other orders have left this
 * state.
 * Method: a state has a list with a row for each order that has entered it. The row of an order
 * that has left stays until a background job deletes it. One list request may read at most
 * QO_LIST_LOOK_MAX records of orders, and the test creates more stale rows than that. So a request
 * that read the record for each stale row would end without a result.
 */
#include "support/test.h"

#include "common/assert.h"
#include "common/log.h"
#include "store_state.h"
#include "world.h"

enum { ORDERS = 2 * QO_LIST_LOOK_MAX, PER_ENTRY = 1000, STAYS = ORDERS / 2 };
enum { WAITED_EVENTS = 50 * 1000 * 1000 }; /* Events of other orders before the orders leave. */

struct scene {
    struct store *store;
    struct applied_point applied;
    uint16_t open, done; /* Numbers of the states. */
};

static struct bytes
order_id(uint32_t order, char out[16])
{
    snprintf(out, 16, "o%u", order);
    return bytes_text(out);
}

static void
scene_open(struct scene *scene, const char *directory)
{
    scene->store = world_store(directory, 0);
    scene->applied = *store_applied(scene->store);
    const struct definition *definition = world_put_definition(scene->store);
    scene->open = definition->state_numbers[0];
    scene->done = definition->state_numbers[1];
}

static void
commit(struct scene *scene)
{
    scene->applied.index++;
    store_commit(scene->store, &scene->applied);
}

/* Order n enters the first state with event n + 1. */
static void
create_orders(struct scene *scene)
{
    char text[16];
    for (uint32_t order = 0; order < ORDERS; order++) {
        struct bytes id = order_id(order, text);
        uint64_t seq = ++scene->applied.seq;
        QO_ASSERT(seq == order + 1);
        world_put_record(scene->store, id, seq, 0, 0);
        store_put_list(scene->store, 0, scene->open, seq, id);
        if (order % PER_ENTRY == PER_ENTRY - 1) {
            commit(scene);
        }
    }
}

/* All orders except one move to the second state. */
static void
move_orders(struct scene *scene)
{
    char text[16];
    for (uint32_t order = 0; order < ORDERS; order++) {
        struct bytes id = order_id(order, text);
        if (order != STAYS) {
            uint64_t seq = ++scene->applied.seq;
            world_put_record(scene->store, id, seq, 1, 0);
            store_put_list(scene->store, 0, scene->done, seq, id);
            store_leave_list(scene->store, 0, scene->open, order + 1);
        }
        if (order % PER_ENTRY == PER_ENTRY - 1) {
            commit(scene);
        }
    }
}

/* Checks that `expected` is the first order in the list of the first state. Returns whether it is
 * the only one. */
static bool
assert_first(struct scene *scene, struct store_view *view, bool descending, uint32_t expected)
{
    char text[16];
    struct bytes id, record;
    const struct store_listing listing = {.machine = 0,
                                          .states = &scene->open,
                                          .states_count = 1,
                                          .descending = descending,
                                          .behind_seq = descending ? UINT64_MAX : 0};
    struct store_list *list = store_list_open(view, &listing);
    assert_true(store_list_next(list, &id, &record));
    assert_true(bytes_equal(id, order_id(expected, text)));
    bool more = store_list_next(list, &id, &record), end;
    (void)store_list_position(list, &end);
    store_list_end(list);
    return !more && end;
}

static void
lists_do_not_read_records_of_orders_that_have_left(void **state)
{
    char directory[256], text[16];
    struct scene scene;
    struct arena arena = {0};
    struct store_listed row;
    (void)state;
    world_directory(directory);
    scene_open(&scene, directory);
    create_orders(&scene);
    struct store_view *before = store_view_begin(scene.store);
    scene.applied.seq += WAITED_EVENTS;
    move_orders(&scene);

    struct store_view *view = store_view_begin(scene.store);
    assert_true(assert_first(&scene, view, false, STAYS));
    assert_true(assert_first(&scene, view, true, STAYS));
    store_view_end(view);
    /* Workers that take orders read the same rows. */
    assert_int_equal(store_get_listed(scene.store, 0, scene.open, 0, &arena, &row, 1), 1);
    assert_true(bytes_equal(row.id, order_id(STAYS, text)));
    /* In an older view, all orders are still there. */
    assert_false(assert_first(&scene, before, false, 0));
    assert_false(assert_first(&scene, before, true, ORDERS - 1));
    store_view_end(before);

    arena_free(&arena);
    store_close(scene.store);
    world_copy(directory, NULL);
}

static void
an_event_that_uses_a_slot_again_hides_no_row(void **state)
{
    struct left left;
    (void)state;
    left_open(&left, 0);
    assert_false(left_known_stale(&left, 5, 100));
    left_put(&left, 5, 9);
    assert_false(left_known_stale(&left, 5, 8));
    assert_true(left_known_stale(&left, 5, 9));
    assert_false(left_known_stale(&left, 5 + LEFT_SEQS, 9 + LEFT_SEQS));
    left_put(&left, 4 + LEFT_SEQS, 7 + LEFT_SEQS);
    assert_true(left_known_stale(&left, 4 + LEFT_SEQS, 7 + LEFT_SEQS));
    assert_false(left_known_stale(&left, 5 + LEFT_SEQS, 7 + LEFT_SEQS));
    assert_false(left_known_stale(&left, 4, 9 + LEFT_SEQS));
    /* If an order stays in its state for LEFT_SEQS events or more, the table does not record that
     * it has left. */
    left_put(&left, 6, 8 + LEFT_SEQS);
    assert_false(left_known_stale(&left, 6, 8 + LEFT_SEQS));
    assert_false(left_known_stale(&left, 6 + LEFT_SEQS, 8 + LEFT_SEQS));
    left_close(&left);
}

static void
rows_that_share_a_slot_are_told_apart(void **state)
{
    struct left left;
    (void)state;
    left_open(&left, 0);
    left_put(&left, 16, 40);
    left_put(&left, 31, 50);
    for (uint64_t seq = 1; seq <= 50; seq++) {
        assert_int_equal(left_known_stale(&left, seq, 50), seq == 16 || seq == 31);
        assert_int_equal(left_known_valid(&left, seq, 50), seq != 16 && seq != 31);
    }
    /* For a view between the two commits, the table does not know which of the rows was stale. */
    assert_false(left_known_stale(&left, 31, 45));
    assert_false(left_known_valid(&left, 16, 45));
    left_close(&left);
}

static void
a_row_that_the_table_does_not_cover_is_unknown(void **state)
{
    const uint64_t huge = UINT64_C(1) << (64 - LEFT_GROUP);
    struct left left;
    (void)state;
    left_open(&left, 20);
    assert_false(left_known_valid(&left, 20, 30));
    assert_true(left_known_valid(&left, 21, 30));
    assert_false(left_known_valid(&left, 21, 21 + LEFT_SEQS));
    /* A later group takes the slot while an old view is still open. */
    left_put(&left, 21, 30);
    left_put(&left, 22 + LEFT_SEQS, 30 + LEFT_SEQS);
    assert_false(left_known_valid(&left, 21, 30));
    left_put(&left, huge + 1, huge + 2);
    assert_false(left_known_stale(&left, 1, 30));
    assert_false(left_known_stale(&left, huge + 1, huge + 2));
    assert_false(left_known_valid(&left, huge + 1, huge + 2));
    left_close(&left);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_do_not_read_records_of_orders_that_have_left),
        cmocka_unit_test(an_event_that_uses_a_slot_again_hides_no_row),
        cmocka_unit_test(rows_that_share_a_slot_are_told_apart),
        cmocka_unit_test(a_row_that_the_table_does_not_cover_is_unknown),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/left", tests, NULL, NULL);
}
