/* The command `clock advance`, for a node for tests. Thread: main. */
#include <inttypes.h>
#include <stdio.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "commands.h"
#include "common/limits.h"
#include "common/moment.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/times.h"

/* Returns false after printing why the argument is invalid. Relative times such as `in 2h` are not
 * accepted, because they would refer to this host's clock. */
static bool
set_target(struct qo_request *request, const char *text)
{
    int64_t us;
    if (time_read_span(bytes_text(text), &us)) {
        return qo_request_set_integer(request, "by_ms", us / 1000);
    }
    if (moment_read(text, &us)) {
        return qo_request_set_integer(request, "to", us);
    }
    fprintf(stderr,
            "quorderctl: '%s' is neither a duration such as 30m nor a time such as "
            "2026-01-01T00:00:00Z\n",
            text);
    return false;
}

static void
print_result(const struct ctl *ctl, const struct qo_result *result)
{
    int64_t at = integer_of_key(result, "at"), fired = integer_of_key(result, "fired");
    if (ctl->format == FORMAT_TABLE) {
        char text[TIME_TEXT_SIZE];
        time_to_short_text(at, text);
        printf("The time is %s; %" PRId64 " %s fired.\n", text, fired,
               fired == 1 ? "timeout" : "timeouts");
        return;
    }
    json_t *object = json_object();
    json_set(object, "at", json_integer(at));
    json_set(object, "fired", json_integer(fired));
    ctl_print_json(ctl, object);
    json_decref(object);
}

/* Replaces the usual advice to repeat the command, which would move the time too far. */
static void
report_unfinished(const struct ctl *ctl, const struct qo_result *result)
{
    fputs("quorderctl: the advance did not finish, and the time may have moved part of the way.\n"
          "`quorderctl clock advance 0s` prints the time. A long chain of timeouts needs a higher "
          "--timeout.\n",
          stderr);
    if (ctl->format != FORMAT_TABLE) {
        json_t *object = json_object(), *error = json_of_failure(qo_result_failure(result));
        json_set(error, "applied", json_null());
        json_set(object, "error", error);
        ctl_print_json(ctl, object);
        json_decref(object);
    }
}

/* Unlike ctl_call(), gives all of --timeout to one attempt: an advance is never repeated. */
static int
advance(struct ctl *ctl, struct qo_request *request)
{
    if (!ctl_open_client(ctl)) {
        return ctl_check_result(ctl, NULL);
    }
    request->deadline_ms = ctl->timeout_ms;
    request->timeout_ms = ctl->timeout_ms < QO_TIMEOUT_MS_MAX ? ctl->timeout_ms : QO_TIMEOUT_MS_MAX;
    request->node = ctl->node;
    struct qo_result *result = qo_call(ctl->client, request);
    if (result != NULL && qo_result_outcome(result) == QO_OUTCOME_UNKNOWN) {
        report_unfinished(ctl, result);
        qo_result_free(result);
        return EXIT_UNKNOWN;
    }
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        print_result(ctl, result);
    } else if (result != NULL && qo_result_failure(result)->code == QO_CODE_UNKNOWN_METHOD) {
        fputs("Only a test node has this clock: quorderd --dev --temporary --clock TIME\n", stderr);
    }
    qo_result_free(result);
    return status;
}

int
run_clock_advance(struct ctl *ctl)
{
    struct qo_request *request = qo_request_new("clock.advance", QO_EFFECT_WRITE);
    int status = set_target(request, ctl->arguments[0]) ? advance(ctl, request) : EXIT_USAGE;
    qo_request_free(request);
    return status;
}
