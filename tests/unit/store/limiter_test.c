/*
 * Goal: no thread stays in RocksDB's rate limiter after the last request of another thread.
 * Method: one thread waits for a refill, and a second one arrives at about the time of that refill.
 * Without the watchdog, one of the rounds soon hangs. Other tests block the watchdog's own request
 * until the next one, as a lost wake-up does.
 */
#include "support/test.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "common/clock.h"
#include "rocks/limiter.h"

enum { ROUNDS = 60, FIRST_DELAY_US = 1900, DELAY_STEP_US = 5 };

#define REQUEST "_ZN7rocksdb18GenericRateLimiter7RequestElNS_3Env10IOPriorityEPNS_10StatisticsE"
typedef void request_fn(void *object, int64_t bytes, int priority, void *statistics);
request_fn real_request __asm__("__real_" REQUEST);
request_fn wrapped_request __asm__("__wrap_" REQUEST);

static atomic_bool blocks_next;
static sem_t blocked, next_request, woken;

void
wrapped_request(void *object, int64_t bytes, int priority, void *statistics)
{
    if (atomic_exchange(&blocks_next, false)) {
        (void)sem_post(&blocked);
        (void)sem_wait(&next_request);
        (void)sem_post(&woken);
    } else {
        (void)sem_post(&next_request);
        real_request(object, bytes, priority, statistics);
    }
}

static int
reset_semaphores(void **state)
{
    (void)state;
    return sem_init(&blocked, 0, 0) || sem_init(&next_request, 0, 0) || sem_init(&woken, 0, 0);
}

static struct limiter *
open_with_blocked_watchdog(void)
{
    rocksdb_options_t *options = rocksdb_options_create();
    atomic_store(&blocks_next, true);
    struct limiter *limiter = limiter_open(options, 0);
    rocksdb_options_destroy(options);
    assert_int_equal(sem_wait(&blocked), 0);
    return limiter;
}

static void
one_watchdog_wakes_the_other(void **state)
{
    struct limiter *limiter = open_with_blocked_watchdog();
    (void)state;
    assert_int_equal(sem_wait(&woken), 0);
    limiter_close(limiter);
}

static void
closing_wakes_a_watchdog(void **state)
{
    (void)state;
    limiter_close(open_with_blocked_watchdog());
    assert_int_equal(sem_trywait(&woken), 0);
}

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
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(every_request_is_granted, reset_semaphores),
        cmocka_unit_test_setup(one_watchdog_wakes_the_other, reset_semaphores),
        cmocka_unit_test_setup(closing_wakes_a_watchdog, reset_semaphores),
    };
    return cmocka_run_group_tests_name("store/limiter", tests, NULL, NULL);
}
