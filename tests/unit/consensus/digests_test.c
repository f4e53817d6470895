/*
 * Goal: members compare digests, the hashes of their states after the same entry. If a member's
 *     digests differ from those of a majority, it gets a verdict. No other member does.
 * Method: simulated members that consist only of a struct digests. The test delivers their notes,
 * which are messages between members. The test computes a digest from the entry's index and the
 * member's field `wrong`.
 */
#include "support/test.h"

#include <string.h>

#include "members/digests.h"

enum { MEMBERS = 5, NOTES_MAX = 256, EVERY = QO_DIGEST_ENTRIES };

struct note {
    uint32_t from, to;
    uint8_t kind;
    uint8_t body[QO_LINK_NOTE_BYTES_MAX];
    size_t size;
};

struct member {
    struct digests digests;
    struct transport transport;
    uint8_t wrong; /* 0 if its digests are correct. */
    bool cut_off;  /* Its notes, and notes to it, are lost. */
    bool ended;
};

static struct {
    struct member members[MEMBERS + 1]; /* Indexed by id. */
    uint32_t count;
    struct note notes[NOTES_MAX];
    uint32_t notes_count, notes_sent;
} world;

static void
send_note(void *context, uint32_t to, uint8_t kind, struct bytes body)
{
    const struct member *member = context;
    assert_true(world.notes_count < NOTES_MAX && body.size <= sizeof world.notes[0].body);
    struct note *note = &world.notes[world.notes_count];
    *note = (struct note){member->digests.self, to, kind, {0}, body.size};
    memcpy(note->body, body.data, body.size);
    world.notes_count++;
    world.notes_sent++;
}

static void
start(uint32_t id, uint32_t voters)
{
    struct member *member = &world.members[id];
    *member = (struct member){.transport = {.context = member, .note = send_note}};
    digests_init(&member->digests, &member->transport, id);
    for (uint32_t other = 1; other <= world.count; other++) {
        digests_add(&member->digests, other, other <= voters);
    }
}

static void
begin(uint32_t count, uint32_t voters)
{
    memset(&world, 0, sizeof world);
    world.count = count;
    for (uint32_t id = 1; id <= count; id++) {
        start(id, voters);
    }
}

static void
execute(uint32_t id, uint64_t index)
{
    struct member *member = &world.members[id];
    struct digest digest = {{(uint8_t)index, (uint8_t)(index >> 8), member->wrong}};
    if (!member->ended) {
        digests_executed(&member->digests, index, &digest);
    }
}

static void
execute_all(uint64_t index)
{
    for (uint32_t id = 1; id <= world.count; id++) {
        execute(id, index);
    }
}

/* Delivers notes until none is in flight. */
static void
deliver_notes(void)
{
    for (uint32_t i = 0; i < world.notes_count; i++) {
        const struct note *note = &world.notes[i];
        struct member *to = &world.members[note->to];
        if (world.members[note->from].cut_off || to->cut_off || to->ended) {
            continue;
        }
        digests_receive(&to->digests, note->from, note->kind, bytes_make(note->body, note->size));
        to->ended = to->digests.verdict.index != 0;
    }
    world.notes_count = 0;
}

static void
ends_members_that_are_wrong(void **state)
{
    static const struct {
        const char *name;
        uint32_t count, voters;
        uint8_t wrong[MEMBERS];
        bool cut_off[MEMBERS], ended[MEMBERS];
    } cases[] = {
        {"all right", 3, 3, {0}, {0}, {0}},
        {"one of three", 3, 3, {0, 1, 0}, {0}, {false, true, false}},
        {"three different digests", 3, 3, {0, 1, 2}, {0}, {0}},
        {"one of two, the third is cut off", 3, 3, {0, 1, 0}, {false, false, true}, {0}},
        {"one of two", 2, 2, {0, 1}, {0}, {0}},
        {"two of five", 5, 5, {1, 0, 0, 1, 0}, {0}, {true, false, false, true, false}},
        {"two of five, with different digests",
         5,
         5,
         {1, 0, 0, 2, 0},
         {0},
         {true, false, false, true}},
        {"digests of members without a vote do not count",
         3,
         1,
         {0, 1, 1},
         {0},
         {false, true, true}},
        {"alone", 1, 1, {1}, {0}, {0}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(cases[i].count, cases[i].voters);
        execute_all(1);
        for (uint32_t id = 1; id <= world.count; id++) {
            world.members[id].wrong = cases[i].wrong[id - 1];
            world.members[id].cut_off = cases[i].cut_off[id - 1];
        }
        execute_all(EVERY);
        deliver_notes();
        for (uint32_t id = 1; id <= world.count; id++) {
            if (world.members[id].ended != cases[i].ended[id - 1]) {
                fail_msg("%s: member %u", cases[i].name, id);
            }
        }
    }
}

static void
a_third_member_shows_which_one_is_wrong(void **state)
{
    (void)state;
    begin(3, 3);
    execute_all(1);
    world.members[1].wrong = 1;
    world.members[3].cut_off = true;
    execute_all(EVERY);
    deliver_notes();
    assert_false(world.members[1].ended || world.members[2].ended);
    world.members[3].cut_off = false;
    execute_all(2 * EVERY);
    deliver_notes();
    assert_true(world.members[1].ended);
    assert_false(world.members[2].ended || world.members[3].ended);
}

/* Members 2 and 3 each differ from member 1, but after different entries. They may both be wrong,
 * so they do not form a majority against member 1. */
static void
counts_only_digests_of_the_same_entry(void **state)
{
    (void)state;
    begin(3, 3);
    execute_all(1);
    for (uint32_t wrong = 2; wrong <= 3; wrong++) {
        world.members[wrong].wrong = 1;
        world.members[5 - wrong].cut_off = true;
        execute_all(wrong * EVERY);
        deliver_notes();
        world.members[wrong].wrong = 0;
        world.members[5 - wrong].cut_off = false;
    }
    execute_all(4 * EVERY);
    deliver_notes();
    assert_false(world.members[1].ended || world.members[2].ended || world.members[3].ended);
}

/* A member whose memory was damaged restarts and executes the same entry again, now correctly. Its
 * new digest must replace the wrong one. */
static void
uses_the_last_digest_of_a_member(void **state)
{
    (void)state;
    begin(3, 3);
    execute_all(1);
    world.members[2].wrong = 1;
    execute(1, EVERY);
    execute(2, EVERY);
    deliver_notes();
    start(2, 3);
    execute(2, 1);
    execute(2, EVERY);
    deliver_notes();
    world.members[3].wrong = 1;
    execute(3, EVERY);
    deliver_notes();
    assert_false(world.members[1].ended || world.members[2].ended);
    assert_true(world.members[3].ended);
}

/* Members 1 and 2 are ahead of member 3 by several comparisons. Their older digests are kept. */
static void
waits_for_members_that_are_behind(void **state)
{
    (void)state;
    begin(3, 3);
    world.members[1].wrong = 1;
    for (uint64_t index = 1; index <= 5 * EVERY; index++) {
        execute(1, index);
        execute(2, index);
    }
    deliver_notes();
    assert_false(world.members[1].ended);
    for (uint64_t index = 1; index <= EVERY; index++) {
        execute(3, index);
    }
    deliver_notes();
    assert_true(world.members[1].ended);
    assert_false(world.members[2].ended || world.members[3].ended);
}

/* Members execute at different speeds, and some indexes have nothing to execute. */
static void
compares_members_at_different_indexes(void **state)
{
    (void)state;
    begin(3, 3);
    for (uint64_t index = 2; index <= 9 * EVERY; index += 7) {
        execute(1, index);
        execute(2, index);
    }
    assert_int_equal(world.notes_sent, 2 * 2 * 8);
    deliver_notes();
    world.members[3].wrong = 1;
    for (uint64_t index = 2; index <= 2 * EVERY; index += 7) {
        execute(3, index);
    }
    deliver_notes();
    assert_true(world.members[3].ended);
    assert_false(world.members[1].ended || world.members[2].ended);
}

static void
ignores_digests_that_it_cannot_compare(void **state)
{
    uint8_t body[QO_LINK_NOTE_BYTES_MAX] = {[8] = 1}; /* No member has this digest. */
    struct digests *digests = &world.members[1].digests;
    (void)state;
    begin(3, 3);
    execute(1, 1);
    execute(1, EVERY);
    deliver_notes();
    world.notes_sent = 0;
    for (size_t size = 0; size <= sizeof body; size++) {
        for (uint8_t kind = 0; kind < 9; kind++) {
            digests_receive(digests, 2, kind, bytes_make(body, size)); /* For entry 0. */
        }
    }
    /* This index maps to the same slot of the kept digests as the index EVERY. */
    put_le64(body, EVERY * (QO_DIGESTS_KEPT + 1ull));
    digests_receive(digests, 2, DIGESTS_TELL, bytes_make(body, 24));
    assert_int_equal(world.notes_sent, 0);
    put_le64(body, EVERY);
    digests_receive(digests, 2, DIGESTS_DIFFER, bytes_make(body, 24));
    assert_int_equal(world.notes_sent, 0);
    digests_receive(digests, 2, DIGESTS_ASK, bytes_make(body, 24));
    assert_int_equal(world.notes_sent, 1);
}

/* Members 4 and 5 of five differ from member 1. Member 2 is removed. Then member 3 differs from
 * member 1, too, and three of the remaining four are a majority. */
static void
keeps_digests_when_another_member_is_removed(void **state)
{
    const struct digest right = {{(uint8_t)EVERY, (uint8_t)(EVERY >> 8)}};
    uint8_t body[8 + sizeof right];
    (void)state;
    begin(5, 5);
    execute_all(1);
    world.members[1].wrong = 1;
    world.members[2].cut_off = world.members[3].cut_off = true;
    execute_all(EVERY);
    deliver_notes();
    assert_false(world.members[1].ended);
    /* Member 5 moves to the slot that member 2 had. */
    digests_remove(&world.members[1].digests, 2);
    world.members[3].cut_off = false;
    put_le64(body, EVERY);
    memcpy(body + 8, right.bytes, sizeof right);
    send_note(&world.members[3], 1, DIGESTS_TELL, bytes_make(body, sizeof body));
    deliver_notes();
    assert_true(world.members[1].ended);
}

static void
tick_all(uint64_t now_ms)
{
    for (uint32_t id = 1; id <= world.count; id++) {
        digests_tick(&world.members[id].digests, now_ms);
    }
    deliver_notes();
}

/* No two members are at the same entry, and none has reached a mark. */
static void
compares_each_second_wherever_the_members_are(void **state)
{
    (void)state;
    for (uint32_t wrong = 1; wrong <= MEMBERS; wrong++) {
        begin(MEMBERS, MEMBERS);
        execute_all(1);
        tick_all(0);
        world.members[wrong].wrong = 1;
        for (uint32_t id = 1; id <= MEMBERS; id++) {
            for (uint64_t index = 2; index <= 10 * id; index++) {
                execute(id, index);
            }
        }
        tick_all(1000);
        for (uint32_t id = 1; id <= MEMBERS; id++) {
            assert_int_equal(world.members[id].ended, id == wrong);
        }
    }
}

static void
compares_at_marks_if_a_member_is_far_behind(void **state)
{
    (void)state;
    begin(3, 3);
    world.members[3].wrong = 1;
    for (uint64_t index = 1; index <= QO_DIGESTS_RECENT + 2 * EVERY; index++) {
        execute(1, index);
        execute(2, index);
        deliver_notes();
    }
    execute(3, 1);
    tick_all(0);
    assert_false(world.members[3].ended);
    execute(3, EVERY);
    deliver_notes();
    assert_true(world.members[3].ended);
}

static void
reports_a_difference_until_the_member_agrees(void **state)
{
    const struct digests *first = &world.members[1].digests;
    (void)state;
    begin(3, 3);
    execute_all(1);
    tick_all(0);
    world.members[2].wrong = 1;
    world.members[3].cut_off = true;
    execute_all(2);
    tick_all(1000);
    assert_int_equal(digests_differs_at(first, 2), 2);
    assert_true(digests_are_disputed(first, 3));
    assert_false(digests_are_disputed(first, 2));
    world.members[3].cut_off = false;
    tick_all(2000);
    assert_int_equal(digests_differs_at(first, 2), 2);
    assert_false(digests_are_disputed(first, 3));
    start(2, 3);
    execute(2, 2);
    tick_all(3000);
    assert_int_equal(digests_differs_at(first, 2), 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ends_members_that_are_wrong),
        cmocka_unit_test(a_third_member_shows_which_one_is_wrong),
        cmocka_unit_test(counts_only_digests_of_the_same_entry),
        cmocka_unit_test(uses_the_last_digest_of_a_member),
        cmocka_unit_test(waits_for_members_that_are_behind),
        cmocka_unit_test(compares_members_at_different_indexes),
        cmocka_unit_test(ignores_digests_that_it_cannot_compare),
        cmocka_unit_test(keeps_digests_when_another_member_is_removed),
        cmocka_unit_test(compares_each_second_wherever_the_members_are),
        cmocka_unit_test(compares_at_marks_if_a_member_is_far_behind),
        cmocka_unit_test(reports_a_difference_until_the_member_agrees),
    };
    return cmocka_run_group_tests_name("consensus/digests", tests, NULL, NULL);
}
