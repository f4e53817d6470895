/*
 * rounds: confirms read points, without a log entry and without trusting clocks (ReadIndex). A read
 * point is the log index that a node must have executed before it answers a linearizable read. A
 * leader asks the other members whether they are still in its term. Once a majority has confirmed
 * that, no leader of a later term can have acknowledged anything before the question was sent.
 *
 * Words
 *   round    one question, identified by term and nonce. Several rounds can be in flight.
 *   note     a message of 16 bytes between members, with term and nonce. Its kind is ROUNDS_ASK
 *            (the question) or ROUNDS_YES (the confirmation).
 *   view     a member's current Raft state (struct rounds_view).
 *
 * This module has no queue. Each read point names the first round that begins after its request,
 * and the caller keeps the read point until that round is confirmed.
 *
 * Why that is correct: let a read arrive at time t at the leader of term T, whose commit index is
 * then C. A leader serves reads only after it has committed an entry of its own term. So C covers
 * everything that was acknowledged before t, in T or an earlier term. If a leader of a later term
 * had acknowledged something before t, a majority of the voters would have had that term on disk
 * before t. But a majority confirms after t that the term on its disks is T. Any two majorities
 * share a member, and terms only grow, so no such leader existed.
 *
 * The proof needs only answers that were given after t. So a member's answer to a round also counts
 * for all earlier rounds, but never for a later one.
 *
 * Loss     at each tick, the newest note is sent again to members that have not answered it.
 * Nonces   a nonce is the number of the round since the process started. Term and nonce are still
 *          unique: after a restart, a node can lead only in a new term, even if it is the only
 *          voter (shim_members.c).
 * Pace     if no round is in flight, the next one begins at once. Otherwise it needs a token from a
 *          bucket that holds ROUNDS_BURST, and gains one every ROUNDS_GAP_US. Every round takes a
 *          token. So rounds between close members, which are frequent anyway, do not overlap, and
 *          each of them serves many reads. The clock affects only this pace.
 * Limits   while QO_READ_ROUNDS_MAX rounds are in flight, the next one waits. Unconfirmed rounds
 *          are lost when the leader steps down, which it does if no majority responds for an
 *          election timeout.
 * Thread   the loop.
 */
#ifndef CONSENSUS_LEADING_ROUNDS_H
#define CONSENSUS_LEADING_ROUNDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "consensus/consensus.h"
#include "links/transport.h"
#include "notes.h"

enum { ROUNDS_NOTE_BYTES = 16 }; /* Term and nonce, little-endian. */

enum { ROUNDS_GAP_US = 1000, ROUNDS_BURST = 8 }; /* The pace of overlapping rounds. */

struct rounds_member {
    uint32_t id;
    bool votes;
};

struct rounds_view {
    uint32_t self;
    uint64_t term;            /* The term that is stored on this member's disk. */
    bool ready;               /* Leads that term and is ready (consensus.h). */
    bool abstains;            /* Must not confirm a leader (abstention.h). */
    uint64_t committed_index; /* Never goes back. */
    uint32_t members_count;   /* Of the newest configuration in the log, committed or not. */
    struct rounds_member members[QO_MEMBERS_MAX];
};

/* Rules that tests can turn off, to show the fault that each rule prevents. */
enum rounds_without {
    ROUNDS_WITHOUT_QUESTION = 1, /* The leader assumes that it still leads. */
    ROUNDS_WITHOUT_TERM = 2,     /* A member confirms any term. */
    ROUNDS_WITHOUT_NONCE = 4,    /* An answer also counts for later rounds. */
    ROUNDS_WITHOUT_VOTERS = 8,   /* Members without a vote are asked, and count. */
    ROUNDS_WITHOUT_NEXT = 16,    /* A late read joins the newest round in flight. */
};

struct rounds_options {
    const struct transport *transport; /* Valid until the process ends. */
    void *context;
    void (*view)(void *context, struct rounds_view *view_out);
    unsigned without; /* Flags of enum rounds_without. */
};

struct rounds_answer {
    uint32_t id;    /* 0 if this place is unused. */
    uint64_t round; /* The newest round that the member has answered. */
};

struct rounds {
    struct rounds_options options;
    uint64_t term; /* Of the newest read point. */
    /* The newest round that a majority has confirmed, that has begun, and that a read point needs.
     * confirmed <= started <= needed <= started + 1. */
    uint64_t confirmed, started, needed;
    struct rounds_answer answers[QO_MEMBERS_MAX];
    int64_t overlap_from_us; /* Before this time, a round begins only if none is in flight. */
};

/* Copies the options. */
void rounds_init(struct rounds *rounds, const struct rounds_options *options);

/* These three functions implement consensus_read_point(), consensus_read_point_state() and
 * consensus_begin_round(). `now_us` is a monotonic time. */
struct read_point rounds_read(struct rounds *rounds);
enum read_point_state rounds_state(const struct rounds *rounds, const struct read_point *point);
void rounds_begin(struct rounds *rounds, int64_t now_us);

/* Handles a note from a member. Ignores a note of another kind or size, and an answer to a question
 * that this node has not asked in the term that it leads. */
void rounds_receive(struct rounds *rounds, uint32_t from, uint8_t kind, struct bytes body);

/* Called on every tick. Sends the newest question again to members that have not answered it. */
void rounds_tick(struct rounds *rounds);

#endif
