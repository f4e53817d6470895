/* See limiter.h. Thread: as described there. */
#include "limiter.h"

#include <pthread.h>
#include <semaphore.h>
#include <time.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"

enum {
    DEFAULT_BYTES_PER_S = 128 * 1024 * 1024, /* Guessed: the spare bandwidth of a shared disk. */
    /* The log's appends wait behind the bytes of one refill, so it is small: see decision 0014. */
    REFILL_US = 2000,
    FAIRNESS = 10,
    WATCHDOGS = 2,
};

struct limiter {
    rocksdb_ratelimiter_t *handle;
    int64_t refill_bytes;
    pthread_t watchdogs[WATCHDOGS];
    pthread_mutex_t turn; /* Held by the watchdog that waits for the next tick. */
    sem_t closing, exited;
};

#if QO_ROCKSDB_MAJOR < 9

/* The C API cannot make a request, so this declaration names a method of GenericRateLimiter. Its
 * symbol includes the types of the parameters, so a mismatch fails to link. Inline methods cannot
 * be called like this, because some builds of RocksDB do not export them. */
enum { IO_USER = 3 }; /* From Env::IOPriority. */
void generic_limiter_request(void *object, int64_t bytes, int priority, void *statistics) __asm__(
    "_ZN7rocksdb18GenericRateLimiter7RequestElNS_3Env10IOPriorityEPNS_10StatisticsE");

/* The handle consists of a std::shared_ptr, which begins with the object's address. */
static void *
object_of(const struct limiter *limiter)
{
    return *(void **)limiter->handle;
}

void
limiter_request_refill(struct limiter *limiter)
{
    generic_limiter_request(object_of(limiter), limiter->refill_bytes, IO_USER, NULL);
}

static bool
acquire_within_tick(sem_t *semaphore)
{
    struct timespec until =
        clock_condition_until(clock_monotonic_us() + LIMITER_WATCH_MS * INT64_C(1000));
    return sem_clockwait(semaphore, CLOCK_MONOTONIC, &until) == 0;
}

static void *
run_watchdog(void *context)
{
    struct limiter *limiter = context;
    for (;;) {
        (void)pthread_mutex_lock(&limiter->turn);
        bool is_closing = acquire_within_tick(&limiter->closing);
        (void)pthread_mutex_unlock(&limiter->turn);
        if (is_closing) {
            (void)sem_post(&limiter->exited);
            return NULL;
        }
        limiter_request_refill(limiter);
    }
}

static void
start_watchdogs(struct limiter *limiter)
{
    (void)pthread_mutex_init(&limiter->turn, NULL);
    (void)sem_init(&limiter->closing, 0, 0);
    (void)sem_init(&limiter->exited, 0, 0);
    for (int i = 0; i < WATCHDOGS; i++) {
        int failed = pthread_create(&limiter->watchdogs[i], NULL, run_watchdog, limiter);
        QO_ASSERT(failed == 0);
    }
}

static void
stop_watchdogs(struct limiter *limiter)
{
    for (int i = 0; i < WATCHDOGS; i++) {
        (void)sem_post(&limiter->closing);
        while (!acquire_within_tick(&limiter->exited)) {
            limiter_request_refill(limiter); /* The last watchdog has missed its wake-up. */
        }
    }
    for (int i = 0; i < WATCHDOGS; i++) {
        (void)pthread_join(limiter->watchdogs[i], NULL);
    }
    (void)sem_destroy(&limiter->exited);
    (void)sem_destroy(&limiter->closing);
    (void)pthread_mutex_destroy(&limiter->turn);
}

#endif

struct limiter *
limiter_open(rocksdb_options_t *options, uint64_t bytes_per_s)
{
    int64_t rate = bytes_per_s == 0 ? DEFAULT_BYTES_PER_S : (int64_t)bytes_per_s;
    struct limiter *limiter = mem_zalloc(sizeof *limiter);
    limiter->handle = rocksdb_ratelimiter_create(rate, REFILL_US, FAIRNESS);
    limiter->refill_bytes = rate * REFILL_US / 1000000;
    rocksdb_options_set_ratelimiter(options, limiter->handle);
#if QO_ROCKSDB_MAJOR < 9
    start_watchdogs(limiter);
#endif
    return limiter;
}

void
limiter_close(struct limiter *limiter)
{
#if QO_ROCKSDB_MAJOR < 9
    stop_watchdogs(limiter);
#endif
    rocksdb_ratelimiter_destroy(limiter->handle);
    mem_free(limiter);
}
