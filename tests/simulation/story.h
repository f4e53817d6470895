/*
 * story: the log and the result of a run. A run is the simulation of one seed. A violation that a
 * check detects is called a finding.
 *
 * Each run is a separate process. The story is in memory that this process shares with its parent,
 * so the story survives a crash of the run. After STORY_LINES lines, new lines replace the oldest.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_STORY_H
#define SIMULATION_STORY_H

#include <stdint.h>

#include "jobs/coverage.h"
#include "ledger/counts.h"

enum { STORY_LINES = 4096, STORY_LINE_BYTES = 168, STORY_FINDING_BYTES = 1024 };

/* Statistics of a run. They show whether the planned faults really happened. */
struct story_counts {
    uint64_t simulated_us, events, messages, lost_messages, acknowledged, refused, unknown, reads;
    uint64_t answers; /* Answered requests of clients. */
    uint64_t removed; /* Ended orders that were removed after their retention period. */
    uint64_t fed, fired, replayed, terms, crashes, torn, snapshots, storage_failures;
    uint64_t flips, lost, no_room, hints, stuck, transfers;
    uint64_t changes; /* Successful membership changes. */
    uint64_t abstained, installs, wrong, floor_steps;
    /* Orders that takers have received, and events that workers and listeners have. */
    uint64_t taken, leased, heard;
    uint64_t jobs[JOBS_COUNTS];
    uint64_t ledger[LEDGER_COUNTS];
};

struct story {
    char finding[STORY_FINDING_BYTES]; /* Empty if nothing was found. */
    uint64_t lines_count;              /* The number of lines so far, including replaced ones. */
    char lines[STORY_LINES][STORY_LINE_BYTES];
    struct story_counts counts;
    /* A hash of all simulated events in their order. Two runs of the same seed have the same
     * fingerprint. */
    uint64_t fingerprint;
};

/* The story of this process, shared with its child processes. */
extern struct story *story;
void story_open(void);

/* Adds a line with the simulated time and the member that it is about (0 for the whole cluster). */
void story_add(unsigned member, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Records a finding and ends the run. */
_Noreturn void finding(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Ends the run with a finding unless `cond` holds. */
#define EXPECT(cond, ...) ((cond) ? (void)0 : finding(__VA_ARGS__))

#endif
