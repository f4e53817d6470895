/*
 * truth: records the state of the whole cluster, and checks the members against it after every
 * simulated event. A violation ends the run, which is the simulation of one seed.
 *
 *   one log          all members have the same committed entry at an index, forever
 *   one leader       at most one member leads a term
 *   nothing lost     before a new leader accepts requests, its state machine has received every
 *                    entry that was acknowledged in the leader's own or an earlier term
 *   one state        on every member, each command has the result that model.h computes, and the
 *                    digests (state hashes) are equal at equal indexes. This also holds if a member
 *                    executes an entry again after a crash
 *   no false refusal a client may send several copies of a request. If a member answers that a copy
 *                    had no effect, that copy is never executed
 *   no stale answer  a write is executed at a log index above its floor. A linearizable read
 *                    returns the order as the model has it at the read's floor or a later index.
 *                    The floor of a request is the last log index that any answer reflected before
 *                    the request was sent
 *   one feed         every event arrives once, in order, with the model's content
 *
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_TRUTH_H
#define SIMULATION_TRUTH_H

#include <stdbool.h>
#include <stdint.h>

#include "apply/apply.h"
#include "checks/model.h"
#include "feed/feed.h"
#include "store/store.h"
#include "wire/reader.h"

/* As the `seq` of a model's entry: all members must agree with the first that executes it. */
#define TRUTH_ANY_SEQ UINT64_MAX

struct truth_model {
    struct model_entry (*execute)(uint64_t index, struct bytes entry, uint32_t count);
    /* Checks a member's result of command `number` in an entry. */
    void (*check)(unsigned id, uint64_t index, uint32_t number, const struct command_result *result,
                  const struct model_result *expected);
};
/* Replaces model.h for this run. */
void truth_set_model(const struct truth_model *model);

/* Reports that member `id` knows this entry to be committed. `entry` is BYTES_NONE for an internal
 * entry of Raft, which has no commands. */
void truth_committed(unsigned id, uint64_t index, uint64_t term, struct bytes entry);
/* Reports that member `id` considers itself the leader of `term`. */
void truth_leads(unsigned id, uint64_t term);
/* Records the time that a majority of the wall clocks has reached. The time of each entry is
 * checked against it. Call it before a clock jumps, so that a time is not forgotten when a clock is
 * set back. */
void truth_look_at_clocks(void);
/* Returns the member that leads or led `term`, or 0. */
unsigned truth_leader(uint64_t term);
/* Reports that member `id` accepts requests as the leader of `term` from now on. Its state machine
 * has received all entries up to `index`. */
void truth_ready(unsigned id, uint64_t term, uint64_t index);
/* Reports that member `id` has executed an entry. `results` is NULL for an internal entry of
 * Raft. */
void truth_executed(unsigned id, const struct apply_results *results,
                    const struct applied_point *applied);
/* Reports the cost of that entry, which must be the same on all members. */
void truth_charged(unsigned id, uint64_t index, uint64_t cost);
/* Reports that member `id` starts with the state as of `applied`. */
void truth_started(unsigned id, const struct applied_point *applied);

/* Returns the last log index that any answer has reflected so far. This is the floor of a request
 * that is sent now. */
uint64_t truth_floor(void);

struct truth_answer {
    unsigned member;
    uint64_t floor; /* truth_floor() when the client first sent the request. */
    /* The log index at which the write was executed, or as of which the read was done. */
    uint64_t index;
    uint32_t request;
    /* The position of the request's command in the entry, or UINT32_MAX for a read. */
    uint32_t command;
};
/* Checks the result of a command that a member sends to a client. */
void truth_answered(const struct truth_answer *answer);

/* Records an answer of member `id` which says that this copy of a request (commands.h) had no
 * effect. */
void truth_refused(unsigned id, uint32_t copy);

struct truth_read {
    uint32_t order;
    bool found;
    uint64_t version, seq;
    struct bytes state;
    uint32_t note;
};
/* Checks the result of a linearizable read that a member sends to a client. */
void truth_read(const struct truth_answer *answer, const struct truth_read *read);

/* Checks an event that member `id` has sent to a consumer. The consumer expects the event number
 * `seq`. */
void truth_fed(unsigned id, uint64_t seq, const struct event_record *event,
               const struct definition *definition);

/* Reads an event from a message of member `id`, compares it with the model, and returns its seq. */
uint64_t truth_received(unsigned id, struct wire_reader *reader);

/* Returns the highest index that any member knows to be committed. */
uint64_t truth_head(void);

/* Returns the last index at which the member's log matches the committed log. The member's later
 * entries will be truncated, or are not known to be committed. */
uint64_t truth_common(unsigned id);

#endif
