/*
 * doubt: while the leader doubts the time, no order changes (decisions/0039-clock-jumps.md).
 *
 * The leader doubts the time that a majority of clocks has reached if:
 *
 *   - it has jumped ahead by more than CLOCK_JUMP_US while the members ran. Each member watches its
 *     own clock (common/clock_guard.h), and reports a jump together with its time. It stops once
 *     the clock is back, the log has the new time, or a jump of up to CLOCK_GAP_US has settled;
 *   - from FEATURE_DAILY_ENTRY on, it is more than CLOCK_GAP_US after the last entry. An idle
 *     leader therefore writes an empty entry daily.
 *
 * A doubt does not end merely because the clocks that caused it are no longer known.
 *
 * Meanwhile, writes.c proposes only the commands of doubt_lets_pass(), and rejects all others. Its
 * entries repeat the last entry's time, so they neither end nor renew the doubt. outages.c counts
 * the doubt as an outage. The doubt is not stored: a new leader derives it from the same facts.
 *
 * Thread: loop.
 */
#ifndef ENGINE_DOUBT_H
#define ENGINE_DOUBT_H

#include "apply/entry.h"
#include "common/clock_guard.h"
#include "engine/engine.h"

/* The highest time and level among a set of entries. */
struct log_mark {
    int64_t time;
    uint8_t level;
};

struct doubt {
    struct clock_guard guard;  /* Of this member's clock. */
    struct log_mark committed; /* The view can be far behind. */
    struct log_mark last;      /* Also has what this leader has proposed or accepted in its term. */
    /* The time that an operator has accepted, minus the host's uptime. It overrules the members'
     * reports until they have received the new time. 0 otherwise. */
    int64_t accepted_offset_us;
    int64_t doubted_time; /* At the last reading of a majority's clocks; 0 if it was trusted. */
    bool is_logged;
};

void doubt_open(struct engine *engine);
void doubt_tick(struct engine *engine);
void doubt_note_proposal(struct engine *engine, const struct entry_header *header);
void doubt_note_commit(struct engine *engine, const struct entry_header *header);
/* Forgets the proposals and the acceptance of an earlier term, because they may never commit. */
void doubt_leadership(struct engine *engine);

/* Like consensus_time(), but also returns false if the time is doubtful. Updates `doubted_time`. */
bool doubt_read_time(struct engine *engine, int64_t *time_us_out);
/* Reports whether a command is safe with the last entry's time. */
bool doubt_lets_pass(const struct command *command);

#endif
