/*
 * Goal: removals of old data are spread over many log entries (spread.h), so that they delay no
 * command for long. But they keep pace with new data.
 * Method: single calls without a log, first without other commands, then with many operations
 * between the removals.
 */
#include "support/test.h"

#include "common/limits.h"
#include "spread.h"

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

/* No removal is executed during the test, as if the log were slow. Between the removals, clients
 * send entries with different numbers of operations. */
static void
keeps_pace_with_operations_under_load(void **state)
{
    static const uint32_t sizes[] = {QO_KEEP_ORDERS_MAX, QO_ENTRY_OPERATIONS_MAX, 100, 1};
    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        struct spread spread = {0};
        uint32_t removals = 0, operations = 0;
        spread_begin(&spread, 100);
        while (spread.left > 0) {
            if (spread_is_due(&spread)) {
                spread_removal_proposed(&spread);
                removals++;
                /* The next removal is due only after more operations. */
                assert_false(spread_is_due(&spread));
            }
            spread_operations_proposed(&spread, sizes[i]);
            operations += sizes[i];
            assert_true((uint64_t)(removals + 1) * QO_ENTRY_OPERATIONS_MAX >= operations);
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(removes_one_after_the_other_without_load),
        cmocka_unit_test(keeps_pace_with_operations_under_load),
    };
    return cmocka_run_group_tests_name("engine/spread", tests, NULL, NULL);
}
