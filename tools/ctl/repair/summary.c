/* See summary.h. Thread: main. */
#include "repair/summary.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "cli/output.h"
#include "consumers/consumers.h"
#include "repair/reads.h"
#include "tools/json.h"

static const char *const explanations[][2] = {
    {"requested", "its erasure was requested"},
    {"due", "its period in the latest version, `keep` or `forget`, is over"},
    {"too_new", "it was created or changed after the test node's time; use a later test node"},
    {"erased_earlier",
     "its erasure was requested before the test node's time; if that was a mistake too, use an "
     "earlier test node, and list all legitimate requests since its time in --requests"},
    {"pending", "it is live, and an erasure cannot be cancelled; repeat after it has ended"},
    {"needs_erasure",
     "it matches an erasure request, but still has personal data; run `order forget`"},
    {"differs", "an earlier run has imported another state or other values than this test node "
                "has; check which are right"},
    {"id_reused", "another order has its id"},
    {"not_removed", "the cluster does not have it, but retention is not the cause"},
    {"converted", "a migration has dropped or converted a value; check it, and amend it by hand"},
    {"history_too_long", "it has too many events; amend it by hand"},
    {"version_conflict", "it has changed meanwhile; run the command again"},
};

static const char *
explain_code(const char *code)
{
    for (size_t i = 0; i < sizeof explanations / sizeof explanations[0]; i++) {
        if (strcmp(explanations[i][0], code) == 0) {
            return explanations[i][1];
        }
    }
    return "the cluster refuses the repair";
}

/* -- Counting -------------------------------------------------------------------------------- */

bool
repair_summary_open(struct repair_summary *summary, const struct ctl *ctl)
{
    summary->reasons = json_object();
    if (ctl->repaired_path != NULL && !ctl->dry_run &&
        (summary->exempt = fopen(ctl->repaired_path, "ae")) == NULL) {
        fprintf(stderr, "--repaired: cannot write '%s': %s.\n", ctl->repaired_path,
                strerror(errno));
        return false;
    }
    return bulk_skips_open(&summary->skips, ctl, "problems", ctl->requests_path);
}

static void
report_skip(struct repair_summary *summary, const char *id, const char *code, json_t *details)
{
    json_t *row =
        json_pack("{s:s, s:s, s:s}", "id", id, "code", code, "message", explain_code(code));
    (void)json_object_update(row, details);
    const char *attribute = repair_text(details, "attribute");
    bulk_skip(&summary->skips, row, "Skipped '%s' (%s%s%s): %s.", id, code,
              attribute[0] != '\0' ? ", attribute " : "", attribute, explain_code(code));
}

void
repair_summary_add(struct repair_summary *summary, const struct repair_candidate *order)
{
    summary->examined++;
    if (order->is_exempt && summary->exempt != NULL) {
        fprintf(summary->exempt, "%s\n", order->id);
    }
    summary->repaired += order->write != NULL;
    summary->without_personal += order->write != NULL && order->erases;
    summary->already_repaired += order->write == NULL && order->is_done;
    const char *code = order->code;
    if (code == NULL) {
        return;
    }
    summary->skipped++;
    json_set(summary->reasons, code, json_integer(json_integer_at(summary->reasons, code) + 1));
    /* With these two codes, the order must stay as it is, so nothing needs a review. */
    if (strcmp(code, "requested") != 0 && strcmp(code, "due") != 0) {
        report_skip(summary, order->id, code, order->refusal);
    }
}

bool
repair_summary_flush(struct repair_summary *summary)
{
    bulk_progress(&summary->progress_us,
                  "%" PRIu64 " orders examined so far: %" PRIu64 " repairs, %" PRIu64 " skipped",
                  summary->examined, summary->repaired, summary->skipped);
    if (summary->exempt != NULL && (fflush(summary->exempt) != 0 || ferror(summary->exempt) != 0)) {
        fprintf(stderr, "--repaired: cannot write the file; check the free space on its disk.\n");
        return false;
    }
    return true;
}

bool
repair_summary_close(struct repair_summary *summary)
{
    const bool is_closed = summary->exempt == NULL || fclose(summary->exempt) == 0;
    if (!is_closed) {
        fprintf(stderr, "--repaired: the file is incomplete; run the command again.\n");
    }
    json_decref(summary->reasons);
    return bulk_skips_close(&summary->skips) && is_closed;
}

/* -- Printing -------------------------------------------------------------------------------- */

static bool
filter_admits(const json_t *consumer, const char *key, const char *name)
{
    const json_t *filter = json_object_get(consumer, key);
    bool admits = !json_is_array(filter);
    for (size_t i = 0; i < json_array_size(filter); i++) {
        admits |= strcmp(json_string_value(json_array_get(filter, i)), name) == 0;
    }
    return admits;
}

/* Returns the names of the consumers that can receive the repairs, or JSON null if that is unknown.
 * Ignores the filters that depend on the order. */
static json_t *
list_receivers(const struct repair *run)
{
    int status = EXIT_OK;
    struct ctl *ctl = run->ctl;
    const enum ctl_format format = ctl->format;
    ctl->format = FORMAT_TABLE; /* A failure must not print a second JSON document. */
    ctl->arguments_count = 0;   /* The argument would be the name of a consumer. */
    json_t *consumers = consumers_fetch_settings(ctl, &status);
    ctl->arguments_count = 1;
    ctl->format = format;
    json_t *names = consumers != NULL ? json_array() : json_null();
    for (size_t i = 0; i < json_array_size(consumers) && run->summary.repaired > 0; i++) {
        const json_t *consumer = json_array_get(consumers, i);
        if (filter_admits(consumer, "machines", run->machine) &&
            filter_admits(consumer, "events", run->mode->event) &&
            !json_is_array(json_object_get(consumer, "enters")) &&
            !(run->mode == &repair_removed &&
              json_is_true(json_object_get(consumer, "skip_imported")))) {
            (void)json_array_append(names, json_object_get(consumer, "name"));
        }
    }
    json_decref(consumers);
    return names;
}

static const char *
describe_losses(const struct repair *run)
{
    if (run->mode == &repair_erased) {
        return "the erased values, actors, reasons and traces in earlier events";
    }
    return "removed events and their request ids, orders that the test node never had, and "
           "amendments after its time";
}

static void
print_repair_sentences(const struct repair *run)
{
    const struct repair_summary *summary = &run->summary;
    const char *code = NULL;
    json_t *count = NULL;
    printf("%s %" PRIu64 " order%s.\n", run->ctl->dry_run ? "Would repair" : "Repaired",
           summary->repaired, summary->repaired == 1 ? "" : "s");
    if (summary->without_personal > 0) {
        printf("  of these, without personal data: %" PRIu64 "\n", summary->without_personal);
    }
    if (summary->already_repaired > 0) {
        printf("  already repaired: %" PRIu64 "\n", summary->already_repaired);
    }
    json_object_foreach(summary->reasons, code, count)
    {
        printf("  skipped, %s: %" JSON_INTEGER_FORMAT " (%s)\n", code, json_integer_value(count),
               explain_code(code));
    }
    if (summary->repaired + summary->already_repaired + summary->skipped == 0) {
        printf("No order needs this repair.%s\n",
               run->mode == &repair_erased
                   ? " --erased needs the exact reason of the event @forget in `order history`."
                   : "");
    }
    printf("This command never restores %s.\n", describe_losses(run));
}

static void
print_repair_warnings(const struct repair *run, const json_t *receivers)
{
    (void)fflush(stdout); /* The warnings come last, also in a pipe. */
    repair_requests_warn(&run->requests);
    for (size_t i = 0; i < json_array_size(receivers); i++) {
        fprintf(stderr,
                "Warning: consumer '%s' can receive each repair as an event %s, so its workers "
                "must skip finished work.\n",
                json_string_value(json_array_get(receivers, i)), run->mode->event);
    }
    if (json_is_null(receivers)) {
        fprintf(stderr, "Warning: cannot read the consumers, so any may receive the repairs.\n");
    }
    if (run->summary.is_incomplete) {
        fprintf(stderr, "Warning: retention has also removed events from after the test node's "
                        "time, so more orders may be missing. Repeat with a later test node.\n");
    }
    if (run->mode == &repair_erased && run->ctl->repaired_path == NULL &&
        run->summary.repaired > 0) {
        fprintf(stderr, "Warning: `order forgotten` still lists repaired orders. If you reapply "
                        "that list after restores, run this command with --repaired FILE.\n");
    }
}

void
repair_summary_print(struct repair *run)
{
    const struct repair_summary *summary = &run->summary;
    json_t *receivers = list_receivers(run), *sums = json_object();
    json_set(sums, "dry_run", json_boolean(run->ctl->dry_run));
    json_set(sums, "repaired", json_natural(summary->repaired));
    json_set(sums, "without_personal", json_natural(summary->without_personal));
    json_set(sums, "already_repaired", json_natural(summary->already_repaired));
    json_set(sums, "skipped", json_natural(summary->skipped));
    json_set(sums, "reasons", json_incref(summary->reasons));
    json_set(sums, "complete", json_boolean(!summary->is_incomplete));
    json_set(sums, "not_repaired", json_text(describe_losses(run)));
    json_set(sums, "consumers", receivers);
    if (run->ctl->format == FORMAT_TABLE) {
        print_repair_sentences(run);
    } else {
        ctl_print_json(run->ctl, sums);
    }
    print_repair_warnings(run, receivers);
    json_decref(sums);
}
