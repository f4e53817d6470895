/*
 * metrics: counts the answers to clients, by method and error, and measures how long they took.
 * Also has the counters of backups. metrics_page.c publishes the
 * counts, which start at 0 when the process starts. Thread: loop.
 */
#ifndef SERVER_REQUESTS_METRICS_H
#define SERVER_REQUESTS_METRICS_H

#include <stdint.h>

#include "common/error.h"
#include "common/histogram.h"
#include "wire/request.h"

enum {
    METRICS_ERRORS = 1 /* QO_OK */
#define X(name, number, code) +1
    QO_ERROR_MAP(X)
#undef X
};

struct metrics {
    uint64_t answers[WIRE_METHODS_COUNT][METRICS_ERRORS];
    struct histogram durations[WIRE_METHODS_COUNT];
    uint64_t full_backups, log_backups, copies, copy_reports; /* See backup/backups.h. */
    uint64_t backup_clock_jumps;                              /* Reported by `backup follow`. */
    int64_t started_at_us;                                    /* Wall-clock time. */

    bool has_drill;    /* A backup drill has reported to this node. */
    int64_t proven_us; /* Wall-clock time; 0 unless a drill has passed. */
};

struct metrics *metrics_open(void);
void metrics_answered(struct metrics *metrics, enum wire_method method, enum qo_error error,
                      int64_t took_us);
/* Returns the error that `answers[method][index]` counts. */
enum qo_error metrics_error(uint32_t index);

#endif
