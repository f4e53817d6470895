/* See renewal.h. Thread: the caller's, except renew_leases(). */
#include "client/renewal.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "wire/reader.h"

struct renewal {
    struct qo_client *client;
    const char *consumer;
    pthread_t thread;
    int64_t interval_us;   /* Belongs to the thread. */
    pthread_mutex_t mutex; /* Protects the following fields. */
    pthread_cond_t changed;
    char lease[QO_REQUEST_ID_MAX + 1];
    bool ending;
};

struct qo_result *
renewal_read_settings(struct qo_client *client, const char *consumer)
{
    struct qo_request *request = qo_request_new("consumer.list", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "name", consumer);
    (void)qo_request_set_boolean(request, "skip_lag", true);
    struct qo_result *result = qo_call(client, request);
    qo_request_free(request);
    return result;
}

/* Returns a third of the consumer's `lease_ms`, or of its minimum if the answer is invalid. */
static int64_t
interval_us_of(const struct qo_result *settings)
{
    struct qo_value consumers = {0};
    uint64_t lease_ms = 0;
    (void)qo_result_value(settings, "consumers", &consumers);
    struct wire_reader reader = wire_reader_of(bytes_make(consumers.raw, consumers.raw_size));
    uint32_t pairs = wire_read_array(&reader) == 1 ? wire_read_map(&reader) : 0;
    for (; pairs > 0 && !reader.failed; pairs--) {
        if (bytes_equal(wire_read_text(&reader), bytes_text("lease_ms"))) {
            lease_ms = wire_read_natural(&reader);
            break;
        }
        (void)wire_skip(&reader, NULL);
    }
    bool is_valid = lease_ms >= QO_CONSUMER_LEASE_MS_MIN && lease_ms <= QO_CONSUMER_LEASE_MS_MAX;
    return (is_valid ? (int64_t)lease_ms : QO_CONSUMER_LEASE_MS_MIN) * 1000 / 3;
}

static void
renew_lease(struct renewal *renewal, const char *lease)
{
    struct qo_request *request = qo_request_new("consumer.renew", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", renewal->consumer);
    (void)qo_request_set_text(request, "lease", lease);
    struct qo_result *result = qo_call(renewal->client, request);
    if (qo_result_code(result) == QO_CODE_NOT_FOUND) { /* `lease_ms` may have been reduced. */
        struct qo_result *settings = renewal_read_settings(renewal->client, renewal->consumer);
        if (qo_result_outcome(settings) == QO_OUTCOME_OK) {
            renewal->interval_us = interval_us_of(settings);
        }
        qo_result_free(settings);
    }
    qo_result_free(result);
    qo_request_free(request);
}

static void *
renew_leases(void *context)
{
    struct renewal *renewal = context;
    char lease[sizeof renewal->lease] = "";
    int64_t due_us = 0;
    (void)pthread_mutex_lock(&renewal->mutex);
    while (!renewal->ending) {
        int64_t now_us = clock_monotonic_us();
        if (strcmp(lease, renewal->lease) != 0) {
            memcpy(lease, renewal->lease, sizeof lease);
            due_us = now_us + renewal->interval_us;
        } else if (lease[0] == '\0') {
            (void)pthread_cond_wait(&renewal->changed, &renewal->mutex);
        } else if (now_us < due_us) {
            const struct timespec until = clock_condition_until(due_us);
            (void)pthread_cond_timedwait(&renewal->changed, &renewal->mutex, &until);
        } else {
            (void)pthread_mutex_unlock(&renewal->mutex);
            renew_lease(renewal, lease);
            (void)pthread_mutex_lock(&renewal->mutex);
            due_us = now_us + renewal->interval_us;
        }
    }
    (void)pthread_mutex_unlock(&renewal->mutex);
    return NULL;
}

static void
free_renewal(struct renewal *renewal)
{
    (void)pthread_mutex_destroy(&renewal->mutex);
    (void)pthread_cond_destroy(&renewal->changed);
    mem_free(renewal);
}

struct renewal *
renewal_start(struct qo_client *client, const char *consumer, const struct qo_result *settings)
{
    struct renewal *renewal = mem_alloc(sizeof *renewal);
    *renewal = (struct renewal){
        .client = client, .consumer = consumer, .interval_us = interval_us_of(settings)};
    (void)pthread_mutex_init(&renewal->mutex, NULL);
    pthread_condattr_t monotonic;
    (void)pthread_condattr_init(&monotonic);
    (void)pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&renewal->changed, &monotonic);
    (void)pthread_condattr_destroy(&monotonic);
    int error = pthread_create(&renewal->thread, NULL, renew_leases, renewal);
    if (error != 0) {
        free_renewal(renewal);
        errno = error;
        return NULL;
    }
    return renewal;
}

void
renewal_set_lease(struct renewal *renewal, const char *lease)
{
    QO_PRE(strlen(lease) < sizeof renewal->lease);
    (void)pthread_mutex_lock(&renewal->mutex);
    (void)snprintf(renewal->lease, sizeof renewal->lease, "%s", lease);
    (void)pthread_cond_signal(&renewal->changed);
    (void)pthread_mutex_unlock(&renewal->mutex);
}

void
renewal_stop(struct renewal *renewal)
{
    (void)pthread_mutex_lock(&renewal->mutex);
    renewal->ending = true;
    (void)pthread_cond_signal(&renewal->changed);
    (void)pthread_mutex_unlock(&renewal->mutex);
    (void)pthread_join(renewal->thread, NULL);
    free_renewal(renewal);
}
