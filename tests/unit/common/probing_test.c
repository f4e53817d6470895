/*
 * Goal: a table contains exactly the keys that were added and not removed, whatever the hash is.
 * Method: random changes, compared with an array of flags, with a good, a weak and a constant hash.
 */
#include "support/test.h"

#include <stdbool.h>
#include <string.h>

#include "common/probing.h"
#include "support/seed.h"

enum { KEYS = 512, STEPS = 40000 };

struct slot {
    uint64_t key, put;
};

static uint64_t
good_hash(const void *key)
{
    return probing_spread(*(const uint64_t *)key);
}

static uint64_t
weak_hash(const void *key)
{
    return *(const uint64_t *)key / 16;
}

/* All searches begin at the last slot, so that they continue at the first one. */
static uint64_t
constant_hash(const void *key)
{
    (void)key;
    return UINT64_MAX;
}

static void
compare_with_flags(uint64_t (*hash)(const void *key), uint64_t *prng)
{
    const struct probing probing = {sizeof(struct slot), sizeof(uint64_t), hash};
    bool there[KEYS] = {false};
    uint64_t capacity = 4, count = 0;
    struct slot *slots = probing_grow(&probing, NULL, 0, capacity);
    for (uint32_t step = 0; step < STEPS; step++) {
        uint64_t key = seed_below(prng, KEYS);
        struct slot *slot = probing_find(&probing, slots, capacity, &key);
        if (probing_free(&probing, slot) == there[key]) {
            fail_msg("step %u, key %u", step, (unsigned)key);
        }
        bool puts = seed_below(prng, 100) < (step / 5000 % 2 == 0 ? 70u : 30u);
        if (puts && !there[key]) {
            *slot = (struct slot){key, step + 1};
            count++;
        } else if (!puts && there[key]) {
            probing_remove(&probing, slots, capacity, slot);
            count--;
        }
        there[key] = puts;
        if (count * 2 > capacity) {
            slots = probing_grow(&probing, slots, capacity, capacity * 2);
            capacity *= 2;
        }
    }
    assert_true(capacity >= KEYS);
    mem_free(slots);
}

static void
contains_the_added_keys(void **state)
{
    uint64_t prng = seed_init();
    (void)state;
    compare_with_flags(good_hash, &prng);
    compare_with_flags(weak_hash, &prng);
    compare_with_flags(constant_hash, &prng);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(contains_the_added_keys),
    };
    return cmocka_run_group_tests_name("common/probing", tests, NULL, NULL);
}
