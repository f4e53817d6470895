/*
 * Goal: zeros yield to appends, and never starve the log.
 * Method: reports appends to log_pace.h, with a clock of the test, and checks the pieces.
 */
#include "support/test.h"

#include "log/log_disk.h"
#include "log_pace.h"

enum { START_US = 1000000 };

static struct log_pace pace;

static int
begin(void **state)
{
    (void)state;
    log_pace_init(&pace);
    return 0;
}

static int
end(void **state)
{
    (void)state;
    log_pace_free(&pace);
    return 0;
}

static void
expect_piece(int64_t now_us, uint64_t bytes, bool pauses)
{
    struct log_piece piece = log_pace_next(&pace, now_us);
    assert_int_equal(piece.bytes, bytes);
    assert_int_equal(piece.pauses, pauses);
}

static void
pieces_are_small_only_while_the_log_is_in_use(void **state)
{
    (void)state;
    expect_piece(0, LOG_PACE_PIECE_MAX, false);
    log_pace_appended(&pace, LOG_BLOCK, START_US);
    expect_piece(START_US, LOG_PACE_PIECE_MIN, true);
    expect_piece(START_US + LOG_PACE_IDLE_US, LOG_PACE_PIECE_MIN, true);
    expect_piece(START_US + LOG_PACE_IDLE_US + 1, LOG_PACE_PIECE_MAX, false);
}

static void
zeros_are_faster_than_the_appends_or_at_full_speed(void **state)
{
    (void)state;
    for (uint64_t bytes = LOG_BLOCK; bytes <= 4 * (uint64_t)LOG_PACE_PIECE_MAX;
         bytes += LOG_BLOCK) {
        log_pace_appended(&pace, bytes, START_US);
        struct log_piece piece = log_pace_next(&pace, START_US);
        assert_int_equal(piece.bytes % LOG_BLOCK, 0);
        assert_in_range(piece.bytes, LOG_PACE_PIECE_MIN, LOG_PACE_PIECE_MAX);
        assert_true(piece.bytes >= 2 * bytes || !piece.pauses);
    }
}

static void
earlier_appends_do_not_count_for_a_new_segment(void **state)
{
    (void)state;
    log_pace_appended(&pace, LOG_PACE_PIECE_MAX, START_US);
    log_pace_begin(&pace);
    expect_piece(START_US, LOG_PACE_PIECE_MIN, true);
}

static void
a_waiting_append_ends_the_pauses_until_it_is_written(void **state)
{
    (void)state;
    log_pace_appended(&pace, LOG_BLOCK, START_US);
    log_pace_hurry(&pace);
    expect_piece(START_US, LOG_PACE_PIECE_MAX, false);
    expect_piece(START_US, LOG_PACE_PIECE_MAX, false);
    log_pace_appended(&pace, LOG_BLOCK, START_US);
    expect_piece(START_US, LOG_PACE_PIECE_MIN, true);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pieces_are_small_only_while_the_log_is_in_use, begin, end),
        cmocka_unit_test_setup_teardown(zeros_are_faster_than_the_appends_or_at_full_speed, begin,
                                        end),
        cmocka_unit_test_setup_teardown(earlier_appends_do_not_count_for_a_new_segment, begin, end),
        cmocka_unit_test_setup_teardown(a_waiting_append_ends_the_pauses_until_it_is_written, begin,
                                        end),
    };
    return cmocka_run_group_tests_name("consensus/log/log_pace", tests, NULL, NULL);
}
