/*
 * Goal: all members know which of them should not lead, because of a slow or nearly full disk.
 * This verdict is stable: it does not flip with every slow or fast append.
 *
 * Method: members that consist only of a struct fitness. Their notes, which are short messages,
 * reach the others at once. The test sets the duration of their appends to the log.
 */
#include "support/test.h"

#include "leading/fitness.h"

enum { MEMBERS = 3 };

static struct fitness members[MEMBERS + 1]; /* Indexed by id. */
static struct transport transports[MEMBERS + 1];
static uint32_t ids[MEMBERS] = {1, 2, 3};
static uint64_t now_ms;

static void
send_note(void *context, uint32_t to, uint8_t kind, struct bytes body)
{
    const struct fitness *from = context;
    fitness_receive(&members[to], from->self, kind, body);
}

static int
begin(void **state)
{
    (void)state;
    now_ms = 1000;
    for (uint32_t id = 1; id <= MEMBERS; id++) {
        transports[id] = (struct transport){.context = &members[id], .note = send_note};
        fitness_init(&members[id], &transports[id], id);
    }
    return 0;
}

/* Runs `rounds` comparisons. Before each one, the appends of member 1 take `first_ms`, and those of
 * the others `others_ms`. */
static void
run_rounds(unsigned rounds, uint64_t first_ms, uint64_t others_ms)
{
    for (unsigned round = 0; round < rounds; round++) {
        now_ms += QO_FITNESS_TELL_MS;
        for (uint32_t id = 1; id <= MEMBERS; id++) {
            for (unsigned i = 0; i < QO_FITNESS_APPENDS; i++) {
                fitness_appended(&members[id], id == 1 ? first_ms : others_ms);
            }
            fitness_tick(&members[id], now_ms, ids, MEMBERS);
        }
    }
}

static bool
is_good(const struct fitness *fitness, uint32_t id)
{
    return fitness_rank(fitness, id) == RANK_GOOD;
}

static bool
all_agree(uint32_t of, bool good)
{
    unsigned agree = 0;
    for (uint32_t id = 1; id <= MEMBERS; id++) {
        agree += is_good(&members[id], of) == good;
    }
    return agree == MEMBERS;
}

static void
is_slow_at_ten_times_the_others(void **state)
{
    (void)state;
    run_rounds(8, 59, 6);
    assert_true(all_agree(1, true));
    run_rounds(QO_FITNESS_SLOW_ROUNDS - 1, 60, 6);
    assert_true(all_agree(1, true)); /* A short delay does not count. */
    run_rounds(2, 60, 6);
    assert_true(all_agree(1, false) && all_agree(2, true) && all_agree(3, true));
}

static void
stays_slow_for_a_while(void **state)
{
    (void)state;
    run_rounds(4, 50, 4);
    /* Member 1 is faster now, but not fast enough to be fit again. */
    run_rounds(2 * QO_FITNESS_QUICK_ROUNDS, 20, 4);
    assert_true(all_agree(1, false));
    run_rounds(QO_FITNESS_QUICK_ROUNDS - 1, 5, 4);
    assert_true(all_agree(1, false));
    run_rounds(2, 5, 4);
    assert_true(all_agree(1, true));
}

static void
is_not_slow_compared_with_very_fast_disks(void **state)
{
    (void)state;
    run_rounds(8, QO_FITNESS_SLOW_TIMES * QO_FITNESS_APPEND_MS_MIN - 1, 0);
    assert_true(all_agree(1, true));
    run_rounds(8, 500, 500); /* All are equally slow. */
    assert_true(all_agree(1, true));
}

/* The median of the last appends would stay low until several slow ones have ended. So the append
 * in progress counts, too. */
static void
an_append_that_does_not_end_counts(void **state)
{
    (void)state;
    run_rounds(4, 1, 1);
    for (uint64_t ms = QO_FITNESS_TELL_MS; ms <= 4 * QO_FITNESS_TELL_MS; ms += QO_FITNESS_TELL_MS) {
        assert_true(all_agree(1, true));
        fitness_appending(&members[1], ms);
        run_rounds(1, 1, 1);
    }
    assert_true(all_agree(1, false) && all_agree(2, true));
    fitness_appending(&members[1], 0);
    run_rounds(QO_FITNESS_QUICK_ROUNDS + 1, 1, 1);
    assert_true(all_agree(1, true));
}

static void
the_first_append_can_stall(void **state)
{
    (void)state;
    fitness_appending(&members[1], QO_FITNESS_STALL_MS);
    for (unsigned round = 0; round <= QO_FITNESS_SLOW_ROUNDS; round++) {
        now_ms += QO_FITNESS_TELL_MS;
        for (uint32_t id = 1; id <= MEMBERS; id++) {
            fitness_tick(&members[id], now_ms, ids, MEMBERS);
        }
    }
    assert_true(all_agree(1, false) && all_agree(2, true));
}

static void
reports_low_disk_space(void **state)
{
    (void)state;
    run_rounds(1, 1, 1);
    members[2].disk_low = true;
    run_rounds(1, 1, 1);
    assert_true(all_agree(2, false) && all_agree(1, true));
    members[2].disk_low = false;
    run_rounds(1, 1, 1);
    assert_true(all_agree(2, true));
}

static void
does_not_blame_the_disk_for_a_busy_loop(void **state)
{
    (void)state;
    fitness_tick_is_late(&members[1], 60);
    run_rounds(2 * QO_FITNESS_SLOW_ROUNDS, 120, 1);
    assert_true(all_agree(1, true));
    for (unsigned i = 0; i < 10; i++) {
        fitness_tick_is_late(&members[1], 0);
    }
    run_rounds(QO_FITNESS_SLOW_ROUNDS, 120, 1);
    assert_true(all_agree(1, false));
}

static void
distrusts_members_without_recent_notes(void **state)
{
    static uint8_t shorter[FITNESS_BYTES - 1];
    (void)state;
    assert_false(is_good(&members[1], 2));
    fitness_receive(&members[1], 2, FITNESS_TELL, bytes_make(shorter, sizeof shorter));
    assert_false(is_good(&members[1], 2));
    run_rounds(1, 1, 1);
    assert_true(is_good(&members[1], 2));
    fitness_tick(&members[1], now_ms + 5 * QO_FITNESS_TELL_MS, ids, 0);
    assert_true(is_good(&members[1], 1) && !is_good(&members[1], 2));
}

static void
leads_last_ranks_between_good_and_unfit(void **state)
{
    (void)state;
    members[1].catches_up = true;
    members[2].leads_last = true;
    members[3].leads_last = members[3].disk_low = true;
    run_rounds(2, 1, 1);
    for (uint32_t id = 1; id <= MEMBERS; id++) {
        assert_int_equal(fitness_rank(&members[id], 1), RANK_GOOD);
        assert_int_equal(fitness_flags(&members[id], 1), FITNESS_CATCHES_UP);
        assert_int_equal(fitness_rank(&members[id], 2), RANK_LEADS_LAST);
        assert_int_equal(fitness_rank(&members[id], 3), RANK_UNFIT);
    }
}

static void
a_damaged_member_ranks_before_one_that_rejects_writes(void **state)
{
    (void)state;
    members[1].damaged = members[2].damaged = members[3].damaged = true;
    members[2].leads_last = members[3].disk_low = true;
    run_rounds(2, 1, 1);
    assert_int_equal(fitness_rank(&members[3], 1), RANK_DAMAGED);
    assert_int_equal(fitness_rank(&members[1], 2), RANK_DAMAGED);
    assert_int_equal(fitness_rank(&members[1], 3), RANK_UNFIT);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(is_slow_at_ten_times_the_others, begin),
        cmocka_unit_test_setup(stays_slow_for_a_while, begin),
        cmocka_unit_test_setup(is_not_slow_compared_with_very_fast_disks, begin),
        cmocka_unit_test_setup(an_append_that_does_not_end_counts, begin),
        cmocka_unit_test_setup(the_first_append_can_stall, begin),
        cmocka_unit_test_setup(reports_low_disk_space, begin),
        cmocka_unit_test_setup(does_not_blame_the_disk_for_a_busy_loop, begin),
        cmocka_unit_test_setup(distrusts_members_without_recent_notes, begin),
        cmocka_unit_test_setup(leads_last_ranks_between_good_and_unfit, begin),
        cmocka_unit_test_setup(a_damaged_member_ranks_before_one_that_rejects_writes, begin),
    };
    return cmocka_run_group_tests_name("consensus/fitness", tests, NULL, NULL);
}
