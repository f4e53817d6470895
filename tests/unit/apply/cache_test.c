/*
 * Goal: the cache never returns an outdated record of an order, and stays within its size limit.
 *     The overlay (a table of the rows that the current entry has changed) is empty after a reset.
 * Method: random puts, gets and trims, compared with an array.
 */
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#include "cache/cache.h"
#include "cache/overlay.h"
#include "common/hash.h"
#include "support/seed.h"

enum { ORDERS = 4000, STEPS = 200000, RECORD_MAX = 700, BYTES_MAX = 700000 };

struct known {
    uint32_t size; /* 0 if no record was put for this order. */
    uint8_t fill;
};

static struct bytes
id_of(uint32_t order, char id[16])
{
    return bytes_make(id, (size_t)snprintf(id, 16, "order-%u", order));
}

static uint64_t
hash_of(uint32_t order)
{
    char id[16];
    return hash_xxh64(id_of(order, id));
}

static void
returns_the_last_record_or_none(void **state)
{
    static struct known known[ORDERS];
    uint64_t prng = seed_init();
    struct cache *cache = cache_open(BYTES_MAX);
    uint32_t hits = 0, misses = 0;
    (void)state;
    for (uint32_t step = 0; step < STEPS; step++) {
        char id[16];
        uint8_t record[RECORD_MAX];
        uint32_t order = (uint32_t)seed_below(&prng, ORDERS);
        if (seed_below(&prng, 2) == 0) {
            known[order].size = (uint32_t)(1 + seed_below(&prng, RECORD_MAX));
            known[order].fill = (uint8_t)seed_next(&prng);
            memset(record, known[order].fill, known[order].size);
            cache_put(cache, id_of(order, id), hash_of(order),
                      bytes_make(record, known[order].size));
        }
        struct bytes found;
        if (cache_get(cache, id_of(order, id), hash_of(order), &found)) {
            memset(record, known[order].fill, known[order].size);
            assert_true(bytes_equal(found, bytes_make(record, known[order].size)));
            hits++;
        } else {
            misses++;
        }
        if (step % 100 == 0) {
            cache_trim(cache);
            assert_true(cache_bytes(cache) <= BYTES_MAX + BYTES_MAX / QO_CACHE_OVER_SHARE);
        }
    }
    assert_true(hits > 0 && misses > 0 && cache_count(cache) > 0);
    cache_close(cache);
}

/* A lost record could be the only copy of a change that the store does not have yet. The table
 * doubles several times, and stops growing at a size that is no power of two. */
static void
loses_no_record_while_the_table_grows(void **state)
{
    enum { COUNT = 50000 };
    uint64_t prng = seed_init();
    struct cache *cache = cache_open(10000000);
    char id[16];
    struct bytes found;
    (void)state;
    assert_true(cache_bytes(cache) < 10000);
    for (uint32_t order = 0; order < COUNT; order++) {
        cache_put(cache, id_of(order, id), hash_of(order), id_of(order, id));
        uint32_t earlier = (uint32_t)seed_below(&prng, order + 1);
        assert_true(cache_get(cache, id_of(earlier, id), hash_of(earlier), &found));
    }
    for (uint32_t order = 0; order < COUNT; order++) {
        assert_true(cache_get(cache, id_of(order, id), hash_of(order), &found));
        assert_true(bytes_equal(found, id_of(order, id)));
    }
    assert_int_equal(cache_count(cache), COUNT);
    cache_close(cache);
}

/* A scan uses each record once. It does not evict a record that was used several times before, even
 * if the scan fills the cache one and a half times. */
static void
a_scan_evicts_no_frequent_record(void **state)
{
    enum { OFTEN, ONCE, SCANNED };
    struct cache *cache = cache_open(100000);
    char id[16];
    struct bytes found, record = bytes_text("0123456789012345678901234567890123456789");
    uint64_t full = 0;
    uint32_t order = SCANNED, count = 0;
    (void)state;
    cache_put(cache, id_of(ONCE, id), hash_of(ONCE), record);
    cache_put(cache, id_of(OFTEN, id), hash_of(OFTEN), record);
    for (uint32_t entry = 0; entry < 5; entry++) {
        assert_true(cache_get(cache, id_of(OFTEN, id), hash_of(OFTEN), &found));
        cache_trim(cache);
    }
    for (; full == 0 || 2 * count < 3 * full; order++) {
        cache_put(cache, id_of(order, id), hash_of(order), record);
        cache_trim(cache);
        count += full > 0;
        full = full == 0 && cache_count(cache) < order - 1 ? cache_count(cache) : full;
    }
    assert_true(full > 100 && cache_count(cache) <= full + full / QO_CACHE_OVER_SHARE);
    assert_true(cache_get(cache, id_of(OFTEN, id), hash_of(OFTEN), &found));
    assert_false(cache_get(cache, id_of(ONCE, id), hash_of(ONCE), &found));
    cache_close(cache);
}

static void
an_overlay_is_reset_at_once(void **state)
{
    struct overlay overlay = {0};
    static char keys[2000][16];
    struct bytes value;
    (void)state;
    for (uint32_t round = 0; round < 3; round++) {
        for (uint32_t i = 0; i < 2000; i++) { /* The overlay's table grows during this loop. */
            struct bytes key = id_of(i, keys[i]);
            assert_false(overlay_get(&overlay, key, &value));
            overlay_put(&overlay, key, BYTES_NONE);
            assert_true(overlay_get(&overlay, key, &value) && value.data == NULL);
            overlay_put(&overlay, key, key);
        }
        for (uint32_t i = 0; i < 2000; i++) {
            struct bytes key = bytes_text(keys[i]);
            assert_true(overlay_get(&overlay, key, &value) && bytes_equal(key, value));
        }
        assert_int_equal(overlay.count, 2000);
        overlay_reset(&overlay);
    }
    overlay_free(&overlay);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(returns_the_last_record_or_none),
        cmocka_unit_test(loses_no_record_while_the_table_grows),
        cmocka_unit_test(a_scan_evicts_no_frequent_record),
        cmocka_unit_test(an_overlay_is_reset_at_once),
    };
    return cmocka_run_group_tests_name("apply/cache", tests, NULL, NULL);
}
