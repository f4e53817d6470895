/* See outage.h. Thread: main. */
#include "queue/outage.h"

#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "common/assert.h"
#include "common/clock.h"
#include "queue/signals.h"

bool
outage_is_scan(const struct qo_result *result)
{
    const struct qo_failure *failure = qo_result_failure(result);
    return qo_result_outcome(result) == QO_OUTCOME_FAILED && failure->reason != NULL &&
           strcmp(failure->reason, "scanning") == 0;
}

bool
outage_is_cause(const struct ctl *ctl, const struct qo_result *result)
{
    if (outage_is_scan(result)) {
        return false;
    }
    enum qo_code code = qo_result_code(result);
    bool is_temporary = (code >= QO_CODE_NOT_LEADER && code < QO_CODE_INTERNAL) ||
                        code == QO_CODE_UNREACHABLE || code == QO_CODE_PROTOCOL;
    return is_temporary || (code == QO_CODE_UNAUTHORIZED && ctl->outlasts_outages) ||
           (qo_result_outcome(result) == QO_OUTCOME_UNKNOWN && code != QO_CODE_WRONG_CLUSTER);
}

/* Reports whether a request would get a final answer now. Only a cluster with a leader answers this
 * read; a refusal is an answer too. */
static bool
has_outage_ended(const struct ctl *ctl)
{
    const struct qo_request request = {
        .method = QO_METHOD_GET, .id = "probe", .node = ctl->node, .deadline_ms = ctl->timeout_ms};
    struct qo_result *result = qo_call(ctl->client, &request);
    bool has_ended = !outage_is_cause(ctl, result);
    qo_result_free(result);
    return has_ended;
}

static bool
may_wait(const struct ctl *ctl, int64_t since_us)
{
    uint64_t waited_ms = (uint64_t)(clock_monotonic_us() - since_us) / 1000;
    return !signals_arrived() && (!ctl->given[KEY_WAIT] || waited_ms < ctl->wait_ms);
}

void
outage_report_start(const struct qo_result *result)
{
    fprintf(stderr, "quorderctl: waiting for the cluster: %s: %s\n",
            qo_code_name(qo_result_code(result)), qo_result_failure(result)->message);
}

void
outage_report_end(void)
{
    fprintf(stderr, "quorderctl: the cluster responds again.\n");
}

/* Returns false if the worker must give up. */
static bool
wait_for_cluster(const struct ctl *ctl, int64_t since_us)
{
    do {
        signals_sleep(OUTAGE_PAUSE_MS);
        if (!may_wait(ctl, since_us)) {
            return false;
        }
    } while (!has_outage_ended(ctl));
    return !signals_arrived();
}

struct qo_result *
outage_call(struct ctl *ctl, struct qo_request *request)
{
    QO_PRE(ctl->client != NULL);
    int64_t since_us = clock_monotonic_us();
    struct qo_result *result = ctl_call(ctl, request);
    if (!outage_is_cause(ctl, result) || !may_wait(ctl, since_us)) {
        return result;
    }
    outage_report_start(result);
    while (outage_is_cause(ctl, result) && wait_for_cluster(ctl, since_us)) {
        qo_result_free(result);
        result = ctl_call(ctl, request);
    }
    if (!outage_is_cause(ctl, result)) {
        outage_report_end();
    }
    return result;
}

bool
outage_was_interrupted(const struct ctl *ctl, const struct qo_result *result)
{
    return signals_arrived() && (outage_is_cause(ctl, result) || outage_is_scan(result));
}
