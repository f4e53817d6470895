/*
 * clean_delay: when a member starts an automatic cleaning (cleans.h).
 *
 * A cleaning loads the disk and the processor for hours, so members take turns. Each has a fixed
 * start in the period, which counts from 1970. Different delays would not keep them apart, because
 * with constant erasures their cycles would drift into each other. Thread: any.
 */
#ifndef SERVER_RETENTION_CLEAN_DELAY_H
#define SERVER_RETENTION_CLEAN_DELAY_H

#include <stdint.h>

#include "common/assert.h"

/* Lets the erasures of one batch job share a cleaning. */
#define CLEAN_DELAY_MIN_US (INT64_C(10) * 60 * 1000 * 1000)

/* Returns the time from an erasure to the member's cleaning, at most `period_us`. `erased_us`
 * is the time of the erasure's log entry, and `rank` the number of members with a lower id. */
static inline int64_t
clean_delay_us(int64_t erased_us, int64_t period_us, uint32_t rank, uint32_t members)
{
    QO_PRE(rank < members);
    int64_t delay_us = (period_us / members * rank - erased_us % period_us + period_us) % period_us;
    return delay_us < CLEAN_DELAY_MIN_US ? period_us : delay_us;
}

#endif
