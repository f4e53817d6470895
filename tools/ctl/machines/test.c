/* The command `machine test`, which runs the flows of definitions without a server. Flows are test
 * cases in the comments of a definition (flow.h). Thread: main. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "commands.h"
#include "common/log.h"
#include "machines/definitions.h"
#include "machines/flow.h"
#include "machines/flow_run.h"
#include "output.h"
#include "tools/json.h"

struct file {
    const char *path;
    struct buf text;
    struct machine *machine;
    uint32_t flows, passed, lines; /* Counts: all flows, passed flows, passed lines. */
    json_t *failures;              /* Objects with `line` and `why`. */
};

struct test {
    struct file *files;
    /* Sorted by version, because flow_run_add_machine() requires ascending versions. */
    const struct file **by_version;
    uint32_t count;
};

/* -- Files ------------------------------------------------------------------------------------- */

/* Reads and compiles a definition. Returns the exit status, after printing errors. */
static int
compile_file_with_flows(struct file *file, const char *path, const char *encoding)
{
    struct machine_findings found;
    *file = (struct file){.path = path, .failures = json_array()};
    if (!definition_read(path, encoding, &file->text)) {
        return EXIT_ERROR;
    }
    file->machine = definition_open(buf_bytes(&file->text), NULL, &found);
    if (file->machine == NULL) {
        definition_print_findings(path, &found);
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
        json_decref(file->failures);
    }
    mem_free(test->files);
    mem_free(test->by_version);
}

/* -- Flows ------------------------------------------------------------------------------------- */

/* Opens a run (flow_run.h) for one flow, and adds the machines of all files to it. On failure,
 * prints the problem, sets the exit status and returns NULL. */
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

static void
add_failure(struct file *file, uint32_t line, const char *why)
{
    json_t *failure = json_object();
    json_set(failure, "line", json_natural(line));
    json_set(failure, "why", json_text(why));
    json_add(file->failures, failure);
    fprintf(stderr, "%s:%u: %s\n", file->path, line, why);
}

/* Runs one line of a flow. If an earlier line of the flow has failed (`is_ok` is false), only
 * checks the syntax of this one. Returns whether the flow has passed so far. */
static bool
run_line(struct flow_run *run, struct file *file, uint32_t line, struct bytes text, bool is_ok)
{
    struct flow_step step;
    char error[FLOW_WHY_SIZE];
    if (!flow_read(text, &step, error)) {
        add_failure(file, line, error);
        return false;
    }
    if (is_ok && step.kind != FLOW_NOTHING) {
        struct buf why = {0};
        is_ok = flow_run_step(run, &step, &why);
        file->lines += is_ok ? 1 : 0;
        if (!is_ok) {
            buf_put_u8(&why, '\0');
            add_failure(file, line, (const char *)why.data);
        }
        buf_free(&why);
    }
    flow_free(&step);
    return is_ok;
}

/* Returns EXIT_OK even if flows have failed: `file` contains the failures. */
static int
run_file(const struct test *test, struct file *file)
{
    struct flow_reader reader = {.rest = buf_bytes(&file->text)};
    struct flow_run *run = NULL;
    struct bytes text;
    bool is_ok = false;
    int status = EXIT_OK;
    while (flow_next(&reader, &text)) {
        if (reader.flow != file->flows) {
            file->passed += is_ok ? 1 : 0;
            flow_run_close(run);
            run = open_run(test, &status);
            if (run == NULL) {
                return status;
            }
            file->flows = reader.flow;
            is_ok = true;
        }
        is_ok = run_line(run, file, reader.line, text, is_ok);
    }
    file->passed += is_ok ? 1 : 0;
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
    json_set(row, "flows", json_natural(file->flows));
    json_set(row, "passed", json_natural(file->passed));
    json_set(row, "lines", json_natural(file->lines));
    if (json_array_size(file->failures) > 0) {
        json_set(row, "failures", json_incref(file->failures));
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
        flows += file->flows;
        passed += file->passed;
        lines += file->lines;
        json_add(rows, json_of_file(file));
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
    struct test test;
    /* Flows use a real store, whose routine log messages would clutter the output. */
    log_set_level(LOG_ERROR);
    int status = read_files(&test, ctl);
    for (uint32_t i = 0; i < test.count && status == EXIT_OK; i++) {
        status = run_file(&test, &test.files[i]);
    }
    if (status == EXIT_OK) {
        status = print_result(ctl, &test);
    }
    free_files(&test);
    return status;
}
