/*
 * run: the options of a measurement and its results.
 *
 * An op is one operation that is sent to the cluster (op.h).
 *
 * Thread: main. Memory: struct run_result has about 250 KiB.
 */
#ifndef BENCH_RUN_H
#define BENCH_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "histogram.h"
#include "nodes.h"
#include "op.h"
#include "watch.h"

enum { MESSAGES_MAX = 10 };

struct run_options {
    uint32_t connections;
    uint32_t outstanding;   /* Requests in flight on each connection. */
    uint32_t mix[OP_KINDS]; /* Percentages that add up to 100. */
    uint32_t rate;          /* Ops per second, or 0 for a closed loop (load.h). */
    uint32_t warmup_s, seconds;
    bool spread; /* Distribute the connections over all nodes, not only the leader. */
    bool quiet;  /* Print no progress. */
    const struct nodes *nodes;
};

/* Errors that this program detects itself, in addition to the error codes of the cluster. */
#define RUN_ERRORS_MAP(X)                                                                          \
    X(RUN_CONNECTION_LOST, "connection_lost") /* The requests on it are sent again. */             \
    X(RUN_NO_ANSWER, "no_answer_in_time")     /* This program closes the connection. */            \
    X(RUN_WRONG_ANSWER, "wrong_answer")       /* Malformed, or contradicts an earlier answer. */

enum run_error {
#define X(name, text) name,
    RUN_ERRORS_MAP(X)
#undef X
};
enum {
#define X(name, ...) +1
    RUN_ERRORS = 0 RUN_ERRORS_MAP(X),
    RUN_CODES = 0 QO_ERROR_MAP(X),
#undef X
    RUN_ERROR_KINDS = RUN_CODES + RUN_ERRORS,
};

struct run_result {
    double seconds; /* Length of the measured time, which follows the warm-up. */
    uint64_t ops;   /* Completed during the measured time. Each part of a batch counts. */
    uint64_t ops_by_kind[OP_KINDS];
    /* Latencies, in nanoseconds, of the ops that were due during the measured time. If an op never
     * started, its latency is the time from when it was due to the end of the measured time. */
    struct histogram latency[OP_KINDS];
    struct histogram all;
    uint64_t longest_pause_ns; /* The longest part of the measured time without a completed op. */
    uint64_t errors[RUN_ERROR_KINDS]; /* See run_error_name(). Includes the warm-up. */
    uint64_t retries;                 /* Requests that were sent again. */
    uint64_t replays;                 /* Retries of requests that had already been executed. */
    uint64_t refused;                 /* Ops that the cluster refused. */
    uint64_t unresolved;              /* Ops whose outcome was still unknown at the end. */
    uint64_t not_begun;               /* At a fixed rate: ops that were due but not started. */
    char messages[MESSAGES_MAX][sizeof((struct op_verdict *)0)->why]; /* The first errors. */
    uint32_t messages_count;
    struct nodes_usage usage; /* CPU time and disk writes of the nodes in the measured time. */
    int64_t own_cpu_us;
    struct watch_sample before, after;
    bool interrupted;
};

/* Returns the name of errors[kind]. The first RUN_CODES kinds are the error codes of the cluster,
 * and the remaining kinds are the values of enum run_error. */
const char *run_error_name(uint32_t kind);
uint64_t run_errors_total(const struct run_result *result);

void run_count_code(struct run_result *result, enum qo_error code);
void run_count_error(struct run_result *result, enum run_error error);
/* Keeps the message if it is one of the first MESSAGES_MAX. */
void run_add_message(struct run_result *result, const char *why);

#endif
