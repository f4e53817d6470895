/* The command `machine test`, which runs the flows of definitions without a server. Flows are test
 * cases in the comments of a definition (flow.h). Thread: main. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/output.h"
#include "commands.h"
#include "common/log.h"
#include "flows/explore/report.h"
#include "flows/flow.h"
#include "flows/flow_run.h"
#include "flows/play.h"
#include "machine/lineage.h"
#include "machines/definitions.h"
#include "tools/json.h"

struct file {
    const char *path;
    struct buf text;
    struct machine *machine;
    struct machine_findings findings;
    struct played played;
};

struct test {
    struct file *files;
    /* Sorted by version, because flow_run_add_machine() requires ascending versions. */
    struct file **by_version;
    uint32_t count;
    struct samples samples;
    /* By the number of a definition, which is the same in each run: a flow had an order of it. */
    bool has_orders[QO_DEFINITIONS_MAX];
};

/* -- Files ------------------------------------------------------------------------------------- */

/* Reads and compiles a definition. Returns the exit status, after printing errors. */
static int
compile_file_with_flows(struct file *file, const char *path, const char *encoding)
{
    *file = (struct file){.path = path,
                          .played = {.failures = json_array(),
                                     .explorations = json_array(),
                                     .lost_effects = json_array()}};
    if (!definition_read(path, encoding, &file->text)) {
        return EXIT_ERROR;
    }
    file->machine = definition_open_with_zones(buf_bytes(&file->text), NULL, &file->findings);
    if (file->machine == NULL) {
        definition_print_findings(path, &file->findings);
        return EXIT_REFUSED;
    }
    return EXIT_OK;
}

static int
compare_versions(const void *a, const void *b)
{
    const struct file *const *one = a, *const *other = b;
    uint32_t version = machine_version((*one)->machine);
    uint32_t against = machine_version((*other)->machine);
    if (version != against) {
        return version < against ? -1 : 1;
    }
    return *one < *other ? -1 : 1; /* Equal versions keep the order of the command line. */
}

static int
compare_names(const void *a, const void *b)
{
    const struct file *const *one = a, *const *other = b;
    int order = bytes_compare(machine_name((*one)->machine), machine_name((*other)->machine));
    return order != 0 ? order : compare_versions(a, b);
}

static int
read_files(struct test *test, const struct ctl *ctl)
{
    int status = EXIT_OK;
    test->count = (uint32_t)ctl->arguments_count;
    test->files = mem_zalloc(test->count * sizeof *test->files);
    test->by_version = mem_zalloc(test->count * sizeof *test->by_version);
    for (uint32_t i = 0; i < test->count; i++) {
        int read = compile_file_with_flows(&test->files[i], ctl->arguments[i], ctl->encoding);
        status = status == EXIT_OK ? read : status;
        test->by_version[i] = &test->files[i];
    }
    if (status == EXIT_OK) {
        /* The result of a search must not depend on the sequence of the arguments. */
        qsort(test->by_version, test->count, sizeof *test->by_version, compare_names);
        for (uint32_t i = 0; i < test->count; i++) {
            samples_add(&test->samples, buf_bytes(&test->by_version[i]->text));
        }
        qsort(test->by_version, test->count, sizeof *test->by_version, compare_versions);
    }
    return status;
}

static void
free_files(struct test *test)
{
    for (uint32_t i = 0; i < test->count; i++) {
        struct file *file = &test->files[i];
        machine_close(file->machine);
        buf_free(&file->text);
        json_decref(file->played.failures);
        json_decref(file->played.explorations);
        json_decref(file->played.lost_effects);
    }
    samples_free(&test->samples);
    mem_free(test->files);
    mem_free(test->by_version);
}

/* -- Warnings ---------------------------------------------------------------------------------- */

static const struct machine *
find_latest(void *context, struct bytes name)
{
    const struct test *test = context;
    for (uint32_t i = test->count; i > 0; i--) {
        if (bytes_equal(machine_name(test->by_version[i - 1]->machine), name)) {
            return test->by_version[i - 1]->machine;
        }
    }
    return NULL;
}

static uint64_t
count_no_orders(void *context, struct bytes name)
{
    (void)context;
    (void)name;
    return 0;
}

/* Returns false if a version does not fit the one before, which its flows report. */
static bool
link_versions(const struct test *test)
{
    for (struct test earlier = {.by_version = test->by_version}; earlier.count < test->count;
         earlier.count++) {
        struct machine *machine = test->by_version[earlier.count]->machine;
        const struct machine *before = find_latest(&earlier, machine_name(machine));
        struct machine_error unused;
        if (before != NULL && machine_version(before) + 1 == machine_version(machine) &&
            !lineage_link(machine, before, &unused)) {
            return false;
        }
    }
    return true;
}

/* Only the latest versions are compared with each other: older ones may have no orders left. No
 * change to a file removes a warning about access control, so it is left to `machine plan`. */
static void
print_warnings(struct test *test)
{
    struct test none = {.count = 0};
    bool is_linked = link_versions(test);
    for (struct file *file = test->files; file < test->files + test->count; file++) {
        bool is_latest = find_latest(test, machine_name(file->machine)) == file->machine;
        const struct machine_others others = {.find = find_latest,
                                              .live = count_no_orders,
                                              .context = is_linked && is_latest ? test : &none,
                                              .has_access_control = true};
        machine_close(definition_open(buf_bytes(&file->text), &others, &file->findings));
        definition_print_findings(file->path, &file->findings);
    }
}

/* -- Flows ------------------------------------------------------------------------------------- */

/* Opens a run (flow_run.h) for one flow, and adds the machines of all files to it.
 * On failure, prints the problem, sets the exit status and returns NULL. */
static struct flow_run *
open_run(const struct test *test, int *status_out)
{
    struct flow_run *run = flow_run_open();
    if (run == NULL) {
        fprintf(stderr, "quorderctl: cannot create a temporary directory: %s.\n", strerror(errno));
        *status_out = EXIT_ERROR;
        return NULL;
    }
    for (uint32_t i = 0; i < test->count; i++) {
        struct machine_error error;
        const struct file *file = test->by_version[i];
        if (!flow_run_add_machine(run, file->machine, buf_bytes(&file->text), &error)) {
            fprintf(stderr, "%s:%u:%u: %s\n", file->path, error.line, error.column, error.why);
            flow_run_close(run);
            *status_out = EXIT_REFUSED;
            return NULL;
        }
    }
    return run;
}

/* Returns EXIT_OK even if flows have failed: `file` contains the failures. */
static int
run_file(struct test *test, struct file *file)
{
    struct flow_reader reader = {.rest = buf_bytes(&file->text)};
    struct playing *playing = NULL;
    struct bytes text;
    int status = EXIT_OK;
    while (flow_next(&reader, &text)) {
        if (reader.flow != file->played.flows) {
            play_end(playing);
            struct flow_run *run = open_run(test, &status);
            if (run == NULL) {
                return status;
            }
            playing = play_begin(run, file->path, &test->samples, test->has_orders, &file->played);
        }
        play_line(playing, reader.line, text);
    }
    play_end(playing);
    return status;
}

/* Reports whether the file has the last of several versions of its machine. */
static bool
is_latest_of_several(struct test *test, const struct file *file)
{
    const struct bytes name = machine_name(file->machine);
    bool has_earlier = false;
    for (const struct file *other = test->files; other < test->files + test->count; other++) {
        has_earlier |= bytes_equal(machine_name(other->machine), name) &&
                       machine_version(other->machine) < machine_version(file->machine);
    }
    return has_earlier && find_latest(test, name) == file->machine;
}

/* Pinned flows pass whatever the latest version does, although it gets all new orders. */
static int
warn_of_untested(struct test *test, struct file *file)
{
    int status = EXIT_OK;
    struct flow_run *run = is_latest_of_several(test, file) ? open_run(test, &status) : NULL;
    const struct bytes name = machine_name(file->machine);
    if (run != NULL && !test->has_orders[flow_run_latest_number(run, name)]) {
        struct machine_findings *findings = &file->findings;
        struct machine_error warning = {.line = machine_version_line(file->machine),
                                        .column = machine_version_column(file->machine)};
        (void)snprintf(warning.why, sizeof warning.why,
                       "no flow ran on version %u; add a flow with `create %.*s`",
                       machine_version(file->machine), BYTES_FORMAT(name));
        fprintf(stderr, "%s:%u:%u: warning: %s\n", file->path, warning.line, warning.column,
                warning.why);
        if (findings->warnings_count < MACHINE_FINDINGS_MAX) {
            findings->warnings[findings->warnings_count++] = warning;
        }
    }
    flow_run_close(run);
    return status;
}

/* -- Results --------------------------------------------------------------------------------- */

static json_t *
json_of_file(const struct file *file)
{
    json_t *row = json_object();
    json_set(row, "file", json_text(file->path));
    json_set(row, "machine", json_bytes(machine_name(file->machine)));
    json_set(row, "flows", json_natural(file->played.flows));
    json_set(row, "passed", json_natural(file->played.passed));
    json_set(row, "lines", json_natural(file->played.lines));
    if (file->findings.warnings_count > 0) {
        json_set(row, "warnings", definition_warnings(&file->findings));
    }
    if (json_array_size(file->played.failures) > 0) {
        json_set(row, "failures", json_incref(file->played.failures));
    }
    if (json_array_size(file->played.lost_effects) > 0) {
        json_set(row, "lost_effects", json_incref(file->played.lost_effects));
    }
    if (json_array_size(file->played.explorations) > 0) {
        json_set(row, "explorations", json_incref(file->played.explorations));
    }
    return row;
}

/* Prints the results. Returns EXIT_OK if all flows have passed. */
static int
print_result(const struct ctl *ctl, const struct test *test)
{
    static const struct table_column columns[] = {
        {"FILE", "file", TABLE_PLAIN},   {"MACHINE", "machine", TABLE_PLAIN},
        {"FLOWS", "flows", TABLE_PLAIN}, {"PASSED", "passed", TABLE_PLAIN},
        {"LINES", "lines", TABLE_PLAIN},
    };
    uint32_t flows = 0, passed = 0, lines = 0;
    json_t *rows = json_array();
    for (uint32_t i = 0; i < test->count; i++) {
        const struct file *file = &test->files[i];
        flows += file->played.flows;
        passed += file->played.passed;
        lines += file->played.lines;
        json_add(rows, json_of_file(file));
        if (ctl->format == FORMAT_TABLE) {
            report_searches(file->path, file->played.explorations, ctl->given[KEY_SHOW_TRIED]);
        }
    }
    ctl_print_rows(ctl, rows, columns, sizeof columns / sizeof columns[0]);
    json_decref(rows);
    if (flows == 0) {
        fprintf(stderr,
                "quorderctl: the files contain no flows; add lines that begin with `#>`.\n");
        return EXIT_ERROR;
    }
    if (ctl->format == FORMAT_TABLE) {
        printf("%u of %u flows passed, %u lines\n", passed, flows, lines);
    }
    return passed == flows ? EXIT_OK : EXIT_ERROR;
}

int
run_machine_test(struct ctl *ctl)
{
    struct test test = {.files = NULL};
    bool has_failed = false;
    /* Flows use a real store, whose routine log messages would clutter the output. */
    log_set_level(LOG_ERROR);
    int status = read_files(&test, ctl);
    if (status == EXIT_OK) {
        print_warnings(&test);
    }
    for (uint32_t i = 0; i < test.count && status == EXIT_OK; i++) {
        status = run_file(&test, &test.files[i]);
        has_failed |= test.files[i].played.passed < test.files[i].played.flows;
    }
    /* A flow may have failed before it created its order. */
    for (uint32_t i = 0; i < test.count && status == EXIT_OK && !has_failed; i++) {
        status = warn_of_untested(&test, &test.files[i]);
    }
    if (status == EXIT_OK) {
        status = print_result(ctl, &test);
    }
    free_files(&test);
    return status;
}
