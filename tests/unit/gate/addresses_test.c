/*
 * Goal: the gateway counts the event streams of each client address, independently of other
 * addresses.
 * Method: more addresses than the hash table has room for at first. They are removed in another
 * sequence than they were added.
 */
#include "support/test.h"

#include "feed/addresses.h"

enum { ADDRESSES = 1000, STREAMS = 3 };

/* Returns address number `i`. The addresses collide in groups of four, which hash to the same slot
 * of the table. */
static uint64_t
address_of(uint64_t i)
{
    return (i / 4) | (i % 4) << 32;
}

static void
streams_are_counted(void **state)
{
    struct addresses addresses = {0};
    (void)state;
    for (uint64_t n = 0; n < STREAMS; n++) {
        for (uint64_t i = 0; i < ADDRESSES; i++) {
            assert_true(addresses_add(&addresses, address_of(i), STREAMS));
        }
    }
    assert_int_equal(addresses.used, ADDRESSES);
    for (uint64_t i = 0; i < ADDRESSES; i++) {
        assert_false(addresses_add(&addresses, address_of(i), STREAMS));
    }
    for (uint64_t i = 0; i < ADDRESSES; i += 2) {
        for (uint64_t n = 0; n < STREAMS; n++) {
            addresses_remove(&addresses, address_of(i));
        }
    }
    assert_int_equal(addresses.used, ADDRESSES / 2);
    for (uint64_t i = 0; i < ADDRESSES; i++) {
        assert_int_equal(addresses_add(&addresses, address_of(i), STREAMS), i % 2 == 0);
        addresses_remove(&addresses, address_of(i));
    }
    for (uint64_t i = 1; i < ADDRESSES; i += 2) {
        for (uint64_t n = 1; n < STREAMS; n++) {
            addresses_remove(&addresses, address_of(i));
        }
    }
    addresses_free(&addresses);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(streams_are_counted)};
    return cmocka_run_group_tests_name("gate/addresses", tests, NULL, NULL);
}
