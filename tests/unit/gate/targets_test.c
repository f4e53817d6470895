/*
 * Goal: webhooks reach only the origins that the operator allows. If all public hosts are allowed,
 *     webhooks reach only addresses on the internet.
 * Method: tables of URLs and of addresses. Nothing is contacted.
 */
#include <arpa/inet.h>
#include <netinet/in.h>

#include "support/test.h"

#include "webhooks/targets.h"

static void
only_allowed_origins_are_targets(void **state)
{
    static const struct {
        const char *url;
        enum target target;
    } urls[] = {
        {"https://shop.example/events?x=1", TARGET_ALLOWED},
        {"https://SHOP.example:443/", TARGET_ALLOWED},
        {"https://shop.example:8443/", TARGET_REFUSED},
        {"http://shop.example/", TARGET_REFUSED},
        {"https://shop.example.other.example/", TARGET_REFUSED},
        {"https://shop.example@other.example/", TARGET_REFUSED},
        {"https://other.example/?https://shop.example/", TARGET_REFUSED},
        {"http://127.0.0.1:8025/hook", TARGET_ALLOWED},
        {"http://127.0.0.1:8026/hook", TARGET_REFUSED},
        {"http://[::1]:8025/", TARGET_ALLOWED},
        {"ftp://shop.example/", TARGET_REFUSED},
        {"file:///etc/hostname", TARGET_REFUSED},
        {"shop.example", TARGET_REFUSED},
        {"", TARGET_REFUSED},
    };
    struct targets targets = {0};
    (void)state;
    assert_true(targets_add(&targets, "https://shop.example"));
    assert_true(targets_add(&targets, "http://127.0.0.1:8025"));
    assert_true(targets_add(&targets, "http://[::1]:8025"));
    for (size_t i = 0; i < sizeof urls / sizeof urls[0]; i++) {
        if (targets_find(&targets, urls[i].url) != urls[i].target) {
            fail_msg("%s", urls[i].url);
        }
    }
    assert_true(targets_add(&targets, "https://*"));
    assert_int_equal(targets_find(&targets, "https://other.example:8443/"), TARGET_PUBLIC);
    assert_int_equal(targets_find(&targets, "https://shop.example/"), TARGET_ALLOWED);
    assert_int_equal(targets_find(&targets, "http://other.example/"), TARGET_REFUSED);
}

static void
invalid_origins_are_rejected(void **state)
{
    static const char *const origins[] = {
        "",         "shop.example",       "https://shop.example/path", "http://*",
        "https://", "ftp://shop.example", "https://*.example"};
    struct targets targets = {0};
    (void)state;
    for (size_t i = 0; i < sizeof origins / sizeof origins[0]; i++) {
        if (targets_add(&targets, origins[i])) {
            fail_msg("%s", origins[i]);
        }
    }
    for (uint32_t i = 0; i < GATE_WEBHOOK_ORIGINS_MAX; i++) {
        assert_true(targets_add(&targets, "https://shop.example"));
    }
    assert_false(targets_add(&targets, "https://shop.example"));
}

static bool
is_public(const char *text)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    if (inet_pton(AF_INET, text, &v4.sin_addr) == 1) {
        return address_is_public((const struct sockaddr *)&v4);
    }
    assert_int_equal(inet_pton(AF_INET6, text, &v6.sin6_addr), 1);
    return address_is_public((const struct sockaddr *)&v6);
}

static void
special_addresses_are_not_public(void **state)
{
    static const char *const open[] = {
        "1.1.1.1",     "9.255.255.255", "11.0.0.0",     "100.63.0.1",     "100.128.0.1",
        "126.0.0.1",   "128.0.0.1",     "169.253.0.1",  "172.15.0.1",     "172.32.0.1",
        "192.167.0.1", "192.169.0.1",   "198.17.0.1",   "198.20.0.1",     "223.255.255.255",
        "2600::1",     "2001:200::1",   "2a00:1450::1", "::ffff:1.1.1.1", "64:ff9b::1.1.1.1"};
    static const char *const closed[] = {"0.0.0.0",
                                         "10.0.0.1",
                                         "100.64.0.1",
                                         "100.127.255.255",
                                         "127.0.0.1",
                                         "127.255.255.255",
                                         "169.254.169.254",
                                         "172.16.0.1",
                                         "172.31.255.255",
                                         "192.0.0.1",
                                         "192.0.2.1",
                                         "192.168.1.1",
                                         "198.18.0.1",
                                         "198.19.255.255",
                                         "198.51.100.1",
                                         "203.0.113.1",
                                         "224.0.0.1",
                                         "240.0.0.1",
                                         "255.255.255.255",
                                         "::",
                                         "::1",
                                         "::ffff:127.0.0.1",
                                         "::ffff:10.0.0.1",
                                         "64:ff9b::10.0.0.1",
                                         "64:ff9b:1::1",
                                         "100::1",
                                         "2001::1",
                                         "2001:db8::1",
                                         "2002:7f00:1::1",
                                         "3fff::1",
                                         "fc00::1",
                                         "fd00::1",
                                         "fe80::1",
                                         "ff02::1",
                                         "::127.0.0.1"};
    const struct sockaddr other = {.sa_family = AF_UNIX};
    (void)state;
    for (size_t i = 0; i < sizeof open / sizeof open[0]; i++) {
        if (!is_public(open[i])) {
            fail_msg("%s is public", open[i]);
        }
    }
    for (size_t i = 0; i < sizeof closed / sizeof closed[0]; i++) {
        if (is_public(closed[i])) {
            fail_msg("%s is not public", closed[i]);
        }
    }
    assert_false(address_is_public(&other));
}

static void
with_a_proxy_the_url_must_look_public(void **state)
{
    static const char *const refused[] = {
        "https://localhost/",   "https://LOCALHOST./",           "https://a.localhost:8443/",
        "https://127.0.0.1/",   "https://127.0.0.1./",           "https://127.1/",
        "https://0x7f000001/",  "https://2130706433/",           "https://10.0.0.1/",
        "https://[::1]/",       "https://[::ffff:10.0.0.1]/",    "https://[fe80::1%25lo]/",
        "https://%6cocalhost/", "https://\xef\xbd\x8cocalhost/", "https://localhost../",
        "https://1.2.3.4.5/",
    };
    struct targets targets = {0};
    (void)state;
    assert_false(targets_set_proxy(&targets, "socks5://proxy.example"));
    assert_true(targets_set_proxy(&targets, "http://proxy.example:3128"));
    assert_true(targets_add(&targets, "https://*"));
    assert_true(targets_add(&targets, "https://10.0.0.2"));
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        if (targets_find(&targets, refused[i]) != TARGET_REFUSED) {
            fail_msg("%s", refused[i]);
        }
    }
    assert_int_equal(targets_find(&targets, "https://1shop.example./"), TARGET_PUBLIC);
    assert_int_equal(targets_find(&targets, "https://1.1.1.1/"), TARGET_PUBLIC);
    assert_int_equal(targets_find(&targets, "https://[2600::1]/"), TARGET_PUBLIC);
    assert_int_equal(targets_find(&targets, "https://10.0.0.2/"), TARGET_ALLOWED);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_allowed_origins_are_targets),
        cmocka_unit_test(invalid_origins_are_rejected),
        cmocka_unit_test(with_a_proxy_the_url_must_look_public),
        cmocka_unit_test(special_addresses_are_not_public),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
