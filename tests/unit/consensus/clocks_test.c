/*
 * Goal: all members report the members whose clocks are wrong, themselves included, and no others.
 * Method: members with simulated clocks ask each other for the time, in short messages called
 * notes. The test delivers questions at once, and answers as late as a case wants. The log lines of
 * all members are compared as one string.
 */
#include "support/test.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "members/clocks.h"

enum { MEMBERS = 5, NOTES_MAX = 64, SECOND = 1000000 };

struct note {
    uint32_t from, to;
    uint8_t kind;
    uint8_t body[16];
    size_t size;
};

struct member {
    struct clocks clocks;
    struct host host;
    struct transport transport;
    int64_t ahead_us;
    bool cut_off; /* Its notes, and notes to it, are lost. */
};

static struct {
    struct member members[MEMBERS + 1]; /* Indexed by id. */
    uint32_t count;
    int64_t now_us; /* The true time. */
    struct note notes[NOTES_MAX];
    uint32_t notes_count;
    uint32_t running; /* The member whose code runs. */
    char logged[4096];
} world;

void __wrap_log_line(enum log_level level, const char *event, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Appends the log line to `world.logged`, after the id of the member that wrote it. */
void
__wrap_log_line(enum log_level level, const char *event, const char *format, ...)
{
    size_t size = strlen(world.logged);
    va_list arguments;
    (void)level;
    size += (size_t)snprintf(world.logged + size, sizeof world.logged - size, "%u: %s ",
                             world.running, event);
    va_start(arguments, format);
    size += (size_t)vsnprintf(world.logged + size, sizeof world.logged - size, format, arguments);
    va_end(arguments);
    (void)snprintf(world.logged + size, sizeof world.logged - size, "\n");
}

static int64_t
wall_us(void *context)
{
    const struct member *member = context;
    return world.now_us + member->ahead_us;
}

static int64_t
monotonic_us(void *context)
{
    (void)context;
    return world.now_us;
}

static void
send_note(void *context, uint32_t to, uint8_t kind, struct bytes body)
{
    const struct member *member = context;
    assert_true(world.notes_count < NOTES_MAX && body.size <= sizeof world.notes[0].body);
    struct note *note = &world.notes[world.notes_count];
    *note = (struct note){member->clocks.self, to, kind, {0}, body.size};
    memcpy(note->body, body.data, body.size);
    world.notes_count++;
}

static void
tick_all(void)
{
    for (world.running = 1; world.running <= world.count; world.running++) {
        clocks_tick(&world.members[world.running].clocks, (uint64_t)world.now_us / 1000);
    }
}

/* Creates the members. They send their first questions. */
static void
begin(uint32_t count, uint32_t voters, const int ahead_ms[MEMBERS])
{
    memset(&world, 0, sizeof world);
    world.count = count;
    world.now_us = INT64_C(1800000000) * SECOND;
    for (uint32_t id = 1; id <= count; id++) {
        struct member *member = &world.members[id];
        member->ahead_us = ahead_ms[id - 1] * INT64_C(1000);
        member->host =
            (struct host){.context = member, .wall_us = wall_us, .monotonic_us = monotonic_us};
        member->transport = (struct transport){.context = member, .note = send_note};
        clocks_init(&member->clocks, &member->host, &member->transport, id);
        for (uint32_t other = 1; other <= count; other++) {
            clocks_add(&member->clocks, other, other <= voters);
        }
    }
    tick_all();
}

/* Delivers the notes that are in flight now, but not the answers that members send to them. */
static void
deliver_notes(void)
{
    struct note notes[NOTES_MAX];
    uint32_t count = world.notes_count;
    memcpy(notes, world.notes, sizeof notes);
    world.notes_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct note *note = &notes[i];
        if (!world.members[note->from].cut_off && !world.members[note->to].cut_off) {
            clocks_receive(&world.members[note->to].clocks, note->from, note->kind,
                           bytes_make(note->body, note->size));
        }
    }
}

/* Delivers the questions, and the answers after `answers_ms`. Then all members compare and ask
 * again. */
static void
run_round(int answers_ms)
{
    deliver_notes();
    world.now_us += answers_ms * INT64_C(1000);
    deliver_notes();
    assert_int_equal(world.notes_count, 0);
    world.now_us += QO_CLOCK_ASK_MS * INT64_C(1000);
    tick_all();
}

#define LINE(who, what) #who ": clock_off " what "\n"
#define ALL_LINES(what) LINE(1, what) LINE(2, what) LINE(3, what)

struct clocks_case {
    const char *name;
    uint32_t count, voters;
    int ahead_ms[MEMBERS];
    bool cut_off[MEMBERS];
    int answers_ms;
    const char *logged;
};

static void
reports_clocks_that_are_wrong(void **state)
{
    static const struct clocks_case cases[] = {
        {"all right", 3, 3, {0, 900, -900}, {0}, 0, ""},
        {"at the limit", 3, 3, {0, 2000, -2000}, {0}, 0, ""},
        {"one ahead", 3, 3, {0, 100, 60000}, {0}, 0, ALL_LINES("member=3 off_ms=59900 clocks=3")},
        {"one behind, just",
         3,
         3,
         {-2001, 0, 0},
         {0},
         0,
         ALL_LINES("member=1 off_ms=-2001 clocks=3")},
        {"no majority answers", 5, 5, {0, 60000}, {false, false, true, true, true}, 0, ""},
        {"a majority of five",
         5,
         5,
         {0, 60000, 0},
         {false, false, false, true, true},
         0,
         ALL_LINES("member=2 off_ms=60000 clocks=3")},
        {"two of three: one of them",
         3,
         3,
         {0, 60000, 0},
         {false, false, true},
         0,
         LINE(1, "member=1 off_ms=-30000 clocks=2") LINE(1, "member=2 off_ms=30000 clocks=2")
             LINE(2, "member=1 off_ms=-30000 clocks=2") LINE(2, "member=2 off_ms=30000 clocks=2")},
        {"clocks of members without a vote do not count",
         3,
         1,
         {0, 9000, 9000},
         {false, false, true},
         0,
         LINE(1, "member=2 off_ms=9000 clocks=1") LINE(2, "member=2 off_ms=9000 clocks=1")},
        {"late, but not too late",
         3,
         3,
         {0, 0, 9000},
         {0},
         500,
         LINE(1, "member=3 off_ms=8750 clocks=3") LINE(2, "member=3 off_ms=8750 clocks=3")
             LINE(3, "member=3 off_ms=9250 clocks=3")},
        {"too late", 3, 3, {0, 0, 9000}, {0}, 501, ""},
        {"all right after a pause", 3, 3, {0}, {0}, 10000, ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct clocks_case *c = &cases[i];
        begin(c->count, c->voters, c->ahead_ms);
        for (uint32_t id = 1; id <= c->count; id++) {
            world.members[id].cut_off = c->cut_off[id - 1];
        }
        run_round(c->answers_ms);
        if (strcmp(world.logged, c->logged) != 0) {
            fail_msg("%s: expected\n%sbut they logged\n%s", c->name, c->logged, world.logged);
        }
    }
}

static void
repeats_the_report_and_logs_the_end(void **state)
{
    static const char *const off = ALL_LINES("member=3 off_ms=9000 clocks=3");
    (void)state;
    begin(3, 3, (const int[MEMBERS]){0, 0, 9000});
    for (uint32_t round = 0; round <= QO_CLOCK_REPORT_ROUNDS; round++) {
        world.logged[0] = '\0';
        run_round(0);
        assert_string_equal(world.logged, round % QO_CLOCK_REPORT_ROUNDS == 0 ? off : "");
    }
    world.logged[0] = '\0';
    world.members[3].ahead_us = 0;
    run_round(0);
    run_round(0);
    assert_string_equal(world.logged, "1: clock_right member=3\n"
                                      "2: clock_right member=3\n"
                                      "3: clock_right member=3\n");
}

/* The answer to the first question arrives just after the second question was sent. It would look
 * like a fast answer to the second one. */
static void
ignores_answers_to_earlier_questions(void **state)
{
    (void)state;
    begin(3, 3, (const int[MEMBERS]){0});
    deliver_notes();
    world.now_us += QO_CLOCK_ASK_MS * INT64_C(1000);
    tick_all();
    deliver_notes();
    world.notes_count = 0; /* The answers to the second question are lost. */
    world.now_us += QO_CLOCK_ASK_MS * INT64_C(1000);
    tick_all();
    assert_string_equal(world.logged, "");
}

static void
ignores_answers_if_its_own_clock_was_set(void **state)
{
    (void)state;
    begin(3, 3, (const int[MEMBERS]){0});
    deliver_notes();
    world.members[1].ahead_us = 60 * SECOND;
    run_round(0);
    assert_string_equal(world.logged, "");
    run_round(0);
    assert_non_null(strstr(world.logged, "1: clock_off member=1 off_ms=60000 clocks=3\n"));
}

static void
the_distance_is_the_shortest_recent_round_trip(void **state)
{
    const struct clocks *clocks = &world.members[1].clocks;
    (void)state;
    begin(3, 3, (const int[MEMBERS]){0});
    assert_int_equal(clocks_round_trip_ms(clocks), 0);
    run_round(300);
    run_round(40);
    for (uint32_t i = 0; i < QO_CLOCK_TRIPS; i++) {
        assert_int_equal(clocks_round_trip_ms(clocks), 40);
        run_round(90);
    }
    assert_int_equal(clocks_round_trip_ms(clocks), 90);
}

static void
the_distance_is_that_of_the_nearest_majority(void **state)
{
    const struct clocks *clocks = &world.members[1].clocks;
    (void)state;
    begin(4, 3, (const int[MEMBERS]){0});
    world.members[2].cut_off = world.members[3].cut_off = true;
    run_round(1); /* Only the member without a vote answers. */
    assert_int_equal(clocks_round_trip_ms(clocks), 0);
    world.members[2].cut_off = false;
    run_round(2);
    world.members[2].cut_off = true;
    world.members[3].cut_off = false;
    run_round(40);
    assert_int_equal(clocks_round_trip_ms(clocks), 2);
    for (uint32_t i = 0; i < QO_CLOCK_TRIP_MS_MAX / QO_CLOCK_ASK_MS; i++) {
        run_round(40);
    }
    assert_int_equal(clocks_round_trip_ms(clocks), 40);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_clocks_that_are_wrong),
        cmocka_unit_test(repeats_the_report_and_logs_the_end),
        cmocka_unit_test(ignores_answers_to_earlier_questions),
        cmocka_unit_test(ignores_answers_if_its_own_clock_was_set),
        cmocka_unit_test(the_distance_is_the_shortest_recent_round_trip),
        cmocka_unit_test(the_distance_is_that_of_the_nearest_majority),
    };
    return cmocka_run_group_tests_name("consensus/clocks", tests, NULL, NULL);
}
