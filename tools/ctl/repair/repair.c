/* The command `order repair`: its options, and the checks before the first write. Thread: main. */
#include "repair/repair.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "bulk/window.h"
#include "cli/failures.h"
#include "commands.h"
#include "files/forecast.h"
#include "repair/reads.h"
#include "tools/json.h"

static bool
is_same_path(const char *one, const char *other)
{
    struct stat files[2];
    return one != NULL && other != NULL &&
           (strcmp(one, other) == 0 ||
            (stat(one, &files[0]) == 0 && stat(other, &files[1]) == 0 &&
             files[0].st_ino == files[1].st_ino && files[0].st_dev == files[1].st_dev));
}

static const char *
find_repair_usage_error(const struct ctl *ctl)
{
    if ((ctl->erased != NULL) == ctl->given[KEY_REMOVED]) {
        return "requires either --erased or --removed";
    }
    if (ctl->erased != NULL && ctl->erased[0] == '\0') {
        return "requires the reason of the wrong erasure after --erased, or `timer`";
    }
    if (ctl->from == NULL) {
        return "requires --from with the address of a test node";
    }
    if (ctl->requests_path == NULL) {
        return "requires --requests FILE with the legitimate erasure requests since the mistake "
               "began, so that their data stays erased. If there were none, pass an empty file";
    }
    if (is_same_path(ctl->repaired_path, ctl->requests_path) ||
        is_same_path(ctl->repaired_path, ctl->refused_path)) {
        return "requires a separate file for --repaired";
    }
    return ctl->reason[0] == '\0' || strlen(ctl->reason) > QO_REASON_MAX
               ? "requires a --reason of 1 to 256 bytes"
               : NULL;
}

/* Does not use ctl_open_client(), which opens a guide (client/guide.h). If the test node were down,
 * its client would then connect to the guide's members. */
static int
open_clients(struct repair *run)
{
    char endpoints[ENDPOINTS_MAX * ENDPOINT_SIZE];
    struct ctl *ctl = run->ctl;
    if (!test_node_open(&run->test_node, ctl)) {
        return EXIT_USAGE;
    }
    endpoints_text(&ctl->endpoints, ",", endpoints, sizeof endpoints);
    const struct qo_options options = {.endpoints = endpoints, .name = "quorderctl"};
    ctl->client = qo_client_open(&options);
    if (ctl->client == NULL) {
        fprintf(stderr, "quorderctl: cannot open a client for %s: %s; check the TLS options.\n",
                endpoints, strerror(errno));
        return EXIT_ERROR;
    }
    return EXIT_OK;
}

/* A dry run sends no import, so it would not notice a missing permission. */
static void
require_permission(struct repair *run, const json_t *hello, const char *permission)
{
    const json_t *may = json_object_get(hello, "may");
    bool has_it = !json_is_array(may);
    for (size_t i = 0; i < json_array_size(may); i++) {
        has_it |= strcmp(json_string_value(json_array_get(may, i)), permission) == 0;
    }
    if (!has_it && run->status == EXIT_OK) {
        fprintf(stderr, "quorderctl: this repair needs the permission `%s`.\n", permission);
        run->status = EXIT_DENIED;
    }
}

static void
read_definitions(struct repair *run)
{
    if (!catalog_open(&run->catalog, run->ctl, run->machine)) {
        run->status = catalog_report_failure(&run->catalog);
        return;
    }
    run->latest = catalog_latest(&run->catalog, bytes_text(run->machine));
    if (run->latest == NULL) {
        run->status = ctl_report_machine(run->ctl, run->machine, 0);
    }
    run->versions = repair_read_versions(run, run->ctl);
}

static void
prepare_repair(struct repair *run)
{
    struct ctl *ctl = run->ctl;
    read_definitions(run);
    json_t *hello = repair_read(run, ctl, "hello", NULL);
    require_permission(run, hello, "amend");
    if (run->mode == &repair_removed) {
        require_permission(run, hello, "write");
    }
    test_node_verify(run, hello);
    run->test_node.side->timeout_ms = bulk_deadline_ms(ctl);
    json_decref(hello);
    ctl->timeout_ms = bulk_deadline_ms(ctl); /* All further reads must outlast an election. */
    if (run->status == EXIT_OK) {
        repair_requests_read(run, ctl->requests_path);
    }
    if (run->status == EXIT_OK && !repair_summary_open(&run->summary, ctl)) {
        run->status = EXIT_USAGE;
    }
    if (run->status == EXIT_OK && ctl->dry_run && run->mode == &repair_removed) {
        run->forecast = forecast_open(ctl);
    }
}

static void
repair_all(struct repair *run)
{
    run->mode->list(run);
    if (run->status == EXIT_OK) {
        repair_summary_print(run);
        const bool needs_review = run->summary.skips.count > 0 || run->summary.is_incomplete;
        run->status = needs_review ? EXIT_ERROR : EXIT_OK;
    } else if (!run->ctl->dry_run) {
        fprintf(stderr,
                "Stopped after repairing at least %" PRIu64
                " orders. It is safe to run the command again.\n",
                run->summary.repaired);
    }
}

int
run_order_repair(struct ctl *ctl)
{
    struct repair run = {.ctl = ctl,
                         .machine = ctl->arguments[0],
                         .mode = ctl->erased != NULL ? &repair_erased : &repair_removed};
    ctl->subject_machine = run.machine;
    ctl->reason = ctl->reason != NULL ? ctl->reason : "repair";
    const char *error = find_repair_usage_error(ctl);
    if (error != NULL) {
        fprintf(stderr, "quorderctl order repair %s.\n", error);
        return EXIT_USAGE;
    }
    forecast_limit_log();
    run.status = open_clients(&run);
    if (run.status == EXIT_OK) {
        prepare_repair(&run);
        if (run.status == EXIT_OK) {
            repair_all(&run);
        }
        forecast_close(run.forecast);
        catalog_close(&run.catalog);
    }
    if (!repair_summary_close(&run.summary) && run.status == EXIT_OK) {
        run.status = EXIT_ERROR;
    }
    repair_requests_free(&run.requests);
    test_node_close(&run.test_node);
    json_decref(run.versions);
    return run.status;
}
