/*
 * Goal: a new index is correct even if orders are removed or changed while it is being filled.
 * Method: wrappers of functions of the store execute commands during the filling.
 */
#include "support/test.h"

#include "keep_support.h"

/* store_fill_indexes() reads the orders, writes their index rows, and reads the orders again to
 * correct these rows. The wrappers below change `world` once, at the end of the first or the
 * second reading. */
static struct {
    struct world *world;
    void (*after_reading)(struct world *world), (*after_rereading)(struct world *world);
} filling;

static void
interrupt_once(void (**interruption)(struct world *world))
{
    void (*change)(struct world * world) = *interruption;
    *interruption = NULL;
    if (change != NULL) {
        change(filling.world);
    }
}

void __real_store_events_end(struct store_events *events);
void __wrap_store_events_end(struct store_events *events);
void __real_store_list_end(struct store_list *list);
void __wrap_store_list_end(struct store_list *list);
bool __real_store_view_get_order(struct store_view *view, struct bytes id, struct buf *out);
bool __wrap_store_view_get_order(struct store_view *view, struct bytes id, struct buf *out);

void
__wrap_store_events_end(struct store_events *events)
{
    __real_store_events_end(events);
    interrupt_once(&filling.after_reading);
}

void
__wrap_store_list_end(struct store_list *list)
{
    __real_store_list_end(list);
    interrupt_once(&filling.after_reading);
}

bool
__wrap_store_view_get_order(struct store_view *view, struct bytes id, struct buf *out)
{
    bool found = __real_store_view_get_order(view, id, out);
    interrupt_once(&filling.after_rereading);
    return found;
}

/* `state` points to the cluster's level, which decides how the filling finds the orders. */
static void
open_at_level(struct world *world, void **state)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = *(const uint8_t *)*state};
    open_world(world);
    (void)world_outcome(world, &raise);
    assert_int_equal(store_applied(world->store)->level, raise.level);
}

/* Adds an index of `size` and fills it. Returns the number of its rows with the value 1, including
 * stale ones. `found_out` gets the number of orders that these rows lead to. */
static uint32_t
fill_sizes(struct world *world, void (*interruption)(struct world *world), uint32_t *found_out)
{
    enum { LOOKS = 10 };
    const uint8_t size = 1;
    assert_true(world_define(world, "machine: job\n"
                                    "version: 2\n"
                                    "keep: 10s\n"
                                    "initial: OPEN\n"
                                    "attributes: {size: {type: integer, indexed: true}}\n"
                                    "states: {OPEN: {}, LOST: {final: true}}\n"
                                    "events: {lose: {from: OPEN, to: LOST}}\n")
                    ->changed);
    filling.world = world;
    filling.after_reading = interruption;
    store_fill_indexes(world->store, 100);
    assert_true(filling.after_reading == NULL && filling.after_rereading == NULL);

    struct store_view *view = store_view_begin(world->store);
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(world->store), REGISTRY_PUBLISHED, 0);
    const struct store_indexed place = {.attribute = indexes->items[1].number,
                                        .value = bytes_make(&size, 1)};
    struct store_matches *matches = store_matches_begin(view, &place, false);
    struct bytes id, record;
    uint32_t looks = LOOKS; /* Each row that is read lowers it by one. */
    for (*found_out = 0; store_matches_next(matches, &looks, &id, &record); ++*found_out) {
    }
    assert_true(store_index_complete(view, 0, place.attribute));
    store_matches_end(matches);
    store_view_end(view);
    return LOOKS - looks;
}

static void
remove_and_reuse(struct world *world)
{
    remove_all_events(world);
    assert_applied(world_create(world, "reused", "job", "size=2", NULL));
}

static void
leaves_no_index_row_of_an_order_that_is_removed_during_filling(void **state)
{
    struct world world;
    uint32_t found;
    open_at_level(&world, state);
    assert_applied(world_create(&world, "gone", "job", "size=1", NULL));
    assert_applied(world_send(&world, "gone", "lose", "", NULL));
    assert_applied(world_create(&world, "reused", "job", "size=1", NULL));
    assert_applied(world_send(&world, "reused", "lose", "", NULL));
    assert_applied(world_create(&world, "live", "job", "size=1", NULL));
    assert_int_equal(fill_sizes(&world, remove_and_reuse, &found), 1);
    assert_int_equal(found, 1);
    assert_false(exists(&world, "gone"));
    world_close(&world);
}

/* The removal makes the store write its delayed index rows (store/lists/late.h). */
static void
change_size(struct world *world)
{
    assert_applied(world_send(world, "o", "note", "size=2", NULL));
    remove_all_events(world);
}

static void
restore_size(struct world *world)
{
    assert_applied(world_send(world, "o", "note", "size=1", NULL));
    remove_all_events(world);
}

static void
change_size_and_restore_it_later(struct world *world)
{
    change_size(world);
    filling.after_rereading = restore_size;
}

static void
corrects_the_index_row_of_a_value_that_changes_during_filling(void **state)
{
    for (uint32_t returns = 0; returns <= 1; returns++) {
        struct world world;
        uint32_t found;
        open_at_level(&world, state);
        assert_applied(world_create(&world, "o", "job", "size=1", NULL));
        assert_applied(world_send(&world, "o", "start", "", NULL));
        uint32_t rows =
            fill_sizes(&world, returns ? change_size_and_restore_it_later : change_size, &found);
        assert_int_equal(rows, returns);
        assert_int_equal(found, returns);
        world_close(&world);
    }
}

static uint32_t
count_complete_indexes(struct world *world)
{
    struct store_view *view = store_view_begin(world->store);
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(world->store), REGISTRY_PUBLISHED, 0);
    uint32_t complete = 0;
    for (uint32_t i = 0; i < indexes->count; i++) {
        complete += store_index_complete(view, 0, indexes->items[i].number) ? 1 : 0;
    }
    store_view_end(view);
    return complete;
}

static void
new_indexes_share_the_budget_of_one_call(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_applied(world_create(&world, "o", "job", "size=1", NULL));
    assert_applied(world_create(&world, "p", "job", "size=1", NULL));
    assert_true(world_define(&world, "machine: job\nversion: 2\nkeep: 10s\ninitial: OPEN\n"
                                     "attributes:\n"
                                     "  a: {type: integer, indexed: true}\n"
                                     "  b: {type: integer, indexed: true}\n"
                                     "  c: {type: integer, indexed: true}\n"
                                     "states: {OPEN: {}, LOST: {final: true}}\n"
                                     "events: {lose: {from: OPEN, to: LOST}}\n")
                    ->changed);
    assert_int_equal(count_complete_indexes(&world), 1); /* `who`, of version 1. */
    store_fill_indexes(world.store, 5);                  /* Each index needs two events. */
    assert_int_equal(count_complete_indexes(&world), 3);
    assert_true(store_fill_indexes(world.store, 1));
    assert_int_equal(count_complete_indexes(&world), 4);
    assert_false(store_fill_indexes(world.store, 1));
    world_close(&world);
}

#define SALE                                                                                       \
    "machine: sale\ninitial: OPEN\nstates: {OPEN: {}, LOST: {final: true}}\n"                      \
    "events: {lose: {from: OPEN, to: LOST}}\n"

static void
filling_ends_if_the_newest_events_were_removed(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_true(world_define(&world, SALE "version: 1\n")->changed);
    assert_applied(world_create(&world, "s", "sale", "", NULL));
    assert_applied(world_create(&world, "o", "job", "size=1", NULL));
    remove_all_events(&world);
    drop_removed_events(&world);
    assert_true(
        world_define(&world, SALE "version: 2\nattributes: {a: {type: integer, indexed: true}}\n")
            ->changed);
    assert_true(store_fill_indexes(world.store, 100));
    assert_false(store_fill_indexes(world.store, 100));
    world_close(&world);
}

int
main(void)
{
    static uint8_t events = LEVEL_5, lists = FEATURE_INDEX_FROM_LISTS;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(leaves_no_index_row_of_an_order_that_is_removed_during_filling,
                                  &events),
        cmocka_unit_test_prestate(leaves_no_index_row_of_an_order_that_is_removed_during_filling,
                                  &lists),
        cmocka_unit_test_prestate(corrects_the_index_row_of_a_value_that_changes_during_filling,
                                  &events),
        cmocka_unit_test_prestate(corrects_the_index_row_of_a_value_that_changes_during_filling,
                                  &lists),
        cmocka_unit_test(new_indexes_share_the_budget_of_one_call),
        cmocka_unit_test(filling_ends_if_the_newest_events_were_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
