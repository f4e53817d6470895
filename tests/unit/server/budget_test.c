/*
 * Goal: the parts of a node fit into `memory_bytes`, and settings of the operator keep their
 * values. Method: budget_divide() with hosts and budgets of many sizes.
 */
#include "support/test.h"

#include "process/budget.h"

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)

static void
the_default_is_a_share_of_the_limit(void **state)
{
    static const uint64_t budgets[][2] = {
        {512 * MIB, 384 * MIB}, {4 * GIB, 3 * GIB}, {8 * GIB, 4 * GIB}, {64 * GIB, 18 * GIB}};
    (void)state;
    for (size_t i = 0; i < sizeof budgets / sizeof budgets[0]; i++) {
        struct node_options options = {0};
        uint64_t needed = budget_divide(&options, budgets[i][0]);
        assert_int_equal(options.memory_bytes, budgets[i][1]);
        assert_in_range(needed, options.memory_bytes - 2 * MIB, options.memory_bytes);
    }
}

static void
every_budget_from_the_minimum_on_fits(void **state)
{
    (void)state;
    for (uint64_t budget = QO_MEMORY_BYTES_MIN; budget < 4096 * GIB; budget += budget / 7) {
        struct node_options options = {.memory_bytes = budget};
        assert_true(budget_divide(&options, UINT64_MAX) <= budget);
        assert_int_equal(options.memory_bytes, budget);
        assert_true(options.connection_bytes >= 16 * MIB);
        assert_true(options.memtable_bytes <= QO_MEMTABLE_BYTES_DEFAULT);
    }
}

static void
a_large_host_has_all_parts_in_full(void **state)
{
    (void)state;
    for (uint64_t limit = 4 * GIB; limit <= 1024 * GIB; limit *= 2) {
        struct node_options options = {0};
        (void)budget_divide(&options, limit);
        assert_true(options.cache_bytes >= limit / 8);
        assert_int_equal(options.block_cache_bytes, 256 * MIB);
        assert_int_equal(options.log_bytes_max, QO_LOG_BYTES_MAX_DEFAULT);
        assert_int_equal(options.queue_bytes, QO_PENDING_BYTES_MAX);
    }
}

static void
the_other_parts_share_what_a_setting_leaves(void **state)
{
    struct node_options usual = {.memory_bytes = GIB};
    struct node_options options = {.memory_bytes = GIB, .cache_bytes = 600 * MIB};
    (void)state;
    (void)budget_divide(&usual, 64 * GIB);
    assert_true(budget_divide(&options, 64 * GIB) <= GIB);
    assert_int_equal(options.cache_bytes, 600 * MIB);
    assert_true(options.log_bytes_max < usual.log_bytes_max);
}

static void
a_large_setting_raises_the_default_budget(void **state)
{
    struct node_options options = {.cache_bytes = 8 * GIB};
    (void)state;
    uint64_t needed = budget_divide(&options, 16 * GIB);
    assert_in_range(options.memory_bytes, needed, 12 * GIB);
    assert_int_equal(options.block_cache_bytes, 256 * MIB);
    assert_int_equal(options.log_bytes_max, QO_LOG_BYTES_MAX_DEFAULT);
}

static void
settings_that_do_not_fit_keep_their_values(void **state)
{
    struct node_options options = {.log_bytes_max = 256 * MIB, .memtable_bytes = 64 * MIB};
    (void)state;
    assert_true(budget_divide(&options, 512 * MIB) > GIB);
    assert_int_equal(options.memory_bytes, 384 * MIB);
    assert_int_equal(options.log_bytes_max, 256 * MIB);
    assert_int_equal(options.memtable_bytes, 64 * MIB);
    assert_int_equal(options.cache_bytes, 4 * MIB);
}

static void
memtables_count_only_up_to_their_limit(void **state)
{
    struct node_options largest = {.memtable_bytes = 2 * GIB}, beyond = {.memtable_bytes = 8 * GIB};
    (void)state;
    assert_int_equal(budget_divide(&beyond, 64 * GIB), budget_divide(&largest, 64 * GIB));
    assert_int_equal(beyond.memtable_bytes, 2 * GIB);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_default_is_a_share_of_the_limit),
        cmocka_unit_test(every_budget_from_the_minimum_on_fits),
        cmocka_unit_test(a_large_host_has_all_parts_in_full),
        cmocka_unit_test(the_other_parts_share_what_a_setting_leaves),
        cmocka_unit_test(a_large_setting_raises_the_default_budget),
        cmocka_unit_test(settings_that_do_not_fit_keep_their_values),
        cmocka_unit_test(memtables_count_only_up_to_their_limit),
    };
    return cmocka_run_group_tests_name("server/budget", tests, NULL, NULL);
}
