/*
 * out: publishes the events of a consumer to a broker.
 *
 * The worker repeats a round: it takes several leases, publishes their events, and reports the
 * confirmed ones as done. It publishes in waves. A wave has the first unconfirmed event of every
 * order, so no event can overtake an earlier one of its order that the broker has rejected.
 *
 * No event is ever reported as failed. While the broker is down, the relay holds no leases.
 *
 * Thread: the worker.
 */
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/hash.h"
#include "out/leases.h"
#include "out/sink.h"
#include "tools/options.h"
#include "tools/pending.h"
#include "tools/results.h"

struct lease {
    /* Of the next take. It is kept until the outcome is known, so that no lease is lost. */
    char request_id[33];
    struct qo_result *taken; /* Owns `id` and the events. NULL if the slot has no lease. */
    const char *id;
    struct outgoing events[RELAY_LEASE_EVENTS_MAX];
    size_t count;
};

struct out {
    struct relay *relay;
    const struct sink *sink;
    char actor[QO_NAME_MAX * 2];
    int64_t checked_us; /* When the consumer's definition was last read. */
    int status;
    struct lease leases[RELAY_LEASES_MAX];
    struct outgoing *wave[RELAY_LEASES_MAX * RELAY_LEASE_EVENTS_MAX];
};

/* -- The consumer ---------------------------------------------------------------------------- */

static void
create_consumer(struct out *out)
{
    struct qo_request *put = qo_request_new("consumer.put", QO_EFFECT_WRITE);
    (void)qo_request_set_text(put, "name", out->relay->name);
    (void)qo_request_set_integer(put, "from_seq", 1);
    (void)qo_request_set_integer(put, "lease_ms", RELAY_LEASE_MS);
    struct qo_result *result = relay_call(out->relay, put);
    if (result != NULL && qo_result_code(result) != QO_CODE_OK) {
        out->status = relay_fail(out->relay, "create the consumer", result);
    } else if (result != NULL) {
        relay_log("created the consumer '%s' for all events", out->relay->name);
        leases_set_length(out->relay->leases, RELAY_LEASE_MS);
    }
    qo_result_free(result);
    qo_request_free(put);
}

static void
use_definition(struct out *out, const struct qo_result *result)
{
    json_t *consumers = json_of_key(result, "consumers");
    json_t *consumer = json_array_get(consumers, 0);
    if (json_is_string(json_object_get(consumer, "url"))) {
        relay_log("the consumer '%s' has a url, so its events are for a webhook; use another name",
                  out->relay->name);
        out->status = EXIT_ERROR;
    }
    leases_set_length(out->relay->leases,
                      json_integer_value(json_object_get(consumer, "lease_ms")));
    json_decref(consumers);
}

/* Creates a missing consumer only at the start: one that disappears later was removed on purpose.
 */
static void
check_consumer(struct out *out)
{
    struct qo_request *list = qo_request_new("consumer.list", QO_EFFECT_NONE);
    (void)qo_request_set_text(list, "name", out->relay->name);
    struct qo_result *result = relay_call(out->relay, list);
    if (result != NULL && qo_result_code(result) == QO_CODE_OK) {
        use_definition(out, result);
    } else if (result != NULL && qo_result_code(result) == QO_CODE_NOT_FOUND &&
               out->checked_us == 0) {
        create_consumer(out);
    } else if (result != NULL) {
        out->status = relay_fail(out->relay, "read the consumer", result);
    }
    out->checked_us = clock_monotonic_us();
    qo_result_free(result);
    qo_request_free(list);
}

/* -- Leases ---------------------------------------------------------------------------------- */

/* Starts a call and frees its request. The client's limits are far above the relay's needs. */
static void
start_call(struct out *out, struct qo_request *request, struct pending *pending)
{
    *pending = (struct pending){.result = NULL};
    enum qo_code code = qo_call_async(out->relay->client, request, pending_complete, pending);
    QO_ASSERT(code == QO_CODE_OK);
    qo_request_free(request);
}

static struct qo_request *
make_take(const struct out *out, struct lease *lease, int64_t wait_ms)
{
    if (lease->request_id[0] == '\0') {
        uint8_t bytes[sizeof lease->request_id / 2];
        ssize_t got = getrandom(bytes, sizeof bytes, 0);
        QO_ASSERT(got == (ssize_t)sizeof bytes);
        hash_hex(bytes_make(bytes, sizeof bytes), lease->request_id);
    }
    struct qo_request *take = qo_request_new("consumer.take", QO_EFFECT_WRITE);
    (void)qo_request_set_text(take, "name", out->relay->name);
    (void)qo_request_set_text(take, "request_id", lease->request_id);
    (void)qo_request_set_text(take, "actor", out->actor);
    (void)qo_request_set_integer(take, "limit", RELAY_LEASE_EVENTS_MAX);
    (void)qo_request_set_integer(take, "wait_ms", wait_ms);
    return take;
}

static void
link_events(struct lease *lease)
{
    uint64_t hashes[RELAY_LEASE_EVENTS_MAX];
    const struct qo_event *events = qo_result_events(lease->taken, &lease->count);
    QO_ASSERT(lease->count <= RELAY_LEASE_EVENTS_MAX);
    for (size_t i = 0; i < lease->count; i++) {
        /* If two ids have the same hash, an event only waits longer than it must. */
        hashes[i] = hash_xxh64(bytes_text(events[i].id));
        size_t after = i;
        while (after > 0 && hashes[after - 1] != hashes[i]) {
            after--;
        }
        lease->events[i] = (struct outgoing){
            .event = &events[i], .previous = after > 0 ? &lease->events[after - 1] : NULL};
    }
}

/* Takes ownership of the result of a take. Returns false if the next take should be delayed. */
static bool
accept_taken(struct out *out, size_t slot, struct qo_result *result)
{
    struct lease *lease = &out->leases[slot];
    struct qo_value id = {0}, stopped = {0};
    if (relay_keep_final(result) == NULL) {
        return false;
    }
    lease->request_id[0] = '\0';
    if (qo_result_code(result) != QO_CODE_OK) {
        if (out->status == EXIT_OK) {
            out->status = relay_fail(out->relay, "take events of the consumer", result);
        }
    } else if (qo_result_value(result, "stopped", &stopped) && stopped.type == QO_TYPE_TEXT) {
        relay_problem(SUBJECT_CONSUMER, "waiting: the consumer '%s' is stopped (%s)",
                      out->relay->name, stopped.text);
    } else {
        relay_resolved(SUBJECT_CLUSTER, "the cluster is available");
        relay_resolved(SUBJECT_CONSUMER, "the consumer was started");
        if (qo_result_value(result, "lease", &id) && id.type == QO_TYPE_TEXT) {
            lease->taken = result;
            lease->id = id.text;
            link_events(lease);
            leases_set(out->relay->leases, slot, lease->id);
            return true;
        }
    }
    qo_result_free(result);
    return stopped.type != QO_TYPE_TEXT;
}

/* Asks for a lease for each of the first `slots` slots. Returns the number of leases. */
static size_t
take_leases(struct out *out, size_t slots, int64_t wait_ms)
{
    struct pending calls[RELAY_LEASES_MAX];
    size_t count = 0;
    bool may_continue = true;
    for (size_t i = 0; i < slots; i++) {
        start_call(out, make_take(out, &out->leases[i], wait_ms), &calls[i]);
    }
    for (size_t i = 0; i < slots; i++) {
        may_continue = accept_taken(out, i, pending_wait(&calls[i])) && may_continue;
        count += out->leases[i].taken != NULL;
    }
    if (count == 0 && !may_continue) {
        relay_pause(out->relay, RELAY_RETRY_MS);
    }
    return count;
}

static struct qo_request *
make_done(const struct out *out, const struct lease *lease)
{
    size_t count = 0;
    while (count < lease->count && lease->events[count].is_confirmed) {
        count++;
    }
    struct qo_request *done = lease_request(out->relay, "consumer.done", lease->id);
    (void)qo_request_set_integer(done, "count", (int64_t)count);
    return done;
}

/* Ends all leases. A refusal needs no action: the lease is lost, and is delivered again. */
static void
end_leases(struct out *out)
{
    struct pending calls[RELAY_LEASES_MAX];
    for (size_t i = 0; i < RELAY_LEASES_MAX; i++) {
        if (out->leases[i].taken != NULL) {
            start_call(out, make_done(out, &out->leases[i]), &calls[i]);
        }
    }
    for (size_t i = 0; i < RELAY_LEASES_MAX; i++) {
        struct lease *lease = &out->leases[i];
        if (lease->taken == NULL) {
            continue;
        }
        struct qo_result *result = relay_keep_final(pending_wait(&calls[i]));
        if (result == NULL && !relay_is_stopping(out->relay)) {
            struct qo_request *done = make_done(out, lease);
            result = relay_call(out->relay, done);
            qo_request_free(done);
        }
        qo_result_free(result);
        leases_set(out->relay->leases, i, "");
        qo_result_free(lease->taken);
        lease->taken = NULL;
        lease->count = 0;
    }
}

/* -- Publishing ------------------------------------------------------------------------------ */

static size_t
collect_wave(struct out *out)
{
    size_t count = 0;
    for (size_t slot = 0; slot < RELAY_LEASES_MAX; slot++) {
        for (size_t i = 0; i < out->leases[slot].count; i++) {
            struct outgoing *one = &out->leases[slot].events[i];
            if (!one->is_confirmed && (one->previous == NULL || one->previous->is_confirmed)) {
                out->wave[count++] = one;
            }
        }
    }
    return count;
}

/* Returns false if the connection is broken. */
static bool
publish_leases(struct out *out)
{
    size_t count = 0;
    while ((count = collect_wave(out)) > 0 && !relay_is_overdue(out->relay)) {
        if (!out->sink->publish(out->relay->connection, out->wave, count)) {
            return false;
        }
        size_t confirmed = 0;
        for (size_t i = 0; i < count; i++) {
            confirmed += out->wave[i]->is_confirmed;
        }
        if (confirmed == count) {
            relay_resolved(SUBJECT_BROKER, "the broker confirms events");
        } else if (relay_is_stopping(out->relay)) {
            break;
        } else if (confirmed == 0) {
            relay_pause(out->relay, RELAY_RETRY_MS);
        }
    }
    return true;
}

static bool
out_continues(const struct out *out)
{
    return out->status == EXIT_OK && !relay_is_stopping(out->relay);
}

static void
run_rounds(struct out *out)
{
    bool is_busy = true, is_healthy = true;
    while (is_healthy && out_continues(out)) {
        if (clock_monotonic_us() - out->checked_us >= RELAY_DEFINITION_MS * INT64_C(1000)) {
            check_consumer(out);
            continue;
        }
        is_busy = (is_busy ? take_leases(out, RELAY_LEASES_MAX, 0)
                           : take_leases(out, 1, RELAY_WAIT_MS)) > 0;
        is_healthy = out->sink->is_healthy(out->relay->connection) && publish_leases(out);
        end_leases(out);
    }
}

int
out_run(struct relay *relay, const struct sink *sink)
{
    char host[QO_NAME_MAX + 1] = "";
    struct out *out = mem_zalloc(sizeof *out);
    out->relay = relay;
    out->sink = sink;
    relay->keep_alive = sink->keep_alive;
    (void)gethostname(host, sizeof host - 1);
    (void)snprintf(out->actor, sizeof out->actor, "quorder-relay %s:%ld", host, (long)getpid());
    check_consumer(out);
    while (out_continues(out)) {
        relay->connection = sink->open(relay);
        if (relay->connection != NULL) {
            run_rounds(out);
            sink->close(relay->connection);
            relay->connection = NULL;
        }
        relay_pause(relay, out->status == EXIT_OK ? RELAY_RETRY_MS : 0);
    }
    int status = out->status;
    mem_free(out);
    return status;
}
