/*
 * Goal: each client address may send the allowed number of requests per second and per minute,
 * independently of others.
 * Method: requests at given times, from IPv4 and IPv6 addresses.
 */
#include "support/test.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include "http/rates.h"

static uint32_t
count(struct rates *rates, const char *ip, int64_t now_us)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    if (inet_pton(AF_INET, ip, &v4.sin_addr) == 1) {
        return rates_count(rates, rates_hash_address((const struct sockaddr *)&v4), now_us);
    }
    assert_int_equal(inet_pton(AF_INET6, ip, &v6.sin6_addr), 1);
    return rates_count(rates, rates_hash_address((const struct sockaddr *)&v6), now_us);
}

static void
addresses_are_independent(void **state)
{
    static const char *const ips[] = {"10.0.0.1",        "10.0.0.2",        "::ffff:10.0.0.1",
                                      "::ffff:10.0.0.2", "2001:db8:0:1::1", "2001:db8:0:2::1"};
    struct rates *rates = rates_new(4, 0);
    (void)state;
    for (size_t i = 0; i < sizeof ips / sizeof ips[0]; i++) {
        for (uint32_t n = 0; n < 4; n++) {
            assert_int_equal(count(rates, ips[i], 5000000), 0);
        }
        assert_int_equal(count(rates, ips[i], 5000000), 1);
        assert_int_equal(count(rates, ips[i], 5249999), 1);
        assert_int_equal(count(rates, ips[i], 5250000), 0); /* One quarter of a second later. */
        assert_int_equal(count(rates, ips[i], 5250000), 1);
    }
    /* This address is in the same IPv6 network as an earlier one, so it shares that limit. */
    assert_int_equal(count(rates, "2001:db8:0:2::2", 5250000), 1);
    assert_int_equal(count(rates, "10.0.0.1", 9000000), 0);
    rates_free(rates);
}

static void
both_limits_apply(void **state)
{
    struct rates *rates = rates_new(2, 3);
    (void)state;
    assert_int_equal(count(rates, "10.0.0.1", 5000000), 0);
    assert_int_equal(count(rates, "10.0.0.1", 5000000), 0);
    /* A request that one limit rejects does not count for the other. */
    assert_int_equal(count(rates, "10.0.0.1", 5000000), 1);
    assert_int_equal(count(rates, "10.0.0.1", 6000000), 0);
    assert_int_equal(count(rates, "10.0.0.1", 7000000), 18);
    assert_int_equal(count(rates, "10.0.0.1", 24999999), 1);
    assert_int_equal(count(rates, "10.0.0.1", 25000000), 0);
    rates_free(rates);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(addresses_are_independent),
                                       cmocka_unit_test(both_limits_apply)};
    return cmocka_run_group_tests_name("gate/rates", tests, NULL, NULL);
}
