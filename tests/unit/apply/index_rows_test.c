/*
 * Goal: the memory for index rows is bounded by bytes, however many rows an order or an entry has.
 *     The store ends up with exactly the rows of its orders, even if it stops between two writes.
 * Method: orders with many indexed lists on a real store. A wrapper of rocks_write() measures each
 *     write, and simulates a crash by discarding writes.
 */
#include "support/test.h"

#include "keep_support.h"
#include "lists/balance.h"
#include "store/clean.h"
#include "store_state.h"

enum {
    LISTS = 8,
    ITEMS = MACHINE_INDEXED_ITEMS_MAX,
    ORDERS = 240, /* Their rows take more than LATE_BYTES_MAX. */
    ROWS = ORDERS * LISTS * ITEMS,
    OTHER_ROWS_BYTES = 1024 * 1024, /* Enough for the records and events of one entry. */
};

static bool uses_counts; /* The attributes are counts instead of lists. */
static size_t largest_write;
static uint32_t writes_left; /* Later writes are lost. */

/* NOLINTNEXTLINE(readability-identifier-naming): the linker chooses the name. */
void __real_rocks_write(struct rocks *rocks, struct batch *batch);
void __wrap_rocks_write(struct rocks *rocks, struct batch *batch);

void
__wrap_rocks_write(struct rocks *rocks, struct batch *batch)
{
    largest_write = batch_bytes(batch) > largest_write ? batch_bytes(batch) : largest_write;
    if (writes_left > 0) {
        writes_left--;
        __real_rocks_write(rocks, batch);
    }
    batch_clear(batch);
}

static void
define_pallet(struct world *world, int version, bool indexed)
{
    char source[1024];
    int size = snprintf(source, sizeof source,
                        "machine: pallet\nversion: %d\nkeep: 10s\ninitial: NEW\n"
                        "states: {NEW: {}, SENT: {final: true}}\n"
                        "events: {send: {from: NEW, to: SENT}}\nattributes:\n",
                        version);
    for (int i = 0; i < LISTS; i++) {
        size +=
            snprintf(source + size, sizeof source - (size_t)size, "  %c: {type: %s, indexed: %s}\n",
                     'a' + i, uses_counts ? "counts" : "list", indexed ? "true" : "false");
    }
    assert_true(world_define(world, source)->changed);
}

static void
open_pallets(struct world *world, bool indexed)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = uses_counts ? LEVEL_14 : LEVEL_6};
    writes_left = UINT32_MAX;
    largest_write = 0;
    world_open(world, 0);
    assert_true(world_outcome(world, &raise)->changed);
    define_pallet(world, 1, indexed);
}

/* Each list has the strings of one character from "0" on. */
static struct bytes
full_lists(struct buf *out)
{
    uint8_t list[3 + 3 * ITEMS] = {uses_counts ? 0xde : 0xdc, 0, ITEMS};
    size_t size = 3;
    for (int i = 0; i < ITEMS; i++) {
        list[size++] = 0xa1;
        list[size++] = (uint8_t)('0' + i);
        if (uses_counts) {
            list[size++] = 1;
        }
    }
    struct attributes_builder builder = attributes_build(out);
    for (int i = 0; i < LISTS; i++) {
        const uint8_t name = (uint8_t)('a' + i);
        attributes_append(&builder, bytes_make(&name, 1), uses_counts ? VALUE_MAP : VALUE_LIST,
                          bytes_make(list, size));
    }
    return attributes_built(&builder);
}

/* Creates all orders, or sends them `event`, with `per_entry` in each entry. `extra` is a further
 * command for each entry, or NULL. */
static void
submit_all(struct world *world, const char *event, uint32_t per_entry, const struct command *extra)
{
    static char ids[ORDERS][QO_ID_MAX + 1];
    static struct operation operations[ORDERS];
    struct buf lists = {0};
    struct bytes attributes = full_lists(&lists);
    for (int i = 0; i < ORDERS; i++) {
        (void)snprintf(ids[i], sizeof ids[i], "%0*d", (int)QO_ID_MAX, i);
        operations[i] = event == NULL ? create_of(ids[i], "pallet", attributes)
                                      : transition_of(ids[i], event, BYTES_NONE);
    }
    for (uint32_t i = 0; i < ORDERS; i += per_entry) {
        struct command commands[2] = {command_of(operations + i, per_entry, NULL)};
        commands[1] = extra != NULL ? *extra : commands[0];
        assert_applied(world_submit(world, commands, extra != NULL ? 2 : 1).commands[0].outcomes);
    }
    buf_free(&lists);
}

/* With a `balance`, counts only its suspects. */
static uint32_t
count_rows(struct world *world, struct balance *balance)
{
    struct key first = key_values('V', 0, 0), end = key_behind_prefix(&first, 1);
    const struct rocks_range range = {.family = FAMILY_INDEX, .end = &end};
    struct rocks_walk *rows = rocks_walk(world->store->rocks, &range);
    uint32_t count = 0;
    for (bool more = rocks_seek(rows, &first); more; more = rocks_next(rows)) {
        count += balance == NULL || balance_suspects(balance, world->store, rocks_row(rows).key);
    }
    rocks_walk_end(rows);
    return count;
}

static uint32_t
count_written_rows(struct world *world)
{
    return count_rows(world, NULL);
}

/* Searches for the last item of the last list. */
static uint32_t
count_found(struct world *world)
{
    static const uint8_t value[] = {0xa1, '0' + ITEMS - 1};
    struct store_view *view = store_view_begin(world->store);
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(world->store), REGISTRY_PUBLISHED, 0);
    const struct store_indexed of = {.attribute = indexes->items[LISTS - 1].number,
                                     .value = bytes_make(value, sizeof value)};
    struct store_matches *matches = store_matches_begin(view, &of, false);
    struct bytes id, record;
    uint32_t looks = UINT32_MAX, count = 0;
    while (store_matches_next(matches, &looks, &id, &record)) {
        count++;
    }
    store_matches_end(matches);
    store_view_end(view);
    return count;
}

static void
restart(struct world *world)
{
    writes_left = UINT32_MAX;
    world_reopen(world);
}

static void
remove_all(struct world *world, uint32_t writes)
{
    submit_all(world, "send", ORDERS, NULL);
    world->time += DAY;
    writes_left = writes;
    assert_true(remove_old(world, "pallet"));
    assert_int_equal(count_found(world), 0);
}

static void
many_small_entries(void **state)
{
    struct world world;
    (void)state;
    open_pallets(&world, true);
    submit_all(&world, NULL, 1, NULL);
    assert_in_range(batch_bytes(&world.store->late), 0, LATE_BYTES);
    assert_in_range(largest_write, 0, LATE_BYTES + OTHER_ROWS_BYTES);
    assert_int_equal(count_found(&world), ORDERS);
    restart(&world);
    assert_int_equal(count_found(&world), ORDERS);
    world_close(&world);
}

static void
one_entry_adds_or_removes_all_rows(void **state)
{
    struct world world;
    (void)state;
    open_pallets(&world, true);
    submit_all(&world, NULL, ORDERS, NULL);
    assert_int_equal(count_written_rows(&world), ROWS);
    assert_int_equal(count_found(&world), ORDERS);
    remove_all(&world, UINT32_MAX);
    assert_int_equal(count_written_rows(&world), 0);
    assert_in_range(largest_write, 0, LATE_BYTES_MAX + OTHER_ROWS_BYTES);
    restart(&world);
    assert_false(store_needs_repair(world.store));
    world_close(&world);
}

/* After the first crash, the store is like one in which an earlier release has delayed all rows. */
static void
crashes_right_after_the_commits(void **state)
{
    struct world world;
    (void)state;
    open_pallets(&world, true);
    writes_left = 1;
    submit_all(&world, NULL, ORDERS, NULL);
    assert_int_equal(count_written_rows(&world), 0);
    assert_int_equal(count_found(&world), ORDERS);
    restart(&world);
    assert_int_equal(count_written_rows(&world), ROWS);
    remove_all(&world, 1);
    assert_int_not_equal(count_written_rows(&world), 0);
    restart(&world);
    store_find_unclean(world.store);
    assert_int_equal(count_written_rows(&world), 0);
    assert_in_range(largest_write, 0, LATE_BYTES_MAX + OTHER_ROWS_BYTES);
    world_close(&world);
}

static void
a_commit_that_needs_a_census_has_all_rows(void **state)
{
    const struct keep hold = {.action = KEEP_HOLD, .name = bytes_text("audit")};
    struct world world;
    (void)state;
    open_pallets(&world, true);
    writes_left = 1;
    submit_all(&world, NULL, ORDERS, &(struct command){.kind = COMMAND_KEEP, .keep = &hold});
    assert_int_equal(count_written_rows(&world), ROWS);
    world_close(&world);
}

static void
filling_an_index_counts_its_rows(void **state)
{
    enum { BUDGET = 5 * ITEMS };
    struct world world;
    (void)state;
    open_pallets(&world, false);
    submit_all(&world, NULL, ORDERS, NULL);
    define_pallet(&world, 2, true);
    store_fill_indexes(world.store, BUDGET);
    assert_int_equal(count_written_rows(&world), BUDGET);
    store_fill_indexes(world.store, BUDGET);
    assert_int_equal(count_written_rows(&world), 2 * BUDGET);
    world_close(&world);
}

static void
a_repair_checks_only_the_stale_rows_of_names(void **state)
{
    struct world world;
    struct balance balance = {0};
    (void)state;
    uses_counts = true;
    open_pallets(&world, false);
    submit_all(&world, NULL, 1, NULL);
    define_pallet(&world, 2, true);
    store_fill_indexes(world.store, UINT32_MAX);
    assert_int_equal(count_written_rows(&world), ROWS);

    char id[QO_ID_MAX + 1];
    (void)snprintf(id, sizeof id, "%0*d", (int)QO_ID_MAX, 7);
    const struct key stale =
        key_indexed(&(struct store_indexed){.value = bytes_text("\xa1z"), .id = bytes_text(id)});
    struct batch batch = {0};
    batch_put(&batch, FAMILY_INDEX, &stale, bytes_text("\1"));
    rocks_write(world.store->rocks, &batch);
    batch_free(&batch);
    assert_int_equal(count_rows(&world, &balance), ITEMS + 1);
    balance_free(&balance);

    repair_put_overflow(world.store, true);
    rocks_write(world.store->rocks, &world.store->batch);
    restart(&world);
    store_find_unclean(world.store);
    assert_int_equal(count_written_rows(&world), ROWS);
    assert_int_equal(count_found(&world), ORDERS);
    world_close(&world);
    uses_counts = false;
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_small_entries),
        cmocka_unit_test(one_entry_adds_or_removes_all_rows),
        cmocka_unit_test(crashes_right_after_the_commits),
        cmocka_unit_test(a_commit_that_needs_a_census_has_all_rows),
        cmocka_unit_test(filling_an_index_counts_its_rows),
        cmocka_unit_test(a_repair_checks_only_the_stale_rows_of_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
