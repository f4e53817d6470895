/*
 * fitness: finds members that work, but would be bad leaders: their disk has less free space than a
 * node must keep in reserve, or their writes to the log take ten times as long as the others'.
 * Members also report the setting `leads_last` and a damaged store in this way.
 *
 * How      Each member measures its last appends. Every QO_FITNESS_TELL_MS it compares their median
 *          with the medians that the others have sent, and sends its own result to them. If the
 *          append in progress has taken longer than the median, and at least QO_FITNESS_STALL_MS,
 *          its age replaces the median, which a very slow disk would take many seconds to change.
 * Slow     A member becomes slow after QO_FITNESS_SLOW_ROUNDS comparisons in a row in which its
 *          appends took ten times as long as the others'. It becomes fast again after
 *          QO_FITNESS_QUICK_ROUNDS comparisons in a row in which they took less than a third of
 *          that limit. Without this hysteresis, the leadership would keep moving between members.
 * Unknown  A member may have sent no result recently, for example because its build does not have
 *          this feature. Then no leader gives up the leadership in its favour, and it is not used
 *          for comparison.
 * Thread   the loop.
 */
#ifndef CONSENSUS_LEADING_FITNESS_H
#define CONSENSUS_LEADING_FITNESS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "links/transport.h"
#include "notes.h"

/* Results are sent as notes (notes.h) in this format: flags (u8), duration of appends in ms
 * (le64). */
enum { FITNESS_BYTES = 9 };
enum {
    FITNESS_DISK_LOW = 1,
    FITNESS_SLOW = 2,
    FITNESS_LEADS_LAST = 4,
    FITNESS_CATCHES_UP = 8,
    FITNESS_DAMAGED = 16, /* Release 0.9.0 ranks a member with an unknown flag as unfit. */
};

/* Members with a lower rank are better leaders. An unknown member that responds has usually just
 * restarted, so a leader that must transfer prefers it to the later ranks. A damaged member
 * still accepts writes, which an unfit one may not. */
enum fitness_rank { RANK_GOOD, RANK_UNKNOWN, RANK_LEADS_LAST, RANK_DAMAGED, RANK_UNFIT };

struct fitness_member {
    uint32_t id; /* 0 if the slot is free. */
    uint8_t flags;
    uint32_t append_ms;
    uint64_t received_ms;
    bool gone; /* Its process has ended since then. */
};

struct fitness {
    const struct transport *transport;
    uint32_t self;
    bool disk_low, slow, leads_last, damaged;
    bool catches_up; /* As a leader, this member could not serve yet. Does not affect its rank. */
    uint32_t rounds; /* Comparisons in a row whose result differs from `slow`. */
    uint32_t appends_ms[QO_FITNESS_APPENDS];
    uint64_t appends_count; /* Appends since the start. `appends_ms` has the latest ones. */
    uint32_t stall_ms;      /* Age of the append in progress; 0 below QO_FITNESS_STALL_MS. */
    uint64_t lag_ms;        /* The longest recent delay of a tick. It decays with each tick. */
    struct fitness_member members[QO_MEMBERS_MAX]; /* The last note of each member. */
    uint64_t now_ms, next_ms;
};

/* `transport` must stay valid until the process ends. */
void fitness_init(struct fitness *fitness, const struct transport *transport, uint32_t self);

/* Records the duration of an append to this member's log. */
void fitness_appended(struct fitness *fitness, uint64_t ms);
/* Call this before each tick with the age of the append in progress, or 0 if there is none. */
void fitness_appending(struct fitness *fitness, uint64_t ms);

/* Call this before each tick with its delay. A busy loop starts an append late,
 * and notices its end late. That must not count as a slow disk, because the load would follow the
 * leadership to the next member. */
void fitness_tick_is_late(struct fitness *fitness, uint64_t ms);

/* Handles a note from a member. Ignores other kinds and sizes. */
void fitness_receive(struct fitness *fitness, uint32_t from, uint8_t kind, struct bytes body);

/* Records that the process of member `id` has ended. Its next note reverses this. */
void fitness_member_gone(struct fitness *fitness, uint32_t id);

/* Call this at each tick. Every QO_FITNESS_TELL_MS it evaluates this member, and sends the result
 * to the `count` members `ids`. */
void fitness_tick(struct fitness *fitness, uint64_t now_ms, const uint32_t *ids, uint32_t count);

/* Returns RANK_UNKNOWN for another member that has not reported recently. */
enum fitness_rank fitness_rank(const struct fitness *fitness, uint32_t id);
/* Returns whether the process of member `id` has ended since its last note. */
bool fitness_is_gone(const struct fitness *fitness, uint32_t id);
/* Returns the age of the last note of member `id`, or UINT64_MAX if there is none. */
uint64_t fitness_ms_since_note(const struct fitness *fitness, uint32_t id);
/* Returns the flags that member `id` has reported last, or 0. */
uint8_t fitness_flags(const struct fitness *fitness, uint32_t id);

#endif
