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
};

struct limiter {
    rocksdb_ratelimiter_t *handle;
    int64_t refill_bytes;
    pthread_t watchdog;
    sem_t closing;
};

#if QO_ROCKSDB_MAJOR < 9

/* The C API cannot make a request, so these declarations name two methods of GenericRateLimiter.
 * Their symbols include the types of the parameters, so a mismatch fails to link. */
enum { IO_USER = 3, IO_TOTAL = 4 }; /* From Env::IOPriority. */
void generic_limiter_request(void *object, int64_t bytes, int priority, void *statistics) __asm__(
    "_ZN7rocksdb18GenericRateLimiter7RequestElNS_3Env10IOPriorityEPNS_10StatisticsE");
int64_t generic_limiter_granted(const void *object, int priority) __asm__(
    "_ZNK7rocksdb18GenericRateLimiter20GetTotalBytesThroughENS_3Env10IOPriorityE");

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

static void *
run_watchdog(void *context)
{
    struct limiter *limiter = context;
    for (;;) {
        int64_t granted = generic_limiter_granted(object_of(limiter), IO_TOTAL);
        struct timespec until =
            clock_condition_until(clock_monotonic_us() + LIMITER_WATCH_MS * INT64_C(1000));
        if (sem_clockwait(&limiter->closing, CLOCK_MONOTONIC, &until) == 0) {
            return NULL;
        }
        if (generic_limiter_granted(object_of(limiter), IO_TOTAL) == granted) {
            limiter_request_refill(limiter);
        }
    }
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
    (void)sem_init(&limiter->closing, 0, 0);
    int failed = pthread_create(&limiter->watchdog, NULL, run_watchdog, limiter);
    QO_ASSERT(failed == 0);
#endif
    return limiter;
}

void
limiter_close(struct limiter *limiter)
{
#if QO_ROCKSDB_MAJOR < 9
    (void)sem_post(&limiter->closing);
    limiter_request_refill(limiter); /* The watchdog can miss its wake-up too. */
    (void)pthread_join(limiter->watchdog, NULL);
    (void)sem_destroy(&limiter->closing);
#endif
    rocksdb_ratelimiter_destroy(limiter->handle);
    mem_free(limiter);
}
