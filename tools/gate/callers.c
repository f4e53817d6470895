/* See callers.h. A `struct caller` is an access token with its libquorder client. Thread: any. */
#include "callers.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "gate.h"
#include "limits.h"
#include "tools/endpoints.h"

struct caller {
    char token[QO_TOKEN_MAX + 1];
    /* NULL after callers_end(). Requests may still read it then, but gate_call() rejects them. */
    struct qo_client *_Atomic client;
    uint32_t requests; /* Requests that use this caller now. */
    int64_t used_us;
    _Atomic bool confirmed;
    _Atomic bool confirming; /* A `hello` request is checking the token. */
};

struct callers {
    struct qo_options options;
    char endpoints[ENDPOINTS_MAX * ENDPOINT_SIZE];
    pthread_mutex_t mutex;
    struct caller *items[GATE_CALLERS_MAX];
    uint32_t count;
    bool ending;
};

struct callers *
callers_new(const struct qo_options *options)
{
    struct callers *callers = mem_zalloc(sizeof *callers);
    callers->options = *options;
    (void)snprintf(callers->endpoints, sizeof callers->endpoints, "%s", options->endpoints);
    callers->options.endpoints = callers->endpoints;
    pthread_mutex_init(&callers->mutex, NULL);
    return callers;
}

/* Removes the caller that has been unused for the longest time, if that is at least `idle_us`.
 * Returns NULL if there is none. */
static struct caller *
remove_unused(struct callers *callers, int64_t idle_us)
{
    uint32_t oldest = callers->count;
    for (uint32_t i = 0; i < callers->count; i++) {
        if (callers->items[i]->requests == 0 &&
            (oldest == callers->count ||
             callers->items[i]->used_us < callers->items[oldest]->used_us)) {
            oldest = i;
        }
    }
    if (oldest == callers->count ||
        clock_monotonic_us() - callers->items[oldest]->used_us < idle_us) {
        return NULL;
    }
    struct caller *caller = callers->items[oldest];
    callers->items[oldest] = callers->items[--callers->count];
    return caller;
}

/* Called without the mutex, because closing a client waits for its thread. */
static void
free_caller(struct caller *caller)
{
    if (caller != NULL) {
        qo_client_close(caller->client);
        explicit_bzero(caller->token, sizeof caller->token);
        mem_free(caller);
    }
}

static struct caller *
open_caller(struct callers *callers, const char *token)
{
    struct caller *caller = mem_zalloc(sizeof *caller);
    struct qo_options options = callers->options;
    (void)snprintf(caller->token, sizeof caller->token, "%s", token);
    options.token = caller->token;
    caller->client = qo_client_open(&options);
    if (caller->client == NULL) {
        mem_free(caller);
        return NULL;
    }
    callers->items[callers->count++] = caller;
    return caller;
}

static struct caller *
find_caller(const struct callers *callers, const char *token)
{
    for (uint32_t i = 0; i < callers->count; i++) {
        if (strcmp(callers->items[i]->token, token) == 0) {
            return callers->items[i];
        }
    }
    return NULL;
}

struct caller *
callers_acquire(struct callers *callers, const char *token)
{
    struct caller *replaced = NULL;
    if (strlen(token) > QO_TOKEN_MAX) {
        return NULL;
    }
    pthread_mutex_lock(&callers->mutex);
    if (callers->ending) {
        pthread_mutex_unlock(&callers->mutex);
        return NULL;
    }
    struct caller *found = find_caller(callers, token);
    if (found == NULL && callers->count == GATE_CALLERS_MAX) {
        replaced = remove_unused(callers, 0);
    }
    if (found == NULL && callers->count < GATE_CALLERS_MAX) {
        found = open_caller(callers, token);
    }
    if (found != NULL) {
        found->requests++;
    }
    pthread_mutex_unlock(&callers->mutex);
    free_caller(replaced);
    return found;
}

void
callers_release(struct callers *callers, struct caller *caller)
{
    pthread_mutex_lock(&callers->mutex);
    QO_ASSERT(caller->requests > 0);
    caller->requests--;
    caller->used_us = clock_monotonic_us();
    pthread_mutex_unlock(&callers->mutex);
}

struct qo_client *
caller_client(const struct caller *caller)
{
    return caller->client;
}

bool
callers_is_confirmed(struct callers *callers, const char *token)
{
    pthread_mutex_lock(&callers->mutex);
    struct caller *caller = find_caller(callers, token);
    bool confirmed = caller != NULL && atomic_load(&caller->confirmed);
    pthread_mutex_unlock(&callers->mutex);
    return confirmed;
}

/* Receives the answer to `hello`. The `struct caller` cannot have been freed yet, because closing
 * its client waits for this callback. */
static void
receive_principal(struct qo_result *result, void *context)
{
    struct caller *caller = context;
    struct qo_value principal = {0};
    atomic_store(&caller->confirmed, qo_result_value(result, "principal", &principal) &&
                                         principal.type == QO_TYPE_TEXT);
    atomic_store(&caller->confirming, false);
    qo_result_free(result);
}

void
caller_note_result(struct caller *caller, struct gate *gate, const struct qo_result *result)
{
    if (qo_result_code(result) == QO_CODE_UNAUTHORIZED) {
        atomic_store(&caller->confirmed, false);
    } else if (!atomic_load(&caller->confirmed) && !atomic_exchange(&caller->confirming, true)) {
        struct qo_request hello = {.method = QO_METHOD_HELLO};
        if (gate_call(gate, caller->client, &hello, receive_principal, caller) != QO_CODE_OK) {
            atomic_store(&caller->confirming, false);
        }
    }
}

void
callers_tick(struct callers *callers)
{
    pthread_mutex_lock(&callers->mutex);
    struct caller *unused = remove_unused(callers, GATE_CALLER_IDLE_MS * INT64_C(1000));
    pthread_mutex_unlock(&callers->mutex);
    free_caller(unused);
}

void
callers_end(struct callers *callers)
{
    pthread_mutex_lock(&callers->mutex);
    callers->ending = true;
    pthread_mutex_unlock(&callers->mutex);
    /* No other thread changes `items` now. The mutex must be free, because closing a client waits
     * for its callbacks, which may call callers_release(). */
    for (uint32_t i = 0; i < callers->count; i++) {
        qo_client_close(callers->items[i]->client);
        callers->items[i]->client = NULL;
    }
}

void
callers_free(struct callers *callers)
{
    for (uint32_t i = 0; i < callers->count; i++) {
        free_caller(callers->items[i]);
    }
    pthread_mutex_destroy(&callers->mutex);
    mem_free(callers);
}
