/*
 * `quorderctl consumer replay` and `consumer reset`. Both send consumer.reset. A replay refuses to
 * skip an unprocessed event, and a reset reports what it has skipped.
 *
 * The check and the reset are separate requests. That is safe while workers and writers run:
 * workers only raise the first unprocessed seq, and the end of the feed is read before it, so a
 * newer event is never below the start.
 *
 * Thread: main.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/previous.h"
#include "commands.h"
#include "consumers/backlog.h"
#include "consumers/consumers.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/text.h"

#define RETENTION_STEPS "\"If a consumer has missed removed events\" in docs/build/retention.md"

/* The state before the reset. */
struct survey {
    struct qo_result *point, *kept; /* Of backup.point and keep.status; NULL if not requested. */
    struct backlog backlog;
    uint64_t next;    /* The seq of the next new event, or 0 if it is unknown. */
    uint64_t first;   /* The lowest position that retention allows. */
    uint64_t start;   /* The position after the reset. */
    uint64_t pending; /* The first unprocessed event, or 0. */
    bool has_one_machine, has_retention;
};

/* -- The survey ------------------------------------------------------------------------------ */

static bool
has_succeeded(const struct qo_result *result)
{
    return result != NULL && qo_result_code(result) == QO_CODE_OK;
}

static struct qo_result *
call_without_parameters(struct ctl *ctl, const char *method)
{
    struct qo_request *request = qo_request_new(method, QO_EFFECT_NONE);
    struct qo_result *result = ctl_call(ctl, request);
    qo_request_free(request);
    return result;
}

static bool
selects_machine(const json_t *filter, const json_t *name)
{
    bool selects = !json_is_array(filter);
    for (size_t i = 0; i < json_array_size(filter) && !selects; i++) {
        selects = json_equal(json_array_get(filter, i), name);
    }
    return selects;
}

/* Computes the positions as reset_consumer() in the node does. */
static void
find_positions(struct survey *survey, uint64_t from_seq)
{
    const json_t *filter = json_object_get(survey->backlog.consumer, "machines");
    json_t *machines = json_of_key(survey->kept, "machines");
    size_t selected = 0;
    survey->first = 1;
    for (size_t i = 0; i < json_array_size(machines); i++) {
        const json_t *machine = json_array_get(machines, i);
        uint64_t first = (uint64_t)json_integer_at(machine, "first_seq");
        if (selects_machine(filter, json_object_get(machine, "machine"))) {
            survey->first = first > survey->first ? first : survey->first;
            survey->has_retention |= json_is_string(json_object_get(machine, "keep"));
            selected++;
        }
    }
    json_decref(machines);
    survey->has_one_machine = selected == 1;
    survey->start = from_seq <= 1 ? survey->first : from_seq;
    survey->pending = (uint64_t)json_integer_at(survey->backlog.consumer, "pending_seq");
    if (survey->has_one_machine && survey->pending != 0 && survey->pending < survey->first) {
        survey->pending = survey->first; /* All earlier events of the machine are gone. */
    }
}

/* Stops at the first read that fails. The survey is complete if `kept` has succeeded. */
static struct survey
survey_fetch(struct ctl *ctl)
{
    struct survey survey = {.point = call_without_parameters(ctl, "backup.point")};
    if (has_succeeded(survey.point)) {
        survey.next = (uint64_t)integer_of_key(survey.point, "seq") + 1;
        survey.backlog = backlog_fetch(ctl);
    }
    if (survey.backlog.consumer != NULL) {
        survey.kept = call_without_parameters(ctl, "keep.status");
    }
    if (has_succeeded(survey.kept)) {
        find_positions(&survey, ctl->from_seq);
    }
    return survey;
}

static const struct qo_result *
survey_last_result(const struct survey *survey)
{
    return survey->kept != NULL             ? survey->kept
           : survey->backlog.result != NULL ? survey->backlog.result
                                            : survey->point;
}

static void
survey_free(struct survey *survey)
{
    qo_result_free(survey->point);
    qo_result_free(survey->kept);
    backlog_free(&survey->backlog);
}

static bool
skips_pending(const struct survey *survey)
{
    return survey->pending != 0 && survey->pending < survey->start;
}

/* -- Both commands --------------------------------------------------------------------------- */

/* Reports whether a word is --since or --from-seq. */
static bool
is_position_option(const char *word)
{
    struct bytes name = bytes_make(word, strcspn(word, "="));
    return bytes_equal(name, bytes_text("--since")) || bytes_equal(name, bytes_text("--from-seq"));
}

/* Prints the user's command line as a replay from `seq`, so that it reaches the same cluster. */
static void
print_replay_command(const struct ctl *ctl, uint64_t seq)
{
    const char *verb = ctl->arguments[-1];
    struct buf line = {0};
    for (int i = 0; i < ctl->argc; i++) {
        const char *word = ctl->line[i];
        buf_put_u8(&line, ' ');
        if (word != ctl->arguments[0] && is_position_option(word)) {
            buf_format(&line, "--from-seq %" PRIu64, seq);
            i += strchr(word, '=') == NULL;
        } else {
            text_quote(&line, word == verb ? "replay" : word);
        }
    }
    fprintf(stderr, " %.*s\n", BYTES_FORMAT(line));
    buf_free(&line);
}

static void
print_requeued_failures(const struct survey *survey)
{
    if (backlog_failed_count(&survey->backlog) > 0) {
        fprintf(stderr, "The failed events are delivered again like the others, if the filters "
                        "still select them. The consumer had:\n");
        backlog_print(&survey->backlog);
    }
}

/* Converts --since to `ctl->from_seq`. Returns the exit status. */
static int
read_position(struct ctl *ctl, const char *verb)
{
    bool has_since = ctl->given[KEY_SINCE];
    if (has_since == ctl->given[KEY_FROM_SEQ]) {
        fprintf(stderr, "quorderctl: consumer %s requires --from-seq or --since%s.\n", verb,
                has_since ? ", but not both" : "");
        return EXIT_USAGE;
    }
    if (!ctl_open_client(ctl)) {
        return ctl_check_result(ctl, NULL);
    }
    return has_since ? consumer_find_since(ctl, &ctl->from_seq) : EXIT_OK;
}

static int
send_reset(struct ctl *ctl, uint64_t from_seq)
{
    struct qo_request *request = consumer_request(ctl, "consumer.reset", QO_EFFECT_WRITE);
    (void)qo_request_set_integer(request, "from_seq", (int64_t)from_seq);
    ctl->position_advice = "Nothing was changed. To start at the oldest remaining event, pause "
                           "retention with `keep hold`, and use --from-seq 1.";
    int status = consumer_call(ctl, request, (const char *const[]){NULL});
    (void)fflush(stdout); /* main() reports a failed write. */
    return status;
}

/* -- consumer replay ------------------------------------------------------------------------- */

static void
explain_refused_skip(const struct ctl *ctl, const struct survey *survey)
{
    const char *stopped = json_string_value(json_object_get(survey->backlog.consumer, "stopped"));
    fprintf(stderr,
            "quorderctl: a replay from seq %" PRIu64
            " %s skip unprocessed events, so nothing was changed. The consumer has:\n",
            survey->start, backlog_is_incomplete(&survey->backlog) ? "could" : "would");
    backlog_print(&survey->backlog);
    if (stopped == NULL || strcmp(stopped, "position_lost") != 0) {
        fprintf(stderr, "Rerun the command when its workers have caught up, and `consumer retry` "
                        "or `consumer skip` has resolved its dead letters.\n");
    }
    if (survey->pending < survey->first) {
        fprintf(stderr,
                "Retention allows no start before seq %" PRIu64
                ". To include the earlier events, follow " RETENTION_STEPS ".\n",
                survey->first);
    } else {
        fprintf(stderr, "To deliver these events, if the filters still select them, and repeat all "
                        "later ones, run:\n");
        print_replay_command(ctl, survey->pending);
    }
}

/* Returns the exit status, after printing why the replay is not safe. */
static int
check_replay(struct ctl *ctl, const struct survey *survey)
{
    int status = ctl_check_result(ctl, survey_last_result(survey));
    if (status != EXIT_OK) {
        return status;
    }
    if (survey->start > survey->next) {
        fprintf(stderr,
                "quorderctl: the feed ends at seq %" PRIu64 ", so a replay from seq %" PRIu64
                " would skip future events. Nothing was changed; choose a lower --from-seq.\n",
                survey->next - 1, survey->start);
        return EXIT_REFUSED;
    }
    if (skips_pending(survey)) {
        explain_refused_skip(ctl, survey);
        return EXIT_REFUSED;
    }
    return EXIT_OK;
}

static void
report_replay(const struct ctl *ctl, const struct survey *survey)
{
    if (!survey->has_one_machine && ctl->from_seq <= 1 && survey->start > 1) {
        fprintf(stderr,
                "Warning: retention has removed old events, so the replay starts at seq %" PRIu64
                ".\n",
                survey->start);
    } else if (!survey->has_one_machine && survey->start == 1 && survey->has_retention) {
        fprintf(stderr, "Warning: until a worker asks for events, retention can move this start "
                        "past events of all machines. Start a worker now, or use `keep hold`.\n");
    }
    print_requeued_failures(survey);
    if (json_is_string(json_object_get(survey->backlog.consumer, "stopped"))) {
        fprintf(stderr, "The consumer is stopped: `consumer start` begins the replay.\n");
    }
}

int
run_consumer_replay(struct ctl *ctl)
{
    int status = read_position(ctl, "replay");
    if (status != EXIT_OK) {
        return status;
    }
    struct survey survey = survey_fetch(ctl);
    status = check_replay(ctl, &survey);
    if (status == EXIT_OK) {
        /* A start of 1 moves with retention, even past the remaining events of other machines. */
        status = send_reset(ctl, survey.has_one_machine ? ctl->from_seq : survey.start);
    }
    if (status == EXIT_OK) {
        report_replay(ctl, &survey);
    }
    survey_free(&survey);
    return status;
}

/* -- consumer reset -------------------------------------------------------------------------- */

static void
report_skipped(const struct ctl *ctl, const struct survey *survey)
{
    fprintf(stderr,
            "Warning: skipped all unprocessed events before seq %" PRIu64 ". The consumer had:\n",
            survey->start);
    backlog_print(&survey->backlog);
    if (survey->pending < survey->first) {
        fprintf(stderr, "To deliver those that still exist, follow " RETENTION_STEPS ".\n");
    } else {
        fprintf(stderr, "To deliver them after all, and repeat all later events, run:\n");
        print_replay_command(ctl, survey->pending);
    }
}

static void
report_reset(const struct ctl *ctl, const struct survey *survey)
{
    if (survey->backlog.consumer == NULL) {
        previous_print_unknown("consumer", ctl->arguments[0], survey_last_result(survey));
    } else if (skips_pending(survey)) {
        report_skipped(ctl, survey);
    } else if (has_succeeded(survey->kept)) {
        print_requeued_failures(survey);
    } else if (!backlog_is_empty(&survey->backlog)) {
        fprintf(stderr,
                "Warning: the reset may have skipped unprocessed events. The consumer had:\n");
        backlog_print(&survey->backlog);
    }
    if (survey->next == 0 || ctl->from_seq <= survey->next) {
        return;
    }
    fprintf(stderr,
            "Warning: the feed ends at seq %" PRIu64 ". Until it reaches seq %" PRIu64
            ", the consumer skips all new events, and shows a lag of 0.\n",
            survey->next - 1, ctl->from_seq);
    if (has_succeeded(survey->kept) && !skips_pending(survey)) {
        fprintf(stderr, "To deliver them after all, run:\n");
        print_replay_command(ctl, survey->next);
    }
}

int
run_consumer_reset(struct ctl *ctl)
{
    int status = read_position(ctl, "reset");
    if (status != EXIT_OK) {
        return status;
    }
    struct survey survey = survey_fetch(ctl);
    status = send_reset(ctl, ctl->from_seq);
    if (status == EXIT_OK) {
        report_reset(ctl, &survey);
    }
    survey_free(&survey);
    return status;
}
