/*
 * Goal: removals of old data are spread over many log entries (spread.h), so that they delay no
 * command for long. But they keep pace with new data.
 * Method: single calls without a log, first without other commands, then with many operations
 * between the removals.
 */
#include "support/test.h"

#include "common/limits.h"
#include "spread.h"
#include "store/keep.h"

static void
removes_one_after_the_other_without_load(void **state)
{
    struct spread spread = {0};
    (void)state;
    assert_false(spread_is_due(&spread));
    spread_begin(&spread, 3);
    for (int i = 0; i < 3; i++) {
        assert_true(spread_is_due(&spread));
        spread_removal_proposed(&spread);
        assert_false(spread_is_due(&spread));
        assert_false(spread_has_ended(&spread));
        spread_removal_executed(&spread);
    }
    assert_true(spread_has_ended(&spread));
}

/* No removal is executed during the test, as if the log were slow. Whenever no removal is due,
 * clients send an entry with the same number of operations. */
static void
keeps_pace_with_operations_under_load(void **state)
{
    static const uint32_t sizes[] = {QO_ENTRY_OPERATIONS_MAX, KEEP_RANGE_ORDERS, 100, 1};
    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        struct spread spread = {0};
        uint32_t removals = 0, operations = 0;
        spread_begin(&spread, 100);
        while (spread.left > 0) {
            if (spread_is_due(&spread)) {
                spread_removal_proposed(&spread);
                removals++;
            } else {
                assert_int_equal(removals, 1 + operations / KEEP_RANGE_ORDERS);
                spread_operations_proposed(&spread, sizes[i]);
                operations += sizes[i];
            }
        }
    }
}

static void
retries_a_failed_removal(void **state)
{
    struct spread spread = {0};
    (void)state;
    spread_begin(&spread, 1);
    spread_removal_proposed(&spread);
    spread_removal_failed(&spread);
    assert_false(spread_has_ended(&spread));
    spread_removal_proposed(&spread);
    spread_removal_executed(&spread);
    assert_true(spread_has_ended(&spread));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(removes_one_after_the_other_without_load),
        cmocka_unit_test(keeps_pace_with_operations_under_load),
        cmocka_unit_test(retries_a_failed_removal),
    };
    return cmocka_run_group_tests_name("engine/spread", tests, NULL, NULL);
}
