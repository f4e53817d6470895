/*
 * Goal: a set of ranges never loses a position, and gains none while it has room.
 * Method: random additions and removals, compared with a bitmap.
 */
#include "support/test.h"

#include <string.h>

#include "bounds.h"
#include "ranges.h"
#include "support/seed.h"

enum { POSITIONS = 500 };

static void
compare_with_bitmap(uint64_t *prng, size_t limit)
{
    struct quota quota = {.limit = limit};
    struct ranges set = {0};
    bool has[POSITIONS] = {false};
    for (uint64_t left = seed_below(prng, 200); left > 0; left--) {
        uint64_t first = 1 + seed_below(prng, POSITIONS - 10), last = first + seed_below(prng, 5);
        ranges_add(&set, (struct range){first, last}, &quota);
        memset(&has[first], true, last - first + 1);
    }
    for (uint64_t position = 1; position < POSITIONS; position += 1 + seed_below(prng, 4)) {
        bool found = ranges_pop_through(&set, position);
        assert_true(found == has[position] || (found && limit != SIZE_MAX));
        assert_true(ranges_first(&set) > position);
    }
    ranges_clear(&set, &quota);
    assert_int_equal(quota.used, 0);
}

static void
agrees_with_a_bitmap(void **state)
{
    (void)state;
    uint64_t prng = seed_init();
    for (int round = 0; round < 200; round++) {
        compare_with_bitmap(&prng, round % 2 == 0 ? SIZE_MAX : seed_below(&prng, 500));
    }
}

static void
a_full_set_keeps_its_widest_gap(void **state)
{
    (void)state;
    struct quota quota = {.limit = SIZE_MAX};
    struct ranges set = {0};
    ranges_add(&set, (struct range){1, 1}, &quota);
    for (uint64_t i = 0; i < UINT64_C(2) * RANGES_MAX; i++) {
        ranges_add(&set, (struct range){1000 + 2 * i, 1000 + 2 * i}, &quota);
    }
    assert_int_equal(quota.used, RANGES_MAX * sizeof(struct range));
    assert_false(ranges_pop_through(&set, 999));
    ranges_clear(&set, &quota);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(agrees_with_a_bitmap),
        cmocka_unit_test(a_full_set_keeps_its_widest_gap),
    };
    return cmocka_run_group_tests_name("queues/ranges", tests, NULL, NULL);
}
