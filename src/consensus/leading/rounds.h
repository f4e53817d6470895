/*
 * rounds: finds read points, without a log entry and without clocks (ReadIndex). A read point is
 * the log index that a node must have executed before it answers a linearizable read. A leader asks
 * the other members whether they are still in its term. Once a majority has confirmed that, no
 * leader of a later term can have acknowledged anything before the question was sent.
 *
 * Words
 *   reader   a request for a read point.
 *   round    one question, identified by term and nonce, and the readers that it serves: those that
 *            arrived before it was sent. Later readers wait for the next round. One round is in
 *            progress at a time.
 *   note     a message of 16 bytes between members, with term and nonce. Its kind is ROUNDS_ASK
 *            (the question) or ROUNDS_YES (the confirmation).
 *   view     a member's current Raft state (struct rounds_view).
 *
 * Why a round is correct: let it start at time t, when its readers have arrived. The leader of term
 * T records its commit index C, then sends the notes. A leader serves reads only after it has
 * committed an entry of its own term. So C covers everything that was acknowledged before t, in T
 * or an earlier term. If a leader of a later term had acknowledged something before t, a majority
 * of the voters would have had that term on disk before t. But a majority confirms after t that the
 * term on its disks is T. Any two majorities share a member, and terms only grow, so no such leader
 * existed.
 *
 * Loss     at each tick, the note is sent again to members that have not answered. It is the same
 *          note, so the answers to all copies count: each was given after t. With a new nonce for
 *          each copy, late answers to the earlier copies would be wasted.
 * Nonces   a nonce is the number of the round since the process started. Term and nonce are still
 *          unique: after a restart, a node can lead only in a new term, even if it is the only
 *          voter (shim_members.c).
 * Limits   a round serves at most QO_READ_POINTS_MAX readers, and as many more can wait for the
 *          next one. An unconfirmed round fails when the leader steps down, which it does if no
 *          majority responds for an election timeout.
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
    uint64_t delivered_index;
    uint32_t members_count; /* Of the newest configuration in the log, committed or not. */
    struct rounds_member members[QO_MEMBERS_MAX];
};

/* Rules that tests can turn off, to show the fault that each rule prevents. */
enum rounds_without {
    ROUNDS_WITHOUT_QUESTION = 1, /* The leader assumes that it still leads. */
    ROUNDS_WITHOUT_TERM = 2,     /* A member confirms any term. */
    ROUNDS_WITHOUT_NONCE = 4,    /* An answer to an earlier round counts. */
    ROUNDS_WITHOUT_VOTERS = 8,   /* Members without a vote are asked, and count. */
    ROUNDS_WITHOUT_NEXT = 16,    /* A late reader joins the round in progress. */
};

struct rounds_options {
    const struct transport *transport; /* Valid until the process ends. */
    void *context;
    void (*view)(void *context, struct rounds_view *view_out);
    unsigned without; /* Flags of enum rounds_without. */
};

struct rounds_reader {
    consensus_read_cb callback;
    void *context;
};

struct rounds_readers {
    struct rounds_reader items[QO_READ_POINTS_MAX];
    uint32_t count;
};

struct rounds {
    struct rounds_options options;
    struct rounds_readers waiting; /* Readers for the next round. */
    struct rounds_readers readers; /* Readers of the current round. */
    bool in_progress;              /* True until the round's readers have their result. */
    bool confirmed;                /* A majority has answered. */
    uint64_t term, nonce;          /* Of the current round. */
    uint64_t index;                /* The read point of the current round. */
    uint32_t yes[QO_MEMBERS_MAX];  /* Voters that have confirmed the term. */
    uint32_t yes_count;
    uint64_t started_count; /* Rounds since the process started. */
};

/* Copies the options. `rounds` must not move. */
void rounds_init(struct rounds *rounds, const struct rounds_options *options);

/* Adds a reader. This node must be ready. rounds_settle() calls back exactly once: with QO_OK and
 * the read point, once all entries up to it are delivered, or with QO_NOT_LEADER. Returns false if
 * QO_READ_POINTS_MAX readers wait already. */
bool rounds_read(struct rounds *rounds, consensus_read_cb callback, void *context)
    __attribute__((warn_unused_result));

/* Starts a round for the waiting readers, unless one is in progress. Calls no reader back. */
void rounds_begin(struct rounds *rounds);

/* Handles a note from a member. Ignores a note of another kind or size, and any answer that does
 * not belong to the current round. Calls no reader back. */
void rounds_receive(struct rounds *rounds, uint32_t from, uint8_t kind, struct bytes body);

/* Called on every tick. Sends the question again to members that have not answered. */
void rounds_tick(struct rounds *rounds);

/* Calls readers back and starts the next round. Call it after every message, tick or change of the
 * view. Callbacks may call rounds_read() and rounds_begin(). */
void rounds_settle(struct rounds *rounds);

#endif
