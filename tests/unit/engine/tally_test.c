/*
 * Goal: a tally (engine/tally.h) has one sum for each machine, name (of an event or a state) and
 * result. All versions of a machine share their sums. At the limit of sums, values that need a new
 * one are not counted, and the existing sums stay correct.
 */
#include "support/test.h"

#include <stdio.h>

#include "engine/tally.h"
#include "unit/apply/support.h"

static int64_t
sum_of(const struct tally *tally, const char *machine, const char *name, const char *result)
{
    const struct tally_row *row;
    uint32_t place = 0;
    while ((row = tally_next(tally, &place)) != NULL) {
        if (bytes_equal(row->machine, bytes_text(machine)) &&
            bytes_equal(row->name, bytes_text(name)) && row->result == result) {
            return (int64_t)row->sum;
        }
    }
    return -1;
}

static void
sums_are_separate(void **state)
{
    static const char ok[] = "ok", refused[] = "refused";
    struct world world = world_with_machines();
    struct registry *registry = store_registry(world.store);
    const struct definition *shop = registry_get(registry, REGISTRY_STATE, 0);
    const struct definition *loop = registry_get(registry, REGISTRY_STATE, 1);
    struct tally *tally = tally_new();
    (void)state;
    tally_add(tally, shop, bytes_text("go"), ok, 2);
    tally_add(tally, loop, bytes_text("go"), ok, 3);
    tally_add(tally, loop, bytes_text("go"), refused, 4);
    tally_add(tally, loop, bytes_text("go"), ok, 10);
    tally_add(tally, loop, bytes_text("back"), ok, 20);
    const char *loops = "loop";
    assert_int_equal(sum_of(tally, loops, "go", ok), 13);
    assert_int_equal(sum_of(tally, loops, "go", refused), 4);
    assert_int_equal(sum_of(tally, loops, "back", ok), 20);
    tally_clear(tally);
    assert_int_equal(sum_of(tally, loops, "go", ok), -1);
    tally_add(tally, loop, bytes_text("go"), ok, 5);
    assert_int_equal(sum_of(tally, loops, "go", ok), 5);
    mem_free(tally);
    world_close(&world);
}

static void
values_above_the_limit_are_not_counted(void **state)
{
    static char names[TALLY_ROWS_MAX + 1][8];
    struct world world = world_with_machines();
    const struct definition *shop = registry_get(store_registry(world.store), REGISTRY_STATE, 0);
    struct tally *tally = tally_new();
    (void)state;
    for (int round = 0; round < 2; round++) {
        for (uint32_t i = 0; i <= TALLY_ROWS_MAX; i++) {
            (void)snprintf(names[i], sizeof names[i], "e%u", i);
            tally_add(tally, shop, bytes_text(names[i]), NULL, 1);
        }
    }
    const struct tally_row *row;
    uint32_t place = 0, rows = 0;
    while ((row = tally_next(tally, &place)) != NULL) {
        assert_int_equal((int64_t)row->sum, 2);
        rows++;
    }
    assert_int_equal(rows, TALLY_ROWS_MAX);
    mem_free(tally);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sums_are_separate),
        cmocka_unit_test(values_above_the_limit_are_not_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
