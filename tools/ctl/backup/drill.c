/* The command `backup drill`. See drill.h. Thread: main. */
#include "backup/drill.h"

#include <inttypes.h>
#include <libgen.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "client/leader.h"
#include "commands.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "common/moment.h"
#include "tools/json.h"
#include "tools/results.h"

#define NODE "node" /* The restored member, in the scratch directory. */

enum {
    WAIT_MS_DEFAULT = 300000,    /* An off-site copy is up to two minutes behind. */
    DEADLINE_MS_DEFAULT = 30000, /* A request outlasts an election. */
    PERIOD_DEADLINE_MS = 5000,   /* A member may be down. */
    BACKOFF_MS_MIN = 250,
    BACKOFF_MS_MAX = 20000,
    SIGNAL_CHECK_MS = 50,
    /* For failures that a failover or concurrent pruning can explain. */
    ATTEMPTS_MAX = 3,
};

/* -- Failures ---------------------------------------------------------------------------------- */

bool
drill_fail(struct drill *drill, enum drill_cause cause, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(drill->message, sizeof drill->message, format, arguments);
    va_end(arguments);
    size_t size = strlen(drill->message);
    if (size > 0 && drill->message[size - 1] == '.') {
        drill->message[size - 1] = '\0';
    }
    drill->cause = cause;
    return false;
}

bool
drill_fail_request(struct drill *drill, const struct qo_result *result)
{
    const struct qo_failure *failure = qo_result_failure(result);
    ctl_explain_failure(drill->ctl, qo_result_outcome(result), failure, NULL);
    drill->status = ctl_exit_status(qo_result_outcome(result), failure->code);
    return drill_fail(drill, DRILL_CLUSTER, "cannot ask the cluster: %s: %s",
                      qo_code_name(failure->code), failure->message);
}

bool
drill_fail_program(struct drill *drill, enum drill_cause cause, int status, const char *what,
                   const char *why)
{
    if (status == DRILL_RUN_NO_SPACE) {
        return drill_fail(drill, DRILL_DISK_SPACE,
                          "not enough disk space: %s is down to the reserve for `backup follow`",
                          drill->ctl->arguments[1]);
    }
    return drill_fail(drill, cause, "%s: %s", what, why);
}

static void
add_warning(struct drill *drill, const char *text)
{
    fprintf(stderr, "quorderctl: warning: %s.\n", text);
    json_add(drill->warnings, json_text(text));
}

/* -- The cluster ------------------------------------------------------------------------------- */

/* Frees the request. */
static struct qo_result *
send_request(struct drill *drill, struct qo_request *request)
{
    request->deadline_ms = drill->ctl->timeout_ms;
    struct qo_result *result = qo_call(drill->ctl->client, request);
    qo_request_free(request);
    return result;
}

static bool
check_response(struct drill *drill, const struct qo_result *result)
{
    return qo_result_outcome(result) == QO_OUTCOME_OK || drill_fail_request(drill, result);
}

/* `result` is a response to backup.log. */
static void
note_period(struct drill *drill, const struct qo_result *result)
{
    int64_t ms = integer_of_key(result, "full_period_ms");
    if (ms <= QO_FULL_PERIOD_MS_MAX && ms > drill->full_period_us / 1000) {
        drill->full_period_us = ms * 1000;
    }
}

void
drill_ask_period(struct drill *drill)
{
    const struct endpoints *endpoints = &drill->ctl->endpoints;
    for (uint32_t i = 0; i < endpoints->count && drill_signal() == 0; i++) {
        struct qo_request *request = qo_request_new("backup.log", QO_EFFECT_NONE);
        request->node = endpoints->items[i];
        request->deadline_ms = PERIOD_DEADLINE_MS;
        struct qo_result *result = qo_call(drill->ctl->client, request);
        qo_request_free(request);
        if (qo_result_outcome(result) == QO_OUTCOME_OK) {
            note_period(drill, result);
        }
        qo_result_free(result);
    }
}

static bool
identify_cluster(struct drill *drill)
{
    struct qo_request hello = {.method = QO_METHOD_HELLO, .deadline_ms = drill->ctl->timeout_ms};
    struct qo_result *result = qo_call(drill->ctl->client, &hello);
    bool is_known = check_response(drill, result);
    if (is_known) {
        (void)snprintf(drill->cluster_id, sizeof drill->cluster_id, "%s",
                       qo_result_hello(result)->cluster_id);
        qo_result_free(result);
        result = send_request(drill, qo_request_new("backup.log", QO_EFFECT_NONE));
        is_known = check_response(drill, result);
    }
    if (is_known) {
        drill->lineage = (uint64_t)integer_of_key(result, "lineage");
        note_period(drill, result);
        drill->point.epoch = (uint64_t)integer_of_key(result, "epoch");
    }
    qo_result_free(result);
    return is_known;
}

bool
drill_ask_point(struct drill *drill, struct drill_point *point_out)
{
    struct drill_point point = {.wall_us = clock_wall_us(), .monotonic_us = clock_monotonic_us()};
    struct qo_result *result = send_request(drill, qo_request_new("backup.point", QO_EFFECT_NONE));
    bool is_known = check_response(drill, result);
    if (is_known) {
        json_t *digest = json_of_key(result, "digest");
        point.epoch = (uint64_t)integer_of_key(result, "epoch");
        point.index = (uint64_t)integer_of_key(result, "index");
        point.seq = (uint64_t)integer_of_key(result, "seq");
        (void)snprintf(point.digest, sizeof point.digest, "%s",
                       json_is_string(digest) ? json_string_value(digest) : "");
        json_decref(digest);
        *point_out = point;
    }
    qo_result_free(result);
    return is_known;
}

/* Sends the age of the point instead of its time, so that this host's clock does not matter. */
static void
report_to_cluster(struct drill *drill)
{
    bool has_passed = drill->cause == DRILL_PASSED;
    struct qo_request *request = qo_request_new("backup.log", QO_EFFECT_NONE);
    (void)qo_request_set_boolean(request, "drill_passed", has_passed);
    if (has_passed) {
        (void)qo_request_set_integer(request, "restorable_epoch", (int64_t)drill->point.epoch);
        (void)qo_request_set_integer(request, "drill_age_ms",
                                     (clock_monotonic_us() - drill->point.monotonic_us) / 1000);
    }
    struct qo_result *result = send_request(drill, request);
    if (has_passed && check_response(drill, result) &&
        (uint64_t)integer_of_key(result, "epoch") != drill->point.epoch) {
        (void)drill_fail(drill, DRILL_BEHIND,
                         "the cluster was restored or recovered meanwhile; run the drill again");
    }
    qo_result_free(result);
}

/* -- The restore ------------------------------------------------------------------------------- */

/* Prefers the quorderd that was installed together with this program. */
static bool
find_quorderd(struct drill *drill)
{
    char own[QO_PATH_MAX + 1] = "", why[ARCHIVE_WHY_MAX];
    bool is_known = readlink("/proc/self/exe", own, sizeof own - 1) > 0;
    (void)snprintf(drill->quorderd, sizeof drill->quorderd, "%s/quorderd", dirname(own));
    if (!is_known || access(drill->quorderd, X_OK) != 0) {
        (void)snprintf(drill->quorderd, sizeof drill->quorderd, "quorderd");
    }
    /* An older release rejects the option before it reaches --help. */
    const char *const words[] = {"quorderd", "restore", "--open", "--help", NULL};
    return drill_scratch_run(&drill->scratch, drill->quorderd, words, why) == 0 ||
           drill_fail(drill, DRILL_SETUP,
                      "the restore needs quorderd of this release, next to quorderctl or in PATH");
}

/* The member is never started, so its address is unused, and it need not be closed. The running
 * cluster's epoch identifies the history. */
static bool
restore_point(struct drill *drill)
{
    char node[SERIES_PATH_MAX], until[32], epoch[32], why[ARCHIVE_WHY_MAX];
    bool is_partial = drill->until < drill->point.index;
    const char *const words[] = {"quorderd",
                                 "restore",
                                 "--from",
                                 drill->directory,
                                 "--data",
                                 node,
                                 "--until",
                                 until,
                                 "--epoch",
                                 epoch,
                                 "--open",
                                 "--cluster=drill",
                                 "--id=1",
                                 "--member=1=127.0.0.1:1",
                                 "--skip-report",
                                 is_partial ? NULL : "--digest",
                                 drill->point.digest,
                                 NULL};
    drill_scratch_path(&drill->scratch, NODE, node);
    drill_scratch_remove(&drill->scratch, NODE);
    (void)snprintf(until, sizeof until, "@%" PRIu64, drill->until);
    (void)snprintf(epoch, sizeof epoch, "%" PRIu64, drill->point.epoch);
    int status = drill_scratch_run(&drill->scratch, drill->quorderd, words, why);
    if (status == FATAL_DIGEST) {
        return drill_fail(drill, DRILL_OTHER_HISTORY,
                          "the restored state differs from the cluster's at entry %" PRIu64
                          "; " DRILL_REVERT_ADVICE,
                          drill->until);
    }
    if (status == 0 && is_partial) {
        add_warning(
            drill,
            "the backup has all events, but no log, so recent audit records, tokens and other "
            "changes may be missing. The restored state was not compared with the cluster's");
    }
    return status == 0 ||
           drill_fail_program(drill, DRILL_RESTORE, status, "cannot restore the backup", why);
}

static bool
was_pruned(const struct drill *drill)
{
    char path[SERIES_PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", drill->directory, drill->full_backup);
    return access(path, F_OK) != 0;
}

/* -- Waiting for the backup -------------------------------------------------------------------- */

static void
pause_until(int64_t end_us)
{
    while (drill_signal() == 0 && clock_monotonic_us() < end_us) {
        (void)poll(NULL, 0, SIGNAL_CHECK_MS);
    }
}

/* Decides whether another attempt can help, and prepares it. */
static bool
may_retry(struct drill *drill, bool is_last, uint32_t *failures_in_out)
{
    switch ((int)drill->cause) {
    case DRILL_NO_BACKUP:
    case DRILL_BEHIND:
        return !is_last;
    case DRILL_DOWNLOAD:
    case DRILL_DAMAGED: /* Some backends show a file while it is being uploaded. */
        drill_discard_download(drill);
        return !is_last;
    case DRILL_CLUSTER:
        return !is_last && ++*failures_in_out < ATTEMPTS_MAX;
    case DRILL_RESTORE:
        return was_pruned(drill) && ++*failures_in_out < ATTEMPTS_MAX;
    default:
        return false;
    }
}

/* Only an attempt that begins after --wait can show that the backup is too far behind. The wait
 * begins again if drill_examine() moves the point, but at most ATTEMPTS_MAX times. */
static void
restore_when_ready(struct drill *drill)
{
    const struct ctl *ctl = drill->ctl;
    int64_t wait_ms = ctl->given[KEY_WAIT] ? (int64_t)ctl->wait_ms : WAIT_MS_DEFAULT;
    int64_t backoff_ms = BACKOFF_MS_MIN, begin_us = drill->point.monotonic_us;
    uint32_t failures = 0, moves = 0, downloads = 0;
    for (enum drill_cause previous = DRILL_PASSED; drill_signal() == 0; previous = drill->cause) {
        bool is_last = clock_monotonic_us() >= begin_us + wait_ms * 1000;
        drill->cause = DRILL_PASSED;
        if (drill_fetch(drill) && drill_examine(drill, is_last) && restore_point(drill)) {
            return;
        }
        if (drill->point.monotonic_us != begin_us && ++moves <= ATTEMPTS_MAX) {
            begin_us = drill->point.monotonic_us;
            is_last = false;
        }
        if (drill_signal() != 0 || !may_retry(drill, is_last, &failures)) {
            return;
        }
        if (drill->cause != previous) {
            fprintf(stderr, "quorderctl: waiting for the backup (%s).\n", drill->message);
        }
        int64_t next_us = clock_monotonic_us() + backoff_ms * 1000;
        int64_t end_us = begin_us + wait_ms * 1000;
        if (drill->cause == DRILL_DOWNLOAD || drill->cause == DRILL_DAMAGED) {
            /* Each further attempt downloads everything again, so only the last one follows. */
            next_us = ++downloads < ATTEMPTS_MAX ? next_us : end_us;
        }
        pause_until(next_us < end_us ? next_us : end_us);
        backoff_ms = backoff_ms * 2 < BACKOFF_MS_MAX ? backoff_ms * 2 : BACKOFF_MS_MAX;
    }
}

/* -- The command ------------------------------------------------------------------------------- */

static json_t *
describe_result(const struct drill *drill)
{
#define CAUSE_NAME(cause, name) [cause] = (name),
    static const char *const names[] = {DRILL_CAUSES(CAUSE_NAME)};
    json_t *result = json_object();
    json_set(result, "passed", json_boolean(drill->cause == DRILL_PASSED));
    json_set(result, "source", json_text(drill->source));
    if (drill->cause == DRILL_PASSED) {
        json_set(result, "cluster_id", json_text(drill->cluster_id));
        json_set(result, "epoch", json_natural(drill->point.epoch));
        json_set(result, "index", json_natural(drill->until));
        json_set(result, "seq", json_natural(drill->point.seq));
        json_set(result, "time", json_integer(drill->point.wall_us));
        json_set(result, "full_backup", json_text(drill->full_backup));
    } else {
        json_set(result, "cause", json_text(names[drill->cause]));
        json_set(result, "message", json_text(drill->message));
    }
    json_set(result, "warnings", json_incref(drill->warnings));
    return result;
}

static void
print_result(const struct drill *drill)
{
    char time[MOMENT_TEXT_SIZE];
    if (drill->ctl->format != FORMAT_TABLE) {
        json_t *result = describe_result(drill);
        ctl_print_json(drill->ctl, result);
        json_decref(result);
        (void)ctl_flush_output();
    } else if (drill->cause == DRILL_PASSED) {
        moment_to_text(drill->point.wall_us, time);
        printf("The drill has passed: it has restored all %s of cluster %s before %s, up to "
               "event %" PRIu64 ".\n",
               drill->until < drill->point.index ? "events" : "writes", drill->cluster_id, time,
               drill->point.seq);
    }
    if (drill->cause != DRILL_PASSED) {
        fprintf(stderr, "quorderctl: the drill has failed: %s.\n", drill->message);
    }
}

static bool
open_scratch(struct drill *drill, const char *parent)
{
    char why[ARCHIVE_WHY_MAX];
    return drill_scratch_open(&drill->scratch, parent, why) ||
           drill_fail(drill, DRILL_SETUP, "%s", why);
}

int
run_backup_drill(struct ctl *ctl)
{
    struct drill drill = {.ctl = ctl,
                          .source = ctl->arguments[0],
                          .full_period_us = QO_FULL_PERIOD_MS_DEFAULT * INT64_C(1000),
                          .status = EXIT_ERROR};
    const char *parent = ctl->arguments[1];
    if (drill.source[0] == '\0' || parent[0] == '\0') {
        fprintf(stderr, "quorderctl: SOURCE and DIR must not be empty.\n");
        return EXIT_USAGE;
    }
    drill.warnings = json_array();
    ctl->timeout_ms = ctl->has_timeout ? ctl->timeout_ms : DEADLINE_MS_DEFAULT;
    bool is_prepared = drill_classify_source(&drill, parent) && open_scratch(&drill, parent) &&
                       find_quorderd(&drill);
    leader_prefer();
    bool has_client = ctl_open_client(ctl);
    if (is_prepared && !has_client) {
        (void)drill_fail(&drill, DRILL_CLUSTER, "the settings for the cluster are invalid");
    } else if (is_prepared && identify_cluster(&drill) && drill_ask_point(&drill, &drill.point)) {
        restore_when_ready(&drill);
    }
    if (drill_signal() != 0) {
        (void)drill_fail(&drill, DRILL_INTERRUPTED, "interrupted by signal %d", drill_signal());
    }
    if (!drill_scratch_close(&drill.scratch)) {
        (void)drill_fail(&drill, DRILL_SETUP, "cannot remove %s; delete it", drill.scratch.path);
    }
    /* SIGTERM counts as a failure, because it is also how systemd enforces a time limit. */
    if (has_client && drill.cause != DRILL_CLUSTER && drill_signal() != SIGINT) {
        report_to_cluster(&drill);
    }
    print_result(&drill);
    json_decref(drill.warnings);
    return drill.cause == DRILL_PASSED    ? EXIT_OK
           : drill.cause == DRILL_CLUSTER ? drill.status
                                          : EXIT_ERROR;
}
