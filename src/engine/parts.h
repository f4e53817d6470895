/* parts: struct engine, which all files of this module share. Thread: loop. */
#ifndef ENGINE_PARTS_H
#define ENGINE_PARTS_H

#include "consensus/host.h"
#include "doubt.h"
#include "engine/engine.h"
#include "executor.h"
#include "forgets.h"
#include "forward.h"
#include "keeping.h"
#include "outages.h"
#include "reads.h"
#include "stays.h"
#include "timers.h"
#include "writes.h"

struct engine {
    struct engine_options options;
    struct engine_client client; /* A copy of options.client. */
    struct engine_view view;
    struct store_members members;
    struct consensus *consensus;
    const struct consensus_identity *identity;
    const struct host *host;
    struct store *store;
    struct executor *executor;
    struct writes *writes;
    struct reads reads;
    struct timers *timers;
    struct outages *outages;
    struct doubt doubt;
    struct forgets *forgets;
    struct keeping *keeping;
    struct forward *forward;
    struct tally *lost_effects; /* The result of engine_lost_effects(). */
    struct tally *decided;      /* The result of engine_decided(). */
    struct tally *orders;       /* The last result of engine_orders() or engine_stays(). */
    struct stays *stays;
    struct engine_counts counts;
    /* A linked list of all requests between engine_begin() and engine_end(). */
    struct list requests;
    int64_t next_time_report_us;  /* For report_time_ahead(). */
    int64_t next_floor_report_us; /* 0 before the first tick below the floor. */
    /* The last delivered entry that may raise the level. 0 if there was none. */
    uint64_t level_index;
    uint32_t executed_epoch;           /* Unlike `view.epoch`, it may have ended. */
    uint64_t timers_fired;             /* Counts the timeouts that have led to an event. */
    uint64_t own_executed;             /* Counts the executed proposals of the engine itself. */
    struct manual_clock *manual_clock; /* NULL if the time follows the members' clocks. */
    int64_t manual_time;               /* The time of new entries, if there is a manual clock. */
    bool disk_low;                     /* Ordinary writes are rejected. */
    bool disk_exhausted;  /* Remedies and removals are rejected too. Implies `disk_low`. */
    bool watermark_moved; /* New events were executed in this iteration of the loop. */
    bool writes_member;   /* A COMMAND_MEMBER is in flight. */
    bool writes_nothing;  /* An entry of engine_write_nothing() is in flight. */
};

/* Adds the results of an entry to the metrics. Called only on the member that proposed the entry,
 * so that the sum over all members counts each result once. */
void orders_decided(struct engine *engine, const struct apply_results *results);

/* Returns whether the request still needs an answer. */
bool engine_wanted(struct engine *engine, const struct engine_request *request);
/* Answers the request with an error, unless it was already answered. */
void engine_fail(struct engine *engine, struct engine_request *request, enum qo_error error);
void engine_fail_because(struct engine *engine, struct engine_request *request, enum qo_error error,
                         const char *reason);

/* Reports whether `keep` and `forget` must wait: during a pause, and while a member is damaged,
 * which would exit when it reads the old orders (decisions/0042-scrub.md). */
bool engine_suspends_retention(const struct engine *engine);

#endif
