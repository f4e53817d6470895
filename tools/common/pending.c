/* See tools/pending.h. Thread: any. */
#include "tools/pending.h"

#include <errno.h>
#include <pthread.h>
#include <time.h>

#include "common/assert.h"
#include "common/clock.h"

/* One mutex and one condition variable are enough for all requests, because only a few threads use
 * them. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_result = PTHREAD_COND_INITIALIZER;

void
pending_complete(struct qo_result *result, void *context)
{
    struct pending *pending = context;
    QO_PRE(result != NULL);
    pthread_mutex_lock(&mutex);
    QO_ASSERT(pending->result == NULL);
    pending->result = result;
    if (pending->arrivals != NULL) {
        struct arrivals *arrivals = pending->arrivals;
        *(arrivals->first == NULL ? &arrivals->first : &arrivals->last->next) = pending;
        arrivals->last = pending;
        pending->next = NULL;
    }
    pthread_cond_broadcast(&has_result);
    pthread_mutex_unlock(&mutex);
}

struct qo_result *
pending_wait(struct pending *pending)
{
    pthread_mutex_lock(&mutex);
    while (pending->result == NULL) {
        pthread_cond_wait(&has_result, &mutex);
    }
    pthread_mutex_unlock(&mutex);
    return pending->result;
}

struct qo_result *
pending_look(const struct pending *pending)
{
    pthread_mutex_lock(&mutex);
    struct qo_result *result = pending->result;
    pthread_mutex_unlock(&mutex);
    return result;
}

struct pending *
pending_next(struct arrivals *arrivals, int64_t until_us)
{
    const struct timespec until = clock_condition_until(until_us);
    int error = 0;
    pthread_mutex_lock(&mutex);
    while (arrivals->first == NULL && error == 0) {
        error = pthread_cond_clockwait(&has_result, &mutex, CLOCK_MONOTONIC, &until);
        QO_ASSERT(error == 0 || error == ETIMEDOUT);
    }
    struct pending *pending = arrivals->first;
    if (pending != NULL) {
        arrivals->first = pending->next;
    }
    pthread_mutex_unlock(&mutex);
    return pending;
}
