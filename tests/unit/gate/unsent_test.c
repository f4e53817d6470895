/*
 * Goal: unsent responses have the limits that the manual states.
 * Method: owners add responses until one is rejected.
 */
#include "support/test.h"

#include "gate_limits.h"
#include "http/unsent.h"

static struct unsent responses[256];
static size_t count;

/* Returns how many responses of 1 MiB were admitted. */
static size_t
fill(struct unsent empty, size_t limit)
{
    size_t before = count;
    do {
        responses[count] = empty;
    } while (unsent_add(&responses[count++], QO_MIB(1ull), limit) == UNSENT_ADMITTED);
    return count - before - 1;
}

static void
shares_shrink_before_the_limit_is_reached(void **state)
{
    (void)state;
    for (uint64_t owner = 1; owner <= 37; owner++) {
        size_t expected = owner <= 4 ? 8 : owner <= 36 ? 1 : 0;
        assert_int_equal(fill((struct unsent){.owner = owner}, GATE_RESULTS_BYTES_MAX), expected);
    }
    assert_int_equal(fill((struct unsent){0}, GATE_RESPONSES_BYTES_MAX), 96 - 64);
    struct unsent small = {.owner = 1};
    assert_int_equal(unsent_add(&small, QO_KIB(32ull), GATE_RESULTS_BYTES_MAX), UNSENT_ADMITTED);
    while (count > 0) {
        unsent_remove(&responses[--count]);
    }
}

static void
a_single_response_may_exceed_the_share(void **state)
{
    struct unsent first = {.owner = 1}, second = {.owner = 1};
    (void)state;
    assert_int_equal(unsent_add(&first, QO_MIB(9ull), GATE_RESULTS_BYTES_MAX), UNSENT_ADMITTED);
    assert_int_equal(unsent_add(&second, QO_MIB(1ull), GATE_RESULTS_BYTES_MAX), UNSENT_OVER_SHARE);
    unsent_remove(&first);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shares_shrink_before_the_limit_is_reached),
        cmocka_unit_test(a_single_response_may_exceed_the_share),
    };
    return cmocka_run_group_tests_name("gate/unsent", tests, NULL, NULL);
}
