/* See leases.h. Thread: any. */
#include "out/leases.h"

#include <pthread.h>
#include <stdio.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"

struct leases {
    pthread_mutex_t mutex; /* Guards all fields. */
    int64_t renewal_us;    /* A third of the length of a lease. */
    struct {
        char id[QO_REQUEST_ID_MAX + 1];
        int64_t renewed_us;
    } slots[RELAY_LEASES_MAX];
};

struct leases *
leases_new(void)
{
    struct leases *leases = mem_zalloc(sizeof *leases);
    pthread_mutex_init(&leases->mutex, NULL);
    return leases;
}

void
leases_free(struct leases *leases)
{
    pthread_mutex_destroy(&leases->mutex);
    mem_free(leases);
}

void
leases_set_length(struct leases *leases, int64_t lease_ms)
{
    pthread_mutex_lock(&leases->mutex);
    leases->renewal_us = lease_ms * 1000 / 3;
    pthread_mutex_unlock(&leases->mutex);
}

void
leases_set(struct leases *leases, size_t slot, const char *id)
{
    QO_PRE(slot < RELAY_LEASES_MAX);
    pthread_mutex_lock(&leases->mutex);
    (void)snprintf(leases->slots[slot].id, sizeof leases->slots[slot].id, "%s", id);
    leases->slots[slot].renewed_us = clock_monotonic_us();
    pthread_mutex_unlock(&leases->mutex);
}

struct qo_request *
lease_request(const struct relay *relay, const char *method, const char *id)
{
    struct qo_request *request = qo_request_new(method, QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", relay->name);
    (void)qo_request_set_text(request, "lease", id);
    return request;
}

/* A lost lease needs no action: its events are only delivered again. */
static void
discard_result(struct qo_result *result, void *context)
{
    (void)context;
    qo_result_free(result);
}

void
leases_renew(struct relay *relay)
{
    struct leases *leases = relay->leases;
    int64_t now_us = clock_monotonic_us();
    pthread_mutex_lock(&leases->mutex);
    for (size_t i = 0; i < RELAY_LEASES_MAX; i++) {
        if (leases->slots[i].id[0] != '\0' &&
            now_us - leases->slots[i].renewed_us >= leases->renewal_us) {
            struct qo_request *renew = lease_request(relay, "consumer.renew", leases->slots[i].id);
            (void)qo_call_async(relay->client, renew, discard_result, NULL);
            qo_request_free(renew);
            leases->slots[i].renewed_us = now_us;
        }
    }
    pthread_mutex_unlock(&leases->mutex);
}

void
leases_abandon(struct relay *relay)
{
    struct leases *leases = relay->leases;
    pthread_mutex_lock(&leases->mutex);
    for (size_t i = 0; i < RELAY_LEASES_MAX; i++) {
        if (leases->slots[i].id[0] != '\0') {
            struct qo_request *done = lease_request(relay, "consumer.done", leases->slots[i].id);
            (void)qo_request_set_integer(done, "count", 0);
            done->deadline_ms = RELAY_RETRY_MS;
            qo_result_free(qo_call(relay->client, done));
            qo_request_free(done);
        }
    }
    pthread_mutex_unlock(&leases->mutex);
}
