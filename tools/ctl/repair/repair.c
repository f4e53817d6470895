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
#include "machine/lineage.h"
#include "repair/facts.h"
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
    const bool is_migration = ctl->migration != 0;
    if ((ctl->erased != NULL) + ctl->given[KEY_REMOVED] + is_migration != 1) {
        return "requires one of --erased, --removed and --migration";
    }
    if (ctl->erased != NULL && ctl->erased[0] == '\0') {
        return "requires the reason of the wrong erasure after --erased, or `timer`";
    }
    if (is_migration != (ctl->values_count > 0)) {
        return is_migration ? "requires a --value for each attribute that the migration has damaged"
                            : "accepts --value only with --migration";
    }
    if (is_migration && ctl->repaired_path != NULL) {
        return "accepts --repaired only with --erased or --removed";
    }
    if (ctl->from == NULL && (!is_migration || ctl->from_secret_file != NULL)) {
        return "requires --from with the address of a test node";
    }
    if (ctl->from != NULL && ctl->requests_path == NULL) {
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
    if (ctl->from != NULL && !test_node_open(&run->test_node, ctl)) {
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

/* Returns the old name from which a late mapping (machine/lineage.h) fills the attribute, or no
 * data. A history does not show that both names have the same value. */
static struct bytes
find_late_source(const struct repair *run, const char *name)
{
    struct bytes source = BYTES_NONE;
    for (const struct machine *version = run->latest;
         version != NULL && machine_version(version) >= run->ctl->migration && source.data == NULL;
         version = lineage_before(version)) {
        const int32_t attribute = repair_find_attribute(run, version, name);
        if (attribute >= 0 && lineage_has_migration(version)) {
            source = lineage_late_source(version, (uint16_t)attribute);
        }
    }
    return source;
}

static void
check_migration(struct repair *run)
{
    const struct ctl *ctl = run->ctl;
    const json_int_t first = json_integer_at(json_array_get(run->versions, 0), "version");
    if (ctl->migration > machine_version(run->latest) ||
        (ctl->migration != 0 && ctl->migration <= (uint64_t)first)) {
        fprintf(stderr, "--migration: machine '%s' has no migration to version %" PRIu64 ".\n",
                run->machine, ctl->migration);
        run->status = EXIT_USAGE;
    }
    for (uint32_t i = 0; i < ctl->values_count; i++) {
        const struct bytes source = find_late_source(run, ctl->values[i]);
        if (source.data != NULL) {
            fprintf(stderr,
                    "--value: cannot repair `%s`, because the original values are stored under its "
                    "old name `%.*s`. Put a version that declares the old name again, migrate, and "
                    "pass that name to --value.\n",
                    ctl->values[i], BYTES_FORMAT(source));
            run->status = EXIT_USAGE;
        } else if (repair_find_attribute(run, run->latest, ctl->values[i]) < 0) {
            fprintf(stderr,
                    "--value: the latest version has no attribute `%s`. Check the spelling. If "
                    "it was dropped by mistake, put a version that declares it again, and migrate. "
                    "If it was dropped on purpose, omit this --value.\n",
                    ctl->values[i]);
            run->status = EXIT_USAGE;
        } else if (ctl->requests_path == NULL && repair_is_personal(run, ctl->values[i])) {
            fprintf(stderr,
                    "--value: `%s` is personal, so add --requests FILE with the erasure requests "
                    "since the migration, which may have missed these orders. If there were none, "
                    "pass an empty file.\n",
                    ctl->values[i]);
            run->status = EXIT_USAGE;
        }
    }
}

static void
prepare_repair(struct repair *run)
{
    struct ctl *ctl = run->ctl;
    read_definitions(run);
    if (run->status == EXIT_OK) {
        check_migration(run);
    }
    json_t *hello = repair_read(run, ctl, "hello", NULL);
    require_permission(run, hello, "amend");
    if (run->mode == &repair_removed) {
        require_permission(run, hello, "write");
    }
    if (run->test_node.side != NULL) {
        test_node_verify(run, hello);
        run->test_node.side->timeout_ms = bulk_deadline_ms(ctl);
    }
    json_decref(hello);
    ctl->timeout_ms = bulk_deadline_ms(ctl); /* All further reads must outlast an election. */
    if (run->status == EXIT_OK && ctl->requests_path != NULL) {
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
                         .mode = ctl->erased != NULL   ? &repair_erased
                                 : ctl->migration != 0 ? &repair_migrated
                                                       : &repair_removed};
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
