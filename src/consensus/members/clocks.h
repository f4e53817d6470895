/*
 * clocks: compares the wall clocks of the members. The result is the latest time that a majority of
 * the clocks has reached. A leader bases the timestamps of its entries on it. Wrong clocks are
 * logged. The same messages measure the distance between the members.
 *
 * How: every QO_CLOCK_ASK_MS (QO_CLOCK_SEEK_MS while it knows too few clocks) a member asks each
 * other member for its wall clock. It assumes that the other member read its clock halfway through
 * the round trip, so the error is at most half of the round trip. Before it asks again, it compares
 * all clocks that it knows, its own included. If it knows the clocks of a majority of the voters,
 * it logs each clock that differs from the median of the voters' clocks by more than
 * QO_CLOCK_OFF_MS_MAX.
 *
 * Late answers: an answer that takes longer than QO_CLOCK_ANSWER_MS_MAX has waited in a queue, or a
 * process was stopped. The comparison ignores such an answer. The comparison measures the round
 * trip with this member's wall clock, so it also ignores an answer if, during the round trip, this
 * clock was set back, or was set forward by more than QO_CLOCK_ANSWER_MS_MAX. clocks_majority() is
 * less strict: it also uses slower answers, with a round trip of up to QO_CLOCK_TRIP_MS_MAX by the
 * monotonic clock.
 *
 * Jumps: while a member's clock is more than CLOCK_JUMP_US ahead of its baseline, its answers also
 * have the size of that jump. Release 0.9.0 ignores these longer answers, and so that clock.
 *
 * Two members: the median of two clocks is halfway between them. If they differ by more than twice
 * QO_CLOCK_OFF_MS_MAX, both are logged, because nothing shows which of them is wrong.
 *
 * Log: `clock_off member=N off_ms=N clocks=N`: `off_ms` is positive if the clock is ahead of the
 * median, and `clocks` is the number of clocks compared. Logged when a clock becomes wrong, and at
 * every QO_CLOCK_REPORT_ROUNDS-th comparison after that. When the clock is right again, the member
 * logs `clock_right`.
 *
 * Limits: a question and its answer are one small message each, called a note (notes.h). Each
 * member gets one question per interval. No memory is allocated.
 *
 * Thread: the loop.
 */
#ifndef CONSENSUS_MEMBERS_CLOCKS_H
#define CONSENSUS_MEMBERS_CLOCKS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "consensus/consensus.h"
#include "consensus/host.h"
#include "links/transport.h"
#include "notes.h"

struct clocks_member {
    uint32_t id;
    bool votes;
    bool known;          /* The member has answered the last question in time. */
    int64_t ahead_ms;    /* Difference to this node's clock; negative if behind. */
    bool judged;         /* `off_ms` is known. */
    int64_t off_ms;      /* Difference to the median at the last comparison. */
    uint32_t off_rounds; /* Consecutive comparisons that found the clock wrong. */
    /* The time in the member's last answer, minus this node's monotonic clock when the answer
     * arrived. The monotonic clock plus this offset estimates the member's clock, and is never
     * ahead of it. */
    int64_t offset_us;
    int64_t jump_us;     /* In that answer; 0 if it has none. */
    int64_t answered_us; /* When that answer arrived, by the monotonic clock; 0 if never. */
    uint16_t trips_ms[QO_CLOCK_TRIPS]; /* A ring of the latest round trips, rounded down. */
    uint32_t trips_count;              /* All round trips so far. */
    uint32_t shortest_trip_ms;         /* In the ring. */
};

struct clocks {
    const struct host *host;
    const struct transport *transport;
    uint32_t self;
    uint32_t members_count;
    struct clocks_member members[QO_MEMBERS_MAX];
    int64_t asked_us, asked_monotonic_us; /* This node's clocks at the last question. */
    uint64_t next_ms;                     /* When to ask again. */
    bool has_baseline;
    int64_t baseline_us; /* The expected wall clock, minus the host's uptime. */
};

/* The pointers must stay valid until the process ends. */
void clocks_init(struct clocks *clocks, const struct host *host, const struct transport *transport,
                 uint32_t self);

/* Adds a member, which may be `self`, or updates its `votes`. At most QO_MEMBERS_MAX members. */
void clocks_add(struct clocks *clocks, uint32_t id, bool votes);
void clocks_remove(struct clocks *clocks, uint32_t id);

/* Handles a question or an answer from a member. Ignores notes of any other kind, and notes of the
 * wrong size. */
void clocks_receive(struct clocks *clocks, uint32_t from, uint8_t kind, struct bytes body);

/* Sets `*off_ms_out` to how far a member's clock was ahead of the median at the last comparison.
 * Returns false if that is unknown. */
bool clocks_off(const struct clocks *clocks, uint32_t id, int64_t *off_ms_out);

/* See consensus_time(). */
bool clocks_majority(const struct clocks *clocks, int64_t *time_us_out,
                     struct time_details *details_out);

/* Returns the round trip within which a majority of the voters can answer, including this member.
 * Returns 0 if too few have answered recently. */
uint32_t clocks_round_trip_ms(const struct clocks *clocks);

/* Called on every tick. When the interval has passed, compares the clocks and asks the members
 * again. `now_ms` is monotonic. */
void clocks_tick(struct clocks *clocks, uint64_t now_ms);

#endif
