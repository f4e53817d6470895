/*
 * Goal: a worker that handles events at the same time keeps each order's events in sequence, and
 *     can end a lease early without repeating an event.
 * Method: leases in which each letter is an event of the order with this id.
 */
#include <string.h>

#include "support/test.h"

#include "tools/schedule.h"

enum { NONE = 99 };

static struct schedule *
schedule_of(const char *letters)
{
    char ids[16][2] = {""};
    struct qo_event events[16] = {{0}};
    size_t count = strlen(letters);
    for (size_t i = 0; i < count; i++) {
        ids[i][0] = letters[i];
        events[i].id = ids[i];
    }
    return schedule_new(events, count);
}

static size_t
begin(struct schedule *schedule, bool draining)
{
    size_t index = NONE;
    return schedule_begin(schedule, draining, &index) ? index : NONE;
}

static void
an_event_waits_only_for_its_own_order(void **state)
{
    struct schedule *schedule = schedule_of("aab");
    (void)state;
    assert_int_equal(begin(schedule, false), 0);
    assert_int_equal(begin(schedule, false), 2);
    assert_int_equal(begin(schedule, false), NONE);
    schedule_end(schedule, 2, SCHEDULE_DONE);
    assert_int_equal(begin(schedule, false), NONE);
    assert_int_equal(schedule_handled(schedule), 0);
    schedule_end(schedule, 0, SCHEDULE_RETURNED);
    assert_int_equal(begin(schedule, false), 0);
    schedule_end(schedule, 0, SCHEDULE_DONE);
    assert_int_equal(begin(schedule, false), 1);
    assert_int_equal(schedule_running(schedule), 1);
    schedule_end(schedule, 1, SCHEDULE_DONE);
    assert_int_equal(schedule_handled(schedule), 3);
    schedule_free(schedule);
}

static void
a_failure_skips_the_rest_of_its_order(void **state)
{
    struct schedule *schedule = schedule_of("aaba");
    (void)state;
    schedule_end(schedule, begin(schedule, false), SCHEDULE_FAILED);
    assert_int_equal(schedule_handled(schedule), 2);
    assert_int_equal(begin(schedule, false), 2);
    assert_int_equal(begin(schedule, false), NONE);
    schedule_end(schedule, 2, SCHEDULE_DONE);
    assert_int_equal(schedule_handled(schedule), 4);
    schedule_free(schedule);
}

static void
draining_leaves_no_gap(void **state)
{
    struct schedule *schedule = schedule_of("aabc");
    (void)state;
    assert_int_equal(begin(schedule, false), 0);
    assert_int_equal(begin(schedule, false), 2);
    schedule_end(schedule, 2, SCHEDULE_DONE);
    schedule_end(schedule, 0, SCHEDULE_DONE);
    assert_int_equal(begin(schedule, true), 1);
    schedule_end(schedule, 1, SCHEDULE_DONE);
    assert_int_equal(begin(schedule, true), NONE);
    assert_int_equal(schedule_handled(schedule), 3);
    schedule_free(schedule);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_event_waits_only_for_its_own_order),
        cmocka_unit_test(a_failure_skips_the_rest_of_its_order),
        cmocka_unit_test(draining_leaves_no_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
