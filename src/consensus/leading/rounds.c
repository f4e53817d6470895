/* Confirms for linearizable reads that this node still leads (Raft's ReadIndex). rounds.h explains
 * the terms round, reader and view. Thread: the loop. */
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
    QO_POST(view.delivered_index <= view.committed_index);
    return view;
}

static bool
is_rule_off(const struct rounds *rounds, enum rounds_without rule)
{
    return (rounds->options.without & rule) != 0;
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

static bool
has_confirmed(const struct rounds *rounds, uint32_t id)
{
    bool found = false;
    for (uint32_t i = 0; i < rounds->yes_count; i++) {
        found = found || rounds->yes[i] == id;
    }
    return found;
}

/* Adds `from` to the members that have confirmed this round, and drops those that are not voters in
 * the newest configuration. So there are never more answers than members, however often the
 * configuration changes. */
static void
add_confirmation(struct rounds *rounds, const struct rounds_view *view, uint32_t from)
{
    uint32_t kept[QO_MEMBERS_MAX], kept_count = 0;
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct rounds_member *member = &view->members[i];
        if (does_count(rounds, member) &&
            (member->id == from || has_confirmed(rounds, member->id))) {
            kept[kept_count] = member->id;
            kept_count++;
        }
    }
    memcpy(rounds->yes, kept, kept_count * sizeof kept[0]);
    rounds->yes_count = kept_count;
}

static bool
still_leads(const struct rounds *rounds, const struct rounds_view *view)
{
    return view->ready && view->term == rounds->term;
}

/* The leader counts itself, but only if it still leads the round's term at this moment. */
static void
count_confirmations(struct rounds *rounds, const struct rounds_view *view)
{
    uint32_t voters = 0, yes = 0;
    if (!still_leads(rounds, view)) {
        return; /* rounds_settle() ends the round. */
    }
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct rounds_member *member = &view->members[i];
        bool confirmed = member->id == view->self || has_confirmed(rounds, member->id);
        voters += member->votes ? 1 : 0;
        yes += confirmed && does_count(rounds, member) ? 1 : 0;
    }
#if defined(QO_MUTANT_READ_WITHOUT_ROUND)
    yes = voters;
#endif
    rounds->confirmed = yes > voters / 2 || is_rule_off(rounds, ROUNDS_WITHOUT_QUESTION);
}

static void
ask_voters(const struct rounds *rounds, const struct rounds_view *view)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct rounds_member *member = &view->members[i];
        if (member->id != view->self && does_count(rounds, member) &&
            !has_confirmed(rounds, member->id)) {
            send_note(rounds, member->id, ROUNDS_ASK, rounds->term, rounds->nonce);
        }
    }
}

/* -- Readers ----------------------------------------------------------------------------------- */

/* Callbacks must not add readers to this list. */
static void
call_readers_back(struct rounds_readers *readers, enum qo_error status, uint64_t index)
{
    uint32_t count = readers->count;
    for (uint32_t i = 0; i < count; i++) {
        struct rounds_reader reader = readers->items[i];
        reader.callback(reader.context, status, index);
    }
    QO_ASSERT(readers->count == count);
    readers->count = 0;
}

static void
end_round_if_done(struct rounds *rounds)
{
    const struct rounds_view view = read_view(rounds);
    if (!rounds->in_progress) {
        return;
    }
    if (rounds->confirmed) {
        /* The read point stays correct if the leadership has ended since. */
        if (view.delivered_index >= rounds->index) {
            call_readers_back(&rounds->readers, QO_OK, rounds->index);
            rounds->in_progress = false;
        }
    } else if (!still_leads(rounds, &view)) {
        call_readers_back(&rounds->readers, QO_NOT_LEADER, 0);
        rounds->in_progress = false;
    }
}

/* -- Interface --------------------------------------------------------------------------------- */

void
rounds_init(struct rounds *rounds, const struct rounds_options *options)
{
    QO_PRE(options->view != NULL && options->transport != NULL);
    *rounds = (struct rounds){.options = *options};
}

bool
rounds_read(struct rounds *rounds, consensus_read_cb callback, void *context)
{
    QO_PRE(callback != NULL);
    bool joins =
        is_rule_off(rounds, ROUNDS_WITHOUT_NEXT) && rounds->in_progress && !rounds->confirmed;
    struct rounds_readers *readers = joins ? &rounds->readers : &rounds->waiting;
    QO_ASSERT(readers->count <= QO_READ_POINTS_MAX);
    if (readers->count == QO_READ_POINTS_MAX) {
        return false;
    }
    readers->items[readers->count++] = (struct rounds_reader){callback, context};
    return true;
}

void
rounds_begin(struct rounds *rounds)
{
    if (rounds->in_progress || rounds->waiting.count == 0) {
        return;
    }
    const struct rounds_view view = read_view(rounds);
    if (!view.ready) {
        return; /* rounds_settle() calls the waiting readers back. */
    }
    QO_ASSERT(rounds->readers.count == 0);
    /* The order matters (rounds.h): first fix the readers of this round, then record the read
     * point, and only then ask the voters. */
    rounds->readers = rounds->waiting;
    rounds->waiting.count = 0;
    rounds->term = view.term;
    rounds->index = view.committed_index;
    rounds->started_count++;
    rounds->nonce = rounds->started_count;
    rounds->yes_count = 0;
    rounds->confirmed = false;
    rounds->in_progress = true;
    ask_voters(rounds, &view);
    count_confirmations(rounds, &view); /* A sole voter is a majority. */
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
    } else if (kind == ROUNDS_YES && rounds->in_progress && !rounds->confirmed &&
               term == rounds->term &&
               (nonce == rounds->nonce || is_rule_off(rounds, ROUNDS_WITHOUT_NONCE))) {
        add_confirmation(rounds, &view, from);
        count_confirmations(rounds, &view);
    }
}

void
rounds_tick(struct rounds *rounds)
{
    if (rounds->in_progress && !rounds->confirmed) {
        const struct rounds_view view = read_view(rounds);
        if (still_leads(rounds, &view)) {
            ask_voters(rounds, &view);
            /* If the configuration has changed, the answers so far may now be a majority. */
            count_confirmations(rounds, &view);
        }
    }
}

void
rounds_settle(struct rounds *rounds)
{
    if (!rounds->in_progress && rounds->waiting.count == 0) {
        return;
    }
    end_round_if_done(rounds);
    if (read_view(rounds).ready) {
        rounds_begin(rounds);
    } else {
        /* The callbacks cannot add readers, because a node that is not ready accepts none. */
        call_readers_back(&rounds->waiting, QO_NOT_LEADER, 0);
    }
}
