/*
 * member: one member of the simulated cluster. It consists of the consensus module in a simulated
 * environment (ground.h), a store, a server (server.h), and clocks. Each start after a crash begins
 * a new life. The log's disk and the flushed data of the store survive a crash.
 *
 * The code under test runs inside member_run(). If that code calls qo_fatal(), only this member
 * ends, not the simulator. The memory of ended lives is never freed. Thread: the simulator has only
 * one.
 */
#ifndef SIMULATION_MEMBER_H
#define SIMULATION_MEMBER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/assert.h"
#include "events.h"

enum { MEMBERS_MAX = 7 };

struct consensus;
struct disk;
struct store;
struct world_rules;

struct members_options {
    unsigned count;
    /* The first configuration has the members 1 to `first_count`, and the first `voters_count` of
     * them vote. All others wait to be added. */
    unsigned first_count, voters_count;
    uint64_t log_bytes_max; /* The size limit of the log, as in consensus_options. */
    unsigned hoarder;       /* The member whose log has no limit, or 0. */
    uint32_t leads_last;    /* Bit n is set if member n has the setting `leads_last`. */
    /* The most entries that a server proposes before the first of them is executed. */
    uint32_t in_flight_max;
    uint32_t queue_max;     /* The most committed entries that may wait for execution. */
    uint32_t segment_bytes; /* The size of a file of the log. */
    uint64_t keep_bytes;    /* The log keeps old segments while it is not larger than this. */
    uint32_t timeout_grace_ms;
    /* The cluster behaves as if an old release had created it, before clusters had feature
     * levels. */
    bool old;
    bool real_nodes; /* Each member also runs the real handlers (node/real_node.h). */
    /* The safeguards that are turned on (run.h). The pointer must stay valid. */
    const struct world_rules *rules;
};

/* Creates all members without starting them. */
void members_create(const struct members_options *options);
const struct members_options *members_options(void);
unsigned members_count(void);
/* member_votes() returns whether the member is a voter in the newest committed configuration.
 * member_follows() returns whether it is a voter or a standby in that configuration, and so
 * receives entries. */
bool member_votes(unsigned id);
bool member_follows(unsigned id);

/* -- Lives ------------------------------------------------------------------------------------- */

bool member_up(unsigned id);
uint64_t member_life(unsigned id);
void member_start(unsigned id);
/* Ends the member and drops everything that was not durable. `why` is written to the story, the log
 * of the simulation (story.h). Must not be called inside member_run(). */
void member_crash(unsigned id, const char *why);
/* Calls `run` as code of member `id`. Then does the work that ends an iteration of the member's
 * event loop, and checks the member (truth.h). Calls cannot be nested. */
void member_run(unsigned id, event_fn run, void *context);
/* Declares that the current event simulates another thread than the event loop, so member_run()
 * does not end an iteration after it. */
void member_skip_turn(void);
/* Passes the member's newly committed entries to checks/truth.h now, and not after its event. */
void member_check_committed(unsigned id);
/* Crashes the member at this point, with the probability set by member_set_deaths(). Call it inside
 * member_run(). */
void member_may_die(unsigned id);
/* member_may_die() in two steps, for callers that do something in between: member_is_to_die() makes
 * the random decision, and member_die() crashes the running member. */
bool member_is_to_die(unsigned id);
_Noreturn void member_die(const char *why);
void member_set_deaths(uint32_t permille);
/* Declares that the simulator will make the member's disk fail. From now on, the run does not fail
 * if the member calls qo_fatal() with FATAL_STORAGE. */
void member_expect_end(unsigned id);
/* Called by fatal.c when the code under test has called qo_fatal(). */
_Noreturn void member_fatal(enum fatal_reason reason, const char *text);
/* Returns the member whose code is running, or 0 outside member_run(). */
unsigned member_running(void);

/* Flips a bit on the member's disk while the member is down (disk_flip()). Returns false if no bit
 * could be flipped. At its next start, the member may find that its log is damaged. Then the member
 * abstains: it grants no votes and starts no elections until it has fetched the state of another
 * member and caught up. */
bool member_flip(unsigned id);
bool member_flipped(unsigned id);
bool member_abstains(unsigned id);
/* Makes the member abstain, because its log is damaged. `why` is written to the story. */
void member_abstain(unsigned id, const char *why);
/* Does the same as `quorderd rebuild` for a member that is down. The member then starts without its
 * log until member_state_installed(). */
void member_discard_state(unsigned id);
void member_state_installed(unsigned id);
/* Returns whether the member's log is lost: it is damaged in such a way that the member cannot
 * replace it, and so cannot start. */
bool member_lost(unsigned id);
/* Returns whether the member has learned that it was removed, and has ended permanently. */
bool member_removed(unsigned id);

/* Pauses the member for `for_us`, like a stopped process or a sleeping host. */
void member_stop(unsigned id, int64_t for_us);
int64_t member_stopped_until_us(unsigned id);

/* -- Clocks ------------------------------------------------------------------------------------ */

int64_t member_monotonic_us(unsigned id);
int64_t member_wall_us(unsigned id);
/* Returns the member's wall clock as other members may know it. This is member_wall_us(), except
 * for a short time after the clock was set back. During that time, other members still use a
 * reading from before the jump, so the result ignores the jump. */
int64_t member_reached_us(unsigned id);
/* Converts a duration on the member's monotonic clock to simulated time. */
int64_t member_true_us(unsigned id, int64_t local_us);
void member_jump_wall(unsigned id, int64_t by_us);
void member_set_drift(unsigned id, int32_t ppm);

/* -- Parts ------------------------------------------------------------------------------------- */

struct disk *member_disk(unsigned id);
struct consensus *member_consensus(unsigned id);
struct store *member_store(unsigned id);
/* Returns whether the member cannot catch up: its log is lost, or it needs entries that another
 * member's log has dropped. */
bool member_needs_rebuild(unsigned id);
/* Returns whether the member's disk has room for another file. */
bool member_has_room(unsigned id);
/* These functions return the first index, the last index, and the term of an entry of the member's
 * log. They read the log from memory or, if the member is down, from its disk. member_log_term()
 * returns 0 if the term is unknown. */
uint64_t member_log_first(unsigned id);
uint64_t member_log_last(unsigned id);
uint64_t member_log_term(unsigned id, uint64_t index);
/* Returns whether this entry would still be on the member's disk if the member crashed now. */
bool member_disk_holds(unsigned id, uint64_t index, uint64_t term);
bool member_leads(unsigned id);
/* Writes the member's state to the story. */
void member_describe(unsigned id);

#endif
