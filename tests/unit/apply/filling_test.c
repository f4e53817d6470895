/*
 * Goal: a new index gets exactly the rows of its machine's orders, whatever happens while it is
 *     filled. From FEATURE_INDEX_FROM_LISTS on, the work does not depend on other machines.
 * Method: fill in small steps and count them. Between the steps, change, end, forget and remove
 *     random orders, restart, and raise the level. Then compare the index with the records.
 */
#include "support/test.h"

#include "common/attributes.h"
#include "keep_support.h"
#include "lists/late.h"
#include "store_state.h"
#include "support/seed.h"

#define CALL(version, indexed)                                                                     \
    "machine: call\nversion: " version "\nkeep: 10s\ninitial: NEW\n"                               \
    "attributes: {phone: {type: string, personal: true, indexed: " indexed "}}\n"                  \
    "states: {NEW: {}, HELD: {}, DONE: {final: true}}\n"                                           \
    "events:\n"                                                                                    \
    "  dial: {from: [NEW, HELD], accepts: [phone]}\n"                                              \
    "  hold: {from: NEW, to: HELD}\n"                                                              \
    "  resume: {from: HELD, to: NEW}\n"                                                            \
    "  end: {from: [NEW, HELD], to: DONE}\n"

enum { CALLS = 60, PHONES = 3 };

static void
raise_level(struct world *world, uint8_t level)
{
    (void)world_outcome(world, &(struct command){.kind = COMMAND_LEVEL, .level = level});
    assert_int_equal(store_applied(world->store)->level, level);
}

static void
open_calls(struct world *world, uint8_t level)
{
    world_open(world, 0);
    raise_level(world, level);
    assert_true(world_define(world, CALL("1", "false"))->changed);
}

/* Many of these commands are refused. */
static void
change_a_call(struct world *world, uint64_t *seed)
{
    static const char *const events[] = {"hold", "resume", "hold", "resume", "end"};
    char id[16], phone[16];
    (void)snprintf(id, sizeof id, "c%u", (unsigned)seed_below(seed, CALLS));
    (void)snprintf(phone, sizeof phone, "phone=%c", (char)('a' + seed_below(seed, PHONES)));
    uint64_t choice = seed_below(seed, 10);
    if (choice < 5) {
        (void)world_send(world, id, events[choice], "", NULL);
    } else if (choice < 8) {
        (void)world_create(world, id, "call", phone, NULL);
    } else if (choice == 8) {
        (void)world_send(world, id, "dial", phone, NULL);
    } else {
        (void)forget(world, id, "request");
    }
}

static uint32_t
count_records(struct world *world, struct bytes phone)
{
    struct buf buf = {0};
    uint32_t count = 0;
    for (unsigned i = 0; i < CALLS; i++) {
        char id[16];
        struct order_record record;
        struct attribute found;
        (void)snprintf(id, sizeof id, "c%u", i);
        count += world_record(world, id, &buf, &record) &&
                 attributes_find(record.attributes, bytes_text("phone"), &found) &&
                 bytes_equal(found.value, phone);
    }
    buf_free(&buf);
    return count;
}

/* A stale row could contain a forgotten number. */
static void
assert_no_stale_rows(struct world *world)
{
    const struct key first = key_values('V', 0, 0), end = key_behind_prefix(&first, 3);
    const struct rocks_range range = {.family = FAMILY_INDEX, .end = &end};
    struct rocks_walk *rows = rocks_walk(world->store->rocks, &range);
    struct buf buf = {0};
    for (bool found = rocks_seek(rows, &first); found; found = rocks_next(rows)) {
        struct store_indexed row;
        struct order_record record;
        char id[16];
        assert_true(key_indexed_decode(rocks_row(rows).key, &row));
        (void)snprintf(id, sizeof id, "%.*s", BYTES_FORMAT(row.id));
        assert_true(world_record(world, id, &buf, &record));
        assert_true(index_has_key(world->store, row, &record, rocks_row(rows).key));
    }
    buf_free(&buf);
    rocks_walk_end(rows);
}

static void
assert_index_is_exact(struct world *world)
{
    world_reopen(world);
    struct store_view *view = store_view_begin(world->store);
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(world->store), REGISTRY_PUBLISHED, 0);
    assert_true(store_index_complete(view, 0, indexes->items[0].number));
    for (unsigned i = 0; i < PHONES; i++) {
        const uint8_t phone[] = {0xa1, (uint8_t)('a' + i)};
        const struct store_indexed from = {.attribute = indexes->items[0].number,
                                           .value = bytes_make(phone, sizeof phone)};
        struct store_matches *matches = store_matches_begin(view, &from, false);
        struct bytes id, record;
        uint32_t looks = UINT32_MAX, found = 0;
        while (store_matches_next(matches, &looks, &id, &record)) {
            found++;
        }
        store_matches_end(matches);
        assert_int_equal(found, count_records(world, from.value));
    }
    store_view_end(view);
    assert_no_stale_rows(world);
}

static void
disturb(struct world *world, uint64_t *seed, bool removes)
{
    uint64_t choice = seed_below(seed, 24);
    if (choice == 0) {
        world_reopen(world);
    } else if (choice < 3) {
        raise_level(world, FEATURE_INDEX_FROM_LISTS);
    } else if (choice == 3) {
        (void)store_sweep(world->store, 1000);
    } else if (choice < 6 && removes) {
        world->time += 6 * SECOND;
        (void)remove_old(world, "call");
    }
    for (uint64_t i = seed_below(seed, 8); i > 0; i--) {
        change_a_call(world, seed);
    }
}

static void
finds_all_orders_whatever_happens_between_the_steps(void **state)
{
    static const uint8_t levels[] = {LEVEL_11, LEVEL_12, LEVEL_11, LEVEL_5};
    uint64_t seed = seed_init();
    (void)state;
    for (uint32_t round = 0; round < 8; round++) {
        struct world world;
        open_calls(&world, levels[round % 4]);
        for (uint32_t i = 0; i < 6 * CALLS; i++) {
            change_a_call(&world, &seed);
        }
        assert_true(world_define(&world, CALL("2", "true"))->changed);
        while (store_fill_indexes(world.store, 4)) {
            disturb(&world, &seed, round >= 4);
        }
        assert_index_is_exact(&world);
        world_close(&world);
    }
}

/* Returns the steps of ten reads that index one order behind 200 events of another machine. */
static uint32_t
count_steps(uint8_t level)
{
    struct world world;
    uint32_t steps = 0;
    open_calls(&world, level);
    assert_true(world_define(&world, job)->changed);
    for (unsigned i = 0; i < 200; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "j%u", i);
        assert_applied(world_create(&world, id, "job", "", NULL));
    }
    assert_applied(world_create(&world, "c0", "call", "phone=a", NULL));
    assert_true(world_define(&world, CALL("2", "true"))->changed);
    while (store_fill_indexes(world.store, 10)) {
        steps++;
    }
    assert_index_is_exact(&world);
    world_close(&world);
    return steps;
}

static void
reads_other_machines_only_while_a_rollback_is_possible(void **state)
{
    (void)state;
    assert_int_equal(count_steps(FEATURE_INDEX_FROM_LISTS - 1), 21);
    assert_int_equal(count_steps(FEATURE_INDEX_FROM_LISTS), 1);
}

/* Below level 5, an amendment can end an order without giving it a new row in a list. */
static void
finds_orders_that_have_ended_at_early_levels(void **state)
{
    struct world world;
    (void)state;
    world_open(&world, 0);
    assert_true(world_define(&world, "machine: call\nversion: 1\ninitial: NEW\n"
                                     "attributes: {phone: {type: string}}\n"
                                     "states: {NEW: {}, DONE: {final: true}}\n"
                                     "events: {end: {from: NEW, to: DONE}}\n")
                    ->changed);
    assert_applied(world_create(&world, "c0", "call", "phone=a", NULL));
    assert_applied(world_send(&world, "c0", "end", "", NULL));
    assert_applied(world_create(&world, "c1", "call", "phone=a", NULL));
    raise_level(&world, LEVEL_4);
    assert_true(world_define(&world, "machine: call\nversion: 2\ninitial: OPEN\n"
                                     "attributes: {phone: {type: string}}\n"
                                     "states: {OPEN: {}, NEW: {final: true}}\n"
                                     "events: {end: {from: OPEN, to: NEW}}\n")
                    ->changed);
    struct operation amend = {.kind = OPERATION_AMEND,
                              .id = bytes_text("c1"),
                              .machine_version = 2,
                              .reason = bytes_text("why")};
    assert_applied(submit_group(&world, &amend, 1, NULL).outcomes);
    raise_level(&world, FEATURE_INDEX_FROM_LISTS);
    assert_true(world_define(&world, CALL("3", "true"))->changed);
    (void)store_sweep(world.store, 1000);
    assert_true(store_fill_indexes(world.store, 10));
    assert_int_equal(count_records(&world, bytes_text("\241a")), 2);
    assert_index_is_exact(&world);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_all_orders_whatever_happens_between_the_steps),
        cmocka_unit_test(reads_other_machines_only_while_a_rollback_is_possible),
        cmocka_unit_test(finds_orders_that_have_ended_at_early_levels),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
