/*
 * Goal: members start their automatic cleanings at different times, at most one period after
 *     an erasure, and no more often than that while erasures continue.
 * Method: seeded times of the first erasure, for each size of a cluster and each period.
 */
#include "support/test.h"

#include <stdlib.h>

#include "common/limits.h"
#include "retention/clean_delay.h"
#include "support/seed.h"

static void
check_starts(const int64_t *starts, int64_t cycle_us, uint32_t members)
{
    for (uint32_t a = 0; a < members; a++) {
        for (uint32_t b = 0; b < a; b++) {
            int64_t apart_us = llabs(starts[a] - starts[b]) % cycle_us;
            assert_in_range(apart_us, cycle_us / members - CLEAN_DELAY_MIN_US,
                            cycle_us - cycle_us / members + CLEAN_DELAY_MIN_US);
        }
    }
}

/* Each cleaning is followed by another erasure within seconds, as with a retention period. */
static void
members_take_turns(void **state)
{
    uint64_t seed = seed_init();
    (void)state;
    for (uint32_t round = 0; round < 2000; round++) {
        uint32_t members = 1 + round % QO_MEMBERS_MAX;
        enum { PERIODS = QO_CLEAN_PERIOD_HOURS_MAX - QO_CLEAN_PERIOD_HOURS_DEFAULT + 1 };
        int64_t cycle_us = (QO_CLEAN_PERIOD_HOURS_DEFAULT + round % PERIODS) * INT64_C(3600000000);
        int64_t first_us = (int64_t)seed_below(&seed, UINT64_C(1) << 52), starts[QO_MEMBERS_MAX];
        for (uint32_t cycle = 0; cycle < 100; cycle++) {
            for (uint32_t rank = 0; rank < members; rank++) {
                int64_t erased_us =
                    cycle == 0 ? first_us : starts[rank] + (int64_t)seed_below(&seed, 10000000);
                int64_t delay_us = clean_delay_us(erased_us, cycle_us, rank, members);
                assert_in_range(delay_us, cycle == 0 ? CLEAN_DELAY_MIN_US : cycle_us - 60000000,
                                cycle_us);
                starts[rank] = erased_us + delay_us;
            }
            check_starts(starts, cycle_us, members);
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(members_take_turns)};
    return cmocka_run_group_tests_name("server/clean_delay", tests, NULL, NULL);
}
