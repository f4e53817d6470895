/* See relay.h, which names the threads. */
#include "relay.h"

#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "metrics.h"
#include "tools/options.h"
#include "tools/text.h"

bool
relay_is_stopping(const struct relay *relay)
{
    return atomic_load(&relay->signal_us) != 0;
}

bool
relay_is_overdue(const struct relay *relay)
{
    int64_t now_us = clock_monotonic_us(), signal_us = atomic_load(&relay->signal_us);
    int64_t deadline_us = atomic_load(&relay->deadline_us);
    return (signal_us != 0 && now_us - signal_us > RELAY_DRAIN_MS * INT64_C(1000)) ||
           (deadline_us != 0 && now_us > deadline_us);
}

void
relay_pause(const struct relay *relay, int64_t ms)
{
    for (; ms > 0 && !relay_is_stopping(relay); ms -= RELAY_TICK_MS) {
        (void)poll(NULL, 0, ms < RELAY_TICK_MS ? (int)ms : RELAY_TICK_MS);
    }
}

/* -- The log --------------------------------------------------------------------------------- */

static pthread_mutex_t problems_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct {
    char text[RELAY_LOG_SIZE];   /* The last line; empty if the problem is resolved. */
    char latest[RELAY_LOG_SIZE]; /* The last report, even if it was not logged. */
    int64_t logged_us, reported_us;
} problems[SUBJECT_COUNT];

void
relay_log(const char *format, ...)
{
    char text[RELAY_LOG_SIZE];
    struct buf shown = {0};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    text_show(&shown, bytes_text(text)); /* Lines quote brokers, which may send any bytes. */
    fprintf(stderr, "quorder-relay: %.*s\n", BYTES_FORMAT(shown));
    buf_free(&shown);
}

void
relay_problem(enum subject subject, const char *format, ...)
{
    char text[RELAY_LOG_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    metrics_wait(subject);
    int64_t now_us = clock_monotonic_us();
    pthread_mutex_lock(&problems_mutex);
    char *last = problems[subject].text;
    bool is_same = strcmp(last, text) == 0;
    int64_t quiet_ms = is_same ? RELAY_LOG_SAME_MS : RELAY_LOG_OTHER_MS;
    memcpy(problems[subject].latest, text, strlen(text) + 1);
    problems[subject].reported_us = now_us;
    if (last[0] == '\0' || now_us - problems[subject].logged_us >= quiet_ms * 1000) {
        memcpy(last, text, strlen(text) + 1);
        problems[subject].logged_us = now_us;
        relay_log("%s", text);
    }
    pthread_mutex_unlock(&problems_mutex);
}

void
relay_resolved(enum subject subject, const char *text)
{
    pthread_mutex_lock(&problems_mutex);
    if (problems[subject].text[0] != '\0') {
        problems[subject].text[0] = '\0';
        relay_log("%s", text);
    }
    pthread_mutex_unlock(&problems_mutex);
}

int64_t
relay_get_problem(enum subject subject, char text[RELAY_LOG_SIZE])
{
    pthread_mutex_lock(&problems_mutex);
    int64_t reported_us = problems[subject].text[0] != '\0' ? problems[subject].reported_us : 0;
    (void)snprintf(text, RELAY_LOG_SIZE, "%s", reported_us != 0 ? problems[subject].latest : "");
    pthread_mutex_unlock(&problems_mutex);
    return reported_us;
}

const char *
relay_explain_outage(const struct relay *relay, const char *hint)
{
    return relay->has_reached_broker
               ? "it has worked before, so it may be down, overloaded or unreachable"
               : hint;
}

void
relay_report_silence(const struct relay *relay)
{
    relay_problem(SUBJECT_BROKER,
                  "waiting for the broker at %s: it does not confirm messages; it may be "
                  "unreachable, or short of memory or disk space",
                  relay->address.brokers);
}

/* -- Calls ----------------------------------------------------------------------------------- */

static bool
is_final(const struct qo_result *result)
{
    const struct qo_failure *failure = qo_result_failure(result);
    if (failure == NULL) {
        return true;
    }
    /* These refusals concern the relay's own credentials, which an operator can correct while it
     * runs. `write` is among them, so that a wrong token does not empty a queue into --refused. */
    bool is_about_login = failure->code == QO_CODE_UNAUTHORIZED ||
                          (failure->needs != NULL && (strcmp(failure->needs, "tls") == 0 ||
                                                      strcmp(failure->needs, "write") == 0));
    return qo_result_outcome(result) != QO_OUTCOME_UNKNOWN && failure->code < QO_CODE_NOT_LEADER &&
           !is_about_login;
}

struct qo_result *
relay_keep_final(struct qo_result *result)
{
    if (is_final(result)) {
        return result;
    }
    relay_problem(SUBJECT_CLUSTER, "waiting for the cluster: %s: %s",
                  qo_code_name(qo_result_code(result)), qo_result_failure(result)->message);
    qo_result_free(result);
    return NULL;
}

struct qo_result *
relay_try(struct relay *relay, const struct qo_request *request)
{
    struct qo_result *result = relay_keep_final(qo_call(relay->client, request));
    if (result == NULL) {
        if (relay->keep_alive != NULL && relay->connection != NULL) {
            relay->keep_alive(relay->connection);
        }
        relay_pause(relay, RELAY_RETRY_MS);
    }
    return result;
}

struct qo_result *
relay_call(struct relay *relay, const struct qo_request *request)
{
    struct qo_result *result = relay_try(relay, request);
    while (result == NULL && !relay_is_stopping(relay)) {
        result = relay_try(relay, request);
    }
    return result;
}

int
relay_fail(const struct relay *relay, const char *action, const struct qo_result *result)
{
    relay_log("cannot %s '%s': %s: %s", action, relay->name, qo_code_name(qo_result_code(result)),
              qo_result_failure(result)->message);
    return EXIT_ERROR;
}
