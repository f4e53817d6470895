/* See jumps.h. Thread: main; print_jump() on any. */
#include "backup/jumps.h"

#include <stdio.h>

#include "common/clock_guard.h"

enum { DEADLINE_MS = 1000 };

static void
print_jump(enum clock_event event, int64_t ahead_us)
{
    long long ahead_s = ahead_us / 1000000;
    if (event == CLOCK_JUMP_IGNORED) {
        fprintf(stderr,
                "quorderctl: warning: this host's clock has jumped %lld s ahead, which pruning "
                "ignores for 10 minutes; correct the clock, and do not restart this command "
                "before that.\n",
                ahead_s);
    } else if (event == CLOCK_JUMP_ACCEPTED) {
        fprintf(stderr, "quorderctl: accepted the clock's jump of %lld s.\n", ahead_s);
    } else {
        fprintf(stderr, "quorderctl: the clock's jump of %lld s has been corrected.\n", ahead_s);
    }
}

void
jumps_watch(void)
{
    if (clock_guard_is_wanted("quorderctl")) {
        clock_guard_start(print_jump);
    }
}

void
jumps_report(struct jumps *jumps, struct ctl *ctl)
{
    (void)clock_guard_poll();
    uint64_t count = clock_guard_jumps();
    if (count == jumps->reported) {
        return;
    }
    struct qo_request *request = qo_request_new("backup.log", QO_EFFECT_NONE);
    request->deadline_ms = DEADLINE_MS;
    request->node = ctl->node;
    (void)qo_request_set_boolean(request, "clock_jumped", true);
    struct qo_result *result = qo_call(ctl->client, request);
    if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        jumps->reported = count;
    }
    qo_result_free(result);
    qo_request_free(request);
}
