/* Confirms for linearizable reads that this node still leads (Raft's ReadIndex). rounds.h explains
 * the terms round, note and view. Thread: the loop. */
#include "rounds.h"

#include <string.h>

#include "common/assert.h"

static_assert(ROUNDS_NOTE_BYTES <= QO_LINK_NOTE_BYTES_MAX, "the links carry notes of this size");

static struct rounds_view
read_view(const struct rounds *rounds)
{
    struct rounds_view view = {0};
    rounds->options.view(rounds->options.context, &view);
    QO_POST(view.members_count <= QO_MEMBERS_MAX);
    return view;
}

static bool
is_rule_off(const struct rounds *rounds, enum rounds_without rule)
{
    return (rounds->options.without & rule) != 0;
}

static bool
leads(const struct rounds_view *view, uint64_t term)
{
    return view->ready && view->term == term;
}

/* -- Questions and answers --------------------------------------------------------------------- */

static void
send_note(const struct rounds *rounds, uint32_t to, uint8_t kind, uint64_t term, uint64_t nonce)
{
    const struct transport *transport = rounds->options.transport;
    uint8_t body[ROUNDS_NOTE_BYTES];
    put_le64(body, term);
    put_le64(body + 8, nonce);
    transport->note(transport->context, to, kind, bytes_make(body, sizeof body));
}

static bool
does_count(const struct rounds *rounds, const struct rounds_member *member)
{
    return member->votes || is_rule_off(rounds, ROUNDS_WITHOUT_VOTERS);
}

/* Returns the newest round that a member has answered, or 0. The leader answers its own at once. */
static uint64_t
answered_by(const struct rounds *rounds, const struct rounds_view *view, uint32_t id)
{
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        if (rounds->answers[i].id == id) {
            return rounds->answers[i].round;
        }
    }
    return id == view->self ? rounds->started : 0;
}

/* Also drops the answers of former members, so that there are never more answers than members. */
static void
add_answer(struct rounds *rounds, const struct rounds_view *view, uint32_t from, uint64_t round)
{
    struct rounds_answer kept[QO_MEMBERS_MAX] = {0};
    for (uint32_t i = 0; i < view->members_count; i++) {
        uint32_t id = view->members[i].id;
        uint64_t before = answered_by(rounds, view, id);
        if (id != view->self) {
            kept[i] = (struct rounds_answer){id, id == from && round > before ? round : before};
        }
    }
    memcpy(rounds->answers, kept, sizeof kept);
}

static bool
has_majority(const struct rounds *rounds, const struct rounds_view *view, uint64_t round)
{
    uint32_t voters = 0, yes = 0;
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct rounds_member *member = &view->members[i];
        voters += member->votes ? 1 : 0;
        yes += does_count(rounds, member) && answered_by(rounds, view, member->id) >= round ? 1 : 0;
    }
#if defined(QO_MUTANT_READ_WITHOUT_ROUND)
    yes = voters;
#endif
    return yes > voters / 2 || is_rule_off(rounds, ROUNDS_WITHOUT_QUESTION);
}

/* Advances `confirmed` to the newest round that a majority has reached. */
static void
count_answers(struct rounds *rounds, const struct rounds_view *view)
{
    QO_PRE(leads(view, rounds->term));
    for (uint32_t i = 0; i < view->members_count; i++) {
        uint64_t round = answered_by(rounds, view, view->members[i].id);
        if (round > rounds->confirmed && has_majority(rounds, view, round)) {
            rounds->confirmed = round;
        }
    }
}

/* Sends the newest question to the voters that have not answered it. Then counts the answers so
 * far, which are a majority for a sole voter, and may be one after a change of the voters. */
static void
ask_voters(struct rounds *rounds, const struct rounds_view *view)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct rounds_member *member = &view->members[i];
        if (does_count(rounds, member) && answered_by(rounds, view, member->id) < rounds->started) {
            send_note(rounds, member->id, ROUNDS_ASK, rounds->term, rounds->started);
        }
    }
    count_answers(rounds, view);
}

/* -- Pace -------------------------------------------------------------------------------------- */

static bool
may_begin(const struct rounds *rounds, int64_t now_us)
{
    uint64_t in_flight = rounds->started - rounds->confirmed;
    return in_flight == 0 || (in_flight < QO_READ_ROUNDS_MAX && now_us >= rounds->overlap_from_us);
}

/* Takes a token from the bucket, unless it is empty. `overlap_from_us` is the time from which the
 * bucket has a token, so it lies the further back, the fuller the bucket is. */
static void
take_token(struct rounds *rounds, int64_t now_us)
{
    const int64_t full_us = now_us - (ROUNDS_BURST - 1) * (int64_t)ROUNDS_GAP_US;
    int64_t from_us = rounds->overlap_from_us > full_us ? rounds->overlap_from_us : full_us;
    rounds->overlap_from_us = (from_us < now_us ? from_us : now_us) + ROUNDS_GAP_US;
}

/* -- Interface --------------------------------------------------------------------------------- */

void
rounds_init(struct rounds *rounds, const struct rounds_options *options)
{
    QO_PRE(options->view != NULL && options->transport != NULL);
    *rounds = (struct rounds){.options = *options};
}

struct read_point
rounds_read(struct rounds *rounds)
{
    const struct rounds_view view = read_view(rounds);
    if (!view.ready) {
        return (struct read_point){0};
    }
    if (rounds->term != view.term) { /* Abandons the rounds of the earlier term. */
        rounds->term = view.term;
        rounds->confirmed = rounds->started;
    }
    bool joins = is_rule_off(rounds, ROUNDS_WITHOUT_NEXT) && rounds->confirmed < rounds->started;
    rounds->needed = joins ? rounds->started : rounds->started + 1;
    struct read_point point = {view.committed_index, view.term, rounds->needed};
#if defined(QO_MUTANT_READ_EARLIER_ROUND)
    point.round = rounds->confirmed + 1; /* The oldest round in flight. */
#endif
    return point;
}

enum read_point_state
rounds_state(const struct rounds *rounds, const struct read_point *point)
{
    if (point->round != 0 && point->term == rounds->term && point->round <= rounds->confirmed) {
        return READ_POINT_CONFIRMED;
    }
    const struct rounds_view view = read_view(rounds);
    return leads(&view, point->term) ? READ_POINT_PENDING : READ_POINT_LOST;
}

void
rounds_begin(struct rounds *rounds, int64_t now_us)
{
    if (rounds->needed == rounds->started || !may_begin(rounds, now_us)) {
        return;
    }
    const struct rounds_view view = read_view(rounds);
    if (leads(&view, rounds->term)) {
        rounds->started++;
        take_token(rounds, now_us);
        ask_voters(rounds, &view);
    }
}

void
rounds_receive(struct rounds *rounds, uint32_t from, uint8_t kind, struct bytes body)
{
    struct cursor cursor = cursor_of(body);
    uint64_t term = cursor_le64(&cursor);
    uint64_t nonce = cursor_le64(&cursor);
    if (!cursor_done(&cursor)) {
        return;
    }
    const struct rounds_view view = read_view(rounds);
    if (kind == ROUNDS_ASK) {
        /* A member in another term does not answer. If its term is lower, the leader's next message
         * raises it, and then the member answers the repeated question. If its term is higher, it
         * rejects the leader's next message, and the leader steps down. */
        if (!view.abstains && (view.term == term || is_rule_off(rounds, ROUNDS_WITHOUT_TERM))) {
            send_note(rounds, from, ROUNDS_YES, term, nonce);
        }
    } else if (kind == ROUNDS_YES && term == rounds->term && leads(&view, term) &&
               nonce <= rounds->started) {
        add_answer(rounds, &view, from,
                   is_rule_off(rounds, ROUNDS_WITHOUT_NONCE) ? rounds->started : nonce);
        count_answers(rounds, &view);
    }
}

void
rounds_tick(struct rounds *rounds)
{
    if (rounds->confirmed < rounds->started) {
        const struct rounds_view view = read_view(rounds);
        if (leads(&view, rounds->term)) {
            ask_voters(rounds, &view);
        }
    }
}
