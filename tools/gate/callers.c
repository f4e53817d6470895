/* See callers.h. Thread: any; receive_principal(): that of the caller's client. */
#include "callers.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/hash.h"
#include "gate.h"
#include "gate_limits.h"
#include "tools/endpoints.h"
#include "waiting.h"

enum caller_state {
    CALLER_CHECKING, /* No node has answered yet. */
    CALLER_DROPPED,  /* Unused, and about to be closed. It counts as a check. */
    CALLER_ACCEPTED,
    CALLER_STALE,  /* Accepted earlier. It only serves the requests that already use it. */
    CALLER_OF_FILE /* See callers_add_file(). */
};

struct caller {
    struct callers *callers;
    char token[QO_TOKEN_MAX + 1];
    uint64_t hash; /* Of the token. */
    /* NULL after callers_end(). Requests may still read it then, but gate_call() rejects them. */
    struct qo_client *_Atomic client;
    struct waiting *waiting;
    _Atomic uint32_t users;
    _Atomic int64_t used_us;
    /* The mutex protects the following fields. */
    enum caller_state state;
    bool confirmed;
    struct exchange *waiters; /* The requests that wait for the check. */
};

enum { ITEMS_MAX = GATE_CALLERS_MAX + GATE_CHECKS_MAX + GATE_OIDC_MAPS_MAX };

struct callers {
    struct qo_options options;
    char endpoints[ENDPOINTS_MAX * ENDPOINT_SIZE];
    pthread_mutex_t mutex;
    struct caller *items[ITEMS_MAX];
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

/* -- The table; the mutex is held ------------------------------------------------------------ */

/* Either `token` or `path` is NULL. */
static struct caller *
open_caller(struct callers *callers, const char *token, const char *path)
{
    struct caller *caller = mem_zalloc(sizeof *caller);
    struct qo_options options = callers->options;
    (void)snprintf(caller->token, sizeof caller->token, "%s", token != NULL ? token : "");
    options.token = token != NULL ? caller->token : NULL;
    options.token_file = path;
    caller->client = qo_client_open(&options);
    if (caller->client == NULL) {
        mem_free(caller);
        return NULL;
    }
    caller->callers = callers;
    caller->hash = hash_xxh64(bytes_text(caller->token));
    caller->waiting = waiting_new(&options);
    caller->used_us = clock_monotonic_us();
    caller->state = token != NULL ? CALLER_CHECKING : CALLER_OF_FILE;
    QO_ASSERT(callers->count < ITEMS_MAX);
    callers->items[callers->count++] = caller;
    return caller;
}

static struct caller *
remove_caller(struct callers *callers, struct caller *caller)
{
    for (uint32_t i = 0; i < callers->count; i++) {
        if (callers->items[i] == caller) {
            callers->items[i] = callers->items[--callers->count];
        }
    }
    return caller;
}

static struct caller *
find_caller(const struct callers *callers, const char *token)
{
    uint64_t hash = hash_xxh64(bytes_text(token));
    for (uint32_t i = 0; i < callers->count; i++) {
        struct caller *caller = callers->items[i];
        if (caller->hash == hash && strcmp(caller->token, token) == 0 &&
            (caller->state == CALLER_CHECKING || caller->state == CALLER_ACCEPTED)) {
            return caller;
        }
    }
    return NULL;
}

/* Returns the unused caller in this state that was used longest ago, or NULL. */
static struct caller *
find_oldest(const struct callers *callers, enum caller_state state)
{
    struct caller *oldest = NULL;
    for (uint32_t i = 0; i < callers->count; i++) {
        struct caller *caller = callers->items[i];
        if (caller->state == state && caller->users == 0 &&
            (oldest == NULL || caller->used_us < oldest->used_us)) {
            oldest = caller;
        }
    }
    return oldest;
}

static uint32_t
count_callers(const struct callers *callers, enum caller_state state)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < callers->count; i++) {
        count += callers->items[i]->state == state;
    }
    return count;
}

/* Returns the caller that must be closed before another check begins, or NULL. */
static struct caller *
make_room_for_check(struct callers *callers)
{
    struct caller *caller = find_oldest(callers, CALLER_DROPPED);
    if (caller == NULL && count_callers(callers, CALLER_CHECKING) == GATE_CHECKS_MAX) {
        caller = find_oldest(callers, CALLER_CHECKING);
        caller->state = CALLER_DROPPED;
    }
    return remove_caller(callers, caller);
}

/* Returns false if all accepted callers are in use. */
static bool
make_room_for_accepted(struct callers *callers)
{
    if (count_callers(callers, CALLER_ACCEPTED) + count_callers(callers, CALLER_STALE) <
        GATE_CALLERS_MAX) {
        return true;
    }
    struct caller *unused = find_oldest(callers, CALLER_STALE);
    unused = unused != NULL ? unused : find_oldest(callers, CALLER_ACCEPTED);
    if (unused != NULL) {
        unused->state = CALLER_DROPPED;
    }
    return unused != NULL;
}

/* -- Closing; the mutex is free, because closing a client waits for its callbacks ------------- */

static void
close_caller(struct caller *caller)
{
    if (caller->client != NULL) {
        qo_client_close(caller->client);
        caller->client = NULL;
        waiting_end(caller->waiting);
    }
}

static void
free_caller(struct caller *caller)
{
    if (caller != NULL) {
        close_caller(caller);
        waiting_free(caller->waiting);
        explicit_bzero(caller->token, sizeof caller->token);
        mem_free(caller);
    }
}

/* -- Checking a token ------------------------------------------------------------------------ */

static bool
has_type(const struct qo_result *result, const char *key, enum qo_type type)
{
    struct qo_value value;
    return qo_result_value(result, key, &value) && value.type == type;
}

/* Receives the answer to `hello`, and resumes the requests that have waited for it. */
static void
receive_principal(struct qo_result *result, void *context)
{
    struct caller *caller = context;
    pthread_mutex_lock(&caller->callers->mutex);
    caller->confirmed = has_type(result, "principal", QO_TYPE_TEXT);
    bool rejected = !caller->confirmed && has_type(result, "may", QO_TYPE_LIST);
    enum qo_code code =
        caller->state == CALLER_DROPPED ? QO_CODE_LOCAL_OVERLOADED : qo_result_code(result);
    if (code == QO_CODE_OK && !rejected && !make_room_for_accepted(caller->callers)) {
        code = QO_CODE_LOCAL_OVERLOADED;
    }
    caller->state = code == QO_CODE_OK && !rejected ? CALLER_ACCEPTED : CALLER_DROPPED;
    while (caller->waiters != NULL) {
        struct exchange *exchange = caller->waiters;
        caller->waiters = exchange->next;
        exchange->caller = caller->state == CALLER_ACCEPTED ? caller_retain(caller) : NULL;
        exchange->refused = code;
        exchange_resume(exchange);
    }
    pthread_mutex_unlock(&caller->callers->mutex);
    qo_result_free(result);
}

static struct caller *
begin_check(struct callers *callers, const char *token)
{
    const struct qo_request hello = {.method = QO_METHOD_HELLO, .deadline_ms = GATE_CHECK_MS};
    struct caller *caller = open_caller(callers, token, NULL);
    if (caller != NULL &&
        qo_call_async(caller->client, &hello, receive_principal, caller) != QO_CODE_OK) {
        caller->state = CALLER_DROPPED;
        return NULL;
    }
    return caller;
}

static enum MHD_Result
continue_checked(struct exchange *exchange)
{
    if (exchange->refused == QO_CODE_OK) {
        return exchange->answer(exchange);
    }
    if (atomic_load(&exchange->gate->stopping)) {
        exchange->refused = QO_CODE_CLOSED;
        return exchange_failed(exchange);
    }
    return exchange->refused == QO_CODE_LOCAL_OVERLOADED
               ? exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "overloaded",
                                  "Too many callers. Try again.", 1)
               : exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE,
                                  qo_code_name(QO_CODE_UNREACHABLE), "No node responds.", 1);
}

enum MHD_Result
callers_admit(struct exchange *exchange, const char *token, exchange_fn then)
{
    struct callers *callers = exchange->gate->callers;
    struct caller *replaced = NULL;
    QO_PRE(exchange->caller == NULL && strlen(token) <= QO_TOKEN_MAX);
    exchange->answer = then;
    pthread_mutex_lock(&callers->mutex);
    struct caller *caller = callers->ending ? NULL : find_caller(callers, token);
    if (caller != NULL && caller->state == CALLER_ACCEPTED && !caller->confirmed &&
        atomic_load(&exchange->gate->access_on)) {
        caller->state = CALLER_STALE; /* It was accepted while access control was off. */
        caller = NULL;
    }
    if (caller == NULL && !callers->ending) {
        replaced = make_room_for_check(callers);
        caller = begin_check(callers, token);
    }
    bool waits = caller != NULL && caller->state == CALLER_CHECKING;
    if (waits) {
        exchange_suspend(exchange, continue_checked);
        exchange->next = caller->waiters;
        caller->waiters = exchange;
    } else {
        exchange->caller = caller_retain(caller);
        exchange->refused = caller != NULL ? QO_CODE_OK : QO_CODE_LOCAL_OVERLOADED;
    }
    pthread_mutex_unlock(&callers->mutex);
    free_caller(replaced);
    return waits ? MHD_YES : continue_checked(exchange);
}

/* -- Using a caller -------------------------------------------------------------------------- */

struct caller *
callers_add_file(struct callers *callers, const char *path)
{
    pthread_mutex_lock(&callers->mutex);
    struct caller *caller = open_caller(callers, NULL, path);
    pthread_mutex_unlock(&callers->mutex);
    return caller;
}

struct caller *
caller_retain(struct caller *caller)
{
    if (caller != NULL) {
        caller->users++;
    }
    return caller;
}

void
caller_release(struct caller *caller)
{
    if (caller != NULL) {
        caller->used_us = clock_monotonic_us();
        uint32_t users = caller->users--; /* Another thread may now free the caller. */
        QO_ASSERT(users > 0);
    }
}

struct qo_client *
caller_client(const struct caller *caller)
{
    return caller->client;
}

struct waiting *
caller_waiting(const struct caller *caller)
{
    return caller->waiting;
}

bool
callers_is_confirmed(struct callers *callers, const char *token)
{
    pthread_mutex_lock(&callers->mutex);
    const struct caller *caller = find_caller(callers, token);
    bool confirmed = caller != NULL && caller->confirmed;
    pthread_mutex_unlock(&callers->mutex);
    return confirmed;
}

void
caller_note_rejection(struct caller *caller)
{
    pthread_mutex_lock(&caller->callers->mutex);
    if (caller->state == CALLER_ACCEPTED) {
        caller->state = CALLER_STALE;
    }
    pthread_mutex_unlock(&caller->callers->mutex);
}

/* -- All callers ----------------------------------------------------------------------------- */

static struct caller *
remove_unneeded(struct callers *callers)
{
    pthread_mutex_lock(&callers->mutex);
    struct caller *caller = find_oldest(callers, CALLER_DROPPED);
    caller = caller != NULL ? caller : find_oldest(callers, CALLER_STALE);
    struct caller *idle = find_oldest(callers, CALLER_ACCEPTED);
    if (caller == NULL && idle != NULL &&
        clock_monotonic_us() - idle->used_us >= GATE_CALLER_IDLE_MS * INT64_C(1000)) {
        caller = idle;
    }
    (void)remove_caller(callers, caller);
    pthread_mutex_unlock(&callers->mutex);
    return caller;
}

void
callers_tick(struct callers *callers)
{
    struct caller *caller = NULL;
    for (uint32_t i = 0; i < ITEMS_MAX && (caller = remove_unneeded(callers)) != NULL; i++) {
        free_caller(caller);
    }
}

void
callers_end(struct callers *callers)
{
    pthread_mutex_lock(&callers->mutex);
    callers->ending = true;
    pthread_mutex_unlock(&callers->mutex);
    for (uint32_t i = 0; i < callers->count; i++) { /* No other thread changes `items` now. */
        close_caller(callers->items[i]);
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
