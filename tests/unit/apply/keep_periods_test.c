/*
 * Goal: holds delay the removal of old data, and a new retention period takes effect on time.
 * Method: scenarios on a real store.
 */
#include "support/test.h"

#include "keep_support.h"

/* Sets the hold `name`, which prevents the removal of the events after `seq`. */
static struct outcome
hold(struct world *world, const char *name, const char *machine, int64_t seq)
{
    const struct keep keep = {.action = KEEP_HOLD,
                              .name = bytes_text(name),
                              .machine = text_or_none(machine),
                              .has_seq = seq >= 0,
                              .seq = seq >= 0 ? (uint64_t)seq : 0};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    return *world_outcome(world, &command);
}

static struct outcome
release(struct world *world, const char *name)
{
    const struct keep keep = {.action = KEEP_RELEASE, .name = bytes_text(name)};
    const struct command command = {.kind = COMMAND_KEEP, .keep = &keep};
    return *world_outcome(world, &command);
}

static void
holds_delay_removal(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    for (int i = 0; i < 4; i++) {
        const char id[] = {(char)('a' + i), '\0'};
        assert_applied(world_create(&world, id, "job", "who=1", NULL));
        assert_applied(world_send(&world, id, "lose", "", NULL));
    }
    assert_int_equal(hold(&world, "archive", NULL, 4).seq, 4);
    world.time += 11 * SECOND;
    (void)remove_old(&world, "job");
    assert_int_equal(first_of_job(&world), 5);
    assert_false(exists(&world, "b"));
    assert_true(exists(&world, "c"));

    struct outcome lost = hold(&world, "archive", "job", 3);
    assert_string_equal(error_code(lost.error), "position_lost");
    assert_int_equal(lost.seq, 5);
    assert_int_equal(lost.receipt.seq, 8);

    /* This hold covers all remaining events, so nothing more can be removed. */
    assert_int_equal(hold(&world, "court", "job", -1).seq, 4);
    assert_int_equal(hold(&world, "archive", NULL, 8).seq, 8);
    world_reopen(&world);
    (void)remove_old(&world, "job");
    assert_int_equal(first_of_job(&world), 5);
    assert_int_equal(release(&world, "court").error, QO_OK);
    (void)remove_old(&world, "job");
    assert_int_equal(first_of_job(&world), 9);
    assert_found(&world, 1, 0);
    assert_string_equal(release(&world, "court").what, "hold");
    assert_string_equal(hold(&world, "x", "nothing", 9).what, "machine");
    world_close(&world);
}

static void
a_hold_begins_where_its_machines_are_complete(void **state)
{
    struct world world;
    (void)state;
    open_world(&world);
    assert_true(world_define(&world, "machine: task\nversion: 1\nkeep: 10s\n" JOB_BODY)->changed);
    assert_applied(world_create(&world, "t", "task", "who=1", NULL));
    assert_applied(world_send(&world, "t", "lose", "", NULL));
    world.time += 11 * SECOND;
    assert_true(remove_old(&world, "task"));
    assert_int_equal(hold(&world, "h", "job", 0).error, QO_OK);
    assert_int_equal(hold(&world, "h", NULL, -1).seq, 2);
    assert_int_equal(release(&world, "h").error, QO_OK);

    assert_applied(world_create(&world, "j", "job", "who=1", NULL));
    assert_applied(world_send(&world, "j", "lose", "", NULL));
    remove_all_events(&world);
    assert_int_equal(hold(&world, "h", "task", -1).seq, 2);
    assert_int_equal(hold(&world, "h", "job", -1).seq, 4);
    assert_int_equal(hold(&world, "h", NULL, -1).seq, 4);
    assert_int_equal(hold(&world, "h", "task", 2).error, QO_OK);
    assert_int_equal(hold(&world, "h", NULL, 2).error, QO_POSITION_LOST);
    world_close(&world);
}

static void
limits_the_number_of_holds(void **state)
{
    struct world world;
    char name[8];
    (void)state;
    open_world(&world);
    for (unsigned i = 0; i < QO_HOLDS_MAX; i++) {
        (void)snprintf(name, sizeof name, "h%u", i);
        assert_int_equal(hold(&world, name, NULL, -1).error, QO_OK);
    }
    struct outcome refused = hold(&world, "one-more", NULL, -1);
    assert_int_equal(refused.error, QO_BAD_REQUEST);
    assert_int_equal(refused.limit, QO_HOLDS_MAX);
    /* An existing hold can still be moved to another seq. */
    assert_int_equal(hold(&world, "h3", NULL, 7).error, QO_OK);
    world_close(&world);
}

static void
changes_periods_after_a_day(void **state)
{
    static const struct {
        const char *keep;
        int64_t at;
    } versions[] = {{"", 0},
                    {"keep: 30d\n", 1 * DAY},
                    {"keep: 30d\ndescription: x\n", 1 * DAY + 3600 * SECOND},
                    {"keep: 40d\n", 10 * DAY},
                    {"keep: 5s\n", 20 * DAY},
                    {"keep: 7d\n", 30 * DAY},
                    {"keep: 1d\n", 40 * DAY},
                    {"", 40 * DAY + 3600 * SECOND}};
    static const struct {
        int64_t at, period;
    } wanted[] = {
        /* A machine's first retention period takes effect after a day. A later version of the
         * definition with the same period does not restart this delay. */
        {1 * DAY, 0},
        {2 * DAY - 1, 0},
        {2 * DAY, 30 * DAY},
        /* A longer period takes effect at once. */
        {10 * DAY, 40 * DAY},
        /* A shorter period takes effect after a day, or after its own length if that is less. */
        {20 * DAY + 5 * SECOND - 1, 40 * DAY},
        {20 * DAY + 5 * SECOND, 5 * SECOND},
        {30 * DAY, 7 * DAY},
        /* The period of one day never takes effect, because the next version replaces it. */
        {40 * DAY + 1800 * SECOND, 7 * DAY},
        {42 * DAY, 0},
    };
    struct world world;
    (void)state;
    open_world(&world);
    int64_t start = world.time;
    for (unsigned i = 0; i < sizeof versions / sizeof versions[0]; i++) {
        char source[2048];
        (void)snprintf(source, sizeof source, "machine: m\nversion: %u\n%s" JOB_BODY, i + 1,
                       versions[i].keep);
        world.time = start + versions[i].at;
        assert_true(world_define(&world, source)->changed);
    }
    for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++) {
        assert_int_equal(
            keep_period(store_registry(world.store), REGISTRY_PUBLISHED, 1, start + wanted[i].at),
            wanted[i].period);
    }
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(holds_delay_removal),
        cmocka_unit_test(a_hold_begins_where_its_machines_are_complete),
        cmocka_unit_test(limits_the_number_of_holds),
        cmocka_unit_test(changes_periods_after_a_day),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
