/*
 * Goal: a ring never loses, duplicates or reorders items, and detects when it is full or empty.
 * Method: random pushes and pops, compared with a model of two counters; then two real threads.
 */
#include "support/test.h"

#include <pthread.h>

#include "common/clock.h"
#include "common/ring.h"
#include "support/seed.h"

enum { ITEMS = 100000 };
static uint32_t items[ITEMS]; /* The n-th item pushed is always &items[n]. */

struct ring_case {
    const char *name;
    uint32_t capacity, start; /* Both counters of the ring begin at `start`. */
};

static void
compare_with_model(const struct ring_case *c, uint64_t *prng)
{
    struct ring ring;
    void *slots[64];
    /* `in` and `out` are the model: they count the pushed and the popped items. */
    uint32_t in = 0, out = 0, full = 0, empty = 0;
    ring_init(&ring, slots, c->capacity);
    atomic_store(&ring.pushed, c->start);
    atomic_store(&ring.popped, c->start);
    for (uint32_t step = 0; step < ITEMS; step++) {
        bool right;
        /* Mostly pushes, then mostly pops, so that the ring gets full and empty. */
        if (seed_next(prng) % 100 < (step / 500 % 2 == 0 ? 80 : 20)) {
            bool took = ring_push(&ring, &items[in]);
            right = took == (in - out < c->capacity);
            in += took;
            full += !took;
        } else {
            void *item = ring_pop(&ring);
            right = item == (out < in ? &items[out] : NULL);
            out += item != NULL;
            empty += item == NULL;
        }
        uint32_t older = (uint32_t)seed_below(prng, c->capacity + 1);
        right = right && ring_count(&ring) == in - out &&
                ring_peek(&ring, older) == (out + older < in ? &items[out + older] : NULL);
        if (!right) {
            fail_msg("%s: step %u, in %u, out %u", c->name, step, in, out);
        }
    }
    assert_true(full > 0 && empty > 0);
}

static void
keeps_items_in_order(void **state)
{
    static const struct ring_case cases[] = {
        {"smallest", 2, 0},
        {"usual", 64, 0},
        {"counters wrap", 8, UINT32_MAX - 20},
    };
    uint64_t prng = seed_init();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        compare_with_model(&cases[i], &prng);
    }
}

/* Returns NULL if every item arrived in order, with the value that was written before its push. */
static void *
consume(void *arg)
{
    struct ring *ring = arg;
    bool right = true; /* The main thread asserts it: cmocka works on one thread. */
    for (uint32_t n = 0; n < ITEMS;) {
        uint32_t *item = ring_pop(ring);
        if (item != NULL) {
            right = right && item == &items[n] && *item == n;
            n++;
        }
    }
    return right ? NULL : ring;
}

static void
passes_items_between_two_threads(void **state)
{
    struct ring ring;
    void *slots[16], *wrong;
    pthread_t consumer;
    (void)state;
    ring_init(&ring, slots, 16);
    assert_int_equal(pthread_create(&consumer, NULL, consume, &ring), 0);
    for (uint32_t n = 0; n < ITEMS;) {
        items[n] = n;
        n += ring_push(&ring, &items[n]);
    }
    assert_int_equal(pthread_join(consumer, &wrong), 0);
    assert_null(wrong);
    assert_null(ring_pop(&ring));
}

/* `pending` works like the flag of uv_async_send(), whose system calls would make the race too rare
 * for a short test. */
static struct {
    struct ring ring;
    alignas(QO_CACHE_LINE) atomic_bool pending;
    alignas(QO_CACHE_LINE) atomic_bool has_sent, has_ended;
} waking;

static void *
send_bursts(void *arg)
{
    for (uint32_t round = 0; !waking.has_ended; round++) {
        if (waking.has_sent) {
            continue;
        }
        for (uint32_t n = 0; n <= round % 16 && ring_push(&waking.ring, items); n++) {
            ring_fence();
            if (!atomic_load_explicit(&waking.pending, memory_order_relaxed)) {
                waking.pending = true;
            }
        }
        waking.has_sent = true;
    }
    return arg;
}

static void
loses_no_wake_up(void **state)
{
    static void *slots[16];
    pthread_t producer;
    uint32_t stranded = 0;
    (void)state;
    ring_init(&waking.ring, slots, 16);
    assert_int_equal(pthread_create(&producer, NULL, send_bursts, NULL), 0);
    for (int64_t end_us = clock_monotonic_us() + 300000; clock_monotonic_us() < end_us;) {
        bool has_sent = waking.has_sent;
        if (atomic_exchange(&waking.pending, false)) {
            ring_fence();
            while (ring_pop(&waking.ring) != NULL) {
            }
        } else if (has_sent) {
            stranded += ring_count(&waking.ring);
            waking.has_sent = false;
        }
    }
    waking.has_ended = true;
    assert_int_equal(pthread_join(producer, NULL), 0);
    assert_int_equal(stranded, 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keeps_items_in_order),
        cmocka_unit_test(passes_items_between_two_threads),
        cmocka_unit_test(loses_no_wake_up),
    };
    return cmocka_run_group_tests_name("common/ring", tests, NULL, NULL);
}
