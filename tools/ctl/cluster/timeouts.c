/* The commands `timeouts pause` and `timeouts resume`. Thread: main. */
#include <stdio.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "commands.h"

static int
change_pause(struct ctl *ctl, const char *method, const char *if_changed, const char *if_unchanged)
{
    struct qo_request *request = qo_request_new(method, QO_EFFECT_WRITE);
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
    return change_pause(ctl, "timeouts.pause",
                        "All timeouts are paused until `quorderctl timeouts resume`.",
                        "All timeouts are already paused; nothing has changed.");
}

int
run_timeouts_resume(struct ctl *ctl)
{
    return change_pause(ctl, "timeouts.resume",
                        "The timeouts have resumed. Overdue ones fire now, or after the delay that "
                        "follows an outage.",
                        "The timeouts are not paused; nothing has changed.");
}
