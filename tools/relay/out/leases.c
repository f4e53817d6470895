/* See leases.h. Thread: any. */
#include "out/leases.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "tools/pending.h"

struct slot {
    char id[QO_REQUEST_ID_MAX + 1]; /* Empty if the slot has no lease. */
    int64_t length_us;
    int64_t confirmed_us; /* The time of the last request that has confirmed the lease. */
    bool has_ended;

    /* The last renewal. It may still be pending for an earlier lease of the slot. */
    char renewed_id[QO_REQUEST_ID_MAX + 1]; /* Empty unless the renewal is pending. */
    int64_t renewed_us;
    struct pending renewal;
};

struct leases {
    pthread_mutex_t mutex; /* Guards all fields, and writes to the relay's `deadline_us`. */
    struct slot slots[RELAY_LEASES_MAX];

    /* While the worker publishes. */
    int64_t began_us, wave_us; /* Otherwise 0. */
    int socket;                /* A duplicate, because a library may close the original; or -1. */
    const char *reason;        /* For the log, if the deadline passes. May be NULL. */
};

struct leases *
leases_new(void)
{
    struct leases *leases = mem_zalloc(sizeof *leases);
    pthread_mutex_init(&leases->mutex, NULL);
    leases->socket = -1;
    return leases;
}

void
leases_free(struct leases *leases)
{
    for (size_t i = 0; i < RELAY_LEASES_MAX; i++) {
        qo_result_free(leases->slots[i].renewal.result);
    }
    pthread_mutex_destroy(&leases->mutex);
    mem_free(leases);
}

void
leases_add(struct relay *relay, size_t slot, const char *id, int64_t sent_us, int64_t lease_ms)
{
    QO_PRE(slot < RELAY_LEASES_MAX);
    struct slot *added = &relay->leases->slots[slot];
    pthread_mutex_lock(&relay->leases->mutex);
    (void)snprintf(added->id, sizeof added->id, "%s", id);
    added->length_us = lease_ms * 1000;
    added->confirmed_us = sent_us;
    added->has_ended = false;
    pthread_mutex_unlock(&relay->leases->mutex);
}

void
leases_remove(struct relay *relay, size_t slot)
{
    leases_add(relay, slot, "", 0, 0);
}

struct qo_request *
lease_request(const struct relay *relay, const char *method, const char *id)
{
    struct qo_request *request = qo_request_new(method, QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", relay->name);
    (void)qo_request_set_text(request, "lease", id);
    return request;
}

/* -- Publishing ------------------------------------------------------------------------------ */

static int64_t
at_most_ms(int64_t us, int64_t ms)
{
    return us < ms * 1000 ? us : ms * 1000;
}

/* The caller holds the mutex. */
static void
update_deadline(struct relay *relay)
{
    struct leases *leases = relay->leases;
    int64_t deadline_us = leases->began_us + RELAY_EVENT_AGE_MS * INT64_C(1000);
    leases->reason = NULL;
    for (size_t i = 0; i < RELAY_LEASES_MAX; i++) {
        const struct slot *slot = &leases->slots[i];
        int64_t trust_us = slot->has_ended ? 0 : at_most_ms(slot->length_us, RELAY_TRUST_MS);
        if (slot->id[0] != '\0' && slot->confirmed_us + trust_us < deadline_us) {
            deadline_us = slot->confirmed_us + trust_us;
            leases->reason = slot->has_ended ? "a lease has ended"
                                             : "the cluster has not renewed a lease in time";
        }
    }
    atomic_store(&relay->deadline_us, deadline_us);
}

void
leases_begin_publishing(struct relay *relay, int socket)
{
    struct leases *leases = relay->leases;
    pthread_mutex_lock(&leases->mutex);
    leases->began_us = leases->wave_us = clock_monotonic_us();
    leases->socket = socket >= 0 ? fcntl(socket, F_DUPFD_CLOEXEC, 0) : -1;
    update_deadline(relay);
    pthread_mutex_unlock(&leases->mutex);
}

void
leases_begin_wave(struct relay *relay)
{
    pthread_mutex_lock(&relay->leases->mutex);
    relay->leases->wave_us = clock_monotonic_us();
    pthread_mutex_unlock(&relay->leases->mutex);
}

bool
leases_end_publishing(struct relay *relay)
{
    struct leases *leases = relay->leases;
    pthread_mutex_lock(&leases->mutex);
    bool is_overdue = relay_is_overdue(relay);
    const char *reason = leases->reason;
    if (leases->socket >= 0) {
        (void)close(leases->socket);
    }
    leases->socket = -1;
    leases->began_us = leases->wave_us = 0;
    atomic_store(&relay->deadline_us, 0);
    pthread_mutex_unlock(&leases->mutex);
    if (is_overdue && reason != NULL && !relay_is_stopping(relay)) {
        relay_log("%s; discarding the messages that were not sent", reason);
    }
    return !is_overdue;
}

/* -- The main thread ------------------------------------------------------------------------- */

static void
collect_renewal(struct slot *slot)
{
    struct qo_result *result = slot->renewed_id[0] != '\0' ? pending_look(&slot->renewal) : NULL;
    if (result == NULL) {
        return;
    }
    if (strcmp(slot->renewed_id, slot->id) == 0) {
        slot->has_ended = qo_result_code(result) == QO_CODE_NOT_FOUND;
        slot->confirmed_us =
            qo_result_code(result) == QO_CODE_OK ? slot->renewed_us : slot->confirmed_us;
    }
    qo_result_free(result);
    slot->renewal = (struct pending){.result = NULL};
    slot->renewed_id[0] = '\0';
}

static void
renew_if_due(struct relay *relay, struct slot *slot, int64_t now_us)
{
    int64_t last_us = slot->renewed_us > slot->confirmed_us ? slot->renewed_us : slot->confirmed_us;
    if (slot->id[0] == '\0' || slot->has_ended || slot->renewed_id[0] != '\0' ||
        now_us - last_us < at_most_ms(slot->length_us / 3, RELAY_RENEW_MS)) {
        return;
    }
    struct qo_request *renew = lease_request(relay, "consumer.renew", slot->id);
    slot->renewed_us = now_us;
    if (qo_call_async(relay->client, renew, pending_complete, &slot->renewal) == QO_CODE_OK) {
        memcpy(slot->renewed_id, slot->id, sizeof slot->id);
    }
    qo_request_free(renew);
}

/* The caller holds the mutex. A deadline that has passed is final, because the worker may already
 * have acted on it. */
static void
watch_publishing(struct relay *relay, int64_t now_us)
{
    struct leases *leases = relay->leases;
    char problem[RELAY_LOG_SIZE];
    if (!relay_is_overdue(relay)) {
        update_deadline(relay);
    }
    if (relay_is_overdue(relay) && leases->socket >= 0) {
        (void)shutdown(leases->socket, SHUT_RDWR);
    }
    /* A reason that the worker has reported is more precise. */
    if (now_us - leases->wave_us > RELAY_CALL_MS * INT64_C(1000) &&
        relay_get_problem(SUBJECT_BROKER, problem) < leases->wave_us) {
        relay_report_silence(relay);
    }
}

void
leases_supervise(struct relay *relay)
{
    struct leases *leases = relay->leases;
    int64_t now_us = clock_monotonic_us();
    pthread_mutex_lock(&leases->mutex);
    for (size_t i = 0; i < RELAY_LEASES_MAX; i++) {
        collect_renewal(&leases->slots[i]);
        renew_if_due(relay, &leases->slots[i], now_us);
    }
    if (leases->began_us != 0) {
        watch_publishing(relay, now_us);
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
