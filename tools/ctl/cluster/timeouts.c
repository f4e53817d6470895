/* The commands `timeouts pause`, `timeouts resume` and `clock accept`. Thread: main. */
#include <stdio.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "client/leader.h"
#include "commands.h"
#include "common/clock_guard.h"
#include "common/moment.h"
#include "tools/results.h"

/* Frees the request. */
static int
send_change(struct ctl *ctl, struct qo_request *request, const char *if_changed,
            const char *if_unchanged)
{
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        struct qo_value changed = {0};
        (void)qo_result_value(result, "changed", &changed);
        if (ctl->format == FORMAT_TABLE) {
            puts(changed.boolean ? if_changed : if_unchanged);
        } else {
            json_t *object = json_pack("{s:b}", "changed", changed.boolean);
            ctl_print_json(ctl, object);
            json_decref(object);
        }
    }
    qo_result_free(result);
    qo_request_free(request);
    return status;
}

int
run_timeouts_pause(struct ctl *ctl)
{
    return send_change(ctl, qo_request_new("timeouts.pause", QO_EFFECT_WRITE),
                       "All timeouts are paused until `quorderctl timeouts resume`, and so are "
                       "`keep` and `forget`.",
                       "All timeouts are already paused; nothing has changed.");
}

/* Only the leader knows the lead. A cluster can run with one for years, so this is no refusal. */
static void
warn_of_time_ahead(struct ctl *ctl)
{
    struct qo_request request = {.method = QO_METHOD_STATUS};
    leader_prefer();
    struct qo_result *status = ctl_look_up(ctl, &request);
    int64_t ahead_ms = status != NULL ? integer_of_key(status, "time_ahead_ms") : 0;
    if (ahead_ms > CLOCK_JUMP_US / 1000) {
        fprintf(stderr,
                "quorderctl: warning: the cluster's time is %.1f hours ahead of the clocks, so "
                "timeouts fire early. Unless you accept that, pause them again, and see \"Clock "
                "jumps\" in docs/operate/troubleshooting.md.\n",
                (double)ahead_ms / 3600000);
    }
    qo_result_free(status);
}

int
run_timeouts_resume(struct ctl *ctl)
{
    int status =
        send_change(ctl, qo_request_new("timeouts.resume", QO_EFFECT_WRITE),
                    "The timeouts have resumed. Overdue ones fire now, or after the delay that "
                    "follows an outage.",
                    "The timeouts are not paused; nothing has changed.");
    if (status == EXIT_OK) {
        warn_of_time_ahead(ctl);
    }
    return status;
}

/* A word such as `now` is not accepted, because this host's clock may be wrong too. */
int
run_clock_accept(struct ctl *ctl)
{
    int64_t time_us;
    if (!moment_read(ctl->arguments[0], &time_us)) {
        fprintf(stderr, "quorderctl: '%s' is not a time such as 2026-01-01T09:30Z\n",
                ctl->arguments[0]);
        return EXIT_USAGE;
    }
    struct qo_request *request = qo_request_new("clock.accept", QO_EFFECT_WRITE);
    (void)qo_request_set_integer(request, "time", time_us);
    return send_change(
        ctl, request,
        "The time is accepted, and writes resume. Overdue timeouts fire after the grace period.",
        "The leader does not doubt the time; nothing has changed.");
}
