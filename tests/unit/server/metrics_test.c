/* Goal: each answer is counted once, by its method and error, with its duration. */
#include "support/test.h"

#include "common/bytes.h"
#include "requests/metrics.h"

static uint64_t
count_answers(const struct metrics *metrics, enum wire_method method, enum qo_error error)
{
    for (uint32_t i = 0; i < METRICS_ERRORS; i++) {
        if (metrics_error(i) == error) {
            return metrics->answers[method][i];
        }
    }
    fail_msg("error %d is not counted", (int)error);
    return 0;
}

static void
counts_answers_by_method_and_error(void **state)
{
    static const enum qo_error errors[] = {QO_OK,
#define X(name, number, code) name,
                                           QO_ERROR_MAP(X)
#undef X
    };
    struct metrics *metrics = metrics_open();
    (void)state;
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        metrics_answered(metrics, WIRE_PING, errors[i], 100);
    }
    metrics_answered(metrics, WIRE_ORDER_GET, QO_NOT_FOUND, 3000);
    metrics_answered(metrics, WIRE_ORDER_GET, QO_NOT_FOUND, 7000);
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        assert_int_equal(count_answers(metrics, WIRE_PING, errors[i]), 1);
        assert_int_equal(count_answers(metrics, WIRE_ORDER_GET, errors[i]),
                         errors[i] == QO_NOT_FOUND ? 2 : 0);
    }
    assert_int_equal(metrics->durations[WIRE_ORDER_GET].sum, 10000);
    assert_int_equal(metrics->durations[WIRE_PING].sum, 100 * METRICS_ERRORS);
    assert_int_equal(metrics->durations[WIRE_HELLO].sum, 0);
    mem_free(metrics);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(counts_answers_by_method_and_error),
    };
    return cmocka_run_group_tests_name("server/metrics", tests, NULL, NULL);
}
