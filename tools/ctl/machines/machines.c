/* The commands `machine put`, `list`, `get`, `graph` and `import`. Thread: main. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "calls.h"
#include "commands.h"
#include "diagrams/diagram.h"
#include "failures.h"
#include "machine/machine.h"
#include "machines/definitions.h"
#include "output.h"
#include "program.h"
#include "tools/json.h"
#include "tools/picture.h"
#include "tools/results.h"

/* A definition to upload. */
struct upload {
    const char *path;
    struct buf source;
    /* The version that the definition declares, or 0 if quorderctl finds errors in it. Uploads are
     * sorted by version, so a definition with errors is sent first. If the node refuses it too, no
     * other definition is sent. */
    uint32_t version;
    char name[QO_NAME_MAX + 1]; /* Of the machine; empty if `version` is 0. */
    struct machine_findings findings;
};

/* Reads a definition. Returns NULL after printing why it is unreadable. */
static struct upload *
read_upload(const char *path, const char *encoding)
{
    struct upload *file = mem_zalloc(sizeof *file);
    file->path = path;
    if (!definition_read(path, encoding, &file->source)) {
        buf_free(&file->source);
        mem_free(file);
        return NULL;
    }
    struct machine *machine = definition_open(buf_bytes(&file->source), NULL, &file->findings);
    if (machine != NULL) {
        file->version = machine_version(machine);
        (void)snprintf(file->name, sizeof file->name, "%.*s", BYTES_FORMAT(machine_name(machine)));
    }
    machine_close(machine);
    return file;
}

/* Replaces the warnings that quorderctl has found by those in the node's answer. The node's are
 * better, because it also knows the other machines, and whether access control is on. */
static void
replace_warnings(const struct qo_result *result, struct machine_findings *findings)
{
    size_t index = 0;
    json_t *warning = NULL;
    json_t *warnings = result != NULL ? json_of_key(result, "warnings") : NULL;
    if (result != NULL && qo_result_outcome(result) == QO_OUTCOME_OK) {
        findings->warnings_count = 0;
    }
    json_array_foreach(warnings, index, warning)
    {
        const char *why = json_string_value(json_object_get(warning, "why"));
        if (why == NULL || findings->warnings_count == MACHINE_FINDINGS_MAX) {
            break;
        }
        struct machine_error *one = &findings->warnings[findings->warnings_count++];
        one->line = (uint32_t)json_integer_value(json_object_get(warning, "line"));
        one->column = (uint32_t)json_integer_value(json_object_get(warning, "column"));
        (void)snprintf(one->why, sizeof one->why, "%s", why);
    }
    json_decref(warnings);
}

/* Removes the warnings that a machine will refuse an effect, because the same command stores
 * `later`, another version of that machine. If `later` refuses the effect too, the node warns
 * again. */
static void
drop_premature_warnings(struct machine_findings *findings, const struct upload *later)
{
    char start[sizeof "machine `` " + QO_NAME_MAX];
    int size = snprintf(start, sizeof start, "machine `%s` ", later->name);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < findings->warnings_count; i++) {
        const char *why = findings->warnings[i].why;
        if (strncmp(why, start, (size_t)size) != 0 || strstr(why, "will refuse this") == NULL) {
            findings->warnings[kept++] = findings->warnings[i];
        }
    }
    findings->warnings_count = kept;
}

/* Uploads the first of the `left` remaining definitions, and adds the result to `rows`. Returns the
 * exit status. */
static int
upload_definition(struct ctl *ctl, struct upload *const *files, int left, json_t *rows)
{
    struct upload *file = files[0];
    struct machine_findings *findings = &file->findings;
    struct bytes source = buf_bytes(&file->source);
    if (source.size == 0 || memchr(source.data, '\0', source.size) != NULL) {
        definition_print_findings(file->path, findings);
        return EXIT_REFUSED;
    }
    struct qo_request request = {.method = QO_METHOD_MACHINE_PUT,
                                 .source = (const char *)source.data,
                                 .source_size = source.size};
    struct qo_result *result = ctl_call(ctl, &request);
    const struct qo_failure *failure = result != NULL ? qo_result_failure(result) : NULL;
    replace_warnings(result, findings);
    for (int i = 1; i < left; i++) {
        drop_premature_warnings(findings, files[i]);
    }
    /* The node decides whether the definition is valid, because it may be a newer release than
     * quorderctl. But a node reports only one error. So if both find errors, quorderctl prints its
     * own list. */
    bool is_refused = failure != NULL && failure->code == QO_CODE_INVALID_MACHINE;
    if (is_refused ? findings->errors_count > 0 : findings->errors_count == 0) {
        definition_print_findings(file->path, findings);
    } else if (is_refused) {
        fprintf(stderr, "%s:%u:%u: %s\n", file->path, failure->line, failure->column,
                failure->why != NULL ? failure->why : failure->message);
    }
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *row = json_of_result(result);
        if (findings->warnings_count > 0) {
            json_set(row, "warnings", definition_warnings(findings));
        }
        json_add(rows, row);
    }
    qo_result_free(result);
    return status;
}

static void
print_put(const struct ctl *ctl, json_t *rows)
{
    static const struct table_column columns[] = {
        {"MACHINE", "machine", TABLE_PLAIN},
        {"VERSION", "version", TABLE_PLAIN},
        {"CHECKSUM", "checksum", TABLE_PLAIN},
        {"CHANGED", "changed", TABLE_PLAIN},
    };
    if (json_array_size(rows) == 0) {
        return;
    }
    if (ctl->arguments_count == 1) {
        ctl_print_object(ctl, json_array_get(rows, 0), columns, sizeof columns / sizeof columns[0]);
    } else {
        ctl_print_rows(ctl, rows, columns, sizeof columns / sizeof columns[0]);
    }
}

int
run_machine_put(struct ctl *ctl)
{
    struct upload **files = mem_zalloc((size_t)ctl->arguments_count * sizeof *files);
    json_t *rows = json_array();
    int status = EXIT_OK, count = 0;
    /* Sorted by version, because the cluster accepts only the next version of a machine. */
    for (int i = 0; i < ctl->arguments_count && status == EXIT_OK; i++) {
        struct upload *file = read_upload(ctl->arguments[i], ctl->encoding);
        if (file == NULL) {
            status = EXIT_ERROR;
            continue;
        }
        int at = count++;
        for (; at > 0 && files[at - 1]->version > file->version; at--) {
            files[at] = files[at - 1];
        }
        files[at] = file;
    }
    for (int i = 0; i < count && status == EXIT_OK; i++) {
        status = upload_definition(ctl, &files[i], count - i, rows);
    }
    print_put(ctl, rows);
    json_decref(rows);
    for (int i = 0; i < count; i++) {
        buf_free(&files[i]->source);
        mem_free(files[i]);
    }
    mem_free(files);
    return status;
}

/* Returns one row for each version in the result of machine.list. */
static json_t *
list_versions(const struct qo_result *result)
{
    json_t *machines = json_of_key(result, "machines"), *rows = json_array();
    for (size_t i = 0; i < json_array_size(machines); i++) {
        json_t *machine = json_array_get(machines, i),
               *versions = json_object_get(machine, "versions");
        for (size_t j = 0; j < json_array_size(versions); j++) {
            json_t *row = json_pack("{s:O}", "machine", json_object_get(machine, "machine"));
            (void)json_object_update(row, json_array_get(versions, j));
            json_add(rows, row);
        }
    }
    json_decref(machines);
    return rows;
}

int
run_machine_list(struct ctl *ctl)
{
    static const struct table_column columns[] = {
        {"MACHINE", "machine", TABLE_PLAIN},
        {"VERSION", "version", TABLE_PLAIN},
        {"SINCE", "at", TABLE_TIME},
        {"CHECKSUM", "checksum", TABLE_PLAIN},
    };
    struct qo_request request = {.method = QO_METHOD_MACHINE_LIST};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *rows = list_versions(result);
        ctl_print_rows(ctl, rows, columns, sizeof columns / sizeof columns[0]);
        json_decref(rows);
    }
    qo_result_free(result);
    return status;
}

/* Fetches the machine that the command line names. Returns EXIT_OK, or another exit status after
 * printing the problem. After EXIT_OK, the caller frees `*result_out`, which owns
 * `*machine_out`. */
static int
fetch_machine(struct ctl *ctl, struct qo_result **result_out, const struct qo_machine **machine_out)
{
    struct qo_request request = {.method = QO_METHOD_MACHINE_GET,
                                 .machine = ctl->arguments[0],
                                 .machine_version = ctl->machine_version};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    size_t count = 0;
    *machine_out = status == EXIT_OK ? qo_result_machines(result, &count) : NULL;
    if (status == EXIT_OK && count == 0) {
        fprintf(stderr, "quorderctl: the node has returned no machine; try again.\n");
        status = EXIT_ERROR;
    }
    if (status == EXIT_OK) {
        *result_out = result;
    } else {
        qo_result_free(result);
    }
    return status;
}

int
run_machine_get(struct ctl *ctl)
{
    struct qo_result *result = NULL;
    const struct qo_machine *machine = NULL;
    int status = fetch_machine(ctl, &result, &machine);
    if (status != EXIT_OK) {
        return status;
    }
    if (ctl->format == FORMAT_TABLE) {
        (void)fwrite(machine->source, 1, machine->source_size, stdout);
    } else {
        json_t *object = json_of_result(result);
        ctl_print_json(ctl, object);
        json_decref(object);
    }
    qo_result_free(result);
    return EXIT_OK;
}

/* Returns "order" for "plans/order.mmd", and "" for standard input. */
static struct bytes
get_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *name = strcmp(path, "-") == 0 ? "" : slash != NULL ? slash + 1 : path;
    const char *point = strrchr(name, '.');
    return bytes_make(name, point != NULL && point > name ? (size_t)(point - name) : strlen(name));
}

int
run_machine_import(struct ctl *ctl)
{
    const char *path = ctl->arguments[0];
    struct buf diagram = {0};
    struct buf definition = {0};
    struct machine_error error;
    int status = definition_read(path, ctl->encoding, &diagram) ? EXIT_OK : EXIT_ERROR;
    if (status == EXIT_OK &&
        !diagram_import(buf_bytes(&diagram), get_base_name(path), &definition, &error)) {
        fprintf(stderr, "%s:%u:%u: %s\n", path, error.line, error.column, error.why);
        status = EXIT_REFUSED;
    }
    if (status == EXIT_OK) {
        ctl_print_document(ctl, "source", buf_bytes(&definition));
    }
    buf_free(&diagram);
    buf_free(&definition);
    return status;
}

/* Runs Graphviz to convert a graph to SVG on standard output. Returns the exit status. */
static int
draw_svg(struct bytes graph)
{
    char program[] = "dot", format[] = "-Tsvg";
    char *const words[] = {program, format, NULL};
    int status = 0;
    FILE *in = program_make_input(graph);
    int error = in == NULL || fflush(stdout) != 0 ? errno : program_run(words, in, NULL, &status);
    if (in != NULL) {
        (void)fclose(in);
    }
    if (error == ENOENT) {
        fprintf(stderr, "quorderctl: SVG requires Graphviz; install the package graphviz, or use "
                        "--format mermaid.\n");
    } else if (error != 0) {
        fprintf(stderr, "quorderctl: cannot run Graphviz (dot): %s.\n", strerror(error));
    } else if (status != 0) {
        fprintf(stderr, "quorderctl: Graphviz (dot) has failed.\n");
    }
    return error == 0 && status == 0 ? EXIT_OK : EXIT_ERROR;
}

static int
print_graph(const struct ctl *ctl, const char *path, struct bytes source)
{
    struct machine_findings findings;
    struct machine *machine = definition_open(source, NULL, &findings);
    struct buf graph = {0};
    if (machine == NULL) {
        definition_print_findings(path, &findings);
        return EXIT_REFUSED;
    }
    const char *format = ctl->graph_format != NULL   ? ctl->graph_format
                         : ctl->format == FORMAT_SVG ? "svg"
                                                     : "dot";
    int status = EXIT_OK;
    if (strcmp(format, "mermaid") == 0) {
        picture_mermaid(machine, &graph);
    } else {
        picture_dot(machine, &graph);
    }
    if (strcmp(format, "svg") == 0) {
        status = draw_svg(buf_bytes(&graph));
    } else {
        ctl_print_document(ctl, "graph", buf_bytes(&graph));
    }
    buf_free(&graph);
    machine_close(machine);
    return status;
}

int
run_machine_graph(struct ctl *ctl)
{
    const char *name = ctl->arguments[0];
    /* An argument with a slash is a path, because names of machines have no slash. */
    if (strcmp(name, "-") == 0 || strchr(name, '/') != NULL || access(name, F_OK) == 0) {
        struct buf source = {0};
        int status = definition_read(name, ctl->encoding, &source)
                         ? print_graph(ctl, name, buf_bytes(&source))
                         : EXIT_ERROR;
        buf_free(&source);
        return status;
    }
    struct qo_result *result = NULL;
    const struct qo_machine *machine = NULL;
    int status = fetch_machine(ctl, &result, &machine);
    if (status == EXIT_OK) {
        status = print_graph(ctl, name, bytes_make(machine->source, machine->source_size));
        qo_result_free(result);
    }
    return status;
}
