/* The command `leader transfer`. Thread: main. */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "commands.h"
#include "common/clock.h"
#include "tools/json.h"
#include "tools/results.h"

enum { REPEAT_MS = 200 }; /* The pause before an attempt whose predecessor had no known outcome. */

static bool
has_outcome(const struct qo_result *result, enum qo_outcome outcome)
{
    return result != NULL && qo_result_outcome(result) == outcome;
}

/* Sends the request. A member that was told to start an election may do so late, so after an
 * unknown outcome no rejection is final: the request is repeated until it succeeds or --timeout is
 * over. */
static struct qo_result *
request_transfer(struct ctl *ctl, struct qo_request *request, bool *is_unknown_out)
{
    const uint32_t timeout_ms = ctl->timeout_ms;
    const int64_t end_us = clock_monotonic_us() + timeout_ms * INT64_C(1000);
    struct qo_result *result = ctl_call(ctl, request);
    bool is_unknown = has_outcome(result, QO_OUTCOME_UNKNOWN);
    while (is_unknown) {
        int64_t left_ms = (end_us - clock_monotonic_us()) / 1000 - REPEAT_MS;
        if (left_ms <= 0) {
            break;
        }
        (void)poll(NULL, 0, REPEAT_MS);
        ctl->timeout_ms = (uint32_t)left_ms;
        qo_result_free(result);
        result = ctl_call(ctl, request);
        is_unknown = result != NULL && !has_outcome(result, QO_OUTCOME_OK);
    }
    ctl->timeout_ms = timeout_ms;
    *is_unknown_out = is_unknown;
    return result;
}

static int
report_unknown_outcome(struct ctl *ctl, const struct qo_result *result)
{
    struct qo_failure failure = *qo_result_failure(result);
    fprintf(stderr,
            "quorderctl: the transfer has not finished in time. Last response: %s\n"
            "The leader may still change: `quorderctl member list` shows the current leader.\n",
            failure.message);
    failure.code = QO_CODE_UNKNOWN_OUTCOME;
    return ctl_report_failure(ctl, QO_OUTCOME_UNKNOWN, &failure, NULL);
}

int
run_leader_transfer(struct ctl *ctl)
{
    uint64_t to = 0;
    if (ctl->arguments_count > 0 && !parse_natural("ID", ctl->arguments[0], 1, UINT32_MAX, &to)) {
        return EXIT_USAGE;
    }
    struct qo_request *request = qo_request_new("leader.transfer", QO_EFFECT_WRITE);
    if (to != 0) {
        (void)qo_request_set_integer(request, "to", (int64_t)to);
    }
    bool is_unknown = false;
    struct qo_result *result = request_transfer(ctl, request, &is_unknown);
    int status = is_unknown ? report_unknown_outcome(ctl, result) : ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        struct qo_value leader = {0};
        int64_t id = integer_of_key(result, "id");
        (void)qo_result_value(result, "leader", &leader);
        if (ctl->format == FORMAT_TABLE) {
            printf("Member %" PRId64 " (%s) is now the leader.\n", id, leader.text);
        } else {
            json_t *object = json_object();
            json_set(object, "leader", json_string(leader.text));
            json_set(object, "id", json_integer(id));
            ctl_print_json(ctl, object);
            json_decref(object);
        }
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}
