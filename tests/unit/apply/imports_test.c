/*
 * Goal: a list that is narrowed to a period has all orders of the period, and few other rows. The
 *     rows that locate imports stay small.
 * Method: import orders among ordinary ones, and count the list rows that a period selects.
 *     tests/system/orders/periods_test.py compares the results of order.list with a model.
 */
#include "support/test.h"

#include "keep_support.h"
#include "store/imports.h"
#include "store_state.h"
#include "support/seed.h"

#define HOUR (3600 * SECOND)

enum { GAP = 100 }; /* More orders than one batch of imports spans. */

static unsigned created;

static void
open_machines(struct world *world)
{
    world_open(world, 0);
    world->time = 10000 * DAY;
    assert_true(
        world_outcome(world, &(struct command){.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST})
            ->changed);
    assert_true(world_define(world, "machine: job\nversion: 1\n" JOB_BODY)->changed);
    assert_true(world_define(world, "machine: other\nversion: 1\n" JOB_BODY)->changed);
}

/* Creates orders in one entry. `since` is 0 for ordinary ones. */
static void
create(struct world *world, const char *machine, uint32_t count, int64_t since)
{
    static struct operation operations[GAP];
    static char ids[GAP][16];
    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(ids[i], sizeof ids[i], "o%u", created++);
        operations[i] = create_of(ids[i], machine, BYTES_NONE);
        operations[i].since = since;
    }
    assert_applied(submit_group(world, operations, count, NULL).outcomes);
}

struct selection {
    uint32_t rows, in_period;
};

static struct selection
read_list(struct store_view *view, const struct store_period *period, bool descending,
          const struct store_spans *spans)
{
    const struct store_listing listing = {.descending = descending,
                                          .behind_seq = descending ? UINT64_MAX : 0};
    struct store_list *list = store_list_open(view, &listing);
    struct selection selection = {0};
    struct bytes id, encoded;
    struct order_record record;
    if (spans != NULL) {
        store_list_narrow(list, *spans);
    }
    for (; store_list_next(list, &id, &encoded); selection.rows++) {
        assert_true(order_record_decode(encoded, &record));
        selection.in_period += record.entered_at >= period->from && record.entered_at <= period->to;
    }
    store_list_end(list);
    return selection;
}

/* Returns the rows of `job` that a period selects, after checking that it misses no order. */
static uint32_t
count_rows(struct world *world, int64_t from, int64_t to)
{
    struct store_view *view = store_view_begin(world->store);
    int64_t oldest;
    const struct store_period period = {.from = from,
                                        .to = to,
                                        .events = {keep_find_time(view, 0, from, &oldest),
                                                   keep_find_time(view, 0, to + 1, &oldest) - 1}};
    const struct store_spans spans = store_find_period(view, &period, &world->arena);
    const struct selection up = read_list(view, &period, false, &spans);
    const struct selection down = read_list(view, &period, true, &spans);
    assert_int_equal(up.in_period, read_list(view, &period, false, NULL).in_period);
    assert_int_equal(down.in_period, up.in_period);
    assert_int_equal(down.rows, up.rows);
    store_view_end(view);
    return up.rows;
}

static void
selects_only_the_imports_of_its_machine_and_period(void **state)
{
    struct world world;
    (void)state;
    open_machines(&world);
    const int64_t from = world.time, to = from + HOUR - 1;
    create(&world, "job", 10, 0);
    world.time += 2 * HOUR;
    const struct {
        const char *machine;
        int64_t since;
        uint32_t rows;
    } imports[] = {{"other", from, 10}, {"job", from - 1, 10}, {"job", to + 1, 10},
                   {"job", from, 15},   {"job", to, 20},       {"job", from - DAY, 20}};
    for (size_t i = 0; i < sizeof imports / sizeof imports[0]; i++) {
        create(&world, "job", GAP, 0);
        create(&world, imports[i].machine, 5, imports[i].since);
        assert_int_equal(count_rows(&world, from, to), imports[i].rows);
    }
    world_reopen(&world);
    assert_int_equal(count_rows(&world, from, to), 20);
    assert_int_equal(count_rows(&world, from - DAY, from - DAY), 5);
    world.time += HOUR;
    create(&world, "job", 3, 0);
    assert_int_equal(count_rows(&world, world.time, world.time + DAY), 3);
    world_close(&world);
}

/* Returns the bytes of all rows that locate imports. */
static size_t
measure_rows(struct world *world)
{
    const struct key first = key_meta(META_LAST_IMPORTED), end = key_behind_prefix(&first, 1);
    const struct rocks_range range = {.family = FAMILY_META, .end = &end};
    struct rocks_walk *rows = rocks_walk(world->store->rocks, &range);
    size_t bytes = 0;
    for (bool found = rocks_seek(rows, &first); found; found = rocks_next(rows)) {
        bytes += rocks_row(rows).key.size + rocks_row(rows).value.size;
    }
    rocks_walk_end(rows);
    return bytes;
}

static void
keeps_the_row_of_a_day_small_by_joining_the_closest_batches(void **state)
{
    struct world world;
    (void)state;
    open_machines(&world);
    const int64_t since = world.time - DAY;
    for (uint32_t i = 0; i < 20; i++) {
        create(&world, "job", 1, since);
        for (uint32_t gaps = i == 3 ? 5 : 1; gaps > 0; gaps--) {
            create(&world, "job", GAP, 0);
        }
    }
    assert_int_equal(count_rows(&world, since, since), 20 + (20 - 8) * GAP);
    assert_in_range(measure_rows(&world), 1, 300);
    world_close(&world);
}

static void
limits_the_spans_of_a_period(void **state)
{
    enum { DAYS = STORE_PERIOD_SPANS_MAX + 10 };
    struct world world;
    (void)state;
    open_machines(&world);
    for (int64_t day = 1; day <= DAYS; day++) {
        create(&world, "job", 1, day * DAY);
    }
    create(&world, "job", GAP, 0);
    assert_int_equal(count_rows(&world, 0, DAYS * DAY), DAYS);
    world_close(&world);
}

static void
misses_no_order_after_random_imports(void **state)
{
    struct world world;
    uint64_t seed = seed_init();
    (void)state;
    open_machines(&world);
    const int64_t begin = world.time - 3 * DAY;
    for (uint32_t step = 0; step < 150; step++) {
        world.time += (int64_t)seed_below(&seed, 2) * HOUR;
        const uint64_t hours = (uint64_t)((world.time - begin) / HOUR) + 1;
        const int64_t time = begin + (int64_t)seed_below(&seed, hours) * HOUR;
        create(&world, seed_below(&seed, 4) == 0 ? "job" : "other",
               1 + (uint32_t)seed_below(&seed, GAP), 0);
        create(&world, seed_below(&seed, 4) == 0 ? "other" : "job", 2, time);
        const int64_t from = begin + (int64_t)seed_below(&seed, hours) * HOUR;
        (void)count_rows(&world, from, from + (int64_t)seed_below(&seed, 30) * HOUR);
    }
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(selects_only_the_imports_of_its_machine_and_period),
        cmocka_unit_test(keeps_the_row_of_a_day_small_by_joining_the_closest_batches),
        cmocka_unit_test(limits_the_spans_of_a_period),
        cmocka_unit_test(misses_no_order_after_random_imports),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
