/*
 * Goal: linearizable reads never return stale data, although the leader writes no log entry for
 * them. Instead it starts a *round*: it asks the other members whether they are still in its term
 * (rounds.h). Each rule of a round is necessary.
 * Method: first, fixed cases in which the test delivers each note, a small message between members.
 * Then random exchanges: five members, three of them voters, whose notes are lost, repeated,
 * delayed and reordered, while terms change, entries are acknowledged and readers arrive. Each
 * reader gets a read point, the last entry that it must see. If an entry above it was acknowledged
 * before the reader arrived, the read is stale. That must happen if the test turns off one of the
 * rules, and never otherwise.
 */
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#include "common/bytes.h"
#include "leading/rounds.h"
#include "support/seed.h"

enum { MEMBERS = 5, VOTERS = 3, NOTES_MAX = 64, READERS_MAX = 256 };

struct note {
    uint32_t from, to;
    uint8_t kind;
    uint8_t body[ROUNDS_NOTE_BYTES];
};

struct member {
    struct rounds rounds;
    struct rounds_view view;
    struct transport transport;
};

struct reader {
    /* The last entry that was acknowledged when the reader arrived. */
    uint64_t acknowledged;
    uint32_t member;
    struct read_point point;
    enum read_point_state state;
    bool done;
};

static struct {
    struct member members[MEMBERS + 1]; /* Indexed by id. */
    struct note notes[NOTES_MAX];
    uint32_t notes_count;
    uint64_t sent_count, dropped_count;
    struct reader readers[READERS_MAX];
    uint32_t readers_count;
    uint64_t last_index; /* The last acknowledged entry. */
    uint64_t prng;
    int64_t now_us;
    bool stale;
} world;

/* -- The world --------------------------------------------------------------------------------- */

static void
world_view(void *context, struct rounds_view *view_out)
{
    const struct member *member = context;
    *view_out = member->view;
}

static void
world_note(void *context, uint32_t to, uint8_t kind, struct bytes body)
{
    const struct member *member = context;
    assert_int_equal(body.size, ROUNDS_NOTE_BYTES);
    assert_true(to >= 1 && to <= MEMBERS && to != member->view.self);
    world.sent_count++;
    if (world.notes_count == NOTES_MAX) {
        world.dropped_count++;
        return;
    }
    struct note *note = &world.notes[world.notes_count];
    *note = (struct note){.from = member->view.self, .to = to, .kind = kind};
    memcpy(note->body, body.data, body.size);
    world.notes_count++;
}

static void
world_begin(unsigned without)
{
    memset(&world, 0, sizeof world);
    world.now_us = 1000000;
    for (uint32_t id = 1; id <= MEMBERS; id++) {
        struct member *member = &world.members[id];
        const struct rounds_options options = {.transport = &member->transport,
                                               .context = member,
                                               .view = world_view,
                                               .without = without};
        member->transport = (struct transport){.context = member, .note = world_note};
        member->view = (struct rounds_view){.self = id, .term = 1, .members_count = MEMBERS};
        for (uint32_t i = 0; i < MEMBERS; i++) {
            member->view.members[i] = (struct rounds_member){.id = i + 1, .votes = i < VOTERS};
        }
        rounds_init(&member->rounds, &options);
    }
}

static void
set_leader(uint32_t id, uint64_t term, uint64_t index)
{
    struct rounds_view *view = &world.members[id].view;
    view->term = term;
    view->ready = true;
    view->committed_index = index;
}

/* Does what a node does in each turn of its loop. */
static void
settle(uint32_t id)
{
    struct rounds *rounds = &world.members[id].rounds;
    rounds_begin(rounds, world.now_us);
    for (uint32_t i = 0; i < world.readers_count; i++) {
        struct reader *reader = &world.readers[i];
        if (reader->member == id && !reader->done) {
            reader->state = rounds_state(rounds, &reader->point);
            reader->done = reader->state != READ_POINT_PENDING;
            world.stale = world.stale || (reader->state == READ_POINT_CONFIRMED &&
                                          reader->point.index < reader->acknowledged);
        }
    }
}

static struct reader *
begin_read(uint32_t id)
{
    assert_true(world.readers_count < READERS_MAX);
    struct reader *reader = &world.readers[world.readers_count++];
    *reader = (struct reader){.acknowledged = world.last_index,
                              .member = id,
                              .point = rounds_read(&world.members[id].rounds)};
    settle(id);
    return reader;
}

static void
deliver_note(const struct note *note)
{
    struct note copy = *note;
    rounds_receive(&world.members[copy.to].rounds, copy.from, copy.kind,
                   bytes_make(copy.body, sizeof copy.body));
    settle(copy.to);
}

/* Removes note `at` from the notes in flight. */
static struct note
remove_note(uint32_t at)
{
    struct note note = world.notes[at];
    assert_true(at < world.notes_count);
    world.notes_count--;
    memmove(&world.notes[at], &world.notes[at + 1],
            (world.notes_count - at) * sizeof world.notes[0]);
    return note;
}

/* Delivers the oldest note from one member to another. */
static void
deliver(uint32_t from, uint32_t to)
{
    uint32_t at = 0;
    while (at < world.notes_count && (world.notes[at].from != from || world.notes[at].to != to)) {
        at++;
    }
    struct note note = remove_note(at);
    deliver_note(&note);
}

static void
deliver_all(void)
{
    while (world.notes_count > 0) {
        struct note note = remove_note(0);
        deliver_note(&note);
    }
}

/* Delivers to member 1 an answer to one of its rounds in term 1. */
static void
answer(uint32_t from, uint64_t round)
{
    struct note yes = {.from = from, .to = 1, .kind = ROUNDS_YES};
    put_le64(yes.body, 1);
    put_le64(yes.body + 8, round);
    deliver_note(&yes);
}

/* -- Fixed cases ------------------------------------------------------------------------------- */

static void
a_majority_completes_a_round(void **state)
{
    (void)state;
    world_begin(0);
    set_leader(1, 4, 70);
    world.members[2].view.term = world.members[3].view.term = 4;
    struct reader *reader = begin_read(1);
    assert_int_equal(world.notes_count, 2); /* Only voters are asked. */
    settle(1);
    assert_false(reader->done);
    deliver(1, 3);
    deliver(3, 1);
    assert_true(reader->state == READ_POINT_CONFIRMED && reader->point.index == 70);
    deliver_all(); /* The late answer has no effect. */
}

static void
a_late_reader_gets_its_own_round_at_once(void **state)
{
    (void)state;
    world_begin(0);
    set_leader(1, 1, 70);
    struct reader *first = begin_read(1);
    world.members[1].view.committed_index = 71;
    struct reader *late = begin_read(1);
    assert_int_equal(world.notes_count, 4);
    deliver(1, 2);
    deliver(2, 1);
    assert_true(first->done && first->point.index == 70);
    assert_false(late->done);
    deliver_all();
    assert_true(late->state == READ_POINT_CONFIRMED && late->point.index == 71);
}

static void
an_answer_counts_for_all_earlier_rounds(void **state)
{
    (void)state;
    world_begin(0);
    world.members[1].view.members[3].votes = world.members[1].view.members[4].votes = true;
    set_leader(1, 1, 70);
    struct reader *first = begin_read(1), *second = begin_read(1), *third = begin_read(1);
    answer(2, 3);
    answer(2, 1); /* A late answer does not replace a newer one. */
    assert_false(first->done);
    answer(3, 2);
    assert_true(first->state == READ_POINT_CONFIRMED && second->state == READ_POINT_CONFIRMED);
    answer(3, 4); /* This round has not begun. */
    assert_false(third->done);
    answer(4, 3);
    assert_int_equal(third->state, READ_POINT_CONFIRMED);
}

static void
only_members_in_the_same_term_confirm(void **state)
{
    static const uint64_t others[] = {0, 3, 5, UINT64_MAX};
    (void)state;
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        world_begin(0);
        set_leader(1, 4, 70);
        world.members[2].view.term = world.members[3].view.term = others[i];
        struct reader *reader = begin_read(1);
        deliver_all();
        assert_false(reader->done);
        assert_int_equal(world.sent_count, 2);
        /* As if a message of the leader had raised the member's term. */
        world.members[2].view.term = 4;
        rounds_tick(&world.members[1].rounds);
        deliver_all();
        assert_true(reader->done);
    }
}

static void
answers_to_all_copies_of_a_question_count(void **state)
{
    (void)state;
    world_begin(0);
    for (uint32_t id = 1; id <= MEMBERS; id++) { /* With five voters, two answers are needed. */
        for (uint32_t i = 0; i < MEMBERS; i++) {
            world.members[id].view.members[i].votes = true;
        }
    }
    set_leader(1, 1, 70);
    struct reader *reader = begin_read(1);
    deliver(1, 2);
    deliver(2, 1);
    world.notes_count = 0; /* The notes to the other three voters are lost. */
    rounds_tick(&world.members[1].rounds);
    assert_int_equal(world.notes_count, 3); /* Member 2 is not asked again. */
    assert_false(reader->done);
    deliver(1, 4);
    deliver(4, 1);
    assert_true(reader->state == READ_POINT_CONFIRMED);
    world.notes_count = 0;
    rounds_tick(&world.members[1].rounds);
    assert_int_equal(world.notes_count, 0);
}

static void
one_member_counts_once(void **state)
{
    (void)state;
    world_begin(0);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        world.members[1].view.members[i].votes = true;
    }
    set_leader(1, 1, 70);
    struct reader *reader = begin_read(1);
    deliver(1, 2);
    struct note yes = remove_note(world.notes_count - 1);
    for (unsigned i = 0; i < 5; i++) {
        deliver_note(&yes);
    }
    assert_false(reader->done);
}

static void
answers_of_an_earlier_round_or_term_do_not_count(void **state)
{
    (void)state;
    world_begin(0);
    set_leader(1, 1, 70);
    struct reader *first = begin_read(1);
    deliver(1, 2);
    deliver(1, 3);
    struct note late = remove_note(0);
    deliver(3, 1);
    assert_true(first->done);
    struct reader *second = begin_read(1);
    world.notes_count = 0;
    deliver_note(&late);
    assert_false(second->done);
    /* Member 1 loses the leadership, and leads again in another term. An answer from the old term
     * does not count, even with the nonce (the number) of the new round. */
    world.members[1].view.ready = false;
    settle(1);
    assert_true(second->state == READ_POINT_LOST);
    set_leader(1, 2, 70);
    struct reader *third = begin_read(1);
    answer(2, world.members[1].rounds.started);
    assert_false(third->done);
}

static void
members_without_a_vote_do_not_count(void **state)
{
    (void)state;
    world_begin(0);
    set_leader(1, 1, 70);
    struct reader *reader = begin_read(1);
    struct note yes = world.notes[0];
    yes.kind = ROUNDS_YES;
    yes.to = 1;
    yes.from = 4;
    deliver_note(&yes);
    yes.from = 77; /* Not a member. */
    deliver_note(&yes);
    assert_false(reader->done);
    yes.from = 3;
    deliver_note(&yes);
    assert_true(reader->done);
}

static void
the_newest_configuration_decides_which_answers_count(void **state)
{
    (void)state;
    world_begin(0);
    struct rounds_view *view = &world.members[1].view;
    set_leader(1, 1, 70);
    view->members[3].votes = view->members[4].votes = true; /* Now there are five voters. */
    struct reader *reader = begin_read(1);
    deliver(1, 2);
    deliver(2, 1);
    assert_false(reader->done);
    view->members[1].votes = false; /* Member 2 has confirmed, but loses its vote. */
    deliver(1, 3);
    deliver(3, 1);
    assert_false(reader->done); /* Only two of four voters have confirmed. */
    view->members[4].votes = false;
    rounds_tick(&world.members[1].rounds); /* Now two of three voters have confirmed. */
    settle(1);
    assert_true(reader->state == READ_POINT_CONFIRMED);
}

static void
a_leader_without_a_vote_does_not_count_itself(void **state)
{
    (void)state;
    world_begin(0);
    set_leader(5, 1, 70);
    struct reader *reader = begin_read(5);
    deliver(5, 1);
    deliver(1, 5);
    assert_false(reader->done); /* Only one of three voters has confirmed. */
    deliver(5, 2);
    deliver(2, 5);
    assert_true(reader->done);
}

static void
the_end_of_the_leadership_ends_all_reads(void **state)
{
    (void)state;
    for (unsigned kind = 0; kind < 2; kind++) {
        world_begin(0);
        set_leader(1, 1, 70);
        struct reader *reader = begin_read(1), *late = begin_read(1);
        deliver(1, 2);
        struct note yes = remove_note(world.notes_count - 1);
        if (kind == 0) {
            world.members[1].view.ready = false;
        } else {
            world.members[1].view.term = 2; /* Member 1 leads again, in a new term. */
        }
        rounds_receive(&world.members[1].rounds, yes.from, yes.kind,
                       bytes_make(yes.body, sizeof yes.body));
        settle(1);
        assert_true(reader->state == READ_POINT_LOST && late->state == READ_POINT_LOST);
    }
}

static void
a_round_of_a_later_term_confirms_no_older_read_point(void **state)
{
    (void)state;
    world_begin(0);
    struct rounds *rounds = &world.members[1].rounds;
    set_leader(1, 1, 70);
    const struct read_point old = rounds_read(rounds);
    set_leader(1, 3, 80); /* The leader of term 2 has acknowledged entries. */
    world.members[2].view.term = 3;
    struct reader *reader = begin_read(1);
    deliver_all();
    assert_int_equal(reader->state, READ_POINT_CONFIRMED);
    assert_int_equal(rounds_state(rounds, &old), READ_POINT_LOST);
}

static void
a_read_point_needs_a_ready_leader_only_until_it_is_confirmed(void **state)
{
    (void)state;
    world_begin(0);
    struct rounds *rounds = &world.members[1].rounds;
    const struct read_point early = rounds_read(rounds);
    assert_int_equal(rounds_state(rounds, &early), READ_POINT_LOST);
    set_leader(1, 1, 70);
    struct reader *reader = begin_read(1);
    deliver_all();
    assert_int_equal(rounds_state(rounds, &early), READ_POINT_LOST);
    world.members[1].view.ready = false;
    assert_int_equal(rounds_state(rounds, &reader->point), READ_POINT_CONFIRMED);
}

static void
a_cluster_of_one_is_a_majority(void **state)
{
    (void)state;
    world_begin(0);
    set_leader(1, 1, 70);
    world.members[1].view.members_count = 1;
    struct reader *reader = begin_read(1);
    assert_int_equal(world.sent_count, 0);
    settle(1);
    assert_true(reader->done && reader->point.index == 70);
}

static void
ignores_invalid_notes(void **state)
{
    (void)state;
    world_begin(0);
    set_leader(1, 1, 70);
    struct reader *reader = begin_read(1);
    uint8_t body[ROUNDS_NOTE_BYTES + 1] = {0};
    put_le64(body, 1);
    put_le64(body + 8, world.members[1].rounds.started);
    world.notes_count = 0;
    for (size_t size = 0; size <= sizeof body; size++) {
        for (unsigned kind = 0; kind <= UINT8_MAX; kind++) {
            if (size != ROUNDS_NOTE_BYTES || (kind != ROUNDS_ASK && kind != ROUNDS_YES)) {
                rounds_receive(&world.members[1].rounds, 2, (uint8_t)kind, bytes_make(body, size));
            }
        }
    }
    settle(1);
    assert_false(reader->done);
    assert_int_equal(world.notes_count, 0);
}

/* Lets a read arrive at member 1 after `after_us`, and returns the number of rounds so far. */
static uint64_t
rounds_after_read(int64_t after_us)
{
    struct rounds *rounds = &world.members[1].rounds;
    world.now_us += after_us;
    (void)rounds_read(rounds);
    rounds_begin(rounds, world.now_us);
    return rounds->started;
}

static void
overlapping_rounds_are_paced_and_limited(void **state)
{
    (void)state;
    world_begin(0);
    set_leader(1, 1, 70);
    for (uint64_t count = 1; count <= ROUNDS_BURST; count++) {
        assert_int_equal(rounds_after_read(0), count);
    }
    for (uint64_t count = ROUNDS_BURST; count < QO_READ_ROUNDS_MAX; count++) {
        assert_int_equal(rounds_after_read(ROUNDS_GAP_US - 1), count);
        assert_int_equal(rounds_after_read(1), count + 1);
    }
    assert_int_equal(rounds_after_read(1000000), QO_READ_ROUNDS_MAX);
    struct reader *waiting = begin_read(1);
    answer(2, QO_READ_ROUNDS_MAX);
    assert_false(waiting->done);
    answer(2, QO_READ_ROUNDS_MAX + 1);
    assert_int_equal(waiting->state, READ_POINT_CONFIRMED);
}

static void
quick_rounds_neither_overlap_nor_wait(void **state)
{
    enum { TRIP_US = ROUNDS_GAP_US / 4 };
    (void)state;
    world_begin(0);
    set_leader(1, 1, 70);
    uint64_t round = 0;
    for (unsigned i = 0; i < 2 * ROUNDS_BURST; i++) { /* Empties the bucket. */
        round = rounds_after_read(TRIP_US);
        answer(2, round);
    }
    assert_int_equal(rounds_after_read(0), ++round);
    for (unsigned i = 0; i < 100; i++) {
        assert_int_equal(rounds_after_read(TRIP_US), round);
        answer(2, round++);
        assert_int_equal(world.members[1].rounds.started, round);
    }
    /* These rounds have left no debt in the bucket. */
    assert_int_equal(rounds_after_read(ROUNDS_GAP_US), round + 1);
}

/* -- Random exchanges -------------------------------------------------------------------------- */

static uint64_t
highest_term(void)
{
    uint64_t term = 0;
    for (uint32_t id = 1; id <= VOTERS; id++) {
        term = world.members[id].view.term > term ? world.members[id].view.term : term;
    }
    return term;
}

/* Elects a leader: two of the three voters get a new term on their disks, and one of them leads.
 * The other members do not know the new term yet. */
static void
elect(void)
{
    uint32_t leader = 1 + (uint32_t)seed_below(&world.prng, VOTERS);
    uint32_t other = 1 + (leader - 1 + 1 + (uint32_t)seed_below(&world.prng, VOTERS - 1)) % VOTERS;
    uint64_t term = highest_term() + 1;
    world.members[other].view.ready = false;
    world.members[other].view.term = term;
    set_leader(leader, term, world.last_index);
    settle(other);
    settle(leader);
}

/* The leader of the newest term commits, executes and acknowledges an entry. */
static void
acknowledge(void)
{
    uint64_t term = highest_term();
    for (uint32_t id = 1; id <= VOTERS; id++) {
        struct rounds_view *view = &world.members[id].view;
        if (view->ready && view->term == term) {
            world.last_index++;
            view->committed_index = world.last_index;
            settle(id);
        }
    }
}

/* A message from the leader raises the term of a member. */
static void
catch_up(uint32_t id)
{
    struct rounds_view *view = &world.members[id].view;
    uint64_t term = highest_term();
    if (view->term < term) {
        view->term = term;
        view->ready = false;
        settle(id);
    }
}

static void
step(void)
{
    uint32_t id = 1 + (uint32_t)seed_below(&world.prng, MEMBERS);
    uint64_t what = seed_below(&world.prng, 100);
    struct note note;
    world.now_us += (int64_t)seed_below(&world.prng, ROUNDS_GAP_US / 4);
    if (what < 55 && world.notes_count > 0) {
        uint64_t how = seed_below(&world.prng, 10);
        uint32_t at = (uint32_t)seed_below(&world.prng, world.notes_count);
        /* Some notes are delivered twice, possibly much later, and some are lost. */
        note = how < 2 ? world.notes[at] : remove_note(at);
        if (how != 2) {
            deliver_note(&note);
        }
    } else if (what < 75) {
        if (world.members[id].view.ready) {
            (void)begin_read(id);
        }
    } else if (what < 85) {
        acknowledge();
    } else if (what < 92) {
        rounds_tick(&world.members[id].rounds);
    } else if (what < 96) {
        catch_up(id);
    } else if (what < 98) {
        elect();
    } else {
        settle(id);
    }
}

/* Restores the network. All readers must get a result. */
static void
heal(void)
{
    for (uint32_t id = 1; id <= MEMBERS; id++) {
        catch_up(id);
    }
    deliver_all();
    for (unsigned i = 0; i < 3; i++) {
        for (uint32_t id = 1; id <= MEMBERS; id++) {
            rounds_tick(&world.members[id].rounds);
            settle(id);
        }
        deliver_all();
    }
    for (uint32_t i = 0; i < world.readers_count; i++) {
        assert_true(world.readers[i].done);
    }
}

/* Runs random exchanges with up to `seeds` seeds and without the rules in `without`. Returns the
 * number of the first seed with a stale read, or 0 if there is none. */
static unsigned
first_seed_with_a_stale_read(unsigned without, unsigned seeds, uint64_t *prng)
{
    unsigned found = 0;
    uint64_t rounds = 0;
    for (unsigned seed = 1; seed <= seeds && found == 0; seed++) {
        world_begin(without);
        world.prng = seed_next(prng);
        set_leader(1, 1, 0);
        for (unsigned i = 0; i < 120 && !world.stale; i++) {
            step();
        }
        if (world.stale) {
            found = seed;
        } else {
            heal();
        }
        rounds += world.members[1].rounds.started;
    }
    assert_true(without != 0 || rounds > seeds);
    return found;
}

static void
never_reads_stale_data(void **state)
{
    uint64_t prng = seed_init();
    (void)state;
    assert_int_equal(first_seed_with_a_stale_read(0, 20000, &prng), 0);
}

static void
needs_each_rule(void **state)
{
    static const struct {
        const char *name;
        unsigned rule;
    } rules[] = {
        {"question", ROUNDS_WITHOUT_QUESTION}, {"term", ROUNDS_WITHOUT_TERM},
        {"nonce", ROUNDS_WITHOUT_NONCE},       {"voters", ROUNDS_WITHOUT_VOTERS},
        {"next", ROUNDS_WITHOUT_NEXT},
    };
    uint64_t prng = seed_init();
    (void)state;
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        unsigned found = first_seed_with_a_stale_read(rules[i].rule, 20000, &prng);
        print_message("without %s: found after %u seeds\n", rules[i].name, found);
        assert_int_not_equal(found, 0);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_majority_completes_a_round),
        cmocka_unit_test(a_late_reader_gets_its_own_round_at_once),
        cmocka_unit_test(an_answer_counts_for_all_earlier_rounds),
        cmocka_unit_test(only_members_in_the_same_term_confirm),
        cmocka_unit_test(answers_to_all_copies_of_a_question_count),
        cmocka_unit_test(one_member_counts_once),
        cmocka_unit_test(answers_of_an_earlier_round_or_term_do_not_count),
        cmocka_unit_test(members_without_a_vote_do_not_count),
        cmocka_unit_test(the_newest_configuration_decides_which_answers_count),
        cmocka_unit_test(a_leader_without_a_vote_does_not_count_itself),
        cmocka_unit_test(the_end_of_the_leadership_ends_all_reads),
        cmocka_unit_test(a_round_of_a_later_term_confirms_no_older_read_point),
        cmocka_unit_test(a_read_point_needs_a_ready_leader_only_until_it_is_confirmed),
        cmocka_unit_test(a_cluster_of_one_is_a_majority),
        cmocka_unit_test(ignores_invalid_notes),
        cmocka_unit_test(overlapping_rounds_are_paced_and_limited),
        cmocka_unit_test(quick_rounds_neither_overlap_nor_wait),
        cmocka_unit_test(never_reads_stale_data),
        cmocka_unit_test(needs_each_rule),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
