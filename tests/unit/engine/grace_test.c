/* Tests the rules for the grace period after an outage, and its encoding. */
#include "support/test.h"

#include "common/hash.h"
#include "common/limits.h"
#include "grace_format.h"

#define SECOND INT64_C(1000000)
#define MAX_US (30 * SECOND)

static const struct grace sample = {.term = 3,
                                    .probed_at = 100 * SECOND,
                                    .probed_us = 10 * SECOND,
                                    .took_us = 300,
                                    .left_us = 7 * SECOND,
                                    .phase_began_at = 90 * SECOND,
                                    .phase_us = 5 * SECOND,
                                    .released_until = SECOND};

static bool
probe_after(struct grace *grace, int64_t us, int64_t took_us)
{
    return grace_advance(
        grace, (struct grace_probe){grace->term, grace->probed_at + us, took_us, 0}, MAX_US);
}

static bool
interrupt(struct grace *grace, int64_t us)
{
    return probe_after(grace, us, 0);
}

static void
serve(struct grace *grace, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        assert_false(probe_after(grace, SECOND, 0));
    }
}

static void
grace_is_as_long_as_the_outage(void **state)
{
    struct grace grace = {0};
    (void)state;
    assert_true(interrupt(&grace, 10 * SECOND));
    serve(&grace, 9);
    assert_int_equal(grace_horizon(&grace), 0);
    serve(&grace, 1);
    assert_int_equal(grace_horizon(&grace), 20 * SECOND);
    assert_true(interrupt(&grace, 3600 * SECOND));
    assert_int_equal(grace.left_us, MAX_US);
}

static void
a_failover_starts_and_extends_nothing(void **state)
{
    struct grace grace = {0};
    const int64_t longest_us = QO_OUTAGE_MS_MIN * INT64_C(1000) - 1;
    (void)state;
    assert_false(interrupt(&grace, longest_us));
    assert_int_equal(grace.left_us, 0);
    (void)interrupt(&grace, 10 * SECOND);
    assert_false(interrupt(&grace, longest_us));
    assert_int_equal(grace.left_us, 10 * SECOND - longest_us);
}

static void
a_slow_probe_does_not_use_up_its_own_grace(void **state)
{
    struct grace grace = {0};
    (void)state;
    assert_true(probe_after(&grace, SECOND, SECOND));
    serve(&grace, 1);
    assert_int_equal(grace.left_us, 2 * SECOND);
}

static void
an_outage_late_in_a_grace_gets_its_own(void **state)
{
    struct grace grace = {0};
    (void)state;
    for (int i = 0; i < 2; i++) {
        (void)interrupt(&grace, MAX_US);
        serve(&grace, 29);
        assert_int_equal(grace_horizon(&grace), 0);
    }
    serve(&grace, 1);
    assert_int_equal(grace_horizon(&grace), grace.probed_at);
}

static void
recurring_outages_release_only_old_deadlines(void **state)
{
    struct grace grace = {0};
    (void)state;
    for (int i = 0; i < 100; i++) {
        (void)interrupt(&grace, 20 * SECOND);
        serve(&grace, 10);
        int64_t served_us = (grace.probed_at - grace_horizon(&grace)) / 3;
        assert_in_range(served_us, grace_horizon(&grace) == 0 ? 0 : 2 * MAX_US, 6 * MAX_US);
    }
}

static void
slow_commits_do_not_starve_timeouts(void **state)
{
    struct grace grace = {0};
    (void)state;
    for (int i = 0; i < 1000; i++) {
        assert_true(probe_after(&grace, SECOND, SECOND));
        assert_in_range(grace.probed_at - grace_horizon(&grace), SECOND,
                        2 * SECOND * GRACE_PHASE_OUTAGES);
    }
}

static void
a_leader_applies_its_own_setting(void **state)
{
    struct grace grace = sample;
    (void)state;
    (void)grace_advance(&grace, (struct grace_probe){4, 160 * SECOND, 0, 0}, 0);
    assert_int_equal(grace_horizon(&grace), 160 * SECOND);
}

static void
a_leader_with_an_earlier_clock_continues_the_grace(void **state)
{
    struct grace grace = sample;
    (void)state;
    assert_false(interrupt(&grace, -50 * SECOND));
    assert_int_equal(grace.left_us, sample.left_us);
}

static void
a_replaced_leader_is_ignored(void **state)
{
    struct grace grace = {.term = 3, .probed_at = 5 * SECOND};
    (void)state;
    grace_merge(&grace, &(struct grace){.term = 2, .probed_at = 9 * SECOND, .left_us = SECOND});
    grace_merge(&grace, &(struct grace){.term = 3, .probed_at = 4 * SECOND, .left_us = SECOND});
    assert_int_equal(grace.left_us, 0);
    grace_merge(&grace, &(struct grace){.term = 3, .probed_at = 6 * SECOND, .left_us = SECOND});
    assert_int_equal(grace.left_us, SECOND);
}

static void
a_delayed_report_does_not_shorten_the_age(void **state)
{
    struct grace grace = sample, delayed = sample;
    (void)state;
    delayed.probed_us += SECOND;
    grace_merge(&grace, &delayed);
    grace_merge(&delayed, &grace);
    assert_int_equal(delayed.probed_us, sample.probed_us);
}

static void
an_earlier_release_cannot_erase_an_outage(void **state)
{
    uint8_t buffer[GRACE_PARCEL_BYTES];
    struct grace grace = sample, echo;
    (void)state;
    (void)grace_encode_parcel(&sample, 11 * SECOND, buffer);
    assert_false(grace_decode_parcel(bytes_make(buffer, GRACE_HEAD_BYTES - 1), 0, &echo));
    assert_true(grace_decode_parcel(bytes_make(buffer, GRACE_HEAD_BYTES), 200 * SECOND, &echo));
    assert_int_equal(echo.probed_us, 199 * SECOND);
    assert_int_equal(grace_encode_parcel(&echo, 200 * SECOND, buffer).size, GRACE_HEAD_BYTES);
    grace_merge(&grace, &echo);
    assert_int_equal(grace.probed_at, sample.probed_at);
    grace_merge(&echo, &grace);
    assert_int_equal(echo.probed_at, sample.probed_at);
}

static void
a_record_survives_a_rollback(void **state)
{
    const struct grace_clocks saved = {11 * SECOND, 50 * SECOND},
                              now = {211 * SECOND, 250 * SECOND};
    struct engine_grace_record record = grace_encode_record(&sample, saved);
    struct grace grace;
    (void)state;
    assert_true(grace_decode_record(&record, now, &grace));
    assert_memory_equal(&grace, &sample, offsetof(struct grace, is_estimate));
    assert_false(grace.is_estimate);
    assert_int_equal(get_le64(record.bytes + 4), saved.wall_us);
    assert_int_equal(get_le64(record.bytes + 20), SECOND); /* The age. */
    put_le64(record.bytes + 4, 200 * SECOND); /* Release 0.5.0 rewrites the first 44 bytes. */
    assert_false(grace_decode_record(&record, now, &grace));
    put_le32(record.bytes, hash_crc32c(bytes_make(record.bytes + 4, 40)));
    assert_true(grace_decode_record(&record, now, &grace) && grace.is_estimate);
    assert_int_equal(grace.probed_us, 160 * SECOND);
    assert_int_equal(grace.left_us, sample.left_us);
    assert_false(grace_decode_record(&(struct engine_grace_record){0}, now, &grace));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(grace_is_as_long_as_the_outage),
        cmocka_unit_test(a_failover_starts_and_extends_nothing),
        cmocka_unit_test(a_slow_probe_does_not_use_up_its_own_grace),
        cmocka_unit_test(an_outage_late_in_a_grace_gets_its_own),
        cmocka_unit_test(recurring_outages_release_only_old_deadlines),
        cmocka_unit_test(slow_commits_do_not_starve_timeouts),
        cmocka_unit_test(a_leader_applies_its_own_setting),
        cmocka_unit_test(a_leader_with_an_earlier_clock_continues_the_grace),
        cmocka_unit_test(a_replaced_leader_is_ignored),
        cmocka_unit_test(a_delayed_report_does_not_shorten_the_age),
        cmocka_unit_test(an_earlier_release_cannot_erase_an_outage),
        cmocka_unit_test(a_record_survives_a_rollback),
    };
    return cmocka_run_group_tests_name("engine/grace", tests, NULL, NULL);
}
