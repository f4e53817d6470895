/*
 * Goal: the window (window.h) lets a bulk job fill the way between distant members, but keeps the
 * queue in which a light write would wait as short as on one host.
 * Method: a model without a clock. A job always has batches ready. Each batch travels for a round
 * trip, and then queues at an executor with a fixed speed.
 */
#include "support/test.h"

#include "common/limits.h"
#include "window.h"

enum { BATCHES = 2000, SETTLED = 200, FAST_US = 20, SLOW_US = 200 };

struct path {
    uint32_t round_trip_ms, batch_operations;
    int64_t operation_us;
};

struct result {
    int64_t busy_percent; /* Of the executor, once the window has settled. */
    uint32_t queued_max;  /* Operations at the executor. */
    struct flight most;
};

static uint32_t
larger(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

static struct result
run_job(struct path path)
{
    static struct {
        int64_t proposed_us, executed_us;
        struct flight flight;
    } batches[BATCHES];
    const int64_t batch_us = path.batch_operations * path.operation_us;
    struct window window = {0};
    struct result result = {0};
    int64_t now_us = 0, free_us = 0;
    for (uint32_t next = 0, oldest = 0; next < BATCHES;) {
        uint32_t entries = next - oldest, operations = entries * path.batch_operations;
        if (entries >= window_entries(&window) ||
            !window_admits_bulk(&window, operations, path.batch_operations)) {
            assert_true(entries > 0);
            now_us = batches[oldest].executed_us;
            window_measure(&window, batches[oldest].flight, now_us - batches[oldest].proposed_us,
                           path.round_trip_ms);
            oldest++;
            continue;
        }
        int64_t arrives_us = now_us + path.round_trip_ms * INT64_C(1000);
        free_us = (free_us > arrives_us ? free_us : arrives_us) + batch_us;
        batches[next].proposed_us = now_us;
        batches[next].executed_us = free_us;
        batches[next++].flight = (struct flight){entries + 1, operations + path.batch_operations};
        result.queued_max =
            larger(result.queued_max, (uint32_t)((free_us - arrives_us) / path.operation_us));
        result.most.entries = larger(result.most.entries, entries + 1);
        result.most.bulk_operations =
            larger(result.most.bulk_operations, operations + path.batch_operations);
    }
    result.busy_percent =
        batch_us * (BATCHES - 1 - SETTLED) * 100 / (free_us - batches[SETTLED].executed_us);
    return result;
}

static void
a_slow_executor_is_not_distance(void **state)
{
    (void)state;
    assert_int_equal(run_job((struct path){0, 10, SLOW_US}).most.entries, QO_ENTRIES_IN_FLIGHT);
    assert_int_equal(run_job((struct path){0, 256, SLOW_US}).most.bulk_operations,
                     QO_BULK_QUEUED_OPERATIONS);
    assert_int_equal(run_job((struct path){0, 1000, SLOW_US}).most.entries, 1);
    assert_int_equal(run_job((struct path){1, 256, SLOW_US}).most.bulk_operations,
                     QO_BULK_QUEUED_OPERATIONS);
}

static void
distance_neither_idles_the_executor_nor_lengthens_its_queue(void **state)
{
    static const uint32_t trips_ms[] = {2, 10, 40}, sizes[] = {100, 500, 1000};
    (void)state;
    for (uint32_t i = 0; i < 2 * 3 * 3; i++) {
        const struct path path = {trips_ms[i % 3], sizes[i / 3 % 3], i < 9 ? FAST_US : SLOW_US};
        struct result result = run_job(path);
        assert_in_range(result.busy_percent, path.batch_operations == 100 ? 95 : 60, 100);
        /* While the window grows, two large batches may arrive together. */
        assert_in_range(result.queued_max, 1,
                        larger(QO_BULK_QUEUED_OPERATIONS, 2 * path.batch_operations));
    }
}

static void
the_window_has_bounds(void **state)
{
    (void)state;
    assert_int_equal(run_job((struct path){1000, 1, 1}).most.entries, QO_ENTRIES_IN_FLIGHT_MAX);
    assert_int_equal(run_job((struct path){1000, 1024, 1}).most.bulk_operations,
                     QO_BULK_IN_FLIGHT_OPERATIONS_MAX);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_executor_is_not_distance),
        cmocka_unit_test(distance_neither_idles_the_executor_nor_lengthens_its_queue),
        cmocka_unit_test(the_window_has_bounds),
    };
    return cmocka_run_group_tests_name("engine/window", tests, NULL, NULL);
}
