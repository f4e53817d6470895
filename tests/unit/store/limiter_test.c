/*
 * Goal: no thread stays in RocksDB's rate limiter after the last request of another thread.
 * Method: one thread waits for a refill, and a second one arrives at about the time of that refill.
 * Without the watchdog, one of the rounds soon hangs.
 */
#include "support/test.h"

#include <pthread.h>

#include "common/clock.h"
#include "rocks/limiter.h"

enum { ROUNDS = 60, FIRST_DELAY_US = 1900, DELAY_STEP_US = 5 };

static void *
request_refill(void *limiter)
{
    limiter_request_refill(limiter);
    return limiter;
}

static void
every_request_is_granted(void **state)
{
    rocksdb_options_t *options = rocksdb_options_create();
    struct limiter *limiter = limiter_open(options, 0);
    (void)state;
    for (int64_t round = 0; round < ROUNDS; round++) {
        pthread_t first;
        void *result = NULL;
        limiter_request_refill(limiter);
        int64_t arrival_us = clock_monotonic_us() + FIRST_DELAY_US + round * DELAY_STEP_US;
        assert_int_equal(pthread_create(&first, NULL, request_refill, limiter), 0);
        while (clock_monotonic_us() < arrival_us) {
            /* A sleep would not be precise enough. */
        }
        limiter_request_refill(limiter);
        assert_int_equal(pthread_join(first, &result), 0);
        assert_ptr_equal(result, limiter);
    }
    limiter_close(limiter);
    rocksdb_options_destroy(options);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_request_is_granted)};
    return cmocka_run_group_tests_name("store/limiter", tests, NULL, NULL);
}
