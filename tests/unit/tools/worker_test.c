/*
 * Goal: the circuit breaker and the expected retries of `order take --exec` follow their schedules.
 * Method: pass the times as arguments.
 */
#include <stdio.h>

#include "queue/breaker.h"
#include "queue/retries.h"
#include "support/test.h"

/* Returns the pause after a job that takes no time. */
static uint32_t
pause_after(struct breaker *breaker, enum job_outcome outcome)
{
    breaker_start_job(breaker, 0);
    (void)breaker_end_job(breaker, outcome);
    return breaker_pause_ms(breaker, 0);
}

static void
a_hundred_failures_allow_five_jobs_per_second(void **state)
{
    (void)state;
    struct breaker breaker = {0};
    for (int i = 1; i <= 110; i++) {
        assert_int_equal(pause_after(&breaker, JOB_FAILED), i < 100 ? 0 : 200);
        assert_int_equal(pause_after(&breaker, JOB_UNCOUNTED), i < 100 ? 0 : 200);
    }
    assert_int_equal(breaker_pause_ms(&breaker, 150000), 50);
    assert_int_equal(pause_after(&breaker, JOB_SUCCEEDED), 0);
    assert_int_equal(pause_after(&breaker, JOB_FAILED), 0);
}

static void
terminal_failures_double_the_interval(void **state)
{
    (void)state;
    static const uint32_t seconds[] = {0, 1, 2, 4, 8, 16, 32, 60, 60};
    struct breaker breaker = {0};
    for (size_t i = 0; i < sizeof seconds / sizeof seconds[0]; i++) {
        assert_int_equal(pause_after(&breaker, JOB_FAILED_TERMINALLY), seconds[i] * 1000);
    }
    assert_int_equal(pause_after(&breaker, JOB_SUCCEEDED), 0);
    assert_int_equal(pause_after(&breaker, JOB_FAILED_TERMINALLY), 0);
}

static void
a_retry_is_expected_until_it_is_taken_or_overdue(void **state)
{
    (void)state;
    struct retries retries;
    assert_true(retries_open(&retries, &(struct ctl){.failed = "give_back"}));
    retries_expect(&retries, "new", 1, 0);
    retries_expect(&retries, "old", 9, 0);
    assert_int_equal(retries_expire(&retries, 0), 600100000);
    retries_forget(&retries, "old");
    assert_int_equal(retries_expire(&retries, 1099999), 1100000);
    assert_int_equal(retries_expire(&retries, 1100000), 0);
    retries_close(&retries);
}

static void
surplus_retries_share_the_latest_time(void **state)
{
    (void)state;
    struct retries retries;
    assert_true(retries_open(&retries, &(struct ctl){.failed = "give_back"}));
    for (int i = 0; i < RETRIES_PENDING_MAX + 3; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "%d", i);
        retries_expect(&retries, id, i == RETRIES_PENDING_MAX + 1 ? 2 : 1, 0);
    }
    assert_int_equal(json_object_size(retries.pending), RETRIES_PENDING_MAX + 1);
    assert_int_equal(retries_expire(&retries, 0), 10100000);
    retries_close(&retries);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_hundred_failures_allow_five_jobs_per_second),
        cmocka_unit_test(terminal_failures_double_the_interval),
        cmocka_unit_test(a_retry_is_expected_until_it_is_taken_or_overdue),
        cmocka_unit_test(surplus_retries_share_the_latest_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
