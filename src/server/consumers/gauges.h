/*
 * gauges: the state of all consumers, for /metrics.
 *
 * Counting a consumer's unprocessed events is slow, so /metrics shows values that a background
 * thread collects every QO_CONSUMER_GAUGES_MS.
 *
 * Thread: loop; consumer_gauges_count() on a thread of libuv's pool. While that function runs, the
 * loop may call no function of this header except consumer_gauges_get().
 */
#ifndef SERVER_CONSUMERS_GAUGES_H
#define SERVER_CONSUMERS_GAUGES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/limits.h"
#include "store/store.h"

struct consumer_gauges;

/* The values that consumer.list also returns (include/PROTOCOL.md). */
struct consumer_gauge {
    char name[QO_NAME_MAX + 1];
    uint64_t lag, parked, dead, lost;
    int64_t oldest_at; /* See struct consumer_lag. */
    bool lag_incomplete, blocked, stopped;
};

/* The caller frees the result with mem_free(). */
struct consumer_gauges *consumer_gauges_new(void);

/* Reads the consumers if QO_CONSUMER_GAUGES_MS have passed since the last time. */
void consumer_gauges_count(struct consumer_gauges *gauges, struct store *store);

/* Makes the values of the last consumer_gauges_count() available to consumer_gauges_get(). */
void consumer_gauges_publish(struct consumer_gauges *gauges);

const struct consumer_gauge *consumer_gauges_get(const struct consumer_gauges *gauges,
                                                 uint32_t *count_out);

#endif
