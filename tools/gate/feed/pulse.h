/*
 * pulse: knows whether the cluster answers a libquorder client. An idle subscription cannot show
 * that, and neither can feed.read, which a node also serves without a leader. So a pulse repeats a
 * linearizable read.
 *
 * Thread: any that holds `mutex`. The result arrives on the client's thread, which takes it.
 */
#ifndef GATE_FEED_PULSE_H
#define GATE_FEED_PULSE_H

#include <pthread.h>

#include "gate_limits.h"
#include "quorder.h"

struct pulse {
    pthread_mutex_t *mutex;
    int64_t answered_us; /* 0 before the first answer. */
    bool is_pending;     /* The pulse must not be freed. */
};

/* Starts the next read if it is due. */
void pulse_check(struct pulse *pulse, struct qo_client *client, int64_t now_us);

/* Reports whether an answer at `answered_us` still shows that the cluster is available. */
static inline bool
pulse_is_recent(int64_t answered_us, int64_t now_us)
{
    return answered_us != 0 && now_us - answered_us < GATE_PULSE_FRESH_MS * INT64_C(1000);
}

#endif
